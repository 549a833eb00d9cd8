/** Protobuf's binary format. Nothing is dropped: what the type cannot hold is retained as unknown fields. */
import { type DescMessage, type Registry, ScalarType } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import {
  type Entry,
  type Field,
  Fields,
  holds,
  indexOf,
  isImplicit,
  isRepeated,
  type Item,
  type ItemType,
  NESTING_MAX,
  type Scalar,
  ValueError,
  zeroOf,
} from "./fields.ts";

type Extensions = Pick<Registry, "getExtensionFor">;
type Method = Lowercase<keyof typeof ScalarType>;

const CODINGS: ReadonlyMap<ScalarType, readonly [Method, WireType]> = new Map([
  [ScalarType.DOUBLE, ["double", WireType.Bit64]],
  [ScalarType.FLOAT, ["float", WireType.Bit32]],
  [ScalarType.INT64, ["int64", WireType.Varint]],
  [ScalarType.UINT64, ["uint64", WireType.Varint]],
  [ScalarType.INT32, ["int32", WireType.Varint]],
  [ScalarType.FIXED64, ["fixed64", WireType.Bit64]],
  [ScalarType.FIXED32, ["fixed32", WireType.Bit32]],
  [ScalarType.BOOL, ["bool", WireType.Varint]],
  [ScalarType.STRING, ["bytes", WireType.LengthDelimited]],
  [ScalarType.BYTES, ["bytes", WireType.LengthDelimited]],
  [ScalarType.UINT32, ["uint32", WireType.Varint]],
  [ScalarType.SFIXED32, ["sfixed32", WireType.Bit32]],
  [ScalarType.SFIXED64, ["sfixed64", WireType.Bit64]],
  [ScalarType.SINT32, ["sint32", WireType.Varint]],
  [ScalarType.SINT64, ["sint64", WireType.Varint]],
]);

const codingOf = ({ scalar }: ItemType) => CODINGS.get(scalar ?? ScalarType.INT32)!;

function isGroup(field: Field): boolean {
  return "delimitedEncoding" in field && field.delimitedEncoding;
}

function wireTypeOf(type: ItemType): WireType {
  return type.message === undefined ? codingOf(type)[1] : WireType.LengthDelimited;
}

/** Throws where the bytes are malformed. `depth`: of the enclosing messages. */
export function decodeFields(type: DescMessage, bytes: Uint8Array, extensions: Extensions, depth = 0): Fields {
  return new Decoder(extensions).message(new Fields(type), new BinaryReader(bytes), bytes, null, depth);
}

class Decoder {
  readonly #extensions: Extensions;

  constructor(extensions: Extensions) {
    this.#extensions = extensions;
  }

  /** `group`: the number of the tag that ends the message; null: it ends with `bytes`. */
  message(into: Fields, reader: BinaryReader, bytes: Uint8Array, group: number | null, depth: number): Fields {
    if (depth > NESTING_MAX) throw new ValueError(`messages are nested more than ${NESTING_MAX} deep`);
    const known = indexOf(into.type).byNumber;
    while (reader.pos < reader.len) {
      const start = reader.pos;
      const [number, wireType] = reader.tag();
      if (wireType === WireType.EndGroup) {
        if (number === group) return into;
        throw new ValueError(`${into.type.typeName} has an unexpected end of group ${number}`);
      }
      const field = known.get(number) ?? this.#extensions.getExtensionFor(into.type, number);
      const afterTag = reader.pos;
      if (field !== undefined && this.#field(into, field, wireType, reader, bytes, depth)) continue;
      reader.pos = afterTag;
      reader.skip(wireType, number, NESTING_MAX - depth);
      into.unknown.push(bytes.subarray(start, reader.pos));
    }
    if (group !== null) throw new ValueError(`group ${into.type.typeName} is truncated`);
    return into;
  }

  /** false: the field cannot hold what was written. */
  #field(into: Fields, field: Field, wireType: WireType, reader: BinaryReader, bytes: Uint8Array, depth: number) {
    if (field.fieldKind === "map") {
      const entry = wireType === WireType.LengthDelimited ? this.#mapEntry(field, reader.bytes(), depth) : null;
      if (entry !== null) into.add(field, entry);
      return entry !== null;
    }
    const before = field.message === undefined || isRepeated(field) ? undefined : into.get(field);
    if (field.message !== undefined && isGroup(field)) {
      if (wireType !== WireType.StartGroup) return false;
      const item = (before as Fields | undefined) ?? new Fields(field.message);
      into.add(field, { item: this.message(item, reader, bytes, field.number, depth + 1) });
      return true;
    }
    if (wireType === wireTypeOf(field)) {
      const item = this.#item(field, reader, before, depth);
      if (item !== null) into.add(field, { item });
      return item !== null;
    }
    if (wireType !== WireType.LengthDelimited || !isRepeated(field)) return false;
    const packed = reader.bytes();
    for (const items = new BinaryReader(packed); items.pos < items.len;) {
      const start = items.pos;
      const item = this.#item(field, items, undefined, depth);
      if (item !== null) into.add(field, { item });
      else
        into.unknown.push(
          new BinaryWriter().tag(field.number, WireType.Varint).raw(packed.subarray(start, items.pos)).finish(),
        );
    }
    return true;
  }

