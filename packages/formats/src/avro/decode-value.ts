/** Decodes Avro's binary form to JSON values that encode to the same value again (SR33). */
import { isUtf8 } from "node:buffer";
import { objectOf } from "@vitrine/core";
import { spend } from "../budget/bounded.ts";
import { unscaledOf } from "../decimal/bytes.ts";
import { formatDecimal, SCALE_MAX } from "../decimal/decimal.ts";
import { DECIMAL_BYTES_MAX, decimalTypeOf } from "./decimal.ts";
import type { AvroInput } from "./input.ts";
import { type AvroType, type AvroUnion, branchesWithValue, branchName, DEPTH_MAX, type Json } from "./types.ts";
import { BranchChooser } from "./union-branch.ts";

/** Bytes that are not a value of the schema. */
export class AvroDecodeError extends Error {}

/**
 * `plain`: a union is its value, and `{"long": 7}` only where the value alone would mean another branch.
 * `named`: every union with several branches besides null names its branch.
 * `raw`: as `named`, for programs: decimals stay bytes, and NaN and the infinities stay numbers.
 * `native`: as `plain`, for applications: bytes are a Buffer, every float is a number, and objects are ordinary.
 */
export type AvroForm = "plain" | "named" | "raw" | "native";

/** An array of nulls takes no bytes, however long it claims to be. */
const EMPTY_ITEMS_MAX = 10_000;

/** Throws an `AvroDecodeError`. */
export function decodeAvro(type: AvroType, bytes: Uint8Array, form?: Exclude<AvroForm, "native">): Json;
export function decodeAvro(type: AvroType, bytes: Uint8Array, form: "native"): unknown;
export function decodeAvro(type: AvroType, bytes: Uint8Array, form: AvroForm = "plain"): AvroInput {
  const decoder = new Decoder(bytes, form);
  // Top-level bytes have no length prefix (SR37).
  const value = type.kind === "bytes" ? decoder.binary(type, bytes.length) : decoder.read(type, 0);
  decoder.end();
  return value;
}

class Decoder {
  readonly #bytes: Buffer;
  readonly #form: AvroForm;
  #chooser: BranchChooser | null = null;
  #at = 0;
  #items = 0;

