/** Avro's schema resolution: reads data of one schema as a value of another. */
import { isUtf8 } from "node:buffer";
import { objectOf, ownValue } from "@vitrine/core";
import { decimalTypeOf } from "./decimal.ts";
import { AvroDecodeError, decodeAvro } from "./decode-value.ts";
import { namesMatch, PROMOTIONS } from "./differences.ts";
import { encodeAvro } from "./encode-value.ts";
import { type AvroInput, type AvroMembers, ScaledBytes } from "./input.ts";
import {
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchesWithValue,
  branchName,
  describeType,
  isNamed,
} from "./types.ts";
import { namedBranch } from "./union-branch.ts";

/** Returns the bytes that `reader` would have written. The encoder supplies the defaults of missing fields. */
export function resolveAvro(reader: AvroType, writer: AvroType, bytes: Uint8Array): Uint8Array {
  return encodeAvro(reader, resolved(reader, writer, decodeAvro(writer, bytes, "raw")), "named");
}

function resolved(reader: AvroType, writer: AvroType, value: AvroInput): AvroInput {
  if (writer.kind === "union") return fromUnion(reader, writer, value);
  if (reader.kind === "union") return toUnion(reader, writer, value);
  if (!isSameType(reader, writer) && !isPromoted(reader, writer)) throw mismatch(reader, writer);
  if (reader.kind === "record" && writer.kind === "record") return record(reader, writer, value as AvroMembers);
  if (reader.kind === "array" && writer.kind === "array")
    return (value as readonly AvroInput[]).map((item) => resolved(reader.items, writer.items, item));
  if (reader.kind === "map" && writer.kind === "map")
    return objectOf(
      Object.entries(value as AvroMembers).map(([key, item]) => [key, resolved(reader.values, writer.values, item)]),
    );
  if (reader.kind === "enum") return reader.symbols.includes(value as string) ? value : (reader.defaultSymbol ?? value);
  if (reader.kind === "float") return Math.fround(Number(value));
  if (reader.kind === "double") return Number(value);
  if (writer.kind === "bytes" || writer.kind === "fixed") return fromBytes(reader, writer, value as string);
  return reader.kind === "bytes" ? Buffer.from(value as string) : value;
}

function fromUnion(reader: AvroType, writer: AvroUnion, value: AvroInput): AvroInput {
  const named = branchesWithValue(writer) > 1 ? namedBranch(writer, value) : null;
  if (named !== null) return resolved(reader, writer.branches[named.index]!, named.value);
  const branch = writer.branches.find(({ kind }) => (kind === "null") === (value === null))!;
  return resolved(reader, branch, value);
}

function toUnion(reader: AvroUnion, writer: AvroType, value: AvroInput): AvroInput {
  const branch =
    reader.branches.find((one) => one.kind === writer.kind && branchName(one) === branchName(writer)) ??
    reader.branches.find((one) => isSameType(one, writer)) ??
    reader.branches.find((one) => isPromoted(one, writer));
  if (branch === undefined) throw mismatch(reader, writer);
  const inner = resolved(branch, writer, value);
  return inner === null || branchesWithValue(reader) === 1 ? inner : objectOf([[branchName(branch), inner]]);
}

function record(reader: AvroRecord, writer: AvroRecord, value: AvroMembers): AvroInput {
  const members: [string, AvroInput][] = [];
  for (const { name, aliases, type } of reader.fields) {
    const source =
      writer.fields.find((field) => field.name === name) ?? writer.fields.find((field) => aliases.includes(field.name));
    if (source !== undefined) members.push([name, resolved(type, source.type, ownValue(value, source.name)!)]);
  }
  return objectOf(members);
}

function fromBytes(reader: AvroType, writer: AvroType, latin1: string): AvroInput {
  const bytes = Buffer.from(latin1, "latin1");
  if (reader.kind === "string") {
    if (!isUtf8(bytes)) throw new AvroDecodeError("the reader expects a string, but the bytes are not valid UTF-8");
    return bytes.toString();
  }
  const [from, to] = [decimalTypeOf(writer), decimalTypeOf(reader)];
  if (from === null || to === null || from.scale === to.scale) return bytes;
  if (from.scale === null) throw new AvroDecodeError("the reader expects a decimal, but the writer has a big-decimal");
  return new ScaledBytes(bytes, from.scale);
}

function isSameType(reader: AvroType, writer: AvroType): boolean {
  return reader.kind === writer.kind && (!isNamed(reader) || !isNamed(writer) || namesMatch(reader, writer));
}

function isPromoted(reader: AvroType, writer: AvroType): boolean {
  return PROMOTIONS[reader.kind]?.includes(writer.kind) ?? false;
}

function mismatch(reader: AvroType, writer: AvroType): AvroDecodeError {
  return new AvroDecodeError(`the reader expects ${describeType(reader)}, but the writer has ${describeType(writer)}`);
}
