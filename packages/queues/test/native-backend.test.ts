import { Uuid } from "@vitrine/core";
import { buildBatch, splitBatches } from "@vitrine/protocol";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { ReceivedJob, ReceiveOptions } from "../src/backend.ts";
import { BatchCache } from "../src/native/batch-cache.ts";
import { NativeBackend } from "../src/native/native-backend.ts";
import { decodeReceipt, encodeReceipt } from "../src/native/receipt.ts";
import { FakeLeaders, TARGET } from "./fake-leaders.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp(...leaders: number[]) {
  const cluster = new FakeLeaders(leaders);
  const backend = new NativeBackend(cluster.engine, queueMicrotask);
  const defaults = { max: 1, waitMs: 0, lockMs: null, worker: "w", signal: new AbortController().signal };
  const receive = (options: Partial<ReceiveOptions> = {}) => backend.receive(TARGET, { ...defaults, ...options });
  return { cluster, backend, receive };
}

const valuesOf = (jobs: readonly ReceivedJob[]) => jobs.map(({ record }) => Buffer.from(record.value!).toString());
const numbered = (count: number) => Array.from({ length: count }, (_, index) => String(index));
const actionsOf = ({ settlements }: FakeLeaders) => settlements.map(({ offset, action }) => `${action.type} ${offset}`);

async function after<Result>(ms: number, promise: Promise<Result>): Promise<Result> {
  void promise.catch(() => {});
  await vi.advanceTimersByTimeAsync(ms);
  return promise;
}

test("QU6 the maximum is exact over all leaders, and nothing else is acquired", async () => {
  const { cluster, receive } = setUp(1, 2, 3, 1);
  for (const { partition } of cluster.partitions) cluster.append(partition, numbered(3));
  expect(await receive({ max: 10 })).toHaveLength(10);
  expect(cluster.acquiredCount).toBe(10);
  expect(await receive({ max: 10 })).toHaveLength(2);
  expect(await receive()).toEqual([]);
});

test("QU19 concurrent receives with the same terms share a request, and a disconnect affects only its own", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, numbered(9));
  const terms = [{ signal: AbortSignal.abort() }, { max: 2 }, {}, { worker: "other" }, { lockMs: 5_000 }];
  expect((await Promise.all(terms.map(receive))).map(valuesOf)).toEqual([[], ["1", "2"], ["3"], ["4"], ["5"]]);
  expect([cluster.countOf("receive"), actionsOf(cluster)]).toEqual([3, ["return 0"]]);
});

test("QU19 a receive is not empty because another one used up the byte limit", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, ["x".repeat(9 << 20), "small"], { compression: "zstd" });
  expect((await Promise.all([receive(), receive(), receive()])).map(({ length }) => length)).toEqual([1, 1, 0]);
});

test("QU7 busy partitions take turns, however many empty ones lie between them", async () => {
  const { cluster, receive } = setUp(1, 1, 1, 1, 2, 2, 2, 3, 3, 3);
  for (const partition of [0, 1, 8]) cluster.append(partition, numbered(30));
  const counts = new Map<number, number>();
  for (let round = 0; round < 30; round++)
    for (const { partition } of await receive()) counts.set(partition, (counts.get(partition) ?? 0) + 1);
  expect([...counts.values()]).toEqual([10, 10, 10]);
});

test("QU8 a dead leader is skipped; without any leader a receive fails after its retries", async () => {
  const { cluster, receive } = setUp(1, 2);
  cluster.append(1, ["a", "b"]);
  cluster.dead.add(1);
  expect(valuesOf([...(await receive()), ...(await receive())])).toEqual(["a", "b"]);
  expect(await after(6_000, receive())).toEqual([]);
  cluster.dead.add(2);
  await expect(after(6_000, receive())).rejects.toMatchObject({ failure: { retriable: true, group: "jobs" } });
});

test("QU8 a receive follows a leader change", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, ["a"]);
  cluster.dead.add(1);
  const received = receive();
  await vi.advanceTimersByTimeAsync(500);
  cluster.moveLeader(0, 2);
  expect(valuesOf(await received)).toEqual(["a"]);
});

test("QU8 QU10 a frozen leader delays one receive, and the jobs of its late response are returned", async () => {
  const { cluster, receive } = setUp(1, 2);
  const thawed = Promise.withResolvers<void>();
  cluster.frozen.set(1, thawed.promise);
  cluster.append(0, ["late"]);
  cluster.append(1, ["a"]);
  expect(valuesOf(await after(1_000, receive({ max: 2 })))).toEqual(["a"]);
  cluster.append(1, ["b"]);
  expect(valuesOf(await receive({ max: 2 }))).toEqual(["b"]);
  thawed.resolve();
  await vi.advanceTimersByTimeAsync(0);
  expect(actionsOf(cluster)).toEqual(["return 0"]);
  expect(valuesOf(await receive())).toEqual(["late"]);
});

