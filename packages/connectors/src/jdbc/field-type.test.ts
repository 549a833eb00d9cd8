import { type ConnectValue, DATE, DECIMAL, type Schema } from "@vitrine/connect/plugin";
import { SCALE_MAX } from "@vitrine/formats/decimal";
import { expect, test } from "vitest";
import { type ColumnKind, fieldType, labelOf } from "./field-type.ts";

test.each<[string, Schema]>([
  ["int32", { type: "int32" }],
  ["Date", { type: "int32", name: DATE }],
  ["Date[][]", { type: "array", items: { type: "array", items: { type: "int32", name: "io.debezium.time.Date" } } }],
  ["array", { type: "array" }],
  ["Decimal:2", { type: "bytes", name: DECIMAL, parameters: { scale: "2" } }],
  ["Decimal:0", { type: "bytes", name: DECIMAL }],
  ["Bits:12", { type: "bytes", name: "io.debezium.data.Bits", parameters: { length: "12" } }],
  ["Point", { type: "struct", name: "io.debezium.data.geometry.Point" }],
  ["string", { type: "string", name: "io.debezium.data.Enum" }],
  ["int32", { type: "int32", name: `shop.${DATE}` }],
  ["int32", { type: "int32", name: `${DATE}.Value` }],
])("%s is the label of %j", (label, schema) => {
  expect(labelOf(schema)).toBe(label);
});

test.each<[ColumnKind, string[]]>([
  ["integer", ["int8", "int16", "int32", "int64"]],
  ["number", ["number"]],
  ["boolean", ["boolean"]],
  ["text", ["string"]],
  ["timetz", ["ZonedTime"]],
  ["timestamptz", ["ZonedTimestamp"]],
  ["interval", ["Interval"]],
  ["uuid", ["Uuid"]],
  ["json", ["struct", "map", "struct[]", "a Date", "Date?"]],
])("a %s column takes the values of %j as they are", (kind, labels) => {
  for (const type of labels.map(fieldType)) {
    expect(type).toMatchObject({ kind, isArray: false, isEncoded: false });
    expect(type.decode("1")).toBe("1");
  }
});

