/** The grammar of messages, fields and enums. */
import { create, type Message } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProto_ExtensionRangeSchema,
  DescriptorProto_ReservedRangeSchema,
  DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProto,
  EnumDescriptorProto_EnumReservedRangeSchema,
  EnumDescriptorProtoSchema,
  EnumValueDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  type FieldDescriptorProto,
  FieldDescriptorProtoSchema,
  OneofDescriptorProtoSchema,
  SymbolVisibility,
} from "@bufbuild/protobuf/wkt";
import { camelCase, FIELD_MAX, INT32_MAX, mapEntryName, SCALARS } from "../descriptors.ts";
import { readDefault } from "./literals.ts";
import { type Option, optionName, OptionReader, valueCursor } from "./option-reader.ts";
import { ProtoError } from "./tokens.ts";

const PROTOC_DEPTH_MAX = 31;
const DEPTH_MAX = 61;
const LABELS: ReadonlyMap<string, Label> = new Map([
  ["optional", Label.OPTIONAL],
  ["required", Label.REQUIRED],
  ["repeated", Label.REPEATED],
]);
/** Stands for `max` until the options of the message are known. */
const UNKNOWN_MAX = -2;

/** The declarations of a file or message. */
interface Scope {
  readonly messages: DescriptorProto[];
  readonly enums: EnumDescriptorProto[];
  readonly extensions: FieldDescriptorProto[];
}

export class MessageReader extends OptionReader {
  /** By the descriptor that they belong to. */
  readonly options = new Map<Message, Option[]>();
  edition = Edition.EDITION_PROTO2;
  #depth = 0;

  addOptions(owner: Message, options: readonly Option[]): void {
    if (options.length === 0) return;
    const all = this.options.get(owner) ?? [];
    for (const option of options) all.push(option);
    this.options.set(owner, all);
  }

  /** Reads `{ ... }`; `statement` reads whatever is neither empty nor an option. */
  block(owner: Message, statement: () => void): void {
    this.expect("{");
    while (!this.take("}")) {
      if (this.take(";")) continue;
      if (!this.is("=", 1) && this.take("option")) this.addOptions(owner, [this.optionStatement()]);
      else statement();
    }
  }

