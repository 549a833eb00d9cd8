/** When and how fast logs are compacted. The test plays the cleaner thread. */
import { Offset } from "@vitrine/core";
import type { MetadataDelta } from "@vitrine/metadata";
import { type CleanRequest, type CleanStep, FREE_BYTES_TO_COMPACT, type PartitionLog } from "@vitrine/storage/log";
import { expect, test, vi } from "vitest";
import { batchAt, LogHost, range, type Replica, type Settings } from "../../test/log-host.ts";
import type { CleanResult } from "../runtime/runtime.ts";
import { CompactionRequests } from "./compaction-requests.ts";
import { LogCleaner } from "./log-cleaner.ts";
import { PurgeLimits } from "./purge-limits.ts";

const BACKOFF_MS = 5_000;
const NOT_DUE = { "min.cleanable.dirty.ratio": 1 };
const COUNTS = {
  keys: 10,
  recordsRead: 8,
  recordsKept: 2,
  recordsRemoved: 6,
  unexpiredTombstones: 0,
  recentAt: null,
  recordsWithoutKey: 0,
  purgedTo: Offset(0),
  held: null,
};

/** The log has five segments of two batches, so the offsets below 8 can be compacted. The key map has 40 slots. */
function setUp(settings: Settings = {}, topicName = "t") {
  const host = new LogHost();
  host.configure({ "cleanup.policy": "compact", "segment.bytes": 200, ...settings }, topicName);
  const buffer = { "log.cleaner.dedupe.buffer.size": 80 * 24, "log.cleaner.io.buffer.load.factor": 0.5 };
  host.configure({ "log.cleaner.backoff.ms": BACKOFF_MS, ...buffer }, null);
  const partition = host.add(10, { topicName });
  const requests: (CleanRequest & { key: string; onStep: (result: CleanResult) => void })[] = [];
  const clean = (log: PartitionLog, request: CleanRequest, onStep: () => void) =>
    requests.push({ ...request, key: log.descriptor.key, onStep });
  const survey = vi.spyOn(host.reads, "survey");
  const runtime = host.runtime({ clean });
  const limits = new PurgeLimits(runtime, host.partitions, () => host.image);
  const requested = new CompactionRequests(runtime, host.partitions, () => host.image);
  const cleaner = new LogCleaner(
    runtime,
    host.partitions,
    limits,
    requested,
    {
      limit: (_, upTo, onLimit) => onLimit(upTo, ""),
    },
    { mayExistIn: () => false, check: () => {} },
  );
  /** Returns the ranges that the turn surveyed. */
  const tick = (afterMs = 0) => {
    host.nowMs += afterMs;
    survey.mockClear();
    cleaner.tick();
    host.settle();
    return survey.mock.calls.map(([, { from, upTo }]) => `${from}-${upTo}`).join();
  };
  const finish = (change: Partial<CleanStep> = {}) => {
    const whole = {
      kind: "filtered",
      ...range(0, 8),
      end: 8,
      batches: null,
      readBytes: 800,
      keptBytes: 800,
      counts: COUNTS,
    };
    requests.shift()!.onStep({ ok: true, step: { ...whole, ...change } as CleanStep });
  };
  const waitMs = () => cleaner.nextDeadlineMs() - host.nowMs;
  return { host, partition, log: partition.log, cleaner, requests, survey, tick, finish, waitMs };
}

type Change = (partition: Replica, host: LogHost) => unknown;

