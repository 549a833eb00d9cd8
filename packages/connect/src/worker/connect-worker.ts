/**
 * A Connect worker. It runs its assigned connectors and tasks, and serves requests for all of them. Workers coordinate
 * through the internal topics and their group (CN11).
 */
import type { Engine } from "@vitrine/engine";
import { Admin, Producer } from "@vitrine/kafka-client";
import type { ConnectorRow, Settings } from "../cluster/connector-table.ts";
import { statusRecord, topicRecord, type Unit, type UnitStatus } from "../cluster/status-table.ts";
import { leftovers, type RunningUnit, unitId } from "../cluster/units.ts";
import { resolveSettings } from "../config/config-providers.ts";
import { defaultsFor, readFramework } from "../config/task-config.ts";
import { type ConnectorSecrets, MaskedSecrets, UNMASKED } from "../secrets/connector-secrets.ts";
import { redactProgress, redactStatus } from "../secrets/redact-status.ts";
import { ConnectorRun } from "./connector-run.ts";
import { writeDeadLetter } from "./dead-letters.ts";
import { PluginCatalog } from "./plugin-catalog.ts";
import { PluginDesk } from "./plugin-desk.ts";
import { StatusWriter } from "./status-writer.ts";
import type { TaskHost } from "./task-host.ts";
import { startTask, traceOf } from "./task-run.ts";
import { type UnitRun, Units } from "./units.ts";
import { readWorkerSettings, type WorkerConfig } from "./worker-settings.ts";
import { WorkerSlots } from "./worker-slots.ts";
import { openWorkerState, type WorkerState } from "./worker-state.ts";

export interface ConnectWorkerOptions {
  readonly engine: Engine;
  /** As `worker_id` in statuses; the same after a restart. */
  readonly workerId: string;
  /** By Kafka's names. */
  readonly settings: ReadonlyMap<string, string>;
  /** URLs of modules with connectors that come with it. */
  readonly modules: readonly string[];
  readonly log: (level: "info" | "warn" | "error", message: string) => void;
  /** Masks connector secrets in responses, statuses and the log. Set on a secured cluster. */
  readonly masksSecrets?: boolean;
  /** Hears whether there are connectors, whenever that changes. */
  readonly onWork?: (hasWork: boolean) => void;
}

const WRITE_MS = 30_000;
const PROGRESS_EVERY_MS = 2_000;

/** Resolves when it has read what the topics say; it then joins the others. Rejects with a sentence where that cannot be. */
export async function openConnectWorker(options: ConnectWorkerOptions): Promise<ConnectWorker> {
  const worker = new ConnectWorker(options);
  try {
    await worker.begin();
    return worker;
  } catch (error) {
    await worker.close();
    throw error;
  }
}

