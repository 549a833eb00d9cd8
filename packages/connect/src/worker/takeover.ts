/** Decides whether a worker may use topics that Apache Kafka's workers have written, and says how to separate them. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import { SESSION_KEY } from "../cluster/apache-workers.ts";
import { commandFailure, type Decision } from "../cluster/commands.ts";
import { WORKER, type WorkerConfig } from "./worker-settings.ts";
import type { WorkerState } from "./worker-state.ts";

interface Worker {
  readonly engine: Engine;
  readonly config: WorkerConfig;
  readonly state: WorkerState;
}

const RELEASE = [{ key: SESSION_KEY, value: null }];
const SETTINGS_FILE = "the file of `vitrine up --connect-config` or `vitrine connect --config`";

/** The offsets topic stays, so a connector that is created again on the other side continues where it was. */
function separation(config: WorkerConfig): string {
  const mayShareGroup = config["group.id"] !== WORKER["group.id"].default;
  const names = [
    "config.storage.topic",
    "status.storage.topic",
    ...(mayShareGroup ? (["group.id"] as const) : []),
  ] as const;
  const own = names.map((name) => `${name}=vitrine-${config[name]}`);
  return `To run beside them, restart this worker with ${own.join(" and ")} in ${SETTINGS_FILE}`;
}

export function standbyReason(config: WorkerConfig): string {
  return (
    `Apache Kafka Connect workers use the topic ${config["config.storage.topic"]}, so Vitrine's worker runs none of ` +
    `its connectors: each would run twice. ${separation(config)}; then delete Vitrine's connectors from them, and ` +
    "create those here again. To replace them, stop them and send POST /admin/takeover to this worker"
  );
}

export function groupConflictReason(groupId: string): string {
  return (
    `the group ${groupId} belongs to other software, such as Apache Kafka Connect workers, so Vitrine's worker runs ` +
    `no connectors. Restart it with group.id=vitrine-${groupId} in ${SETTINGS_FILE}`
  );
}

/**
 * Call it after the replay, which cannot show whether its authors still run. `isTopicNamed`: the settings name the
 * config topic, which takes it over from workers that have stopped.
 */
export async function checkEarlierWorkers(worker: Worker, isTopicNamed: boolean): Promise<"declined" | "started"> {
  const { engine, config, state } = worker;
  const { apacheWorkers } = state;
  if (apacheWorkers.arePresent) {
    if (isTopicNamed) return "started";
    // Only a worker that has run here can have connectors of its own, which must then be listed as a problem.
    const commits = await new Admin(engine).fetchOffsets(config["group.id"]).catch(() => []);
    return commits.length > 0 ? "started" : "declined";
  }
  const mayRun = hasApacheTasks(state) || apacheWorkers.hasCurrentSessionKey(Date.now());
  if (mayRun && (await runningGroups(engine)).length > 0) apacheWorkers.notice();
  // Without a key, a worker that returns writes a new one at once.
  else if (apacheWorkers.hasSessionKey) await state.writeConnectors(RELEASE);
  return "started";
}

export function declineReason(config: WorkerConfig): string {
  const topic = config["config.storage.topic"];
  return (
    `the topic ${topic} contains connectors of Apache Kafka Connect workers, so each would run twice. ` +
    `${separation(config)}. To replace them, stop them and restart this worker with config.storage.topic=${topic} in the file`
  );
}

/** The records that end the standby of all workers (CN16). */
export async function takeOver({ engine, state }: Worker, { force }: { readonly force: boolean }): Promise<Decision> {
  if (!state.apacheWorkers.arePresent) return { ok: true, records: [] };
  const groups = !force && hasApacheTasks(state) ? await runningGroups(engine) : [];
  if (groups.length === 0) return { ok: true, records: RELEASE };
  return commandFailure(
    "conflict",
    `Apache Kafka Connect workers still run in the group ${groups.join(", ")}; stop them, and retry when their ` +
      "sessions have expired. If they use other topics, add ?force=true",
  );
}

/** A killed worker leaves its statuses behind, so this alone does not prove that it runs. */
function hasApacheTasks({ connectors, statuses }: WorkerState): boolean {
  return Iterator.from(connectors.rows).some(({ name, tasks }) =>
    [null, ...tasks.keys()].some((task) => statuses.isOfApacheWorker({ connector: name, task })),
  );
}

/** Kafka does not record which topics these groups use. */
async function runningGroups(engine: Engine): Promise<string[]> {
  const { groups } = await new Admin(engine).listGroups();
  return groups.flatMap(({ group, protocolType, state }) =>
    protocolType === "connect" && state !== "Empty" && state !== "Dead" ? group : [],
  );
}
