/** The rules that protoc checks once names are resolved (SR53). */
import { type DescEnum, type DescFile, type DescMessage, isFieldSet } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import {
  type DescriptorProto,
  Edition,
  EnumOptionsSchema,
  FeatureSet_JsonFormat as JsonFormat,
  FieldDescriptorProto_Label as Label,
  FileOptions_OptimizeMode as OptimizeMode,
} from "@bufbuild/protobuf/wkt";
import { allMessages, camelCase, FIELD_MAX, INT32_MAX, isMapEntry, mapEntryName } from "../descriptors.ts";
import type { Report } from "../source/tokens.ts";
import { validateEditions } from "./validate-editions.ts";
import { validateField } from "./validate-field.ts";

/** Both ends are included. */
type Range = readonly [first: number, last: number, what: string];

export function validate(file: DescFile, report: Report): void {
  const extensionNumbers = new Set<string>();
  for (const type of nestedTypes(file)) {
    const reportHere: Report = (violation) => report(`${type.typeName}: ${violation}`);
    if (type.kind === "enum") validateEnum(type, reportHere);
    else if (type.kind === "message") {
      validateMessage(type, reportHere);
      for (const field of type.fields) validateField(field, (violation) => reportHere(`${field.name}: ${violation}`));
    } else if (type.kind === "extension") {
      validateField(type, reportHere);
      const key = `${type.number} of ${type.extendee.typeName}`;
      if (extensionNumbers.has(key)) reportHere(`extension number ${key} is used more than once`);
      extensionNumbers.add(key);
    }
  }
  const isLite = ({ proto }: DescFile) => proto.options?.optimizeFor === OptimizeMode.LITE_RUNTIME;
  if (!isLite(file) && file.dependencies.some(isLite))
    report("only a file with optimize_for = LITE_RUNTIME can import one with that option");
  if (isLite(file) && file.extensions.some(({ extendee }) => !isLite(extendee.file)))
    report("a file with optimize_for = LITE_RUNTIME can extend only messages of such files");
  validateMapEntries(file, report);
  validateEditions(file, report);
}

function validateMessage(message: DescMessage, report: Report): void {
  const { proto, fields, file } = message;
  const isMessageSet = proto.options?.messageSetWireFormat === true;
  const ranges = (list: readonly { start: number; end: number }[], what: string) =>
    list.map(({ start, end }): Range => [start, end - 1, `${what} ${start} to ${end - 1}`]);
  const extensionRanges = ranges(proto.extensionRange, "extension range");
  const all = [
    ...fields.map(({ number, name }): Range => [number, number, `field ${name} = ${number}`]),
    ...ranges(proto.reservedRange, "reserved range"),
    ...extensionRanges,
  ];
  for (const [first, , what] of all) if (first < 1) report(`${what} must start at 1 or above`);
  const max = isMessageSet ? INT32_MAX : FIELD_MAX;
  for (const [, last, what] of extensionRanges) if (last > max) report(`${what} must end at ${max} or below`);
  checkOverlaps(all, report);
  checkReservedNames(proto.reservedName, fields, report);
  if (file.edition === Edition.EDITION_PROTO3 && (extensionRanges.length > 0 || isMessageSet))
    report("proto3 has no extension ranges or message sets");
  if (isMessageSet && fields.length > 0) report("a message set can have only extensions");
  if (proto.options?.deprecatedLegacyJsonFieldConflicts !== true) checkJsonNames(message, report);
}

function checkJsonNames(message: DescMessage, report: Report): void {
  const isStrict = hasStrictJson(message);
  for (const usesCustom of [false, true]) {
    const seen = new Map<string, { readonly name: string; readonly isCustom: boolean }>();
    for (const { name, jsonName } of message.fields) {
      const isCustom = usesCustom && jsonName !== camelCase(name);
      const key = isCustom ? jsonName : camelCase(name);
      if (isCustom && /^\[.*\]$/s.test(key)) report(`the JSON name ${key} looks like an extension`);
      const other = seen.get(key);
      if (other === undefined) seen.set(key, { name, isCustom });
      else if (isStrict || (isCustom && other.isCustom))
        report(`fields ${other.name} and ${name} have the same JSON name, ${key}`);
    }
  }
}

