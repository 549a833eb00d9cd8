/** The types of the schema registry, named as in Confluent's. */
import type { CompatibilityOptions, SchemaReference, SchemaType } from "@vitrine/formats/schema";

/** Whatever its users write into metadata and rules: kept as it came, and part of what makes a schema another one. */
export type Annotation = Readonly<Record<string, unknown>>;

/** What makes a schema the one that it is: two that are equal in all of it have one id. */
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

/** Of all subjects, a context, or one subject; what is absent comes from the wider one. */
export interface RegistrySettings extends CompatibilityOptions {
  readonly compatibilityLevel?: CompatibilityLevel;
  /** Schemas are compared and kept in their normal form. */
  readonly normalize?: boolean;
  /** Another subject that stands behind this name. */
  readonly alias?: string;
  /** A property of the metadata: only versions with the same value are compared. */
  readonly compatibilityGroup?: string;
}
