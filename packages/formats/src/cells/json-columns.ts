import { ownValue } from "@vitrine/core";
import { type Documents, isSchema, listOf, type Located } from "../json-schema/documents.ts";
import { matches } from "../json-schema/pattern.ts";
import { isObject } from "../json/parse.ts";
import { ANY_KIND, type CellKind, type Columns } from "./columns.ts";

/** References may form a cycle. */
const DEPTH_MAX = 20;

type Keywords = Readonly<Record<string, unknown>>;
/** What one subschema allows, without those that it combines; null: it does not restrict the column. */
type Allowed = (keywords: Keywords, document: string) => readonly CellKind[] | null;

export function jsonColumns(documents: Documents): Columns {
  const root = documents.follow("#", "")!;
  const kindsAt = (located: Located) => combined(documents, located, ownKinds, 0);
  const { schema } = documents.resolved(root);
  const properties = isObject(schema) ? schema["properties"] : undefined;
  return {
    names: isObject(properties) ? Object.keys(properties) : [],
    kindsOf(column) {
      if (column === null) return kindsAt(root) ?? ANY_KIND;
      const ofMember: Allowed = (keywords, document) => {
        const member = memberOf(keywords, column);
        return isSchema(member) && member !== false ? kindsAt({ schema: member, document }) : null;
      };
      return combined(documents, root, ofMember, 0) ?? ANY_KIND;
    },
  };
}

function memberOf(keywords: Keywords, column: string | number): unknown {
  const { properties, patternProperties, additionalProperties, prefixItems, items } = keywords;
  if (typeof column === "number")
    return [prefixItems, items].find((tuple): tuple is unknown[] => Array.isArray(tuple))?.[column] ?? items;
  const named = isObject(properties) ? ownValue(properties, column) : undefined;
  if (named !== undefined) return named;
  const patterns = isObject(patternProperties) ? Object.entries(patternProperties) : [];
  return patterns.find(([pattern]) => matches(pattern, column))?.[1] ?? additionalProperties;
}

function combined(documents: Documents, located: Located, allowed: Allowed, depth: number): readonly CellKind[] | null {
  const { schema, document } = located;
  if (!isObject(schema) || depth > DEPTH_MAX) return null;
  const below = (part: Located | null) => part && combined(documents, part, allowed, depth + 1);
  const each = (parts: unknown) => listOf(parts).map((part) => below({ schema: part, document }));
  const { $ref: reference, allOf, anyOf, oneOf } = schema;
  const either = [anyOf, oneOf].map((parts) => {
    const found = each(parts).filter((kinds) => kinds !== null);
    return found.length === 0 ? null : found.flat();
  });
  const target = typeof reference === "string" ? below(documents.follow(reference, document)) : null;
  const limits = [allowed(schema, document), target, ...each(allOf), ...either].filter((kinds) => kinds !== null);
  return limits.length === 0 ? null : ANY_KIND.filter((kind) => limits.every((kinds) => kinds.includes(kind)));
}

const KINDS: ReadonlyMap<unknown, CellKind> = new Map([
  ["null", "null"],
  ["boolean", "boolean"],
  ["integer", "number"],
  ["number", "number"],
  ["string", "string"],
  ["object", "container"],
  ["array", "container"],
]);

function ownKinds(keywords: Keywords): readonly CellKind[] | null {
  const { type, enum: values = "const" in keywords ? [keywords["const"]] : undefined } = keywords;
  if (Array.isArray(values))
    return values.flatMap((value) => KINDS.get(value === null ? "null" : typeof value) ?? "number");
  return type === undefined ? null : [type].flat().flatMap((name) => KINDS.get(name) ?? []);
}
