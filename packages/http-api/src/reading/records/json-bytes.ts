/**
 * Writes JSON text directly as bytes. Record keys and values are already bytes and nearly all can be copied unchanged:
 * JSON as is, plain text between quotes. Converting each to a string first is four times as expensive.
 */
import { isJson } from "../../body/json-scanner.ts";
import { isExactInline, textOrNull, type ValueEncoding, type ValueFormat, valueText } from "./format.ts";

const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const ZERO = 0x30;

/** A constant string, pre-encoded so that it can be written four bytes at a time. */
export interface Piece {
  readonly words: Int32Array;
  readonly length: number;
}

/** `text` must be ASCII. */
export function pieceOf(text: string): Piece {
  const words = new Int32Array(Math.ceil(text.length / 4));
  for (let i = 0; i < text.length; i++) words[i >> 2]! |= text.charCodeAt(i) << (8 * (i & 3));
  return { words, length: text.length };
}

/** Spare capacity at the end, because `raw` always writes whole 32-bit words. */
const PADDING_BYTES = 4;

/** Integers are formatted in groups of this many digits, which fit in 32 bits. */
const GROUP_DIGITS = 9;
const GROUP = 10 ** GROUP_DIGITS;
/** The maximum length of a safe integer, including its sign. */
const INTEGER_BYTES_MAX = 17;

/** Below this length, a loop over the bytes costs less than a call into Node or a new view. */
const SHORT_BYTES = 32;

/** The digit pairs 00 to 99. */
const PAIRS = Uint16Array.from({ length: 100 }, (_, number) => {
  const [tens, ones] = [Math.floor(number / 10), number % 10];
  return ZERO + tens + ((ZERO + ones) << 8);
});

export class JsonBytes {
  #bytes: Buffer;
  #view: DataView;
  #at = 0;
  /** A cached view of the previous value's buffer. Values from one fetch response usually share it. */
  #from: DataView | null = null;

  /** `expectedBytes` is the initial capacity. */
  constructor(expectedBytes: number) {
    this.#bytes = Buffer.allocUnsafe(expectedBytes + PADDING_BYTES);
    this.#view = viewOf(this.#bytes);
  }

  get length(): number {
    return this.#at;
  }

  truncate(length: number): void {
    this.#at = length;
  }

  /** Returns a view of the output, without copying. */
  bytes(): Buffer {
    return this.#bytes.subarray(0, this.#at);
  }

  toString(): string {
    return this.#bytes.toString("utf8", 0, this.#at);
  }

  raw({ words, length }: Piece): void {
    this.#reserve(length);
    const view = this.#view;
    const at = this.#at;
    // The next write overwrites the last word's padding.
    for (let i = 0; i < words.length; i++) view.setInt32(at + 4 * i, words[i]!, true);
    this.#at = at + length;
  }

