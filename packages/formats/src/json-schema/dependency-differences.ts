/** Compatibility of dependencies: the properties or the schema that the presence of a property requires. */
import { ownValue } from "@vitrine/core";
import { isObject } from "../json/parse.ts";
import type { Difference } from "../schema.ts";
import { isSchema, type JsonSchema } from "./documents.ts";
import { difference, type Pair } from "./schema-pair.ts";

/** Draft 2019-09 split `dependencies` into the other two. */
const KEYWORDS = ["dependencies", "dependentRequired", "dependentSchemas"];

export function dependencyDifferences(pair: Pair): readonly Difference[] {
  const { reader, writer, path } = pair;
  const always = namesIn(writer["required"]);
  return dependenciesOf(reader).flatMap(([name, dependency]) => {
    const at = `${path}/dependencies/${name}`;
    const given = dependenciesOf(writer).flatMap(([of, what]) => (of === name ? [what] : []));
    if (isSchema(dependency)) {
      const isGiven = given.some((what) => isSchema(what) && pair.inside(dependency, what, at).length === 0);
      if (isGiven) return [];
      const detail = `the reader's dependency schema for ${name} is stricter than the writer's`;
      return [difference("DEPENDENCY_SCHEMA_ADDED", at, detail)];
    }
    const guaranteed = new Set([name, ...always, ...given.flatMap(namesIn)]);
    const missing = namesIn(dependency).filter((required) => !guaranteed.has(required));
    if (missing.length === 0) return [];
    const detail = `the reader requires ${missing.join(", ")} when ${name} is present, but the writer does not`;
    return [difference("DEPENDENCY_ARRAY_ADDED", at, detail)];
  });
}

function dependenciesOf(schema: Pair["reader"]): readonly (readonly [string, JsonSchema | readonly unknown[]])[] {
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
