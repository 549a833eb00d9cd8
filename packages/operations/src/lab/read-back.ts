/**
 * Reads a lab topic from start to end like an ordinary consumer, and returns the records by producer and sequence
 * number.
 */
import type { Engine } from "@vitrine/kafka-client/engine";
import { fail, LATEST, openRecordTail } from "@vitrine/kafka-client";
import { ApiKey, newListOffsetsRequest } from "@vitrine/protocol";
import type { SequenceCounts } from "./ledger.ts";

/** The value of a lab record: its producer and sequence number. */
export interface LabValue {
  readonly client: string;
  readonly n: number;
}

const REQUEST_TIMEOUT_MS = 3_000;
const TEXT = new TextDecoder();

export type ReadBack = ReadonlyMap<string, SequenceCounts>;

export async function readBack(engine: Engine, topic: string, signal: AbortSignal): Promise<ReadBack> {
  const found = new Map<string, Map<number, number>>();
  const tail = await openRecordTail(
    { engine, closing: signal },
    { topic, start: { from: "earliest" }, isolation: "committed" },
  );
  try {
    for (;;) {
      const event = await tail.next(signal);
      if (event === null || event.type === "caught-up") return found;
      if (event.type === "error") fail(event.failure);
      if (event.type !== "records") continue;
      for (const { value } of event.records) {
        const { client, n } = JSON.parse(TEXT.decode(value ?? undefined)) as LabValue;
        const numbers = found.get(client) ?? new Map<number, number>();
        found.set(client, numbers.set(n, (numbers.get(n) ?? 0) + 1));
      }
    }
  } finally {
    tail.close();
  }
}

/** Whether the last stable offset of every partition has reached its log end offset (LB7). */
export async function isFullyReadable(engine: Engine, topic: string): Promise<boolean> {
  for (const { partition, leader } of engine.topic(topic)?.partitions ?? []) {
    const endOffsetFor = async (replicaId: number) => {
      const partitions = [{ partitionIndex: partition, currentLeaderEpoch: -1, timestamp: LATEST }];
      const request = newListOffsetsRequest({ replicaId, isolationLevel: 1, topics: [{ name: topic, partitions }] });
      const result = await engine.call(ApiKey.ListOffsets, request, {
        to: { node: leader },
        timeoutMs: REQUEST_TIMEOUT_MS,
      });
      const row = result.ok ? result.body.topics[0]?.partitions[0] : undefined;
      return row?.errorCode === 0 ? row.offset : null;
    };
    // Only a request with a replica id gets the log end offset.
    const logEndOffset = await endOffsetFor(leader);
    if (logEndOffset === null || logEndOffset !== (await endOffsetFor(-1))) return false;
  }
  return true;
}
