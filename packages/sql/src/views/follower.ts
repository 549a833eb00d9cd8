/** Keeps a view's file in step with its topic, and rebuilds it when it cannot be continued (XV2, XV3). */
import { createHash, randomUUID } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import type { Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, Consumer, findTopic, sleep, startPositions, storableTopicId } from "@vitrine/kafka-client";
import type { SourceDefinition } from "../catalog/definitions.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import { prefetchSchemas } from "../formats/registry/schema-cache.ts";
import { changeReader } from "./change-reader.ts";
import { deleteViewFile, isCorruptFile, VIEW_FORMAT_VERSION, type ViewState, ViewStore } from "./view-store.ts";

const POLL = { timeoutMs: 2_000, maxRecords: 1_000, maxBytes: 1024 ** 2 };
const FETCH_WAIT_MS = 5_000;
const RETRY_MS = 500;
const START_TIMEOUT_MS = 10_000;
/** How often a table that is being written checks which windows its topic has deleted (XV17). */
const EXPIRY_CHECK_MS = 60_000;
/** Kafka's default `delete.retention.ms`, for a service that may not describe the topic's configs. */
const DEFAULT_TOMBSTONE_RETENTION_MS = 86_400_000;
/** Longer than a healthy view stays open without confirming that it is current. */
const OUTAGE_MIN_MS = 3_600_000;

export interface FollowerOptions {
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  readonly source: SourceDefinition;
  readonly path: string;
  /** A file or cursor of another generation is invalid (XC9). */
  readonly generation: () => number;
  /** By partition, where the results of the last rebuild begin (XB9). */
  readonly resultStart?: () => readonly number[];
  /** After a commit, and when the store is opened or closed. */
  readonly onChange: () => void;
  /** The follower retries afterwards. */
  readonly onError: (error: unknown) => void;
}

export class Follower {
  readonly #options: FollowerOptions;
  readonly #stop = new AbortController();
  #store: ViewStore | null = null;
  /** Ends the current read of the topic. */
  #ended = new AbortController();
  #topicId = "";
  #tombstoneRetentionMs = DEFAULT_TOMBSTONE_RETENTION_MS;
  #completeAtMs = 0;

  constructor(options: FollowerOptions) {
    this.#options = options;
    void this.#run();
  }

  /** Null while the topic is being looked up, and if it was deleted or recreated. A rebuild has a new store. */
  get store(): ViewStore | null {
    const { engine, source } = this.#options;
    return engine.topic(source.topic)?.topicId === this.#topicId ? this.#store : null;
  }

  /** How long compaction leaves a tombstone in the topic. */
  get tombstoneRetentionMs(): number {
    return this.#tombstoneRetentionMs;
  }

  /** As in `ViewState`, but not necessarily stored yet. */
  get completeAtMs(): number {
    return this.#completeAtMs;
  }

  noteComplete(atMs: number): void {
    this.#completeAtMs = atMs;
  }

  /** Closes the file before it returns. */
  stop(): void {
    this.#stop.abort();
    try {
      this.#store?.commit([], { completeAtMs: this.#completeAtMs });
    } catch {
      // With the earlier time, the file is at worst rebuilt sooner.
    }
    this.#store?.close();
    this.#store = null;
  }

  /** Deletes the file, so that it is rebuilt. */
  discard(): void {
    this.#store?.close();
    this.#store = null;
    this.#ended.abort();
    deleteViewFile(this.#options.path);
    this.#options.onChange();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      try {
        await this.#follow(signal);
      } catch (error) {
        if (signal.aborted) return;
        this.#options.onError(error);
        await sleep(RETRY_MS, signal, this.#options.engine);
      }
    }
  }

