/** Protobuf as one of the registry's formats: a .proto file, or its descriptor in base64, as some clients send it. */
import {
  createFileRegistry,
  type DescFile,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  fromJson,
  type JsonValue,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { type FileDescriptorProto, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { formatEditable } from "../value-json.ts";
import {
  type Difference,
  type EditableValue,
  type ParsedSchema,
  type ResolvedReference,
  ValueFault,
} from "../words.ts";
import { COMMON, WELL_KNOWN } from "./built-in-files.ts";
import { protobufDifferences } from "./differences.ts";
import { type KnownTypes, link, typesIn } from "./link.ts";
import { findMessage, readIndexes } from "./message-indexes.ts";
import { nameOptions } from "./named-options.ts";
import { parseProto } from "./parse.ts";
import { printProto } from "./print.ts";
import { ProtoFault } from "./tokens.ts";

/** A schema has no name of its own; no import can be called so. */
const OWN_NAME = "schema.proto";
const JSON_OPTIONS = { alwaysEmitImplicit: true, useProtoFieldName: true };

export class ProtobufSchema implements ParsedSchema {
  readonly type = "PROTOBUF";
  readonly name: string | null;
  readonly text: string;
  readonly #proto: FileDescriptorProto;
  readonly #types: FileRegistry;
  readonly #file: DescFile;

  constructor(proto: FileDescriptorProto, types: FileRegistry, text: string) {
    this.#proto = proto;
    this.#types = types;
    this.#file = types.getFile(proto.name)!;
    this.text = text;
    this.name = this.#file.messages[0]?.typeName ?? null;
  }

  normalized(): string {
    return this.text;
  }

  differencesFrom(writer: ParsedSchema): readonly Difference[] {
    return writer instanceof ProtobufSchema ? protobufDifferences(this.#file, writer.#file) : [];
  }

  /** `serialized`: the descriptor in base64. */
  formatted(format: string): string | null {
    return format === "serialized"
      ? Buffer.from(toBinary(FileDescriptorProtoSchema, this.#proto)).toString("base64")
      : null;
  }

  /** As the first message of the file. */
  encode(value: unknown): Uint8Array | ValueFault {
    return this.encodeEdited(value, { message: null });
  }

  encodeEdited(value: unknown, { message: name }: Pick<EditableValue, "message">): Uint8Array | ValueFault {
    const found = findMessage(this.#file, name ?? this.name);
    if (found === null) return new ValueFault(`the schema has no message${name === null ? "" : ` ${name}`}`);
    const { message, indexes } = found;
    try {
      const bytes = toBinary(message, fromJson(message, value as JsonValue, { registry: this.#types }));
      return Buffer.concat([indexes, bytes]);
    } catch (error) {
      return new ValueFault(error instanceof Error ? error.message : String(error));
    }
  }

  decode(bytes: Uint8Array): { readonly value: unknown; readonly name: string } | ValueFault {
    const read = this.decodeMessage(bytes);
    return read instanceof ValueFault ? read : { value: read.value, name: read.message.typeName };
  }

  /** By its full name; null: the first of the file. */
  message(name: string | null): DescMessage | null {
    return findMessage(this.#file, name ?? this.name)?.message ?? null;
  }

  decodeForEdit(bytes: Uint8Array): EditableValue | ValueFault {
    const read = this.decodeMessage(bytes);
    if (read instanceof ValueFault) return read;
    const { message, at } = readIndexes(this.#file, bytes)!;
    const parsed = fromBinary(message, bytes.subarray(at));
    const edited = { text: formatEditable(read.value), message: message.typeName };
    const encoded = this.encodeEdited(read.value, edited);
    if (encoded instanceof ValueFault) return encoded;
    // Compares lengths, because the order of map entries may differ.
    if (encoded.length - readIndexes(this.#file, encoded)!.at < toBinary(message, parsed).length)
      return new ValueFault("it has fields that its schema does not define, and JSON would drop them");
    return edited;
  }

  /** With the message that the bytes name. */
  decodeMessage(bytes: Uint8Array): { readonly value: unknown; readonly message: DescMessage } | ValueFault {
    const found = readIndexes(this.#file, bytes);
    if (found === null) return new ValueFault("the bytes name a message that the schema does not have");
    try {
      const message = fromBinary(found.message, bytes.subarray(found.at));
      const value = toJson(found.message, message, { ...JSON_OPTIONS, registry: this.#types });
      return { value, message: found.message };
    } catch (error) {
      return new ValueFault(error instanceof Error ? error.message : String(error));
    }
  }
}

/** The schema, or a sentence. */
export function parseProtobufSchema(text: string, references: readonly ResolvedReference[]): ProtobufSchema | string {
  try {
    const imported = new Map<string, FileDescriptorProto>();
    for (const reference of references) {
      const file = readProto(reference.text, reference.name);
      link(file, visibleTypes(file, imported));
      imported.set(reference.name, file);
    }
    const proto = readProto(text, OWN_NAME);
    const visible = visibleTypes(proto, imported);
    link(proto, visible);
    const types = createFileRegistry(proto, (name) => fileNamed(name, imported));
    nameOptions(proto, types);
    return new ProtobufSchema(proto, types, printProto(proto, visible));
  } catch (error) {
    // The library that takes descriptors throws plain errors, with sentences.
    return error instanceof ProtoFault || error instanceof Error ? error.message : String(error);
  }
}

function readProto(text: string, name: string): FileDescriptorProto {
  const packed = text.replaceAll(/\s/g, "");
  // No .proto file is a single word.
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(packed)) return parseProto(text, name);
  try {
    return Object.assign(fromBinary(FileDescriptorProtoSchema, Buffer.from(packed, "base64")), { name });
  } catch {
    throw new ProtoFault("the schema is neither a .proto file nor a descriptor of one in base64");
  }
}

/** Those of the file, of what it imports, and of what that imports publicly. */
function visibleTypes(file: FileDescriptorProto, imported: ReadonlyMap<string, FileDescriptorProto>): KnownTypes {
  const types = typesIn(file);
  const seen = new Set<string>();
  const add = (name: string) => {
    if (seen.has(name)) return;
    seen.add(name);
    const found = fileNamed(name, imported);
    const other = found !== undefined && "proto" in found ? found.proto : found;
    if (other === undefined)
      throw new ProtoFault(`it imports ${name}, which is none of its references; name a subject that has it`);
    for (const [type, kind] of typesIn(other)) types.set(type, kind);
    for (const at of other.publicDependency) add(other.dependency[at]!);
  };
  for (const name of file.dependency) add(name);
  return types;
}

const common = new Map<string, FileDescriptorProto>();

/** A referred schema may take the name of a file that everybody has. */
function fileNamed(name: string, imported: ReadonlyMap<string, FileDescriptorProto>) {
  const known = imported.get(name) ?? WELL_KNOWN.get(name) ?? common.get(name);
  const text = known === undefined ? COMMON.get(name) : undefined;
  if (text === undefined) return known;
  const file = parseProto(text, name);
  link(file, visibleTypes(file, new Map()));
  common.set(name, file);
  return file;
}
