/**
 * Deletes versions and subjects in two steps. A soft delete hides them, but their ids still resolve; a permanent delete
 * removes them.
 */
import { contextOf, DEFAULT_CONTEXT } from "../qualified-subject.ts";
import { type RegistryError, registryErrors } from "../registry-error.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import { formatSchema } from "./record-value.ts";
import type { Registry } from "./registry.ts";
import type { SchemaVersion } from "./registry-state.ts";

export function deleteVersion(
  registry: Registry,
  subject: string,
  version: number,
  isPermanent: boolean,
): Decision<number> | RegistryError {
  const closed = checkMode(registry, subject);
  if (closed !== null) return closed;
  const row = registry.state.version(subject, version);
  if (registry.state.versions(subject).length === 0) return registryErrors.unknownSubject(subject);
  if (row === undefined) return registryErrors.unknownVersion(version);
  if (isPermanent && !row.isDeleted) return registryErrors.versionIsNotDeleted(subject, version);
  if (!isPermanent && row.isDeleted) return registryErrors.versionIsDeleted(subject, version);
  const used = usedBy(registry, [row]);
  if (used !== null) return used;
  if (isPermanent) return { records: tombstones(registry, [row]), reply: version };
  const value = formatSchema(subject, version, { id: row.id, content: registry.contentOf(row), isDeleted: true });
  const isLast = registry.liveVersions(subject).length === 1;
  return {
    records: [
      { key: { keytype: "SCHEMA", subject, version }, value },
      ...(isLast ? settingTombstones(registry, subject) : []),
    ],
    reply: version,
  };
}

export function deleteSubject(
  registry: Registry,
  subject: string,
  isPermanent: boolean,
): Decision<readonly number[]> | RegistryError {
  const closed = checkMode(registry, subject);
  if (closed !== null) return closed;
  const rows = registry.state.versions(subject);
  const live = rows.filter(({ isDeleted }) => !isDeleted);
  const last = rows.at(-1);
  if (last === undefined) return registryErrors.unknownSubject(subject);
  // Soft-deleted versions can still be referenced.
  const used = usedBy(registry, isPermanent ? rows : live);
  if (isPermanent) {
    if (live.length > 0) return registryErrors.subjectIsNotDeleted(subject);
    if (used !== null) return used;
    const mark: RegistryRecord = { key: { keytype: "DELETE_SUBJECT", subject }, value: null };
    return { records: [...tombstones(registry, rows), mark], reply: rows.map(({ version }) => version) };
  }
  if (live.length === 0) return registryErrors.subjectIsDeleted(subject);
  if (used !== null) return used;
  return {
    records: [
      { key: { keytype: "DELETE_SUBJECT", subject }, value: { subject, version: last.version } },
      ...settingTombstones(registry, subject),
    ],
    reply: live.map(({ version }) => version),
  };
}

export function deleteContext(registry: Registry, context: string): Decision<null> | RegistryError {
  const isThere = [...registry.state.contexts()].includes(context);
  if (!isThere) return registryErrors.unknownSubject(`:${context}:`);
  const [schema] = registry.state.schemas(context);
  if (schema !== undefined || context === DEFAULT_CONTEXT) return registryErrors.contextNotEmpty(context);
  return { records: [{ key: { keytype: "CONTEXT", context }, value: null }], reply: null };
}

function checkMode(registry: Registry, subject: string): RegistryError | null {
  const mode = registry.modeFor(subject);
  return mode === "READONLY" || mode === "READONLY_OVERRIDE" ? registryErrors.isReadOnly(subject, mode) : null;
}

function usedBy(registry: Registry, rows: readonly SchemaVersion[]): RegistryError | null {
  for (const { subject, version } of rows) {
    const users = registry.state.usersOf(subject, version);
    if (users.length > 0) return registryErrors.isReferenced(subject, version, users);
  }
  return null;
}

/**
 * Also stores the context's highest id if its schema is deleted. Reusing the id would decode existing data with the
 * wrong schema.
 */
function tombstones(registry: Registry, rows: readonly SchemaVersion[]): readonly RegistryRecord[] {
  const context = contextOf(rows[0]!.subject);
  const idMax = registry.state.idMax(context);
  const memory: RegistryRecord[] = rows.some(({ id }) => id === idMax)
    ? [{ key: { keytype: "CONTEXT", context }, value: { tenant: "default", context }, idMax }]
    : [];
  return [
    ...memory,
    ...rows.map(({ subject, version }): RegistryRecord => ({
      key: { keytype: "SCHEMA", subject, version },
      value: null,
    })),
  ];
}

/** A recreated subject must not inherit the old settings and mode. */
function settingTombstones({ state }: Registry, subject: string): readonly RegistryRecord[] {
  return [
    ...(state.settings(subject) === undefined ? [] : [{ key: { keytype: "CONFIG", subject }, value: null } as const]),
    ...(state.mode(subject) === undefined ? [] : [{ key: { keytype: "MODE", subject }, value: null } as const]),
  ];
}
