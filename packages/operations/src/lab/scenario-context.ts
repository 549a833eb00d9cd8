/**
 * The environment of a running scenario: its topics, groups and producers, its broker actions, and the cleanup that
 * restores the cluster.
 */
import type { LabClient, LabLine, LiveEvent, ProcessAction } from "@vitrine/api";
import { errorMessageOf, type NodeId } from "@vitrine/core";
import type { Engine, PartitionInfo } from "@vitrine/kafka-client/engine";
import { Admin, untilMetadata } from "@vitrine/kafka-client";
import { BrokerDrains, type LabRun, type ProcessControl, putTopic, Reassignments } from "@vitrine/operations";
import { type BrokerRoles, healthProblem } from "./cluster-health.ts";
import { type NodeCredentials, Producer, type ProducerPlan } from "./producer.ts";
import { isFullyReadable, readBack, type ReadBack } from "./read-back.ts";

/** Thrown when the scenario is stopped before it finishes. */
export class LabStopped extends Error {}

/** Reports the cluster's events from now on; returns a function that unsubscribes. */
export type FollowEvents = (listener: (event: LiveEvent) => void) => () => void;

export interface ScenarioOptions {
  readonly followEvents: FollowEvents;
  readonly engine: Engine;
  readonly processControl: ProcessControl;
  readonly credentials: NodeCredentials;
  readonly roles: BrokerRoles;
  readonly emit: (line: LabLine) => void;
  readonly onProcessChange: LabRun["onProcessChange"];
  readonly stopped: AbortSignal;
  /** The server is shutting down, possibly with its cluster, so brokers must not be restarted. */
  readonly closing: AbortSignal;
}

/** A client whose counts are reported during the scenario. */
export interface Counted {
  readonly client: LabClient;
}

const COUNTS_EVERY_MS = 250;
const POLL_INTERVAL_MS = 50;
const RECOVERY_TIMEOUT_MS = 60_000;
const WAIT_TIMEOUT_MS = 20_000;

export class ScenarioContext {
  readonly engine: Engine;
  readonly roles: BrokerRoles;
  readonly stopped: AbortSignal;
  readonly #options: ScenarioOptions;
  readonly #beganMs = performance.now();
  readonly #topics: string[] = [];
  readonly #groups: string[] = [];
  readonly #affected = new Set<NodeId>();
  readonly #producers: Producer[] = [];
  readonly #cleanups: (() => Promise<void>)[] = [];
  #added: NodeId | null = null;
  #fullDisk: NodeId | null = null;
  #counted: readonly Counted[] = [];
  #ticker: ReturnType<typeof setInterval> | null = null;

  constructor(options: ScenarioOptions) {
    this.#options = options;
    this.engine = options.engine;
    this.roles = options.roles;
    this.stopped = options.stopped;
  }

