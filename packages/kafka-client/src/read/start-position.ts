/**
 * Resolves "earliest", "the last ten", "since 15m" or a cursor to one offset per partition, querying leaders if needed.
 */
import { type ErrorName, isInTopic, type Position } from "@vitrine/core";
import { runningDeadline, runningMs } from "@vitrine/core/running-time";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { sleep } from "../backoff.ts";
import { fail } from "../failure.ts";
import { lastStarts } from "./last-start.ts";
import { EARLIEST, LATEST, listOffsets } from "./list-offsets.ts";
import { unreadable } from "./read-failures.ts";

export type TailStart =
  | { readonly from: "earliest" }
  | { readonly from: "latest" }
  /** The last n records of each partition. */
  | { readonly from: "last"; readonly count: number }
  /** The first record at or after a wall-clock time, milliseconds since 1970. */
  | { readonly from: "timestamp"; readonly timestampMs: number }
  /** Partitions without an entry start at `otherwise`. */
  | {
      readonly from: "cursor";
      readonly positions: ReadonlyMap<number, Position>;
      readonly otherwise: "earliest" | "latest";
    };

/** A cursor's positions in a deleted topic of the same name. Their offsets do not apply to the current topic. */
export function earlierPositions(topic: Pick<TopicInfo, "topicId">, start: TailStart): ReadonlyMap<number, Position> {
  if (start.from !== "cursor") return new Map();
  return new Map([...start.positions].filter(([, position]) => !isInTopic(position, topic.topicId)));
}

interface StartQuery {
  readonly topic: TopicInfo;
  readonly partitions: readonly number[];
  readonly start: TailStart;
  readonly isolation: "committed" | "uncommitted";
  /** The `performance.now()` at which retries end. A pause of the process postpones it. */
  readonly deadline: number;
}

const RETRY_MS = 100;
const RETRIABLE: ReadonlySet<ErrorName | CallFailure> = new Set<ErrorName | CallFailure>([
  "LEADER_NOT_AVAILABLE",
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
  "OFFSET_NOT_AVAILABLE",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "refused",
  "not-sent",
  "disconnected",
]);

/** A cursor's position in an earlier topic becomes the log start. Throws if a leader is unavailable. */
export async function startPositions(engine: Engine, query: StartQuery): Promise<Map<number, Position>> {
  const { start, partitions } = query;
  const offsets = await startOffsets(engine, query);
  return new Map(
    partitions.map((partition) => {
      const listed = offsets.get(partition);
      if (listed !== undefined || start.from !== "cursor")
        return [partition, { offset: Math.max(0, listed ?? 0), epoch: -1 }];
      const { offset, epoch } = start.positions.get(partition)!;
      return [partition, { offset, epoch }];
    }),
  );
}

/** The leaders' log end offsets, which may be above their high watermarks. Throws if a leader is unavailable. */
export function logEndOffsets(
  engine: Engine,
  query: Pick<StartQuery, "topic" | "partitions" | "deadline">,
): Promise<Map<number, number>> {
  return listWithRetries(engine, { ...query, isolation: "uncommitted", asReplica: true }, LATEST);
}

/** Omits the partitions whose position a cursor gives. */
async function startOffsets(engine: Engine, query: StartQuery): Promise<ReadonlyMap<number, number>> {
  const { start, partitions } = query;
  const list = (timestamp: number, only = partitions) =>
    listWithRetries(engine, { ...query, partitions: only }, timestamp);
  switch (start.from) {
    case "earliest":
      return list(EARLIEST);
    case "latest":
      return list(LATEST);
    case "last": {
      const [starts, ends] = await Promise.all([list(EARLIEST), list(LATEST)]);
      const logs = new Map(partitions.map((at) => [at, { logStart: starts.get(at)!, end: ends.get(at)! }]));
      const topic = engine.topicById(query.topic.topicId) ?? query.topic;
      return lastStarts(engine, { ...query, topic, logs, count: start.count });
    }
    case "timestamp": {
      const found = await list(Math.max(0, start.timestampMs));
      const withoutMatch = partitions.filter((partition) => found.get(partition) === -1);
      return new Map([...found, ...(await list(LATEST, withoutMatch))]);
    }
    case "cursor": {
      const earlier = earlierPositions(query.topic, start);
      const missing = partitions.filter((partition) => !start.positions.has(partition));
      const recreated = partitions.filter((partition) => earlier.has(partition));
      const defaults = await list(start.otherwise === "earliest" ? EARLIEST : LATEST, missing);
      return new Map([...defaults, ...(await list(EARLIEST, recreated))]);
    }
  }
}

async function listWithRetries(
  engine: Engine,
  query: Omit<StartQuery, "start"> & { readonly asReplica?: boolean },
  timestamp: number,
): Promise<Map<number, number>> {
  const { isolation, asReplica = false } = query;
  const endMs = runningDeadline(query.deadline - performance.now());
  const offsets = new Map<number, number>();
  for (let pending = query.partitions; pending.length > 0;) {
    const topic = engine.topicById(query.topic.topicId) ?? query.topic;
    const partitions = pending;
    // A former leader may never respond.
    const abandon = new AbortController();
    const { signal } = abandon;
    const stopMetadata = engine.onMetadata(() => {
      if (partitions.some((partition) => hasNewLeader(engine, topic, partition))) abandon.abort();
    });
    const timeoutMs = Math.max(50, Math.ceil(endMs - runningMs()));
    const listed = await listOffsets(engine, topic, { partitions, timestamp, isolation, asReplica, timeoutMs, signal });
    stopMetadata();
    for (const [partition, { error, offset }] of listed) {
      const isRetriable = RETRIABLE.has(error) || (error === "timeout" && signal.aborted);
      if (error === "NONE") offsets.set(partition, offset);
      else if (!isRetriable || runningMs() >= endMs) fail(unreadable(engine, topic.name, partition, error));
    }
    pending = partitions.filter((partition) => !offsets.has(partition));
    if (pending.length === 0) break;
    engine.refreshMetadata([topic.name], "retry");
    await sleep(Math.min(RETRY_MS, endMs - runningMs()), undefined, engine);
  }
  return offsets;
}

function hasNewLeader(engine: Engine, topic: TopicInfo, partition: number): boolean {
  const leader = engine.topicById(topic.topicId)?.partitions[partition]?.leader ?? -1;
  return leader !== -1 && leader !== topic.partitions[partition]?.leader;
}
