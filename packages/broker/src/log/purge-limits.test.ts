import { Offset } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  CLEANED_TO_TAG,
  type FetchRequest,
  type FetchResponse,
  jsonTag,
  newFetchRequest,
  numbersTag,
  tagJson,
  tagNumbers,
} from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { batchAt, LogHost, range, type Replica } from "../../test/log-host.ts";
import { PurgeLimits } from "./purge-limits.ts";

const BACKOFF_MS = 15_000;
/** A peer's cleaned offset, a failed request, or a response without the tag. */
type Response = number | "failed" | "untagged";

/** Broker 1 has compacted 6 of 8 committed offsets. Brokers 2 and 3 are live, and 4 is fenced. */
function setUp(replicas = [1, 2, 3]) {
  const host = new LogHost();
  host.configure({ "cleanup.policy": "compact" });
  const partition = Object.assign(host.add(10, { highWatermark: 8 }), { replicas });
  partition.log.setCleanedTo(Offset(6), true);
  const sent: { to: number; body: FetchRequest; queries: unknown; onResult: (result: object) => void }[] = [];
  const request = (to: number, _: string, { body }: { body: FetchRequest }, _ms: number, onResult: () => void) =>
    sent.push({ to, body, queries: tagJson(body, CLEANED_TO_TAG), onResult });
  const image = { brokers: new Map([1, 2, 3, 4].map((id) => [id, { fenced: id === 4 }])) } as unknown as MetadataImage;
  const limits = new PurgeLimits(host.runtime({ network: { request } }), host.partitions, () => image);
  const respond = (...responses: Response[]) => {
    expect(sent).toHaveLength(responses.length);
    for (const response of responses) {
      const body = typeof response === "number" ? { unknownTags: [numbersTag(CLEANED_TO_TAG, [response])] } : {};
      sent.shift()!.onResult(response === "failed" ? { ok: false } : { ok: true, body });
    }
    host.settle();
  };
  const checkAfter = (ms: number, ...responses: Response[]) => {
    host.nowMs += ms;
    limits.checkHolds();
    respond(...responses);
    return [limits.dueUpTo(partition), limits.heldFor(partition), limits.heldPartitions];
  };
  const served: unknown[] = [];
  const serve = (offset: number, key: string = partition.log.descriptor.key) =>
    limits.serve(
      { ...newFetchRequest({}), unknownTags: [jsonTag(CLEANED_TO_TAG, [[key, offset]])] },
      (response) => void served.push(tagNumbers(response as FetchResponse, CLEANED_TO_TAG)),
    );
  return { host, partition, log: partition.log, limits, sent, respond, checkAfter, serve, served };
}

test.each<[number[], Response[], number]>([
  [[1], [], 6],
  [[1, 2, 3], [9, 7], 6],
  [[1, 2, 3], [5, 3], 3],
  [[1, 2, 3], [9, -1], 0],
  [[1, 2], ["failed"], 0],
  [[1, 2], ["untagged"], 0],
  [[1, 2, 4], [9], 0],
  [[1, 5], [], 0],
  [[], [], 0],
])("with the replicas %j and the responses %j, the purge limit is %i (PG1, PG2)", (replicas, responses, limit) => {
  const { partition, limits, respond } = setUp(replicas);
  const found: number[] = [];
  limits.find(partition, (offset) => found.push(offset));
  expect(found).toEqual([]);
  respond(...responses);
  expect(found).toEqual([limit]);
});

test("a replica that is assigned during the query is unknown (PG1)", () => {
  const { partition, limits, respond } = setUp([1, 2]);
  const found: number[] = [];
  limits.find(partition, (offset) => found.push(offset));
  partition.replicas.push(3);
  respond(9);
  expect(found).toEqual([0]);
});

test("a replica reports only a durable offset, and none while it is being repaired (PG2)", () => {
  const { host, partition, log, limits, serve, served } = setUp();
  expect([limits.serve(newFetchRequest({}), () => {}), serve(0), served]).toEqual([false, true, []]);
  host.uncommitted.pop()![1]!();
  serve(0);
  serve(0, "unknown");
  log.setLogStartOffset(Offset(7));
  serve(0);
  partition.isRepairing = true;
  serve(0);
  host.settle();
  expect(served).toEqual([null, [6], [-1], [7], [-1]]);
});

