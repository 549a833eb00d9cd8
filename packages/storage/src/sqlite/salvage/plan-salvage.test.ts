/** What one log takes from a damaged file (DF18, DF19). */
import { Offset } from "@vitrine/core";
import { expect, onTestFinished, test } from "vitest";
import { aborted, abortOp, batchesAt, LocalStorage, LOG, range } from "../../../test/sqlite/local-storage.ts";
import { epochsOf } from "../../../test/sqlite/stopped-copy.ts";
import { loadSideTables } from "../recovery/load-logs.ts";
import type { LogState } from "../writing/log-state.ts";
import { applySalvage } from "./apply-salvage.ts";
import { planSalvage, type SalvagePlan, TARGET_FILE_NO } from "./plan-salvage.ts";
import { SalvageSource } from "./salvage-source.ts";

const { key } = LOG;
const NO_ROW = "UPDATE partitions SET checksum = 5;";
const NO_SEGMENTS = "UPDATE segments SET checksum = 5;";
const NO_EPOCHS = "UPDATE leader_epochs SET checksum = 5;";
const damageAt = (offset: number) => `UPDATE batches SET bytes = zeroblob(200) WHERE base_offset = ${offset};`;
const deleteAt = (offset: number) => `DELETE FROM batches WHERE base_offset = ${offset};`;

type Write = (local: LocalStorage) => unknown;
interface Scenario {
  /** What was written to the lost file 3, after the offsets 0 to 3 in the files 1 and 2. */
  readonly write?: Write;
  readonly damage?: string;
  /** What the directory has done since it fell back to file 2; null if it does not know the log. */
  readonly known?: Write | null;
  readonly isCurrent?: boolean;
}

const append =
  (...offsets: number[]): Write =>
  (local) =>
    local.append(batchesAt(offsets));
const startAt =
  (offset: number): Write =>
  (local) =>
    local.commit(
      { type: "log-start", key, offset: Offset(offset) },
      { type: "epochs", key, entries: epochsOf([0, offset]) },
    );
const replace =
  (from: number, upTo: number, ...offsets: number[]): Write =>
  (local) =>
    local.commit({ type: "replace", key, ...range(from, upTo), batches: batchesAt(offsets) });
const diverge =
  (...offsets: number[]): Write =>
  (local) =>
    local
      .commit({ type: "truncate", key, offset: Offset(offsets[0]!), logStartOffset: Offset(0) })
      .commit({ type: "epochs", key, entries: epochsOf([0, 0], [1, offsets[0]!]) })
      .append(batchesAt(offsets, { epoch: 1 }));
const progress =
  (offset: number): Write =>
  (local) =>
    local.commit(
      { type: "high-watermark", key, offset: Offset(offset) },
      { type: "cleaned-to", key, offset: Offset(offset), cleanings: offset, purgedTo: Offset(1) },
    );
const all =
  (...writes: Write[]): Write =>
  (local) =>
    writes.forEach((write) => write(local));
const TAIL = append(4, 5, 6);

function twoFiles(write: Write | null): LocalStorage {
  const local = new LocalStorage().commit({ type: "epochs", key, entries: epochsOf([0, 0]) });
  for (const from of [0, 2]) local.append(batchesAt([from, from + 1])).rotate();
  write?.(local);
  return local;
}

function salvageOf({ write = TAIL, damage = "", known = all(), isCurrent = true }: Scenario) {
  const lost = twoFiles(write).execute(3, damage);
  const source = new SalvageSource(lost.shards.files.get(3)!, String);
  onTestFinished(() => source.close());
  const local = twoFiles((each) => each.rotate());
  known?.(local);
  const now = known && { state: local.state(), side: loadSideTables(local.activeFile()).get(1)! };
  const plan = planSalvage({ shards: local.shards, source, log: source.logs.get(key)!, known: now, isCurrent });
  return { local, source, plan };
}

const planOf = (scenario: Scenario) => salvageOf(scenario).plan;

