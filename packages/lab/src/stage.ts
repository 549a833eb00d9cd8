/**
 * The environment of a running scenario: its topics, groups and producers, its broker actions, and the cleanup that
 * restores the cluster.
 */
import type { LabClient, LabLine, LiveEvent, ProcessAction } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine, PartitionInfo } from "@vitrine/engine";
import { Admin, untilMetadata } from "@vitrine/kafka-client";
import { type LabRun, type ProcessControl, putTopic } from "@vitrine/operations";
import { type Cast, sickness } from "./cluster-health.ts";
import { type NodeCredentials, Producer, type ProducerPlan } from "./producer.ts";
import { readBack, type ReadBack } from "./read-back.ts";

/** Thrown when the scenario is stopped before it finishes. */
export class LabStopped extends Error {}

/** Reports the cluster's events from now on; returns a function that unsubscribes. */
export type FollowEvents = (listener: (event: LiveEvent) => void) => () => void;

export interface StageParts {
  readonly followEvents: FollowEvents;
  readonly engine: Engine;
  readonly processControl: ProcessControl;
  readonly credentials: NodeCredentials;
  /** Who plays which part; decided before, so that it could be told. */
  readonly cast: Cast;
  readonly tell: (line: LabLine) => void;
  readonly acted: LabRun["acted"];
  readonly stopped: AbortSignal;
  /** The whole cluster may be on its way out: then nothing is started again. */
  readonly closing: AbortSignal;
}

/** Somebody whose counts are shown while it works. */
export interface Counted {
  readonly client: LabClient;
}

const COUNTS_EVERY_MS = 250;
const LOOK_EVERY_MS = 50;
const WHOLE_WITHIN_MS = 60_000;
const NEWS_WITHIN_MS = 20_000;

export class Stage {
  readonly engine: Engine;
  readonly cast: Cast;
  readonly stopped: AbortSignal;
  readonly #parts: StageParts;
  readonly #beganMs = performance.now();
  readonly #topics: string[] = [];
  readonly #groups: string[] = [];
  readonly #touched = new Set<NodeId>();
  readonly #producers: Producer[] = [];
  readonly #endings: (() => Promise<void>)[] = [];
  #fullDisk: NodeId | null = null;
  #counted: readonly Counted[] = [];
  #ticker: ReturnType<typeof setInterval> | null = null;

  constructor(parts: StageParts) {
    this.#parts = parts;
    this.engine = parts.engine;
    this.cast = parts.cast;
    this.stopped = parts.stopped;
  }

