import { expect, test } from "vitest";
import { startTask } from "../../test/test-task.ts";
import { JoinWindows, TimeWindows } from "../api/windows.ts";
import { graphOf } from "../core/topology-registry.ts";
import { StreamsBuilder } from "../dsl/streams-builder.ts";
import { eventTimeOf, stampedForBroker } from "../runtime/changelog-time.ts";
import { FlowGraph } from "./flow-graph.ts";
import { LeadLimit } from "./lead-limit.ts";
import { LATEST_KEY, writtenKey } from "./marks.ts";
import { type Observation, UpstreamProgress } from "./upstream-progress.ts";

const HOUR_MS = 3_600_000;
const MINUTES = TimeWindows.ofSizeAndGrace(60_000, 0);

function regrouped() {
  const builder = new StreamsBuilder();
  builder
    .stream<string, string>("in")
    .groupBy((_key, value) => value, { name: "g" })
    .windowedBy(MINUTES)
    .count();
  const plan = graphOf(builder.build()).plan("app");
  return { flows: new FlowGraph(plan), writer: plan.subtopologies[0]!, reader: plan.subtopologies[1]! };
}

/** One entry for each partition of the topic `in`. */
function observed(...tasks: (readonly [offset: number, endOffset: number, timeMs: number])[]): Observation {
  return {
    startMs: 0,
    endOffsets: new Map([["in", tasks.map(([, endOffset]) => endOffset)]]),
    committed(_group, _topic, partition) {
      const [offset, , timeMs] = tasks[partition]!;
      return {
        offset,
        streamTimeMs: timeMs,
        metadata: new Map([
          [writtenKey("g-repartition-sink"), timeMs],
          [LATEST_KEY, timeMs],
        ]),
      };
    },
  };
}

function markTimes(...observations: Observation[]): number[] {
  const progress = new UpstreamProgress(regrouped().flows);
  return observations.map((observation) => {
    progress.startRound(observation);
    return progress.markOf("app-g-repartition").timeMs;
  });
}

test("SM1 a single writer needs no watermark", () => {
  const { flows, reader, writer } = regrouped();
  expect(flows.readerPlan(reader, () => 1)).toBeNull();
  expect(flows.readerPlan(writer, () => 2)).toBeNull();
  expect(flows.readerPlan(reader, () => 2)?.derivedInputs.size).toBe(1);
});

test("SM4 a writer that stopped while idle holds the mark once it has input", () => {
  const idle = [1, 1, 10] as const;
  const stopped = [1, 2, 10] as const;
  const rounds = [idle, idle, stopped, stopped].map((second, index) => observed([index, 9, 100 * (index + 1)], second));
  expect(markTimes(...rounds)).toEqual([10, 200, 200, 200]);
});

test("SM4 a busy writer that filters out all its records does not hold the mark", () => {
  const rounds = [1, 2, 3, 4].map((count) => observed([count, 9, 100 * count], [count, count + 1, -1]));
  expect(markTimes(...rounds)).toEqual([-1, 100, 200, 300]);
});

test("SM9 a task pauses far ahead of a peer with a backlog, until that peer catches up", () => {
  const { flows, writer } = regrouped();
  const limit = new LeadLimit(flows.peersOf(writer));
  limit.onRound(observed([0, 1e6, 0]), "app", []);
  let count = 0;
  while (!limit.isReached && count < 1e6) limit.onProcessed(1, ++count);
  expect(count).toBe(131_072 + 8_192);
  for (const peer of [
    [0, 1e6, 10_000],
    [0, 100, 0],
  ] as const) {
    limit.onRound(observed(peer), "app", []);
    expect(limit.isReached).toBe(false);
  }
});

test.each([HOUR_MS + 1, 1e15])("SM10 a record at %d closes no window, and expires no row of a join", (futureMs) => {
  const builder = new StreamsBuilder();
  const left = builder.stream<string, number>("left");
  const counts = left.groupByKey().windowedBy(MINUTES).emitStrategy("onWindowClose").count({ caching: false });
  counts
    .toStream()
    .map(({ key }, count) => [key, count])
    .to("counts");
  const within = JoinWindows.ofTimeDifferenceAndGrace(1_000, 0);
  left.leftJoin(builder.stream<string, number>("right"), (a, b) => a + (b ?? 0), within).to("sums");
  const { task, add, takeSent } = startTask(builder.build(), { maxTimestampAheadMs: HOUR_MS });
  add("left", "a", "1", 100);
  add("left", "a", "7", futureMs);
  add("left", "a", "2", 200);
  add("left", "b", "0", 60_000);
  add("right", "a", "10", 300);
  task.process(Infinity);
  expect(takeSent()).toEqual(["sums a=11", "sums a=12", "counts a=2"]);
  expect(task.progress.streamTimeMs).toBe(60_000);
});

test("a record that is late for several windows is copied to the late-record topic once", () => {
  const builder = new StreamsBuilder();
  builder.stream("in").groupByKey().windowedBy(MINUTES.advanceBy(10_000)).count();
  const { task, add, takeSent } = startTask(builder.build(), { lateRecordTopic: "late" });
  add("in", "a", "1", HOUR_MS);
  add("in", "a", '{"n":2}', 100_000);
  task.process(Infinity);
  expect(takeSent()).toEqual(['late a={"n":2}']);
});

test.each([
  ["window", -30 * 24, true],
  ["window", -1, false],
  ["key-value", -30 * 24, false],
  ["key-value", 2, true],
] as const)("SM11 a changelog record of a %s store at %d hours keeps its event time", (kind, hours, isStamped) => {
  const nowMs = Date.UTC(2026, 0);
  const timestampMs = nowMs + hours * HOUR_MS;
  const sent = stampedForBroker({ key: "k", value: "v", timestampMs, headers: [] }, kind, nowMs);
  expect([sent.timestampMs, eventTimeOf(sent)]).toEqual([isStamped ? nowMs : timestampMs, timestampMs]);
});
