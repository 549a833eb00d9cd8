import { randomUUID } from "node:crypto";
import { toLong } from "../../values/bigint.ts";
import { invalidText } from "../../values/invalid-value.ts";
import type { Value } from "../../values/value.ts";
import { checkingLiteral, choice, type Declaration, declare, fixed, volatile, withOptional } from "./declare.ts";
import { checkLength } from "../../values/limits.ts";

interface Encoding {
  bytesOf(text: string): Buffer;
  textOf(bytes: Buffer): string;
}

/** Node skips invalid characters, so the text is checked first. */
function checked(text: string, isValid: boolean, name: "hex" | "base64", expected: string): Buffer {
  if (!isValid) throw invalidText(text, `${name} string`, expected);
  return Buffer.from(text, name);
}

/** As in Java, a character or byte that ASCII or UTF-8 cannot represent is replaced. */
const encoding = choice<Encoding>("encoding", {
  hex: {
    bytesOf(text) {
      const digits = /^(?:0x(.*)|x'(.*)')$/is.exec(text)?.findLast((group) => group !== undefined) ?? text;
      const even = digits.length % 2 === 1 && /^0x/i.test(text) ? `0${digits}` : digits;
      return checked(even, even.length % 2 === 0 && !/[^\da-f]/i.test(even), "hex", "pairs of hexadecimal digits");
    },
    textOf: (bytes) => bytes.toString("hex"),
  },
  utf8: { bytesOf: (text) => Buffer.from(text), textOf: (bytes) => bytes.toString() },
  ascii: {
    bytesOf: (text) => Buffer.from(text.replaceAll(/\P{ASCII}/gu, "?")),
    textOf: (bytes) => bytes.toString("latin1").replaceAll(/\P{ASCII}/gu, "\uFFFD"),
  },
  base64: {
    bytesOf(text) {
      const isValid =
        /^[A-Za-z\d+/]*={0,2}$/.test(text) && (text.endsWith("=") ? text.length % 4 === 0 : text.length % 4 !== 1);
      return checked(text, isValid, "base64", "letters, digits, + and /");
    },
    textOf: (bytes) => bytes.toString("base64"),
  },
});

function textOf(bytes: Uint8Array, name: string): string {
  const text = encoding(name).textOf(Buffer.from(bytes));
  checkLength(text.length);
  return text;
}

function numberFromBytes(
  type: string,
  prefix: string,
  hex: string,
  result: string,
  read: (view: DataView, isLittleEndian: boolean) => Value,
): Declaration {
  const size = hex.length / 2;
  const run = (bytes: Uint8Array, order = "BIG_ENDIAN") => {
    const name = order.toUpperCase();
    if (bytes.length !== size || (name !== "BIG_ENDIAN" && name !== "LITTLE_ENDIAN")) return null;
    return read(new DataView(bytes.buffer, bytes.byteOffset, size), name === "LITTLE_ENDIAN");
  };
  return [
    `${prefix}_FROM_BYTES`,
    `Reads ${size} bytes in 'BIG_ENDIAN' (the default) or 'LITTLE_ENDIAN' order. NULL for another length or order.`,
    [`${prefix}_FROM_BYTES(TO_BYTES('${hex}', 'hex'))`, result],
    ...withOptional(fixed("bytes BYTES", type, run), "order STRING"),
  ];
}

function uuidOf(bytes: Uint8Array): Value {
  return bytes.length === 16 ? textOf(bytes, "hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-") : null;
}

const ENCODINGS = "'hex', 'utf8', 'ascii' or 'base64'";

export const BYTE_FUNCTIONS = [
  ...declare("Bytes", [
    numberFromBytes("BIGINT", "BIGINT", "0000000000000100", "256", (view, isLittle) =>
      toLong(view.getBigInt64(0, isLittle)),
    ),
    numberFromBytes("DOUBLE", "DOUBLE", "3ff8000000000000", "1.5", (view, isLittle) => view.getFloat64(0, isLittle)),
    numberFromBytes("INTEGER", "INT", "ffffffff", "-1", (view, isLittle) => view.getInt32(0, isLittle)),
    [
      "ENCODE",
      `Converts a string from one encoding to another: ${ENCODINGS}.`,
      ["ENCODE('6869', 'hex', 'utf8')", '"hi"'],
      [1, 2].reduce(
        (overload, index) => checkingLiteral(overload, index, encoding),
        fixed("text STRING, from STRING, to STRING", "STRING", (text: string, from: string, to: string) =>
          textOf(encoding(from).bytesOf(text), to),
        ),
      ),
    ],
    [
      "FROM_BYTES",
      `The bytes as text in ${ENCODINGS}.`,
      ["FROM_BYTES(TO_BYTES('ok', 'utf8'), 'hex')", '"6F6B"'],
      checkingLiteral(
        fixed("bytes BYTES, encoding STRING", "STRING", (bytes: Uint8Array, name: string) =>
          name.toLowerCase() === "hex" ? textOf(bytes, name).toUpperCase() : textOf(bytes, name),
        ),
        1,
        encoding,
      ),
    ],
    [
      "TO_BYTES",
      `The bytes of a text in ${ENCODINGS}.`,
      ["LEN(TO_BYTES('é', 'utf8'))", "2"],
      checkingLiteral(
        fixed("text STRING, encoding STRING", "BYTES", (text: string, name: string) => encoding(name).bytesOf(text)),
        1,
        encoding,
      ),
    ],
  ]),
  ...declare("Bytes", [
    [
      "UUID",
      "A random version 4 UUID, or the text of a UUID's 16 bytes.",
      ["LEN(UUID())", "36"],
      fixed("", "STRING", () => randomUUID()),
      fixed("bytes BYTES", "STRING", uuidOf),
    ],
  ]).map(volatile),
];
