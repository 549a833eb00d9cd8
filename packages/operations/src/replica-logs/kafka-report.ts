/**
 * The part of a broker's report that the Kafka protocol can supply, for Apache Kafka and for Vitrine brokers that
 * cannot report themselves. Fetch ends at the high watermark, so a leader's outline does too.
 */
import { expectedProblem } from "@vitrine/api";
import { type NodeId, partitionKey } from "@vitrine/core";
import { Admin, EARLIEST, LATEST } from "@vitrine/kafka-client";
import type { Engine, PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { type Bounds, outlineWithin } from "../batches/describe-batches.ts";
import { type BrokerReport, outlineRangeOf, type ReplicaReport, type ReportQuery } from "./reports.ts";

const REQUEST_MS = 5_000;
const OUTLINE_MS = 800;
/** The results of a broker that was not reached. Kafka's own errors are in upper case. */
const NO_RESPONSE = /^[a-z]/;

/** Null if the broker does not respond. */
export async function kafkaReport(
  engine: Engine,
  node: NodeId,
  topic: TopicInfo,
  query: ReportQuery,
): Promise<BrokerReport | null> {
  const hosted = query.partitions.map((at) => topic.partitions[at]!).filter(({ replicas }) => replicas.includes(node));
  const led = hosted.filter(({ leader }) => leader === node);
  const followed = hosted.filter(({ leader }) => leader !== node);
  let hasResponded = true;
  const list = async (rows: readonly PartitionInfo[], timestamp: number, as: keyof typeof READERS) => {
    const partitions = rows.map(({ partition }) => ({ topic: topic.name, partition }));
    const request = { node, partitions, timestamp, timeoutMs: REQUEST_MS, ...READERS[as] };
    const listed = rows.length === 0 ? null : await new Admin(engine).listLeaderOffsets(request);
    if (listed?.values().some(({ error }) => NO_RESPONSE.test(error))) hasResponded = false;
    return (partition: number) => {
      const row = listed?.get(partitionKey(topic.name, partition));
      return row?.error === "NONE" && row.offset >= 0 ? row.offset : null;
    };
  };
  // The high watermark is read first. Otherwise a write in between would look like an open transaction.
  const [endOf, followerEndOf] = await Promise.all([list(led, LATEST, "consumer"), list(followed, LATEST, "debugger")]);
  if (!hasResponded) return null;
  const [startOf, stableOf, logEndOf] = await Promise.all([
    list(led, EARLIEST, "consumer"),
    list(led, LATEST, "committed"),
    list(led, LATEST, "replica"),
  ]);
  const replicas = led.map(async ({ partition, leaderEpoch, isr }): Promise<ReplicaReport[]> => {
    const [start, stable, end] = [startOf(partition), stableOf(partition), endOf(partition)];
    if (start === null || stable === null || end === null) return [];
    const bounds = { logStart: Math.min(start, end), lastStable: Math.min(stable, end), end };
    const report = {
      partition,
      leader: node,
      leaderEpoch,
      isLeader: true,
      isr,
      logStart: bounds.logStart,
      lastStableOffset: bounds.lastStable,
      highWatermark: end,
      logEnd: Math.max(end, logEndOf(partition) ?? end),
      outline: await outlineOf(engine, topic, partition, query, bounds),
    };
    return [
      { ...report, durableEnd: null, epochs: [], followerEnds: [], discarded: null, writers: null, fetchers: null },
    ];
  });
  const logEnds = followed.flatMap(({ partition }) => {
    const logEnd = followerEndOf(partition);
    return logEnd === null ? [] : { partition, logEnd };
  });
  return { replicas: (await Promise.all(replicas)).flat(), logEnds, subscribers: [] };
}

const READERS = {
  consumer: { isolation: "uncommitted" },
  committed: { isolation: "committed" },
  replica: { isolation: "uncommitted", asReplica: true },
  debugger: { isolation: "uncommitted", asDebugger: true },
} as const;

/** Null if the leader has moved or is too slow. Its offsets are still worth showing. */
async function outlineOf(engine: Engine, topic: TopicInfo, partition: number, query: ReportQuery, bounds: Bounds) {
  const range = outlineRangeOf(query, partition);
  if (range === null) return null;
  try {
    return await outlineWithin(engine, { topic, partition, range, signal: AbortSignal.timeout(OUTLINE_MS) }, bounds);
  } catch (error) {
    if (expectedProblem(error) === null) throw error;
    return null;
  }
}
