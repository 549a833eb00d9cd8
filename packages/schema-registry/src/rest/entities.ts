/** Schemas in the requests and responses of the REST API. */
import { ownValue } from "@vitrine/core";
import { SCHEMA_TYPES } from "@vitrine/formats/schema";
import { contextOf } from "../qualified-subject.ts";
import { RegistryError, registryErrors } from "../registry-error.ts";
import { guidOf } from "../state/guid.ts";
import { annotationOf, parseReferences } from "../state/record-value.ts";
import type { Registry } from "../state/registry.ts";
import type { SchemaVersion } from "../state/registry-state.ts";
import type { Annotation, SchemaContent } from "../types.ts";

export interface BodyOptions {
  /** The `format` query parameter. */
  readonly format: string | null;
  readonly acceptsUnknownProperties: boolean;
}

/** The response fields that do not depend on the subject. */
export function contentBody(
  registry: Registry,
  context: string,
  content: SchemaContent,
  { format, acceptsUnknownProperties }: BodyOptions,
): Readonly<Record<string, unknown>> {
  const { type, text, references, metadata, ruleSet } = content;
  return {
    // Avro-only clients do not know this field.
    ...(type === "AVRO" && !acceptsUnknownProperties ? {} : { schemaType: type }),
    schema: format === null || format === "" ? text : formatted(registry, context, content, format),
    ...(references.length === 0 ? {} : { references }),
    ...(metadata === null ? {} : { metadata }),
    ...(ruleSet === null ? {} : { ruleSet }),
    ...(acceptsUnknownProperties ? { guid: guidOf(content) } : {}),
  };
}

export function versionBody(
  registry: Registry,
  row: SchemaVersion,
  options: BodyOptions,
): Readonly<Record<string, unknown>> {
  const { subject, version, id, isDeleted, writtenMs } = row;
  return {
    subject,
    version,
    id,
    ...contentBody(registry, contextOf(subject), registry.contentOf(row), options),
    ...(options.acceptsUnknownProperties ? { ts: writtenMs, deleted: isDeleted } : {}),
  };
}

function formatted(registry: Registry, context: string, content: SchemaContent, format: string): string {
  const schema = registry.parsed(context, content);
  return (typeof schema === "string" ? null : schema.formatted(format)) ?? content.text;
}

/** A schema as it is sent to be registered, looked up or compared. */
export function contentIn(body: Readonly<Record<string, unknown>>): SchemaContent | RegistryError {
  const { schema, schemaType, references, metadata, ruleSet } = body;
  const type = SCHEMA_TYPES.find((known) => known === (schemaType ?? "AVRO"));
  if (type === undefined)
    return registryErrors.invalidSchema(
      `schemaType must be one of ${SCHEMA_TYPES.join(", ")}, not ${JSON.stringify(schemaType)}`,
    );
  if (typeof schema !== "string" || schema.trim() === "")
    return registryErrors.invalidSchema(
      'the body must contain the schema as a string: {"schema": "{\\"type\\": \\"string\\"}"}',
    );
  const read = parseReferences(references);
  if (read === null)
    return registryErrors.invalidSchema(
      'references must have the form [{"name": "Item", "subject": "item-value", "version": 1}]',
    );
  const rules = annotationOf(ruleSet);
  const wrong = rules === null ? null : wrongRules(rules);
  if (wrong !== null) return registryErrors.invalidRules(wrong);
  return { type, text: schema, references: read, metadata: annotationOf(metadata), ruleSet: rules };
}

const NUMBER_MAX = 2 ** 31 - 1;

/** An explicit id or version, or null. Clients also send 0 or -1 for none. */
export function numberIn(
  body: Readonly<Record<string, unknown>>,
  name: "id" | "version",
): number | null | RegistryError {
  const value = ownValue(body, name) ?? null;
  if (value === null || (typeof value === "number" && value <= 0)) return null;
  if (typeof value === "number" && Number.isInteger(value) && value <= NUMBER_MAX) return value;
  return registryErrors.invalidSchema(`${name} must be an integer up to ${NUMBER_MAX}, not ${JSON.stringify(value)}`);
}

/** Clients execute the rules, so only their structure is validated. */
function wrongRules(ruleSet: Annotation): string | null {
  for (const [kind, rules] of Object.entries(ruleSet)) {
    if (rules === null || rules === undefined) continue;
    if (!["domainRules", "migrationRules", "encodingRules"].includes(kind))
      return `${kind} is not a valid member of a rule set`;
    if (!Array.isArray(rules)) return `${kind} must be an array of rules`;
    const names = new Set<unknown>();
    for (const rule of rules) {
      const { name, type }: Record<string, unknown> = { ...rule };
      if (typeof name !== "string" || typeof type !== "string") return `a rule of ${kind} needs a name and a type`;
      if (names.has(name)) return `${kind} has two rules called ${name}`;
      names.add(name);
    }
  }
  return null;
}
