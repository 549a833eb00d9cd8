/** Finds the log directories of a cluster, a host, a backup or a single node. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isLogDirectory } from "@vitrine/storage/sqlite/verify";
import { readVolume } from "../container/member/member-volume.ts";
import { parseClusterFile } from "../data-directory/cluster-file.ts";
import { describeDirectory, redirection } from "../data-directory/directory-advice.ts";
import { type RecognizedDirectory, recognizeDirectory } from "../data-directory/directory-kind.ts";
import { parseNodeConfig } from "../node/config.ts";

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
      hasPeers: hasPeersIn(dirname(path)),
    };
  const directory = recognizeDirectory(path);
  if (directory.kind === "host") return findNodes(logDirectoryOf(directory));
  if (directory.reachesHosts) return nodesOfBundle(directory);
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

function hasPeersIn(dir: string): boolean {
  return recognizeDirectory(dir).kind === "cluster" && (isMemberVolume(dir) || declaredNodes(dir).dirs.length > 1);
}

function logDirectoryOf(host: RecognizedDirectory): string {
  const file = join(host.path, "broker.json");
  const parsed = parseNodeConfig(readFileSync(file, "utf8"), process.env, file);
  if (!parsed.ok) throw new Error(parsed.message);
  const dir = resolve(parsed.config.dataDir);
  if (!existsSync(dir) || !isLogDirectory(dir))
    throw new Error(`${describeDirectory(host)}, which has no data in ${dir}`);
  return dir;
}

/** A backup has each host's data in `data`, wherever the host keeps it. A host that was down has none. */
function nodesOfBundle(bundle: RecognizedDirectory): FoundNodes {
  const dirs = readdirSync(bundle.path)
    .map((name) => join(bundle.path, name, "data"))
    .filter((dir) => recognizeDirectory(dirname(dir)).kind === "host" && existsSync(dir) && isLogDirectory(dir));
  if (dirs.length === 0) throw new Error(redirection("verify", bundle));
  return { dirs, problems: [], hasPeers: dirs.length > 1 };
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
