/** Compatibility, settings, modes and contexts. */
import { ownValue } from "@vitrine/core";
import { contextOf, DEFAULT_CONTEXT, subjectIn } from "../qualified-subject.ts";
import { Refusal, refusals, UNKNOWN_SUBJECT } from "../refusal.ts";
import { changeMode, changeSettings, dropMode, dropSettings } from "../state/choose.ts";
import { hindrances } from "../state/compatibility.ts";
import { parseSettings } from "../state/record-value.ts";
import { readSchema } from "../state/register.ts";
import type { Registry } from "../state/registry.ts";
import type { SchemaVersion } from "../state/registry-state.ts";
import { deleteContext } from "../state/remove.ts";
import { COMPATIBILITY_LEVELS, MODES, type RegistrySettings } from "../types.ts";
import { contentIn } from "./entities.ts";
import { flag, flagIfSaid, isLatest, page, type Route, scopeOf, subjectBehind, versionOf } from "./exchange.ts";

/** Against the version that the path names, or all of them. A subject without any has nothing in the way of its first. */
export const checkCompatibility: Route = (call) => {
  const body = call.body();
  const sent = body instanceof Refusal ? body : contentIn(body);
  if (sent instanceof Refusal) return sent;
  const said = call.part("version");
  const isVerbose = flag(call.query, "verbose");
  return call.registry.read((registry) => {
    const subject = subjectBehind(registry, call);
    const denial = call.access.requireReferences(registry, subject, sent);
    if (denial !== null) return denial;
    const rows = said === "" ? registry.liveVersions(subject) : versionsNamed(registry, subject, said);
    if (rows instanceof Refusal) return rows;
    const read = readSchema(registry, subject, { content: sent, normalize: flagIfSaid(call.query, "normalize") });
    const reject = (refusal: Refusal) => (isVerbose ? { is_compatible: false, messages: [refusal.message] } : refusal);
    if (read instanceof Refusal) return reject(read);
    if (read.schema.violation !== null) return reject(refusals.invalidSchema(read.schema.violation));
    const reasons = hindrances(registry, read.schema, rows, registry.settingsFor(subject));
    return { is_compatible: reasons.length === 0, ...(isVerbose ? { messages: reasons } : {}) };
  });
};

function versionsNamed(registry: Registry, subject: string, said: string): readonly SchemaVersion[] | Refusal {
  const version = versionOf(registry, subject, said, false);
  if (!(version instanceof Refusal)) return [version];
  if (version.code !== UNKNOWN_SUBJECT) return version;
  return isLatest(said) ? [] : refusals.unknownVersion(subject, said);
}

export const readSettings: Route = (call) =>
  call.registry.read((registry) => {
    const scope = scopeOf(call);
    const own = registry.state.settings(scope);
    if (scope === null) return { compatibilityLevel: "BACKWARD", ...own };
    if (flag(call.query, "defaultToGlobal")) return registry.settingsFor(scope);
    return own ?? refusals.noSettings(scope);
  });

/** Members of the settings of other registries that this one does not carry out, and therefore does not take. */
const NOT_HERE = ["defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet"];

/** Members that would else be passed over where they are misspelled. */
const VALUES = [
  ["normalize", "true or false"],
  ["compatibilityPolicy", "STRICT or LENIENT"],
] as const;

export const writeSettings: Route = async (call) => {
  const body = call.body();
  if (body instanceof Refusal) return body;
  const { compatibility, compatibilityLevel = compatibility, ...others } = body;
  const strange = NOT_HERE.find((name) => (ownValue(others, name) ?? null) !== null);
  if (strange !== undefined)
    return refusals.invalidLevel(`this registry does not support ${strange}; specify it in each schema instead`);
  const level = typeof compatibilityLevel === "string" ? compatibilityLevel.toUpperCase() : compatibilityLevel;
  if (level !== undefined && level !== null && !COMPATIBILITY_LEVELS.some((known) => known === level))
    return refusals.invalidLevel(
      `compatibility must be one of ${COMPATIBILITY_LEVELS.join(", ")}, not ${JSON.stringify(level)}`,
    );
  const settings = parseSettings({ ...others, compatibilityLevel: level });
  for (const [name, values] of VALUES)
    if ((ownValue(others, name) ?? null) !== null && !Object.hasOwn(settings, name))
      return refusals.invalidLevel(`${name} must be ${values}, not ${JSON.stringify(ownValue(others, name))}`);
  if (Object.keys(settings).length === 0)
    return refusals.invalidLevel('the body must contain a setting, such as {"compatibility": "FULL"}');
  const { alias } = settings;
  const denial = alias ? call.access.require("DESCRIBE", subjectIn(contextOf(scopeOf(call) ?? ""), alias)) : null;
  if (denial !== null) return denial;
  const changed = await call.registry.change((registry) => changeSettings(registry, scopeOf(call), settings));
  return changed instanceof Refusal ? changed : asSent(changed);
};

/** What was sent as `compatibility` is answered so; only reading calls it compatibilityLevel. */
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
    return own === undefined ? refusals.noMode(scope) : { mode: own };
  });

export const writeMode: Route = async (call) => {
  const body = call.body();
  if (body instanceof Refusal) return body;
  const said = String(body["mode"]).toUpperCase();
  const mode = MODES.find((known) => known === said);
  if (mode === undefined)
    return refusals.invalidMode(`mode must be one of ${MODES.join(", ")}, not ${JSON.stringify(body["mode"])}`);
  // Imported ids are shared by all subjects of a context.
  const denial = mode === "IMPORT" ? call.access.requireAllSubjects("set IMPORT mode") : null;
  if (denial !== null) return denial;
  const isForced = flag(call.query, "force");
  const changed = await call.registry.change((registry) => changeMode(registry, scopeOf(call), mode, isForced));
  return changed instanceof Refusal ? changed : { mode: changed };
};

export const removeMode: Route = async (call) => {
  const isRecursive = flag(call.query, "recursive");
  const dropped = await call.registry.change((registry) => dropMode(registry, scopeOf(call), isRecursive));
  return dropped instanceof Refusal ? dropped : { mode: dropped };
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
  return removed instanceof Refusal ? removed : {};
};
