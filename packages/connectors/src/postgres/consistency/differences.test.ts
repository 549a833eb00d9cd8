import { expect, test } from "vitest";
import {
  BIGINT,
  type Changes,
  type Circumstances,
  ID,
  MOOD,
  NOTE,
  RENAMED,
  TEXT,
  VARCHAR,
  catalog,
  column,
  compared,
  ledgerOf,
  member,
  observed,
  outcome,
  partitioned,
  rewritten,
  sighting,
  table,
} from "../../../test/cdc-facts.ts";
import type { MemberFacts, TableFacts } from "../database/catalog-facts.ts";
import type { SentTable } from "./description.ts";
import { type Comparison, differencesOf } from "./differences.ts";
import { newLedger } from "./ledger.ts";

test.each<[string, TableFacts, string, Circumstances?]>([
  ["nothing that is described (CP3)", table({ hasRowSecurity: true }), ""],
  ["a replaced table (CP4)", table({ oid: 101 }), "read empty"],
  ["an entry that was added again (CP5)", table({ entry: { reasons: ["table 2"] } }), "empty"],
  ["a second entry (CP5)", table({ entry: { reasons: ["table 1", "schema 2"] } }), ""],
  ["another key (CP6)", table({ key: ["note"], members: [member(100, { identity: "full" })] }), "empty"],
  ["a rewritten key (CP6)", rewritten({ columns: [column(1, "id", BIGINT, "2"), NOTE] }), "empty"],
  ["a dropped column (CP7)", table({ columns: [ID, column(2, null)] }), ""],
  ["a nullable column (CP7)", table({ columns: [ID, NOTE, column(3, "more")] }), ""],
  ["a column in new storage (CP7)", rewritten({ columns: [ID, NOTE, column(3, "more")] }), "send"],
  ["a column under an earlier name (CP7)", table({ columns: [ID, column(2, null), column(3, "note")] }), "send"],
  ["a renamed column (CP8)", RENAMED, "send"],
  ["varchar to text (CP8)", table({ columns: [ID, column(2, "note", TEXT, "2")] }), ""],
  ["USING with the same type (CP8)", rewritten({ columns: [ID, column(2, "note", VARCHAR, "2")] }), "send"],
  [
    "SET STATISTICS and VACUUM FULL (CP8)",
    rewritten({ columns: [ID, column(2, "note", VARCHAR, "2")] }),
    "",
    { intact: new Set([100]) },
  ],
  ["a truncate that is skipped (CP10)", rewritten(), "empty", sighting({ kind: "truncate" })],
  [
    "a truncate that is sent (CP10)",
    rewritten(),
    "",
    { ...sighting({ kind: "truncate" }), policy: { sendsTruncates: true } },
  ],
  ["VACUUM FULL (CP11)", rewritten({ entry: { isListed: false } }), "", { intact: new Set([100]) }],
  ["an unexplained rewrite (CP11)", rewritten({ entry: { isListed: false } }), "empty"],
  ["a name for a while (CP12)", table(), "empty", sighting({ kind: "table", table: "other.t", oid: 100 })],
  ["a column name for a while (CP12)", table(), "send", sighting({ kind: "column", name: "brief" })],
  ["no key for a while (CP12)", table(), "empty", sighting({ kind: "key", columns: [] })],
  ["an automatic read (CP14)", RENAMED, "read", { policy: { rereads: true } }],
])("%s", (_, now, expected, circumstances) => {
  expect(outcome(compared(ledgerOf(table()), now, circumstances))).toBe(expected);
});

test("a name is remembered after its column was dropped (CP7)", () => {
  const dropped = compared(ledgerOf(table()), table({ columns: [ID, column(2, null)] }));
  expect(outcome(compared(dropped, table({ columns: [ID, column(2, null), column(3, "note")] })))).toBe("send");
});

test("an enum may gain labels, but not rename them (CP9)", () => {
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
  ["truncated", [{ ...FIRST, file: 201, isEmpty: true }], "empty"],
])("a partition is %s (CP10)", (_, partitions, expected, circumstances) => {
  expect(outcome(compared(ledgerOf(partitioned(FIRST)), partitioned(...partitions), circumstances))).toBe(expected);
});