function hasStrictJson(type: DescMessage | DescEnum): boolean {
  const format = type.proto.options?.features?.jsonFormat;
  if (format) return format === JsonFormat.ALLOW;
  if (type.parent !== undefined) return hasStrictJson(type.parent);
  const { edition, proto } = type.file;
  return edition !== Edition.EDITION_PROTO2 && proto.options?.features?.jsonFormat !== JsonFormat.LEGACY_BEST_EFFORT;
}

function validateEnum(type: DescEnum, report: Report): void {
  const { proto, values } = type;
  if (type.open && values[0]!.number !== 0) report("the first value of an open enum must be 0");
  const byNumber = new Map(values.map((value) => [value.number, value]));
  const hasAliases = byNumber.size < values.length;
  if (hasAliases && proto.options?.allowAlias !== true)
    report("two values have the same number; set option allow_alias = true if that is intended");
  if (!hasAliases && proto.options !== undefined && isFieldSet(proto.options, EnumOptionsSchema.field.allowAlias))
    report("option allow_alias has no effect; remove it");
  checkOverlaps(
    [
      ...Array.from(byNumber.values(), ({ number, name }): Range => [number, number, `value ${name} = ${number}`]),
      ...proto.reservedRange.map(({ start, end }): Range => [start, end, `reserved range ${start} to ${end}`]),
    ],
    report,
  );
  checkReservedNames(proto.reservedName, values, report);
  if (type.file.edition === Edition.EDITION_PROTO2 && proto.options?.deprecatedLegacyJsonFieldConflicts === true)
    return;
  const seen = new Map<string, (typeof values)[number]>();
  for (const value of values) {
    const key = camelCase(`_${withoutPrefix(value.name, type.name).toLowerCase()}`);
    const other = seen.get(key);
    if (other === undefined) seen.set(key, value);
    else if (other.number !== value.number)
      report(`${other.name} and ${value.name} are the same name once case and the enum's prefix are ignored`);
  }
}

/** `COLOUR_RED` of the enum `Colour` is `RED`, as code generators name it. */
function withoutPrefix(name: string, enumName: string): string {
  let at = 0;
  for (const letter of enumName.replaceAll("_", "").toLowerCase()) {
    while (name.charAt(at) === "_") at++;
    if (name.charAt(at++).toLowerCase() !== letter) return name;
  }
  return name.slice(at).replace(/^_+/, "") || name;
}

function checkOverlaps(ranges: readonly Range[], report: Report): void {
  let previous: Range | undefined;
  for (const range of ranges.toSorted(([a], [b]) => a - b)) {
    if (range[1] < range[0]) report(`${range[2]} ends before it starts`);
    else if (previous !== undefined && range[0] <= previous[1]) report(`${range[2]} conflicts with ${previous[2]}`);
    previous = range;
  }
}

function checkReservedNames(names: readonly string[], members: readonly { name: string }[], report: Report): void {
  const reserved = new Set(names);
  if (reserved.size < names.length) report("a name is reserved more than once");
  for (const { name } of members) if (reserved.has(name)) report(`the name ${name} is reserved`);
}

/** protoc rejects any entry message that is written out, but Confluent's Java serializer sends maps that way. */
function validateMapEntries(file: DescFile, report: Report): void {
  const messages = new Map(allMessages(file.proto));
  const used = new Set<DescriptorProto>();
  for (const [scope, message] of messages)
    for (const { name, label, typeName } of message.field) {
      const entry = messages.get(typeName);
      if (entry === undefined || !isMapEntry(entry)) continue;
      used.add(entry);
      if (label !== Label.REPEATED || typeName !== `${scope}.${mapEntryName(name)}`)
        report(`${scope.slice(1)}.${name}: ${entry.name} is the entry type of another map; use map<K, V>`);
    }
  for (const [name, message] of messages) {
    if (!isMapEntry(message)) continue;
    const shape = message.field.map((field) => `${field.name}=${field.number} ${field.label}`).join();
    const more = [message.nestedType, message.enumType, message.extension, message.extensionRange, message.oneofDecl];
    if (!used.has(message) || shape !== "key=1 1,value=2 1" || more.some(({ length }) => length > 0))
      report(`${name.slice(1)}: option map_entry is set on a message that is not a map entry; use map<K, V>`);
  }
}
