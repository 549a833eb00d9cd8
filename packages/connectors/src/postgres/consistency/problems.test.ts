import { expect, test } from "vitest";
import {
  type Changes,
  ID,
  NOTE,
  POLICY,
  RULES,
  catalog,
  ledgerOf,
  member,
  partitioned,
  table,
} from "../../../test/cdc-facts.ts";
import { type Settings, configOf, contextOf, naming } from "../../../test/cdc-samples.ts";
import type { MemberFacts, PublicationFacts, TableFacts } from "../database/catalog-facts.ts";
import { type SentTable, sentTables } from "./description.ts";
import { withDifferences } from "./ledger.ts";
import { catalogProblems, readProblem, repairProblems } from "./problems.ts";

const CONFIG = configOf({ "table.include.list": "public.t" });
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
])("a table that is %s (CP2 CP20)", (_, one, expected, serverVersion = 150_000) => {
  expect(catalogProblems(catalog([one], { serverVersion }), RULES, CONFIG)).toEqual([expect.stringMatching(expected)]);
});

test("missing tables, unpublished operations and policies (CP1 CP20)", () => {
  const facts = catalog([table({ hasRowSecurity: true })]);
  expect(catalogProblems(facts, RULES, CONFIG)).toEqual([]);
  expect(readProblem(facts, sentTables(facts, RULES)[0]!, RULES)).toMatch(/public\.t .*"reader" BYPASSRLS$/);
  const lacking = catalog([], { names: new Map(), publication: { ...facts.publication, operations: ["c", "u"] } });
  expect(catalogProblems(lacking, RULES, CONFIG)).toEqual([
    expect.stringMatching(/does not publish delete/),
    expect.stringMatching(/^the entry public\.t of table\.include\.list matches no table/),
  ]);
});

function problemsOf(
  one: TableFacts,
  settings: Settings = {},
  publication: Partial<PublicationFacts> = {},
  serverVersion = 180_000,
) {
  const { rules, config } = contextOf(settings);
  return catalogProblems(
    catalog([one], { serverVersion, publication: { ...catalog([]).publication, ...publication } }),
    rules,
    config,
  );
}

const BARE = { identity: [], primaryKey: [] };
const [REPLICA, EXCLUDED] = [{ "snapshot.mode": "replica" }, { "table.exclude.list": "public.t" }];
const keyedBy = (columns: string) => ({ "message.key.columns": `public.t:${columns}` });
const listing = (...columns: string[]) => ({ entry: { hasColumnList: true, columns } });
const DEFERRABLE = withMember({ identity: "full" }, { isKeyDeferrable: true });
const COMPUTED = { ...BARE, identity: "full", generated: ["note", "total"] } as const;
const ROOT = member(100, { kind: "p", identity: [] });

test.each<[string, TableFacts, RegExp | null, Settings?]>([
  ["has a fitting column list", table(listing("id")), null],
  ["has a column list without its identity", table(listing("note")), /rejects .*without a column list/],
  ["has a column list and a full identity", withMember({ identity: "full" }, listing("id")), /column list.*DEFAULT$/],
  ["has a row filter that no identity fits", withMember(COMPUTED, { entry: { filter: "x" } }), /row filter/],
  ["has no possible identity", withMember(COMPUTED, { key: [] }), /published; give it a primary key[^;]*$/],
  ["is unpublished and has no possible identity", withMember(COMPUTED, { entry: null }), /; give it a primary key/],
  ["generates a column outside its identity", withMember({ generated: ["total"] }), null],
  ["publishes its generated column", withMember({ identity: "full", generated: ["note"] }), null],
  ["has only a unique index", withMember(BARE), /identity; run .*FULL$/],
  ["has only a deferrable key", withMember(BARE, { isKeyDeferrable: true }), /for a copy/],
  ["has no key, for a replica", withMember(BARE, { key: [] }), /identity; run .*FULL$/, REPLICA],
  ["is excluded but published", withMember(BARE), /^PostgreSQL rejects .*public\.t .*changes/, EXCLUDED],
  ["is excluded and unpublished", withMember(BARE, { entry: null }), null, EXCLUDED],
  ["does not publish its key", table({ key: ["id", "note"], ...listing("id") }), /no key.* id, note;/],
  ["does not log its custom key", table(), /deletes of public\.t .* id, note; run .*FULL$/, keyedBy("id,note")],
  ["is deferrable, for a replica", DEFERRABLE, null, REPLICA],
  ["is deferrable, with another key", DEFERRABLE, null, keyedBy("note")],
  ["has a foreign partition", partitioned(member(101, { ...BARE, kind: "f" })), /public\.t .*public\.m101/],
  ["has an unlogged partition", partitioned(member(101, { ...BARE, isLogged: false })), /"m101" SET LOGGED$/],
  ["has an unlogged level without storage", partitioned(member(101, { ...BARE, kind: "p", isLogged: false })), null],
  ["is partitioned and unlogged", withMember({ kind: "p", isLogged: false }), /SET LOGGED$/],
  ["has an identity only in its partitions", table({ members: [ROOT, member(101)] }), /"m100" .* DEFAULT$/],
  ["has one partition that cannot be fixed", partitioned(member(101, BARE), member(102, COMPUTED)), /give it/],
])("the problem of a table that %s names a fix that works (CP20 CP21)", (_, one, expected, settings = {}) => {
  expect(problemsOf(one, settings)).toEqual(expected === null ? [] : [expect.stringMatching(expected)]);
});

