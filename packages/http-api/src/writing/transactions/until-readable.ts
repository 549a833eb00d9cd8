/**
 * Waits until the last stable offset has passed a transaction's records, so that a client can read the offsets in the
 * response immediately.
 */
import type { RunTransactionReply } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, LATEST, pollUntil } from "@vitrine/kafka-client";

/** Another producer's open transaction may hold back the last stable offset for much longer than this. */
const READABLE_MS = 2_000;
const LIST_MS = 1_000;

export async function untilReadable(engine: Engine, ranges: readonly WrittenRange[]): Promise<void> {
  let open = ranges;
  const check = async () => {
    const topics = [...Map.groupBy(open, (range) => range.topic)];
    open = (await Promise.all(topics.map(([topic, of]) => unreadable(engine, topic, of)))).flat();
    return open.length === 0 ? true : null;
  };
  await pollUntil(check, { timeoutMs: READABLE_MS, wakeOn: engine });
}

async function unreadable(
  engine: Engine,
  name: string,
  ranges: readonly WrittenRange[],
): Promise<readonly WrittenRange[]> {
  const topic = engine.topic(name);
  if (!topic) return [];
  const partitions = [...new Set(ranges.map(({ partition }) => partition))];
  const ends = await new Admin(engine).listOffsets(topic, {
    partitions,
    timestamp: LATEST,
    isolation: "committed",
    timeoutMs: LIST_MS,
  });
  return ranges.filter(({ partition, last_offset: last }) => {
    const end = ends.get(partition);
    return end?.error !== "NONE" || end.offset <= last;
  });
}

/** The offsets of written records. */
export type WrittenRange = RunTransactionReply["records"][number];
