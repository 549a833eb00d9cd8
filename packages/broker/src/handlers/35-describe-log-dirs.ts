/**
 * DescribeLogDirs, versions 1 to 5: the sizes of this broker's replicas and the capacity of its disk.
 *
 * - A node has one log directory. After an I/O error it is reported with KAFKA_STORAGE_ERROR.
 * - As in Kafka, the offset lag is how far a replica is behind its own high watermark, which is nearly always 0.
 * - Replicas never move between directories, so there are no future replicas and no cordoned directories (v5).
 */
import { errorCode } from "@vitrine/core";
import {
  newDescribeLogDirsResponse,
  newDescribeLogDirsResponseDescribeLogDirsResult,
  type DescribeLogDirsRequest,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { Handler } from "../requests/request.ts";

export const describeLogDirs: Handler = (parts, request, _from, reply) => {
  const { topics: requested } = request.body as DescribeLogDirsRequest;
  const { store, settings } = parts.runtime;
  const { health } = store;
  if (health.state === "offline") {
    const result = { logDir: settings.logDir, errorCode: errorCode("KAFKA_STORAGE_ERROR") };
    reply(newDescribeLogDirsResponse({ results: [newDescribeLogDirsResponseDescribeLogDirsResult(result)] }));
    return;
  }
  const wanted = requested && new Map(requested.map(({ topic, partitions }) => [topic, new Set(partitions)]));
  const isWanted = ({ topicName, index }: Partition) => wanted === null || wanted.get(topicName)?.has(index) === true;
  const topics = new Map<string, { name: string; partitions: ReturnType<typeof describe>[] }>();
  for (const partition of parts.partitions.all()) {
    if (!isWanted(partition)) continue;
    const topic = topics.get(partition.topicName);
    if (topic) topic.partitions.push(describe(partition));
    else topics.set(partition.topicName, { name: partition.topicName, partitions: [describe(partition)] });
  }
  const result = newDescribeLogDirsResponseDescribeLogDirsResult({
    logDir: settings.logDir,
    topics: [...topics.values()],
    totalBytes: health.totalBytes,
    usableBytes: health.freeBytes,
  });
  reply(newDescribeLogDirsResponse({ results: [result] }));
};

function describe({ index, log }: Partition) {
  return {
    partitionIndex: index,
    partitionSize: log.sizeBytes,
    offsetLag: Math.max(0, log.highWatermark - log.logEndOffset),
    isFutureKey: false,
  };
}