test("an identity matters only for updates and deletes, and generated columns since version 18 (CP2)", () => {
  const count = (operations: string[]) =>
    problemsOf(withMember(BARE), { "skipped.operations": "c,u,d" }, { operations }).length;
  expect([["c", "t"], ["u"], ["d"]].map(count)).toEqual([0, 1, 1]);
  expect(problemsOf(withMember(COMPUTED), {}, {}, 179_999)).toEqual([]);
  expect(problemsOf(withMember(COMPUTED, { entry: null }), {}, { sendsGenerated: true })).toEqual([
    naming("ADD TABLE"),
  ]);
});

test("the problems of a publication name what it lacks (CP20)", () => {
  expect(problemsOf(table(), {}, { operations: [] })).toEqual([
    naming("insert, update, delete", "c,u,d", 'ALTER PUBLICATION "changes"'),
  ]);
  expect(
    catalogProblems(
      catalog([], {
        bypassed: [table()],
        names: new Map([
          [1, "public.t"],
          [2, "public.u"],
        ]),
      }),
      RULES,
      CONFIG,
    ),
  ).toEqual([naming("public.t", "publish_via_partition_root")]);
});

test.each([5, 6])("the fix for %i partitions has five statements", (length) => {
  const [problem] = problemsOf(partitioned(...Array.from({ length }, (_, oid) => member(oid, BARE))));
  expect([problem!.split("; ALTER TABLE").length, problem!.includes("each partition")]).toEqual([5, length > 5]);
});

test("a read needs the sent, key and filter columns, unless it has its own statement (CP1)", () => {
  const isBlocked = (settings: Settings, filterColumns: string[] = []) => {
    const one = table({ columns: [ID, { ...NOTE, isReadable: false }], entry: { filterColumns } }) as SentTable;
    return readProblem(catalog([]), one, contextOf(settings).rules) !== null;
  };
  const [hidden, own] = [{ "column.exclude.list": "public.t.note" }, "snapshot.select.statement.overrides"];
  expect([isBlocked({}), isBlocked(hidden, ["note"]), isBlocked({ ...hidden, ...keyedBy("note") })]).not.toContain(
    false,
  );
  expect([isBlocked(hidden), isBlocked({ [own]: "public.t", [`${own}.public.t`]: "TABLE v" })]).not.toContain(true);
});

test("a repair names all its tables, and needs a stopped connector if one has no key (CP21)", () => {
  const ledger = ledgerOf(table(), table({ name: "u", key: [] }), table({ name: "v" }));
  const found = new Map(
    ["t", "u", "v"].map((name) => [
      `public.${name}`,
      [{ effect: name === "v" ? "outdated" : "diverged", reason: "X" } as const],
    ]),
  );
  expect(repairProblems(withDifferences(ledger, found, POLICY))).toEqual([
    naming("public.t, public.u", "each case X", "empty", "add 1", "stopped"),
    expect.stringMatching(/public\.v .*because X.*add 2 .*snapshot\.on\.column\.change=true$/),
  ]);
});
