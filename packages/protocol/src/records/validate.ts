import { invariant, type BatchMetadata, type ErrorName } from "@vitrine/core";
import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES, isBatchError, readBatchMetadata } from "../batch.ts";
import { ProtocolError } from "../protocol-error.ts";
import { compressionOf, decompress, type Compression } from "./compression.ts";
import { computeBatchCrc, setMaxTimestamp } from "./crc32c.ts";
import { hasLinkedBlocks } from "./lz4-frame.ts";
import { renumberRecords, rebuildBatch } from "./rebuild-batch.ts";
import { type SchemaIds, schemaIdsIn, type SchemaRules } from "./schema-ids.ts";
import { walkRecords, type RecordProblem, type RecordRules, type WalkedRecords } from "./walk.ts";

/** The topic settings that govern validation, and the current time. */
export interface ProduceRules {
  /** Version of the Produce request, the newest when left out: zstd needs 7. */
  readonly apiVersion?: number;
  /** `max.message.bytes`: the whole batch, compressed. */
  readonly maxMessageBytes: number;
  /** Wall clock, milliseconds since 1970. */
  readonly nowMs: number;
  /** `message.timestamp.after.max.ms`: how far in the future a timestamp may lie. */
  readonly timestampAfterMaxMs: number;
  /** `message.timestamp.before.max.ms`. */
  readonly timestampBeforeMaxMs: number;
  /** LogAppendTime: the broker writes the timestamps itself, and the bounds do not apply. */
  readonly timestampType: "CreateTime" | "LogAppendTime";
  /** `cleanup.policy` contains compact: every record needs a key. */
  readonly compacted: boolean;
  /** `compression.type` and the level for it; absent: kept as sent. */
  readonly compression?: TopicCompression;
  /** Batches of our own coordinators may be control batches. */
  readonly allowControl?: boolean;
  /** The schemas that the records must reference. The caller, which knows the registered schemas, checks them last. */
  readonly schemas?: SchemaRules;
  /**
   * For callers with a time budget: validation stops with MESSAGE_TOO_LARGE if the batch decompresses to more than
   * this.
   */
  readonly decompressedBytesMax?: number;
}

/** A topic's `compression.type`. */
export interface TopicCompression {
  readonly type: "producer" | "uncompressed" | Exclude<Compression, "none">;
  /** `compression.gzip.level` or `compression.zstd.level`. */
  readonly level?: number;
}

export type ProduceCheck =
  | {
      readonly ok: true;
      /**
       * The bytes to append: the original, or a copy that was repaired or converted to the topic's timestamp type and
       * codec.
       */
      readonly bytes: Uint8Array;
      readonly meta: BatchMetadata;
      /** The number of records that were rewritten; 0 if at most the header changed. */
      readonly decodedRecords: number;
      /** Present if the rules require schemas. */
      readonly schemaIds?: SchemaIds;
    }
  | {
      readonly ok: false;
      readonly error: ErrorName;
      readonly message: string;
      /** The invalid records, if a per-record rule failed (Produce v8+). */
      readonly recordErrors: readonly RecordProblem[];
    };

/**
 * Validates a produced batch in Kafka's order (`ProduceRequest.validateRecords`, `LogValidator`). The header is not
 * trusted: every record is checked, and fields that clients are known to get wrong (the max timestamp and the offset
 * deltas) are repaired.
 */
export function validateProduceBatch(records: Uint8Array | null, rules: ProduceRules): ProduceCheck {
  if (records === null || records.length === 0)
    return invalid("INVALID_RECORD", "the request contains no record batch");
  const meta = readBatchMetadata(records);
  if (isBatchError(meta)) {
    if (meta.reason === "time") return invalid("INVALID_TIMESTAMP", meta.message);
    const isDamage = meta.reason === "length" || (meta.reason === "magic" && !isOldFormat(records));
    return invalid(isDamage ? "CORRUPT_MESSAGE" : "INVALID_RECORD", meta.message);
  }
  if (meta.sizeBytes !== records.length)
    return invalid(
      "INVALID_RECORD",
      `${records.length - meta.sizeBytes} bytes follow the batch: exactly one batch is allowed`,
    );
  const compression = compressionOf(meta.attributes);
  if (compression === null)
    return invalid("UNSUPPORTED_COMPRESSION_TYPE", `unknown compression type ${meta.attributes & 7}`);
  if (compression === "zstd" && rules.apiVersion !== undefined && rules.apiVersion < 7)
    return invalid("UNSUPPORTED_COMPRESSION_TYPE", "zstd requires Produce request version 7 or newer");
  if (meta.sizeBytes > rules.maxMessageBytes)
    return invalid(
      "MESSAGE_TOO_LARGE",
      `the batch is ${meta.sizeBytes} bytes; max.message.bytes allows ${rules.maxMessageBytes}`,
    );
  if (meta.crc !== computeBatchCrc(records))
    return invalid("CORRUPT_MESSAGE", "the batch does not match its CRC-32C: it was corrupted in transit");
  const headerError = checkHeader(meta, rules);
  if (headerError !== null) return headerError;
  try {
    return checkContent(records, meta, compression, rules);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    // The CRC matches, so the client built an invalid batch. CORRUPT_MESSAGE would make it retry in vain.
    return invalid(error.errorName === "CORRUPT_MESSAGE" ? "INVALID_RECORD" : error.errorName, error.message);
  }
}

/** A message set from before Kafka 0.11 indicates an old client, not corruption. */
function isOldFormat(records: Uint8Array): boolean {
  const magic = records[BATCH_AT.magic];
  return magic === 0 || magic === 1;
}

