/** The steps of administration that differ between Vitrine's brokers and Apache Kafka. */
import { type Admin, type Config, type ConfigChanges, type NewShareOffset, retry } from "@vitrine/kafka-client";
import { QUEUE_CONFIGS, readConfigs, withOverrides, writeConfigs } from "./settings.ts";

const RETRY_MS = 10_000;

/** Bound to one caller. Settings are presented as group configs, wherever they are stored. */
export interface QueueStore {
  readonly admin: Admin;
  readConfigs(queue: string): Promise<Config[]>;
  /** Omits the queues whose settings the caller cannot read. */
  listConfigs(queues: readonly string[]): Promise<ReadonlyMap<string, readonly Config[]>>;
  validateConfigs(queue: string, changes: ConfigChanges): Promise<void>;
  /** `topics` are the queue's; a removal needs none. */
  writeConfigs(queue: string, changes: ConfigChanges, topics: readonly string[]): Promise<void>;
  /** Whether the cluster can store that a queue has existed (QW2). */
  readonly hasCreationMarkers?: boolean;
  /** Whether retention and compaction wait for the jobs and dead letters of queues (SH52). */
  readonly holdsRecords?: boolean;
  /** Fails if the cluster cannot store the state of share groups. */
  checkStateTopic?(queue: string): Promise<void>;
  /** Sets the start offsets, unless the group has some (QU2). `restoreConfigs` may be called before a retry. */
  initialize(queue: string, offsets: readonly NewShareOffset[], restoreConfigs: () => Promise<void>): Promise<void>;
  /** Runs a change that needs a group without members and invalidates all receipts. It may be called repeatedly. */
  whileEmpty<Result>(queue: string, change: () => Promise<Result>): Promise<Result>;
}

export function nativeStore(admin: Admin): QueueStore {
  return {
    admin,
    readConfigs: (queue) => readConfigs(admin, queue),
    listConfigs: (queues) => admin.describeGroupConfigs(queues, QUEUE_CONFIGS),
    validateConfigs: async (queue, changes) =>
      writeConfigs(admin, queue, await withOverrides(admin, queue, changes), { validateOnly: true }),
    writeConfigs: async (queue, changes) => writeConfigs(admin, queue, await withOverrides(admin, queue, changes)),
    // The coordinator may not know a new topic yet. It also waits for the configs, which a deletion may have removed.
    initialize: (queue, offsets, restoreConfigs) => {
      let attempts = 0;
      const attempt = async () => {
        if (attempts++ > 0) await restoreConfigs();
        await admin.alterShareOffsets(queue, offsets, { onlyIfAbsent: true });
      };
      return retry(attempt, { timeoutMs: RETRY_MS });
    },
    hasCreationMarkers: true,
    holdsRecords: true,
    whileEmpty: (_queue, change) => change(),
  };
}
