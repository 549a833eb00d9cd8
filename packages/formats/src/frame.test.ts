/** How a record names its schema, and a subject its topic, as Confluent's serializers define it. */
import { expect, test } from "vitest";
import { framed, frameOf, withHeader } from "./frame.ts";
import type { SchemaType } from "./schema.ts";
import { topicsUsing } from "./subject-names.ts";

const GUID = "00112233-4455-6677-8899-aabbccddeeff";
const GUID_PREFIX = `01${GUID.replaceAll("-", "")}`;
const bytesOf = (hex: string) => Buffer.from(hex, "hex");
const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

test.each([
  ["0081020304beef", null, [0x81_02_03_04, "beef"]],
  [`${GUID_PREFIX}beef`, null, [GUID, "beef"]],
  ["0000000007beef", GUID_PREFIX, [GUID, "0000000007beef"]],
  ["beef", "00000000090202", [9, "0202beef"]],
  ["0000000007beef", "02", null],
  ["0000000000beef", null, null],
  ["00000007", null, null],
  [GUID_PREFIX.slice(0, -2), null, null],
] as const)("SR24 %s with the header %s is %j", (hex, header, expected) => {
  const frame = frameOf(bytesOf(hex), header === null ? null : bytesOf(header));
  expect(frame && [frame.schema, hexOf(frame.payload)]).toEqual(expected);
  if (frame !== null && header === null) expect(hexOf(framed(frame.schema, frame.payload))).toBe(hex);
});

test.each([
  ["AVRO", ""],
  ["PROTOBUF", "00"],
  ["PROTOBUF", "0402c801"],
] as const)("SR24 the header of %s takes the indexes '%s' with it", (type, indexes) => {
  const { header, bytes } = withHeader(bytesOf(`0000000007${indexes}0a01`), GUID, type);
  expect([hexOf(header), hexOf(bytes)]).toEqual([GUID_PREFIX + indexes, "0a01"]);
});

const AVRO = '{"type":"record","name":"Order","namespace":"shop","title":"Title","fields":[]}';
const PROTOBUF = "package shop; message Order { message Line {} }";

test.each<[string, SchemaType, string, readonly string[] | "any"]>([
  ["eu-orders-value", "AVRO", AVRO, ["eu-orders"]],
  ["a-value-key", "AVRO", AVRO, ["a-value"]],
  ["shop.Order", "AVRO", AVRO, "any"],
  ["Order", "AVRO", AVRO, []],
  ["eu-orders-shop.Order", "AVRO", AVRO, ["eu-orders"]],
  ["-shop.Order", "AVRO", AVRO, []],
  ["orders-eu.Order", "AVRO", AVRO.replace("Order", "eu.Order"), ["orders"]],
  ["orders-Title", "JSON", AVRO, ["orders"]],
  ["orders-shop.Order", "JSON", AVRO, []],
  ["orders-shop.Order.Line", "PROTOBUF", PROTOBUF, ["orders"]],
  ["orders-shop.Order.Other", "PROTOBUF", PROTOBUF, []],
  ["Order", "PROTOBUF", PROTOBUF, []],
])("the subject %s of a %s schema", (subject, type, text, expected) => {
  expect(topicsUsing(subject, { type, text })).toEqual(expected);
});