function checkHeader(batch: BatchMetadata, rules: ProduceRules): ProduceCheck | null {
  if (batch.baseOffset !== 0)
    return invalid(
      "INVALID_RECORD",
      `the batch has base offset ${batch.baseOffset}; a produced batch must have base offset 0`,
    );
  if (batch.recordCount < 1) return invalid("INVALID_RECORD", "the batch contains no records");
  const fromOffsets = batch.lastOffset - batch.baseOffset + 1;
  if (fromOffsets !== batch.recordCount)
    return invalid(
      "INVALID_RECORD",
      `the batch header specifies ${batch.recordCount} records but spans ${fromOffsets} offsets`,
    );
  if (batch.isControl && rules.allowControl !== true)
    return invalid("INVALID_RECORD", "clients may not write control records");
  if (batch.producerId >= 0 && (batch.baseSequence < 0 || batch.producerEpoch < 0))
    return invalid(
      "INVALID_RECORD",
      `producer ${batch.producerId} sent an invalid sequence or epoch (sequence ${batch.baseSequence}, epoch ` +
        `${batch.producerEpoch})`,
    );
  if (batch.isTransactional && batch.producerId < 0)
    return invalid("INVALID_RECORD", "a transactional batch needs a producer id");
  if (batch.attributes & ATTRIBUTE.logAppendTime && rules.timestampType === "LogAppendTime")
    return invalid("INVALID_TIMESTAMP", "a client may not set the timestamp type LogAppendTime");
  return null;
}

function checkContent(
  records: Uint8Array,
  meta: BatchMetadata,
  compression: Compression,
  rules: ProduceRules,
): ProduceCheck {
  const isCompressed = compression !== "none";
  const plain = isCompressed
    ? decompress(compression, records.subarray(BATCH_HEADER_BYTES), rules.decompressedBytesMax)
    : records;
  // Checked only for new batches: earlier releases accepted linked blocks, so stored ones must stay readable.
  if (compression === "lz4" && hasLinkedBlocks(records.subarray(BATCH_HEADER_BYTES)))
    return invalid(
      "INVALID_RECORD",
      "the batch's lz4 frame has linked blocks, which Kafka's own clients cannot read: configure the " +
        "producer to write independent blocks (block_linked=False, LZ4F_blockIndependent)",
    );
  const from = isCompressed ? 0 : BATCH_HEADER_BYTES;
  const walked = walkRecords(plain, from, meta, recordRules(rules));
  if (walked.invalidCount > 0) return invalidRecords(walked);
  const schemaFields =
    rules.schemas === undefined ? {} : { schemaIds: schemaIdsIn(plain, from, meta.recordCount, rules.schemas) };
  const { type, level } = rules.compression ?? KEEP;
  const target = type === "producer" ? compression : type === "uncompressed" ? "none" : type;
  const isStamped = rules.timestampType === "LogAppendTime";
  const maxTimestampMs = isStamped ? rules.nowMs : walked.newestMs;
  const wasStamped = (meta.attributes & ATTRIBUTE.logAppendTime) !== 0;
  const isRewritten = target !== compression || !walked.hasSequentialOffsets;
  if (!isRewritten && maxTimestampMs === meta.maxTimestampMs && isStamped === wasStamped)
    return { ok: true, bytes: records, meta, decodedRecords: 0, ...schemaFields };
  let bytes: Uint8Array;
  if (isRewritten) {
    const content = plain.subarray(from);
    const { recordCount } = meta;
    bytes = rebuildBatch(
      records,
      walked.hasSequentialOffsets ? content : renumberRecords(content, recordCount),
      target,
      level,
    );
    if (bytes.length > rules.maxMessageBytes)
      return invalid(
        "MESSAGE_TOO_LARGE",
        `the batch is ${bytes.length} bytes in the topic's compression type ` +
          `(${target === "none" ? "uncompressed" : target}); max.message.bytes allows ${rules.maxMessageBytes}`,
      );
  }
  // Copy the batch, because the request may be sent again.
  else bytes = new Uint8Array(records);
  setMaxTimestamp(bytes, maxTimestampMs, isStamped);
  const changed = readBatchMetadata(bytes);
  invariant(!isBatchError(changed), "the rewritten batch is invalid");
  return { ok: true, bytes, meta: changed, decodedRecords: isRewritten ? meta.recordCount : 0, ...schemaFields };
}

function recordRules(rules: ProduceRules): RecordRules {
  const { compacted, timestampType, nowMs } = rules;
  const hasBounds = timestampType === "CreateTime";
  return {
    needsKeys: compacted,
    earliestMs: hasBounds ? nowMs - rules.timestampBeforeMaxMs : -Infinity,
    latestMs: hasBounds ? nowMs + rules.timestampAfterMaxMs : Infinity,
  };
}

const KEEP: TopicCompression = { type: "producer" };

function invalidRecords({ invalidCount, hasInvalidTimestamp, problems }: WalkedRecords): ProduceCheck {
  const first = problems[0]!;
  const message = `${invalidCount} of the batch's records are invalid; the first is record ${first.batchIndex}: ${first.message}`;
  return {
    ok: false,
    error: hasInvalidTimestamp ? "INVALID_TIMESTAMP" : "INVALID_RECORD",
    message,
    recordErrors: problems,
  };
}

function invalid(error: ErrorName, message: string): ProduceCheck {
  return { ok: false, error, message, recordErrors: [] };
}