test.each([
  [[6], null],
  [[9], null],
  [[8], 8],
  [[7, 6, 9], 7],
])("after queries for %j, compaction is due up to %s (PG4)", (offsets, due) => {
  const { partition, limits, serve } = setUp();
  for (const offset of offsets) serve(offset);
  expect(limits.dueUpTo(partition)).toBe(due);
});

test("an awaited offset is due only while it is durable, dirty and not truncated (PG4)", () => {
  const { host, partition, log, limits, serve } = setUp();
  for (const offset of [10, 11]) log.append(batchAt(offset));
  log.setHighWatermark(Offset(11));
  const steps = [
    () => serve(11),
    () => host.settle(),
    () => log.truncateTo(Offset(11)),
    () => serve(11),
    () => log.setCleanedTo(Offset(11), false),
  ];
  const due = steps.map((step) => {
    step();
    return limits.dueUpTo(partition);
  });
  expect(due).toEqual([null, 11, null, 11, null]);
});

test("a held log is checked once per backoff, and is due once every replica has passed its first hold (PG3)", () => {
  const { partition, log, limits, checkAfter } = setUp();
  checkAfter(0);
  limits.setHeld(partition, range(2, 6));
  expect(limits.dueUpTo(partition)).toBeNull();
  expect([checkAfter(0, 2, 9), checkAfter(BACKOFF_MS - 1), checkAfter(1, 3, 9)].map(([due]) => due)).toEqual([
    null,
    null,
    6,
  ]);
  vi.spyOn(log, "durableEndOffset", "get").mockReturnValueOnce(Offset(6)).mockReturnValueOnce(Offset(5));
  expect([limits.dueUpTo(partition), limits.dueUpTo(partition)]).toEqual([6, null]);
  limits.setHeld(partition, null);
  expect(checkAfter(BACKOFF_MS)).toEqual([null, [], 0]);
});

test("unknown replicas are reported at once, and lagging ones after ten minutes of one hold (PG5)", () => {
  const { partition, limits, checkAfter } = setUp();
  limits.setHeld(partition, range(2, 6));
  expect(checkAfter(600_000 - BACKOFF_MS, 2, "failed")).toEqual([null, [3], 1]);
  limits.setHeld(partition, range(2, 6));
  expect([checkAfter(0), checkAfter(BACKOFF_MS, 2, 9), checkAfter(BACKOFF_MS, 3, 9)]).toEqual([
    [null, [3], 1],
    [null, [2], 1],
    [6, [], 0],
  ]);
  limits.setHeld(partition, range(4, 6));
  expect([checkAfter(0), checkAfter(BACKOFF_MS, 3, 9)]).toEqual([
    [null, [], 0],
    [null, [], 0],
  ]);
});

test.each<[string, (partition: Replica, host: LogHost) => unknown]>([
  ["is removed", (_, host) => host.hosted.clear()],
  ["loses the held offsets", ({ log }) => log.setLogStartOffset(Offset(6))],
  ["is truncated", ({ log }) => log.truncateTo(Offset(5), { unclean: true })],
  ["is no longer compacted", (_, host) => host.configure({ "cleanup.policy": "delete" })],
])("a hold ends when its log %s", (_, change) => {
  const { host, partition, limits, checkAfter } = setUp();
  limits.setHeld(partition, range(2, 6));
  checkAfter(0, -1, -1);
  change(partition, host);
  expect(checkAfter(BACKOFF_MS)).toEqual([null, [], 0]);
});

test("one check is in flight, with each broker's own logs, and a late response releases nothing", () => {
  const { host, partition, log, limits, sent, respond } = setUp();
  const other = Object.assign(host.add(4), { replicas: [1, 3] });
  other.log.setCleanedTo(Offset(4), true);
  for (const each of [partition, other]) limits.setHeld(each, range(2, each.log.cleanedTo));
  limits.checkHolds();
  host.nowMs += BACKOFF_MS;
  limits.checkHolds();
  const queries = [
    [log.descriptor.key, 6],
    [other.log.descriptor.key, 4],
  ];
  const body = { replicaState: { replicaId: 1, replicaEpoch: -1 }, sessionEpoch: -1 };
  expect(sent).toMatchObject([
    { to: 2, body, queries: queries.slice(0, 1) },
    { to: 3, body, queries },
  ]);
  partition.replicas = [];
  limits.setHeld(other, null);
  respond(9, 9);
  expect([limits.dueUpTo(partition), limits.dueUpTo(other)]).toEqual([null, null]);
});