  #mapEntry(field: Field & { fieldKind: "map" }, bytes: Uint8Array, depth: number): Entry | null {
    const keyType = { scalar: field.mapKey };
    let key = zeroOf(keyType);
    let item: Item | null = zeroOf(field);
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
      const [number, wireType] = reader.tag();
      if (number === 1 && wireType === wireTypeOf(keyType)) key = this.#item(keyType, reader, undefined, depth)!;
      else if (number === 2 && wireType === wireTypeOf(field)) item = this.#item(field, reader, item, depth);
      else return null;
      if (item === null) return null;
    }
    return { key: key as Scalar, item };
  }

  /** null: a number that a closed enum does not define. A message is merged into `before`. */
  #item(type: ItemType, reader: BinaryReader, before: Item | undefined, depth: number): Item | null {
    if (type.message !== undefined) {
      const bytes = reader.bytes();
      const into = (before as Fields | undefined) ?? new Fields(type.message);
      return this.message(into, new BinaryReader(bytes), bytes, null, depth + 1);
    }
    const item = reader[codingOf(type)[0]]() as Scalar;
    return type.enum === undefined || holds(type.enum, item as number) ? item : null;
  }
}

/** A writer keeps its buffer, which costs more to grow than a small message does to write. */
let spareWriter: BinaryWriter | null = null;
const SPARE_WRITER_BYTES_MAX = 64 * 1024;

export function encodeFields(fields: Fields): Uint8Array {
  const writer = spareWriter ?? new BinaryWriter();
  // After an error or an interruption, the writer has half a message and must not be used again.
  spareWriter = null;
  const bytes = writeMessage(writer, fields).finish();
  if (bytes.length <= SPARE_WRITER_BYTES_MAX) spareWriter = writer;
  return bytes;
}

function writeMessage(writer: BinaryWriter, fields: Fields): BinaryWriter {
  for (const [field, entries] of fields.sorted()) {
    const { number } = field;
    if (field.fieldKind === "list" && field.packed && field.message === undefined) {
      writer.tag(number, WireType.LengthDelimited).fork();
      for (const { item } of entries) writeItem(writer, field, item);
      writer.join();
      continue;
    }
    for (const { key, item } of entries)
      if (field.fieldKind === "map") {
        const keyType = { scalar: field.mapKey };
        writer.tag(number, WireType.LengthDelimited).fork();
        writeItem(writer.tag(1, wireTypeOf(keyType)), keyType, key!);
        writeItem(writer.tag(2, wireTypeOf(field)), field, item);
        writer.join();
      } else if (item instanceof Fields && isGroup(field))
        writeMessage(writer.tag(number, WireType.StartGroup), item).tag(number, WireType.EndGroup);
      else if (!isImplicit(field) || !isZero(item)) writeItem(writer.tag(number, wireTypeOf(field)), field, item);
  }
  for (const bytes of fields.unknown) writer.raw(bytes);
  return writer;
}

function writeItem(writer: BinaryWriter, type: ItemType, item: Item): void {
  if (item instanceof Fields) writeMessage(writer.fork(), item).join();
  else (writer[codingOf(type)[0]] as (value: Scalar) => BinaryWriter).call(writer, item);
}

/** -0.0 is not zero here: it is written. */
function isZero(item: Item): boolean {
  return item instanceof Uint8Array ? item.length === 0 : Object.is(item, 0) || item === 0n || item === false;
}
