/** How single values are stored. The expected types follow Parquet's LogicalTypes.md and Confluent's `Anything`. */
import { type ConnectValue, DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { anything } from "./avro-anything.ts";
import { columnOf } from "./parquet-types.ts";

const debezium = (type: Schema["type"], name: string): Schema => ({ type, name: `io.debezium.time.${name}` });
const decimal = (precision: number, scale: number): Schema => {
  return {
    type: "bytes",
    name: DECIMAL,
    parameters: { "connect.decimal.precision": `${precision}`, scale: `${scale}` },
  };
};
const timed = (type: string, unit: string, isAdjustedToUTC: boolean) => ({
  logical_type: { type, unit, isAdjustedToUTC },
});
const UNSCALED = Uint8Array.of(0xfc, 0x19);

test.each<[Schema, element: object, value: ConnectValue, cell: unknown, unfit: ConnectValue]>([
  [{ type: "int8" }, { type: "INT32", converted_type: "INT_8" }, -128, -128, 128],
  [{ type: "int16" }, { type: "INT32", converted_type: "INT_16" }, 32_767, 32_767, 32_768],
  [{ type: "int64" }, { type: "INT64" }, 5, 5n, 2n ** 63n],
  [{ type: "float32" }, { type: "FLOAT" }, 0.1, Math.fround(0.1), 1e39],
  [{ type: "string" }, { type: "BYTE_ARRAY", converted_type: "UTF8" }, "é", "é", "\ud800"],
  [{ type: "int32", name: DATE }, { type: "INT32", converted_type: "DATE" }, -1, -1, 0.5],
  [{ type: "int32", name: TIME }, { type: "INT32", ...timed("TIME", "MILLIS", false) }, 5, 5, "5"],
  [{ type: "int64", name: TIMESTAMP }, timed("TIMESTAMP", "MILLIS", true), 5, 5n, "5"],
  [debezium("int64", "MicroTime"), { type: "INT64", ...timed("TIME", "MICROS", false) }, 5, 5n, "5"],
  [debezium("int64", "NanoTime"), timed("TIME", "NANOS", false), 5, 5n, "5"],
  [
    debezium("int64", "Timestamp"),
    timed("TIMESTAMP", "MILLIS", false),
    -9_223_372_036_832_400_000n,
    1n - 2n ** 63n,
    "5",
  ],
  [
    debezium("int64", "MicroTimestamp"),
    timed("TIMESTAMP", "MICROS", false),
    9_223_372_036_825_200_000n,
    2n ** 63n - 1n,
    "5",
  ],
  [debezium("int64", "NanoTimestamp"), timed("TIMESTAMP", "NANOS", false), 5, 5n, "5"],
  [
    debezium("string", "ZonedTimestamp"),
    timed("TIMESTAMP", "MICROS", true),
    "1970-01-01T01:00:02.000003+01:00",
    2_000_003n,
    "1970-01-01T00:00:02.0000031Z",
  ],
  [decimal(3, 1), { type: "INT32", precision: 3, scale: 1 }, UNSCALED, -999n, Uint8Array.of(0xfc, 0x18)],
  [decimal(10, 2), { type: "INT64", logical_type: { precision: 10, scale: 2 } }, UNSCALED, -999n, 1],
  [decimal(19, 0), { type: "FIXED_LEN_BYTE_ARRAY", type_length: 16 }, UNSCALED, -999n, 1],
  [decimal(39, 2), { converted_type: "UTF8" }, UNSCALED, "-9.99", 1],
  [
    { type: "struct", name: "io.debezium.data.VariableScaleDecimal" },
    { converted_type: "UTF8" },
    { scale: 1, value: UNSCALED },
    "-99.9",
    1,
  ],
])("IO81 the Parquet column of %j", (schema, element, value, cell, unfit) => {
  const column = columnOf("c", schema);
  expect(column.elements).toMatchObject([{ name: "c", repetition_type: "OPTIONAL", ...element }]);
  expect([column.cell(value), column.cell(null)]).toEqual([cell, null]);
  expect(() => column.cell(unfit)).toThrow("but its Parquet column needs");
});

test("IO81 nested columns are listed depth first, and an error has the path of its value", () => {
  const fields = [
    { field: "by", schema: { type: "map", keys: { type: "int32" }, values: { type: "int64" } } },
    { field: "tags", schema: { type: "array", items: { type: "boolean" } } },
  ] as const;
  const { elements, cell } = columnOf("c", { type: "struct", fields });
  expect(elements.map((one) => `${one.repetition_type} ${one.name} ${one.type ?? one.num_children}`)).toEqual([
    "OPTIONAL c 2",
    "OPTIONAL by 1",
    "REPEATED key_value 2",
    "REQUIRED key INT32",
    "OPTIONAL value INT64",
    "OPTIONAL tags 1",
    "REPEATED list 1",
    "OPTIONAL element BOOLEAN",
  ]);
  const by = [
    { key: 1, value: 2n },
    { key: 3, value: null },
  ];
  expect(cell({ tags: [true, null], by: { 1: 2, 3: null } })).toEqual({ by, tags: [true, null] });
  expect(() => cell({ tags: [true, 1] })).toThrow("c.tags[] is 1");
});

test("IO85 a value without a schema takes the field of Anything that holds it exactly", () => {
  const items = [null, false, 1, 1.5, 2n ** 63n - 1n, 2n ** 63n, UNSCALED];
  const array = [
    {},
    { boolean: false },
    { long: 1 },
    { double: 1.5 },
    { long: 2n ** 63n - 1n },
    { string: `${2n ** 63n}` },
    { bytes: UNSCALED },
  ];
  expect(anything({ a: "b", items })).toEqual({
    map: [
      { key: { string: "a" }, value: { string: "b" } },
      { key: { string: "items" }, value: { array } },
    ],
  });
});