/** The effects of all differences. */
function effects(before: TableFacts, now: TableFacts, more: Partial<Comparison> = {}): string {
  const described = (one: TableFacts) => ledgerOf(one).entries[0]!.table;
  const unchanged = {
    retiredColumns: [],
    typesBefore: new Map(),
    typesNow: new Map(),
    intact: new Set<number>(),
    sightings: [],
  };
  const tables = { before: described(before), now: described(now), facts: now as SentTable };
  const differences = differencesOf({
    ...tables,
    ...unchanged,
    publishesTruncates: true,
    sendsTruncates: true,
    ...more,
  });
  return differences.map(({ effect }) => effect).join(" ");
}

type Case = [name: string, before: TableFacts, now: TableFacts, effects: string, more?: Partial<Comparison>];
const T = table();
const stored = (changed: Partial<MemberFacts>, more: Changes = {}) =>
  table({ members: [member(100, changed)], ...more });
const [UNLOGGED, FILTERED] = [stored({ isLogged: false }), table({ entry: { filter: "true" } })];

test.each<Case>([
  ["a second entry is dropped", table({ entry: { reasons: ["table 1", "schema 2"] } }), T, ""],
  ["a row filter goes", FILTERED, T, "diverged"],
  ["it becomes unlogged", T, UNLOGGED, ""],
  ["it stays unlogged", UNLOGGED, UNLOGGED, ""],
  ["it is logged again", UNLOGGED, T, "diverged"],
  ["its key is no longer deferrable", table({ isKeyDeferrable: true }), T, "diverged"],
  ["its key is logged again", stored({ identity: ["note"] }), T, "diverged"],
  ["its key is no longer published", T, table({ entry: { columns: ["note"] } }), "diverged"],
  ["its key gains a column", T, table({ key: ["id", "note"] }), "diverged"],
  ["its key has another second column", table({ key: ["id", "id"] }), table({ key: ["id", "note"] }), "diverged"],
  ["its key was not logged for a while", T, T, "diverged", sighting({ kind: "key-not-logged" })],
  ["another table had its name", T, T, "diverged", sighting({ kind: "table", oid: 101 })],
  ["the stream shows its name", T, T, "", sighting({ kind: "table", oid: 100 })],
  ["the stream shows its key", T, T, "", sighting({ kind: "key", columns: ["id"] })],
  ["a truncate is skipped", T, T, "surplus", { ...sighting({ kind: "truncate" }), sendsTruncates: false }],
  ["it becomes a partition", T, stored({ attachment: "5" }), ""],
])("the stream of a table: %s (CP5 CP6 CP12)", (_, before, now, expected, more = {}) => {
  expect(effects(before, now, more)).toBe(expected);
});

const EMPTY = member(102, { isEmpty: true, attachment: "1" });
const BRANCH = member(103, { kind: "p", file: 0, isEmpty: true, attachment: "1" });
const BORN = member(104, { isBornAttached: true });
const writtenTo = (oid: number) => sighting({ kind: "partition", oid });

test.each<[string, MemberFacts[], MemberFacts[], string, Partial<Comparison>?]>([
  ["empty ones are dropped", [FIRST, EMPTY, BRANCH], [FIRST], "", writtenTo(101)],
  ["a filled and an empty one are dropped", [FIRST, EMPTY], [], "surplus"],
  ["an empty one is attached again", [EMPTY], [{ ...EMPTY, attachment: "2" }], ""],
  ["a written one is attached again", [EMPTY], [{ ...EMPTY, attachment: "2" }], "surplus", writtenTo(102)],
  ["a partitioned one is attached again", [BRANCH, EMPTY], [{ ...BRANCH, attachment: "2" }], "surplus outdated"],
  ["a partitioned one is attached with its own", [], [BRANCH, BORN], "outdated"],
  ["a foreign one is detached", [{ ...BRANCH, kind: "f" }], [], "diverged"],
  ["one is truncated", [FIRST], [{ ...FIRST, file: 9, isEmpty: true }], "surplus"],
])("partitions: %s (CP10)", (_, before, now, expected, more = {}) => {
  expect(effects(partitioned(...before), partitioned(...now), more)).toBe(expected);
});

