import { createHash } from "node:crypto";
import { parseSettings } from "@vitrine/connect";
import { describe as suite, expect, test } from "vitest";
import type {
  CatalogFacts,
  ColumnFacts,
  MemberFacts,
  PublicationEntry,
  TableFacts,
} from "../database/catalog-facts.ts";
import { branchPoints } from "../database/timeline.ts";
import { resumeProblem } from "../position.ts";
import { captureRules } from "../records/capture-rules.ts";
import { POSTGRES_SETTINGS } from "../settings.ts";
import { checksum, describe, sentTables } from "./description.ts";
import type { Contents } from "./differences.ts";
import {
  type Ledger,
  type Policy,
  afterObservation,
  newLedger,
  withAnswers,
  withGap,
  withRepairDone,
} from "./ledger.ts";
import { LedgerStore } from "./ledger-store.ts";
import { catalogProblems, readProblem, repairProblems } from "./problems.ts";
import type { Sighting } from "./sightings.ts";
import { afterUpgrade, ledgerOfText, ledgerText } from "./stored-ledger.ts";

const [INT, BIGINT, TEXT, VARCHAR, MOOD] = [23, 20, 25, 1043, 20_000];
const { config: CONFIG } = parseSettings(POSTGRES_SETTINGS, new Map([["table.include.list", "public.t"]]));
const RULES = captureRules({ ...CONFIG, "table.include.list": "" });
const POLICY: Policy = {
  replacesCopies: false,
  rereads: false,
  reportsRemovedRows: true,
  sendsTruncates: false,
  wantsRows: () => true,
  requestedIds: [],
  dismissedIds: [],
};

const column = (number: number, name: string | null, type = INT, version = "1"): ColumnFacts => ({
  number,
  name,
  type,
  version,
  modifier: -1,
  isReadable: true,
});
const [ID, NOTE] = [column(1, "id"), column(2, "note", VARCHAR)];

const member = (oid: number, changed: Partial<MemberFacts> = {}): MemberFacts => ({
  oid,
  schema: "public",
  name: `m${oid}`,
  kind: "r",
  isLogged: true,
  file: oid,
  placement: "0/2",
  isEmpty: false,
  attachment: null,
  isBornAttached: false,
  isPristine: true,
  identity: ["id"],
  primaryKey: ["id"],
  filled: [],
  generated: [],
  ...changed,
});

type Changes = Partial<Omit<TableFacts, "entry">> & { readonly entry?: Partial<PublicationEntry> | null };

function table({ entry = {}, ...changed }: Changes = {}): TableFacts {
  const { oid = 100, columns = [ID, NOTE] } = changed;
  const names = columns.flatMap(({ name }) => name ?? []);
  const plain = { hasColumnList: false, filter: null, filterColumns: [], reasons: ["table 1"], isListed: true };
  const access = { isOwned: true, hasSchemaUsage: true, hasRowSecurity: false };
  const own = {
    oid,
    schema: "public",
    name: "t",
    key: ["id"],
    isKeyDeferrable: false,
    columns,
    members: [member(oid)],
  };
  return { ...own, ...access, entry: entry && { ...plain, columns: names, ...entry }, ...changed };
}

const partitioned = (...partitions: readonly MemberFacts[]) =>
  table({ members: [member(100, { kind: "p", file: 0, isEmpty: true }), ...partitions] });

function catalog(tables: readonly TableFacts[], changed: Partial<CatalogFacts> = {}): CatalogFacts {
  const options = { hasAllTables: false, viaRoot: true, sendsGenerated: false, operations: ["c", "u", "d", "t"] };
  const publication = { name: "changes", version: "1/1", ...options };
  const server = { serverVersion: 150_000, user: "reader", horizon: "1" };
  return { ...server, publication, tables, bypassed: [], names: ["public.t"], types: [], ...changed };
}

const observed = (facts: CatalogFacts, lists = [""]) => ({ facts, description: describe(facts, RULES, lists) });
const ledgerOf = (...tables: readonly TableFacts[]) => newLedger(observed(catalog(tables)));

