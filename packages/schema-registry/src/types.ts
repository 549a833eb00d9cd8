/** The types of the schema registry, named as in Confluent's. */
import type { CompatibilityOptions, SchemaReference, SchemaType } from "@vitrine/formats/schema";

/** User-defined metadata or rules. Stored unchanged, and part of a schema's identity. */
export type Annotation = Readonly<Record<string, unknown>>;

/** A schema's identity: equal content gets the same id. */
export interface SchemaContent {
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly SchemaReference[];
  readonly metadata: Annotation | null;
  readonly ruleSet: Annotation | null;
}

export const COMPATIBILITY_LEVELS = [
  "NONE",
  "BACKWARD",
  "BACKWARD_TRANSITIVE",
  "FORWARD",
  "FORWARD_TRANSITIVE",
  "FULL",
  "FULL_TRANSITIVE",
] as const;
export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number];

export const MODES = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT", "FORWARD"] as const;
export type Mode = (typeof MODES)[number];

/** Global, context or subject settings. Absent fields are inherited from the enclosing scope. */
export interface RegistrySettings extends CompatibilityOptions {
  readonly compatibilityLevel?: CompatibilityLevel;
  /** Schemas are compared and kept in their normal form. */
  readonly normalize?: boolean;
  /** The subject that this name resolves to. */
  readonly alias?: string;
  /** A property of the metadata: only versions with the same value are compared. */
  readonly compatibilityGroup?: string;
}
