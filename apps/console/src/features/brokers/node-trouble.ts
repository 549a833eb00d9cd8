import { type HealthLevel, type NodeFields, nodeColumns, type ProblemList } from "@vitrine/api";
import { useMemo } from "react";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useProblemList, useRows } from "../../live/selectors.ts";
import { problemsByName } from "../problems/health-summary.ts";

export interface NodeTrouble {
  readonly level: HealthLevel | "unknown";
  /** A sentence that names the node, such as "Broker 2 is down". */
  readonly title: string;
}

export const nodeName = ({ id, roles }: Pick<NodeFields, "id" | "roles">): string =>
  `${roles.includes("broker") ? "Broker" : "Controller"} ${id}`;

/** What is wrong with each node that is in trouble, by node id in ascending order. */
export function useNodeTroubles(): ReadonlyMap<number, NodeTrouble> {
  const rows = useRows("cluster");
  const causes = useClusterInfo()?.verdict.causes;
  const list = useProblemList();
  const isLive = usePointInTime() === null;
  return useMemo(() => {
    const nodes = rows.map((row) => nodeColumns.fields(row));
    return nodeTroubles(nodes, isLive ? list : null, causes ?? []);
  }, [rows, list, isLive, causes]);
}

/**
 * A node's state comes first, because it is known at once and in the past, and explains the node's problems. A node
 * that is online can still have a problem, such as a full disk, or be catching up after a restart. Under-replicated
 * partitions are no trouble of the brokers that still hold them.
 */
export function nodeTroubles(
  nodes: readonly Pick<NodeFields, "id" | "roles" | "state">[],
  list: ProblemList | null,
  causes: readonly { readonly kind: string; readonly text: string; readonly link: string }[],
): ReadonlyMap<number, NodeTrouble> {
  const problems = new Map([...problemsByName(list, "controller"), ...problemsByName(list, "broker")]);
  const troubles = new Map<number, NodeTrouble>();
  for (const node of nodes.toSorted((a, b) => a.id - b.id)) {
    const [problem] = problems.get(String(node.id)) ?? [];
    const catchingUp = causes.find(({ kind, link }) => kind === "catching-up" && link === `/brokers/${node.id}`);
    if (node.state !== "online")
      troubles.set(node.id, { level: problem?.severity ?? "warning", title: `${nodeName(node)} is ${node.state}` });
    else if (problem !== undefined) troubles.set(node.id, { level: problem.severity, title: problem.title });
    else if (catchingUp !== undefined) troubles.set(node.id, { level: "warning", title: catchingUp.text });
  }
  return troubles;
}
