import { type AffectedReaders, type ConfigLoss, flowNodeId } from "@vitrine/api";
import { compareText, counted } from "@vitrine/core";
import { buildGraph, findNode, type FlowInput } from "./build-graph.ts";
import { gapsOf } from "./gaps.ts";

/** The readers of a topic, and the most unread records that each would lose to a config change (FW14). */
export function affectedReaders(input: FlowInput, topic: string, { loss, compactable }: ConfigLoss): AffectedReaders {
  const graph = buildGraph(input, { internal: true, readers: true });
  /** Each reader's next offset in a partition. */
  const positions = new Map<string | undefined, (partition: number) => number | null | undefined>();
  for (const { id, reads, isStale } of input.groups) {
    const commits = reads.find((read) => read.topic === topic)?.commits;
    if (commits !== undefined && !isStale)
      positions.set(findNode(graph, flowNodeId("group", id))?.id, (partition) => commits.get(partition)?.offset ?? 0);
  }
  for (const { detail, isStale } of input.pipeline.queues) {
    const starts = new Map(
      detail.partitions.filter((at) => at.topic === topic).map((at) => [at.partition, at.start_offset]),
    );
    if (!isStale) positions.set(flowNodeId("queue", detail.queue), (partition) => starts.get(partition));
  }
  const ranges = loss.partitions
    .map(({ partition, log_start: start, would_start: end }) => ({ partition, start, end }))
    .concat(compactable);
  const lostBy = (id: string) => {
    if (loss.unavailable.length > 0) return null;
    let lost = 0;
    for (const { partition, start, end } of ranges) {
      const position = positions.get(id)?.(partition) ?? null;
      if (position === null) return null;
      lost += Math.max(0, end - Math.max(position, start));
    }
    return lost;
  };
  const topicId = flowNodeId("topic", topic);
  // An application restores from its changelog without a group.
  const ids = graph.edges
    .filter(({ from }) => from === topicId)
    .map(({ to }) => to)
    .concat(graph.owners.get(topicId) ?? []);
  const nodes = [...new Set(ids)].toSorted(compareText).map((id) => graph.nodes.get(id)!);
  const readers = nodes
    .filter(({ kind }) => kind !== "reader")
    .map(({ id, kind, name }) => ({ kind, name, lost_records: lostBy(id) }))
    .toSorted((a, b) => (b.lost_records ?? 0) - (a.lost_records ?? 0));
  const missing = gapsOf(input).filter(({ kind }) => kind !== "producer" && kind !== "topic");
  const groupless = nodes.filter(({ kind }) => kind === "reader").length;
  const message = `The topic also has ${counted(groupless, "reader")} without a group, whose loss is unknown.`;
  return {
    readers,
    missing: groupless > 0 ? [...missing, { kind: "group", reason: "unsupported", message }] : missing,
  };
}
