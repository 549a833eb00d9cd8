/** Compatibility of array schemas: length, tuple items and remaining items. */
import type { Difference } from "../schema.ts";
import { isSchema, type JsonSchema, listOf } from "./documents.ts";
import { boundDifference } from "./scalar-differences.ts";
import { difference, type Pair } from "./schema-pair.ts";

export function arrayDifferences(pair: Pair): readonly Difference[] {
  const reader = itemsOf(pair.reader);
  const writer = itemsOf(pair.writer);
  const first = Math.max(reader.first.length, writer.first.length);
  const found: Difference[] = [
    ...boundDifference(pair, "maxItems", 1),
    ...boundDifference(pair, "minItems", -1),
    ...containsDifferences(pair),
  ];
  if (pair.reader["uniqueItems"] === true && pair.writer["uniqueItems"] !== true)
    found.push(
      difference("UNIQUE_ITEMS_ADDED", pair.path, "the reader requires unique items, but the writer allows duplicates"),
    );
  for (let at = 0; at < first; at++)
    found.push(
      ...pair.inside(reader.first[at] ?? reader.rest, writer.first[at] ?? writer.rest, `${pair.path}/items/${at}`),
    );
  return [...found, ...pair.inside(reader.rest, writer.rest, `${pair.path}/items`)];
}

/** Compares `minContains` and `maxContains`. `contains` itself must be equal. */
function containsDifferences(pair: Pair): readonly Difference[] {
  const { reader, writer } = pair;
  if (reader["contains"] === undefined) return [];
  const counted = { ...pair, reader: { minContains: 1, ...reader }, writer: { minContains: 1, ...writer } };
  return [...boundDifference(counted, "maxContains", 1), ...boundDifference(counted, "minContains", -1)];
}

interface Items {
  readonly first: readonly JsonSchema[];
  readonly rest: JsonSchema;
}

/** `prefixItems` with `items`, or before 2020 `items` as an array with `additionalItems`. */
function itemsOf(schema: Pair["reader"]): Items {
  const { prefixItems, items, additionalItems } = schema;
  const schemaOr = (value: unknown): JsonSchema => (isSchema(value) ? value : true);
  if (Array.isArray(prefixItems)) return { first: listOf(prefixItems), rest: schemaOr(items) };
  if (Array.isArray(items)) return { first: listOf(items), rest: schemaOr(additionalItems) };
  return { first: [], rest: schemaOr(items) };
}
