/**
 * Finds the leader epochs in which records were written, by requesting each epoch's end offset from the partition
 * leader (KIP-101), newest epoch first.
 */
import type { LeaderEpochs } from "@vitrine/api";
import type { Engine, PartitionInfo, TopicInfo } from "@vitrine/engine";
import { ApiKey, newOffsetForLeaderEpochRequest } from "@vitrine/protocol/types";

const ASK_MS = 2_000;

type LeaderEpoch = NonNullable<LeaderEpochs["epochs"]>[number];

/** One partition on the way back. */
interface Walk {
  readonly at: PartitionInfo;
  readonly epochs: LeaderEpoch[];
  /** Newest epoch that is not told yet, and where it ends; null: nothing was heard. */
  newest: { readonly epoch: number; readonly endOffset: number } | null;
  state: "open" | "done" | "silent";
}

interface Answer {
  readonly partition: number;
  readonly errorCode: number;
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/** The `last` epochs of each partition, newest first. Every round asks each leader once. */
export async function leaderEpochs(
  engine: Engine,
  topic: TopicInfo,
  { partitions, last }: { readonly partitions: readonly number[]; readonly last: number },
): Promise<LeaderEpochs[]> {
  const walks = partitions.map((partition): Walk => {
    const at = topic.partitions[partition]!;
    return { at, epochs: [], newest: null, state: at.leader < 0 ? "silent" : "open" };
  });
  // The first round finds the newest epoch, each further one where that began.
  for (let round = 0; round <= last; round++) {
    const open = walks.filter(({ state }) => state === "open");
    if (open.length === 0) break;
    await Promise.all(
      Array.from(
        Map.groupBy(open, ({ at }) => at.leader),
        ([leader, asked]) => ask(engine, topic.name, leader, asked),
      ),
    );
  }
  return walks.map(({ at, epochs, state }) => ({
    partition: at.partition,
    leader: at.leader,
    leader_epoch: at.leaderEpoch,
    epochs: state === "silent" ? null : epochs.slice(0, last),
  }));
}

async function ask(engine: Engine, topic: string, leader: number, walks: readonly Walk[]): Promise<void> {
  const request = newOffsetForLeaderEpochRequest({
    topics: [
      {
        topic,
        partitions: walks.map(({ at, newest }) => ({
          partition: at.partition,
          currentLeaderEpoch: -1,
          leaderEpoch: newest === null ? at.leaderEpoch : newest.epoch - 1,
        })),
      },
    ],
  });
  const result = await engine.call(ApiKey.OffsetForLeaderEpoch, request, { to: { node: leader }, timeoutMs: ASK_MS });
  const answers = new Map(result.ok ? result.body.topics[0]?.partitions.map((row) => [row.partition, row]) : []);
  for (const walk of walks) goBack(walk, answers.get(walk.at.partition));
}

function goBack(walk: Walk, answer: Answer | undefined): void {
  if (answer === undefined || answer.errorCode !== 0) {
    walk.state = "silent";
    return;
  }
  const { newest, epochs } = walk;
  const { leaderEpoch: epoch, endOffset } = answer;
  if (newest !== null) {
    // An epoch that the log does not know is answered with its own number, and ends where it begins.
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
