/** Moves a stray cluster out of a host's or a bundle's directory, without deleting anything (DK5). */
import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { syncDirectory } from "@vitrine/storage/sqlite/identity";
import { commandFor } from "../command-name.ts";
import { ignoreInGit } from "../node/git-ignore.ts";
import { readIfExists } from "./atomic-file.ts";
import { isForeign, readLock, runningPids } from "./cluster-lock.ts";
import { strayNotice } from "./directory-advice.ts";
import { type RecognizedDirectory, recognizeDirectory } from "./directory-kind.ts";

/** Only `up` writes these. Logs, charts and the services' state have the same names in a host, so they stay. */
const STRAY_ENTRY = /^(?:(?:broker|controller)-\d+|last-run\.json|seeding-.+\.json)$/;

/** Returns a message for the user; null if there is no stray cluster. A failure is only reported. */
export function setStrayClusterAside(dir: string): string | null {
  const directory = recognizeDirectory(dir);
  if (!directory.hasStrayCluster) return null;
  const { path } = directory;
  const lock = readLock(path);
  const pids = lock === null ? [] : runningPids([lock, ...lock.processes]);
  if (isForeign(path) || pids.some((pid) => pid !== process.pid)) return strayNotice(directory);
  try {
    const target = moveFiles(directory);
    return (
      `\`up\` once created a separate cluster in ${path}. It was moved to ${target}. To read its records, run ` +
      `\`${commandFor("up --port 0", target)}\`; if you do not need them, delete that directory.`
    );
  } catch (error) {
    return `The stray cluster in ${path} could not be moved (${errorMessageOf(error)}). It is ignored.`;
  }
}

function moveFiles({ path, kind }: RecognizedDirectory): string {
  // A directory without cluster.json is that of an interrupted move, which this one completes.
  let target = join(path, "stray-cluster");
  for (let count = 2; existsSync(join(target, "cluster.json")); count++) target = join(path, `stray-cluster-${count}`);
  mkdirSync(target, { recursive: true, mode: 0o700 });
  ignoreInGit(target, ["*"]);
  const names = readdirSync(path).filter((name) => STRAY_ENTRY.test(name));
  // A host writes this file too, with its own cluster's ID.
  const establishedId = readIfExists(join(path, "established"))?.trim();
  if (establishedId && readIfExists(join(path, "cluster.json"))?.includes(establishedId)) names.push("established");
  // That of a host or an operator is the bundle's.
  if (kind !== "host" && kind !== "operator" && existsSync(join(path, "security"))) names.push("security");
  for (const group of [names, ["cluster.json"]]) {
    for (const name of group) renameSync(join(path, name), join(target, name));
    for (const changed of [target, path]) syncDirectory(changed);
  }
  return target;
}