interface Circumstances {
  readonly contents?: Contents;
  readonly sightings?: readonly Sighting[];
  readonly policy?: Partial<Policy>;
  readonly lists?: string[];
}

function compared(ledger: Ledger, now: TableFacts | CatalogFacts, more: Circumstances = {}): Ledger {
  const facts = "tables" in now ? now : catalog([now]);
  const members = facts.tables.flatMap((one) => one.members);
  const contents = new Map(members.map(({ oid }) => [oid, more.contents ?? "written"]));
  const observation = { ...observed(facts, more.lists), contents, lsn: "0/10" };
  return afterObservation({ ...ledger, sightings: more.sightings ?? [] }, observation, { ...POLICY, ...more.policy });
}

/** What happens to the first table: `read`, and a repair that can `send` its rows or must `empty` its copies first. */
function outcome({ entries }: Ledger): string {
  const { needsRead, repair } = entries[0]!;
  return [needsRead && "read", repair && (repair.needsEmptyCopy ? "empty" : "send")].filter(Boolean).join(" ");
}

const rewritten = (changed: Changes = {}) => table({ members: [member(100, { file: 200 })], ...changed });
const sighting = (seen: Record<string, unknown>) => ({ sightings: [{ table: "public.t", ...seen } as Sighting] });
const RENAMED = table({ columns: [ID, column(2, "memo", VARCHAR, "2")] });

suite("differences", () => {
  test.each<[string, TableFacts, string, Circumstances?]>([
    ["CP3 nothing that is described", table({ hasRowSecurity: true }), ""],
    ["CP4 a replaced table", table({ oid: 101 }), "read empty"],
    ["CP5 an entry that was added again", table({ entry: { reasons: ["table 2"] } }), "empty"],
    ["CP5 a second entry", table({ entry: { reasons: ["table 1", "schema 2"] } }), ""],
    ["CP6 another key", table({ key: ["note"], members: [member(100, { identity: "full" })] }), "empty"],
    ["CP6 a rewritten key", rewritten({ columns: [column(1, "id", BIGINT, "2"), NOTE] }), "empty"],
    ["CP7 a dropped column", table({ columns: [ID, column(2, null)] }), ""],
    ["CP7 a nullable column", table({ columns: [ID, NOTE, column(3, "more")] }), ""],
    ["CP7 a column in new storage", rewritten({ columns: [ID, NOTE, column(3, "more")] }), "send"],
    ["CP7 a column under an earlier name", table({ columns: [ID, column(2, null), column(3, "note")] }), "send"],
    ["CP8 a renamed column", RENAMED, "send"],
    ["CP8 varchar to text", table({ columns: [ID, column(2, "note", TEXT, "2")] }), ""],
    ["CP8 USING with the same type", rewritten({ columns: [ID, column(2, "note", VARCHAR, "2")] }), "send"],
    [
      "CP8 SET STATISTICS and VACUUM FULL",
      rewritten({ columns: [ID, column(2, "note", VARCHAR, "2")] }),
      "",
      { contents: "original" },
    ],
    ["CP10 a truncate that is skipped", rewritten(), "empty", sighting({ kind: "truncate" })],
    [
      "CP10 a truncate that is sent",
      rewritten(),
      "",
      { ...sighting({ kind: "truncate" }), policy: { sendsTruncates: true } },
    ],
    ["CP11 VACUUM FULL", rewritten({ entry: { isListed: false } }), "", { contents: "moved" }],
    ["CP11 an unexplained rewrite", rewritten({ entry: { isListed: false } }), "empty"],
    ["CP12 a name for a while", table(), "empty", sighting({ kind: "table", table: "other.t", oid: 100 })],
    ["CP12 a column name for a while", table(), "send", sighting({ kind: "column", name: "brief" })],
    ["CP12 no key for a while", table(), "empty", sighting({ kind: "key", columns: [] })],
    ["CP14 an automatic read", RENAMED, "read", { policy: { rereads: true } }],
  ])("%s", (_, now, expected, circumstances) => {
    expect(outcome(compared(ledgerOf(table()), now, circumstances))).toBe(expected);
  });

  test("CP7 a name is remembered after its column was dropped", () => {
    const dropped = compared(ledgerOf(table()), table({ columns: [ID, column(2, null)] }));
    expect(outcome(compared(dropped, table({ columns: [ID, column(2, null), column(3, "note")] })))).toBe("send");
  });

  test("CP9 an enum may gain labels, but not rename them", () => {
    const withLabels = (...labels: string[]) =>
      catalog([table({ columns: [ID, column(2, "mood", MOOD)] })], { types: [[MOOD, labels]] });
    const ledger = newLedger(observed(withLabels("1=calm")));
    const streamed = sighting({ kind: "label", column: "mood", label: "glad" });
    expect(outcome(compared(ledger, withLabels("1=calm", "2=glad"), streamed))).toBe("");
    expect(outcome(compared(ledger, withLabels("1=calm", "3=happy"), streamed))).toBe("send");
    expect(outcome(compared(ledger, withLabels("2=quiet")))).toBe("send");
  });

  const FIRST = member(101, { attachment: "1" });
  test.each<[string, MemberFacts[], string, Circumstances?]>([
    ["created", [FIRST, member(102, { isBornAttached: true })], ""],
    ["attached while empty", [FIRST, member(102, { isEmpty: true })], ""],
    ["attached with rows", [FIRST, member(102)], "send"],
    ["detached", [], "empty"],
    ["detached, if removed rows are not reported", [], "", { policy: { reportsRemovedRows: false } }],
    ["detached and attached again", [{ ...FIRST, attachment: "2" }], "empty"],
    ["created, written and dropped", [FIRST], "empty", sighting({ kind: "partition", oid: 102 })],
    ["truncated", [{ ...FIRST, file: 201, isEmpty: true }], "empty", { contents: "truncated" }],
  ])("CP10 a partition is %s", (_, partitions, expected, circumstances) => {
    expect(outcome(compared(ledgerOf(partitioned(FIRST)), partitioned(...partitions), circumstances))).toBe(expected);
  });
});

