/**
 * Finds the leader epochs in which records were written, by requesting each epoch's end offset from the partition
 * leader (KIP-101), newest epoch first.
 */
import type { LeaderEpochs } from "@vitrine/api";
import type { PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import type { Admin, EpochEnd } from "@vitrine/kafka-client";

type LeaderEpoch = NonNullable<LeaderEpochs["epochs"]>[number];

/** The progress of one partition, from its newest epoch backwards. */
interface Walk {
  readonly at: PartitionInfo;
  readonly epochs: LeaderEpoch[];
  /** The newest epoch that is not in `epochs` yet; null before the first response. */
  newest: { readonly epoch: number; readonly endOffset: number } | null;
  state: "open" | "done" | "failed";
}

/** The `last` epochs of each partition, newest first. Each round sends one request per leader. */
export async function leaderEpochs(
  admin: Admin,
  topic: TopicInfo,
  { partitions, last }: { readonly partitions: readonly number[]; readonly last: number },
): Promise<LeaderEpochs[]> {
  const walks = partitions.map((partition): Walk => {
    const at = topic.partitions[partition]!;
    return { at, epochs: [], newest: null, state: at.leader < 0 ? "failed" : "open" };
  });
  // The first round finds the newest epoch. Each further round finds the start offset of one epoch.
  for (let round = 0; round <= last; round++) {
    const open = walks.filter(({ state }) => state === "open");
    if (open.length === 0) break;
    await Promise.all(
      Array.from(
        Map.groupBy(open, ({ at }) => at.leader),
        ([leader, led]) => queryLeader(admin, topic.name, leader, led),
      ),
    );
  }
  return walks.map(({ at, epochs, state }) => ({
    partition: at.partition,
    leader: at.leader,
    leader_epoch: at.leaderEpoch,
    epochs: state === "failed" ? null : epochs.slice(0, last),
  }));
}

async function queryLeader(admin: Admin, topic: string, leader: number, walks: readonly Walk[]): Promise<void> {
  const epochs = new Map(walks.map(({ at, newest }) => [at.partition, newest ? newest.epoch - 1 : at.leaderEpoch]));
  const ends = await admin.epochEnds(leader, topic, epochs);
  for (const walk of walks) recordEpochEnd(walk, ends.get(walk.at.partition));
}

function recordEpochEnd(walk: Walk, end: EpochEnd | undefined): void {
  if (end === undefined) {
    walk.state = "failed";
    return;
  }
  const { newest, epochs } = walk;
  const { leaderEpoch: epoch, endOffset } = end;
  if (newest !== null) {
    // For an epoch below its first one, the leader returns that same epoch and the start of the first one.
    if (epochs.length > 0 && endOffset === newest.endOffset) {
      walk.state = "done";
      return;
    }
    epochs.push({ epoch: newest.epoch, start_offset: endOffset, end_offset: newest.endOffset });
  }
  if (epoch < 0) {
    walk.state = "done";
    return;
  }
  walk.newest = { epoch, endOffset };
  if (epoch > 0) return;
  // Nothing is before epoch 0.
  if (endOffset > 0) epochs.push({ epoch, start_offset: null, end_offset: endOffset });
  walk.state = "done";
}