test.each([
  ["has rows", false, "surplus outdated", "surplus outdated"],
  ["is empty", true, "surplus", ""],
])(
  "new storage that %s is harmless only with an old row, or if the stream shows all (CP11)",
  (_, isEmpty, ...expected) => {
    const [now, unseen] = [stored({ file: 200, isEmpty }), { publishesTruncates: false }];
    expect([T, stored({ isEmpty: true })].map((before) => effects(before, now, unseen))).toEqual(expected);
    expect([
      effects(T, T, unseen),
      effects(T, now),
      effects(T, now, { ...unseen, ...sighting({ kind: "truncate" }) }),
      effects(T, now, { ...unseen, intact: new Set([100]) }),
    ]).toEqual(["", "", "", ""]);
  },
);

const ALTERED = { columns: [ID, { ...NOTE, version: "2" }] };
const ADDED = { columns: [ID, NOTE, column(3, "mood", MOOD)] };
const [MOODY, HIDDEN] = [table(ADDED), { entry: { columns: ["id"] } }];
const LABELS = new Map([[MOOD, ["1=calm"]]]);
const sent = (name: string) => ({ ...sighting({ kind: "column", name }), typesNow: LABELS });
const split = (changed: Changes, ...partitions: MemberFacts[]) =>
  table({ ...changed, members: partitioned(...partitions).members });
const [TWO, MOVED] = [partitioned(FIRST, EMPTY), { ...FIRST, file: 9 }];

test.each<Case>([
  ["retyped from text", T, table({ columns: [ID, column(2, "note")] }), "outdated"],
  ["retyped to text in the key", T, table({ columns: [column(1, "id", TEXT), NOTE] }), "diverged"],
  ["unaltered in a rewrite", T, rewritten(), ""],
  ["rewritten", T, rewritten(ALTERED), "outdated"],
  [
    "rewritten while a truncate may be hidden",
    T,
    rewritten(ALTERED),
    "surplus outdated outdated",
    { publishesTruncates: false },
  ],
  ["rewritten but not sent", table(HIDDEN), rewritten({ ...HIDDEN, ...ALTERED }), ""],
  ["rewritten without rows", T, stored({ file: 200, isEmpty: true }, ALTERED), ""],
  ["rewritten in all partitions", TWO, split(ALTERED, MOVED, { ...EMPTY, file: 8 }), "surplus outdated outdated"],
  ["altered while one partition is refilled", TWO, split(ALTERED, MOVED, EMPTY), "surplus outdated"],
  ["sent for the first time", table(HIDDEN), T, "outdated"],
  ["added while another is dropped", T, table({ columns: [ID, column(2, null), column(3, "more")] }), ""],
  ["added after an unknown one", T, table({ columns: [ID, NOTE, column(3, null), column(4, "more")] }), "outdated"],
  ["added with values", TWO, split(ADDED, { ...FIRST, filled: ["mood"] }, EMPTY), "outdated"],
  ["added without rows", T, stored({ filled: ["mood"], isEmpty: true }, ADDED), ""],
  ["added while one partition is rewritten", TWO, split(ADDED, MOVED, EMPTY), "outdated", { intact: new Set([101]) }],
  ["added with the first partition", partitioned(), split(ADDED, BORN), "outdated"],
  ["added with a new type and not sent", T, MOODY, "", sent("note")],
  ["added with a new type before any change", T, MOODY, "", { typesNow: LABELS }],
  ["added with a new type and sent", T, MOODY, "outdated", sent("mood")],
  ["added with a known type and sent", T, MOODY, "", { ...sent("mood"), typesBefore: LABELS }],
  ["added with a plain type and sent", T, MOODY, "", sighting({ kind: "column", name: "mood" })],
])("a column is %s (CP7 CP8 CP9)", (_, before, now, expected, more = {}) => {
  expect(effects(before, now, more)).toBe(expected);
});