suite("reads and repairs", () => {
  test("CP13 a table that was not described", () => {
    const { publication } = catalog([]);
    expect(outcome(compared(ledgerOf(), table()))).toBe("read");
    expect(
      outcome(compared(ledgerOf(), catalog([table()], { publication: { ...publication, hasAllTables: true } }))),
    ).toBe("");
    expect(outcome(compared(ledgerOf(), table(), { lists: ["more"] }))).toBe("send");
    expect(outcome(compared(ledgerOf(), table(), { lists: ["more"], policy: { wantsRows: () => false } }))).toBe("");
    expect(outcome(compared(compared(ledgerOf(table()), table({ entry: null })), table()))).toBe("read empty");
  });

  test("CP16 a repair lasts until its number is requested or dismissed, and numbers are not reused", () => {
    const ledger = compared(compared(ledgerOf(table()), RENAMED, { policy: { requestedIds: [7] } }), RENAMED);
    expect(repairProblems(ledger)).toEqual([expect.stringMatching(/public\.t .*memo was renamed.* add 8 to snapshot/)]);
    const answered = (policy: Partial<Policy>) => outcome(withAnswers(ledger, { ...POLICY, ...policy }));
    expect(answered({ requestedIds: [7] })).toBe("send");
    expect(answered({ requestedIds: [7, 8] })).toBe("read");
    expect(answered({ rereads: true })).toBe("read");
    expect(answered({ dismissedIds: [8] })).toBe("");
  });

  test("CP5 CP15 one repair covers all tables, and automatic reads do not complete it", () => {
    const altered = catalog([table()], { publication: { ...catalog([]).publication, version: "1/2" } });
    for (const ledger of [withGap(ledgerOf(table()), "of a failover", POLICY), compared(ledgerOf(table()), altered)]) {
      expect(repairProblems(withAnswers(ledger, { ...POLICY, rereads: true }))[0]).toMatch(/all captured .*empty/);
      const requested = withAnswers(ledger, { ...POLICY, requestedIds: [1] });
      expect([outcome(requested), repairProblems(requested)]).toEqual(["read", []]);
    }
  });

  test("CP17 an incremental snapshot completes only the repair that it was requested for", () => {
    const outdated = compared(ledgerOf(table()), RENAMED);
    expect(outcome(withRepairDone(outdated, 100, 1))).toBe("");
    expect(outcome(withRepairDone(compared(outdated, table()), 100, 1))).toBe("send");
    expect(outcome(withRepairDone(compared(ledgerOf(table()), table({ key: [] })), 100, 1))).toBe("empty");
  });

  test("CP18 500 tables of 20 columns take less than 100 KB, and a ledger that is too large is not stored", () => {
    const word = (seed: number, length: number) =>
      createHash("sha256").update(String(seed)).digest("hex").slice(0, length);
    const tables = (nameOf: (table: number, column: number) => string, count: number) =>
      Array.from({ length: count }, (_table, at) => {
        const columns = Array.from({ length: 20 }, (_column, n) =>
          column(n + 1, nameOf(at, n), INT, String(9_000 + at)),
        );
        return table({ oid: 20_000 + 7 * at, name: word(at, 12), columns });
      });
    const ledger = ledgerOf(...tables((at, n) => word((at * 7 + n * n) % 300, 10), 500));
    expect(ledgerText(ledger)!.length).toBeLessThan(100_000);
    expect(ledgerOfText(ledgerText(ledger), ledger.horizon)).toEqual(ledger);
    expect(ledgerText(ledgerOf(...tables((at, n) => word(at * 20 + n, 60), 700)))).toBeNull();
    expect(() => ledgerOfText("2:", "1")).toThrow(/format is unknown; remove that field/);
  });

  test("CP18 a large ledger leaves the offset only once its copy is stored, and returns when it changes", () => {
    const main = { server: "shop" };
    const ledger = ledgerOf(...Array.from({ length: 400 }, (_, at) => table({ oid: at, name: checksum(at) })));
    const store = new LedgerStore(main, null, null);
    const inline = store.fieldsOf(ledger);
    expect(store.takeCopy()).toBeNull();
    store.committed({ sourcePartition: main, sourceOffset: inline });
    const copy = store.takeCopy()!;
    expect(store.fieldsOf(ledger)).toEqual(inline);
    store.committed(copy);
    const later = { ...ledger, horizon: "9" };
    const short = store.fieldsOf(later);
    expect(JSON.stringify(short).length).toBeLessThan(100);
    expect(new LedgerStore(main, short, copy.sourceOffset).initial).toEqual(later);
    expect(() => new LedgerStore(main, short, null)).toThrow(/is missing; remove description_checksum/);
    expect(store.fieldsOf(withGap(ledger, "of a failover", POLICY))).toHaveProperty("description");
    expect(store.takeCopy()).toBeNull();
  });

  test("CP14 a table that lost its key is not read without an operator", () => {
    const [entry] = compared(ledgerOf(table()), table({ key: [] }), { policy: { rereads: true } }).entries;
    expect(entry).toMatchObject({ needsRead: false, repair: { needsEmptyCopy: true } });
  });

  test("CP19 offsets of earlier releases", () => {
    const upgraded = (tables: string | null, policy: Partial<Policy> = {}, now = table()) => {
      const offset = { lsn: "0/1", change: 0, ...(tables !== null && { tables }) };
      return outcome(afterUpgrade(ledgerOf(now), offset, sentTables(catalog([now]), RULES), { ...POLICY, ...policy }));
    };
    const layout = checksum([
      [1, "id", "23/-1"],
      [2, "note", "1043/-1"],
    ]);
    const [lists, rereads] = [checksum([""]), { rereads: true }];
    expect([upgraded(null), upgraded(null, rereads)]).toEqual(["", "read"]);
    expect([upgraded(lists), upgraded("other")]).toEqual(["read", ""]);
    expect([upgraded(`${lists},100:${layout}`, rereads), upgraded(`${lists},100:x`, rereads)]).toEqual(["", "read"]);
    expect(upgraded(null, {}, table({ hasRowSecurity: true }))).toBe("send");
  });

  test("IO58 a position of another timeline must be before the branch", () => {
    const branches = branchPoints("1\t0/100\tno recovery target specified\n\n2\t0/200\tbefore 2026-01-01\n");
    const slot = { confirmedLsn: 0n, isLost: false };
    const server = { system: "1", timeline: 3, branchPoints: branches, endLsn: 0x900n, slot };
    const resumes = (timeline: number | undefined, lsn: bigint, change = 0) =>
      resumeProblem({ lsn, change, system: "1", timeline }, server, false) === null;
    expect([resumes(1, 0x100n), resumes(2, 0x1ffn, 1), resumes(3, 0x800n), resumes(undefined, 0x800n)]).not.toContain(
      false,
    );
    expect([resumes(1, 0x101n), resumes(2, 0x200n, 1), resumes(4, 1n)]).not.toContain(true);
  });
});

