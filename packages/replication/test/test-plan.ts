/** A fetch plan whose leader, broker 2, is scripted by the test. */
import { Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { expect } from "vitest";
import { Disk } from "./disk.ts";
import { hasValidCrc, makeBatch, makeMarker } from "./test-batch.ts";
import { DiskLatency } from "../src/disk-latency.ts";
import { FetchPlan, type PlannedFetchResponse } from "../src/fetch/fetch-plan.ts";
import { Partition } from "../src/partition.ts";
import { partitionKey, type PlannedFetch } from "../src/fetch/planned-fetch.ts";
import { DEFAULT_REPLICATION_SETTINGS as settings } from "../src/settings.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");

export class Replica {
  readonly disk = new Disk(1);
  readonly #store = this.disk.open();

  partition(index: number, leader = 2, leaderEpoch = 1): Partition {
    const log = this.#store.create({
      key: `${TOPIC}-${index}` as LogKey,
      topicId: TOPIC,
      partition: index,
      topicName: "t",
      retentionClass: "d",
    });
    const partition = new Partition({
      topicId: TOPIC,
      topicName: "t",
      index,
      localId: 1,
      log,
      settings,
      markerBatch: makeMarker,
      effects: [],
    });
    this.follow(partition, leader, leaderEpoch);
    return partition;
  }

  follow(partition: Partition, leader: number, leaderEpoch: number): void {
    const assignment = {
      leader,
      leaderEpoch,
      partitionEpoch: leaderEpoch,
      replicas: [1, 2, 3, 4],
      isr: [leader],
      elr: [],
      leaderRecoveryState: 0,
    };
    partition.applyMetadata(assignment, { liveness: new Map(), minIsr: 1, nowMs: 0 });
  }

  commit(): void {
    this.disk.submitWrites();
    this.disk.commit();
  }
}

export function planned(...indexes: number[]) {
  const replica = new Replica();
  const partitions = indexes.map((index) => replica.partition(index));
  const disk = new DiskLatency();
  const plan = new FetchPlan(2, settings, disk);
  for (const partition of partitions) plan.add(partition);
  const commit = () => {
    replica.commit();
    for (const partition of partitions) plan.onCommitted(partition);
  };
  return { replica, disk, plan, partitions, commit };
}

type Item = Partial<Omit<PlannedFetchResponse["partitions"][number], "key">> & { index: number };

export function response(sessionId: number, ...items: Item[]): PlannedFetchResponse {
  const data = { error: "NONE", highWatermark: 0, logStartOffset: 0, divergingEpoch: null, records: null } as const;
  return {
    error: "NONE",
    sessionId,
    partitions: items.map(({ index, ...item }) => ({ ...data, ...item, key: partitionKey({ topicId: TOPIC, index }) })),
  };
}

export const records = (baseOffset: number) => makeBatch({ value: 7, baseOffset, leaderEpoch: 1 }).bytes;
/** Large enough to make the follower fetch ahead. */
export const manyRecords = (baseOffset: number) =>
  makeBatch({ value: 7, baseOffset, leaderEpoch: 1, sizeBytes: 16_384 }).bytes;
export const requested = (request: PlannedFetch | null) =>
  request?.partitions.map(({ partitionIndex, fetchOffset, durableEndOffset }) => [
    partitionIndex,
    fetchOffset,
    durableEndOffset,
  ]);
export const session = (request: PlannedFetch | null) => request && [request.sessionId, request.sessionEpoch];

/** A plan with an open session, whose second request is parked at the leader. */
export function waiting(...indexes: number[]) {
  const all = planned(...indexes);
  all.plan.next(0);
  all.plan.onResponse(1, response(9, ...indexes.map((index) => ({ index }))), hasValidCrc, 0);
  expect([requested(all.plan.next(0)), all.plan.next(0)]).toEqual([[], null]);
  return all;
}