/** `from-upTo@file` for each segment, then the tail, then the flags. */
function summaryOf({ state, isChange, isComplete, isAtFileEnd }: SalvagePlan): string {
  const segments = state.segments.map(
    (it) => `${it.fromOffset}-${it.untilOffset}@${it.fileNo === TARGET_FILE_NO ? "copy" : it.fileNo}`,
  );
  const flags = [!isChange && "same", !isComplete && "incomplete", !isAtFileEnd && "elsewhere"].filter(Boolean);
  return [...segments, `${state.tailFrom}-${state.logEnd}`, ...flags].join(" ");
}

const OLD = "0-2@1 2-4@2";
const loseFile1: Write = ({ shards }) => shards.setAside(1);

test.each<[string, string, Scenario]>([
  ["an intact tail", `${OLD} 4-7`, {}],
  ["no row", `${OLD} 4-7`, { damage: NO_ROW }],
  ["only the row", `${OLD} 4-7`, { damage: NO_SEGMENTS + NO_EPOCHS }],
  ["no row or segments", `${OLD} 4-7 incomplete`, { damage: NO_ROW + NO_SEGMENTS }],
  ["no row or epochs", `${OLD} 4-7 incomplete`, { damage: NO_ROW + NO_EPOCHS }],
  ["no new batch", `${OLD} 4-4 same`, { write: all(), damage: NO_ROW }],
  ["no new batch or state", `${OLD} 4-4 same incomplete elsewhere`, { write: all(), damage: NO_ROW + NO_SEGMENTS }],
  ["a damaged batch", `${OLD} 4-5 incomplete elsewhere`, { damage: damageAt(5) }],
  [
    "damage where the log ends",
    `${OLD} 4-5@4 5-5 same incomplete elsewhere`,
    { damage: damageAt(5), known: append(4) },
  ],
  ["a missing batch", `${OLD} 4-5 incomplete elsewhere`, { damage: deleteAt(5) }],
  ["a missing last batch", `${OLD} 4-6 incomplete elsewhere`, { damage: deleteAt(6) }],
  ["a missing batch that the log has", `${OLD} 4-5@4 5-7`, { damage: deleteAt(4), known: append(4) }],
  ["a real gap", `${OLD} 4-9`, { write: append(5, 8) }],
  ["a real gap and no row", `${OLD} 4-9`, { write: append(5, 8), damage: NO_ROW }],
  ["a decreasing epoch", `${OLD} 4-5 incomplete elsewhere`, { write: all(diverge(4), append(5)) }],
  ["fewer batches than the log", `${OLD} 4-7@4 7-7 same elsewhere`, { write: append(4), known: TAIL }],
  ["a truncation", "0-2@1 2-3@2 3-4", { write: diverge(3) }],
  [
    "a truncation that no batch reveals",
    `${OLD} 4-4 same elsewhere`,
    { write: (local) => local.commit({ type: "truncate", key, offset: Offset(3), logStartOffset: Offset(0) }) },
  ],
  ["a truncation and no row", "0-1@1 1-3", { write: diverge(1, 2), damage: NO_ROW }],
  ["a later log start", "3-4@2 4-4", { write: startAt(3) }],
  ["only deleted batches", "2-4@2 4-4 same", { write: replace(0, 2, 1), known: startAt(2) }],
  ["a later log start and no segments", "3-4@2 4-4", { write: startAt(3), damage: NO_SEGMENTS }],
  ["a log start in the tail and no row", "5-7", { write: all(TAIL, startAt(5)), damage: NO_ROW }],
  ["an unknown log", `${OLD} 4-7`, { known: null }],
  ["an unknown log and no segments", "0-4@3 4-7 incomplete", { known: null, damage: NO_SEGMENTS }],
  ["an unknown log and no state", "0-4@3 4-7 incomplete", { known: null, damage: NO_ROW + NO_SEGMENTS }],
  ["all of an unknown log", "0-4@copy 4-4", { write: replace(0, 4, 0, 1, 2, 3), known: null, damage: NO_SEGMENTS }],
  [
    "part of an unknown log",
    "0-4@3 4-4 incomplete",
    { write: replace(0, 4, 0, 2, 3), known: null, damage: NO_SEGMENTS },
  ],
  ["a compacted range", "0-2@copy 2-4@2 4-4", { write: replace(0, 2, 1) }],
  [
    "a damaged compacted range",
    "0-2@3 2-4@2 4-7 incomplete",
    { write: all(replace(0, 2, 1), TAIL), damage: damageAt(1) },
  ],
  ["a copy of an existing file", `${OLD} 4-4 same`, { write: replace(0, 2, 0, 1), damage: NO_SEGMENTS }],
  [
    "a copy of a deleted file",
    "0-2@copy 2-4@2 4-4",
    { write: replace(0, 2, 0, 1), damage: NO_SEGMENTS, known: loseFile1 },
  ],
  ["a range that the log has since rewritten", "0-2@4 2-4@2 4-7", { known: replace(0, 2, 1) }],
])("a file with %s gives %s", (_, summary, scenario) => {
  expect(summaryOf(planOf(scenario)!)).toBe(summary);
});

