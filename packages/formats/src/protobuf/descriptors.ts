/** Constants and descriptor functions that the parser, the compiler and the printer share. */
import { isFieldSet } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProtoSchema,
  FieldDescriptorProto_Type as Type,
  type FileDescriptorProto,
} from "@bufbuild/protobuf/wkt";

export const FIELD_MAX = 536_870_911;
export const INT32_MAX = 2 ** 31 - 1;

export const SCALARS: ReadonlyMap<string, Type> = new Map([
  ["double", Type.DOUBLE],
  ["float", Type.FLOAT],
  ["int64", Type.INT64],
  ["uint64", Type.UINT64],
  ["int32", Type.INT32],
  ["fixed64", Type.FIXED64],
  ["fixed32", Type.FIXED32],
  ["bool", Type.BOOL],
  ["string", Type.STRING],
  ["bytes", Type.BYTES],
  ["uint32", Type.UINT32],
  ["sfixed32", Type.SFIXED32],
  ["sfixed64", Type.SFIXED64],
  ["sint32", Type.SINT32],
  ["sint64", Type.SINT64],
]);

export const SCALAR_NAMES: ReadonlyMap<number, string> = new Map(Array.from(SCALARS, ([name, type]) => [type, name]));

export type IntegerRange = readonly [min: bigint, max: bigint];

const rangeOf = (range: IntegerRange, ...types: readonly Type[]) => types.map((type) => [type, range] as const);

/** Keyed by field type; `ScalarType` uses the same numbers. */
export const INTEGER_RANGES: ReadonlyMap<number, IntegerRange> = new Map([
  ...rangeOf([-(2n ** 31n), 2n ** 31n - 1n], Type.INT32, Type.SINT32, Type.SFIXED32),
  ...rangeOf([0n, 2n ** 32n - 1n], Type.UINT32, Type.FIXED32),
  ...rangeOf([-(2n ** 63n), 2n ** 63n - 1n], Type.INT64, Type.SINT64, Type.SFIXED64),
  ...rangeOf([0n, 2n ** 64n - 1n], Type.UINT64, Type.FIXED64),
]);

export function is64Bit([, max]: IntegerRange): boolean {
  return max >= 2n ** 32n;
}

/** The default JSON name: `order_id` becomes `orderId`. */
export function camelCase(name: string): string {
  return name.replaceAll(/_+(.?)/g, (_whole, letter: string) => letter.toUpperCase());
}

export function mapEntryName(fieldName: string): string {
  return `${camelCase(`_${fieldName}`)}Entry`;
}

export function isMapEntry(message: DescriptorProto): boolean {
  return message.options?.mapEntry === true;
}

/** Full names start with a dot; this is the prefix of a file's top-level names. */
export function scopeOf({ package: name }: FileDescriptorProto): string {
  return name === "" ? "" : `.${name}`;
}

export function hasDefault(field: FieldDescriptorProto): boolean {
  return isFieldSet(field, FieldDescriptorProtoSchema.field.defaultValue);
}

/** The index of the declared oneof; null also for the synthetic oneof of a proto3 `optional` field. */
export function oneofOf(field: FieldDescriptorProto): number | null {
  const isInOne = isFieldSet(field, FieldDescriptorProtoSchema.field.oneofIndex) && !field.proto3Optional;
  return isInOne ? field.oneofIndex : null;
}

/** Every message with its full name, outer ones first. */
export function* allMessages(file: FileDescriptorProto): Iterable<readonly [name: string, message: DescriptorProto]> {
  function* below(scope: string, messages: readonly DescriptorProto[]): ReturnType<typeof allMessages> {
    for (const message of messages) {
      yield [`${scope}.${message.name}`, message];
      yield* below(`${scope}.${message.name}`, message.nestedType);
    }
  }
  yield* below(scopeOf(file), file.messageType);
}

/** The file and each of its messages: the scopes that can declare enums and extensions. */
export function allScopes(
  file: FileDescriptorProto,
): readonly (readonly [name: string, scope: FileDescriptorProto | DescriptorProto])[] {
  return [[scopeOf(file), file], ...allMessages(file)];
}
