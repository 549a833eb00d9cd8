/** Text in a configurable encoding. Nothing is ever replaced by U+FFFD or `?` (CN52). */
import { isUtf8 } from "node:buffer";
import { converterForms, type ValueForms } from "../values/readable-text.ts";
import { valueText } from "../values/value-text.ts";
import type { ConverterPlugin } from "../plugin/converter.ts";
import { DATE, DECIMAL, type Schema, type SchemaAndValue, TIME, TIMESTAMP } from "../plugin/schema.ts";

const STRING: Schema = { type: "string", optional: true };
const BYTES: Schema = { type: "bytes", optional: true };

/** Both return null for input that the encoding cannot represent. */
interface Encoding {
  decode(bytes: Uint8Array): string | null;
  encode(text: string): Buffer | null;
}

const utf8Decoder = new TextDecoder("utf-8", { ignoreBOM: true });

const UTF_8: Encoding = {
  decode(bytes) {
    const text = utf8Decoder.decode(bytes);
    // Invalid bytes always become U+FFFD, so most records need no second pass.
    return !text.includes("\ufffd") || isUtf8(bytes) ? text : null;
  },
  encode: (text) => (text.isWellFormed() ? Buffer.from(text) : null),
};

function singleByte(invalid: RegExp): Encoding {
  return {
    decode(bytes) {
      const text = Buffer.from(bytes).toString("latin1");
      return invalid.test(text) ? null : text;
    },
    encode: (text) => (invalid.test(text) ? null : Buffer.from(text, "latin1")),
  };
}

function utf16(isBigEndian: boolean): Encoding {
  /** Swaps in place. */
  const ordered = (bytes: Buffer) => (isBigEndian ? bytes.swap16() : bytes);
  return {
    decode(bytes) {
      const text = bytes.length % 2 === 0 ? ordered(Buffer.from(bytes)).toString("utf16le") : null;
      return text?.isWellFormed() ? text : null;
    },
    encode: (text) => (text.isWellFormed() ? ordered(Buffer.from(text, "utf16le")) : null),
  };
}

/** By Java's names, in upper case and without punctuation. */
const ENCODINGS = new Map<string, Encoding>([
  ["UTF8", UTF_8],
  ["ISO88591", singleByte(/[\u0100-\uffff]/)],
  ["USASCII", singleByte(/[\u0080-\uffff]/)],
  ["UTF16BE", utf16(true)],
  ["UTF16LE", utf16(false)],
  [
    "UTF16",
    {
      decode(bytes) {
        const text = utf16(bytes[0] !== 0xff || bytes[1] !== 0xfe).decode(bytes);
        return text?.replace(/^\ufeff/, "") ?? null;
      },
      encode: (text) => utf16(true).encode(text === "" ? "" : `\ufeff${text}`),
    },
  ],
]);

export const stringConverter: ConverterPlugin = {
  type: "converter",
  name: "org.apache.kafka.connect.storage.StringConverter",
  aliases: ["StringConverter", "String"],
  version: "1.0",
  doc: "Text, by default in UTF-8. Bytes are written unchanged; structs, maps and arrays as JSON.",
  create(settings, of, options) {
    const name = settings.get("converter.encoding")?.trim() ?? "UTF-8";
    const encoding = ENCODINGS.get(name.toUpperCase().replaceAll(/[-_]/g, ""));
    if (encoding === undefined)
      throw new Error(
        `converter.encoding=${name} is not supported; use UTF-8, ISO-8859-1, US-ASCII, UTF-16, UTF-16BE or UTF-16LE`,
      );
    const forms = converterForms(settings, of);
    const keepsBytes = options?.keepsUtf8 === true && encoding === UTF_8;
    return {
      toConnect(topic, bytes) {
        if (bytes === null) return { schema: STRING, value: null };
        if (keepsBytes && (of !== "value" || isUtf8(bytes))) return { schema: BYTES, value: bytes };
        const text = encoding.decode(bytes);
        if (text !== null) return { schema: STRING, value: text };
        // This is the default key converter, and many sinks never use the key.
        if (of !== "value") return { schema: BYTES, value: bytes };
        throw new Error(
          `a record of ${topic} is not valid ${name}; set converter.encoding, or use ByteArrayConverter for binary data`,
        );
      },
      fromConnect(topic, data) {
        const { schema, value } = data;
        if (value === null || (value instanceof Uint8Array && schema?.name !== DECIMAL)) return value;
        const bytes = encoding.encode(textOf(data, forms));
        if (bytes !== null) return bytes;
        throw new Error(`a record for ${topic} has a character that ${name} cannot encode; use JsonConverter`);
      },
    };
  },
};

function textOf(data: SchemaAndValue, forms: ValueForms): string {
  const name = data.schema?.name;
  // Dates and times are the numbers that JsonConverter then writes too.
  const isCount = forms.isoTimes !== true && (name === DATE || name === TIME || name === TIMESTAMP);
  return valueText(isCount ? { value: data.value } : data, forms);
}
