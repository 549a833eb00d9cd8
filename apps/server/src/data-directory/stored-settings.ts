/** `start-settings.json`: the settings that belong to a directory's data, and so to its backups (../up/SPEC.md). */
import { join } from "node:path";
import { errorMessageOf, objectOf } from "@vitrine/core";
import type { StoredDeclarations } from "../init/declared-state.ts";
import { type Outcome, failure } from "../outcome.ts";
import type { RawUpOptions } from "../up/up-options.ts";
import { readIfExists } from "./atomic-file.ts";

export const STORED_SETTINGS_FILE = "start-settings.json";

export interface StoredFile {
  /** null in a backup, which must not follow the original's files. */
  readonly path: string | null;
  readonly text: string;
}

export interface StoredSettings {
  readonly options: RawUpOptions;
  /** By the option that named the file. */
  readonly files: Readonly<Record<string, StoredFile>>;
  readonly variables: Readonly<Record<string, string>>;
  /** By variable, the value in the node's configuration file that it overrode. */
  readonly overridden: Readonly<Record<string, string>>;
  readonly declarations?: StoredDeclarations | undefined;
}

/** null if the directory has no such file. A damaged one fails, because the defaults could delete records. */
export function readStoredSettings(dataDir: string): Outcome<StoredSettings | null> {
  const path = join(dataDir, STORED_SETTINGS_FILE);
  try {
    const text = readIfExists(path);
    if (text === null) return { ok: true, value: null };
    const stored = JSON.parse(text) as StoredSettings | null;
    if (stored?.options && stored.files && stored.variables && stored.overridden) return { ok: true, value: stored };
    throw new Error("fields are missing");
  } catch (error) {
    // The start reports a directory that it cannot use.
    if ((error as NodeJS.ErrnoException).code === "ENOTDIR") return { ok: true, value: null };
    // A JSON error may quote a password.
    const reason = error instanceof SyntaxError ? "it is not valid JSON" : errorMessageOf(error);
    return failure(
      `Cannot read ${path}: ${reason}. Copy it from a backup, or delete it and start with all your settings.`,
    );
  }
}

/** What a backup stores: the content of the files without their paths. */
export function settingsForCopy({ files, declarations, ...rest }: StoredSettings): StoredSettings {
  const init = declarations?.init && { ...declarations.init, path: null, isCopy: true };
  return {
    ...rest,
    files: objectOf(Object.entries(files).map(([option, { text }]) => [option, { path: null, text }])),
    declarations: declarations && { ...declarations, init },
  };
}
