/**
 * Writes JSON text directly as bytes. Record keys and values are already bytes and nearly all can be copied unchanged:
 * JSON as is, plain text between quotes. Converting each to a string first is four times as expensive.
 */
import { isJson } from "../body/json-scanner.ts";
import { textOrNull, type ValueEncoding, type ValueFormat, valueText } from "./format.ts";

const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const ZERO = 0x30;

/** Letters of the program itself, which are written for each record: as words, four at once. */
export interface Piece {
  readonly words: Int32Array;
  readonly length: number;
}

/** ASCII. */
export function pieceOf(text: string): Piece {
  const words = new Int32Array(Math.ceil(text.length / 4));
  for (let i = 0; i < text.length; i++) words[i >> 2]! |= text.charCodeAt(i) << (8 * (i & 3));
  return { words, length: text.length };
}

/** There is always so much room beyond the end: whole words and pairs of digits are written. */
const BEYOND_BYTES = 4;

/** Numbers are written in groups of so many digits, which fit 32 bits. */
const GROUP_DIGITS = 9;
const GROUP = 10 ** GROUP_DIGITS;
/** Of a safe integer, with its sign. */
const INTEGER_BYTES_MAX = 17;

/** 00, 01 ... 99: two digits at once. */
const PAIRS = Uint16Array.from({ length: 100 }, (_, number) => {
  const [tens, ones] = [Math.floor(number / 10), number % 10];
  return ZERO + tens + ((ZERO + ones) << 8);
});

export class JsonBytes {
  #bytes: Buffer;
  #view: DataView;
  #at = 0;
  /** Of the memory in which the last value lay, mostly that of one answer. */
  #from: DataView | null = null;

  /** Grows beyond `expectedBytes` where it must. */
  constructor(expectedBytes: number) {
    this.#bytes = Buffer.allocUnsafe(expectedBytes + BEYOND_BYTES);
    this.#view = viewOf(this.#bytes);
  }

  get length(): number {
    return this.#at;
  }

  /** Takes back what was written since it had this length. */
  cut(length: number): void {
    this.#at = length;
  }

  /** What was written so far, as a view. */
  bytes(): Buffer {
    return this.#bytes.subarray(0, this.#at);
  }

  toString(): string {
    return this.#bytes.toString("utf8", 0, this.#at);
  }

  /** A few letters as they are: names, commas, braces. */
  raw({ words, length }: Piece): void {
    this.#makeRoom(length);
    const view = this.#view;
    const at = this.#at;
    // What is written beyond its end is written over by what follows.
    for (let i = 0; i < words.length; i++) view.setInt32(at + 4 * i, words[i]!, true);
    this.#at = at + length;
  }

  /** Any text, as it is. */
  text(text: string): void {
    this.#makeRoom(Buffer.byteLength(text));
    this.#at += this.#bytes.write(text, this.#at);
  }

  /** A safe integer. */
  integer(value: number): void {
    this.#makeRoom(INTEGER_BYTES_MAX);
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

  /** As a JSON string where the bytes are UTF-8; else nothing is written, and the answer is false. */
  string(value: Uint8Array): boolean {
    if (this.#plain(value)) return true;
    const text = textOrNull(value);
    if (text !== null) this.text(text);
    return text !== null;
  }

  /** What `valueText` gives for it, on one line; says how it was written. */
  value(value: Uint8Array, format: ValueFormat): ValueEncoding {
    if (format !== "base64") {
      if (format !== "text" && isJson(value)) {
        this.#json(value);
        return "json";
      }
      if (this.#plain(value)) return "text";
    }
    const { json, encoding } = valueText(value, format);
    this.text(json);
    return encoding;
  }

  #json(value: Uint8Array): void {
    this.#makeRoom(value.length);
    const start = this.#at;
    this.#bytes.set(value, start);
    this.#at += value.length;
    // Line breaks lie only between tokens, where a space says the same.
    if (value.includes(LF) || value.includes(CR))
      for (let i = start; i < this.#at; i++) if (this.#bytes[i] === LF || this.#bytes[i] === CR) this.#bytes[i] = SPACE;
  }

  /** Writes it between quotes when each byte can stand for itself there. */
  #plain(value: Uint8Array): boolean {
    const { length } = value;
    this.#makeRoom(length + 2);
    if (this.#from?.buffer !== value.buffer) this.#from = new DataView(value.buffer);
    const at = this.#at;
    if (!copyPlain(this.#from, value.byteOffset, length, this.#view, at + 1)) return false;
    this.#bytes[at] = QUOTE;
    this.#bytes[at + 1 + length] = QUOTE;
    this.#at = at + length + 2;
    return true;
  }

  /** A number below 10^9, with zeros before it up to `digitsMin`. */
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

  #makeRoom(bytes: number): void {
    const neededBytes = this.#at + bytes + BEYOND_BYTES;
    if (neededBytes <= this.#bytes.length) return;
    // Twice the room, so that not each record moves all before it.
    const more = Buffer.allocUnsafe(2 * neededBytes);
    more.set(this.#bytes.subarray(0, this.#at));
    this.#bytes = more;
    this.#view = viewOf(more);
  }
}

/** Four bytes at once; false at the first that cannot stand for itself in a JSON string, or is no ASCII. */
function copyPlain(from: DataView, start: number, length: number, to: DataView, at: number): boolean {
  let i = 0;
  for (; i + 4 <= length; i += 4) {
    const four = from.getInt32(start + i, true);
    // The highest bit of a byte tells of one below a space, a quote, a backslash, or of itself.
    const marks =
      (four - 0x2020_2020) | ((four ^ 0x2222_2222) - 0x0101_0101) | ((four ^ 0x5c5c_5c5c) - 0x0101_0101) | four;
    if ((marks & 0x8080_8080) !== 0) return false;
    to.setInt32(at + i, four, true);
  }
  for (; i < length; i++) {
    const byte = from.getUint8(start + i);
    if (byte < SPACE || byte >= 0x80 || byte === QUOTE || byte === BACKSLASH) return false;
    to.setUint8(at + i, byte);
  }
  return true;
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
