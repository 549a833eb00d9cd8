/** Compacts a topic now, reports what was removed and what was held back, and records that in the audit log. */
import {
  type CompactedPartition,
  type CompactedReplica,
  type CompactProgress,
  type CompactReply,
  httpProblem,
  throwProblem,
} from "@vitrine/api";
import { type ActionChange, counted, type NodeId } from "@vitrine/core";
import type { Engine, PartitionInfo } from "@vitrine/kafka-client/engine";
import { type CompactionHolds, NO_COMPACTION_HOLDS } from "@vitrine/protocol/types";
import { type BrokerOutcomes, compactReplicas } from "./compact-replicas.ts";

/** A note names this many partitions, and counts the rest. */
const NAMED_PARTITIONS_MAX = 5;

type HoldReason = CompactedPartition["held_back"][number];

interface HoldRule {
  readonly reason: HoldReason;
  /** What to say about one partition, "" for nothing but its number; null if the rule held nothing back there. */
  readonly detailOf: (holds: CompactionHolds) => string | null;
  readonly note: (partitions: string) => string;
}

const fromOffset = (offset: number | null) => (offset === null ? null : ` (from offset ${offset})`);

const HOLD_RULES: readonly HoldRule[] = [
  {
    reason: "open-transaction",
    detailOf: ({ openTransactionAt }) => fromOffset(openTransactionAt),
    note: (where) => `An open transaction held back the records of ${where}. Compact again after it has ended.`,
  },
  {
    reason: "high-watermark",
    detailOf: ({ highWatermarkAt }) => fromOffset(highWatermarkAt),
    note: (where) => `The records of ${where} were held back, because they are above the high watermark.`,
  },
  {
    reason: "min-compaction-lag",
    detailOf: ({ recentAt }) => fromOffset(recentAt),
    note: (where) => `The records of ${where} were held back by a batch that is younger than min.compaction.lag.ms.`,
  },
  {
    reason: "delete-retention",
    detailOf: ({ unexpiredTombstones: count }) => (count === 0 ? null : ` (${counted(count, "tombstone")})`),
    note: (where) =>
      `Tombstones remain in ${where}. Each stays for delete.retention.ms after its first compaction, ` +
      "and a later compaction removes it.",
  },
  {
    reason: "other-replica",
    detailOf: ({ isPurgeHeld }) => (isPurgeHeld ? "" : null),
    note: (where) =>
      `Expired tombstones or transaction markers remain in ${where}, ` +
      "until every replica is reachable and has been compacted past them.",
  },
];

/** A partition's row, and the holds of its compacted replicas. */
interface Summary {
  readonly row: CompactedPartition;
  readonly details: ReadonlyMap<HoldReason, string>;
}

/** Fails with 503 if no replica at all was compacted. */
export async function compactTopic(
  engine: Engine,
  topic: string,
  partitions: readonly PartitionInfo[],
  onProgress: (progress: CompactProgress) => void = () => {},
): Promise<CompactReply> {
  const outcomes = await compactReplicas(engine, topic, partitions, onProgress);
  const summaries = partitions.map((partition) => summaryOf(partition, outcomes));
  const rows = summaries.map(({ row }) => row);
  const replicas = rows.flatMap((row) => row.replicas);
  const notes = [...overheadNotes(rows), ...holdNotes(summaries), ...failureNotes(rows)];
  if (!replicas.some(({ status, records_removed }) => status === "compacted" || records_removed > 0))
    throwProblem(nothingCompacted(topic, notes));
  const reply = {
    topic,
    complete: replicas.every(({ status }) => status === "compacted"),
    records_removed: rows.reduce((sum, row) => sum + row.records_removed, 0),
    bytes_removed: rows.reduce((sum, row) => sum + row.bytes_removed, 0),
    notes,
    partitions: rows,
  };
  engine.noteAction("compact-topic", [auditChange(reply)]);
  return reply;
}

