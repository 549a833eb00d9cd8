import { expect, test } from "vitest";
import { type KStream, type Serde, serdes, StreamsBuilder, TimeWindows, TopologyTestDriver } from "../index.ts";

function pipeTwice(define: (input: KStream<string, unknown>) => unknown, value: Serde<unknown> = serdes.json()): void {
  const builder = new StreamsBuilder();
  define(builder.stream<string, unknown>("in", { value }));
  const driver = new TopologyTestDriver(builder.build(), {
    deserializationExceptionHandler: "skip",
    processingExceptionHandler: "skip",
    productionExceptionHandler: "skip",
  });
  const input = driver.createInputTopic("in", { value: serdes.json() });
  for (const n of [1, 2]) input.pipeInput("a", n, 0);
}

test.each([[0n], [-7n], [1e16], [{ small: 1n, large: 2n ** 70n, numbers: [1, 0.5, -(2 ** 53), 1e300], text: "1E0," }]])(
  "SS13: an aggregate keeps its type (%#)",
  (initial) => {
    const seen: unknown[] = [];
    const note = (_key: unknown, _value: unknown, aggregate: unknown) => (seen.push(aggregate), aggregate);
    pipeTwice((input) => {
      const grouped = input.groupByKey();
      grouped.aggregate<unknown>(() => initial, note);
      grouped.windowedBy(TimeWindows.ofSizeWithNoGrace(10)).aggregate<unknown>(() => initial, note);
    });
    expect(seen).toStrictEqual([initial, initial, initial, initial]);
  },
);

test("SS13: an aggregate with methods needs its own serde", () => {
  class Sum {
    total = 0;
    add(): void {
      this.total++;
    }
  }
  const define = (input: KStream<string, unknown>) =>
    input.groupByKey().aggregate(
      () => ({ sum: new Sum() }),
      (_key, _value, aggregate) => (aggregate.sum.add(), aggregate),
    );
  expect(() => pipeTwice(define)).toThrow("Sum { total: 0 } back without its class");
});

test("an asynchronous serde is rejected in sources, sinks and stores, whatever the handlers say", () => {
  const fail = () => Promise.reject(new Error("unavailable")) as never;
  const reader = { ...serdes.json(), deserialize: fail };
  const writer = { ...serdes.json(), serialize: fail };
  const message = "serdes must be synchronous";
  expect(() => pipeTwice((input) => input.to("out"), reader)).toThrow(message);
  expect(() => pipeTwice((input) => input.to("out", { value: writer }))).toThrow(message);
  for (const value of [reader, writer])
    expect(() => pipeTwice((input) => input.groupByKey().reduce((sum) => sum, { value }))).toThrow(message);
});
