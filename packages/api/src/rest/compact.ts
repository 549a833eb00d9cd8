/** The response of "compact now": what a requested compaction removed from each replica, and what it had to keep. */
import Type, { type Static } from "typebox";
import { literals, NodeIdSchema, Nullable, OffsetSchema, PartitionSchema } from "./common.ts";

const count = (description: string) => Type.Integer({ minimum: 0, description });

export const CompactedReplica = Type.Object({
  broker: NodeIdSchema,
  status: literals(["compacted", "unreachable", "failed"], {
    description: "unreachable: the broker is down or did not respond",
  }),
  reason: Nullable(Type.String({ description: "why the replica was not compacted; null if it was" })),
  compacted_to: Nullable(
    Type.Integer({ ...OffsetSchema, description: "below this offset each key has one record; null if unknown" }),
  ),
  records_removed: count("from this replica; transaction markers are not records"),
  bytes_removed: count("from this replica's log"),
});
export type CompactedReplica = Static<typeof CompactedReplica>;

export const CompactedPartition = Type.Object({
  partition: PartitionSchema,
  records_removed: count("of the leader, or of the replica that removed the most if the leader was not compacted"),
  bytes_removed: count("of the same replica"),
  held_back: Type.Array(
    literals(["open-transaction", "high-watermark", "min-compaction-lag", "delete-retention", "other-replica"]),
    { description: "the rules that kept records out of this compaction; the notes explain each" },
  ),
  replicas: Type.Array(CompactedReplica),
});
export type CompactedPartition = Static<typeof CompactedPartition>;

export const CompactReply = Type.Object({
  topic: Type.String(),
  complete: Type.Boolean({ description: "every replica was compacted, as far as the topic's settings allow" }),
  records_removed: count("the sum over the partitions, so a record counts once however many replicas it had"),
  bytes_removed: count("the sum over the partitions"),
  notes: Type.Array(Type.String(), {
    description: "sentences that say what was held back and why, and which replicas were not compacted",
  }),
  partitions: Type.Array(CompactedPartition),
});
export type CompactReply = Static<typeof CompactReply>;

/** The data of a `progress` event. The bytes are those of all replicas, and a compaction reads new records twice. */
export interface CompactProgress {
  readonly replicas_finished: number;
  readonly replicas: number;
  readonly bytes_read: number;
}
