/**
 * Converts text bodies to UTF-8. A byte-order mark determines the encoding and is removed; otherwise the content type's
 * charset does; otherwise the text must be UTF-8 and passes through unchanged. Encodings and their names follow the
 * Encoding standard (https://encoding.spec.whatwg.org).
 */
import { TextDecoder } from "node:util";
import { httpProblem } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import { throwProblem, rejectRequest } from "@vitrine/operations";
import { BYTES_HINT } from "./not-utf8.ts";

/** A byte prefix that identifies an encoding. Its first `markBytes` are a byte-order mark. */
interface TextSignature {
  readonly bytes: readonly number[];
  readonly encoding: string;
  readonly markBytes: number;
}

/** The magic number of a container format that is often sent instead of the text inside it. */
interface FileSignature {
  readonly bytes: readonly number[];
  readonly file: string;
  readonly hint: string;
}

type Signature = TextSignature | FileSignature;

/** Matches any ASCII character except NUL. In UTF-16, such characters alternate with zero bytes. */
const ASCII = -1;
const SIGNATURES: readonly Signature[] = [
  { bytes: [0xef, 0xbb, 0xbf], encoding: "utf-8", markBytes: 3 },
  { bytes: [0xff, 0xfe, 0, 0], encoding: "utf-32le", markBytes: 4 },
  { bytes: [0, 0, 0xfe, 0xff], encoding: "utf-32be", markBytes: 4 },
  { bytes: [0xff, 0xfe], encoding: "utf-16le", markBytes: 2 },
  { bytes: [0xfe, 0xff], encoding: "utf-16be", markBytes: 2 },
  { bytes: [ASCII, 0, ASCII, 0], encoding: "utf-16le", markBytes: 0 },
  { bytes: [0, ASCII, 0, ASCII], encoding: "utf-16be", markBytes: 0 },
  { bytes: [0x1f, 0x8b], file: "a gzip file", hint: "add the header Content-Encoding: gzip" },
  {
    bytes: [0x50, 0x4b, 3, 4],
    file: "a ZIP file, such as a spreadsheet (.xlsx, .ods)",
    hint: "export the table as CSV, or extract the archive, and send the result",
  },
];
/** The Encoding standard maps ASCII to windows-1252, which would corrupt UTF-8 text labelled as ASCII. */
const UTF8_NAMES = new Set(["utf-8", "utf8", "us-ascii", "ascii"]);

/** Converts a body chunk by chunk, buffering only a few bytes. For plain UTF-8 it only inspects the first bytes. */
export class Utf8Converter {
  /** Null for UTF-8 input. */
  #decoder: TextDecoder | null;
  readonly #declared: boolean;
  /** Buffers the first bytes until the encoding is determined, and is null afterwards. */
  #head: Uint8Array | null = new Uint8Array(0);

  /** Fails with 415 for an unknown charset. */
  constructor(charset: string | null) {
    this.#declared = charset !== null && !UTF8_NAMES.has(charset);
    this.#decoder = this.#declared ? decoderOf(charset!) : null;
  }

  push(chunk: Uint8Array): Uint8Array {
    if (this.#head === null) return this.#convert(chunk);
    const head = this.#head.length === 0 ? chunk : Buffer.concat([this.#head, chunk]);
    const signature = signatureOf(head);
    if (signature === "unknown") {
      this.#head = head;
      return new Uint8Array(0);
    }
    return this.#begin(head, signature);
  }

  /** Returns the remaining bytes. Fails with 400 if the text ends inside a character. */
  end(): Uint8Array {
    const head = this.#head;
    const rest =
      head === null ? new Uint8Array(0) : this.#begin(head, SIGNATURES.find((known) => begins(head, known)) ?? null);
    if (this.#decoder === null) return rest;
    return Buffer.concat([rest, decode(this.#decoder, null)]);
  }

  #begin(head: Uint8Array, signature: Signature | null): Uint8Array {
    this.#head = null;
    if (signature === null) return this.#convert(head);
    if ("file" in signature) throwProblem(binaryFileProblem(signature));
    const { encoding, markBytes } = signature;
    if (markBytes > 0) this.#decoder = encoding === "utf-8" ? null : decoderOf(encoding);
    else if (!this.#declared) throwProblem(missingBomProblem(encoding));
    return this.#convert(head.subarray(markBytes));
  }

  #convert(chunk: Uint8Array): Uint8Array {
    return this.#decoder === null ? chunk : decode(this.#decoder, chunk);
  }
}

/** Converts a whole text. Undeclared invalid UTF-8 passes through, so that the parser can reject it with a position. */
export function toUtf8(bytes: Uint8Array, charset: string | null): Uint8Array {
  const converter = new Utf8Converter(charset);
  const first = converter.push(bytes);
  const last = converter.end();
  return last.length === 0 ? first : Buffer.concat([first, last]);
}

function begins(head: Uint8Array, { bytes }: Signature): boolean {
  return head.length >= bytes.length && matchesPrefix(head, bytes);
}

/** Compares up to the shorter length. */
function matchesPrefix(head: Uint8Array, bytes: readonly number[]): boolean {
  for (let i = 0; i < head.length && i < bytes.length; i++)
    if (bytes[i] === ASCII ? head[i]! === 0 || head[i]! >= 0x80 : head[i] !== bytes[i]) return false;
  return true;
}

/** Returns null if no signature matches, and "unknown" if more bytes are needed. */
function signatureOf(head: Uint8Array): Signature | null | "unknown" {
  for (const known of SIGNATURES)
    if (matchesPrefix(head, known.bytes)) return head.length >= known.bytes.length ? known : "unknown";
  return null;
}

function decoderOf(name: string): TextDecoder {
  try {
    return new TextDecoder(name, { fatal: true, ignoreBOM: true });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return rejectRequest({
      status: 415,
      slug: "unsupported-charset",
      title: "Unsupported encoding",
      detail: `the encoding ${JSON.stringify(name.slice(0, 100))} is not supported`,
      hint:
        "save it as UTF-8, or use an encoding name from the Encoding standard: windows-1252, iso-8859-2, " +
        "shift_jis, utf-16le",
    });
  }
}

/** A null chunk flushes the decoder. */
function decode(decoder: TextDecoder, chunk: Uint8Array | null): Uint8Array {
  try {
    return Buffer.from(chunk === null ? decoder.decode() : decoder.decode(chunk, { stream: true }));
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return rejectRequest({
      status: 400,
      slug: "wrong-encoding",
      title: "Encoding mismatch",
      detail:
        `the text is not valid ${decoder.encoding}, which its byte-order mark or charset declares: ` +
        `${chunk === null ? "it ends in the middle of a character" : "it contains invalid bytes"}`,
      hint: "save it as UTF-8, or specify its actual encoding: Content-Type: ...; charset=...",
    });
  }
}

function binaryFileProblem({ file, hint }: FileSignature): Problem {
  const detail = `expected text, but the body is ${file}`;
  return httpProblem({
    status: 415,
    slug: "no-text",
    title: "Binary file instead of text",
    detail,
    hint: `${hint}; ${BYTES_HINT}`,
  });
}

function missingBomProblem(encoding: string): Problem {
  return httpProblem({
    status: 400,
    slug: "not-utf-8",
    title: "Not UTF-8",
    detail: `the text looks like ${encoding.toUpperCase()} without a byte-order mark: every second byte is 0`,
    hint: `add charset=${encoding} to the Content-Type, or save it as UTF-8; ${BYTES_HINT}`,
  });
}