test("a run installs each piece, waits for its commit, and is then reported", () => {
  const { host, log, cleaner, requests, tick, finish, waitMs } = setUp({ "delete.retention.ms": 500 });
  log.setLogStartOffset(Offset(1));
  log.setCleanedTo(Offset(2), false);
  host.untrustedMs = 30;
  tick(7);
  const plan = {
    dirtyFrom: 2,
    upTo: 8,
    highWatermark: 10,
    nowMs: 9_970,
    deleteRetentionMs: 530,
    purgeLimit: 2,
    keysMax: 40,
  };
  expect(requests).toMatchObject([{ run: 1, from: 1, plan: { ...plan, producers: { unpacked: [], blocks: [] } } }]);
  expect(cleaner.byTopic()).toMatchObject([{ cleanBytes: 100, dirtyBytes: 600, dueRatio: 0.5, lastRunMs: null }]);
  finish({ kind: "mapped" });
  finish({
    ...range(1, 6),
    batches: [batchAt(5)],
    readBytes: 500,
    keptBytes: 100,
    counts: { ...COUNTS, purgedTo: Offset(2) },
  });
  expect([requests, waitMs()]).toEqual([[], Infinity]);
  tick(BACKOFF_MS);
  expect([requests, log.sizeBytes, log.purgedTo, log.cleanedTo]).toMatchObject([[{ run: 1, from: 6 }], 500, 2, 2]);
  finish({ ...range(6, 8), readBytes: 200, keptBytes: 200 });
  expect([log.cleanedTo, log.cleanings, waitMs(), host.touched]).toEqual([8, 1, Infinity, [log.descriptor.key]]);
  expect([tick(), waitMs(), requests, host.logLevels]).toEqual(["", 0, [], ["info"]]);
  expect(cleaner.report(host.nowMs + 1)).toEqual({
    maxDirtyPercent: 85,
    recopyPercent: 42,
    bufferUtilizationPercent: 25,
    cleanTimeMs: BACKOFF_MS,
    uncleanablePartitions: 0,
    heldPartitions: 0,
    sinceLastScanMs: BACKOFF_MS + 1,
    compactions: 1,
  });
  expect(cleaner.byTopic()).toMatchObject([
    { topic: "t", cleanBytes: 300, dirtyBytes: 0, wonBytes: 400, lastRunMs: 10_000 },
  ]);
});

test.each<[string, Partial<CleanStep>, number, string[]]>([
  ["t", { readBytes: 0 }, 0, ["debug"]],
  ["__internal", { batches: [], counts: { ...COUNTS, recordsWithoutKey: 1 } }, 1, ["debug", "warn"]],
])(
  "a run that is of no interest in %s is logged quietly, but dropped records are not",
  (topicName, step, cleanings, levels) => {
    const { host, log, cleaner, tick, finish } = setUp({}, topicName);
    tick();
    finish({ keptBytes: 0, ...step });
    expect([log.cleanings, host.logLevels, cleaner.report(0)]).toMatchObject([
      cleanings,
      levels,
      { recopyPercent: 0, sinceLastScanMs: 0 },
    ]);
  },
);

test.each<[Partial<CleanStep>, number]>([
  [{ kind: "mapped", readBytes: 2 }, 1],
  [{ readBytes: 400 }, 200],
  [{ readBytes: 400, keptBytes: 100, batches: [] }, 250],
])("at 2,000 bytes per second, the step %j is followed by a pause of %i ms", (step, pauseMs) => {
  const { host, requests, tick, finish, waitMs } = setUp();
  host.configure({ "log.cleaner.io.max.bytes.per.second": 2_000 }, null);
  tick();
  finish({ ...range(0, 4), ...step });
  if ("batches" in step) host.settle();
  tick(pauseMs - 1);
  expect([requests.length, waitMs()]).toEqual([0, 1]);
  tick(1);
  expect([requests.length, waitMs()]).toEqual([1, Infinity]);
});

const OBSTACLES: [string, Change][] = [
  ["its replica is being repaired", (partition) => (partition.isRepairing = true)],
  ["it is damaged", ({ log }) => vi.spyOn(log, "damaged", "get").mockReturnValue([range(0, 1)])],
  ["it is removed", (_, host) => host.hosted.clear()],
  ["its policy has changed", (_, host) => host.configure({ "cleanup.policy": "delete" })],
  ["the cleaner is disabled", (_, host) => (host.settings.cleanerEnabled = false)],
  ["the cleaner has no threads", (_, host) => host.configure({ "log.cleaner.threads": 0 }, null)],
  ["the disk has failed", (_, host) => host.store.disk.failNow("EIO")],
  ["the disk has no room", (_, host) => host.store.disk.setNearlyFull(true, FREE_BYTES_TO_COMPACT - 1)],
];
const truncate: Change = ({ log }) => log.truncateTo(Offset(9), { unclean: true });
const replaceLog: Change = (partition, host) => {
  const log = host.add(10, { topicName: "other" }).log;
  host.hosted.set(partition.log.descriptor.key, Object.assign(Object.create(partition) as Replica, { log }));
};

