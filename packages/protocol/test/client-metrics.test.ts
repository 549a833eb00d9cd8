import { PbfWriter } from "pbf";
import { expect, test } from "vitest";
import { readClientMetrics } from "../src/client-metrics.ts";
import { compress } from "../src/records/compression.ts";

type Write = (pbf: PbfWriter) => void;
const within =
  (tag: number, write: Write): Write =>
  (pbf) =>
    pbf.writeMessage(tag, (_, inner) => write(inner), null);

/** MetricsData with one sum that has a topic, one gauge, and one histogram. */
function report(): Uint8Array {
  const point: Write = (pbf) => {
    pbf.writeSFixed64Field(6, 12);
    within(7, (pair) => {
      pair.writeStringField(1, "topic");
      within(2, (value) => value.writeStringField(1, "orders"))(pair);
    })(pbf);
  };
  const metric = (name: string, kind: number, write: Write) =>
    within(2, (pbf) => {
      pbf.writeStringField(1, name);
      within(kind, within(1, write))(pbf);
    });
  const pbf = new PbfWriter();
  within(
    1,
    within(2, (scope) => {
      metric("records.sent", 7, point)(scope);
      metric("latency.avg", 5, (gauge) => gauge.writeDoubleField(4, 1.5))(scope);
      metric("sizes", 9, () => {})(scope);
    }),
  )(pbf);
  return pbf.finish();
}

test("a report is decoded with every codec, and histograms are skipped", () => {
  const metrics = [
    { name: "records.sent", kind: "sum", value: 12, attributes: "topic=orders" },
    { name: "latency.avg", kind: "gauge", value: 1.5, attributes: "" },
  ];
  for (const [type, codec] of (["none", "gzip", "snappy", "lz4", "zstd"] as const).entries())
    expect(readClientMetrics(compress(codec, report()), type, 1_000), codec).toEqual(metrics);
});

test("corrupt and oversized reports are rejected", () => {
  for (let end = 1; end < report().length; end += 1)
    expect(() => readClientMetrics(report().subarray(0, end), 0, 1_000), `${end} bytes`).toThrow("cannot be read");
  expect(() => readClientMetrics(compress("zstd", new Uint8Array(5_000)), 4, 1_000)).toThrow("1000 bytes");
  expect(() => readClientMetrics(report(), 7, 1_000)).toThrow("compression type 7");
});
