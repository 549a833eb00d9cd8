/**
 * Kafka's wire format for Node: codec, frames and record batches. `./types` and `./batch` are the pure entry points.
 */
export * from "./types.ts";
export * from "./batch.ts";
export * from "./client-metrics.ts";
export type { ApiCodec, SchemaCodec } from "./codec.ts";
export * from "./decode.ts";
export * from "./encode.ts";
export { DATA_CODECS, KEY_CODECS, METADATA_CODECS, VALUE_CODECS } from "./gen/codecs.ts";
export * from "./group-metadata-hash.ts";
export * from "./header.ts";
export * from "./protocol-error.ts";
export { Reader } from "./reader.ts";
export { Writer } from "./writer.ts";
export { binaryStringOf, partitionOfBytes, type RecordBytes, sizeOfBytes, utf8Of } from "./records/binary-strings.ts";
export * from "./records/build.ts";
export * from "./records/compression.ts";
export * from "./records/delays.ts";
export * from "./records/control.ts";
export * from "./records/crc32c.ts";
export { addonWarnings } from "./addons/load-addon.ts";
export * from "./records/dead-letter-batch.ts";
export { keyDigest, recordFormat } from "./records/filter.ts";
export * from "./records/find-time.ts";
export * from "./records/group-records.ts";
export * from "./records/hashed-batch.ts";
export * from "./records/key-hashes.ts";
export * from "./records/metadata-records.ts";
export * from "./records/read.ts";
export * from "./records/transaction-records.ts";
export * from "./records/validate.ts";
export type { RecordProblem } from "./records/walk.ts";
export { isForOtherQueues, type QueueOfTopic, recordForQueue, redriveHeader } from "./records/redriven-copy.ts";