test.each(OBSTACLES)("a log is not scanned if %s", (_, change) => {
  const { host, partition, tick, waitMs } = setUp();
  change(partition, host);
  expect([tick(), waitMs()]).toEqual(["", 15_000]);
});

test.each<[string, Change]>([...OBSTACLES, ["it is truncated", truncate], ["it is replaced", replaceLog]])(
  "a log's run ends without a change at any stage if %s",
  (_, change) => {
    for (const stage of ["survey", "purge limit", "step"]) {
      const { host, partition, log, cleaner, requests, finish, waitMs } = setUp();
      cleaner.tick();
      if (stage !== "survey") host.store.disk.settle();
      if (stage === "step") host.settle();
      change(partition, host);
      if (stage === "step") finish();
      host.settle();
      expect([requests, log.cleanedTo, waitMs()], stage).toEqual([[], 0, BACKOFF_MS]);
    }
  },
);

test.each([
  [true, FREE_BYTES_TO_COMPACT],
  [false, 0],
])("compaction runs on a disk with room (nearly full: %s)", (nearlyFull, freeBytes) => {
  const { host, tick } = setUp();
  host.store.disk.setNearlyFull(nearlyFull, freeBytes);
  expect(tick()).toBe("0-10");
});

test.each<[string, string, Change]>([
  ["no change", "", () => {}],
  ["an append", "10-12", ({ log }, host) => host.append(log, 3, 12)],
  ["an append that is not durable", "", ({ log }) => [log.append(batchAt(10)), log.setHighWatermark(Offset(11))]],
  ["a truncation", "0-9", truncate],
  ["a new log start", "3-10", ({ log }) => log.setLogStartOffset(Offset(3))],
  ["a new log", "0-10", replaceLog],
  ["a new, empty partition", "0-0", (_, host) => host.add(0)],
  ["a new segment size", "0-10", (_, host) => host.configure({ "segment.bytes": 300 })],
  ["a new segment time", "0-10", (_, host) => host.configure({ "segment.ms": 60_000 })],
  ["a new maximum lag", "0-10", (_, host) => host.configure({ "max.compaction.lag.ms": 60_000 })],
])("the scan after %s surveys %j", (_, surveyed, change) => {
  const { host, partition, tick } = setUp(NOT_DUE);
  expect([tick(), tick(BACKOFF_MS - 1)]).toEqual(["0-10", ""]);
  change(partition, host);
  expect(tick(1)).toBe(surveyed);
});

test("surveys add up, a failed one is repeated, and only a leader's compacted logs are reported", () => {
  const { host, partition, log, cleaner, survey, tick } = setUp(NOT_DUE);
  survey.mockImplementationOnce((_log, _spec, onSurvey) => onSurvey(null));
  expect([tick(), tick(BACKOFF_MS)]).toEqual(["0-10", "0-10"]);
  host.append(log, 4, 13);
  tick(BACKOFF_MS);
  expect(cleaner.byTopic()).toMatchObject([{ cleanBytes: 0, dirtyBytes: 1_200, heldFor: [] }]);
  partition.isLeader = false;
  expect(cleaner.byTopic()).toEqual([]);
  partition.isLeader = true;
  host.configure({ "cleanup.policy": "delete" });
  expect(cleaner.byTopic()).toEqual([]);
});

test("a removed log is forgotten", () => {
  const { host, partition, log, cleaner, tick } = setUp(NOT_DUE);
  host.add(2);
  tick();
  host.hosted.delete(log.descriptor.key);
  expect([cleaner.byTopic(), tick(BACKOFF_MS)]).toMatchObject([[{ partitions: 1 }], ""]);
  host.hosted.set(log.descriptor.key, partition);
  expect([cleaner.byTopic(), tick(BACKOFF_MS)]).toMatchObject([[{ partitions: 1 }], "0-10"]);
});

