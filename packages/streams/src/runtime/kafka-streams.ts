import { errorMessageOf } from "@vitrine/core";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { sleep, waitAtMost } from "@vitrine/kafka-client";
import type {
  CloseOptions,
  StateListener,
  StateRestoreListener,
  StreamsConfig,
  StreamsState,
  UncaughtExceptionHandler,
} from "../api/config.ts";
import { StreamsError } from "../api/errors.ts";
import {
  InvalidStateStoreError,
  type KeyQueryMetadata,
  type Queryable,
  type QueryableStoreType,
  type QueryOptions,
  type StreamsMetadata,
} from "../api/queries.ts";
import type { StreamPartitioner } from "../api/record.ts";
import type { TopologyPlan } from "../core/plan.ts";
import { graphOf } from "../core/topology-registry.ts";
import { Deployment } from "../deployment/deployment.ts";
import { prepareTopics } from "../group/internal-topics.ts";
import { InteractiveQueries } from "../queries/interactive-queries.ts";
import type { StreamsMetrics } from "../status/report.ts";
import { StatusCollector } from "../status/status-collector.ts";
import { StatusPublisher } from "../status/status-publisher.ts";
import type { Topology } from "../topology.ts";
import { settingsWithoutTransactions } from "./denied-transactions.ts";
import { isRecoverable } from "./failures.ts";
import type { Application } from "./instance-context.ts";
import { Instance } from "./instance.ts";
import { Log } from "./log.ts";
import { connectionOf, type Settings, settingsOf } from "./settings.ts";
import { sharedEngineOf, upstreamOf } from "./shared-engine.ts";
import { StateDirectory } from "../state/state-directory.ts";
import { FlowGraph } from "../watermarks/flow-graph.ts";

const CLOSE_TIMEOUT_MS = 30_000;
const IDENTITY_TIMEOUT_MS = 3_000;
const REPLACE_DELAY_MS = 1_000;

type Connection = Pick<Application, "engine"> & { close(): void };

/** One instance of an application. Start more of them with the same `applicationId` to scale out. */
export class KafkaStreams implements AsyncDisposable {
  readonly #settings: Settings;
  readonly #plan: TopologyPlan;
  readonly #flows: FlowGraph;
  readonly #log: Log;
  readonly #queries: InteractiveQueries;
  readonly #connect: () => Promise<Connection>;
  readonly #running = Promise.withResolvers<void>();
  readonly #closing = new AbortController();
  /** Resolves when `close` has waited long enough for the last commit. */
  readonly #overdue = Promise.withResolvers<false>();
  #state: StreamsState = "CREATED";
  #stateListener: StateListener | null = null;
  #restoreListener: StateRestoreListener | null = null;
  #exceptionHandler: UncaughtExceptionHandler | null = null;
  #status: StatusCollector;
  #deployment: Deployment | null = null;
  #instance: Instance | null = null;
  /** Resolves when everything is released, with whether all work was committed. */
  #lifetime: Promise<boolean> | null = null;
  #lastError: unknown = null;
  readonly #config: StreamsConfig;
  readonly #isEngineShared: boolean;
  #hasRun = false;
  #isPaused = false;
  #leaveGroup = true;

