/**
 * Reads a lab topic from start to end like an ordinary consumer, and returns the records by producer and sequence
 * number.
 */
import type { Engine } from "@vitrine/kafka-client/engine";
import { fail, KafkaError, logEndOffsets, openRecordTail, startPositions } from "@vitrine/kafka-client";
import type { SequenceCounts } from "./ledger.ts";

/** The value of a lab record: its producer and sequence number. */
export interface LabValue {
  readonly client: string;
  readonly n: number;
}

const REQUEST_TIMEOUT_MS = 3_000;
const TEXT = new TextDecoder();

export type ReadBack = ReadonlyMap<string, SequenceCounts>;

export async function readBack(
  engine: Engine,
  topic: string,
  isolation: "committed" | "uncommitted",
  signal: AbortSignal,
): Promise<ReadBack> {
  const found = new Map<string, Map<number, number>>();
  const tail = await openRecordTail({ engine, closing: signal }, { topic, start: { from: "earliest" }, isolation });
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
export async function isFullyReadable(engine: Engine, name: string): Promise<boolean> {
  const topic = engine.topic(name);
  if (topic === undefined) return true;
  const partitions = topic.partitions.map(({ partition }) => partition);
  const query = { topic, partitions, deadline: performance.now() + REQUEST_TIMEOUT_MS };
  try {
    const logEnds = await logEndOffsets(engine, query);
    const stable = await startPositions(engine, { ...query, start: { from: "latest" }, isolation: "committed" });
    return partitions.every((partition) => stable.get(partition)!.offset === logEnds.get(partition));
  } catch (error) {
    if (error instanceof KafkaError) return false;
    throw error;
  }
}
