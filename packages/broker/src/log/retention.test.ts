import { Offset } from "@vitrine/core";
import { type ListOffsetsResponseListOffsetsPartitionResponse, RETENTION_TAG, tagJson } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { batchAt, LogHost, type Replica, type Settings } from "../../test/log-host.ts";
import { CLOCK_PAUSE_SETTING } from "../safeguards/clock-guard.ts";
import type { RetentionHolds } from "../shares/retention-holds.ts";
import { previewRetention } from "./retention-preview.ts";
import { Retention } from "./retention.ts";

/** The batch at offset n is 9 - n seconds old, and 8 of 10 are committed. A queue still needs those from `heldFrom`. */
function setUp(settings: Settings, heldFrom = Infinity) {
  const host = new LogHost();
  host.configure({ "retention.ms": -1, ...settings });
  const partition = host.add(10, { highWatermark: 8 });
  const runtime = host.runtime();
  const expired: number[] = [];
  const limit = (_: Replica, offset: number, onLimit: (offset: number) => void) => {
    expired.push(offset);
    runtime.enqueue(() => onLimit(Math.min(offset, heldFrom)));
  };
  const holds = { limit, preview: limit } as unknown as RetentionHolds;
  const retention = new Retention(runtime, host.partitions, () => holds);
  /** Returns the number of disk lookups in flight. */
  const tick = (afterMs = 0) => {
    host.nowMs += afterMs;
    retention.tick();
    return host.store.disk.pendingReads;
  };
  const preview = () => {
    const response = {} as ListOffsetsResponseListOffsetsPartitionResponse;
    const results: unknown[] = [];
    previewRetention(runtime, holds, partition, host.configOf(), response, () =>
      results.push(response.offset, tagJson(response, RETENTION_TAG)),
    );
    const lookups = host.store.disk.pendingReads;
    for (let turns = 0; turns < 2; turns++) host.settle();
    return { results, lookups };
  };
  const waitMs = () => retention.nextDeadlineMs() - host.nowMs;
  return { host, partition, log: partition.log, runtime, retention, expired, tick, preview, waitMs };
}

test.each<[Settings, heldFrom: number, logStart: number, lookups: number, expired: number[], messages: number]>([
  [{}, Infinity, 0, 0, [], 0],
  [{ "retention.ms": 9_000 }, Infinity, 0, 1, [], 0],
  [{ "retention.ms": 6_000 }, Infinity, 3, 1, [3], 1],
  [{ "retention.ms": 0 }, Infinity, 8, 1, [8], 1],
  [{ "retention.ms": 0 }, 2, 2, 1, [8], 2],
  [{ "retention.ms": 0 }, 0, 0, 1, [8], 1],
  [{ "retention.ms": 0, "cleanup.policy": "compact" }, Infinity, 0, 0, [], 0],
  [{ "retention.ms": 0, "vitrine.retention.arrival.enable": true }, Infinity, 0, 1, [], 0],
  [{ "retention.bytes": 1_000 }, Infinity, 0, 0, [], 0],
  [{ "retention.bytes": 999 }, Infinity, 0, 1, [], 0],
  [{ "retention.bytes": 0 }, 2, 8, 1, [], 1],
  [{ "retention.bytes": 500, "retention.ms": 6_000 }, Infinity, 5, 2, [3], 1],
  [{ "retention.bytes": 900, "retention.ms": 6_000 }, Infinity, 3, 2, [3], 2],
])(
  "with %j and a hold at %d, the log starts at %i, as previewed",
  (settings, heldFrom, logStart, lookups, offsets, messages) => {
    const { host, log, expired, tick, preview } = setUp(settings, heldFrom);
    expect(preview()).toEqual({
      results: [logStart, { log_start: 0, bytes: 100 * logStart }],
      lookups: Math.min(1, lookups),
    });
    expect(tick(30_000)).toBe(lookups);
    host.settle();
    expect([log.logStartOffset, expired, host.logLevels.length]).toEqual([
      logStart,
      [...offsets, ...offsets],
      messages,
    ]);
    expect(host.touched.includes(log.descriptor.key)).toBe(logStart > 0);
  },
);

test("a preview whose survey fails has no size, and an emptied log needs no lookup", () => {
  const { log, runtime, tick, preview } = setUp({ "retention.ms": 0 });
  vi.spyOn(runtime, "survey").mockImplementation((_log, _spec, onSurvey) => onSurvey(null));
  expect(preview().results).toEqual([8, { log_start: 0, bytes: -1 }]);
  log.setLogStartOffset(Offset(8));
  expect([preview(), tick(30_000)]).toEqual([{ results: [8, { log_start: 8, bytes: 0 }], lookups: 0 }, 0]);
});

