/** Adds a directory's stored settings to those that a start names, and stores the result (SPEC.md). */
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { closest, errorMessageOf, objectOf, ownValue } from "@vitrine/core";
import { writeAtomically } from "../data-directory/atomic-file.ts";
import {
  readStoredSettings,
  settingsForCopy,
  STORED_SETTINGS_FILE,
  type StoredSettings,
} from "../data-directory/stored-settings.ts";
import type { DeclaredState } from "../init/declared-state.ts";
import { isSettingVariable, settingOf, variableOf } from "../node/setting-variables.ts";
import { type Outcome, failure } from "../outcome.ts";
import { copyRequiredSettings, REMOVAL_VARIABLE, removedNames } from "../secure/required-settings.ts";
import { flagOf, optionWords, selectOptions, storedVariables, withAbsolutePaths } from "./last-run.ts";
import type { RawUpOptions } from "./up-options.ts";

const VALUE_OPTIONS = ["allowOrigin", "allowedHost", "pathPrefix", "rackPerBroker", "restart"];
const FILE_OPTIONS = ["connectConfig", "sqlConfig"] as const;
const STORED_OPTIONS = [...VALUE_OPTIONS, ...FILE_OPTIONS, "topic", "init"];
/** A copy of the data must not take the original's addresses, identity or paths. */
const OF_ONE_RUN =
  /listener|^security\.|^controller\.quorum\.(?:voters|bootstrap)|\.(?:dirs?|id|roles|file)$|^vitrine\.(?:log\.|ephemeral)/;

export const isStoredOption = (name: string): boolean => STORED_OPTIONS.includes(name);
/** Whether a variable with a storable value (LR3) belongs to the data. */
export const isStoredVariable = (variable: string): boolean => !OF_ONE_RUN.test(settingOf(variable));
/** `log.retention.hours` replaces a stored `log.retention.ms`, which would otherwise take precedence over it. */
const withoutUnit = (setting: string) => setting.replace(/\.(?:ms|minutes|hours)$/, "");

export interface RecalledSettings<Raw = RawUpOptions> {
  /** The given options, with the stored ones. */
  readonly raw: Raw;
  /** The stored variables that this start does not name. The caller adds them to its environment. */
  readonly variables: Readonly<Record<string, string>>;
  /** For the user; null if the start named everything. */
  readonly notice: string | null;
  /** Call it when the nodes run, and with the declarations once they are applied. Returns the reason for a failure. */
  readonly save: (declared?: DeclaredState | null) => string | null;
}

/** `configured`: the node's configuration file, if the user edits one. */
export async function recallSettings<Raw extends RawUpOptions>(
  dataDir: string,
  given: Raw,
  env: NodeJS.ProcessEnv = process.env,
  configured: ReadonlyMap<string, string> = new Map(),
): Promise<Outcome<RecalledSettings<Raw>>> {
  const read = settingsOf(dataDir);
  if (!read.ok) return read;
  const before = read.value;
  const removed = removedNames(env);
  const isKept = (option: string) => !Object.hasOwn(given, option) && !removed.includes(flagOf(option));
  const options = selectOptions(before.options, isKept);
  const files = Object.entries(before.files).filter(([option]) => isKept(option));
  const named = Object.keys(env).filter(isSettingVariable).map(settingOf);
  const replaced = new Set([...named, ...removed].map(withoutUnit));
  const inFile = (variable: string) =>
    [...configured].filter(([name]) => withoutUnit(name) === withoutUnit(settingOf(variable))).join();
  const variables = Object.entries(before.variables).filter(
    ([variable]) =>
      !replaced.has(withoutUnit(settingOf(variable))) &&
      // Editing the file names the setting too.
      [ownValue(before.overridden, variable), ""].includes(inFile(variable)),
  );
  const { topics = [], init, applied = {} } = before.declarations ?? {};
  const stored = { applied, topics: isKept("topic") ? topics : [], init: isKept("init") ? init : undefined };

  const paths = new Map<string, string>();
  const nextFiles = new Map(files);
  try {
    for (const [option, { path, text }] of files) {
      // The services take a path.
      const isGone = path === null || !existsSync(path);
      paths.set(option, isGone ? join(dataDir, `start-settings.${flagOf(option)}`) : path);
      if (isGone) writeFileSync(paths.get(option)!, text, { mode: 0o600 });
      else nextFiles.set(option, { path, text: readFileSync(path, "utf8") });
    }
    for (const option of FILE_OPTIONS) {
      const path = withAbsolutePaths(given)[option];
      // The options' own checks report a missing file.
      if (path && statSync(path, { throwIfNoEntry: false })?.isFile())
        nextFiles.set(option, { path, text: readFileSync(path, "utf8") });
    }
  } catch (error) {
    return failure(`Cannot use a configuration file of ${dataDir}: ${errorMessageOf(error)}.`);
  }
  const raw = { ...options, ...objectOf(paths), ...given, stored };
  const nextVariables = Object.entries(await storedVariables({ ...objectOf(variables), ...env })).flatMap(
    ([variable, value]) => (value !== null && isStoredVariable(variable) ? [[variable, value] as const] : []),
  );
  const next = {
    options: selectOptions(raw, (name) => VALUE_OPTIONS.includes(name)),
    files: objectOf(nextFiles),
    variables: objectOf(nextVariables),
    overridden: objectOf(nextVariables.map(([variable]) => [variable, inFile(variable)])),
  };
  const reused = [
    ...variables.map(([variable, value]) => `${variable}=${value}`),
    ...optionWords({ ...options, ...objectOf(paths), ...(stored.topics.length > 0 && { topic: stored.topics }) }),
    ...(stored.init && !env["VITRINE_INIT"] ? [`--init ${stored.init.path ?? "(a stored copy)"}`] : []),
  ];
  const notice =
    reused.length === 0
      ? null
      : `Stored settings: ${reused.join(" ")}. To drop one, name it in --forget or ${REMOVAL_VARIABLE}.`;
  // New declarations can still fail after the nodes run, and the earlier ones must then apply to the next start.
  const unreplaced = {
    applied,
    topics: removed.includes("topic") ? [] : topics,
    init: removed.includes("init") ? undefined : init,
  };
  const save: RecalledSettings["save"] = (declared) =>
    write(dataDir, { ...next, declarations: declared === undefined ? unreplaced : (declared?.toStore ?? stored) });
  return { ok: true, value: { raw, variables: objectOf(variables), notice, save } };
}

