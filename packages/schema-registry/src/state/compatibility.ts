/**
 * Checks a new schema version against the effective compatibility level, and returns a message for each
 * incompatibility.
 */
import { DIFFERENCES_MAX } from "@vitrine/formats/budget";
import type { Difference } from "@vitrine/formats/schema";
import type { CompatibilityLevel, RegistrySettings } from "../types.ts";
import { contextOf } from "../qualified-subject.ts";
import type { InspectedSchema } from "./inspected-schema.ts";
import type { Registry } from "./registry.ts";
import type { SchemaVersion } from "./registry-state.ts";

const DIRECTIONS: Readonly<Record<CompatibilityLevel, { reads: boolean; isRead: boolean; all: boolean }>> = {
  NONE: { reads: false, isRead: false, all: false },
  BACKWARD: { reads: true, isRead: false, all: false },
  BACKWARD_TRANSITIVE: { reads: true, isRead: false, all: true },
  FORWARD: { reads: false, isRead: true, all: false },
  FORWARD_TRANSITIVE: { reads: false, isRead: true, all: true },
  FULL: { reads: true, isRead: true, all: false },
  FULL_TRANSITIVE: { reads: true, isRead: true, all: true },
};

/** `versions` is ascending. Non-transitive levels check only the last one. */
export function incompatibilities(
  registry: Registry,
  schema: InspectedSchema,
  versions: readonly SchemaVersion[],
  settings: RegistrySettings,
): readonly string[] {
  const { compatibilityLevel: level = "BACKWARD" } = settings;
  const { reads, isRead, all } = DIRECTIONS[level];
  if (!reads && !isRead) return [];
  const reasons: string[] = [];
  for (const row of all ? versions.toReversed() : versions.slice(-1)) {
    if (reasons.length >= DIFFERENCES_MAX) break;
    const content = registry.contentOf(row);
    if (content.type !== schema.type) {
      reasons.push(`${level}: version ${row.version} is ${content.type}, but this schema is ${schema.type}`);
      continue;
    }
    const other = registry.parsed(contextOf(row.subject), content);
    if (typeof other === "string") {
      reasons.push(`${level}: version ${row.version} cannot be compared: ${other}`);
      continue;
    }
    const render = (what: string) => (difference: Difference) =>
      `${level}: ${what}: ${difference.path === "" ? "" : `${difference.path}: `}${difference.detail} (${difference.rule})`;
    if (reads)
      reasons.push(
        ...schema
          .differencesFrom(other, settings)
          .map(render(`this schema cannot read all data written with version ${row.version}`)),
      );
    if (isRead)
      reasons.push(
        ...other
          .differencesFrom(schema, settings)
          .map(render(`version ${row.version} cannot read all data written with this schema`)),
      );
  }
  return reasons.slice(0, DIFFERENCES_MAX);
}
