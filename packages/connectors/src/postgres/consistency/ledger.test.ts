import { expect, test } from "vitest";
import {
  type Circumstances,
  ID,
  MOOD,
  POLICY,
  RENAMED,
  catalog,
  column,
  compared,
  ledgerOf,
  member,
  observed,
  outcome,
  outcomeOf,
  partitioned,
  rewritten,
  sighting,
  table,
} from "../../../test/cdc-facts.ts";
import type { CatalogFacts, TableFacts } from "../database/catalog-facts.ts";
import type { Effect } from "./differences.ts";
import {
  type Ledger,
  type Policy,
  isCurrent,
  withAnswers,
  withDifferences,
  withGap,
  withReads,
  withRepairDone,
  withSightings,
} from "./ledger.ts";
import { repairProblems } from "./problems.ts";
import type { Sighting } from "./sightings.ts";

test("a table that was not described (CP13)", () => {
  const { publication } = catalog([]);
  expect(outcome(compared(ledgerOf(), table()))).toBe("read");
  expect(
    outcome(compared(ledgerOf(), catalog([table()], { publication: { ...publication, hasAllTables: true } }))),
  ).toBe("");
  expect(outcome(compared(ledgerOf(), table(), { lists: ["more"] }))).toBe("send");
  expect(outcome(compared(ledgerOf(), table(), { lists: ["more"], policy: { wantsRows: () => false } }))).toBe("");
  expect(outcome(compared(compared(ledgerOf(table()), table({ entry: null })), table()))).toBe("read empty");
});

test("a repair lasts until its number is requested or dismissed, and numbers are not reused (CP16)", () => {
  const ledger = compared(compared(ledgerOf(table()), RENAMED, { policy: { requestedIds: [7] } }), RENAMED);
  expect(repairProblems(ledger)).toEqual([expect.stringMatching(/public\.t .*memo was renamed.* add 8 to snapshot/)]);
  const answered = (policy: Partial<Policy>) => outcome(withAnswers(ledger, { ...POLICY, ...policy }));
  expect(answered({ requestedIds: [7] })).toBe("send");
  expect(answered({ requestedIds: [7, 8] })).toBe("read");
  expect(answered({ rereads: true })).toBe("read");
  expect(answered({ dismissedIds: [8] })).toBe("");
});

test("one repair covers all tables, and automatic reads do not complete it (CP5 CP15)", () => {
  const altered = catalog([table()], { publication: { ...catalog([]).publication, version: "1/2" } });
  for (const ledger of [withGap(ledgerOf(table()), "of a failover", POLICY), compared(ledgerOf(table()), altered)]) {
    expect(repairProblems(withAnswers(ledger, { ...POLICY, rereads: true }))[0]).toMatch(/all captured .*empty/);
    const requested = withAnswers(ledger, { ...POLICY, requestedIds: [1] });
    expect([outcome(requested), repairProblems(requested)]).toEqual(["read", []]);
  }
});

test("an incremental snapshot completes only the repair that it was requested for (CP17)", () => {
  const outdated = compared(ledgerOf(table()), RENAMED);
  expect(outcome(withRepairDone(outdated, 100, 1))).toBe("");
  expect(outcome(withRepairDone(compared(outdated, table()), 100, 1))).toBe("send");
  expect(outcome(withRepairDone(compared(ledgerOf(table()), table({ key: [] })), 100, 1))).toBe("empty");
});

test("a table that lost its key is not read without an operator (CP14)", () => {
  const [entry] = compared(ledgerOf(table()), table({ key: [] }), { policy: { rereads: true } }).entries;
  expect(entry).toMatchObject({ needsRead: false, repair: { needsEmptyCopy: true } });
});

const ofAll = (one: TableFacts, types: CatalogFacts["types"] = []) =>
  catalog([one], { types, publication: { ...catalog([]).publication, hasAllTables: true } });
const BORN = partitioned(member(101, { isBornAttached: true }));
const SEEN = sighting({ kind: "table", oid: 100 });
const TRUNCATE = sighting({ kind: "truncate" });
const OTHER = table({ oid: 101, name: "u" });

test.each<[string, TableFacts, string, Circumstances?]>([
  ["was streamed", BORN, "", SEEN],
  ["was streamed with its key", table(), "", sighting({ kind: "key", columns: ["id"] })],
  ["was streamed with its column", table(), "", sighting({ kind: "column", name: "note" })],
  ["was streamed with its partition", BORN, "", sighting({ kind: "partition", oid: 101 })],
  ["had a truncate that was sent", table(), "", { ...TRUNCATE, policy: { sendsTruncates: true } }],
  ["still does not log its key", table({ key: ["note"] }), "", sighting({ kind: "key-not-logged" })],
  ["has an attached partition", partitioned(member(101)), "read"],
  ["was migrated", table({ members: [member(100, { isPristine: false })] }), "read"],
  ["has a type that can be altered", table({ columns: [ID, column(2, "mood", MOOD)] }), "read"],
  ["had another name", rewritten(), "read", sighting({ kind: "table", oid: 100, table: "public.old" })],
  ["had another column", table(), "read", sighting({ kind: "column", name: "old" })],
  ["is for a replica", table(), "read", { policy: { replacesCopies: true } }],
  ["replaced a streamed one", table({ oid: 101 }), "read empty", SEEN],
  ["was streamed and rewritten", partitioned(member(101, { file: 9 })), "read empty", SEEN],
  ["had another key", table(), "read empty", sighting({ kind: "key", columns: [] })],
  ["had another partition", BORN, "read empty", sighting({ kind: "partition", oid: 102 })],
  ["had a truncate that was skipped", table(), "read empty", TRUNCATE],
  ["did not log its key", table(), "read empty", sighting({ kind: "key-not-logged" })],
  ["other lists select", BORN, "send", { lists: ["more"] }],
  ["other lists select while it is empty", partitioned(), "", { lists: ["more"] }],
])("a publication of all tables has a new one that %s (CP13)", (_, now, expected, more = {}) => {
  expect(outcome(compared(ledgerOf(), ofAll(now, [[MOOD, ["1=calm"]]]), more))).toBe(expected);
});

