/** Reads the container's variables and the files that they name. */
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { isSecuredDirectory } from "../../data-directory/data-directory.ts";
import { errorCodeOf, type Outcome } from "../../outcome.ts";
import type { RawUpOptions } from "../../up/up-options.ts";
import { dataDirOf, hasCluster, readImageSettings, readMounts, withSecretFiles } from "../image-settings.ts";
import { readStartScriptState } from "../start-scripts.ts";
import { unusedVolumeWarning } from "./mounts.ts";
import { type TranslatedVariables, translateVariables } from "./translate.ts";
import { VariableError } from "./translation.ts";

/** `secures`: `VITRINE_SECURE` is true. */
export function readVariables(raw: RawUpOptions, secures: boolean): Outcome<TranslatedVariables> {
  const read = readImageSettings(process.env);
  const settings = read.ok ? withSecretFiles(read.value) : read;
  if (!settings.ok) return settings;
  const scripts = readStartScriptState();
  if (!scripts.ok) return scripts;
  const dataDir = dataDirOf(settings.value);
  const translated = translateVariables(settings.value, raw, {
    env: process.env,
    hostname: hostname(),
    hasCluster: hasCluster(dataDir),
    isSecured: raw.secure ?? (secures || isSecuredDirectory(dataDir)),
    readFile,
    formattedUsers: scripts.value.users,
  });
  const warning = unusedVolumeWarning(readMounts(), dataDir);
  if (!translated.ok || warning === null) return translated;
  return { ok: true, value: { ...translated.value, warnings: [...translated.value.warnings, warning] } };
}

function readFile(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") return null;
    throw new VariableError(
      `Cannot read ${path} (${errorCodeOf(error)}); mount a file that the container's user can read.`,
    );
  }
}