test.each([
  ["a sealed file", TAIL],
  ["a compacted range", replace(0, 4, 1, 3)],
])("batches of %s that the log has since deleted do not count again", (_, write) => {
  const { local, source, plan } = salvageOf({ write, known: startAt(3) });
  applySalvage(local.storage, source, [plan!]);
  expect(local.state()).toMatchObject({ logStart: 3, segments: [{ fromOffset: 3, untilOffset: 4, sizeBytes: 200 }] });
});

test("an outdated copy cannot truncate the log", () => {
  expect(planOf({ write: diverge(3), isCurrent: false })).toBeNull();
});

test.each<[string, Scenario, Partial<LogState>]>([
  ["the file's", {}, { highWatermark: 6, cleanedTo: 6, cleanings: 6, tailBytes: 600, maxTimestampMs: 1_000_006 }],
  [
    "limited to the log end",
    { damage: damageAt(5) },
    { highWatermark: 5, cleanedTo: 5, tailMaxTimestampMs: 1_000_004 },
  ],
  ["the log's if the row is lost", { damage: NO_ROW }, { highWatermark: 3, cleanedTo: 0, cleanings: 3 }],
  ["as compacted as the segments", { damage: NO_SEGMENTS }, { highWatermark: 6, cleanedTo: 3 }],
  ["limited by a truncation", { write: diverge(2, 3) }, { highWatermark: 2 }],
  ["at least the log start", { write: all(TAIL, startAt(5)), damage: NO_ROW }, { logStart: 5, highWatermark: 5 }],
  [
    "from the first segment",
    { write: startAt(3), damage: NO_ROW + NO_EPOCHS },
    { logStart: 3, tailMaxTimestampMs: -1 },
  ],
  ["never before the known log start", { known: startAt(1) }, { logStart: 1 }],
])("the offsets are %s", (_, scenario, state) => {
  expect(planOf({ write: all(TAIL, progress(6)), known: progress(3), ...scenario })!.state).toMatchObject(state);
});

test("the salvaged state is newer than both the file's and the log's", () => {
  const { generation } = twoFiles(null).state();
  expect([planOf({ known: null }), planOf({})].map((plan) => plan!.state.generation - generation)).toEqual([1, 2]);
});

test("the file's side tables apply only at its end", () => {
  const write = all(append(4, 5), diverge(6), progress(2));
  expect(planOf({ write })!.side).toEqual({ epochs: epochsOf([0, 0], [1, 6]), producers: [], purgedTo: 1 });
  expect(planOf({ write, damage: damageAt(5) })!.side).toEqual({ epochs: epochsOf([0, 0]), producers: [] });
});

test("copied ranges bring their sizes, times and aborted transactions", () => {
  const repair = {
    type: "replace",
    key,
    ...range(0, 4),
    batches: batchesAt([1, 3]),
    aborted: [aborted(1, 3)],
  } as const;
  const write = all(TAIL, (local) => local.commit(abortOp(aborted(2, 6)), repair));
  expect(planOf({ write })).toMatchObject({
    aborted: [{ last_offset: 6 }, { last_offset: 3 }],
    state: { segments: [{ sizeBytes: 400, maxTimestampMs: 1_000_003, abortedFrom: 1, fileCommits: 0 }] },
  });
  expect(planOf({ write, damage: "UPDATE aborted_transactions SET checksum = 5" })).toMatchObject({
    aborted: [],
    isComplete: false,
  });
});
