/** Fetches a partition's batches as they are stored, including control batches and aborted ones. */
import { errorFromCode, partitionKey } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type BatchSlice,
  type Compression,
  compressionOf,
  iterateRecords,
  ProtocolError,
  readControlBatch,
  splitBatches,
} from "@vitrine/protocol";
import { AbortedFilter, ERROR_NAMES } from "./decode.ts";
import { fetchRows, type Outcome } from "./fetch-leader.ts";
import type { LogRecord } from "./log-record.ts";

export interface FetchedBatch extends BatchSlice {
  /** Always false with `uncommitted` isolation, for which brokers do not list aborted transactions. */
  readonly isAborted: boolean;
}

interface BatchFetch {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly offset: number;
  /** The first batch is returned even if it is larger. */
  readonly bytes: number;
  readonly isolation: "committed" | "uncommitted";
  readonly signal: AbortSignal;
}

export async function fetchBatches(
  engine: Engine,
  { topic, partition, offset, ...options }: BatchFetch,
): Promise<Outcome<{ readonly batches: readonly FetchedBatch[] }>> {
  const leader = topic.partitions[partition]?.leader ?? -1;
  if (leader === -1) return { ok: false, reason: "LEADER_NOT_AVAILABLE" };
  const topics = [{ topic, positions: new Map([[partition, { offset, epoch: -1 }]]) }];
  const outcome = await fetchRows(engine, { ...options, leader, waitMs: 0, topics });
  if (!outcome.ok) return outcome;
  const row = outcome.rows.get(partitionKey(topic.name, partition));
  if (row === undefined) return { ok: false, reason: "LEADER_NOT_AVAILABLE" };
  if (row.errorCode !== 0) return { ok: false, reason: errorFromCode(row.errorCode).name };
  const { batches, error } = splitBatches(row.records ?? new Uint8Array(0));
  if (error !== null && batches.length === 0) return { ok: false, reason: ERROR_NAMES[error.reason] };
  const filter = new AbortedFilter(row.abortedTransactions ?? []);
  return {
    ok: true,
    batches: batches.map((batch) => ({
      ...batch,
      isAborted: filter.hides(batch.meta, batch.bytes) && !batch.meta.isControl,
    })),
  };
}

/** What a record counts for at least, because the time to decode tiny records depends on their number. */
const RECORD_COST_BYTES = 32;

interface BatchContents {
  /** Null if the codec is unknown. */
  readonly compression: Compression | null;
  readonly marker: "commit" | "abort" | null;
  readonly isReadable: boolean;
}

/**
 * Decodes a batch one record at a time, so that the caller retains only those it needs. A marker has no records. A
 * batch that decompresses to more than `bytesMax` is not readable.
 */
export function visitBatch(
  { bytes, meta }: BatchSlice,
  visit: (record: LogRecord) => void,
  bytesMax?: number,
): BatchContents {
  const compression = compressionOf(meta.attributes);
  if (meta.recordCount * RECORD_COST_BYTES > (bytesMax ?? Infinity))
    return { compression, marker: null, isReadable: false };
  try {
    const type = meta.isControl ? readControlBatch(bytes)[0]?.type : undefined;
    if (!meta.isControl) for (const record of iterateRecords(bytes, bytesMax)) visit(record);
    return { compression, marker: type === "COMMIT" ? "commit" : type === "ABORT" ? "abort" : null, isReadable: true };
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return { compression, marker: null, isReadable: false };
  }
}
