/** Decides what kind of directory a command was given (DK1, DK2). Every command loads this, so it imports little. */
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { LockFile } from "./cluster-lock.ts";

export type DirectoryKind =
  /** Missing, empty, or with other files only. */
  | "none"
  /** The data directory of `vitrine up`, a backup of one, or a container's volume. */
  | "cluster"
  /** The target of a backup that is running or was interrupted. */
  | "incomplete-backup"
  /** The log directory of one node, such as `data/broker-1` or a host's `data`. */
  | "node"
  | "host"
  | "operator"
  /** The output of `vitrine bundle`, which contains the operator's directory and the hosts'. */
  | "bundle"
  /** A backup of hosts that has not been restored. */
  | "bundle-backup";

export interface RecognizedDirectory {
  /** Absolute. */
  readonly path: string;
  readonly kind: DirectoryKind;
  /** It has the address, secret and CA of a bundle's cluster, so `openBundleDirectory` can reach the hosts. */
  readonly reachesHosts: boolean;
  /** It is the volume of one node of a cluster of containers. Its kind is `cluster`, but only a container starts it. */
  readonly isMember: boolean;
  /** The `vitrine up` of an earlier release created a second, unrelated cluster in it. */
  readonly hasStrayCluster: boolean;
}

/** Never throws: a file that cannot be read counts as missing, and the command that needs it reports the error. */
export function recognizeDirectory(given: string): RecognizedDirectory {
  const path = resolve(given);
  const has = (name: string) => existsSync(join(path, name));
  const kind = kindOf(path, has);
  const hasCredentials = has("security/cluster-ca.pem") && (kind === "operator" || kind === "host");
  return {
    path,
    kind,
    reachesHosts: hasCredentials || kind === "bundle" || kind === "bundle-backup",
    isMember: kind === "cluster" && readField(join(path, "cluster.json"), "member") !== undefined,
    hasStrayCluster: has("cluster.json") && kind !== "cluster" && kind !== "incomplete-backup",
  };
}

/**
 * Whether a running lock holder is the stray cluster. In a host's directory it may be the host instead, which is
 * secured; `up` could not secure a cluster there, because a host lacks the CA's key.
 */
export function isStrayLock({ kind, hasStrayCluster }: RecognizedDirectory, { ready }: LockFile): boolean {
  return hasStrayCluster && (kind !== "host" || (ready !== null && ready.security === undefined));
}

function kindOf(path: string, has: (name: string) => boolean): DirectoryKind {
  const fieldOf = (file: string, name: string) => readField(join(path, file), name);
  const hasClusterFile = has("cluster.json");
  if (hasClusterFile && fieldOf("cluster.json", "incompleteBackup") === true) return "incomplete-backup";
  // A project's `data` may have its own `bundle.json`, and a user may keep the `gateway.json` of a separate gateway
  // beside its cluster. Such a file therefore overrules a cluster.json only if it names another cluster.
  const namesOtherCluster = (file: string, name: string) => {
    const id = fieldOf(file, name);
    return typeof id === "string" && id !== fieldOf("cluster.json", "clusterId");
  };
  const isBundleFile = (file: string) => has(file) && (!hasClusterFile || namesOtherCluster(file, "clusterId"));
  if (isBundleFile("operator/bundle.json")) return has("RESTORE-PENDING") ? "bundle-backup" : "bundle";
  const hasAuthority = has("security/cluster-ca.pem");
  if (hasAuthority && isBundleFile("bundle.json")) return "operator";
  const hostFiles = ["broker.json", "gateway.json"];
  const isConfigured = hostFiles.every(has) && hostFiles.some((file) => namesOtherCluster(file, "cluster.id"));
  if (hasAuthority && (isConfigured || (has("gateway.json") && !hasClusterFile))) return "host";
  // A container's node has both of a host's files in its log directory.
  if (has("directory.json") && has("metadata.db")) return "node";
  if (isConfigured) return "host";
  if (hasClusterFile) return "cluster";
  // Before the host's first start. This is the default data directory of a command that runs in the host's.
  return basename(path) === "data" && recognizeDirectory(dirname(path)).kind === "host" ? "node" : "none";
}

function readField(file: string, name: string): unknown {
  try {
    return new Map(Object.entries(JSON.parse(readFileSync(file, "utf8")) as object)).get(name);
  } catch {
    return undefined;
  }
}