  constructor(bytes: Uint8Array, form: AvroForm) {
    this.#form = form;
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  end(): void {
    const left = this.#bytes.length - this.#at;
    if (left > 0) throw new AvroDecodeError(`${left} bytes remain after the value`);
  }

  read(type: AvroType, depth: number): AvroInput {
    spend(1);
    if (depth > DEPTH_MAX) throw new AvroDecodeError(`the value is nested deeper than ${DEPTH_MAX}`);
    switch (type.kind) {
      case "null":
        return null;
      case "boolean":
        return this.#take(1)[0] !== 0;
      case "int": {
        const int = this.#long();
        if (int < -(2 ** 31) || int >= 2 ** 31) throw new AvroDecodeError(`byte ${this.#at}: ${int} is not an int`);
        return int;
      }
      case "long":
        return this.#long();
      case "float":
        return this.#floatingPoint(this.#take(4).readFloatLE());
      case "double":
        return this.#floatingPoint(this.#take(8).readDoubleLE());
      case "string":
        return this.#string();
      case "bytes":
        return this.binary(type, this.#size());
      case "fixed":
        return this.binary(type, type.sizeBytes);
      case "enum":
        return type.symbols[this.#index(type.symbols.length, `symbols of ${type.name}`)]!;
      case "union":
        return this.#union(type, depth);
      case "array": {
        const items: AvroInput[] = [];
        this.#blocks(() => items.push(this.read(type.items, depth + 1)));
        return items;
      }
      case "map": {
        const members: [string, AvroInput][] = [];
        this.#blocks(() => members.push([this.#string(), this.read(type.values, depth + 1)]));
        return this.#object(members);
      }
      case "record":
        return this.#object(type.fields.map((field) => [field.name, this.read(field.type, depth + 1)]));
    }
  }

  /** Bytes or a fixed: one character for each byte, or the digits of a decimal. */
  binary(type: AvroType, sizeBytes: number): string | Uint8Array {
    const bytes = this.#take(sizeBytes);
    const decimal = this.#form === "raw" ? null : decimalTypeOf(type);
    if (decimal === null) return this.#form === "native" ? Buffer.from(bytes) : bytes.toString("latin1");
    if (sizeBytes > DECIMAL_BYTES_MAX)
      throw new AvroDecodeError(`byte ${this.#at}: a decimal has more than ${DECIMAL_BYTES_MAX} bytes`);
    if (decimal.scale !== null) return formatDecimal({ unscaled: unscaledOf(bytes), scale: decimal.scale });
    const inner = new Decoder(bytes, this.#form);
    const [unscaled, scale] = [unscaledOf(inner.#take(inner.#size())), inner.#size()];
    inner.end();
    if (Math.abs(scale) > SCALE_MAX) throw new AvroDecodeError(`byte ${this.#at}: a decimal has the scale ${scale}`);
    return formatDecimal({ unscaled, scale });
  }

  #union(type: AvroUnion, depth: number): AvroInput {
    const index = this.#index(type.branches.length, "branches of a union");
    const branch = type.branches[index]!;
    const value = this.read(branch, depth + 1);
    if (branch.kind === "null" || branchesWithValue(type) === 1) return value;
    const isImplied =
      (this.#form === "plain" || this.#form === "native") &&
      (this.#chooser ??= new BranchChooser(this.#form)).isImplied(type, index, value, depth);
    return isImplied ? value : this.#object([[branchName(branch), value]]);
  }

  #object(members: readonly (readonly [string, AvroInput])[]): AvroInput {
    return this.#form === "native" ? Object.fromEntries(members) : objectOf(members);
  }

  /** As it comes back from its JSON text, so that the choice of a union branch sees what the encoder will see. */
  #floatingPoint(value: number): Json {
    if (this.#form === "raw" || this.#form === "native" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    if (!Number.isFinite(value)) return String(value);
    return Math.abs(value) < 1e21 ? BigInt(String(value)) : value;
  }

  #string(): string {
    const bytes = this.#take(this.#size());
    const text = bytes.toString("utf8");
    if (text.includes("\uFFFD") && !isUtf8(bytes))
      throw new AvroDecodeError(`byte ${this.#at}: a string is not valid UTF-8`);
    return text;
  }

  /** Calls `readItem` for each item. A negative count is followed by the block's size in bytes. */
  #blocks(readItem: () => void): void {
    for (;;) {
      const count = Number(this.#long());
      if (count === 0) return;
      if (count < 0) this.#long();
      this.#items += Math.abs(count);
      if (this.#items > this.#bytes.length + EMPTY_ITEMS_MAX)
        throw new AvroDecodeError(
          `the value declares ${this.#items} items, which ${this.#bytes.length} bytes cannot hold`,
        );
      for (let left = Math.abs(count); left > 0; left--) readItem();
    }
  }

  #index(count: number, of: string): number {
    const index = Number(this.#long());
    if (index < 0 || index >= count)
      throw new AvroDecodeError(`byte ${this.#at}: ${index} is not one of the ${count} ${of}`);
    return index;
  }

  #size(): number {
    return Number(this.#long());
  }

  #take(size: number): Buffer {
    if (size < 0 || this.#at + size > this.#bytes.length)
      throw new AvroDecodeError(`byte ${this.#at}: the value ends ${this.#at + size - this.#bytes.length} bytes early`);
    this.#at += size;
    return this.#bytes.subarray(this.#at - size, this.#at);
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    // At the end of the input, `#take` throws.
    if (byte === undefined) return this.#take(1)[0]!;
    this.#at++;
    return byte;
  }

  #long(): number | bigint {
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte();
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (low >>> 1) ^ -(low & 1);
    }
    let long = BigInt(low);
    for (let shift = 28n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      long |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) {
        const value = BigInt.asIntN(64, (long >> 1n) ^ -(long & 1n));
        const number = Number(value);
        return Number.isSafeInteger(number) ? number : value;
      }
    }
    throw new AvroDecodeError(`byte ${this.#at}: a number is longer than ten bytes`);
  }
}
