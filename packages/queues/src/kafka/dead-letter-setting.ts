/**
 * Kafka rejects unknown group configs, so the name of the dead-letter topic is the metadata of a committed offset in
 * the redrive group (QK11). The offset is -1, so it has no lag, and belongs to the queue's topic, which workers see.
 */
import { errorFromCode } from "@vitrine/core";
import { type Admin, coordinatorCall, fail, groupFailure, retry } from "@vitrine/kafka-client";
import {
  ApiKey,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  redriveGroup,
} from "@vitrine/protocol/types";
import { RETENTION_MS } from "../dead-letters/progress.ts";
import { RETRY_MS } from "../dead-letters/read.ts";

const PREFIX = "dead-letter-topic=";

export async function readDeadLetterTopic(admin: Admin, queue: string): Promise<string | null> {
  return (await storedRows(admin, queue))[0]?.value ?? null;
}

export async function writeDeadLetterTopic(
  admin: Admin,
  queue: string,
  value: string | null,
  topics: readonly string[],
): Promise<void> {
  const stored = (await storedRows(admin, queue)).map(({ topic }) => topic);
  const metadata = value === null ? "" : PREFIX + value;
  const names = new Set(value === null ? stored : [...stored, ...topics]);
  const rows = Array.from(names, (topic) => ({ topic, partition: 0, offset: -1, leaderEpoch: -1, metadata }));
  if (rows.length === 0) return;
  // The coordinator may not know a new topic yet.
  await retry(() => admin.alterOffsets(redriveGroup(queue), rows, { retentionMs: RETENTION_MS }), {
    timeoutMs: RETRY_MS,
  });
}

/** `Admin.fetchOffsets` omits negative offsets. */
async function storedRows({ engine }: Admin, queue: string) {
  const groupId = redriveGroup(queue);
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetFetch,
    body: newOffsetFetchRequest({ groups: [newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics: null })] }),
    errorOf: ({ groups }) => groups[0]?.errorCode ?? -1,
  });
  const { errorCode, topics } = body.groups[0]!;
  const error = errorFromCode(errorCode).name;
  if (error !== "NONE" && error !== "GROUP_ID_NOT_FOUND") fail(groupFailure(error, groupId));
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ metadata }) =>
      metadata?.startsWith(PREFIX) ? { topic, value: metadata.slice(PREFIX.length) } : [],
    ),
  );
}
