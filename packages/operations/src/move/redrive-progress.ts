/**
 * A queue stores which dead letters it has redriven as the offsets of a consumer group (QD8). Their metadata has the
 * topic's id, the offset, and the distances between the edges of the later ranges that are handled. With the source's
 * id, the target would ignore the offset, and redrive every dead letter again.
 */
import type { GroupOffset } from "./cluster.ts";
import type { PartitionCopy } from "./copy-partition.ts";
import { translateSpans } from "./translate-offset.ts";

/** These offsets must outlast the dead letters. */
export const REDRIVE_RETENTION_MS = 100 * 365 * 24 * 3_600_000;

export const isRedriveGroup = (group: string) => group.endsWith(".redrive");

/** The metadata for the copy, in which the group has `offset`. */
export async function translateRedriveMetadata(copy: PartitionCopy, row: GroupOffset, offset: number): Promise<string> {
  const [topicId, from, ...distances] = row.metadata.split(" ");
  if (topicId !== copy.from.topicId) return row.metadata;
  const handled: [number, number][] = [];
  for (let at = 0; from === String(row.offset) && at + 1 < distances.length; at += 2) {
    const first = (handled.at(-1)?.[1] ?? row.offset) + Number(distances[at]);
    handled.push([first, first + Number(distances[at + 1])]);
  }
  const spans = (await translateSpans(copy, handled)).filter(([first]) => first > offset);
  const edges = spans.length === 0 ? [] : [offset, ...spans.flat()];
  return [copy.to.topicId, ...edges.map((edge, at) => edge - (edges[at - 1] ?? 0))].join(" ");
}
