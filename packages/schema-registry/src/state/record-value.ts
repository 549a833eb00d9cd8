/**
 * Converts the values of `_schemas` between Confluent's JSON and our types. A malformed value is parsed as null, and
 * treated as absent.
 */
import { SCHEMA_TYPES, type SchemaReference } from "@vitrine/formats/schema";
import {
  type Annotation,
  COMPATIBILITY_LEVELS,
  type Mode,
  MODES,
  type RegistrySettings,
  type SchemaContent,
} from "../types.ts";

export interface SchemaValue {
  readonly id: number;
  readonly content: SchemaContent;
  readonly isDeleted: boolean;
}

type Members = Readonly<Record<string, unknown>>;

export function formatSchema(subject: string, version: number, { id, content, isDeleted }: SchemaValue): Members {
  const { type, text, references, metadata, ruleSet } = content;
  return {
    subject,
    version,
    id,
    // Avro is the default. Omitting it lets older registries read the record.
    ...(type === "AVRO" ? {} : { schemaType: type }),
    ...(references.length === 0 ? {} : { references }),
    ...(metadata === null ? {} : { metadata }),
    ...(ruleSet === null ? {} : { ruleSet }),
    schema: text,
    deleted: isDeleted,
  };
}

export function parseSchema(value: Members): SchemaValue | null {
  const { id, schema, schemaType = "AVRO", references, metadata, ruleSet, deleted } = value;
  const type = SCHEMA_TYPES.find((known) => known === schemaType);
  if (typeof id !== "number" || typeof schema !== "string" || type === undefined) return null;
  const content = {
    type,
    text: schema,
    references: parseReferences(references) ?? [],
    metadata: annotationOf(metadata),
    ruleSet: annotationOf(ruleSet),
  };
  return { id, content, isDeleted: deleted === true };
}

const NONE: readonly SchemaReference[] = [];

/** Returns null if the value is malformed. */
export function parseReferences(value: unknown): readonly SchemaReference[] | null {
  if (value === undefined || value === null) return NONE;
  if (!Array.isArray(value)) return null;
  const references: SchemaReference[] = [];
  for (const item of value) {
    const { name, subject, version }: Record<string, unknown> = { ...item };
    if (typeof name !== "string" || typeof subject !== "string" || typeof version !== "number") return null;
    references.push({ name, subject, version });
  }
  return references;
}

export function annotationOf(value: unknown): Annotation | null {
  const isOne = typeof value === "object" && value !== null && !Array.isArray(value);
  return isOne && Object.keys(value).length > 0 ? (value as Annotation) : null;
}

export function parseSettings(value: Members): RegistrySettings {
  const { compatibilityLevel: level, normalize, alias, compatibilityGroup, compatibilityPolicy: policy } = value;
  const compatibilityLevel = COMPATIBILITY_LEVELS.find((known) => known === level);
  return {
    ...(compatibilityLevel === undefined ? {} : { compatibilityLevel }),
    ...(typeof normalize === "boolean" ? { normalize } : {}),
    ...(typeof alias === "string" && alias !== "" ? { alias } : {}),
    ...(typeof compatibilityGroup === "string" && compatibilityGroup !== "" ? { compatibilityGroup } : {}),
    ...(policy === "STRICT" || policy === "LENIENT" ? { compatibilityPolicy: policy } : {}),
  };
}

export function parseMode(value: Members): Mode | null {
  return MODES.find((known) => known === value["mode"]) ?? null;
}