  /** Writes text without escaping. */
  text(text: string): void {
    if (text.length < 2 * SHORT_BYTES && this.#ascii(text)) return;
    this.#reserve(Buffer.byteLength(text));
    this.#at += this.#bytes.write(text, this.#at);
  }

  /** Writes bytes without escaping. */
  copy(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** `value` must be a safe integer. */
  integer(value: number): void {
    this.#reserve(INTEGER_BYTES_MAX);
    if (value < 0) {
      this.#bytes[this.#at++] = 0x2d;
      value = -value;
    }
    const high = Math.floor(value / GROUP);
    const low = value - high * GROUP;
    if (high === 0) this.#digits(low, 1);
    else {
      this.#digits(high, 1);
      this.#digits(low, GROUP_DIGITS);
    }
  }

  /** Writes a JSON string. For invalid UTF-8, it writes nothing and returns false. */
  string(value: Uint8Array): boolean {
    if (this.#plain(value)) return true;
    const text = textOrNull(value);
    if (text !== null) this.text(text);
    return text !== null;
  }

  /** Writes the same output as `valueText`, and returns the encoding used. */
  value(value: Uint8Array, format: ValueFormat): ValueEncoding | "inexact-json" {
    if (format !== "base64") {
      if (format !== "text" && isJson(value)) return this.#json(value);
      if (this.#plain(value)) return "text";
    }
    const { json, encoding } = valueText(value, format);
    this.text(json);
    return encoding;
  }

  #json(value: Uint8Array): "json" | "inexact-json" {
    const start = this.#at;
    this.copy(value);
    if (isExactInline(value)) return "json";
    // Line breaks occur only between tokens, where a space is equivalent.
    for (let i = start; i < this.#at; i++) if (this.#bytes[i] === LF || this.#bytes[i] === CR) this.#bytes[i] = SPACE;
    return "inexact-json";
  }

  /** Writes the text if it is ASCII. Otherwise returns false. */
  #ascii(text: string): boolean {
    const { length } = text;
    this.#reserve(length);
    const [bytes, at] = [this.#bytes, this.#at];
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code >= 0x80) return false;
      bytes[at + i] = code;
    }
    this.#at = at + length;
    return true;
  }

  /** Writes the value in quotes if it is ASCII that needs no escaping. Otherwise returns false. */
  #plain(value: Uint8Array): boolean {
    const { length } = value;
    this.#reserve(length + 2);
    if (length >= SHORT_BYTES && this.#from?.buffer !== value.buffer) this.#from = new DataView(value.buffer);
    const at = this.#at;
    if (!copyPlain(value, length >= SHORT_BYTES ? this.#from : null, this.#view, at + 1)) return false;
    this.#bytes[at] = QUOTE;
    this.#bytes[at + 1 + length] = QUOTE;
    this.#at = at + length + 2;
    return true;
  }

  /** Writes a number below 10^9, zero-padded to `digitsMin`. */
  #digits(value: number, digitsMin: number): void {
    let digits = 1;
    for (let bound = 10; digits < GROUP_DIGITS && value >= bound; bound *= 10) digits++;
    if (digits < digitsMin) digits = digitsMin;
    const view = this.#view;
    const start = this.#at;
    let rest = value | 0;
    let at = start + digits - 2;
    for (; at >= start; at -= 2) {
      const hundreds = (rest / 100) | 0;
      view.setUint16(at, PAIRS[rest - hundreds * 100]!, true);
      rest = hundreds;
    }
    if (at === start - 1) view.setUint8(start, ZERO + rest);
    this.#at = start + digits;
  }

  #reserve(bytes: number): void {
    const neededBytes = this.#at + bytes + PADDING_BYTES;
    if (neededBytes <= this.#bytes.length) return;
    // Doubling amortizes the copying.
    const more = Buffer.allocUnsafe(2 * neededBytes);
    more.set(this.#bytes.subarray(0, this.#at));
    this.#bytes = more;
    this.#view = viewOf(more);
  }
}

/**
 * Returns false at the first byte that needs escaping or is not ASCII. With a view of the value's buffer, it copies
 * four bytes at a time.
 */
function copyPlain(value: Uint8Array, from: DataView | null, to: DataView, at: number): boolean {
  const { length } = value;
  const [start, wordBytes] = from === null ? [0, 0] : [value.byteOffset, length - (length % 4)];
  let i = 0;
  for (; i < wordBytes; i += 4) {
    const four = from!.getInt32(start + i, true);
    // Sets a high bit if any byte is a control character, a quote, a backslash or non-ASCII.
    const marks =
      (four - 0x2020_2020) | ((four ^ 0x2222_2222) - 0x0101_0101) | ((four ^ 0x5c5c_5c5c) - 0x0101_0101) | four;
    if ((marks & 0x8080_8080) !== 0) return false;
    to.setInt32(at + i, four, true);
  }
  for (; i < length; i++) {
    const byte = value[i]!;
    if (byte < SPACE || byte >= 0x80 || byte === QUOTE || byte === BACKSLASH) return false;
    to.setUint8(at + i, byte);
  }
  return true;
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