test.each<[string, ConnectValue, ColumnKind, ConnectValue]>([
  ["float32", Math.fround(0.1), "float", 0.1],
  ["float32", "NaN", "float", NaN],
  ["float64", "-Infinity", "real", -Infinity],
  ["float64", 2n ** 60n, "real", 2n ** 60n],
  ["bytes", "AP8=", "bytes", Buffer.of(0, 255)],
  ["Decimal:2", "BOI=", "decimal", "12.50"],
  ["Decimal:10", Buffer.of(255), "decimal", "-0.0000000001"],
  ["Decimal:-2", Buffer.of(12), "decimal", "1200"],
  ["Decimal:2", 12.5, "decimal", "12.50"],
  ["Decimal:1", 12.55, "decimal", "12.55"],
  ["Decimal:-2", 1200, "decimal", "1200"],
  ["VariableScaleDecimal", 1e-7, "decimal", "0.0000001"],
  ["VariableScaleDecimal", { scale: 3, value: "BOI=" }, "decimal", "1.250"],
  ["VariableScaleDecimal", "1.5", "decimal", "1.5"],
  ["Date", -1, "date", "1969-12-31"],
  ["Date", "2024-03-15", "date", "2024-03-15"],
  ["Date", "-0043-03-15", "date", "0044-03-15 BC"],
  ["Date", "-infinity", "date", "-infinity"],
  ["MicroTime", "24:00:00", "time", "24:00:00.000000"],
  ["Timestamp", "1970-01-01T00:00:00.001Z", "timestamp", "1970-01-01 00:00:00.001000"],
  ["MicroTimestamp", "+10000-01-01T00:00:00.5", "timestamp", "10000-01-01 00:00:00.500000"],
  ["Date", -622_191_234, "date", "infinity"],
  ["Date", -625_821_272, "date", "-infinity"],
  ["Date", 2 ** 31 - 1, "date", "infinity"],
  ["Date", -(2 ** 31), "date", "-infinity"],
  ["Time", 3_723_004, "time", "01:02:03.004000"],
  ["MicroTime", 5n, "time", "00:00:00.000005"],
  ["NanoTime", 5, "time", "00:00:00.000000005"],
  ["MicroDuration", -360_000_000_001, "interval", "-100:00:00.000001"],
  ["NanoDuration", 1000, "interval", "00:00:00.000001"],
  ["Timestamp", 1, "timestamp", "1970-01-01 00:00:00.001000"],
  ["Timestamp", 9_223_372_036_825_200n, "timestamp", "infinity"],
  ["Timestamp", -9_223_372_036_832_400n, "timestamp", "-infinity"],
  ["MicroTimestamp", 9_223_372_036_825_200_000n, "timestamp", "infinity"],
  ["MicroTimestamp", -9_223_372_036_832_400_000n, "timestamp", "-infinity"],
  ["MicroTimestamp", 9_223_372_036_825_200n, "timestamp", "2262-04-11 23:47:16.825200"],
  ["MicroTimestamp", -9_223_372_036_832_400n, "timestamp", "1677-09-21 00:12:43.167600"],
  ["NanoTimestamp", -1, "timestamp", "1969-12-31 23:59:59.999999999"],
  ["IsoDate", "2024-03-15Z", "date", "2024-03-15"],
  ["IsoDate", 5, "date", 5],
  ["IsoTime", "10:00:00Z", "time", "10:00:00"],
  ["IsoTimestamp", "2024-03-15T10:00:00Z", "timestamp", "2024-03-15T10:00:00"],
  ["Bits:12", Buffer.of(5, 1), "bits", "000100000101"],
  ["Bits:8", Buffer.of(0x81), "bits", "10000001"],
  ["Bits:2147483647", Buffer.of(5), "bits", "101"],
  ["Bits:9000000", Buffer.of(5), "bits", "101"],
  ["Json", "{}", "json", "{}"],
  ["Point", { x: 1.5, y: -2 }, "point", "(1.5,-2)"],
  ["Point", "(1,2)", "point", "(1,2)"],
  ["Geometry", { wkb: "AP8=" }, "text", "00ff"],
  ["Geometry", "00ff", "text", "00ff"],
  ["Geography", { wkb: "AP8=", srid: 4326 }, "text", "SRID=4326;00ff"],
  ["Date[][]", [[0], []], "json", [["1970-01-01"], []]],
])("%s decodes %o for a %s column (IO43)", (label, value, kind, decoded) => {
  const type = fieldType(label);
  expect(type).toMatchObject({ kind, isArray: false, isEncoded: true });
  expect([type.decode(value), type.decode(null)]).toEqual([decoded, null]);
});

test("an array is decoded item by item", () => {
  expect(fieldType("int32[]")).toMatchObject({ kind: "integer", isArray: true, isEncoded: true });
  expect(fieldType("Date[]")).toMatchObject({ kind: "date", isArray: true, isEncoded: true });
  expect(fieldType("Date[]").decode([1, null])).toEqual(["1970-01-02", null]);
});

test.each<[string, ConnectValue, string]>([
  ["bytes", "12.50", "base64"],
  ["bytes", 5, "base64"],
  ["bytes", ["AA=="], "base64"],
  [`Decimal:${SCALE_MAX + 1}`, "AQ==", "scale"],
  ["VariableScaleDecimal", { scale: 0.5, value: "AQ==" }, "scale"],
])("%s rejects %j", (label, value, reason) => {
  expect(() => fieldType(label).decode(value)).toThrow(reason);
});

test("a decimal may have the greatest scale", () => {
  expect(fieldType(`Decimal:${SCALE_MAX}`).decode("AQ==")).toBe(`0.${"1".padStart(SCALE_MAX, "0")}`);
});
