import { randomBytes } from "node:crypto";
import { describe, expect, test } from "vitest";
import {
  MOOD,
  POLICY,
  RENAMED,
  catalog,
  keeperOf,
  ledgerOf,
  member,
  observed,
  outcomeOf,
  partitioned,
  table,
} from "../../../test/cdc-facts.ts";
import { EARLIER, type Settings, changeOf, naming, relationOf, shapeOf } from "../../../test/cdc-samples.ts";
import type { TableFacts } from "../database/catalog-facts.ts";
import type { RowChange } from "../database/pgoutput.ts";
import type { SentTable } from "./description.ts";
import { LedgerKeeper } from "./ledger-keeper.ts";
import { type Observation, withReads } from "./ledger.ts";
import { readCut } from "./read-cut.ts";
import { ReadOverlap } from "./read-overlap.ts";

const COLUMNS = ["id int4", "note text"];
const OFFSET = { sourcePartition: {}, sourceOffset: { lsn: "0/1" } };
const observationOf = (one: TableFacts, lists?: string[]) => ({
  ...observed(catalog([table({ oid: 1, name: "a", key: [] }), one]), lists),
  intact: new Set<number>(),
  lsn: "0/20",
});

describe("the keeper", () => {
  const OWN = "snapshot.select.statement.overrides";
  const UNREAD = { wantsRows: false, refreshes: false, replaces: false };
  test.each<[Settings, object]>([
    [{}, {}],
    [EARLIER, { refreshes: false, replaces: false, sendsTruncates: false }],
    [
      { ...EARLIER, "skipped.operations": "none" },
      { refreshes: false, replaces: false },
    ],
    [{ "snapshot.mode": "always" }, { rereads: true }],
    [{ "snapshot.on.column.change": "true" }, { rereads: true, refreshes: false }],
    [{ "snapshot.on.column.change": "false" }, { refreshes: false, replaces: false }],
    [{ "snapshot.mode": "replica" }, { replacesCopies: true, replaces: false }],
    [{ "snapshot.mode": "no_data" }, UNREAD],
    [{ "snapshot.mode": "never" }, UNREAD],
    [{ "snapshot.include.collection.list": "other" }, UNREAD],
    [{ [OWN]: "public.t", [`${OWN}.public.t`]: "TABLE v" }, { replaces: false }],
    [{ "removed.rows.report.enabled": "false" }, { reportsRemovedRows: false, replaces: false }],
    [{ "skipped.operations": "d" }, { reportsRemovedRows: false, replaces: false }],
    [{ "skipped.operations": "t" }, { sendsTruncates: false, replaces: false }],
    [
      { "snapshot.repair.ids": "1,2", "snapshot.repair.dismissed.ids": "3" },
      { requestedIds: [1, 2], dismissedIds: [3] },
    ],
  ])("%j changes the policy by %j (CP14)", (settings, changed) => {
    const { policy } = keeperOf(null, settings).keeper;
    const [refreshes, replaces] = [policy.refreshes("public.t"), policy.replaces("public.t")];
    expect({ ...policy, refreshes, replaces, wantsRows: policy.wantsRows(table() as SentTable) }).toEqual({
      ...POLICY,
      sendsTruncates: true,
      refreshes: true,
      replaces: true,
      wantsRows: true,
      ...changed,
    });
  });

  test("an observation is compared at its position, and its repair outlasts a restart (CP16 CP22)", () => {
    const { keeper, problems } = keeperOf(ledgerOf(table()), EARLIER);
    keeper.marked(OFFSET);
    keeper.pending = observationOf(RENAMED);
    keeper.reach(0x1fn);
    expect([keeper.hasChanged, problems()]).toEqual([false, []]);
    keeper.reach(0x20n);
    expect([keeper.hasChanged, keeper.pending, problems()]).toEqual([true, null, [naming("memo")]]);
    expect(keeperOf(keeper.ledger, EARLIER).problems()).toEqual(problems());
    expect(keeperOf(keeper.ledger).keeper.ledger!.entries.map(outcomeOf)).toContain("read");
    expect(keeperOf(keeper.ledger, { ...EARLIER, "snapshot.repair.ids": "1" }).problems()).toEqual([]);
  });

  test("a ledger that is too large to store is a problem (CP18)", () => {
    const { keeper, problems } = keeperOf(null);
    keeper.setServerProblems(["server"]);
    expect([keeper.marked(OFFSET), problems()]).toEqual([OFFSET, ["server"]]);
    keeper.update({ ...ledgerOf(), retiredTables: [randomBytes(400_000).toString("base64")] });
    expect([keeper.marked(OFFSET), problems()]).toEqual([OFFSET, ["server", naming("524288")]]);
  });
});

