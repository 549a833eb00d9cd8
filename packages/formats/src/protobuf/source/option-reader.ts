/** Options as they are written: `deprecated = true`, `(shop.owner) = "billing"`. Their types are resolved later. */
import { TokenCursor } from "./token-cursor.ts";
import type { Token } from "./tokens.ts";

interface NamePart {
  readonly namePart: string;
  /** Written in parentheses. */
  readonly isExtension: boolean;
}

export interface Option {
  readonly name: readonly NamePart[];
  readonly value: readonly Token[];
  readonly line: number;
}

export function optionName({ name }: Pick<Option, "name">): string {
  return name.map(({ namePart, isExtension }) => (isExtension ? `(${namePart})` : namePart)).join(".");
}

export function valueCursor({ value, line }: Option): TokenCursor {
  return new TokenCursor([...value, { kind: "end", value: "end of the value", line }], () => {});
}

export class OptionReader extends TokenCursor {
  /** After the keyword `option`. */
  optionStatement(): Option {
    const option = this.#option();
    this.expect(";");
    return option;
  }

  /** `[a = 1, b = 2]`, if present. */
  bracketOptions(): Option[] {
    if (!this.take("[")) return [];
    const options = [this.#option()];
    while (this.take(",")) options.push(this.#option());
    this.expect("]");
    return options;
  }

  #option(): Option {
    const { line } = this.next;
    const name: NamePart[] = [];
    do {
      const isExtension = this.take("(");
      name.push({ namePart: isExtension ? this.typeName() : this.word(), isExtension });
      if (isExtension) this.expect(")");
    } while (this.take("."));
    this.expect("=");
    if (this.take("+")) this.report("a value cannot start with +");
    const start = this.at;
    this.#skipValue();
    return { name, value: this.tokens.slice(start, this.at), line };
  }

  #skipValue(): void {
    if (this.take("{"))
      for (let open = 1; open > 0; this.at++) {
        if (this.next.kind === "end") throw this.unexpected('"}"');
        if (this.is("{")) open++;
        if (this.is("}")) open--;
      }
    else if (this.next.kind === "string") this.bytes();
    else {
      this.take("-");
      if (this.next.kind !== "word" && this.next.kind !== "number") throw this.unexpected("a value");
      this.at++;
    }
  }
}
