/** A message as a tree of field values. JSON, the text format of options and the wire format all convert to it. */
import { type DescEnum, type DescExtension, type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";

export type Field = DescField | DescExtension;

/** Integers of 64 bits are bigints, enums are numbers, strings are their bytes. */
export type Scalar = number | bigint | boolean | Uint8Array;
export type Item = Scalar | Fields;
/** `key` is set for the entries of a map. */
export interface Entry {
  readonly key?: Scalar;
  readonly item: Item;
}

/** The type of a field, of a list's items, or of a map's keys or values. */
export interface ItemType {
  readonly scalar?: ScalarType | undefined;
  readonly enum?: DescEnum | undefined;
  readonly message?: DescMessage | undefined;
}

/** The limit of Protobuf's own libraries. */
export const NESTING_MAX = 100;

/** A value that does not match its type. */
export class ValueError extends Error {}

interface FieldIndex {
  /** In ascending order. */
  readonly ordered: readonly DescField[];
  readonly byNumber: ReadonlyMap<number, DescField>;
  /** A field's own name takes precedence over the JSON name of another, because reads use it. */
  readonly byName: ReadonlyMap<string, DescField>;
  readonly required: readonly DescField[];
}

const indexes = new WeakMap<DescMessage, FieldIndex>();

export function indexOf(type: DescMessage): FieldIndex {
  let index = indexes.get(type);
  if (index === undefined) {
    const fields = type.fields.toSorted((a, b) => a.number - b.number);
    index = {
      ordered: fields,
      byNumber: new Map(fields.map((field) => [field.number, field])),
      byName: new Map([
        ...fields.map((field) => [field.jsonName, field] as const),
        ...fields.map((field) => [field.name, field] as const),
      ]),
      required: fields.filter(({ presence }) => presence === Presence.LEGACY_REQUIRED),
    };
    indexes.set(type, index);
  }
  return index;
}

export class Fields {
  readonly type: DescMessage;
  readonly entries = new Map<Field, Entry[]>();
  /** Encoded fields, with their tags, that the type does not define. */
  readonly unknown: Uint8Array[] = [];

  constructor(type: DescMessage) {
    this.type = type;
  }

  /** Appends to a list or map; replaces the value of any other field, and of the other members of its oneof. */
  add(field: Field, entry: Entry): void {
    const entries = isRepeated(field) ? this.entries.get(field) : undefined;
    if (entries !== undefined) return void entries.push(entry);
    if (field.oneof !== undefined) for (const other of field.oneof.fields) this.entries.delete(other);
    this.entries.set(field, [entry]);
  }

  /** The value of a singular field. */
  get(field: Field): Item | undefined {
    return this.entries.get(field)?.[0]?.item;
  }

  sorted(): readonly (readonly [Field, readonly Entry[]])[] {
    const entries = [...this.entries];
    const isSorted = entries.every((entry, at) => at === 0 || entries[at - 1]![0].number < entry[0].number);
    return isSorted ? entries : entries.toSorted(([a], [b]) => a.number - b.number);
  }

  /** A required field that is not set. */
  missing(): DescField | undefined {
    return indexOf(this.type).required.find((field) => !this.entries.has(field));
  }
}

export function isRepeated({ fieldKind }: Field): boolean {
  return fieldKind === "list" || fieldKind === "map";
}

/** Whether the field cannot tell its zero value from being absent. */
export function isImplicit(field: Field): boolean {
  return field.presence === Presence.IMPLICIT && !isRepeated(field);
}

/** Whether a valid message may lack the field. */
export function hasPresence(field: Field): boolean {
  return field.presence === Presence.EXPLICIT;
}

export function zeroOf(type: ItemType): Item {
  if (type.message !== undefined) return new Fields(type.message);
  switch (type.scalar) {
    case undefined:
      return type.enum!.values[0]!.number;
    case ScalarType.BOOL:
      return false;
    case ScalarType.STRING:
    case ScalarType.BYTES:
      return new Uint8Array();
    case ScalarType.INT64:
    case ScalarType.UINT64:
    case ScalarType.SINT64:
    case ScalarType.FIXED64:
    case ScalarType.SFIXED64:
      return 0n;
    default:
      return 0;
  }
}

/** Whether the enum can hold the number: an open enum holds any. */
export function holds({ open, values }: DescEnum, number: number): boolean {
  return open || values.some((value) => value.number === number);
}
