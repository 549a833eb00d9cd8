/** `vitrine status` and `vitrine down`: find a cluster by its data directory, whichever process started it. */
import { dirname, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { inspectLock, runningPids, type LockFile } from "@vitrine/app-server/cluster-lock";
import { commandFor } from "@vitrine/app-server/command-name";
import { errorCodeOf, failCommand, failure, type Outcome } from "@vitrine/app-server/outcome";
import { expiryLines, readExpiry } from "@vitrine/app-server/certificate-expiry";
import { ownerOf, redirection } from "@vitrine/app-server/directory-advice";
import { isStrayLock, recognizeDirectory } from "@vitrine/app-server/directory-kind";
import { isAlive } from "@vitrine/app-server/process-identity";
import { withoutSecrets } from "@vitrine/app-server/ready-file";
import { serviceLines } from "@vitrine/app-server/summary";
import { statusAtUrl, type StatusOptions } from "./status-at-url.ts";
import { faultLines } from "./status-faults.ts";
import { originLines } from "./status-origins.ts";
import { healthLines, readCondition, statusOfReleases } from "./status-problems.ts";

/** Longer than the supervisor's shutdown timeout for its processes. */
const DOWN_WITHIN_MS = 60_000;
const POLL_INTERVAL_MS = 20;

interface Found {
  readonly dataDir: string;
  /** `starting`: the cluster is not ready yet. */
  readonly state: "running" | "starting" | "stopped";
  /** The lock file, if the supervisor is alive. */
  readonly lock: LockFile | null;
  /** The cluster's live processes. If the supervisor was killed, they exit shortly afterwards. */
  readonly pids: readonly number[];
}

function findCluster(given: string): Outcome<Found> {
  const dataDir = resolve(given);
  const result = inspectLock(dataDir);
  if (!result.ok) return result;
  const lock = result.value;
  const pids = lock === null ? [] : runningPids(lock.processes);
  if (lock === null || runningPids([lock]).length === 0)
    return { ok: true, value: { dataDir, state: "stopped", lock: null, pids } };
  const state = lock.ready === null ? "starting" : "running";
  return { ok: true, value: { dataDir, state, lock, pids: [lock.pid, ...pids] } };
}

/** Exits with 0 if the cluster is ready, whatever its problems, and otherwise with 1. */
export async function status(options: StatusOptions): Promise<void> {
  if (options.url !== undefined) return statusAtUrl(options);
  const found = findCluster(options.dataDir ?? "data");
  if (!found.ok) return failCommand(found.message);
  const { dataDir } = found.value;
  const directory = recognizeDirectory(dataDir);
  const isStray = found.value.lock !== null && isStrayLock(directory, found.value.lock);
  const { state, lock } = isStray ? { state: "stopped", lock: null } : found.value;
  if (directory.reachesHosts)
    return (await import("./bundle-status.ts")).bundleStatus(dataDir, lock, options.json === true);
  // Unlike in other commands, ./data comes first, because scripts read the fields that only a data directory provides.
  if (lock === null && options.dataDir === undefined && process.env.VITRINE_URL) return statusAtUrl(options);
  process.exitCode = state === "running" ? 0 : 1;
  const print = (text: string) => process.stdout.write(`${text}\n`);
  const expiry = lock?.ready?.security ? readExpiry(dataDir, Date.now()) : null;
  const isController = lock?.ready?.gateway === "";
  const brokerUrls = lock?.ready?.brokers.map(({ http }) => http) ?? [];
  const condition = state === "running" && !isController ? await readCondition({ dataDir }, brokerUrls) : undefined;
  if (options.json)
    return void print(
      JSON.stringify({ state, dataDir, ...(lock?.ready && withoutSecrets(lock.ready)), ...expiry, ...condition }),
    );
  if (lock === null && ownerOf(directory) !== null) return failCommand(redirection("status", directory));
  if (lock === null) return void print(`No cluster is running in ${dataDir}.`);
  if (lock.ready === null) return void print(`The cluster in ${dataDir} is starting (supervisor process ${lock.pid}).`);
  if (isController)
    return void print(`The controller in ${dataDir} is running. For the cluster's status, run this on a broker.`);
  const { gateway, brokers, security } = lock.ready;
  print(`The cluster in ${dataDir} is running (supervisor process ${lock.pid}).`);
  print(`  Console    ${gateway}`);
  print(`  Kafka      ${brokers.map(({ kafka }) => kafka).join(",")}`);
  for (const line of serviceLines(lock.ready)) print(line);
  if (security) print(`  Secured    certificates and client files are in ${dirname(security.ca_file)}`);
  if (expiry) for (const line of expiryLines(expiry)) print(`  Expires    ${line}`);
  for (const line of statusOfReleases(condition?.releases)) print(line);
  print(`  To stop    ${commandFor("down", dataDir)}`);
  const commandLine = (command: string) => commandFor(command, dataDir);
  if (condition?.faults)
    for (const line of faultLines(condition.faults, () => commandLine("faults clear"))) print(line);
  if (condition) for (const line of healthLines(condition.health, commandLine)) print(line);
  if (condition) for (const line of originLines(condition.health, dataDir, lock.pid)) print(line);
}

/** Also exits with 0 if no cluster was running. */
export async function down(options: { readonly dataDir: string }): Promise<void> {
  const stopped = await stopCluster(options.dataDir);
  if (!stopped.ok) return failCommand(stopped.message);
  process.stdout.write(`${stopped.value}\n`);
}

/** Shuts the cluster down and waits for its last process. Returns a message for the user. */
export async function stopCluster(given: string): Promise<Outcome<string>> {
  const found = findCluster(given);
  if (!found.ok) return found;
  const { dataDir, lock, pids } = found.value;
  const directory = recognizeDirectory(dataDir);
  // "No cluster is running" could be false here, because the processes belong to another directory.
  if (pids.length === 0 && ["node", "operator", "bundle"].includes(directory.kind))
    return failure(redirection("down", directory));
  try {
    if (lock !== null) process.kill(lock.pid, "SIGTERM");
  } catch (error) {
    if (errorCodeOf(error) !== "ESRCH")
      return failure(
        `The cluster in ${dataDir} belongs to another user (supervisor process ${lock?.pid}). Stop it as that user.`,
      );
  }
  const deadlineMs = performance.now() + DOWN_WITHIN_MS;
  while (pids.some(isAlive) && performance.now() < deadlineMs) await delay(POLL_INTERVAL_MS);
  const left = pids.filter(isAlive);
  if (left.length > 0)
    return failure(
      `The cluster in ${dataDir} did not stop within ${DOWN_WITHIN_MS / 1000} s ` +
        `(remaining processes: ${left.join(", ")}). Retry, or see ${dataDir}/logs.`,
    );
  const own = directory.kind === "host" ? "host" : "cluster";
  const what = lock !== null && isStrayLock(directory, lock) ? "stray cluster" : own;
  const value = lock === null ? `No ${what} is running in ${dataDir}.` : `Stopped the ${what} in ${dataDir}.`;
  return { ok: true, value };
}
