/** The body of /batches: a range of a partition's log as it is stored, without values. */
import Type from "typebox";
import type { Static } from "typebox";
import { literals, Nullable, OffsetSchema, PartitionSchema } from "./common.ts";

export const RecordOutline = Type.Object({
  offset: OffsetSchema,
  timestamp: Type.Integer(),
  key: Type.Union([Type.String(), Type.Null()], {
    description: "the first 64 bytes; null without a key, or if they are not UTF-8",
  }),
  key_bytes: Nullable(Type.Integer({ description: "null without a key" })),
  key_hash: Nullable(Type.Integer({ description: "Murmur2 of the whole key, as in the Java partitioner" })),
  value_bytes: Nullable(Type.Integer({ description: "null for a tombstone" })),
});
export type RecordOutline = Static<typeof RecordOutline>;

export const BatchOutline = Type.Object({
  base_offset: OffsetSchema,
  last_offset: OffsetSchema,
  record_count: Type.Integer({ description: "in the whole batch, which may extend beyond the range" }),
  size_bytes: Type.Integer({ description: "as stored, after compression" }),
  compression: Nullable(literals(["none", "gzip", "snappy", "lz4", "zstd"])),
  producer_id: Nullable(Type.Integer()),
  transaction: Nullable(
    literals(["committed", "aborted", "open", "unknown"], {
      description: "unknown: above the last stable offset, and the range ends before its marker",
    }),
  ),
  marker: Nullable(literals(["commit", "abort"], { description: "a control batch, which has no records" })),
  records: Type.Union([Type.Array(RecordOutline), Type.Null()], {
    description: "those within the range; null if the batch cannot be decoded",
  }),
});
export type BatchOutline = Static<typeof BatchOutline>;

export const BatchesReply = Type.Object(
  {
    topic: Type.String(),
    partition: PartitionSchema,
    log_start: OffsetSchema,
    last_stable_offset: OffsetSchema,
    high_watermark: OffsetSchema,
    from: OffsetSchema,
    to: OffsetSchema,
    batches: Type.Array(BatchOutline),
  },
  {
    description: "Covers the offsets from `from` up to `to` (exclusive). Those not listed were removed by compaction.",
  },
);
export type BatchesReply = Static<typeof BatchesReply>;
