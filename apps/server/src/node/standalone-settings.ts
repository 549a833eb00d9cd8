/** What the supervisors do for their nodes, for `vitrine broker`: stored variables, and the checks of a directory. */
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { checkFileSystem, SHARED_FILE_SYSTEM } from "../data-directory/file-system.ts";
import { STORED_SETTINGS_FILE } from "../data-directory/stored-settings.ts";
import { failure, type Outcome } from "../outcome.ts";
import { checkRequiredSettings, securityNamesIn, storeRequiredSettings } from "../secure/required-settings.ts";
import { securesAnything } from "../secure/secure-settings.ts";
import { recallSettings } from "../up/recall-settings.ts";
import { environmentSettings, parseConfigFile, parseNodeConfig } from "./config.ts";

/** Adds the stored variables to the environment. Call `save` once the node runs; it returns the reason of a failure. */
export async function standaloneSettings(text: string, path: string): Promise<Outcome<{ save(): string | null }>> {
  const file = parseConfigFile(text, path);
  if (!file.ok) return file;
  const parsed = parseNodeConfig(text, process.env, path);
  if (!parsed.ok) return parsed;
  const dir = resolve(parsed.config.dataDir);
  // A node of `up` or `host` that is run alone has the settings of the directory around its own.
  const outer = dirname(dir);
  const isInherited = existsSync(join(outer, STORED_SETTINGS_FILE));
  const recalled = await recallSettings(isInherited ? outer : dir, {}, process.env, file.properties);
  if (!recalled.ok) return recalled;
  const { variables, notice, save } = recalled.value;
  Object.assign(process.env, variables);
  const fromEnvironment = environmentSettings(process.env);
  const properties = new Map([...file.properties, ...fromEnvironment]);
  // A setting may have moved from a variable into the file.
  const present = securityNamesIn(properties);
  for (const kept of [dir, outer].map((one) => checkRequiredSettings(one, present))) if (!kept.ok) return kept;
  const isAllowed = parsed.config.ephemeral || properties.get(SHARED_FILE_SYSTEM) === "true";
  const unsafe = checkFileSystem(dir, isAllowed);
  if (unsafe !== null) return failure(unsafe);
  const warn = (message: string) => void process.stderr.write(`vitrine: ${message}\n`);
  if (notice !== null && !isInherited) warn(notice);
  const required = securesAnything(properties) ? present.filter((name) => fromEnvironment.has(name)) : [];
  const saveAll = () => {
    storeRequiredSettings(dir, required, warn);
    return isInherited ? null : save();
  };
  return { ok: true, value: { save: saveAll } };
}
