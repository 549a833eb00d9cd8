/** A `records` frame in which every field has a value of its own. */
import { expect, test } from "vitest";
import { consumerRecordOf, parseRecordsFrame } from "./tail-record.ts";

const FRAME = `{"t":"records","id":1,"topic":"orders","p":2,"next":"2:14@3","hw":20,"lag":6,"log_start":4,"r":[
  {"o":11,"ts":901,"k":"a","h":[["trace","x"],["vitrine-sender","ann"]],"v":{"n":1.0},"version":"v11","size":77},
  {"o":12,"ts":902,"k_b64":"AAE=","k_json":{"id":7},"v":"AAI=","enc":"base64","schema_fault":"of the value"},
  {"o":13,"ts":903,"k":null,"tomb":true,"k_schema_fault":"of the key"}
]}`;

test("a frame's records keep their own fields, as parsed and as a page gets them", () => {
  const { records, ...batch } = parseRecordsFrame(FRAME);
  expect(batch).toEqual({
    topic: "orders",
    partition: 2,
    next: "2:14@3",
    highWatermark: 20,
    lag: 6,
    logStart: 4,
  });
  expect(records.map(({ fullBytes }) => fullBytes)).toEqual([77, null, null]);
  const common = { topic: "orders", partition: 2, keyBase64: false, headers: [], encoding: "json" };
  const headers = Object.entries({ trace: "x", "vitrine-sender": "ann" });
  expect(records.map((record) => consumerRecordOf("orders", 2, record))).toEqual([
    {
      ...common,
      offset: 11,
      timestampMs: 901,
      key: "a",
      headers,
      sender: "ann",
      value: { n: 1 },
      text: '{"n":1.0}',
      version: "v11",
    },
    {
      ...common,
      offset: 12,
      timestampMs: 902,
      key: "AAE=",
      keyBase64: true,
      decodedKey: { id: 7 },
      value: "AAI=",
      text: "AAI=",
      encoding: "base64",
      schemaError: "of the value",
    },
    { ...common, offset: 13, timestampMs: 903, key: null, value: null, text: null, schemaError: "of the key" },
  ]);
});
