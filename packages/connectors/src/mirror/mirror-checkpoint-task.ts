import type { SourceContext, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Admin, type Committed, KafkaError, openRecordTail, type RecordTail } from "@vitrine/kafka-client";
import { pause } from "../pause.ts";
import { RetriableError } from "../retriable-error.ts";
import type { MirrorCheckpointConfig } from "./checkpoint-settings.ts";
import { namesOf, openCluster } from "./clusters.ts";
import { readOffsetSync, writeCheckpoint } from "./mirror-records.ts";
import { OffsetSyncs } from "./offset-syncs.ts";
import { checkpointsTopic, chooser, offsetSyncsTopic, remoteTopic, topicChooser } from "./topic-names.ts";

const BYTES = { type: "bytes" } as const;

/** A group's offset in a replicated partition. */
interface Translated {
  readonly topic: string;
  readonly partition: number;
  readonly upstream: number;
  readonly offset: number;
  readonly metadata: string;
}

/** A tail reports "caught-up" only once, so later reads end after this time. */
const SYNC_READ_MS = 1_000;

export class MirrorCheckpointTask implements SourceTask {
  readonly #config: MirrorCheckpointConfig;
  readonly #isWanted: (group: string) => boolean;
  readonly #isCopied: (topic: string) => boolean;
  readonly #syncs = new OffsetSyncs();
  /** The last emitted offset, by group and partition. */
  readonly #emitted = new Map<string, number>();
  #context: SourceContext | null = null;
  #source: KafkaEngine | null = null;
  #target: KafkaEngine | null = null;
  #tail: RecordTail | null = null;
  #nextMs = 0;

  constructor(config: MirrorCheckpointConfig) {
    this.#config = config;
    this.#isWanted = chooser(config.groups, config["groups.blacklist"] ?? config["groups.exclude"]);
    this.#isCopied = topicChooser(config, namesOf(config));
  }

  start(context: SourceContext): void {
    this.#context = context;
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    await pause(Math.max(0, this.#nextMs - performance.now()), signal);
    if (signal.aborted) return [];
    this.#source ??= await openCluster("source", this.#config);
    this.#target ??= await openCluster("target", this.#config);
    try {
      await this.#readSyncs(this.#target, signal);
      const records = await this.#checkpoints(this.#source, this.#target);
      this.#nextMs = performance.now() + this.#config["emit.checkpoints.interval.seconds"] * 1000;
      return records;
    } catch (error) {
      throw new RetriableError(
        `cannot checkpoint the consumer groups of ${this.#config["source.cluster.alias"]}: ${(error as Error).message}`,
      );
    }
  }

  stop(): void {
    this.#tail?.close();
    this.#source?.close();
    this.#target?.close();
  }

  /** Reads the offset syncs written so far. */
  async #readSyncs(target: Engine, signal: AbortSignal): Promise<void> {
    const topic = offsetSyncsTopic(namesOf(this.#config));
    await target.loadTopics([topic]);
    if (target.topic(topic) === undefined) return;
    const context = { engine: target, closing: this.#context!.signal };
    const until = this.#tail === null ? signal : AbortSignal.any([signal, AbortSignal.timeout(SYNC_READ_MS)]);
    this.#tail ??= await openRecordTail(context, { topic, start: { from: "earliest" }, isolation: "committed" });
    for (;;) {
      const event = await this.#tail.next(until);
      if (event === null || event.type === "caught-up") return;
      if (event.type === "error") {
        this.#tail = null;
        return;
      }
      for (const { key, value } of event.type === "records" ? event.records : []) {
        const sync = readOffsetSync(key, value);
        if (sync !== null) this.#syncs.add(sync);
      }
    }
  }

  async #checkpoints(source: Engine, target: Engine): Promise<SourceRecord[]> {
    const records: SourceRecord[] = [];
    // Recorded only at the end: if one group's request fails, the retry must emit the earlier groups too.
    const emitted = new Map<string, number>();
    for (const { group } of (await new Admin(source).listGroups()).groups) {
      if (!this.#isWanted(group)) continue;
      const positions = (await new Admin(source).fetchOffsets(group)).flatMap((at) => this.#translate(at) ?? []);
      const fresh = positions.filter(
        ({ topic, partition, offset }) => this.#emitted.get(`${group}\0${topic}:${partition}`) !== offset,
      );
      if (fresh.length === 0) continue;
      if (this.#config["sync.group.offsets.enabled"]) await this.#commit(target, group, fresh);
      for (const position of fresh) {
        emitted.set(`${group}\0${position.topic}:${position.partition}`, position.offset);
        records.push(this.#record(group, position));
      }
    }
    for (const [position, offset] of emitted) this.#emitted.set(position, offset);
    return records;
  }

  #translate({ topic, partition, offset, metadata }: Committed): Translated | null {
    const copied = this.#syncs.translate(topic, partition, offset);
    if (copied === null || !this.#isCopied(topic)) return null;
    return {
      topic: remoteTopic(topic, namesOf(this.#config)),
      partition,
      upstream: offset,
      offset: copied,
      metadata: metadata ?? "",
    };
  }

  /** Only advances offsets, so that a group that has failed over is not rewound. */
  async #commit(target: Engine, group: string, positions: readonly Translated[]): Promise<void> {
    try {
      const here = await new Admin(target).fetchOffsets(group);
      const ahead = positions.filter(({ topic, partition, offset }) => {
        const own = here.find((at) => at.topic === topic && at.partition === partition);
        return own === undefined || own.offset < offset;
      });
      const offsets = ahead.map((position) => ({ ...position, leaderEpoch: -1 }));
      if (offsets.length > 0) await new Admin(target).alterOffsets(group, offsets);
    } catch (error) {
      // After a transient error the target offsets are unknown, so the poll is retried.
      if (error instanceof KafkaError && error.failure.retriable) throw error;
      this.#context!.log("info", `the offsets of ${group} were not synced: ${(error as Error).message}`);
    }
  }

  #record(group: string, { topic, partition, upstream, offset, metadata }: Translated): SourceRecord {
    const { key, value } = writeCheckpoint({ group, topic, partition, upstream, downstream: offset, metadata });
    return {
      topic: checkpointsTopic(namesOf(this.#config)),
      partition: 0,
      key: { schema: BYTES, value: key },
      value: { schema: BYTES, value },
      sourcePartition: { group, topic, partition },
      sourceOffset: { offset },
    };
  }
}
