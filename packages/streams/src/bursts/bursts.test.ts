import { expect, test } from "vitest";
import { startTask } from "../../test/test-task.ts";
import { EmitStrategy, type KStream, Stores, StreamsBuilder, Suppressed, TimeWindows } from "../index.ts";
import { DeferredWork } from "./deferred-work.ts";
import { HELD_BYTES_MAX, OutputHold } from "./output-hold.ts";

type Define = (input: KStream<string, number>) => KStream<string, unknown>;

const KEYS = 60;
const hourly = (input: KStream<string, number>) => input.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(100));
const finalCounts = (input: KStream<string, number>) =>
  hourly(input)
    .emitStrategy(EmitStrategy.onWindowClose())
    .count()
    .toStream()
    .selectKey(({ key }) => key);

const BURSTS: [string, Define][] = [
  ["a cache flush", (input) => input.groupByKey().count().toStream()],
  ["chained caches", (input) => input.groupByKey().count().toStream().groupByKey().count().toStream()],
  ["a closing window", finalCounts],
  [
    "a suppression",
    (input) =>
      hourly(input)
        .count()
        .suppress(Suppressed.untilWindowCloses())
        .toStream()
        .selectKey(({ key }) => key),
  ],
  [
    "nested and merged fan-outs",
    (input) => {
      const wide = input.flatMapValues((n) => [n, n + 1, n + 2]);
      return wide.flatMapValues((n) => Array.from({ length: 20 }, (_, index) => n * index)).merge(wide);
    },
  ],
  [
    "a fan-out of shared objects, which are compared and changed downstream",
    (input) => {
      const shared = { count: 0 };
      return input
        .flatMapValues(function* () {
          for (const reused = { shared, index: 0 }; reused.index < 20; reused.index++) yield reused;
        })
        .mapValues((value) => [value.index, value.shared === shared, value.shared.count++]);
    },
  ],
  [
    "a generator that reuses its object",
    (input) =>
      input.flatMapValues(function* () {
        for (const reused = { list: [0] }; reused.list[0]! < 20; reused.list[0]!++) yield reused;
      }),
  ],
];

/** A turn is over after `callsPerTurn` calls of the function that follows the burst. */
function run(define: Define, callsPerTurn: number) {
  let calls = 0;
  let mostCalls = 0;
  const builder = new StreamsBuilder();
  define(builder.stream<string, number>("in"))
    .peek(() => void (mostCalls = Math.max(mostCalls, ++calls)))
    .to("out");
  const isTurnOver = () => calls >= callsPerTurn;
  const { task, add, takeSent, clock } = startTask(builder.build(), { idleTimeoutMs: 100 }, { isTurnOver });
  for (const timeMs of [0, 100]) for (let key = 0; key < KEYS; key++) add("in", `k${key}`, `${key}`, timeMs);
  while (task.process(1_000) > 0) calls = 0;
  const commits = [0, 1_000].map((nowMs) => {
    clock.nowMs = nowMs;
    task.tick();
    do calls = 0;
    while (!task.flush());
    return takeSent();
  });
  return { commits, mostCalls };
}

test.each(BURSTS)("SB1, SB2: %s is spread over turns, with the same commits", (_name, define) => {
  const whole = run(define, Infinity);
  expect(whole.mostCalls).toBeGreaterThanOrEqual(KEYS);
  for (const callsPerTurn of [0, 1, 5]) {
    const { commits, mostCalls } = run(define, callsPerTurn);
    expect(commits).toEqual(whole.commits);
    expect(mostCalls).toBeLessThanOrEqual(callsPerTurn + 8);
  }
});

test("SB3: a processor reads what its parent stored for the same record", () => {
  const store = Stores.keyValueStore<string, number>("shared");
  const define: Define = (input) =>
    input
      .processValues<number>(
        () => ({
          process({ key }, context) {
            for (let value = 0; value < 20; value++) {
              context.getStateStore(store).put(key, value);
              context.forward({ key, value });
            }
          },
        }),
        { stores: [store] },
      )
      .processValues<unknown>(
        () => ({
          process: ({ key }, context) => context.forward({ key, value: context.getStateStore(store).get(key) }),
        }),
        { stores: [store] },
      );
  expect(run(define, 1).commits).toEqual(run(define, Infinity).commits);
});

test("SB4: beyond the limit, the oldest steps run at once", () => {
  const task = { host: { wake: () => undefined }, suspendedCount: 0, blockedCount: 0 };
  const work = new DeferredWork(task);
  const done: number[] = [];
  for (const step of [1, 2, 3, 4]) work.add(() => done.push(step), { objectCount: 400_000, settle: () => undefined });
  expect([done, task.suspendedCount]).toEqual([[1, 2], 1]);
  work.resume();
  expect([done, task.suspendedCount]).toEqual([[1, 2, 3, 4], 0]);
});

test("SB5, SB6: output is held during a burst and after a slow transaction, up to the limit", () => {
  const timing = { isExactlyOnce: true, commitIntervalMs: 100, transactionTimeoutMs: 1_000 };
  const hold = new OutputHold({ subtopologies: [] }, timing);
  const holds = (...event: Parameters<OutputHold["step"]>) => (hold.step(...event), hold.isHolding);
  expect([holds("processing", 1, 0), holds("burst", 1, 0), holds("commit", 1, 0)]).toEqual([false, true, false]);
  expect([holds("burst", 1, 1_000), hold.hasOverrun, holds("processing", 1, 0)]).toEqual([false, false, true]);
  expect([holds("burst", HELD_BYTES_MAX + 1, 0), hold.hasOverrun]).toEqual([false, false]);
  expect([holds("burst", 1, 1_000), hold.hasOverrun]).toEqual([false, true]);
});
