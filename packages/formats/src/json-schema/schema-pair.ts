/** What the comparisons of the individual keywords share. */
import type { Difference } from "../schema.ts";
import type { JsonSchema } from "./documents.ts";

/** The two schemas being compared. `inside` compares their subschemas. */
export interface Pair {
  readonly reader: { readonly [keyword: string]: unknown };
  readonly writer: { readonly [keyword: string]: unknown };
  readonly isLenient: boolean;
  readonly path: string;
  inside(reader: JsonSchema, writer: JsonSchema, path: string): readonly Difference[];
}

export function difference(rule: string, path: string, detail: string): Difference {
  return { rule, path, detail };
}
