/** An index of a reader's `oneOf` or `anyOf`, so that long lists are not compared pair by pair (SR41). */
import type { JsonSchema } from "./documents.ts";
import type { SchemaEquality } from "./schema-equality.ts";
import { listedValues } from "./types-of.ts";

export class Alternatives {
  readonly branches: readonly JsonSchema[];
  readonly #equality: SchemaEquality;
  readonly #byShape = new Map<number, number>();
  readonly #byValue = new Map<string, number[]>();
  /** Branches without `const` or `enum`. */
  readonly #unlisted: number[] = [];

  constructor(branches: readonly JsonSchema[], equality: SchemaEquality, resolve: (branch: JsonSchema) => JsonSchema) {
    this.branches = branches;
    this.#equality = equality;
    for (const [at, branch] of branches.entries()) {
      this.#byShape.set(equality.shapeNumber(branch), at);
      const values = valuesOf(resolve(branch));
      if (values === null) this.#unlisted.push(at);
      for (const value of values ?? []) {
        if (!this.#byValue.has(value)) this.#byValue.set(value, []);
        this.#byValue.get(value)!.push(at);
      }
    }
  }

  /** The indexes of all branches that may accept `writer`, likeliest first. `parts`: what it was merged from. */
  *candidates(writer: JsonSchema, parts: readonly JsonSchema[]): Generator<number> {
    yield* parts.flatMap((part) => this.#byShape.get(this.#equality.shapeNumber(part)) ?? []);
    const value = valuesOf(writer)?.[0];
    if (value === undefined) return yield* this.branches.keys();
    yield* this.#byValue.get(value) ?? [];
    yield* this.#unlisted;
  }
}

function valuesOf(schema: JsonSchema): readonly string[] | null {
  return typeof schema === "boolean" ? null : listedValues(schema);
}
