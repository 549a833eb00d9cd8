/**
 * Objects. What counts is the content model: open (any other property may be there), closed (none), or in between. A property that the reader knows and
 * the writer does not name may hold anything in what was written with an open model.
 */
import { ownValue } from "@vitrine/core";
import type { Difference } from "../types.ts";
import { one, type Pair } from "./differences.ts";
import { ANNOTATIONS, isObject, isSchema, type JsonSchema } from "./documents.ts";
import { matches } from "./pattern.ts";
import { dependencyDifferences } from "./dependency-differences.ts";
import { boundDifference } from "./scalar-differences.ts";

export function objectDifferences(pair: Pair): readonly Difference[] {
  const { path } = pair;
  const reader = new ObjectModel(pair.reader);
  const writer = new ObjectModel(pair.writer);
  const found: Difference[] = [
    ...boundDifference(pair, "maxProperties", 1),
    ...boundDifference(pair, "minProperties", -1),
    ...dependencyDifferences(pair),
  ];
  for (const name of new Set([...reader.properties.keys(), ...writer.properties.keys()])) {
    const at = `${path}/properties/${name}`;
    const taken = reader.schemaOf(name);
    if (!writer.properties.has(name) && writer.others === true && !writer.hasPattern(name)) {
      if (!pair.isLenient && !allowsAll(taken))
        found.push(
          one(
            "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
            at,
            `the reader says what ${name} is, and the writer lets it be anything: what is written may not fit. A writer with "additionalProperties": false writes none`,
          ),
        );
    } else if (taken === false && writer.schemaOf(name) !== false)
      found.push(
        one(
          "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
          at,
          `the reader allows no property ${name}, which may be written; an open reader passes over it`,
        ),
      );
    else found.push(...pair.inside(taken, writer.schemaOf(name), at));
  }
  for (const name of reader.required) {
    if (writer.required.has(name) || hasDefault(reader.properties.get(name))) continue;
    found.push(
      one(
        "REQUIRED_PROPERTY_ADDED",
        `${path}/properties/${name}`,
        `the reader requires ${name}, which may be missing in what is written; make it optional, or give it a default`,
      ),
    );
  }
  for (const [pattern, schema] of reader.patterns)
    found.push(
      ...pair.inside(schema, writer.patterns.get(pattern) ?? writer.others, `${path}/patternProperties/${pattern}`),
    );
  if (reader.others === false && writer.others !== false)
    found.push(
      one(
        "ADDITIONAL_PROPERTIES_REMOVED",
        path,
        "the reader allows no properties besides those that it names, and others may be written",
      ),
    );
  else found.push(...pair.inside(reader.others, writer.others, `${path}/additionalProperties`));
  return found;
}

class ObjectModel {
  readonly properties: ReadonlyMap<string, JsonSchema>;
  readonly patterns: ReadonlyMap<string, JsonSchema>;
  readonly required: ReadonlySet<string>;
  /** What any other property has to be. */
  readonly others: JsonSchema;

  constructor(schema: Pair["reader"]) {
    this.properties = schemasIn(schema["properties"]);
    this.patterns = schemasIn(schema["patternProperties"]);
    const { required } = schema;
    this.required = new Set(Array.isArray(required) ? required.filter((name) => typeof name === "string") : []);
    const others = schema["additionalProperties"] ?? schema["unevaluatedProperties"];
    this.others = isSchema(others) ? (allowsAll(others) ? true : others) : true;
  }

  schemaOf(name: string): JsonSchema {
    const known = this.properties.get(name);
    if (known !== undefined) return known;
    for (const [pattern, schema] of this.patterns) if (matches(pattern, name)) return schema;
    return this.others;
  }

  hasPattern(name: string): boolean {
    return [...this.patterns.keys()].some((pattern) => matches(pattern, name));
  }
}

function schemasIn(value: unknown): ReadonlyMap<string, JsonSchema> {
  const members = isObject(value) ? Object.entries(value) : [];
  return new Map(members.filter((member): member is [string, JsonSchema] => isSchema(member[1])));
}

function allowsAll(schema: JsonSchema): boolean {
  return schema === true || (schema !== false && Object.keys(schema).every((keyword) => ANNOTATIONS.has(keyword)));
}

function hasDefault(schema: JsonSchema | undefined): boolean {
  return typeof schema === "object" && ownValue(schema, "default") !== undefined;
}
