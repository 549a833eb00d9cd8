/**
 * Converts producer state to and from rows. Lists of numbers are stored as JSON, so that each producer takes one write.
 */
import { Offset } from "@vitrine/core";
import type { ProducerBatch, ProducerEntry, ProducerMarker } from "@vitrine/storage/log";
import type { ProducerRow, Statements } from "../files/statements.ts";

export function saveProducer({ saveProducer: save }: Statements, partitionId: number, entry: ProducerEntry): void {
  const { producerId, producerEpoch, lastSeenMs, transactionFirstOffset } = entry;
  const markers = entry.markers.length === 0 ? null : markersText(entry.markers);
  const batches = batchesText(entry.batches);
  save.run(partitionId, producerId, producerEpoch, lastSeenMs, batches, transactionFirstOffset, markers);
}

export function producerOf(row: ProducerRow): ProducerEntry {
  const markers = rowsIn(row.markers ?? "[]").map(markerOf);
  return {
    producerId: row.producer_id,
    producerEpoch: row.producer_epoch,
    lastSeenMs: row.last_seen_ms,
    batches: rowsIn(row.batches).map(batchOf),
    markers,
    transactionFirstOffset:
      typeof row.transaction_first_offset === "number" ? Offset(row.transaction_first_offset) : null,
    coordinatorEpoch: markers.at(-1)?.coordinatorEpoch ?? -1,
  };
}

function batchesText(batches: readonly ProducerBatch[]): string {
  return JSON.stringify(
    batches.map((batch) => [
      batch.producerEpoch,
      batch.baseSequence,
      batch.lastSequence,
      batch.baseOffset,
      batch.lastOffset,
      batch.timestampMs,
    ]),
  );
}

function batchOf(numbers: readonly number[]): ProducerBatch {
  const [producerEpoch = 0, baseSequence = 0, lastSequence = 0, baseOffset = 0, lastOffset = 0, timestampMs = -1] =
    numbers;
  return {
    producerEpoch,
    baseSequence,
    lastSequence,
    timestampMs,
    baseOffset: Offset(baseOffset),
    lastOffset: Offset(lastOffset),
  };
}

function markersText(markers: readonly ProducerMarker[]): string {
  return JSON.stringify(
    markers.map((marker) => [
      marker.offset,
      marker.producerEpoch,
      marker.coordinatorEpoch,
      marker.timestampMs,
      marker.transactionFirstOffset ?? -1,
    ]),
  );
}

function markerOf(numbers: readonly number[]): ProducerMarker {
  const [offset = 0, producerEpoch = 0, coordinatorEpoch = -1, timestampMs = -1, firstOffset = -1] = numbers;
  const transactionFirstOffset = firstOffset < 0 ? null : Offset(firstOffset);
  return { offset: Offset(offset), producerEpoch, coordinatorEpoch, timestampMs, transactionFirstOffset };
}

function rowsIn(text: string): number[][] {
  const rows: unknown = JSON.parse(text);
  return (Array.isArray(rows) ? rows : []).map((row) => (Array.isArray(row) ? row.map(Number) : []));
}
