/**
 * Deletes versions and subjects in two steps. A soft delete hides them, but their ids still resolve; a permanent delete
 * removes them.
 */
import { contextOf, DEFAULT_CONTEXT } from "../qualified-subject.ts";
import { type Refusal, refusals } from "../refusal.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import { formatSchema } from "./record-value.ts";
import type { Registry } from "./registry.ts";
import type { SchemaVersion } from "./registry-state.ts";

export function deleteVersion(
  registry: Registry,
  subject: string,
  version: number,
  isPermanent: boolean,
): Decision<number> | Refusal {
  const closed = checkMode(registry, subject);
  if (closed !== null) return closed;
  const row = registry.state.version(subject, version);
  if (registry.state.versions(subject).length === 0) return refusals.unknownSubject(subject);
  if (row === undefined) return refusals.unknownVersion(subject, version);
  if (isPermanent && !row.isDeleted) return refusals.versionIsNotDeleted(subject, version);
  if (!isPermanent && row.isDeleted) return refusals.versionIsDeleted(subject, version);
  const used = usedBy(registry, [row]);
  if (used !== null) return used;
  if (isPermanent) return { records: gone(registry, [row]), reply: version };
  const value = formatSchema(subject, version, { id: row.id, content: registry.contentOf(row), isDeleted: true });
  const isLast = registry.liveVersions(subject).length === 1;
  return {
    records: [
      { key: { keytype: "SCHEMA", subject, version }, value },
      ...(isLast ? ownChoices(registry, subject) : []),
    ],
    reply: version,
  };
}

export function deleteSubject(
  registry: Registry,
  subject: string,
  isPermanent: boolean,
): Decision<readonly number[]> | Refusal {
  const closed = checkMode(registry, subject);
  if (closed !== null) return closed;
  const rows = registry.state.versions(subject);
  const live = rows.filter(({ isDeleted }) => !isDeleted);
  const last = rows.at(-1);
  if (last === undefined) return refusals.unknownSubject(subject);
  // Also what is deleted can be referred to.
  const used = usedBy(registry, isPermanent ? rows : live);
  if (isPermanent) {
    if (live.length > 0) return refusals.subjectIsNotDeleted(subject);
    if (used !== null) return used;
    const mark: RegistryRecord = { key: { keytype: "DELETE_SUBJECT", subject }, value: null };
    return { records: [...gone(registry, rows), mark], reply: rows.map(({ version }) => version) };
  }
  if (live.length === 0) return refusals.subjectIsDeleted(subject);
  if (used !== null) return used;
  return {
    records: [
      { key: { keytype: "DELETE_SUBJECT", subject }, value: { subject, version: last.version } },
      ...ownChoices(registry, subject),
    ],
    reply: live.map(({ version }) => version),
  };
}

export function deleteContext(registry: Registry, context: string): Decision<null> | Refusal {
  const isThere = [...registry.state.contexts()].includes(context);
  if (!isThere) return refusals.unknownSubject(`in the context ${context}`);
  const [schema] = registry.state.schemas(context);
  if (schema !== undefined || context === DEFAULT_CONTEXT) return refusals.contextNotEmpty(context);
  return { records: [{ key: { keytype: "CONTEXT", context }, value: null }], reply: null };
}

function checkMode(registry: Registry, subject: string): Refusal | null {
  const mode = registry.modeFor(subject);
  return mode === "READONLY" || mode === "READONLY_OVERRIDE"
    ? refusals.notPermitted(`${subject} is in ${mode} mode, which does not allow deletion`)
    : null;
}

function usedBy(registry: Registry, rows: readonly SchemaVersion[]): Refusal | null {
  for (const { subject, version } of rows) {
    const users = registry.state.usersOf(subject, version);
    if (users.length > 0) return refusals.isReferenced(subject, version, users);
  }
  return null;
}

/** Tombstones. The highest id of the context would be forgotten with its schema, and given to another: data with it would be read wrongly. */
function gone(registry: Registry, rows: readonly SchemaVersion[]): readonly RegistryRecord[] {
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

/** A subject that comes again begins without the choices of the old one. */
function ownChoices({ state }: Registry, subject: string): readonly RegistryRecord[] {
  return [
    ...(state.settings(subject) === undefined ? [] : [{ key: { keytype: "CONFIG", subject }, value: null } as const]),
    ...(state.mode(subject) === undefined ? [] : [{ key: { keytype: "MODE", subject }, value: null } as const]),
  ];
}
