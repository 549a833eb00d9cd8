import { expect, test } from "vitest";
import { type ProcessorContext, RecordError, RetriableError, serdes, StreamsBuilder, type Topology } from "../index.ts";
import { startTask } from "../../test/test-task.ts";

function topologyOf(build: (builder: StreamsBuilder) => void): Topology {
  const builder = new StreamsBuilder();
  build(builder);
  return builder.build();
}

const streamAndTable = () =>
  topologyOf((builder) => builder.stream("stream").merge(builder.table("table").toStream()).to("out"));

function punctuated(init: (context: ProcessorContext<string, unknown>) => void): Topology {
  return topologyOf((builder) => builder.stream("in").process<string, unknown>(() => ({ init, process() {} })));
}

function failing(error: Error): Topology {
  return topologyOf((builder) => {
    const stream = builder.stream("in");
    stream.to("before");
    const fail = () => {
      throw error;
    };
    stream.mapValues(fail, { name: "faulty" }).to("never");
    stream.to("after");
  });
}

test("ST1: records are processed depth first, and stream time never decreases", () => {
  const { task, add, takeSent } = startTask(
    topologyOf((builder) => {
      const stream = builder.stream("in").flatMapValues(() => [1, 2]);
      stream.filter(() => true).to("deep");
      stream.to("shallow");
    }),
  );
  add("in", "k", "0", 9);
  add("in", "k", "0", 4);
  task.process(1);
  expect(takeSent()).toEqual(["deep k=1", "shallow k=1", "deep k=2", "shallow k=2"]);
  task.process(1);
  expect(task.progress.streamTimeMs).toBe(9);
});

test("ST2: the earliest first record is next, and a table wins a tie", () => {
  const { task, add, takeSent } = startTask(streamAndTable());
  for (const timeMs of [1, 5, 2]) add("stream", "s", `${timeMs}`, timeMs);
  for (const timeMs of [1, 6]) add("table", "t", `${timeMs}`, timeMs);
  task.process(9);
  expect(takeSent()).toEqual(["out t=1", "out s=1", "out s=5", "out s=2", "out t=6"]);
});

test("ST3: a task waits for an empty input with lag, and then for maxTaskIdleMs", () => {
  const { task, add, lags, clock } = startTask(streamAndTable(), { maxTaskIdleMs: 10 });
  add("stream", "s", "1");
  for (const lag of [null, 1, 0]) {
    lags.set("table", lag);
    clock.nowMs += 100;
    expect(task.process(1)).toBe(0);
  }
  clock.nowMs += 10;
  expect(task.process(1)).toBe(1);

  const eager = startTask(streamAndTable(), { maxTaskIdleMs: -1 });
  eager.lags.set("table", 1);
  eager.add("stream", "s", "1");
  expect(eager.task.process(1)).toBe(1);
});

test("ST4, SD5: flush emits the net effect of the records before the position, through all caches", () => {
  const { task, add, takeSent } = startTask(
    topologyOf((builder) => {
      const counts = builder.stream("in").groupByKey().count();
      counts.mapValues(Number, { store: "copy" }).toStream().to("out");
    }),
  );
  for (const key of ["a", "a", "b"]) add("in", key, "1");
  task.process(2);
  expect(takeSent()).toEqual([]);
  expect([task.flush(), task.inputs[0]!.position, takeSent()]).toEqual([true, 2, ["out a=2"]]);
});

test("ST5: punctuators are aligned to their first time, and missed intervals cause one call", () => {
  const calls: string[] = [];
  const { task, add, clock } = startTask(
    punctuated((context) => {
      context.schedule(10, "STREAM_TIME", (timeMs) => calls.push(`stream ${timeMs}`));
      const wall = context.schedule(10, "WALL_CLOCK_TIME", (timeMs) => {
        calls.push(`wall ${timeMs}`);
        if (timeMs === 40) wall.cancel();
      });
    }),
  );
  for (const timeMs of [3, 9, 35, 39, 40]) add("in", "k", "1", timeMs);
  task.process(9);
  for (clock.nowMs of [9, 35, 39, 40, 90]) task.tick();
  expect(calls).toEqual(["stream 3", "stream 35", "stream 40", "wall 35", "wall 40"]);
});

