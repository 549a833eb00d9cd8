/** Serializes records into the bytes of an object. */
import { gzipSync } from "node:zlib";
import { type ConnectHeader, type SchemaAndValue, type ValueForms, valueForms } from "@vitrine/connect/plugin";
import { exactBytes } from "../exact-bytes.ts";
import { sinkJson } from "../value-forms.ts";
import { shown } from "./record-time.ts";
import type { S3Config } from "./s3-settings.ts";

/** Writes records that can share an object. */
export interface Encoder {
  /** Equal for encoders whose rows may be mixed. */
  readonly id: string;
  /** `topic` is the name after routing transforms. */
  encode(rows: readonly unknown[], topic: string): Promise<Uint8Array>;
}

export interface Prepared {
  readonly encoder: Encoder;
  readonly row: unknown;
  /** An estimate, to bound memory. */
  readonly sizeBytes: number;
}

export interface ObjectFormat {
  /** With its dot. */
  readonly extension: string;
  readonly contentType: string;
  /** Throws for a value that the format cannot store exactly, before it can spoil a whole object. */
  prepare(value: SchemaAndValue, headers: readonly ConnectHeader[]): Prepared;
  /** Converts records of one batch and folder to a common schema, where that loses nothing. */
  project?<One extends Prepared>(records: readonly One[]): readonly One[];
}

const formsOf = (config: S3Config): ValueForms => valueForms(config["json.decimal.format"], config["time.format"]);

export function jsonFormat(config: S3Config): ObjectFormat {
  const forms = formsOf(config);
  return separated(config, ".json", "application/x-ndjson", "\n", (data) => Buffer.from(sinkJson(data, forms)));
}

export function byteArrayFormat(config: S3Config): ObjectFormat {
  const separator = unescaped(config["format.bytearray.separator"]);
  return separated(config, config["format.bytearray.extension"], "application/octet-stream", separator, (data) => {
    const { value } = data;
    if (value instanceof Uint8Array || typeof value === "string") return exactBytes(data, formsOf(config));
    throw new Error(`ByteArrayFormat writes bytes, not ${shown(value)}; set value.converter=ByteArrayConverter`);
  });
}

function separated(
  config: S3Config,
  extension: string,
  contentType: string,
  separator: string,
  bytesOf: (value: SchemaAndValue) => Buffer,
): ObjectFormat {
  const isGzip = config["s3.compression.type"] === "gzip";
  const end = Buffer.from(separator);
  const encoder: Encoder = {
    id: "",
    async encode(rows) {
      const bytes = Buffer.concat((rows as readonly Buffer[]).flatMap((row) => [row, end]));
      return isGzip ? gzipSync(bytes) : bytes;
    },
  };
  return {
    extension: isGzip ? `${extension}.gz` : extension,
    contentType: isGzip ? "application/gzip" : contentType,
    prepare(value) {
      const row = bytesOf(value);
      return { encoder, row, sizeBytes: row.length };
    },
  };
}

const ESCAPES = new Map(Object.entries({ n: "\n", r: "\r", t: "\t", b: "\b", f: "\f" }));

function unescaped(text: string): string {
  return text.replaceAll(
    /\\(?:u([\da-f]{4})|([0-7]{1,3})|(.))/gi,
    (_all, hex?: string, octal?: string, other?: string) =>
      other === undefined
        ? String.fromCharCode(hex === undefined ? Number.parseInt(octal!, 8) : Number.parseInt(hex, 16))
        : (ESCAPES.get(other) ?? other),
  );
}