test("the first of the dirtiest logs with a current survey is chosen, once all surveys are done", () => {
  const { host, log, cleaner, requests, tick, waitMs } = setUp();
  const [trimmed, dirtiest, , last] = Array.from({ length: 4 }, () => host.add(10).log);
  for (const each of [log, last!]) each.setCleanedTo(Offset(2), false);
  cleaner.tick();
  trimmed!.setLogStartOffset(Offset(1));
  host.add(10);
  expect([waitMs(), tick(BACKOFF_MS), requests]).toMatchObject([Infinity, "", [{ key: dirtiest!.descriptor.key }]]);
  expect(cleaner.report(0).maxDirtyPercent).toBe(100);
});

test.each([
  [{ "min.compaction.lag.ms": 6_000 }, 4],
  [{ ...NOT_DUE, "max.compaction.lag.ms": 6_000 }, 8],
])("with %j, a run ends at %i", (settings, upTo) => {
  const { requests, tick } = setUp(settings);
  tick();
  expect(requests).toMatchObject([{ plan: { upTo } }]);
});

test("a held log is compacted again without new records, once nothing holds it (PG3)", () => {
  const { partition, cleaner, requests, tick, finish } = setUp();
  partition.replicas = [1, 2];
  tick();
  finish({ counts: { ...COUNTS, held: range(3, 4) } });
  for (const ms of [0, 0]) tick(ms);
  expect([requests, cleaner.byTopic(), cleaner.report(0)]).toMatchObject([
    [],
    [{ heldFor: [2] }],
    { heldPartitions: 1 },
  ]);
  partition.replicas = [1];
  for (const ms of [BACKOFF_MS, BACKOFF_MS]) tick(ms);
  expect(requests).toMatchObject([{ run: 2, plan: { dirtyFrom: 8, upTo: 8, purgeLimit: 8 } }]);
});

test.each([
  ["KAFKA_STORAGE_ERROR", "warn", 0],
  ["CORRUPT_MESSAGE", "warn", 0],
  ["INVALID_RECORD", "error", 1],
] as const)("a failed run is retried unless its records are invalid: %s", (error, level, uncleanable) => {
  const { host, cleaner, requests, tick } = setUp();
  tick();
  requests.shift()!.onStep({ ok: false, error, reason: "" });
  tick(BACKOFF_MS - 1);
  expect(requests).toEqual([]);
  tick(1);
  expect([host.logLevels, requests.length, cleaner.report(0).uncleanablePartitions]).toEqual([
    [level],
    1 - uncleanable,
    uncleanable,
  ]);
  host.hosted.clear();
  tick(15_000);
  expect(cleaner.report(0).uncleanablePartitions).toBe(0);
});

test("a new partition is scanned within a second, and a changed compaction setting at once", () => {
  const { host, cleaner, tick, waitMs } = setUp(NOT_DUE);
  tick();
  const added = { configs: [], partitions: [{}] } as unknown as MetadataDelta;
  const unrelated = { "retention.bytes": 5 };
  const waitsMs = [host.configure(unrelated), added, host.configure({ ...unrelated, "segment.ms": 5 }), added].map(
    (delta) => {
      cleaner.applyDelta(delta);
      return waitMs();
    },
  );
  expect(waitsMs).toEqual([BACKOFF_MS, 1_000, 0, 0]);
});

test("what a run has reclaimed outlasts later scans", () => {
  const { cleaner, tick, finish } = setUp();
  tick();
  finish({ batches: [batchAt(7)], keptBytes: 100 });
  expect([tick(), tick(), cleaner.byTopic()]).toMatchObject(["", "8-10", [{ cleanBytes: 100, wonBytes: 700 }]]);
});

test.each([
  [4_999, "5-10"],
  [5_000, ""],
])("with %i known segments, the next scan surveys %j", (length, surveyed) => {
  const { survey, tick } = setUp(NOT_DUE);
  const segment = {
    baseOffset: Offset(0),
    endOffset: Offset(5),
    sizeBytes: 1,
    firstTimestampMs: 1,
    largestTimestampMs: 1,
  };
  survey.mockImplementationOnce((_log, _spec, onSurvey) =>
    onSurvey({ upTo: Offset(5), segments: Array.from({ length }, () => segment) }),
  );
  expect([tick(), tick(BACKOFF_MS)]).toEqual(["0-10", surveyed]);
});
