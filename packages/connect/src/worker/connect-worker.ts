/**
 * A Connect worker. It runs its assigned connectors and tasks, and serves requests for all of them. Workers coordinate
 * through the internal topics and their group (CN11).
 */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, Producer, readRestoreTimeMs } from "@vitrine/kafka-client";
import { stopAfterRestore } from "../cluster/commands.ts";
import { type ConnectorRow, runningConfig, type Settings } from "../cluster/connector-table.ts";
import { statusRecord, topicRecord, type Unit, type UnitStatus } from "../cluster/status-table.ts";
import { orphanedTasks, type RunningUnit, unitId } from "../cluster/units.ts";
import { resolveSettings } from "../config/config-providers.ts";
import { defaultsFor, readFramework } from "../config/task-config.ts";
import { type ConnectorSecrets, MaskedSecrets, UNMASKED } from "../secrets/connector-secrets.ts";
import { redactProgress, redactStatus } from "../secrets/redact-status.ts";
import { ConnectorRun } from "./connector-run.ts";
import { writeDeadLetter } from "./dead-letters.ts";
import { PluginCatalog } from "./plugin-catalog.ts";
import { PluginInspector } from "./plugin-inspector.ts";
import { StatusWriter } from "./status-writer.ts";
import {
  ApacheStatusCheck,
  checkEarlierWorkers,
  declineReason,
  groupConflictReason,
  standbyReason,
} from "./takeover.ts";
import type { TaskHost } from "./task-host.ts";
import { startTask, traceOf } from "./task-run.ts";
import { NO_SLOTS, type UnitRun, Units } from "./units.ts";
import { readWorkerSettings, usesTransactions, type WorkerConfig } from "./worker-settings.ts";
import { WorkerSlots } from "./worker-slots.ts";
import { openWorkerState, type WorkerState } from "./worker-state.ts";

export interface ConnectWorkerOptions {
  readonly engine: Engine;
  /** As `worker_id` in statuses; the same after a restart. */
  readonly workerId: string;
  /** Worker settings, under Kafka's names. */
  readonly settings: ReadonlyMap<string, string>;
  /** URLs of the bundled connector modules. */
  readonly modules: readonly string[];
  readonly log: (level: "info" | "warn" | "error", message: string) => void;
  /** Masks connector secrets in responses, statuses and the log. Set on a secured cluster. */
  readonly masksSecrets?: boolean;
  /** Called when the first connector is created or the last one is deleted. */
  readonly onWork?: (hasWork: boolean) => void;
  /**
   * Receives the function that starts the worker, which until then creates no topic and joins no group. Call it once,
   * before any operation on connectors. Without this option, the worker starts at once.
   */
  readonly deferWork?: ((begin: () => Promise<void>) => void) | undefined;
}

const WRITE_MS = 30_000;
const PROGRESS_EVERY_MS = 2_000;

/** The start resolves once the internal topics are read. The worker then joins its group in the background. */
export async function openConnectWorker(options: ConnectWorkerOptions): Promise<ConnectWorker> {
  const worker = new ConnectWorker(options);
  const begin = async () => {
    try {
      await worker.begin();
    } catch (error) {
      await worker.close();
      throw error;
    }
  };
  if (options.deferWork === undefined) await begin();
  else options.deferWork(begin);
  return worker;
}

export class ConnectWorker {
  readonly id: string;
  readonly engine: Engine;
  readonly config: WorkerConfig;
  readonly catalog: PluginCatalog;
  readonly inspector: PluginInspector;
  readonly secrets: ConnectorSecrets;
  /** Default converter settings. */
  readonly converters: ReadonlyMap<string, string>;
  readonly log: ConnectWorkerOptions["log"];
  readonly #onWork: (hasWork: boolean) => void;
  #hasWork = false;
  readonly #closing = new AbortController();
  readonly #producer: Producer;
  readonly #host: TaskHost;
  readonly #statuses: StatusWriter;
  /** The last reported status of each local unit. */
  readonly #reported = new Map<string, Pick<UnitStatus, "state" | "trace">>();
  /** Active topics whose status records are in flight, to avoid duplicate writes. */
  readonly #pendingTopics = new Set<string>();
  /** An explicit `config.storage.topic` is taken over from Apache Kafka's workers if they have stopped. */
  readonly #isTopicNamed: boolean;
  readonly #apacheStatuses = new ApacheStatusCheck(this, () => void this.#follow());
  #state: WorkerState | null = null;
  #units: Units | null = null;
  /** Null during a standby, so that Apache Kafka's workers can have the group even if its id is the same. */
  #slots: WorkerSlots | null = null;
  #isStandingBy = false;
  #isClosed = false;
  /** Set while a standby leaves the group. The next member has the same static id, so it must wait. */
  #leaving: Promise<void> | null = null;
  #progress: NodeJS.Timeout | undefined;

