/** Distinguishes a cluster's files from the user's, because a project may already have a `./data`. */
import { ignoreInGit } from "../node/git-ignore.ts";
import { securityPatterns } from "../secure/security-files.ts";
import { logNameOf, SERVICES } from "../services/services.ts";

const NODES = ["broker-[0-9]*", "controller-[0-9]*"];
const SERVICE_LOGS = SERVICES.map(logNameOf);
const PROCESSES = [...NODES, "gateway", ...SERVICE_LOGS, "up"];
/** Prefixes: temporary files and SQLite's rollback files add a suffix. */
const FILES = [
  "cluster.json",
  "cluster.lock",
  "directory.lock",
  "charts.ndjson",
  "established",
  "last-run.json",
  "start-settings.",
  "BACKUP-INCOMPLETE",
  "RESTORE-PENDING",
];

/** What a failed first start removes. */
export const CLUSTER_ENTRY =
  /^(?:(?:broker|controller)-\d+|cluster\.json|start-settings\.json|charts\.ndjson|established|security|problem-state|sql-state)$/;
export const LOG_ENTRY = new RegExp(
  String.raw`^(?:(?:broker|controller)-\d+|gateway|${SERVICE_LOGS.join("|")})\.(?:log|out)$|^exits\.json$`,
);
const UNREMARKABLE_ENTRIES = new Set(["logs", "lost+found", ".gitignore", ".gitkeep", ".DS_Store"]);

/** Makes git ignore the cluster's files in a data directory or backup, and no others. */
export function ignoreClusterFiles(directory: string): void {
  ignoreInGit(directory, [
    ...securityPatterns(),
    ...FILES.map((name) => `/${name}*`),
    ...[...NODES, "problem-state", "sql-state"].map((name) => `/${name}/`),
    ...PROCESSES.flatMap((name) => [`/logs/${name}.log*`, `/logs/${name}.out*`]),
    "/logs/exits.json*",
    "/seeding-[0-9a-f][0-9a-f][0-9a-f][0-9a-f]*.json*",
  ]);
}

/** The warning for a new cluster in a directory with these entries; null if none of them is the user's. */
export function sharingWarning(directory: string, names: readonly string[]): string | null {
  const other = names.find(
    (name) =>
      !CLUSTER_ENTRY.test(name) && !UNREMARKABLE_ENTRIES.has(name) && !FILES.some((file) => name.startsWith(file)),
  );
  if (other === undefined) return null;
  return (
    `The data directory ${directory} already contains other files, such as ${JSON.stringify(other)}. The cluster ` +
    "adds its own files beside them and lists those in .gitignore; use --data-dir to give it a separate directory."
  );
}