describe("sightings (CP12)", () => {
  const seen = ({ ledger }: LedgerKeeper) => ledger!.sightings.map((one) => Object.values(one).slice(1).join(" "));
  const loggedBy = (identity: string[], oid = 100) => ({ ...relationOf(undefined, identity), oid });
  const LEDGER = {
    ...ledgerOf(table({ oid: 1, name: "a" }), partitioned(member(101), member(102, { isEmpty: true }))),
    lsn: "0/20",
  };

  test.each<[string, Partial<RowChange>, string[], string[]?]>([
    ["nothing new", {}, []],
    ["another oid", { relation: loggedBy(["id"], 7) }, ["table 7"]],
    ["another column", { relation: relationOf(["id", "memo"]) }, ["column memo"]],
    ["another key", {}, ["key id,note", "key-not-logged"], ["id", "note"]],
    ["another identity", { relation: loggedBy(["note"]) }, ["key-not-logged"]],
    ["no identity", { relation: loggedBy([]) }, []],
    ["a full identity", { relation: { ...loggedBy([]), identity: "f" } }, []],
    [
      "an identity only in the partition",
      { relation: loggedBy([]), partition: { ...loggedBy([], 101), identity: "f" } },
      ["key-not-logged"],
    ],
    [
      "an unknown table",
      { relation: { ...relationOf(), name: "u" }, partition: loggedBy(["id"], 101) },
      ["table 100", "key id", "column id", "column note", "partition 101"],
    ],
  ])("the first change shows %s", (_, change, expected, key = ["id"]) => {
    const { keeper } = keeperOf(LEDGER);
    keeper.observe(changeOf(change), shapeOf(COLUMNS, {}, key));
    expect(seen(keeper)).toEqual(expected);
  });

  test("later changes show truncates, and partitions that had no rows", () => {
    const [{ keeper }, shape] = [keeperOf(LEDGER), shapeOf(COLUMNS)];
    for (const oid of [101, 102, 103]) keeper.observe(changeOf({ partition: loggedBy(["id"], oid) }), shape);
    keeper.observe(changeOf({ partition: loggedBy(["note"], 101) }), shape);
    keeper.observe(changeOf({ op: "t" }), shape);
    expect(seen(keeper)).toEqual(["partition 102", "partition 103", "key-not-logged", "truncate"]);
  });

  test.each([
    [MOOD, ["label note glad"]],
    [MOOD + 2, ["label note calm", "label note glad"]],
  ])("labels that the type %i lacks are recorded once", (type, expected) => {
    const { keeper } = keeperOf({
      ...LEDGER,
      types: [
        [MOOD + 1, ["1=glad"]],
        [MOOD, ["1=calm"]],
      ],
    });
    const [relation, shape] = [relationOf(undefined, undefined, type), shapeOf(["id int4", "note enum"])];
    for (const after of [null, ["1", null], ["1", "calm"], ["1", "glad"]])
      keeper.observe(changeOf({ relation, after }), shape);
    expect(seen(keeper)).toEqual(expected);
    keeper.update(LEDGER);
    keeper.observe(changeOf({ relation, after: ["1", "glad"] }), shape);
    expect(seen(keeper)).toEqual([]);
  });

  test("a name that is not captured counts for a described table, from the description's position", () => {
    const { keeper } = keeperOf(LEDGER);
    for (const [oid, commitLsn] of [
      [7, 0x20n],
      [1, 0x1fn],
      [100, 0x20n],
    ] as const)
      keeper.observeOther(changeOf({ relation: { ...relationOf(), oid, name: "away" } }, { commitLsn }));
    expect(keeper.ledger!.sightings).toEqual([{ table: "public.away", kind: "table", oid: 100 }]);
  });
});

