import type { PartitionsByTopic } from "@vitrine/api";
import { errorFromCode, ownValue } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newOffsetDeleteRequest } from "@vitrine/protocol/types";
import { fail } from "../failure.ts";
import { coordinatorCall, groupFailure } from "./coordinator-call.ts";
import { byTopic, committedOffsets, describeGroup } from "./group-reads.ts";

/**
 * Forgets committed offsets: of the partitions named, of all of a topic ([]), or of everything ({}). Fails where there is no group, and
 * where a partition is rejected, with the offsets that were deleted all the same.
 */
export async function deleteOffsets(engine: Engine, group: string, body: PartitionsByTopic) {
  await describeGroup(engine, group);
  const committed = await committedOffsets(engine, group);
  const all = Object.keys(body).length === 0;
  const wanted = committed.filter(({ topic, partition }) => {
    const named = ownValue(body, topic);
    return all || (named !== undefined && (named.length === 0 || named.includes(partition)));
  });
  const topics = [...Map.groupBy(wanted, (row) => row.topic)].map(([name, rows]) => ({
    name,
    partitions: rows.map((row) => ({ partitionIndex: row.partition })),
  }));
  if (topics.length === 0) return { group, deleted: {} };
  const { body: answer } = await coordinatorCall(engine, group, {
    apiKey: ApiKey.OffsetDelete,
    body: newOffsetDeleteRequest({ groupId: group, topics }),
    errorOf: (reply) => reply.errorCode,
  });
  const error = errorFromCode(answer.errorCode).name;
  if (error !== "NONE") fail(groupFailure(error, group));
  const rows = answer.topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({ topic: name, partition: partitionIndex, errorCode })),
  );
  const deleted = rows.filter(({ errorCode }) => errorCode === 0);
  const rejected = rows.find(({ errorCode }) => errorCode !== 0);
  if (rejected !== undefined) {
    const { name, message } = errorFromCode(rejected.errorCode);
    fail(
      groupFailure(name, group, `${rejected.topic}-${rejected.partition}: ${message}`, {
        deleted: byTopic(deleted),
        ...(deleted.length > 0 && { sideEffects: "applied" }),
      }),
    );
  }
  return { group, deleted: byTopic(deleted) };
}