  get atMs(): number {
    return Math.round(performance.now() - this.#beganMs);
  }

  get clients(): readonly LabClient[] {
    return this.#counted.map(({ client }) => client);
  }

  say(text: string): void {
    this.#parts.tell({ lab: "step", at_ms: this.atMs, text });
  }

  /** One replica on each of these brokers for every partition; the first leads. */
  async createTopic(
    name: string,
    { partitions, replicas, minInsync }: { partitions: number; replicas: readonly NodeId[]; minInsync: number },
  ): Promise<void> {
    this.#goOn();
    const assignments = Object.fromEntries(Array.from({ length: partitions }, (_, at) => [at, [...replicas]]));
    const config = { "min.insync.replicas": String(minInsync) };
    this.#topics.push(name);
    if (await putTopic(new Admin(this.engine), name, { assignments, config }, false)) return;
    this.#topics.pop();
    throw new Error(`another client created topic ${name} at the same time`);
  }

  /** A group that is forgotten at the end. */
  ownGroup(name: string): string {
    this.#groups.push(name);
    return name;
  }

  /** Something that has to end before the topics go. */
  atEnd(end: () => Promise<void>): void {
    this.#endings.push(end);
  }

  /** From now on the counts of these are told. */
  show(counted: readonly Counted[]): void {
    this.#counted = counted;
    this.#ticker ??= setInterval(() => this.#tellCounts(), COUNTS_EVERY_MS);
  }

  produce(plans: readonly ProducerPlan[]): readonly Producer[] {
    const producers = plans.map((plan) => new Producer(this.engine, plan, this.#parts.credentials));
    this.#producers.push(...producers);
    for (const producer of producers) producer.start();
    return producers;
  }

  /** Does something to a broker's process, as its button in the console does. */
  async act(verb: ProcessAction, id: NodeId, text: string): Promise<void> {
    this.#goOn();
    this.say(text);
    this.#touched.add(id);
    const failure = await this.#control(verb, id, true);
    if (failure !== null) throw new Error(`cannot ${verb} broker ${id}: ${failure}`);
  }

  /** A broker refuses what a full disk refuses, for so long at most; 0: there is room again. */
  playFullDisk(id: NodeId, forMs: number, text: string): void {
    this.#goOn();
    this.say(text);
    this.#fullDisk = forMs > 0 ? id : null;
    this.#parts.processControl.playFullDisk?.(id, forMs);
  }

  damageLabReplica(id: NodeId): void {
    this.#goOn();
    this.#parts.processControl.damageLabReplica?.(id);
  }

  /** Until the scenario ends. */
  onEvent(listener: (event: LiveEvent) => void): void {
    const unsubscribe = this.#parts.followEvents(listener);
    this.atEnd(() => Promise.resolve(unsubscribe()));
  }

  async pause(ms: number): Promise<void> {
    await this.#unlessStopped(new Promise((resolve) => setTimeout(resolve, ms)));
  }

  /** Waits for something that tells nobody of its change. False: it took too long. */
  async until(holds: () => boolean): Promise<boolean> {
    const deadline = performance.now() + NEWS_WITHIN_MS;
    while (!holds()) {
      if (performance.now() >= deadline) return false;
      await this.pause(LOOK_EVERY_MS);
    }
    return true;
  }

  /** Waits until the metadata of a partition says so; gives the partition. Fails with `what` when it does not. */
  async untilPartition(
    topic: string,
    partition: number,
    holds: (partition: PartitionInfo) => boolean,
    what: string,
  ): Promise<PartitionInfo> {
    const now = () => this.engine.topic(topic)?.partitions[partition];
    const isSo = () => {
      const info = now();
      return info !== undefined && holds(info);
    };
    await this.#unlessStopped(untilMetadata(this.engine, isSo, performance.now() + NEWS_WITHIN_MS));
    if (!isSo()) throw new Error(`timed out after ${NEWS_WITHIN_MS / 1_000} s waiting for ${what}`);
    return now()!;
  }

  /** Brings back every broker that was touched, and waits until all replicas are in sync. */
  async heal(): Promise<boolean> {
    if (this.#parts.closing.aborted) return false;
    if (this.#fullDisk !== null) this.#parts.processControl.playFullDisk?.(this.#fullDisk, 0);
    for (const id of this.#touched) await this.#bringBack(id);
    this.#touched.clear();
    const isWhole = () => sickness(this.engine, this.#parts.processControl) === null;
    return untilMetadata(this.engine, isWhole, performance.now() + WHOLE_WITHIN_MS);
  }

  async stopProducers(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.stop()));
  }

  readBack(topic: string): Promise<ReadBack> {
    return readBack(this.engine, topic, this.stopped);
  }

  /** Whatever became of the scenario: ends its clients, makes the cluster whole, and takes its topics and groups away. True: all replicas are in sync. */
  async close({ keepsTopics }: { readonly keepsTopics: boolean }): Promise<boolean> {
    if (this.#ticker !== null) clearInterval(this.#ticker);
    // Side by side: who waits for a broker that was touched ends when that is back.
    const ends = Promise.allSettled([...this.#endings.map((end) => end()), this.stopProducers()]);
    const healthy = await this.heal();
    await ends;
    const admin = new Admin(this.engine);
    // If the election fails now, the controller restores the preferred leaders later.
    await admin.electPreferredLeaders(this.engine.topics()).catch(() => undefined);
    if (keepsTopics) return healthy;
    await Promise.allSettled(this.#groups.map((group) => admin.deleteGroup(group)));
    await Promise.allSettled(this.#topics.map((topic) => admin.deleteTopic(topic)));
    return healthy;
  }

  async #bringBack(id: NodeId): Promise<void> {
    const control = this.#parts.processControl;
    const state = control.rows().find((row) => row.kind === "broker" && row.id === id)?.state;
    const verb =
      state === "frozen" ? "unfreeze" : state === "isolated" ? "rejoin" : state === "exited" ? "restart" : null;
    if (verb === null) return;
    this.say(BACK[verb](id));
    await this.#control(verb, id, false);
  }

  /** null: done. */
  async #control(verb: ProcessAction, id: NodeId, lent: boolean): Promise<string | null> {
    const { processControl: control, acted } = this.#parts;
    const before = control.rows().find((row) => row.kind === "broker" && row.id === id)?.state ?? "running";
    const result = await control.run({ verb, kind: "broker", id, lent });
    if (!result.ok) return result.detail;
    acted(id, before, result.reply.process.state);
    return null;
  }

  #tellCounts(): void {
    this.#parts.tell({ lab: "counts", at_ms: this.atMs, clients: this.clients });
  }

  #goOn(): void {
    if (this.stopped.aborted) throw new LabStopped();
  }

  async #unlessStopped<Value>(work: Promise<Value>): Promise<Value> {
    this.#goOn();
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

const BACK = {
  unfreeze: (id: NodeId) => `Broker ${id} is unfrozen.`,
  rejoin: (id: NodeId) => `Broker ${id} is reconnected to the other brokers.`,
  restart: (id: NodeId) => `Broker ${id} is restarted.`,
} as const;
