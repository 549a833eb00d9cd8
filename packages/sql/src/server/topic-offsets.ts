import { startPositions } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { StatementContext } from "./statement-context.ts";

/** An offline partition must not delay a statement for long. */
const LOOKUP_TIMEOUT_MS = 3_000;

/** The first and the next offset of each partition. */
export async function offsetRangesOf(topic: TopicInfo, { admin: { engine } }: Pick<StatementContext, "admin">) {
  const partitions = topic.partitions.map(({ partition }) => partition);
  const deadline = performance.now() + LOOKUP_TIMEOUT_MS;
  const positionsAt = (from: "earliest" | "latest") =>
    startPositions(engine, { topic, partitions, start: { from }, isolation: "uncommitted", deadline });
  const [starts, ends] = await Promise.all([positionsAt("earliest"), positionsAt("latest")]);
  return partitions.map((partition) => ({ start: starts.get(partition)!.offset, end: ends.get(partition)!.offset }));
}