export class ConnectWorker {
  readonly id: string;
  readonly engine: Engine;
  readonly config: WorkerConfig;
  readonly catalog: PluginCatalog;
  readonly desk: PluginDesk;
  readonly secrets: ConnectorSecrets;
  /** For connectors that name none. */
  readonly converters: ReadonlyMap<string, string>;
  readonly log: ConnectWorkerOptions["log"];
  readonly #onWork: (hasWork: boolean) => void;
  #hasWork = false;
  readonly #closing = new AbortController();
  readonly #producer: Producer;
  readonly #host: TaskHost;
  readonly #statuses: StatusWriter;
  /** What was last said of each unit that runs here. */
  readonly #said = new Map<string, Pick<UnitStatus, "state" | "trace">>();
  /** Topics of connectors on their way into the log: said once, until it says them itself. */
  readonly #topicsToSay = new Set<string>();
  /** The settings say which topic has the connectors: it is meant, whoever wrote it. */
  readonly #isTopicNamed: boolean;
  #state: WorkerState | null = null;
  #units: Units | null = null;
  #slots: WorkerSlots | null = null;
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
    this.desk = new PluginDesk({ offsets, log });
    this.catalog = new PluginCatalog({
      modules,
      pluginPath: config["plugin.path"],
      desk: this.desk,
      tell: (sentence) => log("warn", sentence),
    });
    this.secrets = options.masksSecrets === true ? new MaskedSecrets(this.catalog, settings) : UNMASKED;
    this.#statuses = new StatusWriter(
      (records) => this.state.writeStatuses(records),
      (sentence) => log("warn", sentence),
    );
    this.#host = {
      engine,
      flushEveryMs: config["offset.flush.interval.ms"],
      graceMs: config["task.shutdown.graceful.timeout.ms"],
      offsets,
      keepOffsets: (connector, all) => this.state.writeOffsets(connector, all),
      untilOffsetsRead: () => this.state.untilOffsetsRead(),
      transactions:
        config["exactly.once.source.support"] === "enabled"
          ? {
              prefix: `connect-${config["group.id"]}`,
              offsetRecords: (connector, all) => this.state.offsetRecords(connector, all),
            }
          : null,
      topicOf: (spec) => new Admin(engine).ensureTopic(spec),
      sawTopic: (connector, topic, task) => this.#sawTopic(connector, topic, task),
      deadLetter: ({ trouble, ...letter }) => {
        const redact = this.#redactor(letter.connector);
        const redacted = { ...trouble, message: redact(trouble.message), stack: redact(trouble.stack) };
        return writeDeadLetter({ engine, producer: this.#producer }, { ...letter, trouble: redacted });
      },
      log,
    };
  }

  get state(): WorkerState {
    if (this.#state === null) throw new Error("the worker has not started");
    return this.#state;
  }

  /** Whether it knows its part of the work. */
  get isMember(): boolean {
    return this.#slots?.isMember === true;
  }

  async begin(): Promise<void> {
    const tell = (sentence: string) => this.log("warn", sentence);
    const follow = () => this.#follow();
    await this.catalog.look();
    this.#state = await openWorkerState({
      engine: this.engine,
      producer: this.#producer,
      closing: this.#closing.signal,
      config: this.config,
      changed: () => void follow(),
      restart: (restart) => this.#units?.restart(restart),
      tell,
    });
    if (this.#state.isOfOthers && !this.#isTopicNamed) {
      this.#onWork(false);
      throw new Error(
        `the topic ${this.config["config.storage.topic"]} contains connectors of Apache Kafka Connect workers, ` +
          "so each would run twice; give this worker its own topics (config.storage.topic, offset.storage.topic, " +
          "status.storage.topic), or stop the other workers and set these settings to their topics",
      );
    }
    this.#units = new Units({
      table: this.#state.connectors,
      start: (unit) => this.#start(unit),
      ended: (unit, why) => this.#ended(unit, why),
    });
    this.#slots = new WorkerSlots({
      engine: this.engine,
      groupId: this.config["group.id"],
      workerId: this.id,
      topic: this.config["offset.storage.topic"],
      sessionTimeoutMs: this.config["session.timeout.ms"],
      changed: follow,
      tell,
    });
    this.#progress = setInterval(() => this.#tellProgress(), PROGRESS_EVERY_MS);
    await this.#follow();
  }

  /** Ends all work in order, leaves the others, and resolves when nothing of it is left. */
  async close(): Promise<void> {
    clearInterval(this.#progress);
    await this.#units?.stopAll();
    await this.#statuses.flushed();
    await this.#slots?.close();
    this.#closing.abort();
    await this.desk.close();
  }

  async #follow(): Promise<void> {
    if (this.#state === null) return;
    const hasWork = this.#state.connectors.size > 0;
    if (hasWork !== this.#hasWork) this.#onWork(hasWork);
    this.#hasWork = hasWork;
    if (this.#slots === null || this.#units === null) return;
    await this.#units.follow(this.#slots);
    for (const unit of leftovers(this.#state, this.#slots))
      if (!this.#units.has(unit)) void this.#statuses.say(statusRecord(unit, null));
  }

  async #start(unit: RunningUnit): Promise<UnitRun> {
    const { connector, task, target } = unit;
    const row = () => this.state.connectors.row(connector);
    const tell = (status: Pick<UnitStatus, "state" | "trace">) => void this.#tell(unit, status);
    const { catalog, desk } = this;
    const resolve = (settings: Settings) => this.#resolved(connector, settings);
    if (task === null)
      return new ConnectorRun(
        { row, catalog, desk, resolve, tell, write: (records) => this.state.writeConnectors(records) },
        target,
      );
    try {
      await catalog.look();
      return this.#startTask(unit, row(), tell);
    } catch (error) {
      tell({ state: "FAILED", trace: traceOf(error) });
      return NEVER_BEGUN;
    }
  }

  #startTask(
    unit: RunningUnit,
    row: ConnectorRow | undefined,
    tell: (status: Pick<UnitStatus, "state" | "trace">) => void,
  ) {
    const { connector, target } = unit;
    const task = unit.task ?? 0;
    const own = row?.tasks[task];
    if (row === undefined || own === undefined) throw new Error("the task configuration no longer exists");
    const plugin = this.catalog.find(row.config.get("connector.class") ?? "", "source", "sink");
    if (plugin === null)
      throw new Error(`connector class ${row.config.get("connector.class")} not found${this.catalog.loadFailures}`);
    const type = plugin.type === "sink" ? "sink" : "source";
    const settings = this.#resolved(connector, row.config);
    const framework = readFramework(
      type,
      settings,
      defaultsFor(plugin, this.converters),
      (name, kind) => this.catalog.ref(name, kind),
      this.catalog.loadFailures,
    );
    const [fault] = framework.faults;
    if (fault !== undefined) throw new Error(fault.message);
    const { version } = plugin;
    const ref = { name: plugin.name, module: plugin.module };
    const spec = { connector, task, type, plugin: ref, version, settings, own, framework } as const;
    return startTask(this.#host, spec, target, tell);
  }

  #resolved(connector: string, given: Settings): Settings {
    const { settings, faults } = resolveSettings(given, this.config["config.providers"]);
    if (faults[0] !== undefined) throw new Error(faults[0].message);
    this.secrets.remember(connector, given, settings);
    return settings;
  }

  #redactor(connector: string): (text: string) => string {
    return (text) => this.secrets.redact(text, connector);
  }

  async #ended(unit: Unit, why: "moved" | "stopped" | "removed"): Promise<void> {
    this.#said.delete(unitId(unit));
    if (why === "moved") {
      await this.#say(unit, { state: "UNASSIGNED", trace: null });
      return;
    }
    await this.#statuses.say(statusRecord(unit, null));
    if (why === "removed" && unit.task === null)
      for (const topic of this.state.statuses.topicsOf(unit.connector))
        void this.#statuses.say(topicRecord(unit.connector, topic, null));
  }

  #tell(unit: Unit, status: Pick<UnitStatus, "state" | "trace">): Promise<void> {
    this.#said.set(unitId(unit), status);
    return this.#say(unit, status);
  }

  #say(unit: Unit, { state, trace }: Pick<UnitStatus, "state" | "trace">): Promise<void> {
    const className = this.state.connectors.row(unit.connector)?.config.get("connector.class") ?? "";
    const version = this.catalog.find(className, "source", "sink")?.version ?? null;
    const progress = this.#units?.runOf(unit)?.progress ?? null;
    const status = redactStatus({ state, trace, workerId: this.id, version, progress }, this.#redactor(unit.connector));
    return this.#statuses.say(statusRecord(unit, status));
  }

  /** Only what has changed since it was said. */
  #tellProgress(): void {
    for (const { unit, run } of this.#units?.running() ?? []) {
      const said = this.#said.get(unitId(unit));
      if (said === undefined || run.progress === undefined) continue;
      const before = this.state.statuses.of(unit)?.progress ?? null;
      const progress = redactProgress(run.progress, this.#redactor(unit.connector));
      if (JSON.stringify(before) !== JSON.stringify(progress)) void this.#say(unit, said);
    }
  }

  #sawTopic(connector: string, topic: string, task: number): void {
    const key = `${connector} ${topic}`;
    const { connectors, statuses } = this.state;
    const isKnown = statuses.hasTopic(connector, topic) || this.#topicsToSay.has(key);
    // A task may still be ending when its connector is removed, and its topics forgotten.
    const isRemoved = connectors.row(connector) === undefined;
    if (isKnown || isRemoved || !this.config["topic.tracking.enable"]) return;
    this.#topicsToSay.add(key);
    const said = this.#statuses.say(topicRecord(connector, topic, { task, atMs: Date.now() }));
    void said.finally(() => this.#topicsToSay.delete(key));
  }

  /** Topics are remembered again from what is written and read from now on. */
  async forgetTopics(connector: string): Promise<void> {
    for (const topic of this.state.statuses.topicsOf(connector))
      await this.#statuses.say(topicRecord(connector, topic, null));
  }
}

/** A task whose configuration does not allow it to begin. */
const NEVER_BEGUN: UnitRun = { hasFailed: true, aim: () => undefined, stop: () => Promise.resolve() };