  /** Throws a `TopologyError` if the topology or a setting is invalid. */
  constructor(topology: Topology, config: StreamsConfig) {
    const settings = settingsOf(config);
    const connection = connectionOf(settings);
    const engine = sharedEngineOf(config);
    this.#isEngineShared = engine !== undefined;
    this.#config = { ...config };
    this.#settings = settings;
    this.#plan = graphOf(topology).plan(settings.applicationId);
    this.#flows = new FlowGraph(this.#plan, upstreamOf(config));
    this.#log = new Log(settings);
    this.#queries = new InteractiveQueries(this.#plan, settings, () => {
      if (this.#isAlive) return this.#instance?.queryHost() ?? null;
      throw new InvalidStateStoreError(`cannot query in state ${this.#state}; query between start and close`);
    });
    this.#status = new StatusCollector(this.#plan, { ...settings, instanceId: "" });
    this.#connect = async () => {
      if (engine !== undefined) return { engine, close: () => undefined };
      const own = await openKafkaEngine(connection, this.#closing.signal).catch((cause: unknown) => {
        throw new StreamsError(`${errorMessageOf(cause)}; check bootstrapServers and clientProperties`, { cause });
      });
      return { engine: own, close: () => own.close() };
    };
  }

  /** Resolves when the instance has restored its first tasks and runs, or was closed before that. */
  start(): Promise<void> {
    if (this.#state !== "CREATED")
      return Promise.reject(new StreamsError(`cannot start in state ${this.#state}; create a new KafkaStreams`));
    this.#state = "REBALANCING";
    this.#lifetime = this.#live();
    this.#notify("CREATED");
    return this.#running.promise;
  }

  /** Commits and stops. Resolves with false if work was left uncommitted; it is processed again. Never rejects. */
  async close(options: CloseOptions = {}): Promise<boolean> {
    const { timeoutMs = CLOSE_TIMEOUT_MS, leaveGroup = this.#settings.groupInstanceId === undefined } = options;
    if (this.#lifetime === null) {
      this.#setState("NOT_RUNNING");
      return true;
    }
    if (this.#isAlive) {
      this.#leaveGroup = leaveGroup;
      this.#closing.abort();
      // Without an instance there is nothing to commit. On a shared engine, topic creation must not outlive `close`.
      if (this.#instance === null && !this.#isEngineShared) this.#overdue.resolve(false);
      this.#instance?.finish();
      this.#setState("PENDING_SHUTDOWN");
    }
    await waitAtMost(Math.max(0, Math.min(timeoutMs, 2 ** 31 - 1)), this.#lifetime);
    this.#overdue.resolve(false);
    return this.#lifetime;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  state(): StreamsState {
    return this.#state;
  }

  setStateListener(listener: StateListener): void {
    this.#stateListener = listener;
  }

  setGlobalStateRestoreListener(listener: StateRestoreListener): void {
    this.#restoreListener = listener;
  }

  /** Without a handler, a fatal error stops the instance, and then rejects `start` or becomes an uncaught exception. */
  setUncaughtExceptionHandler(handler: UncaughtExceptionHandler): void {
    this.#exceptionHandler = handler;
  }

  /** Stops processing and punctuating. The instance keeps its tasks, commits, restores and serves queries. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#instance?.wake();
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  /** Deletes the local state that this instance would start with. It is restored from the changelogs. */
  cleanUp(): void {
    if (!["CREATED", "NOT_RUNNING", "ERROR"].includes(this.#state))
      throw new StreamsError(`cannot clean up in state ${this.#state}; call cleanUp before start or after close`);
    const directory = new StateDirectory(this.#settings);
    try {
      directory.deleteAll();
    } finally {
      directory.close();
    }
  }

  metrics(): StreamsMetrics {
    const tasks = this.#instance?.tasks;
    return this.#status.report({
      state: this.#state,
      lastError: this.#lastError,
      tasks: Array.from(tasks?.all.values() ?? [], (local) => local.status()),
      lag: (topic, partition) => tasks?.lagOf(topic, partition) ?? null,
    });
  }

  /** Reads a store's committed state, from whichever instances have it. */
  store<K, S>(name: string, type: QueryableStoreType<K, S>, options?: QueryOptions<K>): Queryable<S> {
    return this.#queries.store(name, type, options);
  }

  /** The partition of a key, and the instances that have it, as of the last rebalance. */
  queryMetadataForKey<K>(store: string, key: K, partitioner?: StreamPartitioner<K, null>): KeyQueryMetadata {
    return this.#queries.queryMetadataForKey(store, key, partitioner);
  }

  metadataForAllStreamsClients(): StreamsMetadata[] {
    return this.#queries.metadataForAllStreamsClients();
  }

  get #isAlive(): boolean {
    return this.#state === "REBALANCING" || this.#state === "RUNNING";
  }

  /** Never rejects. */
  async #live(): Promise<boolean> {
    const settings = this.#settings;
    const log = this.#log;
    let directory: StateDirectory | undefined;
    let connection: Connection | undefined;
    let publisher: StatusPublisher | undefined;
    let outcome: boolean | { readonly error: Error; readonly isHandled: boolean };
    try {
      directory = new StateDirectory(settings);
      this.#status = new StatusCollector(
        this.#plan,
        { ...settings, instanceId: directory.processId },
        settings.checkKeyPartitions,
      );
      log.write("info", `starting with ${settings.processingGuarantee} and the state directory ${directory.path}`);
      connection = await this.#connect();
      const { engine } = connection;
      const endpoint = await this.#queries.listen();
      const warn = (message: string) => log.write("warn", message);
      const reports = { intervalMs: settings.statusIntervalMs, report: () => this.metrics(), warn };
      publisher = new StatusPublisher({ ...settings, engine, ...reports });
      outcome = await this.#runInstances(this.#applicationOf(engine, directory, endpoint), publisher);
    } catch (error) {
      outcome = this.#closing.signal.aborted || { error: this.#noteFatal(error), isHandled: false };
      if (outcome !== true) this.#setState("PENDING_ERROR");
    }
    await waitAtMost(IDENTITY_TIMEOUT_MS, Promise.resolve(this.#deployment?.storing));
    await this.#queries.close();
    // The listener may start a new instance, which must find the state directory unlocked.
    directory?.close();
    this.#setState(typeof outcome === "boolean" ? "NOT_RUNNING" : "ERROR");
    await publisher?.close();
    connection?.close();
    if (typeof outcome === "boolean") {
      // A rejection would turn a signal during start-up into a crash.
      this.#running.resolve();
      return outcome;
    }
    const { error, isHandled } = outcome;
    this.#running.reject(error);
    if (this.#hasRun && !isHandled)
      process.nextTick(() => {
        throw error;
      });
    return false;
  }

  /** Runs an instance, and replaces it after an error for as long as the handler wants that. */
  async #runInstances(application: Application, publisher: StatusPublisher) {
    const { engine, plan, settings, log } = application;
    const { signal } = this.#closing;
    const topics = {
      ...settings,
      allowsAutoCreation: !this.#isEngineShared,
      ownsDeadLetterTopic: this.#isEngineShared,
      warn: (message: string) => log.write("warn", message),
    };
    const deployment = (this.#deployment = new Deployment(application, signal));
    const prepare = async () => {
      await deployment.check();
      signal.throwIfAborted();
      return prepareTopics(engine, plan, topics, signal);
    };
    for (let isFirst = true; ; isFirst = false) {
      let instance: Instance | undefined;
      try {
        const layout = await Promise.race([prepare(), this.#overdue.promise]);
        if (layout === false || signal.aborted) return true;
        publisher.start();
        instance = this.#instance = new Instance(application, layout);
        const isCommitted = await Promise.race([instance.run(), this.#overdue.promise]);
        if (!isCommitted) log.write("warn", "closing without a commit; the uncommitted input is processed again");
        await instance.close(this.#leaveGroup);
        return isCommitted;
      } catch (cause) {
        if (instance === undefined && signal.aborted) return true;
        if (instance === undefined && isFirst) throw cause;
        const weaker = this.#hasRun ? null : await this.#settingsAfter(cause, application, instance);
        if (weaker !== null) {
          const identity = { ...weaker, instanceId: application.directory.processId };
          this.#status = new StatusCollector(plan, identity, weaker.checkKeyPartitions);
          application = { ...application, settings: weaker, status: this.#status };
          continue;
        }
        const error = this.#noteFatal(cause);
        const action = instance === undefined && isRecoverable(cause) ? "REPLACE_THREAD" : this.#handle(error);
        const isReplaced = action === "REPLACE_THREAD";
        this.#setState(!isReplaced ? "PENDING_ERROR" : signal.aborted ? "PENDING_SHUTDOWN" : "REBALANCING");
        await instance?.close(!isReplaced && settings.groupInstanceId === undefined);
        if (!isReplaced) return { error, isHandled: action !== null };
        await sleep(REPLACE_DELAY_MS, signal);
        if (signal.aborted) return false;
      }
    }
  }

  /** Closes the instance unless it returns null. */
  async #settingsAfter(cause: unknown, application: Application, instance: Instance | undefined) {
    let settings: Settings | null | undefined;
    try {
      return (settings = await settingsWithoutTransactions(cause, this.#config, application));
    } finally {
      if (settings !== null) await instance?.close(false);
    }
  }

  /** Null if there is no handler, or it failed. */
  #handle(error: Error): ReturnType<UncaughtExceptionHandler> | null {
    let action: ReturnType<UncaughtExceptionHandler> | null = null;
    this.#log.guard("uncaught exception handler", () => (action = this.#exceptionHandler?.(error) ?? null));
    return action;
  }

  #noteFatal(cause: unknown): Error {
    const error = cause instanceof Error ? cause : new StreamsError(String(cause), { cause });
    this.#lastError = error;
    this.#log.write("error", error.message);
    return error;
  }

  #applicationOf(engine: Application["engine"], directory: StateDirectory, endpoint: string | null): Application {
    return {
      engine,
      directory,
      endpoint,
      isEngineShared: this.#isEngineShared,
      plan: this.#plan,
      flows: this.#flows,
      settings: this.#settings,
      log: this.#log,
      status: this.#status,
      isPaused: () => this.#isPaused,
      restoreListener: () => this.#restoreListener,
      onRetry: (error) => (this.#lastError = error),
      onRunning: (isRunning) => {
        if (!this.#isAlive) return;
        this.#setState(isRunning ? "RUNNING" : "REBALANCING");
        if (!isRunning) return;
        this.#hasRun = true;
        this.#deployment?.store();
        this.#running.resolve();
      },
    };
  }

  #setState(state: StreamsState): void {
    const previous = this.#state;
    this.#state = state;
    if (state !== previous) this.#notify(previous);
  }

  #notify(previous: StreamsState): void {
    const state = this.#state;
    this.#log.write("info", `the state changed from ${previous} to ${state}`);
    this.#log.guard("state listener", () => this.#stateListener?.(state, previous));
  }
}
