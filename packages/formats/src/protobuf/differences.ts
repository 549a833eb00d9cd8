/**
 * Checks whether messages written with one schema can be read with another. The wire format uses field numbers, not
 * names.
 */
import { type DescField, type DescFile, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";
import type { Difference } from "../schema.ts";

/** Types with the same encoding are compatible. */
const ENCODINGS: ReadonlyMap<ScalarType, string> = new Map([
  [ScalarType.INT32, "a varint"],
  [ScalarType.INT64, "a varint"],
  [ScalarType.UINT32, "a varint"],
  [ScalarType.UINT64, "a varint"],
  [ScalarType.BOOL, "a varint"],
  [ScalarType.SINT32, "a zigzag varint"],
  [ScalarType.SINT64, "a zigzag varint"],
  [ScalarType.FIXED32, "a fixed 32-bit integer"],
  [ScalarType.SFIXED32, "a fixed 32-bit integer"],
  [ScalarType.FIXED64, "a fixed 64-bit integer"],
  [ScalarType.SFIXED64, "a fixed 64-bit integer"],
  [ScalarType.FLOAT, "a float"],
  [ScalarType.DOUBLE, "a double"],
  [ScalarType.STRING, "a string or bytes"],
  [ScalarType.BYTES, "a string or bytes"],
]);

export function protobufDifferences(reader: DescFile, writer: DescFile): readonly Difference[] {
  const packages = [reader.proto.package, writer.proto.package];
  if (packages[0] !== packages[1])
    return [
      {
        rule: "PACKAGE_CHANGED",
        path: "",
        detail: `the reader's package is ${packages[0] || "none"}, but the writer's is ${packages[1] || "none"}`,
      },
    ];
  return new Comparison().scopes(reader.messages, writer.messages);
}

class Comparison {
  readonly #seen = new Map<DescMessage, Set<DescMessage>>();

  scopes(reader: readonly DescMessage[], writer: readonly DescMessage[]): readonly Difference[] {
    return writer.flatMap((written) => {
      const read = reader.find(({ name }) => name === written.name);
      if (read !== undefined) return this.messages(read, written);
      return [
        {
          rule: "MESSAGE_REMOVED",
          path: `/${written.typeName}`,
          detail: `the reader lacks the writer's message ${written.name}`,
        },
      ];
    });
  }

  messages(reader: DescMessage, writer: DescMessage): readonly Difference[] {
    const seen = this.#seen.get(reader) ?? new Set<DescMessage>();
    if (seen.has(writer)) return [];
    this.#seen.set(reader, seen.add(writer));
    const written = new Map(writer.fields.map((field) => [field.number, field]));
    const read = new Map(reader.fields.map((field) => [field.number, field]));
    const found: Difference[] = [];
    for (const field of writer.fields) {
      const other = read.get(field.number);
      if (other === undefined) found.push(...removed(reader, field));
      else found.push(...this.#fields(other, field));
    }
    for (const field of reader.fields)
      if (!written.has(field.number) && isRequired(field))
        found.push(
          fieldDifference(
            field,
            "REQUIRED_FIELD_ADDED",
            `the reader requires ${field.name}, but the writer does not have that field`,
          ),
        );
    return [...found, ...oneofs(reader, written), ...this.scopes(reader.nestedMessages, writer.nestedMessages)];
  }

  #fields(reader: DescField, writer: DescField): readonly Difference[] {
    const [read, written] = [kindOf(reader), kindOf(writer)];
    const differ = (rule: string) => [
      fieldDifference(
        reader,
        rule,
        `the reader expects ${read} for field number ${reader.number}, but the writer has ${written}`,
      ),
    ];
    if ((reader.fieldKind === "map") !== (writer.fieldKind === "map")) return differ("FIELD_KIND_CHANGED");
    if (
      reader.fieldKind === "map" &&
      writer.fieldKind === "map" &&
      ENCODINGS.get(reader.mapKey) !== ENCODINGS.get(writer.mapKey)
    )
      return differ("FIELD_SCALAR_KIND_CHANGED");
    if (reader.message && writer.message) {
      if (nameInPackage(reader.message) !== nameInPackage(writer.message)) return differ("FIELD_NAMED_TYPE_CHANGED");
      // An imported message may have changed too, and only its fields lead to it.
      return this.messages(reader.message, writer.message);
    }
    if (reader.message || writer.message) return differ("FIELD_KIND_CHANGED");
    if (encodingOf(reader) !== encodingOf(writer)) return differ("FIELD_SCALAR_KIND_CHANGED");
    return labels(reader, writer);
  }
}

/** An enum is encoded as an int32. */
function encodingOf({ enum: listed, scalar }: DescField): string | undefined {
  return listed ? ENCODINGS.get(ScalarType.INT32) : scalar && ENCODINGS.get(scalar);
}

/** The package of an imported file may change. */
function nameInPackage({ typeName, file }: DescMessage): string {
  const { package: of } = file.proto;
  return of === "" ? typeName : typeName.slice(of.length + 1);
}

/**
 * Strings and bytes may change between singular and repeated, since the last value wins. Numbers may not: they are
 * packed.
 */
function labels(reader: DescField, writer: DescField): readonly Difference[] {
  const isText = reader.scalar === ScalarType.STRING || reader.scalar === ScalarType.BYTES;
  if ((reader.fieldKind === "list") === (writer.fieldKind === "list") || isText) return [];
  const [read, written] = reader.fieldKind === "list" ? ["repeated", "singular"] : ["singular", "repeated"];
  return [
    fieldDifference(
      reader,
      "FIELD_NUMERIC_LABEL_CHANGED",
      `the reader's field ${reader.name} is ${read}, but the writer's is ${written}`,
    ),
  ];
}

function removed(reader: DescMessage, field: DescField): readonly Difference[] {
  if (isRequired(field))
    return [
      fieldDifference(field, "REQUIRED_FIELD_REMOVED", `the reader lacks the writer's required field ${field.name}`),
    ];
  const { oneof } = field;
  if (oneof === undefined) return [];
  // A oneof may be renamed, so it is also recognized by its fields.
  const isKept = reader.oneofs.some(
    ({ name, fields }) =>
      name === oneof.name || fields.some((kept) => oneof.fields.some(({ number }) => number === kept.number)),
  );
  if (!isKept) return [];
  return [
    fieldDifference(
      field,
      "ONEOF_FIELD_REMOVED",
      `the reader lacks the field ${field.name} of the oneof ${oneof.name}, and would read the oneof as unset`,
    ),
  ];
}

/** Reports fields that share a oneof in the reader, but that the writer can set together. */
function oneofs(reader: DescMessage, written: ReadonlyMap<number, DescField>): readonly Difference[] {
  return reader.oneofs.flatMap((oneof) => {
    const before = oneof.fields.flatMap(({ number }) => written.get(number) ?? []);
    const apart = new Set(before.map((field) => field.oneof ?? field));
    if (apart.size < 2) return [];
    const alone = before.filter((field) => field.oneof === undefined);
    const rule = alone.length > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF";
    const names = before.map(({ name }) => name).join(" and ");
    return [
      fieldDifference(
        oneof.fields[0]!,
        rule,
        `the reader keeps only one field of the oneof ${oneof.name}, but the writer may set ${names} together`,
      ),
    ];
  });
}

function isRequired(field: DescField): boolean {
  return field.presence === Presence.LEGACY_REQUIRED;
}

function kindOf(field: DescField): string {
  const of = field.message?.typeName ?? field.enum?.typeName ?? ScalarType[field.scalar ?? 0]?.toLowerCase() ?? "?";
  return field.fieldKind === "map" ? `a map of ${of}` : field.fieldKind === "list" ? `repeated ${of}` : of;
}

function fieldDifference(field: DescField, rule: string, detail: string): Difference {
  return { rule, path: `/${field.parent.typeName}/${field.name}`, detail };
}