describe("the overlap of reads and the stream (CP24 CP25)", () => {
  const [KEYLESS, OIDS] = [table({ key: [] }), new Set([100])];
  const due = (one: TableFacts) => withReads(ledgerOf(table({ oid: 1, name: "a", key: [] }), one), OIDS, true);
  const USUAL = {
    ledger: due(KEYLESS),
    key: [] as string[],
    mode: "initial",
    isPrimary: true,
    isFollowed: true,
    hasRowSecurity: false,
    pending: null as Observation | null,
  };
  const NEW = { ledger: ledgerOf(table({ oid: 1, name: "a" })), pending: observationOf(KEYLESS) };
  const cut = (snapshot: string, oids: number[] | null = [100]) => readCut(snapshot, "0/30", oids);

  function overlapOf(changed: Partial<typeof USUAL> = {}) {
    const { ledger, key, mode, hasRowSecurity, pending, ...flags } = { ...USUAL, ...changed };
    const { keeper, problems } = keeperOf(ledger, { ...EARLIER, "snapshot.mode": mode });
    keeper.setFacts(catalog([table({ hasRowSecurity })]));
    keeper.pending = pending;
    const [overlap, shape] = [Object.assign(new ReadOverlap(keeper), flags), shapeOf(COLUMNS, {}, key)];
    const admits = (id = 7, commitLsn = 0x20n) => overlap.admits(changeOf({ op: "t" }, { id, commitLsn }), shape);
    return { keeper, overlap, admits, problems };
  }

  test.each<[string, string, Partial<typeof USUAL>]>([
    ["with a key", "sent sighted", { ledger: due(table()), key: ["id"] }],
    ["without a due read", "sent sighted", { ledger: ledgerOf(KEYLESS) }],
    ["before a certain read", "sighted", {}],
    ["on a standby", "sent started sighted", { isPrimary: false }],
    ["of an unreadable table", "sent started sighted", { hasRowSecurity: true }],
    ["of a table that is described with a key", "sent started sighted", { ledger: due(table()) }],
    ["after others were sent", "sent started sighted", { ledger: { ...due(KEYLESS), startedOids: [100] } }],
    ["of a new table", "", NEW],
    ["of a new table before its check", "sent started sighted", { ...NEW, pending: null }],
    ["of a new table in a user's publication", "sent started sighted", { ...NEW, isFollowed: false }],
    ["of a new table that has a key by now", "sent started sighted", { ...NEW, pending: observationOf(table()) }],
    ["of a newly selected table", "sent started sighted", { ...NEW, pending: observationOf(KEYLESS, ["more"]) }],
    ["of a renamed table", "sent started sighted", { ...NEW, ledger: due({ ...KEYLESS, name: "old" }) }],
    ["of a new table for a replica", "sighted", { ledger: ledgerOf(), mode: "replica", key: ["id"] }],
  ])("a change %s is %j", (_, expected, changed) => {
    const { keeper, admits } = overlapOf(changed);
    const [isSent, { startedOids, sightings }] = [admits(), keeper.ledger!];
    const effects = [isSent && "sent", startedOids?.join() === "100" && "started", sightings.length > 0 && "sighted"];
    expect(effects.filter(Boolean).join(" ")).toBe(expected);
  });

  test("a read starts once the latest 10,000 transactions that were left to it have ended", () => {
    const { overlap, admits, problems } = overlapOf();
    for (let id = 1; id <= 10_001; id++) admits(id);
    const starts = ["1:10001:", "1:10002:2", "1:10002:1", "1:1:"].map((one) => overlap.startRead(OIDS, cut(one)));
    expect([starts, problems()]).toEqual([[false, false, true, true], []]);
  });

  test("changes that a read contains are left out until the stream has passed it", () => {
    const { keeper, overlap, admits } = overlapOf({ ledger: { ...due(KEYLESS), startedOids: [1, 100] } });
    overlap.finishRead(OIDS, cut(`1:${2 ** 32 + 7}:5`));
    overlap.finishRead(new Set(), cut("1:99:", [1]));
    const { ledger } = keeper;
    overlap.forgetBefore(0x2fn);
    expect(keeper.ledger).toBe(ledger);
    expect([2 ** 32 - 1, 4, 5, 6, 7].filter((id) => admits(id))).toEqual([5, 7]);
    expect([admits(4, 0x2fn), admits(4, 0x30n)]).toEqual([false, true]);
    overlap.forgetBefore(0x30n);
    expect(keeper.ledger).toMatchObject({ cuts: [], startedOids: [1] });
  });

  test.each<[string, Partial<typeof USUAL>, number[], unknown[]]>([
    ["a table without a key", {}, [100], [naming("of public.t ", "add 1 ")]],
    ["a table with a key", { ledger: due(table()) }, [], []],
    ["a replica", { ledger: due(table()), mode: "replica" }, [100], []],
  ])("a read that is repeated or has no cut needs at most one repair: %s", (_, changed, exact, expected) => {
    const [repeated, uncut] = [overlapOf(changed), overlapOf(changed)];
    for (const snapshot of ["9:9:", "10:10:"]) {
      repeated.overlap.continueRead(OIDS);
      repeated.overlap.startRead(OIDS, cut(snapshot));
    }
    uncut.admits();
    uncut.overlap.startRead(OIDS, null);
    expect([uncut.overlap.exactAmong(OIDS), repeated.problems(), uncut.problems()]).toEqual([
      exact,
      expected,
      expected,
    ]);
    expect(repeated.keeper.ledger!.startedOids).toEqual(expected.length > 0 ? [100] : undefined);
  });
});
