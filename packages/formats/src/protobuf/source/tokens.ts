/** Splits a .proto file into tokens, dropping white space and comments. */

export interface Token {
  readonly kind: "word" | "number" | "string" | "sign" | "end";
  /** For a string: its unescaped bytes, one latin1 character each. */
  readonly value: string;
  readonly line: number;
}

/** An error that makes the file unusable. */
export class ProtoError extends Error {}

/** Records something that protoc rejects but that does not prevent using the file (SR53). */
export type Report = (violation: string) => void;

const TOKEN =
  /([ \t\n\r\v\f]+|\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$))|([A-Za-z_]\w*)|(0[xX][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)|("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|([{}[\]()<>=;,.:+\-/])|\s/y;

export function tokensOf(text: string, report: Report): readonly Token[] {
  const tokens: Token[] = [];
  const pattern = new RegExp(TOKEN);
  let line = 1;
  const reportHere: Report = (violation) => report(`line ${line}: ${violation}`);
  if (text.includes("\0")) report("the file contains a NUL character");
  for (let at = text.startsWith("\uFEFF") ? 1 : 0; at < text.length; at = pattern.lastIndex) {
    pattern.lastIndex = at;
    const found = pattern.exec(text);
    if (found === null)
      throw new ProtoError(`line ${line}: unexpected character at ${JSON.stringify(text.slice(at, at + 20))}`);
    const [, blank, word, number, quoted, sign] = found;
    if (blank !== undefined) {
      if (blank.startsWith("/*")) {
        if (!blank.endsWith("*/") || blank.length < 4) throw new ProtoError(`line ${line}: unterminated comment`);
        if (blank.includes("/*", 2)) reportHere("block comments cannot be nested");
      }
      for (let end = blank.indexOf("\n"); end !== -1; end = blank.indexOf("\n", end + 1)) line++;
    } else if (word !== undefined) tokens.push({ kind: "word", value: word, line });
    else if (number !== undefined) {
      if (/[\w.]/.test(text.charAt(pattern.lastIndex)) || (/^0\d/.test(number) && !/^[0-7]+$/.test(number)))
        reportHere(`${text.slice(at, pattern.lastIndex + 1)} is not a valid number`);
      tokens.push({ kind: "number", value: number, line });
    } else if (quoted !== undefined)
      tokens.push({ kind: "string", value: unescape(quoted.slice(1, -1), reportHere), line });
    else if (sign !== undefined) tokens.push({ kind: "sign", value: sign, line });
    else reportHere("white space outside strings and comments must be ASCII");
  }
  tokens.push({ kind: "end", value: "end of file", line });
  return tokens;
}

/** The value of a decimal, octal or hexadecimal literal; null for any other token. */
export function integerOf({ kind, value }: Token): bigint | null {
  if (kind !== "number" || value.length > 400 || !/^(?:\d+|0x[\da-f]+)$/i.test(value)) return null;
  return BigInt(/^0[0-7]+$/.test(value) ? `0o${value}` : value);
}

export function bytesOf(latin1: string): Buffer {
  return Buffer.from(latin1, "latin1");
}

const ESCAPES: ReadonlyMap<string, string> = new Map(
  Object.entries({ n: "\n", r: "\r", t: "\t", a: "\u0007", b: "\b", f: "\f", v: "\v" }),
);
const ESCAPE =
  /\\(?:[xX]([\da-fA-F]{1,2})|([0-7]{1,3})|u([dD][89abAB][\da-fA-F]{2})\\u([dD][c-fC-F][\da-fA-F]{2})|(u[\da-fA-F]{4}|U[\da-fA-F]{8})|([\s\S]))/g;

function unescape(text: string, report: Report): string {
  const utf8 = (characters: string) => Buffer.from(characters).toString("latin1");
  const hexOf = (digits: string) => Number.parseInt(digits, 16);
  return utf8(text).replaceAll(
    ESCAPE,
    (whole, hex?: string, octal?: string, high?: string, low?: string, unicode?: string, letter: string = "") => {
      if (hex !== undefined) return String.fromCharCode(hexOf(hex));
      if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8) & 0xff);
      if (high !== undefined) return utf8(String.fromCharCode(hexOf(high), hexOf(low!)));
      if (unicode !== undefined) {
        const point = hexOf(unicode.slice(1));
        if (point > 0x10_ff_ff) report(`${whole} is not a Unicode code point`);
        return utf8(String.fromCodePoint(Math.min(0x10_ff_ff, point)));
      }
      if (!ESCAPES.has(letter) && !"\\?'\"".includes(letter)) report(`${whole} is not a valid escape sequence`);
      return ESCAPES.get(letter) ?? letter;
    },
  );
}
