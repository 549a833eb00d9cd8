/**
 * Compatibility of object schemas. It depends on the content model: open (any additional property is allowed), closed
 * (none is), or partially open. With an open writer, a property that only the reader declares may hold any value.
 */
import { ownValue } from "@vitrine/core";
import { isObject } from "../json/parse.ts";
import type { Difference } from "../schema.ts";
import { ANNOTATIONS, isSchema, type JsonSchema } from "./documents.ts";
import { matches } from "./pattern.ts";
import { dependencyDifferences } from "./dependency-differences.ts";
import { boundDifference } from "./scalar-differences.ts";
import { difference, type Pair } from "./schema-pair.ts";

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
    const accepted = reader.schemaOf(name);
    if (!writer.properties.has(name) && writer.others === true && !writer.hasPattern(name)) {
      if (!pair.isLenient && !allowsAll(accepted))
        found.push(
          difference(
            "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
            at,
            `the reader constrains ${name}, but the writer's open content model allows any value for it; ` +
              'a writer with "additionalProperties": false never writes it',
          ),
        );
    } else if (accepted === false && writer.schemaOf(name) !== false)
      found.push(
        difference(
          "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
          at,
          `the reader does not allow the property ${name}, but the writer does; ` +
            "a reader with an open content model ignores it",
        ),
      );
    else found.push(...pair.inside(accepted, writer.schemaOf(name), at));
  }
  for (const name of reader.required) {
    if (writer.required.has(name) || hasDefault(reader.properties.get(name))) continue;
    found.push(
      difference(
        "REQUIRED_PROPERTY_ADDED",
        `${path}/properties/${name}`,
        `the reader requires ${name}, but the writer does not; make it optional, or give it a default`,
      ),
    );
  }
  for (const [pattern, schema] of reader.patterns)
    found.push(
      ...pair.inside(schema, writer.patterns.get(pattern) ?? writer.others, `${path}/patternProperties/${pattern}`),
    );
  if (reader.others === false && writer.others !== false)
    found.push(
      difference(
        "ADDITIONAL_PROPERTIES_REMOVED",
        path,
        "the reader allows no additional properties, but the writer does",
      ),
    );
  else found.push(...pair.inside(reader.others, writer.others, `${path}/additionalProperties`));
  return found;
}

class ObjectModel {
  readonly properties: ReadonlyMap<string, JsonSchema>;
  readonly patterns: ReadonlyMap<string, JsonSchema>;
  readonly required: ReadonlySet<string>;
  /** The schema of additional properties. */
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
