/** Compatibility of dependencies: the properties or the schema that the presence of a property requires. */
import { ownValue } from "@vitrine/core";
import type { Difference } from "../schema.ts";
import { isObject, isSchema, type JsonSchema } from "./documents.ts";
import { one, type Pair } from "./schema-pair.ts";

/** `dependencies` has both kinds, until 2019 gave each a keyword of its own. */
const KEYWORDS = ["dependencies", "dependentRequired", "dependentSchemas"];

export function dependencyDifferences(pair: Pair): readonly Difference[] {
  const { reader, writer, path } = pair;
  const always = namesIn(writer["required"]);
  return demandsOf(reader).flatMap(([name, demand]) => {
    const at = `${path}/dependencies/${name}`;
    const given = demandsOf(writer).flatMap(([of, what]) => (of === name ? [what] : []));
    if (isSchema(demand)) {
      const isGiven = given.some((what) => isSchema(what) && pair.inside(demand, what, at).length === 0);
      if (isGiven) return [];
      const detail = `the reader's dependency schema for ${name} is stricter than the writer's`;
      return [one("DEPENDENCY_SCHEMA_ADDED", at, detail)];
    }
    const there = new Set([name, ...always, ...given.flatMap(namesIn)]);
    const missing = namesIn(demand).filter((required) => !there.has(required));
    if (missing.length === 0) return [];
    const detail = `the reader requires ${missing.join(", ")} when ${name} is present, but the writer does not`;
    return [one("DEPENDENCY_ARRAY_ADDED", at, detail)];
  });
}

function demandsOf(schema: Pair["reader"]): readonly (readonly [string, JsonSchema | readonly unknown[]])[] {
  return KEYWORDS.flatMap((keyword) => {
    const members = ownValue(schema, keyword);
    if (!isObject(members)) return [];
    return Object.entries(members).filter(
      (member): member is [string, JsonSchema | readonly unknown[]] => Array.isArray(member[1]) || isSchema(member[1]),
    );
  });
}

function namesIn(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((name) => typeof name === "string") : [];
}
