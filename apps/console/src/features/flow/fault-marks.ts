/** The problem list has one entry for all fault rules, without their selectors. This marks what each affects. */
import type { Fault, FlowGraph, FlowNode } from "@vitrine/api";

const ID_PREFIX = "fault-rule:";

export const isFaultMark = ({ id }: FlowNode["problems"][number]): boolean => id.startsWith(ID_PREFIX);

export function withFaultMarks(graph: FlowGraph, faults: readonly Fault[]): FlowGraph {
  const active = faults.filter(({ state, rule }) => state === "active" && rule.count_only !== true);
  if (active.length === 0) return graph;
  const nodes = graph.nodes.map((node): FlowNode => {
    const marks = active
      .filter((fault) => affects(fault, node))
      .map(({ id, description }) => ({ id: ID_PREFIX + id, title: `Fault rule ${id}: ${description}` }));
    if (marks.length === 0) return node;
    return {
      ...node,
      status: node.status === "critical" ? "critical" : "warning",
      problems: [...node.problems, ...marks],
    };
  });
  return { ...graph, nodes };
}

/** A rule affects what it names and what it has recently hit. One that names nothing affects every topic. */
function affects({ rule, last_hits: hits }: Fault, { kind, name, client_id: clientId }: FlowNode): boolean {
  const named = [rule, ...hits];
  if (kind === "topic") {
    const namesNothing = (rule.topic ?? rule.group ?? rule.client_id ?? rule.transactional_id) === undefined;
    return namesNothing || named.some(({ topic }) => topic === name);
  }
  if (clientId !== undefined) return named.some((one) => one.client_id === clientId);
  const group = kind === "connector" ? `connect-${name}` : name;
  return kind !== "subscribers" && kind !== "producer" && named.some((one) => one.group === group);
}
