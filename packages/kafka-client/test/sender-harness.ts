import { errorCode, type ErrorName, seededRandom, type Uuid } from "@vitrine/core";
import type { BrokerInfo, CallResult, PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  newProduceResponse,
  newProduceResponsePartitionProduceResponse as newPartitionResponse,
  type ProduceResponse,
} from "@vitrine/protocol/types";
import type { ClusterMetadata, Delivery, ProduceOutcome } from "../src/produce/delivery.ts";
import type { NewRecord } from "../src/produce/new-record.ts";
import { Sender, type SenderOptions, type SenderRequest, type Submission } from "../src/produce/state/sender.ts";
import { SequencerPool } from "../src/produce/state/sequencers.ts";

const TOPIC_ID = "orders-id" as Uuid;

/** A sender with a virtual clock and a topic whose partitions are spread over three brokers. */
export class Harness {
  nowMs = 0;
  readonly partitions: PartitionInfo[];
  readonly topic: TopicInfo;
  readonly sender: Sender;
  /** By the record's value, which counts up from 0. */
  readonly outcomes = new Map<number, ProduceOutcome>();
  recordCount = 0;
  /** Since the last contact with broker 1. */
  silentMs = 0;

  constructor(count: number, options: Partial<SenderOptions> = {}, selfId: number | null = null) {
    this.partitions = Array.from({ length: count }, (_, partition) => {
      const replicas = [1, 2, 3];
      const epochs = { leaderEpoch: 0, partitionEpoch: 0 };
      return { partition, leader: 1 + (partition % 3), ...epochs, replicas, isr: replicas, elr: [] };
    });
    const { partitions } = this;
    const config = new Map<string, string>();
    this.topic = { topicId: TOPIC_ID, name: "orders", internal: false, partitions, config, minInsyncReplicas: 2 };
    const cluster: ClusterMetadata = {
      connections: null,
      outage: () => null,
      selfId,
      topic: () => this.topic,
      topicById: () => this.topic,
      broker: (id) => ({ id, fenced: id !== 1 }) as BrokerInfo,
      hasQuorum: () => true,
      ages: () => new Map([[1, this.silentMs]]),
    };
    let producerId = 0;
    this.sender = new Sender({
      cluster,
      random: seededRandom(1),
      sequencers: new SequencerPool(() => producerId++),
      isTransactional: false,
      shouldRetry: () => false,
      stopsPartition: () => false,
      cancellation: () => null,
      ...options,
    });
  }

  submit(
    partition: number,
    count = 1,
    more: Partial<Delivery & Submission & NewRecord> & { size?: number } = {},
  ): void {
    const { size = 4, acks = "all", timeoutMs = 1_000, isAtomic = false, identity, shouldWithdraw } = more;
    const first = this.recordCount;
    const records = Array.from({ length: count }, () => {
      const value = Buffer.alloc(size);
      value.writeUInt32BE(this.recordCount++);
      return { key: null, value, headers: [], timestampMs: 0, ...(more.condition && { condition: more.condition }) };
    });
    const onOutcome: Submission["onOutcome"] = (index, length, outcome) => {
      for (let at = 0; at < length; at++) {
        if (this.outcomes.has(first + index + at)) throw new Error("a record got two outcomes");
        this.outcomes.set(
          first + index + at,
          outcome.ok ? { ...outcome, firstOffset: outcome.firstOffset + at } : outcome,
        );
      }
    };
    const submission = { records, deadlineMs: this.nowMs + timeoutMs, isAtomic, onOutcome, identity };
    this.sender.submit({ topic: this.topic, partition, acks, timeoutMs, shouldWithdraw }, submission);
  }

  poll(afterMs = 0, concurrentCalls: number | null = null): readonly SenderRequest[] {
    this.nowMs += afterMs;
    const { requests } = this.sender.poll(this.nowMs, concurrentCalls);
    for (const { job, outcome } of this.sender.takeCompleted()) job.onOutcome(job.from, job.records.length, outcome);
    return requests;
  }

  respond(request: SenderRequest, errorOf: (partition: number) => ErrorName = () => "NONE"): void {
    const rows = partitionsOf(request).map((index) => {
      const error = errorOf(index);
      return newPartitionResponse({ index, errorCode: errorCode(error), baseOffset: error === "NONE" ? 0 : -1 });
    });
    this.sender.onResponse(request, responseOf(rows), this.nowMs);
  }

  setLeader(partition: number, leader: number, leaderEpoch: number): void {
    this.partitions[partition] = { ...this.partitions[partition]!, leader, leaderEpoch };
    this.sender.onMetadata(this.nowMs);
  }

  results(): string[] {
    return Array.from({ length: this.recordCount }, (_, value) => {
      const outcome = this.outcomes.get(value);
      if (outcome === undefined) return "pending";
      return outcome.ok ? "ok" : `${outcome.failure.error} ${outcome.failure.sideEffects}`;
    });
  }
}

export function responseOf(
  rows: ProduceResponse["responses"][number]["partitionResponses"],
): CallResult<ProduceResponse> {
  const body = newProduceResponse({ responses: [{ name: "", topicId: TOPIC_ID, partitionResponses: rows }] });
  return { ok: true, body, servedBy: 1 };
}

export const partitionsOf = ({ batches }: SenderRequest) =>
  Array.from(batches.values(), ({ delivery }) => delivery.partition);
