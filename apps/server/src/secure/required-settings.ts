/**
 * Keeps a restart from silently losing security settings that only the environment or a flag supplied. The directory
 * stores their names. It stores no values: some are secrets, and a stored grant would outlive its removal.
 */
import { mkdirSync } from "node:fs";
import { errorMessageOf } from "@vitrine/core";
import { readIfExists, removeFile } from "../data-directory/atomic-file.ts";
import { ignoreInGit } from "../node/git-ignore.ts";
import { variableOf } from "../node/setting-variables.ts";
import { type Outcome, failure } from "../outcome.ts";
import { CONNECT_RESOURCE_SETTINGS, hasSecuredListener, isSecuritySetting } from "./secure-settings.ts";
import { securityFiles, securityPatterns, writePrivate } from "./security-files.ts";

type Properties = ReadonlyMap<string, string>;

export const REMOVAL_VARIABLE = "VITRINE_REMOVE_SETTINGS";

/** The settings and options that this start drops. */
export const removedNames = (env: NodeJS.ProcessEnv): string[] => [...(env[REMOVAL_VARIABLE]?.match(/[^\s,]+/g) ?? [])];

/** The files of earlier releases have this name. Brokers derive it from their listeners. */
const IMPLIED = "vitrine.http.nodes.only";

/** These describe how the HTTP port is reached, and their defaults are the strictest values. */
const ADDRESSING = /^vitrine\.http\.(?:allowed|path)\./;

/** The names that the next start must set again. `worker`: Connect's settings, which name reserved resources. */
export function securityNamesIn(given: Properties, worker: Properties = new Map()): string[] {
  const names = [
    ...namesWithValues(given).filter((name) => isSecuritySetting(name) && !ADDRESSING.test(name)),
    ...namesWithValues(worker).filter((name) => CONNECT_RESOURCE_SETTINGS.includes(name)),
  ];
  // Without it, the default listener would replace one such as SASL_SSL://:9092, and accept any client.
  if (given.has("listeners") && hasSecuredListener(given)) names.push("listeners");
  return names.toSorted();
}

/** An empty value counts as missing, because a shell or Compose file expands an unset variable to one. */
function namesWithValues(properties: Properties): string[] {
  return [...properties].flatMap(([name, value]) => (value.trim() === "" ? [] : [name]));
}

/** `present`: the `securityNamesIn` of this start, from any source. */
export function checkRequiredSettings(
  dataDir: string,
  present: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): Outcome<void> {
  const required = readRequired(securityFiles(dataDir).requiredSettings);
  if (!required.ok) return required;
  const removed = removedNames(env);
  const missing = required.value.filter((name) => !present.includes(name) && name !== IMPLIED);
  if (missing.every((name) => removed.some((one) => one === name))) return { ok: true, value: undefined };
  return failure(
    `${dataDir} last ran with security settings that are now missing or empty: ${missing.map(sourceOf).join(", ")}. ` +
      `Set them again or, to run without them, start once with ${REMOVAL_VARIABLE}=${missing.join(",")}.`,
  );
}

/** Call once the start has succeeded, so that a setting which prevented it is not required afterwards. */
export function storeRequiredSettings(dataDir: string, names: readonly string[], warn: (text: string) => void): void {
  const { directory, requiredSettings } = securityFiles(dataDir);
  try {
    if (names.length === 0) {
      if (readIfExists(requiredSettings) !== null) removeFile(requiredSettings);
      return;
    }
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    ignoreInGit(dataDir, securityPatterns(), warn);
    writePrivate(requiredSettings, `${JSON.stringify(names, null, 2)}\n`);
  } catch (error) {
    warn(`Cannot update ${requiredSettings} (${errorMessageOf(error)}); the next start may not notice lost settings.`);
  }
}

/** Throws a message for the user. */
export function copyRequiredSettings(dataDir: string, to: string): void {
  const fail = (message: string) => {
    throw new Error(message);
  };
  const required = readRequired(securityFiles(dataDir).requiredSettings);
  if (required.ok) storeRequiredSettings(to, required.value, fail);
  else fail(required.message);
}

function readRequired(path: string): Outcome<readonly string[]> {
  try {
    const names: unknown = JSON.parse(readIfExists(path) ?? "[]");
    if (Array.isArray(names) && names.every((name) => typeof name === "string")) return { ok: true, value: names };
    throw new Error("it is not a list of setting names");
  } catch (error) {
    // A project may have its own file called `security`.
    if ((error as NodeJS.ErrnoException).code === "ENOTDIR") return { ok: true, value: [] };
    return failure(`Cannot read ${path} (${errorMessageOf(error)}); check your security variables, then delete it.`);
  }
}

function sourceOf(name: string): string {
  if (CONNECT_RESOURCE_SETTINGS.includes(name)) return `${name} in --connect-config`;
  return variableOf(name);
}
