/** The view of a schema that the registry's decisions use. Each operation is a task, so that it has a time budget. */
import type { Difference, SchemaMatch, SchemaType } from "@vitrine/formats/schema";
import type { SchemaSource } from "../budget/schema-source.ts";
import type { RunTask } from "../budget/tasks.ts";
import type { RegistrySettings } from "../types.ts";

/** See `ParsedSchema`. */
export interface InspectedSchema {
  readonly source: SchemaSource;
  readonly type: SchemaType;
  readonly text: string;
  readonly violation: string | null;
  matches(stored: InspectedSchema, match: SchemaMatch): boolean;
  normalized(): string;
  differencesFrom(writer: InspectedSchema, settings: RegistrySettings): readonly Difference[];
  formatted(format: string): string | null;
}

/** The schema, or why it is invalid. */
export function inspect(source: SchemaSource, run: RunTask): InspectedSchema | string {
  const described = run({ task: "describe", schema: source }, null);
  if ("fault" in described) return described.fault;
  return {
    source,
    type: source.type,
    text: described.text,
    violation: described.violation,
    matches(stored, match) {
      const found = run({ task: "match", schema: source, other: stored.source }, match);
      return "isSame" in found && found.isSame;
    },
    normalized() {
      const normal = run({ task: "normalize", schema: source }, null);
      return "fault" in normal ? described.text : normal.text;
    },
    differencesFrom(writer, { compatibilityPolicy = "STRICT" }) {
      const found = run({ task: "compare", schema: source, other: writer.source }, { compatibilityPolicy });
      return "fault" in found ? [{ rule: "NOT_COMPARABLE", path: "", detail: found.fault }] : found.differences;
    },
    formatted(format) {
      const found = run({ task: "format", schema: source }, format);
      return "fault" in found ? null : found.text;
    },
  };
}