  /** Reads a message, enum or extend block, if one starts here. */
  declaration(scope: Scope): boolean {
    const hasVisibility =
      (this.is("export") || this.is("local")) && (this.is("message", 1) || this.is("enum", 1)) && this.is("{", 3);
    const visibility = !hasVisibility
      ? undefined
      : this.word() === "export"
        ? SymbolVisibility.VISIBILITY_EXPORT
        : SymbolVisibility.VISIBILITY_LOCAL;
    if (hasVisibility && this.edition < Edition.EDITION_2024) throw this.error("export and local need edition 2024");
    const head = () => ({ name: this.word(), ...(visibility && { visibility }) });
    if (this.#takeKeyword("message")) scope.messages.push(this.#message(create(DescriptorProtoSchema, head())));
    else if (this.#takeKeyword("enum")) scope.enums.push(this.#enum(create(EnumDescriptorProtoSchema, head())));
    else if (this.take("extend")) this.#extend(scope);
    else return false;
    return true;
  }

  /** Stored schemas may have a field whose type is named like the keyword. */
  #takeKeyword(keyword: string): boolean {
    if (!this.is(keyword)) return false;
    if (!this.is("=", 2) && !this.is(".", 1)) return this.take(keyword);
    this.report(`${keyword} is a keyword here; use the full name of the type, starting with a dot`);
    return false;
  }

  #message(message: DescriptorProto): DescriptorProto {
    if (++this.#depth > DEPTH_MAX) throw this.error(`messages are nested more than ${PROTOC_DEPTH_MAX} deep`);
    if (this.#depth > PROTOC_DEPTH_MAX) this.report(`messages are nested more than ${PROTOC_DEPTH_MAX} deep`);
    const scope = { messages: message.nestedType, enums: message.enumType, extensions: message.extension };
    this.block(message, () => {
      if (this.declaration(scope)) return;
      if (this.take("extensions")) {
        const ranges = this.#ranges(0, UNKNOWN_MAX);
        const options = this.bracketOptions();
        for (const [start, last] of ranges) {
          const range = create(DescriptorProto_ExtensionRangeSchema, { start, end: last + 1 });
          message.extensionRange.push(range);
          this.addOptions(range, options);
        }
        this.expect(";");
      } else if (this.take("reserved"))
        for (const [start, last] of this.#reserved(message.reservedName, 0, UNKNOWN_MAX))
          message.reservedRange.push(create(DescriptorProto_ReservedRangeSchema, { start, end: last + 1 }));
      else if (this.#takeKeyword("oneof")) this.#oneof(message, scope);
      else message.field.push(this.#field(scope, "message"));
    });
    const isSet = this.options
      .get(message)
      ?.some((option) => optionName(option) === "message_set_wire_format" && option.value[0]!.value === "true");
    for (const range of [...message.extensionRange, ...message.reservedRange]) {
      if (range.end === UNKNOWN_MAX + 1) range.end = isSet === true ? INT32_MAX : FIELD_MAX + 1;
      if (range.end > INT32_MAX) throw this.error(`a range of ${message.name} ends above ${INT32_MAX - 1}`);
    }
    addSyntheticOneofs(message);
    this.#depth--;
    return message;
  }

  #oneof(message: DescriptorProto, scope: Scope): void {
    const oneof = create(OneofDescriptorProtoSchema, { name: this.word() });
    const oneofIndex = message.oneofDecl.push(oneof) - 1;
    const before = message.field.length;
    this.#fieldBlock(() => {
      if (this.take("option")) this.addOptions(oneof, [this.optionStatement()]);
      else message.field.push(Object.assign(this.#field(scope, "oneof"), { oneofIndex }));
    });
    if (message.field.length === before) this.report(`oneof ${oneof.name} has no fields`);
  }

  #extend(scope: Scope): void {
    const extendee = this.typeName();
    this.#fieldBlock(() => scope.extensions.push(Object.assign(this.#field(scope, "extend"), { extendee })));
  }

  #fieldBlock(statement: () => void): void {
    this.expect("{");
    if (this.is("}")) this.report("expected a field");
    while (!this.take("}"))
      if (this.take(";")) this.report('expected a field, found ";"');
      else statement();
  }

  #field(scope: Scope, parent: "message" | "oneof" | "extend"): FieldDescriptorProto {
    const label = this.next.kind === "word" && LABELS.has(this.next.value) ? this.word() : null;
    const field = create(FieldDescriptorProtoSchema, { label: LABELS.get(label ?? "optional")! });
    const isProto2 = this.edition === Edition.EDITION_PROTO2;
    if (this.is("map") && this.is("<", 1)) {
      if (parent === "extend") throw this.error("an extension cannot be a map");
      if (label !== null || parent === "oneof") this.report("a map cannot have a label or be in a oneof");
      return this.#map(scope, field);
    }
    if (parent === "oneof") {
      if (label !== null) this.report(`a field in a oneof cannot be ${label}`);
    } else if (label === null) {
      if (isProto2) this.report('a proto2 field needs "optional", "required" or "repeated"');
    } else if (label === "optional" && this.edition === Edition.EDITION_PROTO3) field.proto3Optional = true;
    else if (label !== "repeated" && !isProto2) this.report(`the label ${label} is not allowed in this syntax`);
    if (this.is("group") && !this.is(".", 1)) return this.#group(scope, field);
    this.#type(field);
    this.#nameAndOptions(field);
    this.expect(";");
    return field;
  }

  #type(field: FieldDescriptorProto): void {
    const name = this.typeName();
    const scalar = SCALARS.get(name);
    if (scalar === undefined) field.typeName = name;
    else field.type = scalar;
    const first = name.split(".", 1)[0]!;
    if (scalar === undefined && (SCALARS.has(first) || first === "group"))
      this.report(`${first} is a keyword here; use the full name of the type, starting with a dot`);
  }

  #group(scope: Scope, field: FieldDescriptorProto): FieldDescriptorProto {
    if (this.edition !== Edition.EDITION_PROTO2) throw this.error("groups exist only in proto2; use a message");
    this.at++;
    field.type = Type.GROUP;
    field.typeName = this.next.value;
    this.#nameAndOptions(field);
    if (!/^[A-Z]/.test(field.typeName)) throw this.error(`group ${field.typeName} must start with a capital letter`);
    scope.messages.push(this.#message(create(DescriptorProtoSchema, { name: field.typeName })));
    return field;
  }