/** Writes only a change, so that a cluster starts on a full disk. */
function write(dataDir: string, settings: StoredSettings): string | null {
  const path = join(dataDir, STORED_SETTINGS_FILE);
  const matches = (other: StoredSettings) => JSON.stringify(other) === JSON.stringify(settings);
  const current = settingsOf(dataDir);
  try {
    if (!(current.ok && matches(current.value) && (existsSync(path) || matches(NOTHING))))
      writeAtomically(path, settings);
    return null;
  } catch (error) {
    return `Cannot write ${path} (${errorMessageOf(error)}), so the next start would lose this one's settings.`;
  }
}

const NOTHING: StoredSettings = {
  options: {},
  files: {},
  variables: {},
  overridden: {},
  declarations: { applied: {}, topics: [] },
};

/** Gives a backup the stored settings, and the names of the security variables that it must not start without. */
export function copySettings(dataDir: string, to: string): void {
  const settings = settingsOf(dataDir);
  if (!settings.ok) throw new Error(settings.message);
  const error = write(to, settingsForCopy(settings.value));
  if (error !== null) throw new Error(error);
  copyRequiredSettings(dataDir, to);
}

/** Releases before 0.7.0 wrote only the file of the last run, which has the same values. */
function settingsOf(dataDir: string): Outcome<StoredSettings> {
  const stored = readStoredSettings(dataDir);
  if (!stored.ok) return stored;
  if (stored.value !== null) return { ok: true, value: stored.value };
  // In a host's directory, a last-run.json is from a stray cluster.
  const name = existsSync(join(dataDir, "gateway.json")) ? "last-host-run.json" : "last-run.json";
  try {
    const last = JSON.parse(readFileSync(join(dataDir, name), "utf8")) as Pick<StoredSettings, "options" | "variables">;
    const variables = Object.entries(last.variables).filter(([one, value]) => value && isStoredVariable(one));
    const files = FILE_OPTIONS.flatMap((option) => {
      const path = last.options[option];
      return path && existsSync(path) ? [[option, { path, text: readFileSync(path, "utf8") }] as const] : [];
    });
    const options = selectOptions(last.options, (option) => VALUE_OPTIONS.includes(option));
    return { ok: true, value: { ...NOTHING, options, files: objectOf(files), variables: objectOf(variables) } };
  } catch {
    // Missing or damaged.
    return { ok: true, value: NOTHING };
  }
}

/**
 * Adds the names of `--forget` to the removal variable, through which they reach a supervisor in the background.
 * `remembered`: further options that the command can forget.
 */
export async function forgetSettings(
  names: readonly string[] = [],
  remembered: readonly string[] = [],
  env: NodeJS.ProcessEnv = process.env,
): Promise<Outcome<void>> {
  const options = [...remembered, ...STORED_OPTIONS].map(flagOf);
  const removed = removedNames(env);
  for (const given of names) {
    const name = isSettingVariable(given) ? settingOf(given) : given.replace(/^--/, "");
    removed.push(name);
    if (options.includes(name)) continue;
    const { isKnownSetting, nearestSetting } = await import("../node/config.ts");
    if (isKnownSetting(name)) continue;
    const setting = nearestSetting(name);
    const nearest = closest(name, options) ?? (setting && (isSettingVariable(given) ? variableOf(setting) : setting));
    const advice = nearest ? `did you mean ${nearest}?` : `name a broker setting, or one of ${options.join(", ")}.`;
    return failure(`Cannot forget ${given}; ${advice}`);
  }
  if (names.length > 0) env[REMOVAL_VARIABLE] = removed.join();
  return { ok: true, value: undefined };
}
