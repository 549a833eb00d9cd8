/** Protobuf as a format of the registry: a .proto file, or its descriptor in base64, as some clients send it. */
import { type DescField, type DescMessage, toBinary } from "@bufbuild/protobuf";
import { FieldOptionsSchema, type FileDescriptorProto, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { formatEditable } from "../json/stringify.ts";
import {
  type Difference,
  type EditableValue,
  type ParsedSchema,
  type ResolvedReference,
  type SchemaMatch,
  InvalidValue,
} from "../schema.ts";
import { rethrowIfOutOfSteps } from "../budget/bounded.ts";
import { compile, type CompiledFile, isDescriptor } from "./compile/compile.ts";
import { validate } from "./compile/validate.ts";
import { protobufDifferences } from "./differences.ts";
import { formerLayout, messagePositions, sorted, withMapEntries } from "./print/layouts.ts";
import { printProto } from "./print/print.ts";
import { ProtoError } from "./source/tokens.ts";
import { type Fields, indexOf, ValueError } from "./values/fields.ts";
import { fieldsFromJson } from "./values/from-json.ts";
import { readIndexes, writeIndexes } from "./values/message-indexes.ts";
import { fieldsToJson } from "./values/to-json.ts";
import { decodeFields, encodeFields } from "./values/wire.ts";

export class ProtobufSchema implements ParsedSchema {
  readonly type = "PROTOBUF";
  readonly name: string | null;
  readonly text: string;
  readonly violation: string | null;
  readonly #compiled: CompiledFile;
  readonly #proto: FileDescriptorProto;
  /** Its sender counts map entries in message indexes. */
  readonly #countsEntries: boolean;
  /** The text spells map entries out, because the position of a message depends on them. */
  readonly #spellsEntries: boolean;

  constructor(compiled: CompiledFile, violation: string | null, wasDescriptor: boolean) {
    const { proto, messages } = compiled.file;
    this.#compiled = compiled;
    this.#proto = proto;
    this.#countsEntries = wasDescriptor || compiled.spellsEntries;
    this.#spellsEntries =
      compiled.spellsEntries && messagePositions(proto) !== messagePositions(withMapEntries(proto, "last"));
    this.violation = violation;
    this.name = messages[0]?.typeName ?? null;
    this.text = printProto(proto, compiled, this.#spellsEntries);
  }

  normalized(): string {
    return printProto(this.#normal(), this.#compiled, this.#spellsEntries);
  }

  /** Ignores differences in spelling, including how earlier releases stored the schema (SR57). */
  matches(stored: ParsedSchema, { isNormal, isLookup }: SchemaMatch): boolean {
    if (!(stored instanceof ProtobufSchema)) return false;
    const own = isNormal ? this.#normal() : this.#proto;
    const hasSameIndexes =
      messagePositions(own) === messagePositions(stored.#proto) && (stored.#spellsEntries || !this.#spellsEntries);
    if (!hasSameIndexes && !isLookup) return false;
    const print = (file: FileDescriptorProto) => printProto(file, this.#compiled);
    const neutral = (file: FileDescriptorProto) => print(withMapEntries(isNormal ? sorted(file) : file, "first"));
    return [own, formerLayout(own)].map(neutral).includes(neutral(stored.#proto));
  }

  differencesFrom(writer: ParsedSchema): readonly Difference[] {
    return writer instanceof ProtobufSchema ? protobufDifferences(this.#compiled.file, writer.#compiled.file) : [];
  }

  /** `serialized`: the descriptor in base64. */
  formatted(format: string): string | null {
    return format === "serialized"
      ? Buffer.from(toBinary(FileDescriptorProtoSchema, this.#proto)).toString("base64")
      : null;
  }

  /** As the first message of the file. */
  encode(value: unknown): Uint8Array | InvalidValue {
    return this.encodeEdited(value, { message: null });
  }

  encodeEdited(value: unknown, { message: name }: Pick<EditableValue, "message">): Uint8Array | InvalidValue {
    const message = this.message(name);
    if (message === null) return new InvalidValue(`the schema has no message${name === null ? "" : ` ${name}`}`);
    return attempt(() =>
      Buffer.concat([writeIndexes(message), encodeFields(fieldsFromJson(message, value, this.#compiled.types))]),
    );
  }

  decode(bytes: Uint8Array): { readonly value: unknown; readonly name: string } | InvalidValue {
    const read = this.decodeMessage(bytes);
    return read instanceof InvalidValue ? read : { value: read.value, name: read.message.typeName };
  }

  /** By its full name; null: the first of the file. */
  message(name: string | null): DescMessage | null {
    const { file, types } = this.#compiled;
    const message = name === null ? file.messages[0] : types.getMessage(name);
    return message?.file === file ? message : null;
  }

  decodeForEdit(bytes: Uint8Array): EditableValue | InvalidValue {
    const read = this.decodeMessage(bytes);
    return read instanceof InvalidValue ? read : { text: formatEditable(read.value), message: read.message.typeName };
  }

  /** With the message type that the bytes name. */
  decodeMessage(bytes: Uint8Array): { readonly value: unknown; readonly message: DescMessage } | InvalidValue {
    return attempt(() => {
      const fields = this.#decodeFields(bytes);
      return { value: fieldsToJson(fields, { types: this.#compiled.types, isNative: false }), message: fields.type };
    });
  }

  /** As `encodeEdited`, for the values of `decodeNative`. Throws if the value does not fit. */
  encodeNative(value: unknown, message: DescMessage): Uint8Array {
    const fields = fieldsFromJson(message, value, this.#compiled.types, true);
    return Buffer.concat([writeIndexes(message), encodeFields(fields)]);
  }

  /** As `decodeMessage`, for applications, and with the fields that `reader` declares. Throws for invalid bytes. */
  decodeNative(bytes: Uint8Array, reader: ProtobufSchema): { readonly value: unknown; readonly message: DescMessage } {
    const { types } = reader.#compiled;
    let fields = this.#decodeFields(bytes);
    if (reader !== this) {
      const message = reader.message(fields.type.typeName);
      if (message === null) throw new ValueError(`the reader's schema has no message ${fields.type.typeName}`);
      fields = decodeFields(message, readIndexes(this.#compiled.file, bytes).payload, types);
    }
    return { value: fieldsToJson(fields, { types, isNative: true }), message: fields.type };
  }

  /** The `params` of the field's option `(confluent.field_meta)`. */
  fieldParameters({ proto: { options } }: DescField): ReadonlyMap<string, string> {
    const { types } = this.#compiled;
    const extension = types.getExtension("confluent.field_meta");
    if (options === undefined || extension?.message === undefined) return new Map();
    const meta = decodeFields(FieldOptionsSchema, toBinary(FieldOptionsSchema, options), types).get(extension);
    const params = indexOf(extension.message).byName.get("params");
    // Not through `fieldsToJson`: it may run out of steps, and callers cache what they build from this.
    const entries = params?.fieldKind === "map" ? (meta as Fields | undefined)?.entries.get(params) : undefined;
    const textOf = (item: unknown) => (item instanceof Uint8Array ? Buffer.from(item).toString() : "");
    return new Map(entries?.map(({ key, item }) => [textOf(key), textOf(item)]));
  }

  /** Clients disagree on whether message indexes count map entries, so both readings are tried (SR55). */
  #decodeFields(bytes: Uint8Array): Fields {
    const { types, payload } = readIndexes(this.#compiled.file, bytes);
    const decode = (type: DescMessage) => decodeFields(type, payload, this.#compiled.types);
    if (types[0] === undefined)
      throw new ValueError("the message indexes name a message that the schema does not have");
    if (types.length === 1) return decode(types[0]);
    const fitting = types.map((type) => attempt(() => decode(type)));
    return fitting.find((read): read is Fields => "unknown" in read && read.unknown.length === 0) ?? decode(types[0]);
  }

  /** In a text with `map<>`, map entries go last, so that clients agree on message indexes (SR54). */
  #normal(): FileDescriptorProto {
    return sorted(this.#countsEntries ? this.#proto : withMapEntries(this.#proto, "last"));
  }
}

/** The schema, or why it cannot be used. */
export function parseProtobufSchema(text: string, references: readonly ResolvedReference[]): ProtobufSchema | string {
  let violation: string | null = null;
  const report = (found: string) => void (violation ??= found);
  try {
    const wasDescriptor = isDescriptor(text);
    let compiled = compile(text, references, report);
    // A descriptor is stored as text, so it is the text that has to be valid.
    if (wasDescriptor) compiled = compile(printProto(compiled.file.proto, compiled), references, report);
    validate(compiled.file, report);
    return new ProtobufSchema(compiled, violation, wasDescriptor);
  } catch (error) {
    // If a broken descriptor makes the library throw, an earlier violation is usually the cause.
    return error instanceof ProtoError ? error.message : (violation ?? messageOf(error));
  }
}

/** The library's reader throws plain errors for malformed bytes. */
function attempt<Result>(convert: () => Result): Result | InvalidValue {
  try {
    return convert();
  } catch (error) {
    rethrowIfOutOfSteps(error);
    return new InvalidValue(messageOf(error));
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
