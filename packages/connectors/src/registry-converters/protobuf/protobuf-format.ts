/** Protobuf as a format of the registry converter. */
import { checked } from "@vitrine/connect/plugin";
import { type DescMessage, type ProtobufSchema, InvalidValue } from "@vitrine/formats/codecs";
import type { RegistryFormat } from "../registry-format.ts";
import { protoOf } from "./connect-to-proto.ts";
import { MessageReaders } from "./proto-to-connect.ts";
import type { ProtobufOptions } from "./protobuf-options.ts";
import { ValueWriter } from "./value-to-proto.ts";

/** Replayed records may have the fields of an earlier version, which must get their numbers back. */
const HISTORY_DEPTH = 100;

export function protobufFormat(options: ProtobufOptions): RegistryFormat {
  return {
    type: "PROTOBUF",
    textOf: (schema, history = []) => protoOf(schema, options, history as readonly ProtobufSchema[]),
    historyDepth: () => HISTORY_DEPTH,
    writer(parsed) {
      const registered = parsed as ProtobufSchema;
      const writer = new ValueWriter(registered, options);
      const defaults = options.keepsNulls ? "absent" : "null";
      return (schema, value) => {
        const message = messageFor(registered, schema?.name);
        const complete = schema === null ? value : checked(schema, value, defaults);
        const json = writer.json({ message }, schema ?? undefined, complete);
        const bytes = registered.encodeEdited(json, { message: message.typeName });
        if (bytes instanceof InvalidValue) throw new Error(bytes.detail);
        return bytes;
      };
    },
    reader(parsed) {
      const registered = parsed as ProtobufSchema;
      const readers = new MessageReaders(registered, options);
      return (bytes) => {
        const decoded = registered.decodeMessage(bytes);
        if (decoded instanceof InvalidValue) throw new Error(decoded.detail);
        const { schema, read } = readers.of(decoded.message);
        return { schema, value: read(decoded.value) };
      };
    },
  };
}

/** The message that is named like the struct, or else the first. */
function messageFor(registered: ProtobufSchema, name: string | undefined): DescMessage {
  const message = registered.message(name ?? null) ?? registered.message(null);
  if (message === null) throw new Error("the schema has no message");
  return message;
}
