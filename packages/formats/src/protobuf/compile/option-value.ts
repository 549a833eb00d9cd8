/** Reads the value of an option: a literal, or a message in Protobuf's text format. */
import { type DescEnum, type DescExtension, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { INT32_MAX, INTEGER_RANGES, is64Bit } from "../descriptors.ts";
import { readBool, readFloat } from "../source/literals.ts";
import type { TokenCursor } from "../source/token-cursor.ts";
import {
  type Entry,
  type Field,
  Fields,
  holds,
  isImplicit,
  isRepeated,
  type Item,
  type ItemType,
  NESTING_MAX,
  type Scalar,
  zeroOf,
} from "../values/fields.ts";
import { encodeFields } from "../values/wire.ts";

/** Resolves names in the file that is being compiled. */
export interface OptionNames {
  extension(scope: string, name: string): DescExtension | undefined;
  message(fullName: string): DescMessage | undefined;
}

export class OptionValueReader {
  readonly #cursor: TokenCursor;
  readonly #names: OptionNames;
  /** Above 0, the text format applies. */
  #depth = 0;

  constructor(cursor: TokenCursor, names: OptionNames) {
    this.#cursor = cursor;
    this.#names = names;
  }

  /** Throws a ProtoError. */
  entry(field: Field): Entry {
    if (field.fieldKind !== "map") return { item: this.#item(field) };
    const keyType = { scalar: field.mapKey };
    const parts = new Map<string, Item>();
    this.#block(() => {
      const name = this.#cursor.word();
      if (name !== "key" && name !== "value") throw this.#cursor.error(`a map entry has no field ${name}`);
      const type: ItemType = name === "key" ? keyType : field;
      if (parts.has(name)) throw this.#cursor.error(`${name} is set twice`);
      this.#colon(type.message !== undefined);
      parts.set(name, this.#item(type));
    });
    return { key: (parts.get("key") ?? zeroOf(keyType)) as Scalar, item: parts.get("value") ?? zeroOf(field) };
  }

  #item({ message, enum: choices, scalar }: ItemType): Item {
    const cursor = this.#cursor;
    if (message !== undefined) return this.#message(message);
    if (choices !== undefined) return this.#enum(choices);
    const range = INTEGER_RANGES.get(scalar!);
    if (range !== undefined) {
      const value = cursor.bigInteger(...range);
      return is64Bit(range) ? value : Number(value);
    }
    if (scalar === ScalarType.BOOL) return readBool(cursor, this.#depth > 0);
    if (scalar === ScalarType.STRING || scalar === ScalarType.BYTES) return cursor.bytes();
    // Outside the text format, "-0" is an integer and has no sign.
    const isIntegerZero = this.#depth === 0 && cursor.is("-") && /^0x?0*$/i.test(cursor.peek(1).value);
    const value = readFloat(cursor, this.#depth > 0);
    return isIntegerZero ? 0 : scalar === ScalarType.FLOAT ? Math.fround(value) : value;
  }

  #enum(choices: DescEnum): number {
    const cursor = this.#cursor;
    const isNumber = this.#depth > 0 && cursor.next.kind !== "word";
    const written = isNumber ? cursor.integer(-INT32_MAX - 1, INT32_MAX) : cursor.word();
    if (typeof written === "number" && holds(choices, written)) return written;
    const value = choices.values.find(({ name }) => name === written);
    if (value === undefined) throw cursor.error(`enum ${choices.typeName} has no value ${written}`);
    return value.number;
  }

  #message(type: DescMessage): Fields {
    const fields = new Fields(type);
    this.#block(() => this.#member(fields));
    const missing = fields.missing();
    if (missing !== undefined) throw this.#cursor.error(`the required field ${missing.name} is missing`);
    return fields;
  }

  #block(member: () => void): void {
    const cursor = this.#cursor;
    if (++this.#depth > NESTING_MAX) throw cursor.error(`the value is nested more than ${NESTING_MAX} deep`);
    const end = cursor.take("<") ? ">" : "}";
    if (end === "}") cursor.expect("{");
    while (!cursor.take(end)) {
      member();
      if (!cursor.take(";")) cursor.take(",");
    }
    this.#depth--;
  }

  #member(into: Fields): void {
    const cursor = this.#cursor;
    const { typeName } = into.type;
    let field: Field | undefined;
    let name: string;
    if (cursor.take("[")) {
      name = cursor.dotted();
      if (typeName === "google.protobuf.Any") return this.#any(into, name);
      cursor.expect("]");
      field = this.#names.extension(`.${typeName}`, name);
      if (field?.extendee.typeName !== typeName) field = undefined;
    } else {
      name = cursor.word();
      field = into.type.fields.find((known) => known.name === name || groupName(known) === name);
    }
    if (field === undefined) throw cursor.error(`${typeName} has no field ${name}`);
    const isSet = (other: Field) => into.entries.has(other) && !(isImplicit(other) && isDefault(into, other));
    if (!isRepeated(field) && (field.oneof?.fields ?? [field]).some(isSet))
      throw cursor.error(`${field.oneof?.name ?? name} is set twice`);
    this.#colon(field.message !== undefined || field.fieldKind === "map");
    if (!isRepeated(field) || !cursor.take("[")) return into.add(field, this.entry(field));
    if (cursor.take("]")) return;
    do into.add(field, this.entry(field));
    while (cursor.take(","));
    cursor.expect("]");
  }

  /** `[type.googleapis.com/shop.Order] { ... }`, from the slash on. */
  #any(into: Fields, host: string): void {
    const cursor = this.#cursor;
    cursor.expect("/");
    const name = cursor.dotted();
    cursor.expect("]");
    const type = ["type.googleapis.com", "type.googleprod.com"].includes(host) ? this.#names.message(name) : undefined;
    if (type === undefined) throw cursor.error(`unknown type ${host}/${name}`);
    if (into.entries.size > 0) throw cursor.error("the value of an Any is set twice");
    this.#colon(true);
    into.add(into.type.fields[0]!, { item: Buffer.from(`${host}/${name}`) });
    into.add(into.type.fields[1]!, { item: encodeFields(this.#message(type)) });
  }

  #colon(isOptional: boolean): void {
    if (isOptional) this.#cursor.take(":");
    else this.#cursor.expect(":");
  }
}

function isDefault(fields: Fields, field: Field): boolean {
  const item = fields.get(field);
  return item instanceof Uint8Array ? item.length === 0 : Object.is(item, zeroOf(field));
}

/** The text format also accepts a group's type name. */
function groupName(field: Field): string | undefined {
  const isGroup = "delimitedEncoding" in field && field.delimitedEncoding;
  return isGroup && field.message?.name.toLowerCase() === field.name ? field.message.name : undefined;
}
