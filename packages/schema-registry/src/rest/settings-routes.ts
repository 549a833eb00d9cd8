/** Compatibility, settings, modes and contexts. */
import { ownValue } from "@vitrine/core";
import { contextOf, DEFAULT_CONTEXT, subjectIn } from "../qualified-subject.ts";
import { RegistryError, registryErrors, UNKNOWN_SUBJECT } from "../registry-error.ts";
import { changeMode, changeSettings, dropMode, dropSettings } from "../state/settings.ts";
import { incompatibilities } from "../state/compatibility.ts";
import { parseSettings } from "../state/record-value.ts";
import { readSchema } from "../state/register.ts";
import type { Registry } from "../state/registry.ts";
import type { SchemaVersion } from "../state/registry-state.ts";
import { deleteContext } from "../state/remove.ts";
import { COMPATIBILITY_LEVELS, MODES, type RegistrySettings } from "../types.ts";
import { contentIn } from "./entities.ts";
import { flag, optionalFlag, isLatest, page, type Route, scopeOf, resolvedSubject, versionOf } from "./exchange.ts";

/** Checks against the version in the path, or all versions. Any valid schema is compatible with an empty subject. */
export const checkCompatibility: Route = (call) => {
  const body = call.body();
  const sent = body instanceof RegistryError ? body : contentIn(body);
  if (sent instanceof RegistryError) return sent;
  const requested = call.part("version");
  const isVerbose = flag(call.query, "verbose");
  return call.registry.read((registry) => {
    const subject = resolvedSubject(registry, call);
    const denial = call.access.requireReferences(registry, subject, sent);
    if (denial !== null) return denial;
    const rows = requested === "" ? registry.liveVersions(subject) : versionsNamed(registry, subject, requested);
    if (rows instanceof RegistryError) return rows;
    const read = readSchema(registry, subject, { content: sent, normalize: optionalFlag(call.query, "normalize") });
    const reject = (error: RegistryError) => (isVerbose ? { is_compatible: false, messages: [error.message] } : error);
    if (read instanceof RegistryError) return reject(read);
    if (read.schema.violation !== null) return reject(registryErrors.invalidSchema(read.schema.violation));
    const reasons = incompatibilities(registry, read.schema, rows, registry.settingsFor(subject));
    return { is_compatible: reasons.length === 0, ...(isVerbose ? { messages: reasons } : {}) };
  });
};

function versionsNamed(
  registry: Registry,
  subject: string,
  requested: string,
): readonly SchemaVersion[] | RegistryError {
  const version = versionOf(registry, subject, requested, false);
  if (!(version instanceof RegistryError)) return [version];
  if (version.code !== UNKNOWN_SUBJECT) return version;
  return isLatest(requested) ? [] : registryErrors.unknownVersion(requested);
}

export const readSettings: Route = (call) =>
  call.registry.read((registry) => {
    const scope = scopeOf(call);
    const own = registry.state.settings(scope);
    if (scope === null) return { compatibilityLevel: "BACKWARD", ...own };
    if (flag(call.query, "defaultToGlobal")) return registry.settingsFor(scope);
    return own ?? registryErrors.noSettings(scope);
  });

/** Confluent settings that are not implemented, and are therefore rejected. */
const UNSUPPORTED_SETTINGS = ["defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet"];

/** Settings whose invalid values `parseSettings` would silently drop. */
const VALUES = [
  ["normalize", "true or false"],
  ["compatibilityPolicy", "STRICT or LENIENT"],
] as const;

