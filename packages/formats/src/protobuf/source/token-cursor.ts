/** A position in a list of tokens. */
import { isUtf8 } from "node:buffer";
import { bytesOf, integerOf, ProtoError, type Report, type Token } from "./tokens.ts";

export class TokenCursor {
  readonly tokens: readonly Token[];
  readonly #report: Report;
  at = 0;

  /** The last token has the kind `end`. */
  constructor(tokens: readonly Token[], report: Report) {
    this.tokens = tokens;
    this.#report = report;
  }

  get next(): Token {
    return this.tokens[this.at]!;
  }

  peek(steps: number): Token {
    return this.tokens[Math.min(this.at + steps, this.tokens.length - 1)]!;
  }

  is(value: string, steps = 0): boolean {
    const token = this.peek(steps);
    return token.value === value && token.kind !== "string";
  }

  take(value: string): boolean {
    if (!this.is(value)) return false;
    this.at++;
    return true;
  }

  expect(value: string): void {
    if (!this.take(value)) throw this.unexpected(`"${value}"`);
  }

  word(): string {
    if (this.next.kind !== "word") throw this.unexpected("a name");
    return this.tokens[this.at++]!.value;
  }

  dotted(): string {
    const parts = [this.word()];
    while (this.take(".")) parts.push(this.word());
    return parts.join(".");
  }

  typeName(): string {
    return `${this.take(".") ? "." : ""}${this.dotted()}`;
  }

  /** Adjacent string literals are concatenated. */
  bytes(): Buffer {
    if (this.next.kind !== "string") throw this.unexpected("a string in quotes");
    let text = "";
    for (; this.next.kind === "string"; this.at++) text += this.next.value;
    return bytesOf(text);
  }

  string(): string {
    const bytes = this.bytes();
    if (!isUtf8(bytes)) this.report("the string is not valid UTF-8");
    return bytes.toString();
  }

  bigInteger(min: bigint, max: bigint): bigint {
    const sign = min < 0n && this.take("-") ? -1n : 1n;
    const size = integerOf(this.next);
    if (size === null || sign * size < min || sign * size > max)
      throw this.unexpected(`an integer from ${min} to ${max}`);
    this.at++;
    return sign * size;
  }

  integer(min: number, max: number): number {
    return Number(this.bigInteger(BigInt(min), BigInt(max)));
  }

  unexpected(expected: string): ProtoError {
    const { kind, value } = this.next;
    return this.error(`expected ${expected}, found ${kind === "end" ? value : JSON.stringify(value.slice(0, 100))}`);
  }

  error(message: string): ProtoError {
    return new ProtoError(`line ${this.next.line}: ${message}`);
  }

  report(violation: string): void {
    this.#report(`line ${this.next.line}: ${violation}`);
  }
}
