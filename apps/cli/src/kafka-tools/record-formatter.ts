/** The console consumer's output format. See SPEC.md. */
import type { LogRecord } from "@vitrine/kafka-client";
import { CommandError } from "@vitrine/app-server/command-error";
import { parseChoice } from "./arguments.ts";
import type { FormatProperties } from "./format-properties.ts";

const DESERIALIZER_PACKAGE = "org.apache.kafka.common.serialization.";
const INTEGER_SIZES = { ShortDeserializer: 2, IntegerDeserializer: 4, LongDeserializer: 8 };

export interface RecordSource {
  readonly partition: number;
  readonly timestampType: string;
}

/** The returned function gives the pieces of one record's output. */
export function recordFormatter(properties: FormatProperties) {
  const nullLiteral = properties.bytes("null.literal", "null");
  const [key, value, header] = [
    decoder(properties, "key.deserializer", nullLiteral),
    decoder(properties, "value.deserializer", nullLiteral),
    decoder(properties, "headers.deserializer", nullLiteral),
  ];
  const keySeparator = properties.bytes("key.separator", "\t");
  const lineSeparator = properties.bytes("line.separator", "\n");
  const headersSeparator = properties.bytes("headers.separator", ",");
  const allFields: Record<string, (record: LogRecord, source: RecordSource) => Uint8Array> = {
    timestamp: ({ timestampMs }, { timestampType }) => Buffer.from(`${timestampType}:${timestampMs}`),
    partition: (_, { partition }) => Buffer.from(`Partition:${partition}`),
    offset: ({ offset }) => Buffer.from(`Offset:${offset}`),
    headers: ({ headers }) => {
      const pieces = headers.flatMap((one) => [headersSeparator, Buffer.from(`${one.key}:`), header(one.value)]);
      return headers.length === 0 ? Buffer.from("NO_HEADERS") : Buffer.concat(pieces.slice(1));
    },
    key: (record) => key(record.key),
    value: (record) => value(record.value),
  };
  const fields = Object.entries(allFields).filter(([name]) => properties.flag(`print.${name}`, name === "value"));
  return (record: LogRecord, source: RecordSource): Uint8Array[] =>
    fields.flatMap(([, field], at) => [field(record, source), at < fields.length - 1 ? keySeparator : lineSeparator]);
}

function decoder(properties: FormatProperties, property: string, nullLiteral: Uint8Array) {
  const typed = properties.text(property)?.replace(DESERIALIZER_PACKAGE, "") ?? "StringDeserializer";
  const name = parseChoice(property, typed, [
    "StringDeserializer",
    "ShortDeserializer",
    "IntegerDeserializer",
    "LongDeserializer",
  ]);
  return (bytes: Uint8Array | null): Uint8Array => {
    if (bytes === null || name === "StringDeserializer") return bytes ?? nullLiteral;
    const size = INTEGER_SIZES[name];
    if (bytes.length !== size) throw new CommandError(`${name} needs ${size} bytes, but a record has ${bytes.length}.`);
    return Buffer.from(String(BigInt.asIntN(size * 8, BigInt(`0x${Buffer.from(bytes).toString("hex")}`))));
  };
}