function summaryOf({ partition, leader, replicas: brokers }: PartitionInfo, outcomes: BrokerOutcomes): Summary {
  const ofLeader = replicaOf(leader, partition, outcomes, null);
  const goal = ofLeader?.status === "compacted" ? ofLeader.compacted_to : null;
  const replicas = brokers.map((broker) => replicaOf(broker, partition, outcomes, goal)!);
  const counting = goal === null ? replicas.toSorted((a, b) => b.records_removed - a.records_removed)[0]! : ofLeader!;
  // The counted replica comes first, so that a note has its offsets and numbers.
  const holds = [counting, ...replicas]
    .filter(({ status }) => status === "compacted")
    .map(({ broker }) => outcomes.get(broker)!.results.get(partition)?.holds ?? NO_COMPACTION_HOLDS);
  const details = new Map<HoldReason, string>();
  for (const { reason, detailOf } of HOLD_RULES) {
    const detail = holds.map(detailOf).find((text) => text !== null);
    if (detail !== undefined) details.set(reason, detail);
  }
  const { records_removed, bytes_removed } = counting;
  return { row: { partition, records_removed, bytes_removed, held_back: [...details.keys()], replicas }, details };
}

/** `goal` is how far the leader was compacted. Returns null for the leader -1. */
function replicaOf(
  broker: NodeId,
  partition: number,
  outcomes: BrokerOutcomes,
  goal: number | null,
): CompactedReplica | null {
  const outcome = outcomes.get(broker);
  if (!outcome) return null;
  const result = outcome.results.get(partition);
  if (!result) return { broker, ...outcome.failure!, compacted_to: null, records_removed: 0, bytes_removed: 0 };
  const { compactedTo, holds } = result;
  const isBehind = goal !== null && (compactedTo ?? 0) < goal && holds.recentAt === null;
  const reason = result.failure ?? (isBehind ? "it is behind the leader; compact again when it has caught up" : null);
  return {
    broker,
    status: reason === null ? "compacted" : "failed",
    reason,
    compacted_to: compactedTo,
    records_removed: result.recordsRemoved,
    bytes_removed: result.bytesRemoved,
  };
}

/** Explains a partition that became smaller without losing a record. */
function overheadNotes(rows: readonly CompactedPartition[]): string[] {
  const shrunk = rows.filter(({ records_removed, bytes_removed }) => records_removed === 0 && bytes_removed > 0);
  if (shrunk.length === 0) return [];
  const bytes = shrunk.reduce((sum, row) => sum + row.bytes_removed, 0);
  const where = partitionList(shrunk.map(({ partition }) => String(partition)));
  return [
    `The ${counted(bytes, "byte")} freed in ${where} held no readable records, only expired transaction markers, ` +
      "batch overhead, or records below the log start offset.",
  ];
}

function holdNotes(summaries: readonly Summary[]): string[] {
  return HOLD_RULES.flatMap(({ reason, note }) => {
    const held = summaries.filter(({ details }) => details.has(reason));
    const names = held.map(({ row, details }) => `${row.partition}${details.get(reason)}`);
    return names.length === 0 ? [] : [note(partitionList(names))];
  });
}

/** One note for each broker and reason. */
function failureNotes(rows: readonly CompactedPartition[]): string[] {
  const failed = rows
    .flatMap(({ partition, replicas }) => replicas.map((replica) => ({ partition, ...replica })))
    .filter(({ status }) => status !== "compacted")
    .toSorted((a, b) => a.broker - b.broker);
  return Array.from(Map.groupBy(failed, ({ broker, reason }) => `${broker} ${reason}`).values(), (group) => {
    const { broker, reason } = group[0]!;
    const where = partitionList(group.map(({ partition }) => String(partition)));
    return `Broker ${broker} did not finish compacting ${where}: ${reason}.`;
  });
}

function partitionList(names: readonly string[]): string {
  if (names.length === 1) return `partition ${names[0]}`;
  const unnamed = names.length - NAMED_PARTITIONS_MAX;
  const items = unnamed > 0 ? [...names.slice(0, NAMED_PARTITIONS_MAX), `${unnamed} more`] : names;
  return `partitions ${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}

function nothingCompacted(topic: string, notes: readonly string[]) {
  return httpProblem("not-compacted", `no replica of ${topic} was compacted. ${notes.join(" ")}`, {
    // A broker may have received the request although its response is missing.
    sideEffects: "possible",
  });
}

function auditChange({ topic, partitions, records_removed }: CompactReply): ActionChange {
  const field = `compaction of ${partitionList(partitions.map(({ partition }) => String(partition)))}`;
  return { of: "topic", name: topic, field, before: null, after: `${counted(records_removed, "record")} removed` };
}