test("a ledger is current until the description changes or the stream shows something else (CP3 CP12)", () => {
  const [ledger, same] = [ledgerOf(table()), observed(catalog([table()], { types: [[MOOD, ["1=unused"]]] }))];
  const sighted = withSightings(ledger, SEEN.sightings, POLICY);
  expect([ledger, sighted, ledgerOf(RENAMED)].map((one) => isCurrent(one, same.description))).toEqual([
    true,
    false,
    false,
  ]);
  expect(withSightings(sighted, SEEN.sightings, POLICY)).toBe(sighted);
  expect(compared(ledger, catalog([rewritten()], { horizon: "9" }), SEEN)).toEqual({
    ...ledgerOf(rewritten()),
    lsn: "0/10",
    horizon: "9",
  });
});

test("the latest 1,000 table names and 100 column names are kept, and over 10,000 sightings are a gap", () => {
  const names = Array.from({ length: 10_000 }, (_, at) => `n${at}`);
  const columns = names.map((name): Sighting => ({ table: "public.t", kind: "column", name }));
  const sightings = [...columns, ...names.map((name): Sighting => ({ table: name, kind: "truncate" }))];
  expect(compared(compared(ledgerOf(table()), table(), { sightings }), table())).toMatchObject({
    retiredTables: names.slice(-1_000),
    entries: [{ retiredColumns: names.slice(-100) }],
  });
  const full = withSightings(ledgerOf(), columns, POLICY);
  expect([full.sightings.length, full.repair]).toEqual([10_000, null]);
  expect(withSightings(full, SEEN.sightings, POLICY)).toMatchObject({ sightings: [], repair: { id: 1 } });
});

const judged = (ledger: Ledger, effects: readonly Effect[], policy: Partial<Policy> = {}) =>
  withDifferences(
    ledger,
    new Map(ledger.entries.map((one) => [one.table.name, effects.map((effect) => ({ effect, reason: effect }))])),
    { ...POLICY, ...policy },
  );

test.each<[Effect[], Partial<Policy>, string, string]>([
  [["outdated"], { reportsRemovedRows: false }, "send", "empty"],
  [["outdated"], { rereads: true }, "read", "empty"],
  [["surplus"], { rereads: true }, "empty", "empty"],
  [["outdated", "surplus"], { rereads: true }, "read empty", "empty"],
  [["surplus"], { replacesCopies: true }, "read", "read"],
  [[], { replacesCopies: true }, "", ""],
])("%j with %j leads to %j, and without a key to %j (CP14 CP24)", (effects, policy, ...expected) => {
  expect(judged(ledgerOf(table(), { ...OTHER, key: [] }), effects, policy).entries.map(outcomeOf)).toEqual(expected);
});

test("up to ten tables with the same cause share a repair, which a lesser difference does not replace (CP16)", () => {
  const all = Array.from({ length: 12 }, (_, oid) => table({ oid, name: `t${oid}`, key: oid === 0 ? [] : ["id"] }));
  expect(
    judged(ledgerOf(...all), ["outdated"], { dismissedIds: [4] })
      .entries.map(({ repair }) => repair!.id)
      .join(""),
  ).toBe("566666666667");
  const ledger = judged(judged(ledgerOf(table()), ["outdated", "surplus"]), ["outdated"]);
  expect(ledger.entries[0]!.repair).toEqual({ id: 1, reason: "surplus", needsEmptyCopy: true });
  expect(withRepairDone(judged(ledgerOf(table(), OTHER), ["outdated"]), 101, 1).entries.map(outcomeOf)).toEqual([
    "send",
    "",
  ]);
  expect(outcome(withRepairDone(ledgerOf(table()), 100, 1))).toBe("");
});

test("the repair of all tables completes only earlier repairs, and a replica is read instead (CP15 CP16)", () => {
  const gap = withGap(judged(ledgerOf(table()), ["diverged"]), "of a failover", POLICY);
  const answered = (ledger: Ledger) => outcome(withAnswers(ledger, { ...POLICY, requestedIds: [2] }));
  expect([answered(gap), answered(judged(gap, ["diverged"])), outcome(withAnswers(gap, POLICY))]).toEqual([
    "read",
    "read empty",
    "empty",
  ]);
  expect(withGap(ledgerOf(table()), "", { ...POLICY, replacesCopies: true })).toMatchObject({
    repair: null,
    entries: [{ needsRead: true }],
  });
});

test("a table counts as started only while its read is due (CP25)", () => {
  const ledger = { ...withReads(ledgerOf(table(), OTHER), new Set([101]), true), startedOids: [100, 101, 102] };
  expect(compared(ledger, catalog([table(), OTHER])).startedOids).toEqual([101]);
});
