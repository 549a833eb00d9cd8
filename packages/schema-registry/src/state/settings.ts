/** Changes settings and modes: globally (null), for a context or for a subject. */
import { contextOf, nameOf } from "../qualified-subject.ts";
import { type RegistryError, registryErrors } from "../registry-error.ts";
import type { Mode, RegistrySettings } from "../types.ts";
import type { Decision, RegistryRecord } from "./decision.ts";
import type { Registry } from "./registry.ts";

/** Omitted settings are unchanged. */
export function changeSettings(
  registry: Registry,
  of: string | null,
  settings: RegistrySettings,
): Decision<RegistrySettings> {
  const value = { ...(of === null ? {} : { subject: of }), ...registry.state.settings(of), ...settings };
  return { records: [{ key: { keytype: "CONFIG", subject: of }, value }], reply: settings };
}

export function dropSettings(registry: Registry, of: string | null): Decision<RegistrySettings> | RegistryError {
  const before = registry.state.settings(of);
  if (before === undefined && of !== null) return registryErrors.noSettings(of);
  return {
    records: before === undefined ? [] : [{ key: { keytype: "CONFIG", subject: of }, value: null }],
    reply: before ?? registry.settingsFor(""),
  };
}

/** Imported ids could collide with existing ones, so IMPORT mode requires an empty scope unless forced. */
export function changeMode(
  registry: Registry,
  of: string | null,
  mode: Mode,
  isForced: boolean,
): Decision<Mode> | RegistryError {
  const inTheWay = mode === "IMPORT" && !isForced ? firstSubject(registry, of) : undefined;
  if (inTheWay !== undefined)
    return registryErrors.notPermitted(
      `Cannot import since found existing subjects, such as ${inTheWay}; delete them, or use force=true`,
    );
  const value = { ...(of === null ? {} : { subject: of }), mode };
  return { records: [{ key: { keytype: "MODE", subject: of }, value }], reply: mode };
}

export function dropMode(registry: Registry, of: string | null, isRecursive: boolean): Decision<Mode> | RegistryError {
  const before = registry.state.mode(of);
  if (before === undefined && of !== null && !isRecursive) return registryErrors.noMode(of);
  const scopes = [of, ...(isRecursive ? subjectsUnder(registry, of) : [])];
  const records = scopes
    .filter((scope) => registry.state.mode(scope) !== undefined)
    .map((subject): RegistryRecord => ({ key: { keytype: "MODE", subject }, value: null }));
  return { records, reply: before ?? "READWRITE" };
}

function subjectsUnder(registry: Registry, of: string | null): readonly string[] {
  const subjects = [...registry.state.subjects()];
  if (of === null) return subjects;
  return subjects.filter((subject) => (nameOf(of) === "" ? contextOf(subject) === contextOf(of) : subject === of));
}

function firstSubject(registry: Registry, of: string | null): string | undefined {
  return subjectsUnder(registry, of).find((subject) => registry.liveVersions(subject).length > 0);
}