test("a follower only records arrivals, and a deposed leader drops its lookups", () => {
  const follower = setUp({ "retention.ms": 0, "vitrine.retention.arrival.enable": true });
  follower.partition.isLeader = false;
  expect([follower.tick(30_000), follower.log.arrivals]).toEqual([0, [[8, 10_000]]]);
  const { host, partition, log, expired, tick } = setUp({ "retention.ms": 0, "retention.bytes": 0 });
  tick(30_000);
  partition.isLeader = false;
  host.settle();
  expect([log.logStartOffset, expired]).toEqual([0, []]);
});

test.each<[string, (partition: Replica, host: LogHost) => unknown]>([
  ["partition", (_, host) => host.hosted.clear()],
  ["leader epoch", (partition) => partition.leaderEpoch++],
  ["retention time", (_, host) => host.configure({ "retention.ms": 60_000 })],
  ["cleanup policy", (_, host) => host.configure({ "cleanup.policy": "compact" })],
])("nothing is deleted if the %s changes while the holds are queried", (_, change) => {
  const { host, partition, log, tick } = setUp({ "retention.ms": 0 });
  tick(30_000);
  host.store.disk.settle();
  change(partition, host);
  host.settle();
  expect(log.logStartOffset).toBe(0);
});

test.each<[Settings, Settings]>([
  [{ "retention.ms": 0 }, { "retention.ms": 60_000 }],
  [{ "retention.ms": 0 }, { "retention.ms": -1 }],
  [{ "retention.bytes": 0 }, { "retention.bytes": -1 }],
  [{ "retention.bytes": 0 }, { "cleanup.policy": "compact" }],
])("a disk lookup for %j deletes nothing after a change to %j", (before, after) => {
  const { host, log, tick } = setUp(before);
  tick(30_000);
  host.configure(after);
  host.settle();
  expect(log.logStartOffset).toBe(0);
});

test("checks run after 30 s, at the interval, and at once where a retention setting has changed (B24)", () => {
  const { host, runtime, retention, tick, waitMs } = setUp({ "retention.ms": 60_000 });
  for (let count = 0; count < 2; count++) host.add(1, { topicName: "other" });
  expect([waitMs(), tick(29_999), tick(1), waitMs()]).toEqual([30_000, 0, 3, 300_000]);
  const after = (...changes: Parameters<LogHost["configure"]>[]) => {
    host.settle();
    for (const change of changes) retention.applyDelta(host.configure(...change));
    return [waitMs(), tick(), waitMs()];
  };
  expect([after([{ [CLOCK_PAUSE_SETTING]: 77 }, null]), runtime.clockGuard.pauseMs]).toEqual([
    [300_000, 0, 300_000],
    77,
  ]);
  expect(after([{ "retention.ms": 70_000 }])).toEqual([0, 1, 300_000]);
  expect(after([{ "retention.ms": 80_000 }], [{ "log.retention.ms": 70_000 }, null])).toEqual([0, 3, 300_000]);
});

test("20 lookups or queries of holds are in flight, and a check finishes before the next begins", () => {
  const { host, tick, waitMs } = setUp({ "retention.ms": 0 }, 0);
  for (let count = 0; count < 44; count++) host.add(1);
  expect([tick(30_000), waitMs()]).toEqual([20, Infinity]);
  host.store.disk.settle();
  expect(tick(300_000)).toBe(0);
  host.settle();
  expect(tick()).toBe(20);
  host.settle();
  // The last five of this check, and the first of the overdue one.
  expect(tick()).toBe(20);
  host.settle();
  tick();
  host.settle();
  expect([tick(), waitMs()]).toEqual([10, 300_000]);
});

test("a clock jump expires neither records nor producers", () => {
  const { host, log, tick } = setUp({ "retention.ms": 9_000 });
  host.configure({ "producer.id.expiration.ms": 1_000 }, null);
  log.append(batchAt(10, { producerId: 1, producerEpoch: 0, baseSequence: 0 }));
  const states = [
    [10_000, 0],
    [15_999, 5_000],
    [16_000, 5_000],
  ].map(([wallMs, untrustedMs]) => {
    Object.assign(host, { wallMs, untrustedMs });
    tick(300_000);
    host.settle();
    return [log.producers.size, log.logStartOffset];
  });
  expect(states).toEqual([
    [1, 0],
    [1, 1],
    [0, 1],
  ]);
});
