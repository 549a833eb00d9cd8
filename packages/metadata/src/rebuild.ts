/** The image from which a cluster continues after a restore, or the loss of a majority of its voters (M130 to M132). */
import { type NodeId, Offset, type PartitionIndex, type Uuid } from "@vitrine/core";
import { inSyncSurvivorOf, type LogEnd, mostCompleteFirst } from "./control/log-ends.ts";
import { elrEnabled, type MetadataImage } from "./image/image.ts";
import { ImageDraft } from "./image/image-draft.ts";
import { NO_LEADER } from "./image/records.ts";
import { withLoss } from "./record-losses.ts";

/** Far more than the lost voters can have issued unseen, yet 32-bit epochs allow two thousand rebuilds. */
const EPOCH_GAP = 1_000_000;
/** For producer ids, and for metadata offsets, which are the broker epochs. Both have 64 bits. */
const ID_GAP = 1_000_000_000;
/** Faster than a cluster issues them, so that a later rebuild of the same copy passes an earlier one's. */
const EPOCHS_PER_SECOND = 2;
const IDS_PER_SECOND = 100_000;
const EPOCH_MAX = 2 ** 31 - 1;

interface RebuildOptions {
  /** The time since this history began. */
  readonly ageMs?: number;
  /** If set, the image records the partitions of M132 as possible losses at this time. */
  readonly lossTimeMs?: number;
  /** The brokers whose directories are out of reach, and those of them that are presumed intact (M133). */
  readonly remote?: readonly NodeId[];
  readonly expected?: readonly NodeId[];
}

export interface PartitionLoss {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly kind: "no-replica" | "out-of-sync";
}

/** It has replicas on `brokers`, which are out of reach. */
interface AwaitedPartition {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly brokers: readonly NodeId[];
  /** A replica within reach was in sync. */
  readonly isInSync: boolean;
  /** Its election will be recorded as a possible loss, even if those brokers return intact (M133). */
  readonly isElectionUnclean: boolean;
}

/** `logEndOf` returns null if that replica has not survived. */
export function rebuildImage(
  image: MetadataImage,
  logEndOf: (brokerId: NodeId, topicId: Uuid, partition: PartitionIndex) => LogEnd | null,
  { ageMs = 0, lossTimeMs, remote = [], expected = [] }: RebuildOptions = {},
) {
  const ageSeconds = Math.max(0, ageMs / 1000);
  const idGap = ID_GAP + Math.floor(ageSeconds * IDS_PER_SECOND);
  // A clock that is decades ahead must not use up the epochs.
  const advanced = (epoch: number) =>
    epoch + Math.floor(Math.min(EPOCH_GAP + ageSeconds * EPOCHS_PER_SECOND, (EPOCH_MAX - epoch) / 2));
  const draft = new ImageDraft(image);
  const losses: PartitionLoss[] = [];
  const awaited: AwaitedPartition[] = [];
  let hasAllReplicas = true;
  for (const broker of image.brokers.values()) draft.setBroker({ ...broker, fenced: true });
  for (const { id: topicId, name: topic, partitions } of image.topicsById.values()) {
    for (const [partition, old] of partitions) {
      const survivors = old.replicas.flatMap((id) => {
        const end = logEndOf(id, topicId, partition);
        return end === null ? [] : [{ ...end, id }];
      });
      hasAllReplicas &&= survivors.length === old.replicas.length;
      const [best] = mostCompleteFirst(survivors);
      const wasInSync = (id: NodeId) => old.isr.includes(id) || old.elr.includes(id) || id === inSyncSurvivorOf(old);
      const isInSync = survivors.some(({ id }) => wasInSync(id));
      const brokers = old.replicas.filter((id) => expected.includes(id));
      const brokerId = (isInSync ? undefined : brokers.find(wasInSync)) ?? best?.id ?? brokers[0] ?? old.replicas[0]!;
      // This metadata may be outdated, so its ISR does not show which of several logs is the most complete.
      const hasRivals =
        wasInSync(brokerId) && (best || brokers.length > 0)
          ? brokers.length + Number(best !== undefined) > 1
          : old.replicas.length > 1 && old.replicas.some((id) => remote.includes(id));
      const isCompared = hasRivals && elrEnabled(image);
      if (brokers.length > 0 && (isCompared || (!isInSync && wasInSync(brokerId))))
        awaited.push({ topic, partition, brokers, isInSync, isElectionUnclean: isCompared && !isInSync });
      else if (!isInSync) {
        losses.push({ topic, partition, kind: best ? "out-of-sync" : "no-replica" });
        const loss = { cause: "rebuild", brokerId, fromOffset: best?.logEndOffset ?? 0, toOffset: null } as const;
        const entry =
          lossTimeMs === undefined
            ? null
            : withLoss(image, { topicId, partition }, { ...loss, isCertain: false, timeMs: lossTimeMs });
        if (entry !== null) draft.setLosses(entry);
      }
      const eligible = [brokerId];
      draft.setPartition(topicId, partition, {
        ...old,
        ...(elrEnabled(image) ? { isr: [], elr: eligible, lastKnownElr: eligible } : { isr: eligible }),
        // The image has no field for "this replica was in sync", so several entries mean that the first one was
        // (`inSyncSurvivorOf`). Otherwise the election after the comparison would count as unclean, and report a
        // possible loss although no committed record is missing.
        ...(isCompared && { elr: [], lastKnownElr: isInSync ? [brokerId, ...brokers] : eligible }),
        leader: NO_LEADER,
        leaderEpoch: advanced(Math.max(old.leaderEpoch, ...survivors.map(({ latestEpoch }) => latestEpoch))),
        partitionEpoch: advanced(old.partitionEpoch),
      });
    }
  }
  draft.setNextProducerId(image.nextProducerId + idGap);
  const position = { offset: Offset(image.offset + idGap), epoch: advanced(image.epoch) };
  return { image: draft.finish(position), losses, awaited, hasAllReplicas };
}
