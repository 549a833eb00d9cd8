/** Parses the notation of `Overload.parameters` and `Overload.returns`. */
import { decimalType, type PrimitiveKind, type SqlType } from "../language/types.ts";

export type TypePattern =
  | { readonly kind: "exact"; readonly type: SqlType }
  | { readonly kind: "variable"; readonly name: string }
  | { readonly kind: "ANY" | "DECIMAL" | "UNIT" }
  | { readonly kind: "ARRAY"; readonly item: TypePattern }
  | { readonly kind: "MAP"; readonly key: TypePattern; readonly value: TypePattern }
  | { readonly kind: "STRUCT"; readonly fields: readonly { readonly name: string; readonly type: TypePattern }[] }
  | { readonly kind: "lambda"; readonly parameters: readonly TypePattern[]; readonly result: TypePattern };

export interface Parameter {
  readonly type: TypePattern;
  /** It takes any number of arguments, and may be followed by other parameters. */
  readonly isVariadic: boolean;
}

const KINDS = ["BOOLEAN", "INTEGER", "BIGINT", "DOUBLE", "STRING", "BYTES", "DATE", "TIME", "TIMESTAMP"] as const;
const PRIMITIVES = new Map<string, PrimitiveKind>([
  ...KINDS.map((kind) => [kind, kind] as const),
  ["INT", "INTEGER"],
  ["VARCHAR", "STRING"],
]);

class SignatureParser {
  readonly #text: string;
  readonly #tokens: string[];

  constructor(text: string) {
    this.#text = text;
    this.#tokens = text.match(/\w+|\.\.\.|=>|[^\s`]/g) ?? [];
  }

  parameters(): Parameter[] {
    if (this.#tokens.length === 0) return [];
    return this.#list(undefined, () => {
      const isVariadic = this.#accept("...");
      this.#next();
      return { isVariadic, type: this.type() };
    });
  }

  type(): TypePattern {
    const word = this.#next();
    const primitive = PRIMITIVES.get(word);
    if (primitive !== undefined) return { kind: "exact", type: { kind: primitive } };
    if (/^[A-Z]$/.test(word)) return { kind: "variable", name: word };
    if (word === "DECIMAL" && this.#accept("(")) {
      const [precision = 0, scale = 0] = this.#list(")", () => Number(this.#next()));
      return { kind: "exact", type: decimalType(precision, scale) };
    }
    if (word === "ANY" || word === "DECIMAL" || word === "UNIT") return { kind: word };
    if (word === "(") {
      const parameters = this.#list(")", () => this.type());
      this.#expect("=>");
      return { kind: "lambda", parameters, result: this.type() };
    }
    this.#expect("<");
    if (word === "STRUCT") {
      return { kind: word, fields: this.#list(">", () => ({ name: this.#next(), type: this.type() })) };
    }
    const [first, second] = this.#list(">", () => this.type());
    if (word === "ARRAY" && first !== undefined) return { kind: word, item: first };
    if (word === "MAP" && first !== undefined && second !== undefined) return { kind: word, key: first, value: second };
    return this.#fail();
  }

  #list<T>(end: string | undefined, read: () => T): T[] {
    const items = [read()];
    while (this.#accept(",")) items.push(read());
    this.#expect(end);
    return items;
  }

  #accept(token: string): boolean {
    return this.#tokens[0] === token && this.#tokens.shift() !== undefined;
  }

  #expect(token: string | undefined): void {
    if (this.#tokens.shift() !== token) this.#fail();
  }

  #next(): string {
    return this.#tokens.shift() ?? this.#fail();
  }

  #fail(): never {
    throw new Error(`invalid function signature: ${this.#text}`);
  }
}

export function parseParameters(text: string): Parameter[] {
  return new SignatureParser(text).parameters();
}

export function parseTypePattern(text: string): TypePattern {
  return new SignatureParser(text).type();
}
