/** Finds the log directories of a cluster directory, a backup or a single node. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { isLogDirectory } from "@vitrine/storage/sqlite/verify";
import { readVolume } from "../container/member/member-volume.ts";
import { parseClusterFile } from "../data-directory/cluster-file.ts";

export interface FoundNodes {
  readonly dirs: readonly string[];
  readonly problems: readonly string[];
  /** The cluster is known to have several nodes. */
  readonly hasPeers: boolean;
}

/** Throws if the path has no data. */
export function findNodes(path: string): FoundNodes {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw new Error(`${path} is not a directory`);
  if (isLogDirectory(path))
    return {
      dirs: [path],
      problems: [],
      hasPeers: isMemberVolume(dirname(path)) || declaredNodes(dirname(path)).dirs.length > 1,
    };
  const dirs = readdirSync(path)
    .filter((name) => /^(?:broker|controller)-\d+$/.test(name))
    .map((name) => join(path, name))
    .filter(isLogDirectory);
  if (dirs.length === 0) throw new Error(`${path} has no Vitrine data; specify a data directory or a backup`);
  if (isMemberVolume(path)) return { dirs, problems: [], hasPeers: true };
  const declared = declaredNodes(path);
  const missing = declared.dirs.filter((dir) => !dirs.includes(dir)).map((dir) => `${dir} is missing or empty.`);
  return { dirs, problems: [...declared.problems, ...missing], hasPeers: dirs.length + missing.length > 1 };
}

function isMemberVolume(dir: string): boolean {
  const volume = readVolume(dir);
  return volume.ok && typeof volume.value === "object";
}

function declaredNodes(dir: string): Omit<FoundNodes, "hasPeers"> {
  const path = join(dir, "cluster.json");
  if (!existsSync(path)) return { dirs: [], problems: [`${path} is missing.`] };
  const parsed = parseClusterFile(readFileSync(path, "utf8"), path);
  if (!parsed.ok) return { dirs: [], problems: [parsed.message] };
  const { brokers, controllers } = parsed.value;
  const names = [...controllers.map((id) => `controller-${id}`), ...brokers.map((id) => `broker-${id}`)];
  return { dirs: names.map((name) => join(dir, name)), problems: [] };
}
