/** Reads the state of share partitions from their leaders. Concurrent reads share one request per leader (QU18). */
import type { OpenJob, QueuePartition, QueueWorker } from "@vitrine/api";
import { compareText, type NodeId, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { CommittedTimes, fail, waitAtMost } from "@vitrine/kafka-client";
import {
  ApiKey,
  type DescribeShareGroupOffsetsResponse,
  jsonTag,
  newDescribeShareGroupOffsetsRequest,
  QUEUE_TAG,
  type QueueDescribe,
  type SharePartitionStatus,
  tagJson,
} from "@vitrine/protocol/types";
import type { QueueTarget } from "../backend.ts";
import { Batcher } from "./batcher.ts";
import { callLeader, partitionsOf, type SourcePartition, unavailable } from "./leader-call.ts";

const REQUEST_MS = 3_000;
const TIMESTAMPS_MS = 2_000;
const QUEUES_PER_REQUEST = 200;

interface Query {
  readonly queue: string;
  readonly node: NodeId;
  readonly partitions: readonly SourcePartition[];
  readonly tag: QueueDescribe;
}

/** By partition key. A partition with an error has no entry. */
type Statuses = ReadonlyMap<string, SharePartitionStatus>;

export class StatusReader {
  readonly #engine: Engine;
  readonly #times: Readonly<Record<"committed" | "uncommitted", CommittedTimes>>;
  readonly #batcher = new Batcher<Query, Statuses>(QUEUES_PER_REQUEST, (queries) => this.#send(queries));

  constructor(engine: Engine) {
    this.#engine = engine;
    this.#times = { committed: new CommittedTimes(engine, "committed"), uncommitted: new CommittedTimes(engine) };
  }

  async partitions(target: QueueTarget): Promise<QueuePartition[]> {
    const rows = await this.#read(target, { type: "describe", list: null, listMax: 0 });
    const oldest = rows.flatMap(({ at, status }) => {
      const offset = status?.oldestWaitingOffset ?? null;
      return offset === null ? [] : [{ ...at, offset, times: this.#timesOf(status!) }];
    });
    const reads = Array.from(
      Map.groupBy(oldest, ({ times }) => times),
      ([times, queries]) => times.read(queries),
    );
    if (reads.length > 0) await waitAtMost(TIMESTAMPS_MS, Promise.all(reads));
    const corrected = rows.map(({ at, status }) => ({ at, status: status && this.#withoutEmptyOffsets(at, status) }));
    return corrected.map(({ at, status }) => ({
      topic: at.topic,
      partition: at.partition,
      start_offset: status && status.startOffset >= 0 ? status.startOffset : null,
      lag: status && status.waiting + status.inFlight + status.delayed + status.archiving,
      waiting: status && status.waiting,
      in_flight: status && status.inFlight,
      delayed: status && status.delayed,
      accepted: status && status.totals.accepted,
      failed: status && status.totals.failed,
      lost: status && status.totals.lost,
      oldest_age_ms: status && this.#ageMs(at, status),
      failed_attempts: status?.totals.failedAttempts ?? null,
      ...(status?.lastError && { last_error: { topic: at.topic, partition: at.partition, ...status.lastError } }),
    }));
  }

  async workers(target: QueueTarget): Promise<QueueWorker[]> {
    const counts = new Map<string, number>();
    for (const { status } of await this.#list(target, "in_flight", 0))
      for (const [name, inFlight] of status?.workers ?? []) counts.set(name, (counts.get(name) ?? 0) + inFlight);
    const workers = Array.from(counts, ([worker, inFlight]) => ({ worker, in_flight: inFlight }));
    return workers.toSorted((a, b) => compareText(a.worker, b.worker));
  }

  async openJobs(target: QueueTarget, state: OpenJob["state"], max: number): Promise<OpenJob[]> {
    const rows = await this.#list(target, state, max);
    const jobs = rows.flatMap(({ at: { topic, partition }, status }) =>
      (status?.records ?? []).map(({ offset, deliveryCount, holder, untilMs }, rank) => {
        const until = untilMs === null ? null : Math.round(untilMs);
        return {
          rank,
          job: { topic, partition, offset, state, delivery_count: deliveryCount, holder, until_ms: until },
        };
      }),
    );
    // Every partition gets an equal share of the list.
    const listed = new Set(jobs.toSorted((a, b) => a.rank - b.rank).slice(0, max));
    return jobs.filter((row) => listed.has(row)).map(({ job }) => job);
  }

  /** Fails if all partitions are unavailable. */
  async #list(target: QueueTarget, list: OpenJob["state"], listMax: number) {
    const rows = await this.#read(target, { type: "describe", list, listMax });
    if (rows.length > 0 && rows.every(({ status }) => status === null))
      fail(unavailable(target.queue, rows[0]!.at, { error: "LEADER_NOT_AVAILABLE", message: "no status" }));
    return rows;
  }

  #timesOf({ deliverable }: SharePartitionStatus): CommittedTimes {
    return this.#times[deliverable?.readsCommitted === true ? "committed" : "uncommitted"];
  }

  /** Like a consumer group's lag, `waiting` counts offsets, but is 0 if they hold no record (QU18). */
  #withoutEmptyOffsets(at: SourcePartition, status: SharePartitionStatus): SharePartitionStatus {
    const { oldestWaitingOffset: offset, waiting, deliverable } = status;
    if (offset === null) return status;
    const end = Math.max(offset + waiting, deliverable?.endOffset ?? 0);
    const isEmpty = this.#timesOf(status).lagOf(at, offset, { logStart: offset, end }) === 0;
    return isEmpty ? { ...status, waiting: 0, oldestWaitingOffset: null } : status;
  }

  #ageMs(at: SourcePartition, status: SharePartitionStatus): number | null {
    const offset = status.oldestWaitingOffset;
    if (offset === null) return 0;
    const timestampMs = this.#timesOf(status).known({ ...at, offset }) ?? null;
    return timestampMs === null ? null : Math.max(0, Date.now() - timestampMs);
  }

  async #read(target: QueueTarget, tag: QueueDescribe) {
    const all = partitionsOf(this.#engine, target);
    const reads = Array.from(
      Map.groupBy(all, ({ leader }) => leader),
      async ([node, partitions]) => {
        const read = this.#batcher.submit(`${node} ${tag.list} ${tag.listMax}`, {
          queue: target.queue,
          node,
          partitions,
          tag,
        });
        return [...((await waitAtMost(REQUEST_MS, read)) ?? [])];
      },
    );
    const statuses = new Map((await Promise.all(reads)).flat());
    return all.map((at) => ({ at, status: statuses.get(partitionKey(at.topic, at.partition)) ?? null }));
  }

  async #send(queries: readonly Query[]): Promise<Statuses[]> {
    const { node, tag } = queries[0]!;
    const latest = new Map(queries.map(({ queue, partitions }) => [queue, partitions]));
    const groups = Array.from(latest, ([groupId, partitions]) => ({
      groupId,
      topics: Array.from(
        Map.groupBy(partitions, ({ topic }) => topic),
        ([topicName, rows]) => ({ topicName, partitions: rows.map(({ partition }) => partition) }),
      ),
    }));
    const request = newDescribeShareGroupOffsetsRequest({ groups });
    request.unknownTags = [jsonTag(QUEUE_TAG, tag)];
    const options = { node, timeoutMs: REQUEST_MS };
    const result = await callLeader(this.#engine, ApiKey.DescribeShareGroupOffsets, request, options);
    const byQueue = new Map((result.ok ? result.body.groups : []).map((group) => [group.groupId, statusesOf(group)]));
    return queries.map(({ queue }) => byQueue.get(queue) ?? new Map());
  }
}

function statusesOf({ topics }: DescribeShareGroupOffsetsResponse["groups"][number]): Statuses {
  const statuses = new Map<string, SharePartitionStatus>();
  for (const { topicName, partitions } of topics)
    for (const row of partitions) {
      const status = row.errorCode === 0 ? (tagJson(row, QUEUE_TAG) as SharePartitionStatus | null) : null;
      if (status !== null) statuses.set(partitionKey(topicName, row.partitionIndex), status);
    }
  return statuses;
}
