/** Decides whether a worker may use topics that Apache Kafka's workers have written, and says how to separate them. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import { SESSION_KEY } from "../cluster/apache-workers.ts";
import { commandFailure, type Decision } from "../cluster/commands.ts";
import type { Unit } from "../cluster/status-table.ts";
import { groupsOfWorkers } from "./apache-groups.ts";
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
  if (mayRun && (await mayUseConfigTopic(worker))) apacheWorkers.notice();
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
  if (force || !hasApacheTasks(state)) return { ok: true, records: RELEASE };
  const { groups, isComplete } = await groupsOfWorkers(engine, apacheWorkerIds(state));
  if (groups.length === 0 && isComplete) return { ok: true, records: RELEASE };
  return commandFailure(
    "conflict",
    groups.length === 0
      ? "Apache Kafka Connect workers may still run, because a group coordinator did not respond; retry when all " +
          "brokers are available. If the workers have stopped, add ?force=true"
      : `Apache Kafka Connect workers still run in the group ${groups.map(({ group }) => group).join(", ")}; stop ` +
          "them, and retry when their sessions have expired. If they use other topics, add ?force=true",
  );
}

/** Starts the standby at a new status of Apache Kafka's workers, unless they share only the status topic (CN15). */
export class ApacheStatusCheck {
  readonly #worker: Worker;
  readonly #noticed: () => void;
  #isChecking = false;
  #isDue = false;

  constructor(worker: Worker, noticed: () => void) {
    this.#worker = worker;
    this.#noticed = noticed;
  }

  /** One check runs at a time. It does not reject. */
  async check(): Promise<void> {
    const { apacheWorkers } = this.#worker.state;
    this.#isDue = true;
    if (this.#isChecking) return;
    this.#isChecking = true;
    while (this.#isDue && !apacheWorkers.arePresent) {
      this.#isDue = false;
      if (!apacheWorkers.hasHadSessionKey && !(await mayUseConfigTopic(this.#worker).catch(() => true))) continue;
      apacheWorkers.notice();
      this.#noticed();
    }
    this.#isChecking = false;
  }
}

/** The problem of a connector that runs here while Apache Kafka's workers report one of the same name. */
export function sharedStatusProblems({ config, state }: Omit<Worker, "engine">, connector: string): string[] {
  if (!unitsOf(state, connector).some((unit) => state.statuses.isOfApacheWorker(unit))) return [];
  const topic = config["status.storage.topic"];
  return [
    `Apache Kafka Connect workers also write the status of a connector named ${connector} to the topic ${topic}, so ` +
      `the status shown may be theirs. Restart this worker with status.storage.topic=vitrine-${topic} in ${SETTINGS_FILE}`,
  ];
}

/**
 * Whether the workers in the statuses may run, and with this config topic. Kafka does not record a group's topics, but
 * workers with the default protocol, `sessioned`, write a key to theirs. With `connect.protocol=eager` or `compatible`
 * only the names remain: a renamed config topic beside the default status topic is taken to be this worker's alone.
 */
async function mayUseConfigTopic({ engine, config, state }: Worker): Promise<boolean> {
  const { hasHadSessionKey } = state.apacheWorkers;
  const isDefault = (name: `${"config" | "status"}.storage.topic`) => config[name] === WORKER[name].default;
  if (!hasHadSessionKey && !isDefault("config.storage.topic") && isDefault("status.storage.topic")) return false;
  const { groups, isComplete } = await groupsOfWorkers(engine, apacheWorkerIds(state));
  return !isComplete || groups.some(({ protocol }) => hasHadSessionKey || protocol !== "sessioned");
}

/** A killed worker leaves its statuses behind, so this alone does not prove that it runs. */
function hasApacheTasks(state: WorkerState): boolean {
  return allUnits(state).some((unit) => state.statuses.isOfApacheWorker(unit));
}

function apacheWorkerIds(state: WorkerState): Set<string> {
  return new Set(allUnits(state).flatMap((unit) => state.statuses.apacheWorkerIdOf(unit) ?? []));
}

function allUnits(state: WorkerState): Unit[] {
  return [...state.connectors.rows].flatMap(({ name }) => unitsOf(state, name));
}

function unitsOf({ connectors }: WorkerState, connector: string): Unit[] {
  return [null, ...(connectors.row(connector)?.tasks.keys() ?? [])].map((task) => ({ connector, task }));
}