  constructor(options: ConnectWorkerOptions) {
    const { engine, workerId, settings, modules, onWork = () => undefined } = options;
    const log: ConnectWorkerOptions["log"] = (level, message) => options.log(level, this.secrets.redact(message));
    const { config, converters } = readWorkerSettings(settings);
    this.id = workerId;
    this.#isTopicNamed = settings.has("config.storage.topic");
    this.engine = engine;
    this.config = config;
    this.converters = converters;
    this.log = log;
    this.#onWork = onWork;
    this.#producer = new Producer(engine, {
      deliveryTimeoutMs: WRITE_MS,
      shouldRetry: () => !this.#closing.signal.aborted,
    });
    const offsets: TaskHost["offsets"] = async (connector, partitions) =>
      partitions.map((partition) => this.state.offsets.offset(connector, partition));
    this.inspector = new PluginInspector({ offsets, log });
    this.catalog = new PluginCatalog({
      modules,
      pluginPath: config["plugin.path"],
      inspector: this.inspector,
      warn: (message) => log("warn", message),
    });
    this.secrets = options.masksSecrets === true ? new MaskedSecrets(this.catalog, settings) : UNMASKED;
    this.#statuses = new StatusWriter(
      // These would replace the statuses of the workers that now run the connectors.
      async (records) => (this.state.apacheWorkers.arePresent ? undefined : this.state.writeStatuses(records)),
      (message) => log("warn", message),
    );
    this.#host = {
      engine,
      flushEveryMs: config["offset.flush.interval.ms"],
      graceMs: config["task.shutdown.graceful.timeout.ms"],
      offsets,
      allOffsets: (connector) =>
        this.state.offsets.of(connector).flatMap(({ offset }) => (offset === null ? [] : [offset])),
      storeOffsets: (connector, all) => this.state.writeOffsets(connector, all),
      untilOffsetsRead: () => this.state.untilOffsetsRead(),
      transactions: {
        prefix: `connect-${config["group.id"]}`,
        offsetRecords: (connector, all) => this.state.offsetRecords(connector, all),
      },
      topicOf: (spec) => new Admin(engine).ensureTopic(spec),
      sawTopic: (connector, topic, task) => this.#sawTopic(connector, topic, task),
      deadLetter: ({ failure, ...letter }) => {
        const redact = this.#redactor(letter.connector);
        const redacted = { ...failure, message: redact(failure.message), stack: redact(failure.stack) };
        return writeDeadLetter({ engine, producer: this.#producer }, { ...letter, failure: redacted });
      },
      // A third-party plugin may have left a timer or a connection there, whose error would fail another's task.
      takeIdleThread: (module) => (config["plugin.path"].length === 0 ? this.inspector.release(module) : null),
      log,
    };
  }

  get state(): WorkerState {
    if (this.#state === null) throw new Error("the worker has not started");
    return this.#state;
  }

  /** Whether the worker has received an assignment. */
  get isMember(): boolean {
    return this.#slots?.isMember === true;
  }

  /** Why this worker runs no connectors, with the fix; null if nothing prevents it. */
  get obstacle(): string | null {
    if (this.#state?.apacheWorkers.arePresent) return standbyReason(this.config);
    return this.#slots?.isGroupTaken === true ? groupConflictReason(this.config["group.id"]) : null;
  }

  async begin(): Promise<void> {
    const warn = (message: string) => this.log("warn", message);
    await this.catalog.refresh();
    this.#state = await openWorkerState({
      engine: this.engine,
      producer: this.#producer,
      closing: this.#closing.signal,
      config: this.config,
      isTopicNamed: this.#isTopicNamed,
      changed: () => void this.#follow(),
      // `checkEarlierWorkers` covers what arrives while the other topics are replayed.
      apacheStatus: () => void (this.#state && this.#apacheStatuses.check()),
      restart: (restart) => this.#units?.restart(restart),
      warn,
    });
    if ((await checkEarlierWorkers(this, this.#isTopicNamed)) === "declined") {
      this.#onWork(false);
      throw new Error(declineReason(this.config));
    }
    if (!this.#state.apacheWorkers.arePresent) {
      const stops = stopAfterRestore(this.#state.connectors, await readRestoreTimeMs(this.engine));
      if (stops.length > 0) await this.#state.writeConnectors(stops);
    }
    this.#units = new Units({
      table: this.#state.connectors,
      start: (unit) => this.#start(unit),
      ended: (unit, why) => this.#ended(unit, why),
    });
    this.#progress = setInterval(() => this.#reportProgress(), PROGRESS_EVERY_MS);
    await this.#follow();
  }

  /** Stops all connectors and tasks gracefully, then leaves the group. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#progress);
    await this.#units?.stopAll();
    await this.#statuses.flushed();
    await Promise.all([this.#leaving, this.#slots?.close()]);
    this.#closing.abort();
    await this.inspector.close();
  }

  /** Resolves when the tasks that the config topic no longer wants on this worker have stopped. */
  untilFollowed(): Promise<void> {
    return this.#follow();
  }

  async #follow(): Promise<void> {
    if (this.#state === null) return;
    const hasWork = this.#state.connectors.size > 0;
    if (hasWork !== this.#hasWork) this.#onWork(hasWork);
    this.#hasWork = hasWork;
    if (this.#units === null) return;
    if (this.#state.apacheWorkers.arePresent) return this.#standBy(this.#units);
    this.#isStandingBy = false;
    if (this.#slots === null && this.#leaving === null && !this.#isClosed) this.#slots = this.#join();
    await this.#units.follow(this.#slots ?? NO_SLOTS);
    for (const unit of orphanedTasks(this.#state, this.#slots ?? NO_SLOTS))
      if (!this.#units.has(unit)) void this.#statuses.put(statusRecord(unit, null));
  }

  #join(): WorkerSlots {
    return new WorkerSlots({
      engine: this.engine,
      groupId: this.config["group.id"],
      workerId: this.id,
      topic: this.config["offset.storage.topic"],
      sessionTimeoutMs: this.config["session.timeout.ms"],
      changed: () => this.#follow(),
      warn: (message) => this.log("warn", message),
    });
  }

  /** Resolves when the units have stopped. The group is left afterwards, and leaving calls this again. */
  #standBy(units: Units): Promise<void> {
    if (!this.#isStandingBy) this.log("warn", standbyReason(this.config));
    this.#isStandingBy = true;
    const [slots, stopped] = [this.#slots, units.follow(NO_SLOTS)];
    this.#slots = null;
    if (slots !== null) this.#leaving = this.#leave(slots, stopped);
    return stopped;
  }

  async #leave(slots: WorkerSlots, stopped: Promise<void>): Promise<void> {
    await stopped;
    await slots.close();
    this.#leaving = null;
    await this.#follow();
  }

  async #start(unit: RunningUnit): Promise<UnitRun> {
    const { connector, task, target } = unit;
    const row = () => this.state.connectors.row(connector);
    const onStatus = (status: Pick<UnitStatus, "state" | "trace">) => void this.#report(unit, status);
    const { catalog, inspector } = this;
    const resolve = (settings: Settings) => this.#resolved(connector, settings);
    if (task === null)
      return new ConnectorRun(
        { row, catalog, inspector, resolve, onStatus, write: (records) => this.state.writeConnectors(records) },
        target,
      );
    try {
      await catalog.refresh();
      return this.#startTask(unit, row(), onStatus);
    } catch (error) {
      onStatus({ state: "FAILED", trace: traceOf(error) });
      return FAILED_TO_START;
    }
  }

  #startTask(
    unit: RunningUnit,
    row: ConnectorRow | undefined,
    onStatus: (status: Pick<UnitStatus, "state" | "trace">) => void,
  ) {
    const { connector, target } = unit;
    const task = unit.task ?? 0;
    const own = row?.tasks[task];
    if (row === undefined || own === undefined) throw new Error("the task configuration no longer exists");
    const plugin = this.catalog.find(row.config.get("connector.class") ?? "", "source", "sink");
    if (plugin === null)
      throw new Error(`connector class ${row.config.get("connector.class")} not found${this.catalog.loadFailures}`);
    const type = plugin.type === "sink" ? "sink" : "source";
    const settings = this.#resolved(connector, runningConfig(row));
    const framework = readFramework(
      type,
      settings,
      defaultsFor(plugin, this.converters),
      (name, kind) => this.catalog.ref(name, kind),
      this.catalog.loadFailures,
    );
    const [error] = framework.errors;
    if (error !== undefined) throw new Error(error.message);
    const { version } = plugin;
    const ref = { name: plugin.name, module: plugin.module };
    const spec = { connector, task, type, plugin: ref, version, settings, own, framework } as const;
    const host = usesTransactions(this.config, row.defaults) ? this.#host : { ...this.#host, transactions: null };
    return startTask(host, spec, target, onStatus);
  }

  #resolved(connector: string, given: Settings): Settings {
    const { settings, errors } = resolveSettings(given, this.config["config.providers"]);
    if (errors[0] !== undefined) throw new Error(errors[0].message);
    this.secrets.remember(connector, given, settings);
    return settings;
  }

  #redactor(connector: string): (text: string) => string {
    return (text) => this.secrets.redact(text, connector);
  }

  async #ended(unit: Unit, why: "moved" | "stopped" | "removed"): Promise<void> {
    this.#reported.delete(unitId(unit));
    if (why === "moved") {
      await this.#writeStatus(unit, { state: "UNASSIGNED", trace: null });
      return;
    }
    await this.#statuses.put(statusRecord(unit, null));
    if (why === "removed" && unit.task === null)
      for (const topic of this.state.statuses.topicsOf(unit.connector))
        void this.#statuses.put(topicRecord(unit.connector, topic, null));
  }

  #report(unit: Unit, status: Pick<UnitStatus, "state" | "trace">): Promise<void> {
    this.#reported.set(unitId(unit), status);
    return this.#writeStatus(unit, status);
  }

  #writeStatus(unit: Unit, { state, trace }: Pick<UnitStatus, "state" | "trace">): Promise<void> {
    const className = this.state.connectors.row(unit.connector)?.config.get("connector.class") ?? "";
    const version = this.catalog.find(className, "source", "sink")?.version ?? null;
    const progress = this.#units?.runOf(unit)?.progress ?? null;
    const status = redactStatus({ state, trace, workerId: this.id, version, progress }, this.#redactor(unit.connector));
    return this.#statuses.put(statusRecord(unit, status));
  }

  /** Writes the statuses whose counters have changed. */
  #reportProgress(): void {
    for (const { unit, run } of this.#units?.running() ?? []) {
      const reported = this.#reported.get(unitId(unit));
      if (reported === undefined || run.progress === undefined) continue;
      const before = this.state.statuses.of(unit)?.progress ?? null;
      const progress = redactProgress(run.progress, this.#redactor(unit.connector));
      if (JSON.stringify(before) !== JSON.stringify(progress)) void this.#writeStatus(unit, reported);
    }
  }

  #sawTopic(connector: string, topic: string, task: number): void {
    const key = `${connector} ${topic}`;
    const { connectors, statuses } = this.state;
    const isKnown = statuses.hasTopic(connector, topic) || this.#pendingTopics.has(key);
    // A task may still be ending when its connector is removed, and its topics forgotten.
    const isRemoved = connectors.row(connector) === undefined;
    if (isKnown || isRemoved || !this.config["topic.tracking.enable"]) return;
    this.#pendingTopics.add(key);
    const reported = this.#statuses.put(topicRecord(connector, topic, { task, atMs: Date.now() }));
    void reported.finally(() => this.#pendingTopics.delete(key));
  }

  /** Resets the connector's active topics. Tracking continues with the next record. */
  async forgetTopics(connector: string): Promise<void> {
    for (const topic of this.state.statuses.topicsOf(connector))
      await this.#statuses.put(topicRecord(connector, topic, null));
  }
}

/** A task that could not be started. */
const FAILED_TO_START: UnitRun = { hasFailed: true, setTarget: () => undefined, stop: () => Promise.resolve() };
