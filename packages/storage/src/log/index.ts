export { abortedAfter, abortedAmong, abortedIn } from "./producers/aborted-transactions.ts";
export * from "./compaction/cleanable.ts";
export * from "./compaction/cleaning-run.ts";
export {
  type CompactionCounts,
  type CompactionPlan,
  lastOffsetsOf,
  type RecordFormat,
} from "./compaction/compaction.ts";
export * from "./store/disk-space.ts";
export * from "./store/epoch-cache.ts";
export * from "./store/index-timestamp.ts";
export { KEY_SLOT_BYTES } from "./compaction/key-offsets.ts";
export * from "./store/key-search.ts";
export * from "./store/log-disk.ts";
export * from "./store/log-op.ts";
export * from "./store/offset-ranges.ts";
export * from "./memory/memory-cleaner.ts";
export * from "./memory/memory-disk.ts";
export * from "./memory/memory-log.ts";
export * from "./partition-log.ts";
export * from "./types.ts";
export * from "./producers/producer-state.ts";
export * from "./store/queued-store.ts";
export * from "./producers/transaction-marker.ts";
export * from "./compaction/virtual-segments.ts";
export * from "./memory/stored-log.ts";
export * from "./memory/stored-damage.ts";
