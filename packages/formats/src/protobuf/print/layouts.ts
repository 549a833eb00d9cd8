/** Rearrangements of a descriptor that change neither its wire format nor its JSON. Each returns a copy. */
import { clearField, clone } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  FieldDescriptorProto_Type as Type,
  FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { compareText } from "@vitrine/core";
import { allMessages, allScopes, isMapEntry, oneofOf } from "../descriptors.ts";

const byNumber = (a: { number: number }, b: { number: number }) => a.number - b.number;
const byStart = (a: { start: number }, b: { start: number }) => a.start - b.start;

/** SR54. Messages keep their order, because records refer to them by position. */
export function sorted(original: FileDescriptorProto): FileDescriptorProto {
  const file = clone(FileDescriptorProtoSchema, original);
  file.dependency.sort();
  file.optionDependency.sort();
  const moved = (at: number) => file.dependency.indexOf(original.dependency[at]!);
  file.publicDependency = file.publicDependency.map(moved);
  file.weakDependency = file.weakDependency.map(moved);
  for (const [, scope] of allScopes(file)) {
    if (!hasGroups(scope)) scope.extension.sort((a, b) => compareText(a.extendee, b.extendee) || byNumber(a, b));
    scope.enumType.sort((a, b) => compareText(a.name, b.name));
    for (const type of scope.enumType) {
      // The first value is the default, and the first of several aliases is the name in JSON.
      type.value = [type.value[0]!, ...type.value.slice(1).toSorted(byNumber)];
      type.reservedRange = merged(type.reservedRange, 1);
      type.reservedName.sort();
    }
    if (!("field" in scope)) continue;
    if (!hasGroups(scope)) {
      scope.field.sort(byNumber);
      oneofsLast(scope);
    }
    scope.reservedRange = merged(scope.reservedRange, 0);
    scope.reservedName.sort();
    scope.extensionRange.sort(byStart);
  }
  return file;
}

/** A group is a field and a message, so moving it would change message indexes. */
function hasGroups(scope: FileDescriptorProto | DescriptorProto): boolean {
  return [...scope.extension, ...("field" in scope ? scope.field : [])].some(({ type }) => type === Type.GROUP);
}

/** `gap`: 1 where a range includes its end. */
function merged<Range extends { start: number; end: number }>(ranges: readonly Range[], gap: 0 | 1): Range[] {
  const result: Range[] = [];
  for (const range of ranges.toSorted(byStart)) {
    const last = result.at(-1);
    if (last !== undefined && last.end + gap === range.start) last.end = range.end;
    else result.push(range);
  }
  return result;
}

function oneofsLast(message: DescriptorProto): void {
  const groups = Map.groupBy(message.field, oneofOf);
  const plain = groups.get(null) ?? [];
  groups.delete(null);
  message.field = [plain, ...groups.values()].flat();
}

/** With map entries before or after all other nested messages. */
export function withMapEntries(original: FileDescriptorProto, position: "first" | "last"): FileDescriptorProto {
  const file = clone(FileDescriptorProtoSchema, original);
  const sign = position === "first" ? -1 : 1;
  for (const [, message] of allMessages(file))
    if (!hasGroups(message)) message.nestedType.sort((a, b) => sign * (Number(isMapEntry(a)) - Number(isMapEntry(b))));
  return file;
}

/** A file as earlier releases stored it: with oneofs, maps and extensions moved, and without a few details. */
export function formerLayout(original: FileDescriptorProto): FileDescriptorProto {
  const file = withMapEntries(original, "first");
  file.weakDependency = [];
  for (const [, scope] of allScopes(file)) {
    scope.extension = [...Map.groupBy(scope.extension, ({ extendee }) => extendee).values()].flat();
    for (const field of [...scope.extension, ...("field" in scope ? scope.field : [])])
      if (field.defaultValue === "") clearField(field, FieldDescriptorProtoSchema.field.defaultValue);
    if (!("field" in scope)) continue;
    oneofsLast(scope);
    for (const range of scope.extensionRange) delete range.options;
  }
  return file;
}

/** Equal for two files in which each message has the same message indexes. */
export function messagePositions(file: FileDescriptorProto): string {
  return Array.from(allMessages(file))
    .flatMap(([name, { nestedType }]) =>
      nestedType.flatMap((nested, at) => (isMapEntry(nested) ? [] : [`${name}.${nested.name}=${at}`])),
    )
    .join();
}
