/** Fetches a group's committed offsets. */
import { errorFromCode, objectOf } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import type { TopicPartition } from "@vitrine/group-member";
import {
  ApiKey,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  newOffsetFetchRequestOffsetFetchRequestTopics,
  type OffsetFetchResponse,
} from "@vitrine/protocol/types";
import { fail } from "../failure.ts";
import { untilSettled, within } from "../until-settled.ts";
import { coordinatorCall, groupFailure, isPassing } from "./coordinator-call.ts";

/** Longer than a transaction usually takes. */
const STABLE_MS = 5_000;

/** Partitions as an object: topic to numbers, ascending. */
export function byTopic(partitions: Iterable<TopicPartition>): Record<string, number[]> {
  const topics = Map.groupBy(partitions, ({ topic }) => topic);
  return objectOf(
    Array.from(topics, ([topic, rows]) => [topic, rows.map(({ partition }) => partition).sort((a, b) => a - b)]),
  );
}

export interface Committed extends TopicPartition {
  readonly offset: number;
  /** -1: not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
}

type Partitions = Readonly<Record<string, readonly number[]>> | null;

/** Committed offsets of a group: all, or of these partitions. Partitions without a commit are left out; a group that does not exist has none. */
export async function committedOffsets(engine: Engine, groupId: string, only: Partitions = null): Promise<Committed[]> {
  return (await askOffsets(engine, groupId, only, false)) ?? [];
}

/**
 * The same where work goes on from them (KIP-447): while a transaction that is open has committed newer ones, it is asked again, as long as that is wanted.
 * null: it was open still.
 */
export function stableOffsets(
  engine: Engine,
  groupId: string,
  { only, isWanted }: { readonly only: Partitions; readonly isWanted: () => boolean },
): Promise<Committed[] | null> {
  return untilSettled(engine, () => askOffsets(engine, groupId, only, true), isWanted);
}

/** All of them, for a caller that waits some seconds; then it fails. */
export async function offsetsOnceStable(engine: Engine, groupId: string): Promise<Committed[]> {
  const committed = await stableOffsets(engine, groupId, { only: null, isWanted: within(STABLE_MS) });
  const detail = `an open transaction has pending offset commits for group ${groupId}`;
  return committed ?? fail(groupFailure("UNSTABLE_OFFSET_COMMIT", groupId, detail));
}

/** null: offsets have to be stable, and are not. */
async function askOffsets(
  engine: Engine,
  groupId: string,
  only: Partitions,
  requireStable: boolean,
): Promise<Committed[] | null> {
  const topics =
    only === null
      ? null
      : Object.entries(only).map(([name, partitionIndexes]) =>
          newOffsetFetchRequestOffsetFetchRequestTopics({ name, partitionIndexes }),
        );
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetFetch,
    body: newOffsetFetchRequest({
      groups: [newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics })],
      requireStable,
    }),
    errorOf: (reply) => deciding(reply),
  });
  const group = body.groups[0];
  const error = errorFromCode(group?.errorCode ?? body.errorCode).name;
  if (error === "GROUP_ID_NOT_FOUND") return [];
  if (error !== "NONE") fail(groupFailure(error, groupId));
  const answers = (group?.topics ?? []).flatMap((topic) => topic.partitions);
  if (answers.some((row) => errorFromCode(row.errorCode).name === "UNSTABLE_OFFSET_COMMIT")) return null;
  const rows = (group?.topics ?? []).flatMap(({ name, partitions }) =>
    partitions
      .filter((row) => row.errorCode === 0 && row.committedOffset >= 0)
      .map((row) => ({
        topic: name,
        partition: row.partitionIndex,
        offset: row.committedOffset,
        leaderEpoch: row.committedLeaderEpoch,
        metadata: row.metadata ?? "",
      })),
  );
  return rows.sort((a, b) => (a.topic < b.topic ? -1 : a.topic > b.topic ? 1 : a.partition - b.partition));
}

/** The error of the group, else the first of a partition that may pass. */
function deciding(reply: OffsetFetchResponse): number {
  const group = reply.groups[0];
  if (group === undefined) return reply.errorCode;
  if (group.errorCode !== 0) return group.errorCode;
  const rows = group.topics.flatMap((topic) => topic.partitions);
  return rows.find((row) => row.errorCode !== 0 && isPassing(errorFromCode(row.errorCode).name))?.errorCode ?? 0;
}
