/** Encodes JSON values in Avro's binary form, as Confluent's serializers do (SR33). */
import { ownValue } from "@vitrine/core";
import { spend } from "../budget/bounded.ts";
import { twosComplement } from "../decimal/bytes.ts";
import type { Decimal } from "../decimal/decimal.ts";
import { invalidDefault } from "./default-value.ts";
import { type AvroInput, type AvroMembers, type InputForm, isMembers } from "./input.ts";
import { type AvroScalar, Mismatch, OTHER_TYPE, scalarValue, type ScalarValue } from "./scalar.ts";
import {
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchesWithValue,
  DEPTH_MAX,
  describeType,
  type Json,
} from "./types.ts";
import { BranchChooser, namedBranch } from "./union-branch.ts";

/** A value that does not fit its type; the message has the path. */
export class AvroEncodeError extends Error {}

/** Throws an `AvroEncodeError`. */
export function encodeAvro(type: AvroType, value: AvroInput, form: InputForm = "plain"): Uint8Array {
  const encoder = new Encoder(form, scratch);
  // Top-level bytes have no length prefix (SR37).
  if (type.kind === "bytes") return bytesOf(encoder.convert(type, value));
  encoder.write(type, value, 0);
  return encoder.bytes();
}

/** A `big-decimal` holds the unscaled value as Avro bytes, then the scale as an int. */
function bytesOf(value: ScalarValue): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const { unscaled, scale } = value as Decimal;
  // The enclosing value is in `scratch`.
  const encoder = new Encoder("plain", Buffer.allocUnsafe(64));
  encoder.write({ kind: "bytes", properties: new Map() }, twosComplement(unscaled), 0);
  encoder.write({ kind: "int", properties: new Map() }, scale, 0);
  return encoder.bytes();
}

const PATH_CHARS_MAX = 500;
const SCRATCH_BYTES = 64 * 1024;
/** Up to this length, a loop writes ASCII faster than a call into Node does. */
const SHORT_STRING_CHARS = 48;

/** Values are written here and then copied, which costs less than growing a buffer for each. */
const scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);

class Encoder {
  #buffer: Buffer;
  #length = 0;
  readonly #path: (string | number)[] = [];
  readonly #form: InputForm;
  #chooser: BranchChooser | null = null;
  /**
   * A default is being written: bytes, decimals too, are Latin-1 text, and a union takes the first branch that fits.
   */
  #isDefault = false;

  constructor(form: InputForm, buffer: Buffer) {
    this.#form = form;
    this.#buffer = buffer;
  }

