/** What the comparisons of the individual keywords share. */
import type { Difference } from "../schema.ts";
import type { JsonSchema } from "./documents.ts";

/** An object schema with its keywords, and the means to compare what is in it. */
export interface Pair {
  readonly reader: { readonly [keyword: string]: unknown };
  readonly writer: { readonly [keyword: string]: unknown };
  readonly isLenient: boolean;
  readonly path: string;
  inside(reader: JsonSchema, writer: JsonSchema, path: string): readonly Difference[];
}

export function one(rule: string, path: string, detail: string): Difference {
  return { rule, path, detail };
}