  #map(scope: Scope, field: FieldDescriptorProto): FieldDescriptorProto {
    const [key, value] = ["key", "value"].map((name, at) =>
      create(FieldDescriptorProtoSchema, { name, number: at + 1, label: Label.OPTIONAL, jsonName: name }),
    ) as [FieldDescriptorProto, FieldDescriptorProto];
    this.at += 2;
    this.#type(key);
    if (key.typeName !== "" || [Type.FLOAT, Type.DOUBLE, Type.BYTES].includes(key.type))
      throw this.error("a map key must be a string, an integer or a bool");
    this.expect(",");
    this.#type(value);
    this.expect(">");
    field.label = Label.REPEATED;
    field.typeName = mapEntryName(this.next.value);
    this.#nameAndOptions(field);
    this.expect(";");
    const features = (this.options.get(field) ?? []).filter(({ name }) => name[0]!.namePart === "features");
    for (const member of [key, value]) this.addOptions(member, features);
    scope.messages.push(
      create(DescriptorProtoSchema, { name: field.typeName, field: [key, value], options: { mapEntry: true } }),
    );
    return field;
  }

  /** `name = 1 [options]` */
  #nameAndOptions(field: FieldDescriptorProto): void {
    field.name = field.type === Type.GROUP ? this.word().toLowerCase() : this.word();
    this.expect("=");
    field.number = this.integer(1, INT32_MAX);
    field.jsonName = camelCase(field.name);
    const seen = new Set<string>();
    for (const option of this.bracketOptions()) {
      const name = optionName(option);
      if (name !== "default" && name !== "json_name") {
        this.addOptions(field, [option]);
        continue;
      }
      if (seen.has(name)) this.report(`${name} is set twice`);
      seen.add(name);
      try {
        if (name === "json_name") field.jsonName = valueCursor(option).bytes().toString();
        else field.defaultValue = readDefault(valueCursor(option), field.typeName === "" ? field.type : undefined);
      } catch (error) {
        if (!(error instanceof ProtoError)) throw error;
        this.report(`invalid ${name} of ${field.name}: ${error.message.replace(/^line \d+: /, "")}`);
      }
    }
  }

  #enum(type: EnumDescriptorProto): EnumDescriptorProto {
    this.block(type, () => {
      if (!this.is("=", 1) && this.take("reserved")) {
        for (const [start, end] of this.#reserved(type.reservedName, -INT32_MAX - 1, INT32_MAX))
          type.reservedRange.push(create(EnumDescriptorProto_EnumReservedRangeSchema, { start, end }));
        return;
      }
      const value = create(EnumValueDescriptorProtoSchema, { name: this.word() });
      if (value.name === "option" || value.name === "reserved") this.report(`${value.name} is a keyword here`);
      this.expect("=");
      value.number = this.integer(-INT32_MAX - 1, INT32_MAX);
      this.addOptions(value, this.bracketOptions());
      this.expect(";");
      type.value.push(value);
    });
    if (type.value.length === 0) throw this.error(`enum ${type.name} has no values`);
    return type;
  }

  /** Adds reserved names to `names`, and returns reserved ranges. */
  #reserved(names: string[], min: number, max: number): readonly (readonly [start: number, last: number])[] {
    const hasNames = this.next.kind === "string" || this.next.kind === "word";
    const ranges = hasNames ? [] : this.#ranges(min, max);
    if (hasNames)
      do {
        const isQuoted = this.next.kind === "string";
        if (isQuoted === this.edition >= Edition.EDITION_2023)
          this.report("reserved names are quoted in proto2 and proto3, and unquoted in editions");
        names.push(isQuoted ? this.string() : this.word());
      } while (this.take(","));
    this.expect(";");
    return ranges;
  }

  #ranges(min: number, max: number): readonly (readonly [start: number, last: number])[] {
    const ranges: (readonly [number, number])[] = [];
    do {
      if (min === 0 && this.is("-")) this.report("field numbers must be positive");
      const start = this.integer(-INT32_MAX - 1, INT32_MAX);
      const isRange = this.take("to");
      if (min === 0 && this.is("-")) this.report("field numbers must be positive");
      ranges.push([start, !isRange ? start : this.take("max") ? max : this.integer(-INT32_MAX - 1, INT32_MAX)]);
    } while (this.take(","));
    return ranges;
  }
}

/** In a descriptor, a proto3 `optional` field is the only member of a oneof. */
function addSyntheticOneofs(message: DescriptorProto): void {
  const names = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
  for (const field of message.field) {
    if (!field.proto3Optional) continue;
    let name = field.name.startsWith("_") ? field.name : `_${field.name}`;
    while (names.has(name)) name = `X${name}`;
    names.add(name);
    field.oneofIndex = message.oneofDecl.push(create(OneofDescriptorProtoSchema, { name })) - 1;
  }
}
