/** What the graph cannot show, and why (FW13). */
import type { FlowGap, FlowKind, PipelineList } from "@vitrine/api";
import { counted } from "@vitrine/core";
import type { FlowInput } from "./build-graph.ts";

const LISTS: Readonly<Record<PipelineList, readonly [FlowKind, string]>> = {
  connectors: ["connector", "Connectors"],
  queries: ["query", "SQL queries"],
  applications: ["streams", "Streams applications"],
  queues: ["queue", "Queues"],
};

export function gapsOf({
  coverage,
  seesCluster,
  silentBrokers,
  writers,
  pipeline,
  omittedProblems,
}: FlowInput): FlowGap[] {
  const gaps: FlowGap[] = [];
  const add = (kind: FlowKind, reason: FlowGap["reason"], message: string) => gaps.push({ kind, reason, message });
  if (coverage === "attached")
    add(
      "producer",
      "unsupported",
      "Producers are not shown: an attached cluster does not report who writes to a topic.",
    );
  else if (!seesCluster) add("producer", "forbidden", "Producers are not shown: they need DESCRIBE on the cluster.");
  else if (coverage === "broker")
    add("producer", "unsupported", "Only this broker's producers are shown; use the gateway to see all.");
  else
    for (const id of silentBrokers)
      add("producer", "unavailable", `Producers may be missing: broker ${id} is not reporting.`);
  if (coverage === "broker")
    add("group", "unsupported", "Only this broker's groups are shown; use the gateway to see all.");
  if (coverage === "attached")
    add("group", "unsupported", "Readers without a group are not shown: an attached cluster does not report them.");
  const crowded = new Set(writers.filter((writer) => writer.client_id === null).map(({ topic }) => topic)).size;
  if (seesCluster && crowded > 0)
    add(
      "producer",
      "limit",
      `Producers beyond the tracking limit are summed as (other) on ${counted(crowded, "topic")}.`,
    );
  if (!seesCluster) {
    add("connector", "forbidden", "Connectors are not shown: they need DESCRIBE on the cluster.");
    add("subscribers", "forbidden", "Subscribers are not shown: they need DESCRIBE on the cluster.");
  }
  for (const { list, reason } of pipeline.gaps) {
    const [kind, label] = LISTS[list];
    add(kind, "unavailable", `${label} may be missing: ${reason.replace(/\.$/, "")}.`);
  }
  if (omittedProblems > 0)
    add("topic", "limit", `Some nodes may be unmarked: the problem list omits ${counted(omittedProblems, "problem")}.`);
  return gaps;
}
