/** The part of a broker that retention and compaction use: real logs and settings, and turns that the test runs. */
import { Offset, randomUuid, seededRandom } from "@vitrine/core";
import {
  effectiveBrokerValue,
  effectiveTopicConfig,
  emptyImage,
  type MetadataDelta,
  type MetadataImage,
  type TopicConfig,
} from "@vitrine/metadata";
import { buildBatch, readBatchMetadata } from "@vitrine/protocol";
import { isBatchError } from "@vitrine/protocol/batch";
import type { Partition } from "@vitrine/replication";
import { type Batch, type LogKey, MemoryLogStore, type OffsetRange, type PartitionLog } from "@vitrine/storage/log";
import { ColdReads } from "../src/log/cold-reads.ts";
import { partitionLogKey, type Partitions } from "../src/replicas/partitions.ts";
import type { Runtime } from "../src/runtime/runtime.ts";

export type Settings = Readonly<Record<string, string | number | boolean>>;
/** A replica whose role the test sets. */
export type Replica = Partition & { isLeader: boolean; isRepairing: boolean; leaderEpoch: number; replicas: number[] };

export const START_MS = 1_000_000;
const NODE = { brokerId: 1, staticConfigs: new Map<string, string>() };

export function range(from: number, upTo: number): OffsetRange {
  return { from: Offset(from), upTo: Offset(upTo) };
}

/** One record in 100 bytes. Its timestamp is one second per offset, from 1,000. */
export function batchAt(baseOffset: number, options: Parameters<typeof buildBatch>[1] = {}): Batch {
  const record = { key: null, value: new Uint8Array(32), timestampMs: 1_000 * (baseOffset + 1) };
  const bytes = buildBatch([record], { baseOffset, leaderEpoch: 0, ...options });
  const meta = readBatchMetadata(bytes);
  if (isBatchError(meta)) throw new Error(meta.message);
  return { bytes, meta };
}

export class LogHost {
  readonly #random = seededRandom(1);
  readonly #overrides = new Map<`${"topic" | "broker"}:${string}`, ReadonlyMap<string, string>>();
  readonly #configs = new Map<string, TopicConfig>();
  readonly #inputs: (() => void)[] = [];
  readonly store = new MemoryLogStore(randomUuid(this.#random), { tailBytesMax: 0 });
  readonly reads = new ColdReads((log) => this.store.logs.has(log.descriptor.key));
  readonly hosted = new Map<LogKey, Replica>();
  readonly image: MetadataImage = { ...emptyImage("cluster"), configs: this.#overrides };
  readonly settings = { cleanerEnabled: true, retentionCheckIntervalMs: 300_000, sessionTimeoutMs: 9_000 };
  /** What waits for the commit of this turn's writes. */
  readonly uncommitted: (readonly [onCommitted: () => void, onFailed?: () => void])[] = [];
  readonly logLevels: string[] = [];
  readonly touched: LogKey[] = [];
  nowMs = START_MS;
  wallMs = 10_000;
  untrustedMs = 0;

  constructor() {
    this.store.onEvent((event) => "id" in event && this.reads.deliver(event));
  }

  runtime(more: object = {}): Runtime {
    const { reads, store, settings } = this;
    const runtime = {
      store,
      settings,
      config: { nodeId: 1, properties: NODE.staticConfigs },
      clock: { wallMs: () => this.wallMs },
      clockGuard: { read: () => this, stampMs: () => this.wallMs, expiryMs: () => this.wallMs - this.untrustedMs },
      logger: (level: string) => this.logLevels.push(level),
      touch: (key: LogKey) => this.touched.push(key),
      enqueue: (input: () => void) => this.#inputs.push(input),
      afterThisTurn: (...callbacks: [() => void]) => this.uncommitted.push(callbacks),
      survey: reads.survey.bind(reads),
      findSizeRetentionOffset: reads.findSizeRetentionOffset.bind(reads),
      findTimeRetentionOffset: reads.findTimeRetentionOffset.bind(reads),
      ...more,
    };
    return Object.defineProperty(runtime, "nowMs", { get: () => this.nowMs }) as unknown as Runtime;
  }

  get partitions(): Partitions {
    const { hosted } = this;
    const partitions: Partial<Partitions> = {
      get size() {
        return hosted.size;
      },
      all: () => hosted.values(),
      byKey: (key) => hosted.get(key),
      current: (topicId, index) => hosted.get(partitionLogKey(topicId, index)),
      withConfig: (matches) => hosted.values().filter(({ topicName }) => matches(this.configOf(topicName))),
      topicConfig: (topicName) => this.configOf(topicName),
      brokerNumber: (name) => Number(effectiveBrokerValue(this.image, name, NODE)),
    };
    return partitions as Partitions;
  }

  configOf(topicName = "t"): TopicConfig {
    if (!this.#configs.has(topicName)) this.#configs.set(topicName, effectiveTopicConfig(this.image, topicName, NODE));
    return this.#configs.get(topicName)!;
  }

  /** Changes settings of a topic, or of the broker if the name is null. */
  configure(settings: Settings, topicName: string | null = "t"): MetadataDelta {
    const [resourceType, resourceName] =
      topicName === null ? (["broker", "1"] as const) : (["topic", topicName] as const);
    const key = `${resourceType}:${resourceName}` as const;
    const changes = Object.entries(settings).map(([name, value]) => [name, String(value)] as const);
    this.#overrides.set(key, new Map([...(this.#overrides.get(key) ?? []), ...changes]));
    this.#configs.clear();
    const configs = changes.map(([name]) => ({ resourceType, resourceName, name }));
    return { configs, partitions: [], after: this.image } as unknown as MetadataDelta;
  }

  /** Hosts the only replica of a new partition. */
  add(batches: number, { topicName = "t", highWatermark = batches } = {}): Replica {
    const topicId = randomUuid(this.#random);
    const key = partitionLogKey(topicId, 0);
    const log = this.store.create({ key, topicId, partition: 0, topicName, retentionClass: "any" });
    const role = { isLeader: true, isRepairing: false, leaderEpoch: 0, replicas: [1], localId: 1 };
    const deleteRecordsBefore = (offset: Offset) => log.setLogStartOffset(offset);
    const replica = { ...role, log, topicId, topicName, index: 0, deleteRecordsBefore } as unknown as Replica;
    this.hosted.set(key, replica);
    if (batches > 0) this.append(log, batches, highWatermark);
    return replica;
  }

  append(log: PartitionLog, batches: number, highWatermark = log.logEndOffset + batches): void {
    for (let count = 0; count < batches; count++) log.append(batchAt(log.logEndOffset));
    log.setHighWatermark(Offset(highWatermark));
    this.store.submitWrites();
    this.store.disk.commitNext();
  }

  /** Completes all writes, reads and queued inputs. */
  settle(): void {
    this.store.submitWrites();
    this.store.disk.settle();
    for (const [onCommitted] of this.uncommitted.splice(0)) onCommitted();
    while (this.#inputs.length > 0) this.#inputs.shift()!();
  }
}
