/** Rejects a backup that lacks committed data because a node's directory is missing or damaged (BK15). */
import { partitionKey } from "@vitrine/core";
import { rebuildImage } from "@vitrine/metadata";
import type { NodeLocation, StoppedNode } from "../quorum/plans.ts";
import { readNode } from "../quorum/steps.ts";
import { partitionList } from "./partition-list.ts";

/** `intact`: the other nodes' directories in the backup, which this opens. `defects` describe what is wrong. */
export async function checkComplete(
  intact: readonly NodeLocation[],
  voters: readonly number[],
  defects: readonly string[],
): Promise<void> {
  const fail = (reason: string) =>
    new Error(`${[...defects, reason].join("; ")}. Start the cluster, so that it repairs what it can, and retry`);
  if (intact.filter(({ id }) => voters.includes(id)).length * 2 <= voters.length)
    throw fail("without a majority of the voters, the metadata may be incomplete");
  const nodes = new Map<number, StoppedNode>();
  for (const node of intact) nodes.set(node.id, await readNode(node, true));
  const [image] = nodes
    .values()
    .flatMap(({ metadata }) => (metadata === null ? [] : [metadata.image]))
    .toArray()
    .toSorted((a, b) => b.epoch - a.epoch || b.offset - a.offset);
  if (image === undefined) throw fail("no other node has the metadata");
  const { losses } = rebuildImage(image, (id, ...of) => nodes.get(id)?.logs.get(partitionKey(...of)) ?? null);
  const names = losses.map(({ topic, partition }) => `${topic}-${partition}`);
  if (names.length > 0) throw fail(`no other in-sync replica has ${partitionList(names)}, so records would be missing`);
}