test("QU9 long polls share one wait request per leader, and are served in order", async () => {
  const { cluster, receive } = setUp(1, 2, 1);
  const polls: Promise<readonly ReceivedJob[]>[] = [];
  for (let count = 0; count < 50; count++) {
    polls.push(receive({ waitMs: 60_000 }));
    await vi.advanceTimersByTimeAsync(1);
  }
  expect(cluster.countOf("wait")).toBe(2);
  expect(cluster.countOf("receive")).toBeLessThanOrEqual(3);
  for (const index of [0, 1, 2]) {
    cluster.append(index, [`job ${index}`]);
    expect(valuesOf(await after(1, polls[index]!))).toEqual([`job ${index}`]);
  }
  cluster.append(0, numbered(40));
  expect(valuesOf((await Promise.all(polls.slice(3, 43))).flat())).toEqual(numbered(40));
  expect((await after(60_000, Promise.all(polls.slice(43)))).flat()).toEqual([]);
  expect(cluster.listenerCount).toBe(0);
});

test("QU9 a long poll follows a leader change, and does not spin while a leader is dead", async () => {
  const { cluster, receive } = setUp(1, 2);
  cluster.dead.add(1);
  const poll = receive({ waitMs: 60_000 });
  await vi.advanceTimersByTimeAsync(2_000);
  expect(cluster.countOf("wait")).toBeLessThan(20);
  cluster.moveLeader(0, 2);
  cluster.append(0, ["moved"]);
  expect(valuesOf(await poll)).toEqual(["moved"]);
});

test("QU9 the number of waiters is bounded, and closing ends them", async () => {
  const { backend, receive } = setUp(1);
  const polls = [receive({ waitMs: 60_000 })];
  await vi.advanceTimersByTimeAsync(0);
  while (polls.length < 2_000) polls.push(receive({ waitMs: 60_000 }));
  await expect(receive({ waitMs: 60_000 })).rejects.toMatchObject({ problem: { status: 503, retriable: true } });
  await backend.close();
  expect((await Promise.all(polls)).flat()).toEqual([]);
});

test("QU10 jobs that are acquired after a disconnect are returned", async () => {
  const { cluster, receive } = setUp(1);
  const [thawed, disconnect] = [Promise.withResolvers<void>(), new AbortController()];
  cluster.frozen.set(1, thawed.promise);
  cluster.append(0, ["a", "b"]);
  const received = receive({ max: 2, signal: disconnect.signal });
  await vi.advanceTimersByTimeAsync(0);
  disconnect.abort();
  thawed.resolve();
  expect(await received).toEqual([]);
  expect(actionsOf(cluster)).toEqual(["return 0", "return 1"]);
});

test("QU10 the byte limit applies to decompressed jobs, but a larger job is delivered alone", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, ["x".repeat(9 << 20), "small", "y".repeat(8 << 20)], { compression: "zstd" });
  expect((await receive({ max: 3 })).map(({ record }) => record.offset)).toEqual([0]);
  expect((await receive({ max: 3 })).map(({ record }) => record.offset)).toEqual([1]);
  expect(actionsOf(cluster)).toEqual(["return 1", "return 2", "return 2"]);
});

test("QU11 a long run of offsets without records is skipped in a few requests", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, ["a", "b"], { gapsBefore: 1_500 });
  expect(valuesOf(await receive())).toEqual(["a"]);
  expect(actionsOf(cluster)).toEqual(numbered(1_500).map((offset) => `gap ${offset}`));
  expect(cluster.countOf("receive")).toBe(3);
});

test("QU11 KAFKA-19808 an offset that the response lacks is not settled as a gap", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, ["a"]);
  cluster.partitions[0]!.available.push(1);
  expect(valuesOf(await receive({ max: 2 }))).toEqual(["a"]);
  expect(actionsOf(cluster)).toEqual(["return 1"]);
});

test("QU11 a batch that cannot be decoded fails its own jobs only", async () => {
  const { cluster, receive } = setUp(1);
  cluster.append(0, ["damaged"], { compression: "gzip" });
  cluster.append(0, ["good"]);
  cluster.partitions[0]!.batches[0]!.fill(0, 61);
  expect(valuesOf(await receive({ max: 2 }))).toEqual(["good"]);
  expect(actionsOf(cluster)).toEqual(["release 0"]);
});