test("ST6: an error belongs to its operator, whose siblings continue unless the task fails", () => {
  const failed = startTask(failing(new Error("no")));
  failed.add("in", "k", "1");
  expect(() => failed.task.process(1)).toThrow(
    "processing failed in operator faulty (task 0_3) for topic in, partition 3, offset 0: no",
  );
  const { task, add, takeSent, skipped } = startTask(failing(new Error("no")), {
    processingExceptionHandler: "dead-letter",
    deserializationExceptionHandler: "skip",
  });
  add("in", "k", "{");
  add("in", "k", "1");
  task.process(9);
  expect(takeSent()).toEqual(["before k=1", "app-dlq k=1", "after k=1"]);
  expect(skipped.map(({ stage, offset }) => `${stage} ${offset}`)).toEqual(["deserialization 0", "processing 1"]);
});

test("ST6: a value that a sink cannot serialize is a production error", () => {
  const topology = topologyOf((builder) => builder.stream<string, string>("in").to("out", { value: serdes.string() }));
  const { task, add, skipped } = startTask(topology, { productionExceptionHandler: "skip" });
  add("in", "k", "1");
  task.process(1);
  expect(skipped).toEqual([expect.any(RecordError)]);
  expect(skipped[0]!.stage).toBe("production");
});

test("ST7: a StreamsError and a handler's own error are fatal", () => {
  const retriable = startTask(failing(new RetriableError("later")), { processingExceptionHandler: "skip" });
  retriable.add("in", "k", "1");
  expect(() => retriable.task.process(1)).toThrow(RetriableError);
  const { task, add } = startTask(failing(new Error("no")), {
    processingExceptionHandler() {
      throw new Error("broken");
    },
  });
  add("in", "k", "1");
  expect(() => task.process(1)).toThrow("handling that error failed too: Error: broken");
});

test("ST8: stream time follows the wall clock only after the timeout, and only without lag", () => {
  const calls: number[] = [];
  const topology = punctuated((context) => context.schedule(1, "STREAM_TIME", (timeMs) => calls.push(timeMs)));
  const { task, add, clock, lags } = startTask(topology, { idleTimeoutMs: 500 });
  add("in", "k", "1", 7);
  task.process(1);
  lags.set("in", 1);
  for (clock.nowMs of [0, 1000]) task.tick();
  lags.set("in", 0);
  for (clock.nowMs of [1000, 1499, 1500, 1700]) task.tick();
  expect(calls).toEqual([7, 507, 707]);
});

test("ST8: time for which no fetch has shown the inputs to be empty is not idle", () => {
  const { task, add, clock } = startTask(streamAndTable(), { idleTimeoutMs: 500 });
  add("stream", "s", "1", 7);
  task.process(1);
  clock.lagCheckedMs = 100;
  for (clock.nowMs of [0, 60_000]) task.tick();
  expect(task.progress.streamTimeMs).toBe(7);
  clock.lagCheckedMs = 59_000;
  task.tick();
  expect(task.progress.streamTimeMs).toBe(59_007);
});

test("ST9: a task continues from its committed progress", () => {
  const progress = { streamTimeMs: 50, metadata: new Map([["window", 40]]) };
  const { task, add } = startTask(streamAndTable(), {}, { progress });
  add("stream", "s", "1", 10);
  task.process(1);
  expect(task.progress).toEqual(progress);
});

test("ST11, SD9: a TTL applies to rows in the cache, and to rows that were stored before it was set", () => {
  const rows = (ttl: { ttlMs?: number }) =>
    topologyOf((builder) =>
      builder
        .table("in", { store: "rows", ...ttl })
        .toStream()
        .to("out"),
    );
  const before = startTask(rows({}));
  before.add("in", "stored", "1", 0);
  before.task.process(1);
  before.task.flush();
  const { task, add, takeSent } = startTask(rows({ ttlMs: 10 }), {}, { storage: before.storage });
  add("in", "cached", "1", 5);
  add("in", "new", "1", 15);
  task.process(2);
  task.flush();
  expect(takeSent()).toEqual(["out stored=null", "out new=1"]);
});
