/** The image from which a cluster continues after it has lost a majority of its voters (M130 to M132). */
import { type NodeId, Offset, type PartitionIndex, type Uuid } from "@vitrine/core";
import { type LogEnd, mostCompleteFirst } from "./control/log-ends.ts";
import { elrEnabled, type MetadataImage } from "./image/image.ts";
import { ImageDraft } from "./image/image-draft.ts";
import { NO_LEADER } from "./image/records.ts";

/** Far more than the lost voters can have issued unseen, yet 32-bit epochs allow two thousand rebuilds. */
const EPOCH_GAP = 1_000_000;
/** For producer ids, and for metadata offsets, which are the broker epochs. Both have 64 bits. */
const ID_GAP = 1_000_000_000;

export interface PartitionLoss {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly kind: "no-replica" | "out-of-sync";
}

/** `logEndOf` returns null if that replica has not survived. */
export function rebuildImage(
  image: MetadataImage,
  logEndOf: (brokerId: NodeId, topicId: Uuid, partition: PartitionIndex) => LogEnd | null,
): { readonly image: MetadataImage; readonly losses: readonly PartitionLoss[] } {
  const draft = new ImageDraft(image);
  const losses: PartitionLoss[] = [];
  for (const broker of image.brokers.values()) draft.setBroker({ ...broker, fenced: true });
  for (const { id: topicId, name: topic, partitions } of image.topicsById.values()) {
    for (const [partition, old] of partitions) {
      const survivors = old.replicas.flatMap((id) => {
        const end = logEndOf(id, topicId, partition);
        return end === null ? [] : [{ ...end, id }];
      });
      const [best] = mostCompleteFirst(survivors);
      if (!survivors.some(({ id }) => old.isr.includes(id) || old.elr.includes(id)))
        losses.push({ topic, partition, kind: best ? "out-of-sync" : "no-replica" });
      const eligible = [best?.id ?? old.replicas[0]!];
      draft.setPartition(topicId, partition, {
        ...old,
        ...(elrEnabled(image) ? { isr: [], elr: eligible, lastKnownElr: eligible } : { isr: eligible }),
        leader: NO_LEADER,
        leaderEpoch: Math.max(old.leaderEpoch, ...survivors.map(({ latestEpoch }) => latestEpoch)) + EPOCH_GAP,
        partitionEpoch: old.partitionEpoch + EPOCH_GAP,
      });
    }
  }
  draft.setNextProducerId(image.nextProducerId + ID_GAP);
  return { image: draft.finish({ offset: Offset(image.offset + ID_GAP), epoch: image.epoch + EPOCH_GAP }), losses };
}
