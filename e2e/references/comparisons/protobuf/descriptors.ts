/** Descriptors in a form that can be compared, made with Buf's library alone. */
import { create, createFileRegistry, fromBinary, type JsonValue, toJson } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";

type Descriptor = wkt.FileDescriptorProto;

const BUILT_IN = new Map(
  Object.values(wkt).flatMap((value) =>
    typeof value === "object" && "kind" in value && value.kind === "file" ? [[value.proto.name, value] as const] : [],
  ),
);

export function firstOfSet(base64: string): Descriptor {
  return fromBinary(wkt.FileDescriptorSetSchema, Buffer.from(base64, "base64")).file[0]!;
}

export function descriptorOf(base64: string): Descriptor {
  return fromBinary(wkt.FileDescriptorProtoSchema, Buffer.from(base64, "base64"));
}

/** Returns what turns a descriptor into JSON with its custom options. `files`: imports first. */
export function jsonConverter(files: readonly Descriptor[]): (file: Descriptor) => JsonValue {
  const root = create(wkt.FileDescriptorProtoSchema, { dependency: files.map(({ name }) => name).toReversed() });
  const registry = createFileRegistry(root, (name) => files.find((file) => file.name === name) ?? BUILT_IN.get(name));
  return (file) =>
    JSON.parse(
      JSON.stringify(toJson(wkt.FileDescriptorProtoSchema, file, { registry }), (name, value: JsonValue) =>
        // `rpc A (B) returns (C) {}` has empty options, and with a semicolon it has none.
        name === "options" && Object.keys(value!).length === 0 ? undefined : Object.is(value, -0) ? "-0" : value,
      ),
    ) as JsonValue;
}

/** Without the orders that normalization may change. Messages keep theirs, apart from map entries. */
export function unordered(original: Descriptor): Descriptor {
  const file = structuredClone(original);
  const byName = (a: { name: string }, b: { name: string }) => (a.name < b.name ? -1 : 1);
  const reserved = (owner: wkt.DescriptorProto | wkt.EnumDescriptorProto, gap: number) => {
    owner.reservedName.sort();
    const ranges: { start: number; end: number }[] = owner.reservedRange;
    ranges.sort((a, b) => a.start - b.start);
    for (let at = ranges.length - 1; at > 0; at--)
      if (ranges[at - 1]!.end + gap === ranges[at]!.start) ranges[at - 1]!.end = ranges.splice(at, 1)[0]!.end;
  };
  const scope = (owner: Descriptor | wkt.DescriptorProto, messages: wkt.DescriptorProto[]) => {
    owner.extension.sort(byName);
    for (const type of owner.enumType.sort(byName)) {
      type.value = [type.value[0]!, ...type.value.slice(1).toSorted((a, b) => a.number - b.number)];
      reserved(type, 1);
    }
    const fields = [...owner.extension, ...("field" in owner ? owner.field : [])];
    const isInline = ({ name, options }: wkt.DescriptorProto) =>
      options?.mapEntry === true ||
      fields.some((field) => field.type === wkt.FieldDescriptorProto_Type.GROUP && field.name === name.toLowerCase());
    const inline = messages.filter(isInline).toSorted(byName);
    messages.splice(0, Infinity, ...messages.filter((message) => !isInline(message)), ...inline);
    for (const message of messages) {
      const names = message.oneofDecl.map(({ name }) => name);
      message.oneofDecl.sort(byName);
      for (const field of message.field.sort(byName))
        if (Object.hasOwn(field, "oneofIndex"))
          field.oneofIndex = message.oneofDecl.findIndex(({ name }) => name === names[field.oneofIndex]);
      message.extensionRange.sort((a, b) => a.start - b.start);
      reserved(message, 0);
      scope(message, message.nestedType);
    }
  };
  scope(file, file.messageType);
  file.dependency.sort();
  const moved = (list: readonly number[]) =>
    list.map((at) => file.dependency.indexOf(original.dependency[at]!)).toSorted((a, b) => a - b);
  return Object.assign(file, {
    publicDependency: moved(file.publicDependency),
    weakDependency: moved(file.weakDependency),
  });
}