test("QU12 a batch is decoded once while it has further jobs, within the limit", () => {
  const cache = new BatchCache(3_000);
  const [first, second] = [0, 1].map((baseOffset) => {
    const record = { timestampMs: 0, key: null, value: Buffer.alloc(2_000), headers: [] };
    return splitBatches(buildBatch([record], { baseOffset, compression: "gzip" })).batches[0]!;
  });
  const decoded = cache.recordsOf("p", first!, true);
  expect(cache.recordsOf("p", first!, true)).toBe(decoded);
  const other = cache.recordsOf("p", second!, true);
  expect(cache.recordsOf("p", first!, false)).not.toBe(decoded);
  expect(cache.recordsOf("p", second!, false)).toBe(other);
  expect(cache.recordsOf("p", second!, false)).not.toBe(other);
});

test("QU13 the receipt format is fixed, and any change of the text or the queue invalidates it", () => {
  const ids = { topicId: Uuid("AAAAAAAAAAAAAAAAAAAAAQ"), leaseId: Uuid("_____________________w") };
  const receipt = { ...ids, partition: 2 ** 31 - 1, offset: 2 ** 53 - 1, deliveryCount: 25, stateEpoch: 3 };
  const text = encodeReceipt("jobs: ë", receipt);
  expect(text).toBe("AQAAAAAAAAAAAAAAAAAAAAF_____AB______________________________ABkAAAADvnV1J8Dq");
  expect(decodeReceipt("jobs: ë", text)).toEqual(receipt);
  expect(decodeReceipt("jobs", text)).toBeNull();
  for (let at = 0; at < text.length; at++) {
    expect(decodeReceipt("jobs: ë", text.slice(0, at))).toBeNull();
    expect(
      decodeReceipt("jobs: ë", text.slice(0, at) + (text[at] === "x" ? "y" : "x") + text.slice(at + 1)),
    ).toBeNull();
  }
});

test("QU14 an acknowledgement is retried through failovers, for a bounded time", async () => {
  const { cluster, backend, receive } = setUp(1);
  cluster.append(0, ["a"]);
  const accept = [{ receipt: (await receive())[0]!.receipt, action: "accept" }] as const;
  cluster.frozen.set(1, new Promise(() => {}));
  const accepted = backend.acknowledge("jobs", accept);
  await vi.advanceTimersByTimeAsync(1_000);
  cluster.moveLeader(0, 2);
  cluster.settleErrors.push("NOT_LEADER_OR_FOLLOWER", "COORDINATOR_NOT_AVAILABLE");
  expect(await after(5_000, accepted)).toMatchObject([{ ok: true }]);

  cluster.moveLeader(0, 1);
  const problem = { status: 503, retriable: true, side_effects: "possible" };
  expect(await after(26_000, backend.acknowledge("jobs", accept))).toMatchObject([{ ok: false, problem }]);
});

test("QU15 concurrent acknowledgements share requests, and each has its own result", async () => {
  const { cluster, backend, receive } = setUp(1, 1);
  for (const partition of [0, 1]) cluster.append(partition, numbered(50));
  const jobs = await receive({ max: 100 });
  const actionOf = (index: number) => (index % 3 === 0 ? "reject" : "accept");
  const results = await Promise.all([
    ...jobs.map(({ receipt }, index) => backend.acknowledge("jobs", [{ receipt, action: actionOf(index) }])),
    backend.acknowledge("jobs", [{ receipt: jobs[0]!.receipt, action: "release", reason: "💥".repeat(600) }]),
  ]);
  const statuses = results.flat().map(({ problem }) => problem?.status ?? 200);
  expect(statuses).toEqual([...jobs.map((_, index) => (actionOf(index) === "reject" ? 409 : 200)), 422]);
  expect(cluster.countOf("settle")).toBe(1);
});

test.each([true, false])("QU20 a receive carries accepts, to a leader that applies them: %s", async (applies) => {
  const { cluster, backend, receive } = setUp(1);
  cluster.appliesCarried = applies;
  cluster.append(0, numbered(3));
  const accepts = (await receive({ max: 2 })).map(({ receipt }) => ({ receipt, action: "accept" as const }));
  const [results, jobs] = await Promise.all([backend.acknowledge("jobs", accepts), receive()]);
  expect([results, valuesOf(jobs)]).toMatchObject([[{ ok: true }, { ok: true }], ["2"]]);
  expect([actionsOf(cluster), cluster.countOf("settle")]).toEqual([["accept 0", "accept 1"], applies ? 0 : 1]);
});