  /** Returns when the topic has changed, or the file has been discarded. */
  async #follow(signal: AbortSignal): Promise<void> {
    const { engine, registry, source } = this.#options;
    const topic = await findTopic(engine, source.topic);
    const partitions = topic.partitions.map(({ partition }) => partition);
    const [starts, retentionMs] = await Promise.all([
      startsOf(engine, topic),
      tombstoneRetentionOf(engine, topic.name),
    ]);
    signal.throwIfAborted();
    this.#tombstoneRetentionMs = retentionMs;
    const consumer = new Consumer(engine, { fetchMaxWaitMs: FETCH_WAIT_MS, prefetchBytes: 1, verifyTopicIds: true });
    const ended = new AbortController();
    const endIfChanged = () => {
      const now = engine.topic(topic.name);
      if (signal.aborted || now?.topicId !== topic.topicId || now.partitions.length !== partitions.length)
        ended.abort();
    };
    const stopMetadata = engine.onMetadata(endIfChanged);
    signal.addEventListener("abort", endIfChanged);
    endIfChanged();
    try {
      const store = this.#open(topic, starts);
      this.#ended = ended;
      const read = changeReader(source, registry);
      consumer.assign(partitions.map((partition) => ({ topic: topic.name, partition })));
      for (const [partition, position] of store.state.positions.entries())
        consumer.seek({ topic: topic.name, partition }, { ...position, topic: topic.topicId });
      this.#options.onChange();
      let expiryCheckAtMs = source.window?.expiresWithTopic ? 0 : Infinity;
      /** The end offsets at one recent moment, so that even a busy view passes them. */
      const ends: (number | undefined)[] = [];
      for (let readAtMs = Date.now(); ;) {
        const batches = await consumer.poll({ ...POLL, signal: ended.signal });
        for (const { records } of batches) await prefetchSchemas(registry, source, records);
        const checksExpiry = Date.now() >= expiryCheckAtMs && batches.some(({ records }) => records.length > 0);
        if (checksExpiry) expiryCheckAtMs = Date.now() + EXPIRY_CHECK_MS;
        const currentStarts = checksExpiry ? await startsOf(engine, topic).catch(() => null) : null;
        if (ended.signal.aborted || this.store !== store) return;
        const outageMs = Date.now() - Math.max(readAtMs, this.#completeAtMs);
        if (batches.some(({ reset }) => reset !== null)) return this.discard();
        const positions = [...store.state.positions];
        for (const { partition, next } of consumer.positions())
          if (next.offset !== positions[partition]!.offset)
            positions[partition] = { offset: next.offset, epoch: next.epoch };
        if (positions.every((position, partition) => position === store.state.positions[partition])) continue;
        if (outageMs > Math.max(retentionMs, OUTAGE_MIN_MS)) return this.discard();
        readAtMs = Date.now();
        const { changes, skipped } = read(batches, store.state.skipped);
        for (const { partition, log } of consumer.assignment()) ends[partition] ??= log?.end;
        const hasPassedEnds = positions.every(({ offset }, partition) => offset >= (ends[partition] ?? Infinity));
        if (hasPassedEnds) ends.length = 0;
        store.commit(changes, { positions, skipped, completeAtMs: this.#completeAtMs }, currentStarts, hasPassedEnds);
        this.#options.onChange();
        await setImmediate();
      }
    } catch (error) {
      if (!isCorruptFile(error)) throw error;
      this.discard();
    } finally {
      stopMetadata();
      signal.removeEventListener("abort", endIfChanged);
      void consumer.close();
    }
  }

  #open(topic: TopicInfo, starts: readonly Position[]): ViewStore {
    const { source, path, resultStart } = this.#options;
    if (this.#topicId !== topic.topicId && this.#store !== null) this.discard();
    // Without a topic id, nothing shows that a file or cursor belongs to this topic.
    const parts = [VIEW_FORMAT_VERSION, source, storableTopicId(topic) ?? randomUUID()];
    const generation = this.#options.generation();
    if (generation > 0) parts.push(generation);
    const identity =
      this.#store?.state.identity ?? createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 16);
    const initial: ViewState = {
      identity,
      positions: starts,
      tombstonesFrom: starts.map(({ offset }) => offset),
      tombstoneCount: 0,
      expiredBeforeMs: null,
      completeAtMs: Date.now(),
      skipped: [],
    };
    if (this.#store === null) {
      this.#store = new ViewStore(path, source, initial, resultStart);
      this.#completeAtMs = this.#store.state.completeAtMs;
    }
    const { state } = this.#store;
    const mayMissTombstones = Date.now() - this.#completeAtMs > this.#tombstoneRetentionMs;
    // A file that release 0.4.0 wrote last lacks windows that its topic still has (XV17).
    const mayMissWindows = state.expiredBeforeMs !== (state.knownExpiredBeforeMs ?? null);
    if (state !== initial && (state.identity !== identity || mayMissWindows || mayMissTombstones)) {
      this.discard();
      this.#store = new ViewStore(path, source, initial, resultStart);
      this.#completeAtMs = initial.completeAtMs;
    }
    this.#topicId = topic.topicId;
    const { positions, tombstonesFrom } = this.#store.state;
    this.#store.commit([], {
      positions: starts.map((start, partition) => positions[partition] ?? start),
      tombstonesFrom: starts.map(({ offset }, partition) => tombstonesFrom[partition] ?? offset),
    });
    return this.#store;
  }
}

async function startsOf(engine: Engine, topic: TopicInfo): Promise<Position[]> {
  const partitions = topic.partitions.map(({ partition }) => partition);
  const [start, deadline] = [{ from: "earliest" } as const, performance.now() + START_TIMEOUT_MS];
  const starts = await startPositions(engine, { topic, partitions, start, isolation: "committed", deadline });
  return partitions.map((partition) => starts.get(partition)!);
}

async function tombstoneRetentionOf(engine: Engine, name: string): Promise<number> {
  const names = ["cleanup.policy", "delete.retention.ms"];
  const configs = await new Admin(engine).describeConfigs({ type: "topic", name }, { names }).catch(() => []);
  const [policy, retentionMs] = names.map((wanted) => configs.find((config) => config.name === wanted)?.value);
  return policy?.includes("compact") === false ? Infinity : Number(retentionMs ?? DEFAULT_TOMBSTONE_RETENTION_MS);
}
