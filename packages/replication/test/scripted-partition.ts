/** Broker 1's replica of a partition, whose peers and controller are scripted by the test. */
import { Offset } from "@vitrine/core";
import { type MetadataView, Partition, type ReplicationEffect } from "../src/partition.ts";
import { DEFAULT_REPLICATION_SETTINGS as settings } from "../src/settings.ts";
import type { BrokerLiveness, FetchedData, FollowerFetch, PartitionAssignment } from "../src/types.ts";
import { Disk } from "./disk.ts";
import { hasValidCrc, makeBatch, makeMarker } from "./test-batch.ts";
import { LOG_KEY, TOPIC_ID } from "./test-node.ts";

const TOPIC = { topicId: TOPIC_ID, topicName: "t" };

/** Three healthy brokers in broker epoch 7, except for these changes to broker 3. */
export function liveness(third: Partial<BrokerLiveness> = {}) {
  return new Map([1, 2, 3].map((id) => [id, { epoch: 7, fenced: false, shuttingDown: false, ...(id === 3 && third) }]));
}

export class ScriptedPartition {
  readonly #disk = new Disk(1);
  readonly log = this.#disk.open().create({ ...TOPIC, key: LOG_KEY, partition: 0, retentionClass: "d" });
  readonly effects: ReplicationEffect[] = [];
  readonly partition = new Partition({
    ...TOPIC,
    index: 0,
    localId: 1,
    log: this.log,
    settings,
    markerBatch: makeMarker,
    effects: this.effects,
  });
  nowMs = 0;

  /** By default, broker 1 leads in epoch 1 with a full ISR. */
  assign(fields: Partial<PartitionAssignment> = {}, view: Partial<MetadataView> = {}): this {
    const all = { replicas: [1, 2, 3], isr: [1, 2, 3], elr: [], leaderRecoveryState: 0 };
    this.partition.applyMetadata(
      { ...all, leader: 1, leaderEpoch: 1, partitionEpoch: 1, ...fields },
      { liveness: liveness(), minIsr: 1, nowMs: this.nowMs, ...view },
    );
    return this;
  }

  /** Appends and stores this many records as leader. */
  write(records: number): this {
    this.partition.append({ ...makeBatch({ value: 1, records }), acks: 1, nowMs: this.nowMs });
    return this.commit();
  }

  commit(): this {
    this.#disk.submitWrites();
    this.#disk.commit();
    this.partition.onCommitted(this.nowMs);
    return this;
  }

  fetchBy(replicaId: number, offset: number, fields: Partial<FollowerFetch> = {}) {
    const epochs = { brokerEpoch: 7, lastFetchedEpoch: -1, currentLeaderEpoch: -1 };
    return this.partition.onFollowerFetch(
      { ...epochs, replicaId, fetchOffset: Offset(offset), logStartOffset: Offset(0), ...fields },
      this.nowMs,
    );
  }

  /** Fetches as follower, and gets this response. */
  receive(fields: Partial<FetchedData> = {}) {
    const empty = { error: "NONE", highWatermark: 0, logStartOffset: 0, divergingEpoch: null, records: null } as const;
    return this.partition.onFetchResponse({ ...empty, ...fields }, this.partition.nextFetch()!, hasValidCrc);
  }

  /** The ISR of each AlterPartition request so far. */
  get proposals(): number[][] {
    return this.effects
      .filter((effect) => effect.type === "alterPartition")
      .map(({ item }) => item.newIsrWithEpochs.map(({ brokerId }) => brokerId));
  }
}
