/** The rules that protoc checks for a field or extension. */
import { type DescExtension, isFieldSet, ScalarType } from "@bufbuild/protobuf";
import {
  Edition,
  ExtensionRangeOptions_VerificationState as Verification,
  ExtensionRangeOptionsSchema,
  FeatureSet_FieldPresence as Presence,
  FeatureSet_RepeatedFieldEncoding as Encoding,
  FieldDescriptorProto_Type as Type,
  FieldOptionsSchema,
} from "@bufbuild/protobuf/wkt";
import { camelCase, FIELD_MAX, hasDefault, INTEGER_RANGES, is64Bit, SCALAR_NAMES } from "../descriptors.ts";
import type { Report } from "../source/tokens.ts";
import { type Field, isImplicit, isRepeated } from "../values/fields.ts";

export function validateField(field: Field, report: Report): void {
  const { proto, number } = field;
  const { options } = proto;
  const { edition } = field.kind === "field" ? field.parent.file : field.file;
  if (field.kind === "field" && number > FIELD_MAX) report(`field numbers end at ${FIELD_MAX}`);
  if (number >= 19_000 && number <= 19_999) report("field numbers 19000 to 19999 are reserved for Protobuf itself");
  if (proto.jsonName.includes("\0")) report("json_name cannot contain a NUL character");
  if (hasDefault(proto)) {
    if (edition === Edition.EDITION_PROTO3) report("proto3 has no default values");
    if (isRepeated(field) || field.message !== undefined || isImplicit(field))
      report("repeated fields, messages and fields with implicit presence cannot have a default");
    if (field.enum?.values.some(({ name }) => name === proto.defaultValue) === false)
      report(`enum ${field.enum.typeName} has no value ${proto.defaultValue}`);
  }
  if (field.enum?.open === false && (edition === Edition.EDITION_PROTO3 || inheritsImplicitPresence(field)))
    report(`the closed enum ${field.enum.typeName} cannot be used in proto3 or with implicit presence`);
  if (field.fieldKind === "map" && field.enum !== undefined && field.enum.values[0]!.number !== 0)
    report("the first value of an enum in a map must be 0");
  if (options?.packed === true && !isPackable(field)) report("only repeated numbers, bools and enums can be packed");
  if ((options?.lazy === true || options?.unverifiedLazy === true) && !isLengthPrefixed(field))
    report("only message fields can be lazy");
  const range = INTEGER_RANGES.get(proto.type);
  if (options?.jstype && (range === undefined || !is64Bit(range))) report("jstype is only for 64-bit integers");
  if (edition >= Edition.EDITION_2023) validateFeatures(field, edition, report);
  if (field.kind === "extension") validateExtension(field, report);
}

/** A map's value inherits the presence of its file, like a singular field. */
function inheritsImplicitPresence(field: Field): boolean {
  if (field.fieldKind !== "map") return isImplicit(field);
  return field.parent.file.proto.options?.features?.fieldPresence === Presence.IMPLICIT;
}

function isPackable({ fieldKind, message, scalar }: Field): boolean {
  return fieldKind === "list" && message === undefined && scalar !== ScalarType.STRING && scalar !== ScalarType.BYTES;
}

function isLengthPrefixed(field: Field): boolean {
  return field.proto.type === Type.MESSAGE && !("delimitedEncoding" in field && field.delimitedEncoding);
}

function validateFeatures(field: Field, edition: Edition, report: Report): void {
  const { options } = field.proto;
  if (options === undefined) return;
  if (isFieldSet(options, FieldOptionsSchema.field.packed))
    report("editions use features.repeated_field_encoding instead of packed");
  if (edition >= Edition.EDITION_2024 && isFieldSet(options, FieldOptionsSchema.field.ctype))
    report("edition 2024 uses features.(pb.cpp).string_type instead of ctype");
  const { features } = options;
  if (features === undefined) return;
  if (features.fieldPresence) {
    if (field.oneof !== undefined || isRepeated(field) || field.kind === "extension")
      report("oneof members, repeated fields and extensions cannot set features.field_presence");
    if (field.message !== undefined && features.fieldPresence === Presence.IMPLICIT)
      report("a message field cannot have implicit presence");
  }
  if (features.repeatedFieldEncoding && !isRepeated(field))
    report("only repeated fields can set features.repeated_field_encoding");
  if (features.repeatedFieldEncoding === Encoding.PACKED && !isPackable(field))
    report("only repeated numbers, bools and enums can be packed");
  const hasString =
    field.scalar === ScalarType.STRING || (field.fieldKind === "map" && field.mapKey === ScalarType.STRING);
  if (features.utf8Validation && !hasString) report("only string fields can set features.utf8_validation");
  if (features.messageEncoding && (field.message === undefined || field.fieldKind === "map"))
    report("only message fields can set features.message_encoding");
}

function validateExtension(field: DescExtension, report: Report): void {
  const { extendee, number, proto } = field;
  const range = extendee.proto.extensionRange.find(({ start, end }) => number >= start && number < end);
  if (range === undefined) report(`${extendee.typeName} has no extension range with the number ${number}`);
  if (field.presence === Presence.LEGACY_REQUIRED) report("an extension cannot be required");
  if (proto.jsonName !== camelCase(field.name)) report("an extension cannot set json_name");
  if (field.file.edition === Edition.EDITION_PROTO3 && !/^google\.protobuf\.\w+Options$/.test(extendee.typeName))
    report("proto3 allows extensions only for custom options");
  if (extendee.proto.options?.messageSetWireFormat === true && (isRepeated(field) || !isLengthPrefixed(field)))
    report("an extension of a message set must be an optional message");
  const options = range?.options;
  if (options === undefined) return;
  const isVerified =
    isFieldSet(options, ExtensionRangeOptionsSchema.field.verification) &&
    options.verification === Verification.DECLARATION;
  if (options.declaration.length === 0 && !isVerified) return;
  const declared = options.declaration.find((declaration) => declaration.number === number);
  const matches =
    declared?.reserved === false &&
    declared.fullName === `.${field.typeName}` &&
    declared.type === (proto.typeName || SCALAR_NAMES.get(proto.type)) &&
    declared.repeated === isRepeated(field);
  if (!matches) report(`the extension does not match the declaration of number ${number} in ${extendee.typeName}`);
}