export const writeSettings: Route = async (call) => {
  const body = call.body();
  if (body instanceof RegistryError) return body;
  const { compatibility, compatibilityLevel = compatibility, ...others } = body;
  const unsupported = UNSUPPORTED_SETTINGS.find((name) => (ownValue(others, name) ?? null) !== null);
  if (unsupported !== undefined)
    return registryErrors.invalidLevel(
      `this registry does not support ${unsupported}; specify it in each schema instead`,
    );
  const level = typeof compatibilityLevel === "string" ? compatibilityLevel.toUpperCase() : compatibilityLevel;
  if (level !== undefined && level !== null && !COMPATIBILITY_LEVELS.some((known) => known === level))
    return registryErrors.invalidLevel(
      `Invalid compatibility level. Valid values are ${COMPATIBILITY_LEVELS.join(", ")}, not ${JSON.stringify(level)}`,
    );
  const settings = parseSettings({ ...others, compatibilityLevel: level });
  for (const [name, values] of VALUES)
    if ((ownValue(others, name) ?? null) !== null && !Object.hasOwn(settings, name))
      return registryErrors.invalidLevel(`${name} must be ${values}, not ${JSON.stringify(ownValue(others, name))}`);
  if (Object.keys(settings).length === 0)
    return registryErrors.invalidLevel('the body must contain a setting, such as {"compatibility": "FULL"}');
  const { alias } = settings;
  const denial = alias ? call.access.require("DESCRIBE", subjectIn(contextOf(scopeOf(call) ?? ""), alias)) : null;
  if (denial !== null) return denial;
  const changed = await call.registry.change((registry) => changeSettings(registry, scopeOf(call), settings));
  return changed instanceof RegistryError ? changed : asSent(changed);
};

/** PUT responses call the field `compatibility`; GET responses call it `compatibilityLevel`. */
function asSent({ compatibilityLevel, ...others }: RegistrySettings) {
  return { ...(compatibilityLevel === undefined ? {} : { compatibility: compatibilityLevel }), ...others };
}

export const removeSettings: Route = (call) =>
  call.registry.change((registry) => dropSettings(registry, scopeOf(call)));

export const readMode: Route = (call) =>
  call.registry.read((registry) => {
    const scope = scopeOf(call);
    const own = registry.state.mode(scope);
    if (scope === null) return { mode: own ?? "READWRITE" };
    if (flag(call.query, "defaultToGlobal")) return { mode: registry.modeFor(scope) };
    return own === undefined ? registryErrors.noMode(scope) : { mode: own };
  });

export const writeMode: Route = async (call) => {
  const body = call.body();
  if (body instanceof RegistryError) return body;
  const requested = String(body["mode"]).toUpperCase();
  const mode = MODES.find((known) => known === requested);
  if (mode === undefined)
    return registryErrors.invalidMode(`Valid values are ${MODES.join(", ")}, not ${JSON.stringify(body["mode"])}`);
  // Imported ids are shared by all subjects of a context.
  const denial = mode === "IMPORT" ? call.access.requireAllSubjects("set IMPORT mode") : null;
  if (denial !== null) return denial;
  const isForced = flag(call.query, "force");
  const changed = await call.registry.change((registry) => changeMode(registry, scopeOf(call), mode, isForced));
  return changed instanceof RegistryError ? changed : { mode: changed };
};

export const removeMode: Route = async (call) => {
  const isRecursive = flag(call.query, "recursive");
  const dropped = await call.registry.change((registry) => dropMode(registry, scopeOf(call), isRecursive));
  return dropped instanceof RegistryError ? dropped : { mode: dropped };
};

export const listContexts: Route = (call) =>
  call.registry.read(({ state }) => {
    const prefix = call.query.get("contextPrefix") ?? "";
    const { access } = call;
    const subjects = () => [...state.subjects()].filter((subject) => access.allows("DESCRIBE", subject));
    const contexts = access.describesAll ? state.contexts() : new Set([DEFAULT_CONTEXT, ...subjects().map(contextOf)]);
    return page([...contexts].filter((context) => context.startsWith(prefix)).toSorted(), call.query);
  });

export const removeContext: Route = async (call) => {
  const removed = await call.registry.change((registry) => deleteContext(registry, call.part("context")));
  return removed instanceof RegistryError ? removed : {};
};
