import { expect, test } from "vitest";
import { defineSink, defineSource } from "../plugin/index.ts";
import type { Connector, SinkRecord } from "../plugin/index.ts";
import { startSink, startSource } from "./index.ts";

const counter = defineSource({
  name: "Counter",
  version: "1.0",
  type: "source",
  doc: "Counts.",
  config: {
    topic: { type: "string", doc: "where to write" },
    step: { type: "int", doc: "how much is added each time", default: 1, min: 1 },
    unit: { type: "string", doc: "what is counted", oneOf: ["apples", "pears"], default: null },
  },
  task({ topic, step, unit }) {
    let count = 0;
    return {
      async start({ offsets }) {
        const [before] = await offsets([{ unit }]);
        count = Number(before?.["count"] ?? 0);
      },
      async poll() {
        count += step;
        return [{ topic, value: { value: count }, sourcePartition: { unit }, sourceOffset: { count } }];
      },
    };
  },
});

test("a source runs without a cluster, and resumes from its offsets", async () => {
  const first = await startSource(counter, { topic: "numbers", step: "5", unit: "pears" });
  expect((await first.next(2)).map(({ value }) => value.value)).toEqual([5, 10]);
  await first.stop();
  const again = await startSource(counter, { topic: "numbers", unit: "pears" }, { offsets: first.offsets });
  expect((await again.next(1))[0]).toMatchObject({ topic: "numbers", value: { value: 11 } });
});

test("all invalid settings are reported", async () => {
  await expect(startSource(counter, { step: "0", unit: "plums" })).rejects.toThrow(
    "topic is required: where to write; Invalid value 0 for configuration step: must be at least 1; " +
      "Invalid value plums for configuration unit: must be one of apples, pears",
  );
});

test("a sink runs without a cluster, and exposes its rejected records and committable offsets", async () => {
  const written: SinkRecord[] = [];
  const sink = defineSink({
    name: "List",
    version: "1.0",
    type: "sink",
    doc: "Keeps what is no text out.",
    config: {},
    task() {
      let report: (record: SinkRecord, error: Error) => Promise<void>;
      return {
        start: (context) => void (report = context.report),
        async put(records) {
          for (const record of records)
            if (typeof record.value.value === "string") written.push(record);
            else await report(record, new Error("no text"));
        },
        commit: (offsets) => offsets.map((at) => ({ ...at, offset: at.offset - 1 })),
      };
    },
  });
  const known: readonly Connector[] = [sink, counter];
  expect(known.map(({ type }) => type)).toEqual(["sink", "source"]);
  const tested = await startSink(sink, {});
  await tested.put([{ value: { value: "a" } }, { value: { value: 1 } }, { value: { value: "b" } }]);
  expect(written.map(({ original }) => original.offset)).toEqual([0, 2]);
  expect(tested.reported[0]).toMatchObject({ record: { original: { offset: 1 } }, error: { message: "no text" } });
  expect(await tested.commit()).toEqual([{ topic: "test", partition: 0, offset: 2 }]);
  await tested.stop();
});