  bytes(): Uint8Array {
    if (this.#buffer !== scratch) return this.#buffer.subarray(0, this.#length);
    const bytes = Buffer.allocUnsafe(this.#length);
    scratch.copy(bytes, 0, 0, this.#length);
    return bytes;
  }

  write(type: AvroType, value: AvroInput, depth: number): void {
    spend(1);
    if (depth > DEPTH_MAX) throw tooDeep();
    switch (type.kind) {
      case "array": {
        if (!Array.isArray(value)) throw this.#mismatch(type, value);
        const items = value as readonly AvroInput[];
        if (items.length > 0) this.#long(items.length);
        for (let at = 0; at < items.length; at++) this.#part(at, type.items, items[at]!, depth);
        return this.#long(0);
      }
      case "map": {
        if (!isMembers(value)) throw this.#mismatch(type, value);
        const entries = Object.entries(value);
        if (entries.length > 0) this.#long(entries.length);
        for (const [name, item] of entries) {
          if (!name.isWellFormed()) throw this.#error("a key has an unpaired surrogate, which UTF-8 cannot encode");
          this.#string(name);
          this.#part(name, type.values, item, depth);
        }
        return this.#long(0);
      }
      case "union":
        return this.#union(type, value, depth);
      case "record":
        if (!isMembers(value)) throw this.#mismatch(type, value);
        return this.#record(type, value, depth);
      default:
        return this.#scalar(type, this.convert(type, value));
    }
  }

  convert(type: AvroScalar, value: AvroInput): ScalarValue {
    if (this.#isDefault && (type.kind === "bytes" || type.kind === "fixed"))
      return Buffer.from(value as string, "latin1");
    if (this.#isDefault && (type.kind === "float" || type.kind === "double")) return Number(value);
    const converted = scalarValue(type, value, this.#form);
    if (converted instanceof Mismatch) throw this.#mismatch(type, value, converted);
    return converted;
  }

  #scalar({ kind }: AvroScalar, value: ScalarValue): void {
    switch (kind) {
      case "null":
        return;
      case "boolean":
        return this.#byte(Number(value));
      case "int":
      case "long":
      case "enum":
        return this.#long(value as number | bigint);
      case "float":
        this.#reserve(4);
        this.#length = this.#buffer.writeFloatLE(value as number, this.#length);
        return;
      case "double":
        this.#reserve(8);
        this.#length = this.#buffer.writeDoubleLE(value as number, this.#length);
        return;
      case "string":
        return this.#string(value as string);
      case "bytes":
      case "fixed": {
        const bytes = bytesOf(value);
        if (kind === "bytes") this.#long(bytes.length);
        return this.#raw(bytes);
      }
    }
  }

  #part(name: string | number, type: AvroType, value: AvroInput, depth: number): void {
    this.#path.push(name);
    this.write(type, value, depth + 1);
    this.#path.pop();
  }

  #record(type: AvroRecord, value: AvroMembers, depth: number): void {
    let given = 0;
    for (const { name, type: fieldType, defaultValue } of type.fields) {
      const member = ownValue(value, name);
      if (member !== undefined) {
        given++;
        this.#part(name, fieldType, member, depth);
        continue;
      }
      if (defaultValue === undefined)
        throw new AvroEncodeError(
          `${this.#pathTo(name)} is missing: ${type.name} requires it, as ${describeType(fieldType)}`,
        );
      const wasDefault = this.#isDefault;
      this.#isDefault = true;
      this.#part(name, fieldType, defaultValue, depth);
      this.#isDefault = wasDefault;
    }
    const names = Object.keys(value);
    if (given === names.length || this.#isDefault) return;
    const known = new Set(type.fields.map(({ name }) => name));
    const unknown = names.find((name) => !known.has(name) && ownValue(value, name) !== undefined);
    if (unknown !== undefined) throw new AvroEncodeError(`${this.#pathTo(unknown)}: ${type.name} has no such field`);
  }

  #union(type: AvroUnion, value: AvroInput, depth: number): void {
    const { index, value: inner } = this.#branch(type, value, depth);
    if (index === -1) throw this.#mismatch(type, value);
    this.#long(index);
    this.write(type.branches[index]!, inner, depth + 1);
  }

  /** If no branch fits but the intended one is clear, returns it, so that encoding it reports the precise error. */
  #branch(type: AvroUnion, value: AvroInput, depth: number): { readonly index: number; readonly value: AvroInput } {
    const { branches } = type;
    if (value === null) return { index: branches.findIndex(({ kind }) => kind === "null"), value };
    if (this.#isDefault) return { index: branches.findIndex((one) => !invalidDefault(one, value as Json)), value };
    const only = branchesWithValue(type) === 1 ? branches.findIndex(({ kind }) => kind !== "null") : -1;
    const named = namedBranch(type, value);
    if (only !== -1 && named === null) return { index: only, value };
    this.#chooser ??= new BranchChooser(this.#form);
    const choice = this.#chooser.choose(type, value, depth);
    if (choice === null && this.#chooser.isTooDeep) throw tooDeep();
    return choice ?? named ?? { index: -1, value };
  }

  #mismatch(type: AvroType, value: AvroInput, mismatch = OTHER_TYPE): AvroEncodeError {
    return this.#error(mismatch.describe(type, value));
  }

  #error(reason: string): AvroEncodeError {
    return new AvroEncodeError(`${this.#pathTo() || "the value"}: ${reason}`);
  }

  #pathTo(...last: readonly string[]): string {
    const parts = [...this.#path, ...last].map((part) => `/${part}`);
    return parts.join("").slice(0, PATH_CHARS_MAX);
  }

  #byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }

  /** A zigzag varint. */
  #long(value: number | bigint): void {
    this.#reserve(10);
    if (typeof value === "number" && Math.abs(value) < 2 ** 52) {
      let left = value < 0 ? -2 * value - 1 : 2 * value;
      // Shifts have 32 bits, but `&` gives the low bits of any integer.
      for (; left >= 2 ** 31; left = Math.floor(left / 0x80)) this.#buffer[this.#length++] = (left & 0x7f) | 0x80;
      for (; left > 0x7f; left >>>= 7) this.#buffer[this.#length++] = (left & 0x7f) | 0x80;
      this.#buffer[this.#length++] = left;
      return;
    }
    const long = BigInt(value);
    let left = BigInt.asUintN(64, (long << 1n) ^ (long >> 63n));
    for (; left > 0x7fn; left >>= 7n) this.#buffer[this.#length++] = Number(left & 0x7fn) | 0x80;
    this.#buffer[this.#length++] = Number(left);
  }

  #string(text: string): void {
    if (text.length <= SHORT_STRING_CHARS && this.#shortAscii(text)) return;
    const sizeBytes = Buffer.byteLength(text);
    this.#long(sizeBytes);
    this.#reserve(sizeBytes);
    this.#length += this.#buffer.write(text, this.#length);
  }

  /** Returns false, and adds nothing, if the text is not ASCII. */
  #shortAscii(text: string): boolean {
    this.#reserve(1 + text.length);
    const buffer = this.#buffer;
    let end = this.#length;
    buffer[end++] = 2 * text.length;
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code > 0x7f) return false;
      buffer[end++] = code;
    }
    this.#length = end;
    return true;
  }

  #raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.#buffer.length * 2, this.#length + bytes));
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}

function tooDeep(): AvroEncodeError {
  return new AvroEncodeError(`the value is nested deeper than ${DEPTH_MAX}`);
}
