/** Builds the batch that records a share partition's failed records in a dead-letter topic (KIP-1191). */
import { BATCH_HEADER_BYTES, splitBatches } from "../batch.ts";
import { ProtocolError } from "../protocol-error.ts";
import { buildBatch, type RecordHeader, type RecordToWrite } from "./build.ts";
import { iterateRecords, type StoredRecord } from "./read.ts";
import { recordSize } from "./record-bytes.ts";
import { varlongSize } from "./varlong-size.ts";

/** The value of the header `__dlq.errors.omitted`: why a dead letter lacks the record's key, value and headers. */
export type DeadLetterOmission = "copy_disabled" | "removed" | "too_large" | "unreadable";

interface Letter {
  readonly offset: number;
  readonly deliveryCount: number;
  readonly reason: string;
}

export interface DeadLetterSpec {
  readonly groupId: string;
  readonly topic: string;
  /** Set if timestamps cannot show whether the topic was recreated after the failure (DL3). */
  readonly topicId?: string;
  readonly partition: number;
  /** At least one, ascending. */
  readonly letters: readonly Letter[];
  /** Applies to the letters whose records are not in the source batches. */
  readonly omission: DeadLetterOmission;
  readonly timestampMs: number;
  readonly batchBytesMax: number;
}

export interface DeadLetterBatch {
  readonly bytes: Uint8Array;
  /** How many of the letters it contains, from the first on; at least one. */
  readonly count: number;
}

const PREFIX = "__dlq.";
/** Only a batch with a single record is larger. */
const SHARED_BATCH_BYTES_MAX = 1024 * 1024;

/** `source`: log batches in offset order. This decompresses them, so a broker calls it outside its turn. */
export function buildDeadLetterBatch(source: Uint8Array, spec: DeadLetterSpec): DeadLetterBatch {
  const records: RecordToWrite[] = [];
  const bytesMax = Math.min(spec.batchBytesMax, SHARED_BATCH_BYTES_MAX);
  let sizeBytes = BATCH_HEADER_BYTES;
  for (const [letter, original] of originalsOf(source, spec)) {
    const record = deadLetter(spec, letter, original);
    const size = recordSize(record, 0, records.length);
    sizeBytes += varlongSize(size) + size;
    if (sizeBytes <= bytesMax) records.push(record);
    else if (records.length > 0) break;
    else return { bytes: singleRecordBatch(spec, letter, original), count: 1 };
  }
  return { bytes: buildBatch(records), count: records.length };
}

/** A record may have fit its own topic only because it was compressed, or because it had fewer headers. */
function singleRecordBatch(spec: DeadLetterSpec, letter: Letter, original: StoredRecord | DeadLetterOmission) {
  const record = deadLetter(spec, letter, original);
  if (typeof original === "string") return buildBatch([record]);
  for (const compression of ["none", "gzip"] as const) {
    const bytes = buildBatch([record], { compression });
    if (bytes.length <= spec.batchBytesMax) return bytes;
  }
  return buildBatch([deadLetter(spec, letter, "too_large")]);
}

/** Yields every letter in order. A batch is decompressed only when one of its records is needed. */
function* originalsOf(
  source: Uint8Array,
  { letters, omission }: DeadLetterSpec,
): Generator<readonly [Letter, StoredRecord | DeadLetterOmission]> {
  let at = 0;
  const nextOffset = () => letters[at]?.offset ?? Infinity;
  for (const { bytes, meta } of splitBatches(source).batches) {
    while (nextOffset() < meta.baseOffset) yield [letters[at++]!, omission];
    if (meta.isControl || nextOffset() > meta.lastOffset) continue;
    try {
      for (const record of iterateRecords(bytes)) {
        while (nextOffset() < record.offset) yield [letters[at++]!, omission];
        if (nextOffset() === record.offset) yield [letters[at++]!, record];
        if (nextOffset() > meta.lastOffset) break;
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      while (nextOffset() <= meta.lastOffset) yield [letters[at++]!, "unreadable"];
    }
  }
  for (const letter of letters.slice(at)) yield [letter, omission];
}

export function deadLetter(
  spec: Pick<DeadLetterSpec, "groupId" | "topic" | "topicId" | "partition" | "timestampMs">,
  letter: Letter,
  original: StoredRecord | DeadLetterOmission,
): RecordToWrite {
  const { timestampMs } = spec;
  const context = [
    errorHeader("topic", spec.topic),
    errorHeader("partition", spec.partition),
    errorHeader("offset", letter.offset),
    errorHeader("group", spec.groupId),
    errorHeader("delivery.count", letter.deliveryCount),
    errorHeader("message", letter.reason),
  ];
  if (typeof original === "string" && spec.topicId) context.push(errorHeader("topic.id", spec.topicId));
  if (typeof original === "string")
    return { key: null, value: null, headers: [...context, errorHeader("omitted", original)], timestampMs };
  // A record that was copied back from a dead-letter topic may still have the headers of its earlier failure.
  const own = original.headers.filter(({ key }) => !key.startsWith(PREFIX));
  return { key: original.key, value: original.value, headers: [...own, ...context], timestampMs };
}

/** The offsets of a batch's dead letters, and the share groups in which they failed. */
export function* deadLetterGroups(bytes: Uint8Array): Generator<{ offset: number; groupId: string }, void> {
  try {
    for (const { offset, headers } of iterateRecords(bytes)) {
      const value = headers.findLast(({ key }) => key === `${PREFIX}errors.group`)?.value;
      if (value) yield { offset, groupId: Buffer.from(value).toString() };
    }
  } catch (error) {
    // No redrive could read the rest either.
    if (!(error instanceof ProtocolError)) throw error;
  }
}

function errorHeader(name: string, value: string | number): RecordHeader {
  return { key: `${PREFIX}errors.${name}`, value: Buffer.from(String(value)) };
}