suite("problems", () => {
  const withMember = (changed: Partial<MemberFacts>, more: Changes = {}) =>
    table({ members: [member(100, { name: 'a"b', ...changed })], ...more });
  const FULL = /run ALTER TABLE "public"\."a""b" REPLICA IDENTITY FULL$/;

  test.each<[string, TableFacts, RegExp, number?]>([
    ["unpublished", table({ entry: null }), /run ALTER PUBLICATION "changes" ADD TABLE ONLY "public"\."t"$/],
    ["unlogged", withMember({ isLogged: false }, { entry: null }), /unlogged; run ALTER TABLE .* SET LOGGED$/],
    ["published without an identity", withMember({ identity: [], primaryKey: [] }), FULL],
    [
      "without a key",
      withMember({ identity: [], primaryKey: [] }, { key: [], entry: null }),
      /for a copy, give it a primary key .*; otherwise run .* FULL$/,
    ],
    ["keyed deferrably", withMember({ identity: "full" }, { isKeyDeferrable: true }), /can lose rows that swap keys/],
    ["withheld", withMember({ identity: [] }, { entry: null }), /not captured, .*IDENTITY DEFAULT$/],
    ["filtered outside its identity", withMember({}, { entry: { filter: "x", filterColumns: ["note"] } }), FULL],
    ["logged without its key", withMember({ identity: ["note"] }), /without a key.*IDENTITY DEFAULT$/],
    [
      "logged with a generated column",
      withMember({ identity: "full", generated: ["total"] }),
      /generated column .*IDENTITY DEFAULT$/,
      180_000,
    ],
  ])("CP2 CP20 a table that is %s", (_, one, expected, serverVersion = 150_000) => {
    expect(catalogProblems(catalog([one], { serverVersion }), RULES, CONFIG)).toEqual([
      expect.stringMatching(expected),
    ]);
  });

  test("CP1 CP20 missing tables, unpublished operations and policies", () => {
    const facts = catalog([table({ hasRowSecurity: true })]);
    expect(catalogProblems(facts, RULES, CONFIG)).toEqual([]);
    expect(readProblem(facts, sentTables(facts, RULES)[0]!, RULES)).toMatch(/public\.t .*"reader" BYPASSRLS$/);
    const lacking = catalog([], { names: [], publication: { ...facts.publication, operations: ["c", "u"] } });
    expect(catalogProblems(lacking, RULES, CONFIG)).toEqual([
      expect.stringMatching(/does not publish delete/),
      expect.stringMatching(/^the entry public\.t of table\.include\.list matches no table/),
    ]);
  });
});
