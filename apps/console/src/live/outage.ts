/** The one judge of an outage. The banner, the pages and the guards of actions all use it, so they cannot disagree. */
import { type ClusterInfo, isUnavailable, nodeColumns, type NodeFields, type NodeState } from "@vitrine/api";
import { upperFirst } from "@vitrine/core";
import { useMemo } from "react";
import { useStore } from "zustand";
import { useClusterInfo, useRows } from "./selectors.ts";
import { liveStore } from "./store.ts";

export interface Outage {
  /** no-quorum: nothing can be elected or changed. injected: by a fault rule. partitions: some cannot be written. */
  readonly kind: "no-quorum" | "injected" | "partitions";
  /** What clients can no longer do. Like the next two, it consists of whole sentences. */
  readonly effect: string;
  readonly cause: string;
  readonly fix: string;
}

type Node = Pick<NodeFields, "id" | "roles" | "state">;

/** Null while clients can read and write every partition, and the metadata can change. */
export function judgeOutage(info: ClusterInfo | null, allNodes: readonly Node[]): Outage | null {
  if (info === null || info.health_unknown) return null;
  const nodes = allNodes.filter(({ state }) => state !== "online").toSorted((a, b) => a.id - b.id);
  if (isQuorumLost(info)) return lostQuorum(info, nodes);
  const injected = info.verdict.causes.find(({ kind }) => kind === "outage");
  if (injected !== undefined)
    return {
      kind: "injected",
      effect: `${upperFirst(injected.text.replace("Injected outage: ", ""))}.`,
      cause: "A fault rule injects this outage, which does not apply to the console.",
      fix: "End the rule, or wait until it expires.",
    };
  return failingPartitions(info, nodes.filter(isBroker));
}

function isQuorumLost(info: Partial<ClusterInfo> | null | undefined): boolean {
  return info?.quorum?.has === false && !info.health_unknown;
}

function lostQuorum({ quorum, counts }: ClusterInfo, nodes: readonly Node[]): Outage {
  // A fenced broker still votes.
  const voters = nodes.filter(({ id, state }) => quorum.voters.includes(id) && state !== "fenced");
  const brokers = nodes.filter((node) => isBroker(node) && (isUnavailable(node.state) || node.state === "isolated"));
  // Only the controller removes a failed broker from an ISR, so the leaders keep waiting for it.
  const effect =
    brokers.length === 0
      ? "Leaders cannot be elected, and topics and settings cannot change. Reads and writes continue."
      : brokers.length === counts.brokers
        ? "All reads and writes fail."
        : `Writes with acks=all fail on every partition that has ${namesOf(brokers, "or")} in its ISR. ` +
          "Leaders cannot be elected, and topics and settings cannot change.";
  return {
    kind: "no-quorum",
    effect,
    cause: `The controller quorum is lost${voters.length === 0 ? "" : `, because ${statesOf(voters)}`}.`,
    fix: recoveryOf(voters) ?? "Check that a majority of the controllers runs, and that they can reach each other.",
  };
}

function failingPartitions({ counts }: ClusterInfo, brokers: readonly Node[]): Outage | null {
  const effects = [
    ...(counts.offline > 0 ? ["Reads and writes fail on the partitions without a leader."] : []),
    ...(counts.below_min_isr > 0 ? ["Writes with acks=all are rejected on the partitions under min ISR."] : []),
  ];
  if (effects.length === 0) return null;
  return {
    kind: "partitions",
    effect: effects.join(" "),
    cause: brokers.length === 0 ? "Too few of their replicas are in sync." : `${upperFirst(statesOf(brokers))}.`,
    fix: recoveryOf(brokers) ?? "Follow the next step of the problem on the Overview.",
  };
}

const isBroker = ({ roles }: Node) => roles.includes("broker");

const RECOVERY_VERBS: Readonly<Record<NodeState, string>> = {
  down: "start",
  stopped: "start",
  stopping: "start",
  frozen: "unfreeze",
  isolated: "reconnect",
  starting: "wait for",
  fenced: "check",
  online: "check",
};

/** "Start broker 2 and unfreeze broker 3." */
function recoveryOf(nodes: readonly Node[]): string | null {
  const byVerb = Map.groupBy(nodes, ({ state }) => RECOVERY_VERBS[state]);
  const steps = Array.from(byVerb, ([verb, some]) => `${verb} ${namesOf(some, "and")}`);
  return steps.length === 0 ? null : `${upperFirst(listOf(steps, "and"))}.`;
}

/** "brokers 2 and 3 are down" */
function statesOf(nodes: readonly Node[]): string {
  const byState = Map.groupBy(nodes, ({ state }) => state);
  return listOf(
    Array.from(byState, ([state, some]) => `${namesOf(some, "and")} ${some.length === 1 ? "is" : "are"} ${state}`),
    "and",
  );
}

const NAMED_MAX = 5;

/** "brokers 2 and 3", or "broker 2 or 3". */
function namesOf(nodes: readonly Node[], word: "and" | "or"): string {
  const noun = nodes.every(isBroker) ? "broker" : nodes.some(isBroker) ? "node" : "controller";
  const ids = nodes.slice(0, NAMED_MAX).map(({ id }) => String(id));
  if (nodes.length > NAMED_MAX) ids.push(`${nodes.length - NAMED_MAX} more`);
  return `${noun}${ids.length > 1 && word === "and" ? "s" : ""} ${listOf(ids, word)}`;
}

function listOf(items: readonly string[], word: "and" | "or"): string {
  return items.length === 1 ? items[0]! : `${items.slice(0, -1).join(", ")} ${word} ${items.at(-1)}`;
}

export function useOutage(): Outage | null {
  const info = useClusterInfo();
  const rows = useRows("cluster");
  return useMemo(
    () =>
      judgeOutage(
        info,
        rows.map((row) => nodeColumns.fields(row)),
      ),
    [info, rows],
  );
}

/** The `disabledReason` of an action that changes metadata, leaders or a service; null while there is a quorum. */
export function useQuorumReason(): string | null {
  // Not `useOutage`, which would render every guarded button with each figure of a node.
  const isLost = useStore(liveStore, ({ views }) => isQuorumLost(views.get("cluster")?.info as ClusterInfo | null));
  return isLost ? "No controller quorum: this is unavailable until a majority is back." : null;
}
