/** XF20: the columns of an undeclared topic whose records name their types in a header. */
import { TYPE_HEADERS } from "@vitrine/core";
import { expect, test } from "vitest";
import { formatType } from "../language/types.ts";
import { createCodec } from "./create-codec.ts";
import { inferLayout } from "./infer-topic.ts";

const recordOf = (value: object, types: string) => {
  const headers = [{ key: TYPE_HEADERS.value, value: Buffer.from(types) }];
  return { key: null, value: Buffer.from(JSON.stringify(value)), headers };
};

async function columnsOf(...records: ReturnType<typeof recordOf>[]) {
  const { columns, valueFormat: format, topic } = await inferLayout("orders", records, null);
  const codec = createCodec({ format, columns, topic, isKey: false, registry: null });
  const types = columns.map(({ name, type }) => `${name} ${formatType(type).replaceAll("`", "")}`);
  return { types, rows: records.map(({ value, headers }) => codec.decode(value, headers).map(String)) };
}

test("each field has the type of its label, and each record is read by its own header", async () => {
  const labels = "day=Date&at=NanoTime&seen=MicroTimestamp[]&rate=VariableScaleDecimal&weight=float32&paid=boolean";
  const row = { day: 3, at: 4_000_000, seen: [5_000, -1], rate: { scale: 1, value: "Bg==" }, weight: 7, paid: null };
  const { types, rows } = await columnsOf(
    recordOf({ total: "BOI=", ...row }, `total=Decimal:1&${labels}`),
    recordOf({ total: "BOI=", ...row, rate: { scale: 4, value: "Bg==" } }, `${labels}&total=Decimal:3`),
    recordOf({ total: "BOI=", ...row }, `total=Decimal:2&${labels}`),
  );
  expect(types).toEqual([
    "TOTAL DECIMAL(41, 3)",
    "DAY DATE",
    "AT TIME",
    "SEEN ARRAY<TIMESTAMP>",
    "RATE DECIMAL(42, 4)",
    "WEIGHT DOUBLE",
    "PAID BOOLEAN",
  ]);
  expect(rows.map(([total, , at, seen, rate]) => [total, at, seen, rate])).toEqual([
    ["125", "4", "5,-1", "0.6"],
    ["1.25", "4", "5,-1", "0.0006"],
    ["12.5", "4", "5,-1", "0.6"],
  ]);
});

test("in a change event, the labels describe the rows and not the envelope", async () => {
  const event = { before: { day: 1 }, after: { day: 2 }, op: "u", source: { day: 3 }, day: 4 };
  expect((await columnsOf(recordOf(event, "day=Date"))).types).toEqual([
    "BEFORE STRUCT<DAY DATE>",
    "AFTER STRUCT<DAY DATE>",
    "OP STRING",
    "SOURCE STRUCT<DAY BIGINT>",
    "DAY BIGINT",
  ]);
});
