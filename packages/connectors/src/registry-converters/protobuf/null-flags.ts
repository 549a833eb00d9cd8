/** Protobuf cannot distinguish a null list or map from an empty one, so a bool field beside it does (IO105). */
import { type DescField, type DescMessage, type ProtobufSchema, ScalarType } from "@vitrine/formats/codecs";

/** A parameter of `(confluent.field_meta)` on the flag, with the name of its list or map. Not Confluent's. */
export const NULL_OF = "connect.null.of";

export function isCollection({ fieldKind }: DescField): boolean {
  return fieldKind === "list" || fieldKind === "map";
}

/** The message's flags, by the name of the list or map that each describes. */
export function nullFlagsOf(registered: ProtobufSchema, message: DescMessage): ReadonlyMap<string, DescField> {
  const collections = new Set(message.fields.filter(isCollection).map(({ name }) => name));
  const flags = new Map<string, DescField>();
  for (const field of collections.size === 0 ? [] : message.fields) {
    const isBool = field.fieldKind === "scalar" && field.scalar === ScalarType.BOOL;
    const name = isBool ? registered.fieldParameters(field).get(NULL_OF) : undefined;
    if (name !== undefined && collections.has(name)) flags.set(name, field);
  }
  return flags;
}

/** A name for the flag of `collection` that is not among `taken`. */
export function nullFlagName(collection: string, taken: ReadonlySet<string>): string {
  let name = `${collection}_is_null`;
  for (let number = 2; taken.has(name); number++) name = `${collection}_is_null${number}`;
  return name;
}
