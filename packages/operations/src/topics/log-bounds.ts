/** Fetches the log start offsets and high watermarks of partitions. */
import type { Ends } from "@vitrine/core";
import type { CallFailure, TopicInfo } from "@vitrine/kafka-client/engine";
import { type Admin, EARLIEST, LATEST } from "@vitrine/kafka-client";

/** Offsets by partition. A partition whose leader does not respond in time is missing. */
export async function knownOffsets(
  admin: Admin,
  topic: TopicInfo,
  query: { readonly partitions: readonly number[]; readonly timestamp: number; readonly timeoutMs: number },
): Promise<ReadonlyMap<number, number>> {
  const listed = await admin.listOffsets(topic, { ...query, isolation: "uncommitted" });
  return new Map(
    [...listed].flatMap(([partition, { error, offset }]) => (error === "NONE" ? [[partition, offset]] : [])),
  );
}

/** Partitions in one ListOffsets request. A broker handles a request in one turn, during which writes wait. */
export const PARTITIONS_PER_REQUEST = 250;

/** Queries the leaders in parallel, each in successive requests, until one of them gets no response. */
export async function logBounds(
  admin: Admin,
  topic: TopicInfo,
  partitions: readonly number[],
  timeoutMs: number,
): Promise<Map<number, Ends>> {
  const bounds = new Map<number, Ends>(partitions.map((at) => [at, { logStart: null, end: null }]));
  const queryLeader = async (led: readonly number[]) => {
    for (let from = 0; from < led.length; from += PARTITIONS_PER_REQUEST) {
      const query = { partitions: led.slice(from, from + PARTITIONS_PER_REQUEST), timeoutMs };
      const [starts, ends] = await Promise.all([
        admin.listOffsets(topic, { ...query, timestamp: EARLIEST, isolation: "uncommitted" }),
        admin.listOffsets(topic, { ...query, timestamp: LATEST, isolation: "uncommitted" }),
      ]);
      for (const at of query.partitions)
        bounds.set(at, { logStart: offsetOf(starts.get(at)), end: offsetOf(ends.get(at)) });
      if ([...starts.values(), ...ends.values()].some(({ error }) => CALL_FAILURES.has(error))) return;
    }
  };
  await Promise.all(
    Map.groupBy(partitions, (at) => topic.partitions[at]?.leader)
      .values()
      .map(queryLeader),
  );
  return bounds;
}

const CALL_FAILURES: ReadonlySet<string> = new Set<CallFailure>(["refused", "disconnected", "timeout", "not-sent"]);

function offsetOf(listed: { readonly error: string; readonly offset: number } | undefined): number | null {
  return listed?.error === "NONE" ? listed.offset : null;
}
