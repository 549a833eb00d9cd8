/** Decides whether a queue is done (GR8). */
import type { QueuePartition } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { AcknowledgedEnds } from "./acknowledged-ends.ts";
import { nameOf } from "./fetch-positions.ts";

/**
 * Empty if every job has an outcome. The log ends are read after the partitions were described, because a worker can
 * add a job to one partition and then accept its own in another, between the responses of their leaders.
 */
export async function whyNotDone(
  engine: Engine,
  partitions: readonly QueuePartition[],
  named?: readonly string[],
): Promise<string[]> {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  const topics = named ?? [...byTopic.keys()];
  if (topics.length === 0) return ["it has no topic"];
  const reasons = topics.map(async (name) => {
    const [topic, rows] = [engine.topic(name), byTopic.get(name)];
    if (!topic || !rows) return [`it does not read ${name}`];
    const ends = await new AcknowledgedEnds().of(engine, topic);
    return rows.filter((row) => (row.start_offset ?? 0) < ends[row.partition]!).map(whyOpen);
  });
  return (await Promise.all(reasons)).flat();
}

function whyOpen(row: QueuePartition): string {
  const { waiting, in_flight: inFlight, delayed, lag, last_error: error } = row;
  if (lag === null) return `the progress in ${nameOf(row)} is not known`;
  if (lag === 0) return `${nameOf(row)} has records that are not yet committed or replicated`;
  const counts = waiting === null ? `${lag} open` : `${waiting} waiting, ${inFlight} in flight and ${delayed} delayed`;
  return `${nameOf(row)} has ${counts}${error ? ` (last error: ${error.reason})` : ""}`;
}