  get atMs(): number {
    return Math.round(performance.now() - this.#beganMs);
  }

  get clients(): readonly LabClient[] {
    return this.#counted.map(({ client }) => client);
  }

  reportStep(text: string): void {
    this.#options.emit({ lab: "step", at_ms: this.atMs, text });
  }

  /** Assigns `replicas` to every partition. The first is the leader. */
  async createTopic(
    name: string,
    { partitions, replicas, minInsync }: { partitions: number; replicas: readonly NodeId[]; minInsync: number },
  ): Promise<void> {
    this.#throwIfStopped();
    const assignments = Object.fromEntries(Array.from({ length: partitions }, (_, at) => [at, [...replicas]]));
    const config = { "min.insync.replicas": String(minInsync) };
    this.#topics.push(name);
    if (await putTopic(new Admin(this.engine), name, { assignments, config }, false)) return;
    this.#topics.pop();
    throw new Error(`another client created topic ${name} at the same time`);
  }

  /** Registers a group for deletion at the end. */
  ownGroup(name: string): string {
    this.#groups.push(name);
    return name;
  }

  /** Registers a cleanup that runs before the topics are deleted. */
  atEnd(end: () => Promise<void>): void {
    this.#cleanups.push(end);
  }

  /** Selects the clients whose counts are reported periodically. */
  reportCounts(counted: readonly Counted[]): void {
    this.#counted = counted;
    this.#ticker ??= setInterval(() => this.#emitCounts(), COUNTS_EVERY_MS);
  }

  produce(plans: readonly ProducerPlan[]): readonly Producer[] {
    const producers = plans.map((plan) => new Producer(this.engine, plan, this.#options.credentials));
    this.#producers.push(...producers);
    for (const producer of producers) producer.start();
    return producers;
  }

  /** Applies a process action to a broker. `heal` reverts it. */
  async controlBroker(action: ProcessAction, id: NodeId, text: string): Promise<void> {
    this.#throwIfStopped();
    this.reportStep(text);
    this.#affected.add(id);
    const failure = await this.#control(action, id, true);
    if (failure !== null) throw new Error(`cannot ${action} broker ${id}: ${failure}`);
  }

  /** `close` removes it, unless the scenario has. */
  async addBroker(): Promise<NodeId> {
    this.#throwIfStopped();
    const id = (this.#added = await this.#resize(null));
    await untilMetadata(
      this.engine,
      () => this.engine.broker(id)?.fenced === false,
      performance.now() + WAIT_TIMEOUT_MS,
    );
    return id;
  }

  /** LB10. It continues if the scenario is stopped. */
  async removeAddedBroker(): Promise<void> {
    const id = this.#added;
    if (id === null || this.#options.closing.aborted) return;
    const admin = new Admin(this.engine);
    const drains = new BrokerDrains(admin, new Reassignments(admin, this.#options.closing));
    await drains.start(id, {});
    const isDrained = () =>
      [...this.engine.topics()].every(({ partitions }) => partitions.every(({ replicas }) => !replicas.includes(id)));
    await untilMetadata(this.engine, isDrained, performance.now() + RECOVERY_TIMEOUT_MS);
    await drains.unregister(id);
    await this.#resize(id);
    this.#added = null;
  }

  async #resize(remove: NodeId | null): Promise<NodeId> {
    const result = await this.#options.processControl.resize?.({ remove });
    if (!result?.ok) throw new Error(result?.detail ?? "this cluster cannot add a broker; start it with `vitrine up`");
    this.#options.onProcessChange(result.id, null, remove === null ? "added" : "removed");
    return result.id;
  }

  /** Makes a broker reject writes as if its disk were full. A duration of 0 ends the simulation. */
  playFullDisk(id: NodeId, forMs: number, text: string): void {
    this.#throwIfStopped();
    this.reportStep(text);
    this.#fullDisk = forMs > 0 ? id : null;
    this.#options.processControl.playFullDisk?.(id, forMs);
  }

  damageLabReplica(id: NodeId): void {
    this.#throwIfStopped();
    this.#options.processControl.damageLabReplica?.(id);
  }

  /** Subscribes to cluster events until the scenario ends. */
  onEvent(listener: (event: LiveEvent) => void): void {
    const unsubscribe = this.#options.followEvents(listener);
    this.atEnd(() => Promise.resolve(unsubscribe()));
  }

  async pause(ms: number): Promise<void> {
    await this.#unlessStopped(new Promise((resolve) => setTimeout(resolve, ms)));
  }

  /** Polls a condition. Returns false on timeout. */
  async until(condition: () => boolean | Promise<boolean>): Promise<boolean> {
    const deadline = performance.now() + WAIT_TIMEOUT_MS;
    while (!(await condition())) {
      if (performance.now() >= deadline) return false;
      await this.pause(POLL_INTERVAL_MS);
    }
    return true;
  }

  /**
   * Waits until a partition's metadata meets a condition, and returns it. On timeout, throws an error that names
   * `what`.
   */
  async untilPartition(
    topic: string,
    partition: number,
    condition: (partition: PartitionInfo) => boolean,
    what: string,
  ): Promise<PartitionInfo> {
    const now = () => this.engine.topic(topic)?.partitions[partition];
    const isMet = () => {
      const info = now();
      return info !== undefined && condition(info);
    };
    await this.#unlessStopped(untilMetadata(this.engine, isMet, performance.now() + WAIT_TIMEOUT_MS));
    if (!isMet()) throw new Error(`timed out after ${WAIT_TIMEOUT_MS / 1_000} s waiting for ${what}`);
    return now()!;
  }

  /** Restores every affected broker, and waits until all replicas are in sync. */
  async heal(): Promise<boolean> {
    if (this.#options.closing.aborted) return false;
    if (this.#fullDisk !== null) this.#options.processControl.playFullDisk?.(this.#fullDisk, 0);
    for (const id of this.#affected) await this.#restore(id);
    this.#affected.clear();
    const isHealthy = () => healthProblem(this.engine, this.#options.processControl) === null;
    return untilMetadata(this.engine, isHealthy, performance.now() + RECOVERY_TIMEOUT_MS);
  }

  async stopProducers(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.stop()));
  }

  /** Waits for replication and transaction markers first, so that the last records do not count as lost (LB7). */
  async readBack(topic: string): Promise<ReadBack> {
    if (!(await this.until(() => isFullyReadable(this.engine, topic))))
      throw new Error(`timed out after ${WAIT_TIMEOUT_MS / 1_000} s waiting for ${topic} to be fully replicated`);
    return this.readNow(topic);
  }

  /** The records that a consumer can read at this moment. */
  readNow(topic: string, isolation: "committed" | "uncommitted" = "committed"): Promise<ReadBack> {
    return readBack(this.engine, topic, isolation, this.stopped);
  }

  /**
   * Stops the clients, restores the cluster and deletes the scenario's topics and groups, however the scenario ended.
   * Returns whether the cluster is healthy.
   */
  async close({ keepsTopics }: { readonly keepsTopics: boolean }): Promise<boolean> {
    if (this.#ticker !== null) clearInterval(this.#ticker);
    // Concurrent with `heal`, because a client may be blocked until its broker is restored.
    const ends = Promise.allSettled([...this.#cleanups.map((end) => end()), this.stopProducers()]);
    await this.removeAddedBroker().catch((error: unknown) =>
      this.reportStep(`Broker ${this.#added} remains in the cluster: ${errorMessageOf(error)}`),
    );
    const healthy = (await this.heal()) && this.#added === null;
    await ends;
    const admin = new Admin(this.engine);
    // If the election fails now, the controller restores the preferred leaders later.
    await admin.electPreferredLeaders(this.engine.topics()).catch(() => undefined);
    if (keepsTopics) return healthy;
    await Promise.allSettled(this.#groups.map((group) => admin.deleteGroup(group)));
    await Promise.allSettled(this.#topics.map((topic) => admin.deleteTopic(topic)));
    return healthy;
  }

  async #restore(id: NodeId): Promise<void> {
    const control = this.#options.processControl;
    const state = control.rows().find((row) => row.kind === "broker" && row.id === id)?.state;
    const action =
      state === "frozen" ? "unfreeze" : state === "isolated" ? "rejoin" : state === "exited" ? "restart" : null;
    if (action === null) return;
    this.reportStep(RESTORE_MESSAGES[action](id));
    await this.#control(action, id, false);
  }

  /** Returns the error message; null on success. */
  async #control(action: ProcessAction, id: NodeId, lent: boolean): Promise<string | null> {
    const { processControl: control, onProcessChange } = this.#options;
    const before = control.rows().find((row) => row.kind === "broker" && row.id === id)?.state ?? "running";
    const result = await control.run({ verb: action, kind: "broker", id, lent });
    if (!result.ok) return result.detail;
    onProcessChange(id, before, result.reply.process.state);
    return null;
  }

  #emitCounts(): void {
    this.#options.emit({ lab: "counts", at_ms: this.atMs, clients: this.clients });
  }

  #throwIfStopped(): void {
    if (this.stopped.aborted) throw new LabStopped();
  }

  async #unlessStopped<Value>(work: Promise<Value>): Promise<Value> {
    this.#throwIfStopped();
    const stopped = Promise.withResolvers<never>();
    const onAbort = () => stopped.reject(new LabStopped());
    this.stopped.addEventListener("abort", onAbort, { once: true });
    try {
      return await Promise.race([work, stopped.promise]);
    } finally {
      this.stopped.removeEventListener("abort", onAbort);
    }
  }
}

const RESTORE_MESSAGES = {
  unfreeze: (id: NodeId) => `Broker ${id} is unfrozen.`,
  rejoin: (id: NodeId) => `Broker ${id} is reconnected to the other brokers.`,
  restart: (id: NodeId) => `Broker ${id} is restarted.`,
} as const;
