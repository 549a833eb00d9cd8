/** Records from clocks that are ahead of the wall clock, with the default limit (SM19). */
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { SimulatedRun } from "../../test/simulated-run.ts";
import { startTask } from "../../test/test-task.ts";
import { JoinWindows, SessionWindows, TimeWindows } from "../api/windows.ts";
import { StreamsBuilder } from "../dsl/streams-builder.ts";
import { toBinaryString } from "../serdes/binary-string.ts";

const MINUTE_MS = 60_000;
const MINUTES = TimeWindows.ofSizeAndGrace(MINUTE_MS, 0);
const CONFIG = { maxTimestampAheadMs: 0 };

/** Counts the records whose value is not negative. */
function counts(strategy: "onWindowClose" | "onWindowUpdate", isRegrouped = false) {
  const builder = new StreamsBuilder();
  const accepted = builder.stream<string, number>("in").filter((_key, value) => value >= 0);
  (isRegrouped ? accepted.groupBy((_key, value) => `g${value}`) : accepted.groupByKey())
    .windowedBy(MINUTES)
    .emitStrategy(strategy)
    .count()
    .toStream()
    .map(({ key, window }, count) => [`${key}@${window.startMs / MINUTE_MS}`, count])
    .to("out");
  return builder.build();
}

function start(...args: Parameters<typeof startTask>) {
  const started = startTask(...args);
  const send = (nowMs: number, timestampMs: number, value = 1, topic = "in") => {
    started.clock.nowMs = nowMs;
    started.add(topic, "a", String(value), timestampMs);
    started.task.process(Infinity);
    started.task.flush();
  };
  return { ...started, send };
}

test.each([
  ["onWindowClose", false],
  ["onWindowClose", true],
  ["onWindowUpdate", false],
  ["onWindowUpdate", true],
] as const)("SM19 fast clocks make no record late, through restarts: %s, regrouped %s", (strategy, isRegrouped) => {
  const wallMs = 20 * MINUTE_MS;
  for (const seed of [1, 2, 3]) {
    const random = seededRandom(seed);
    const conditions = { seed, partitionCount: seed, cacheBytes: 1 << 20, commitRecords: 3, raceRecords: 10 };
    const run = new SimulatedRun(counts(strategy, isRegrouped), { ...conditions, directory: null, wallMs });
    const append = (partition: number, value: number, timestampMs: number) =>
      run.append("in", partition, { key: `k${partition}`, value: String(value), timestampMs, headers: [] });
    const expected = new Map<string, number>();
    for (let timeMs = 0; timeMs < 10 * MINUTE_MS; timeMs += 5_000) {
      const [partition, value] = [randomBelow(random, seed), randomBelow(random, 3) - 1];
      const isFast = randomBelow(random, 4) === 0;
      const timestampMs = isFast ? wallMs + 6_000 + randomBelow(random, 90 * MINUTE_MS) : timeMs;
      append(partition, value, timestampMs);
      const key = `${isRegrouped ? `g${value}` : `k${partition}`}@${Math.floor(timestampMs / MINUTE_MS)}`;
      if (value >= 0 && !(isFast && strategy === "onWindowClose")) expected.set(key, (expected.get(key) ?? 0) + 1);
    }
    const partitions = Array.from({ length: seed }, (_, partition) => partition);
    for (const partition of partitions) append(partition, -1, wallMs);
    run.run();
    const results = partitions.flatMap((partition) => run.log("out", partition));
    const actual = results.map(({ key, value }) => [toBinaryString(key!), Number(toBinaryString(value!))] as const);
    expect(new Map(actual), `seed ${seed}`).toEqual(expected);
  }
});

test("SM19 a record that is slightly ahead closes the windows of the past, but not that of the present", () => {
  const { send, takeSent } = start(counts("onWindowClose"), CONFIG);
  send(0, 0);
  send(119_000, 121_000);
  expect(takeSent()).toEqual(["out a@0=1"]);
  send(119_500, 119_500);
  send(180_000, 180_000);
  expect(takeSent()).toEqual(["out a@1=1", "out a@2=1"]);
});

test("SM19 if every record is ahead, windows close and expire by the wall clock", () => {
  const { send, takeSent, task } = start(counts("onWindowClose"), CONFIG);
  for (let nowMs = 0; nowMs <= 32 * MINUTE_MS; nowMs += 20_000) send(nowMs, nowMs + 30 * MINUTE_MS);
  expect(takeSent()).toEqual(["out a@30=3", "out a@31=3"]);
  expect([...task.stores.values()][0]).toHaveProperty("api.segments.observedMs", 32 * MINUTE_MS);
});

test("SM19 the idle timeout closes the window of a first record that is ahead", () => {
  const { send, takeSent, task, clock } = start(counts("onWindowClose"), { ...CONFIG, idleTimeoutMs: 1_000 });
  send(0, 2 * MINUTE_MS);
  for (; clock.nowMs <= 3 * MINUTE_MS; clock.nowMs += MINUTE_MS) task.tick();
  expect(takeSent()).toEqual(["out a@2=1"]);
});

test("SM19 a row that was ahead does not expire an open window when the wall clock passes it", () => {
  const { send, takeSent } = start(counts("onWindowUpdate"), CONFIG);
  send(0, 0);
  send(0, 30 * MINUTE_MS);
  send(31 * MINUTE_MS, 31 * MINUTE_MS, -1);
  send(31 * MINUTE_MS, 1);
  expect(takeSent().at(-1)).toBe("out a@0=2");
});

test("SM19 a record that is ahead ends no session, and expires no row of a join", () => {
  const builder = new StreamsBuilder();
  const left = builder.stream<string, number>("in");
  const sessions = left.groupByKey().windowedBy(SessionWindows.ofInactivityGapAndGrace(1_000, 0));
  sessions
    .emitStrategy("onWindowClose")
    .count()
    .toStream()
    .map(({ key }, count) => [key, count])
    .to("sessions");
  const within = JoinWindows.ofTimeDifferenceAndGrace(1_000, 0);
  left.leftJoin(builder.stream<string, number>("right"), (a, b) => a + (b ?? 0), within).to("sums");
  const { send, takeSent } = start(builder.build(), CONFIG);
  send(MINUTE_MS, 100, 1);
  send(MINUTE_MS, 30 * MINUTE_MS, 7);
  send(MINUTE_MS, 200, 2);
  send(MINUTE_MS, 300, 10, "right");
  send(MINUTE_MS, MINUTE_MS);
  expect(takeSent()).toEqual(["sums a=11", "sums a=12", "sessions a=2"]);
});

test("SM10 within a positive limit, a record that is ahead closes windows", () => {
  const { send, takeSent } = start(counts("onWindowClose"), { maxTimestampAheadMs: 60 * MINUTE_MS });
  send(0, 0);
  send(0, 30 * MINUTE_MS);
  expect(takeSent()).toEqual(["out a@0=1"]);
});
