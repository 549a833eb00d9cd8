/** Reads the identity of a container's node, and its place in the controller quorum. No I/O. */
import type { PeerEndpoint } from "@vitrine/broker";
import type { NodeKind } from "../layout/layout.ts";
import { parseVoters } from "../node/config.ts";
import { itemsOf } from "../node/security/protocols.ts";
import { type Outcome, failure } from "../outcome.ts";
import { dataDirOf, type ImageSettings } from "./image-settings.ts";

export interface NodePlan {
  readonly dataDir: string;
  /** null: the data directory's ID, or a new one. */
  readonly clusterId: string | null;
  readonly nodeId: number | null;
  /** Absent if the settings give no voter's address. */
  readonly quorum?: QuorumPlan;
}

export interface QuorumPlan {
  readonly nodeId: number;
  readonly roles: readonly NodeKind[];
  readonly voters: readonly PeerEndpoint[];
}

/** Settings that describe the node. They are checked here and applied through the data directory. */
export const NODE_SETTINGS: ReadonlySet<string> = new Set([
  "cluster.id",
  "node.id",
  "broker.id",
  "process.roles",
  "controller.quorum.voters",
  "log.dirs",
  "log.dir",
]);

const NODE_ID_MAX = 1_999_999_999;
const ROLES = ["broker", "controller"] as const;
const VOTERS_EXAMPLE = "1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093";
const SET_VOTERS = `set KAFKA_CONTROLLER_QUORUM_VOTERS in every container, for example to ${VOTERS_EXAMPLE}`;

export function planNode(settings: ImageSettings): Outcome<NodePlan> {
  const id = settings.get("node.id") ?? settings.get("broker.id");
  if (id !== undefined && !(/^\d+$/.test(id.value) && Number(id.value) <= NODE_ID_MAX))
    return failure(`${id.source} must be an integer from 0 to ${NODE_ID_MAX}, not ${id.value}.`);
  const nodeId = id === undefined ? null : Number(id.value);
  const problem = nodeProblem(settings, nodeId);
  if (problem !== null) return failure(problem);
  const quorum = planQuorum(settings, nodeId);
  if (!quorum.ok) return quorum;
  const node = { dataDir: dataDirOf(settings), clusterId: settings.get("cluster.id")?.value ?? null, nodeId };
  return { ok: true, value: { ...node, ...(quorum.value && { quorum: quorum.value }) } };
}

function nodeProblem(settings: ImageSettings, nodeId: number | null): string | null {
  const brokerId = settings.get("broker.id");
  if (brokerId !== undefined && Number(brokerId.value) !== nodeId)
    return `${brokerId.source} is ${brokerId.value}, but the node ID is ${nodeId}; they must be equal.`;
  const dirs = settings.get("log.dirs") ?? settings.get("log.dir");
  if (dirs?.value.includes(",")) return `${dirs.source} lists several directories; Vitrine supports one.`;
  const clusterId = settings.get("cluster.id");
  if (clusterId !== undefined && !/^[\w-]{1,64}$/.test(clusterId.value))
    return `${clusterId.source} must be 1 to 64 letters, digits, hyphens or underscores, not ${clusterId.value}.`;
  return null;
}

function planQuorum(settings: ImageSettings, givenId: number | null): Outcome<QuorumPlan | null> {
  const given = settings.get("process.roles") ?? { value: ROLES.join(), source: "KAFKA_PROCESS_ROLES" };
  const roles = ROLES.filter((role) => itemsOf(given.value).includes(role));
  if (roles.length === 0 || roles.length !== itemsOf(given.value).length)
    return failure(`${given.source} must be broker, controller or broker,controller, not ${given.value}.`);
  const listed = settings.get("controller.quorum.voters");
  const entries = itemsOf(listed?.value);
  const dynamic = settings.get("controller.quorum.bootstrap.servers");
  if (dynamic !== undefined && itemsOf(dynamic.value).length > 1 && entries.length < 2)
    return failure(`${dynamic.source} lists several controllers, but Vitrine has no dynamic quorum; ${SET_VOTERS}.`);
  if (listed === undefined) {
    if (roles.length === 2) return { ok: true, value: null };
    return failure(`${given.source} is ${given.value}, but no voters are listed; ${SET_VOTERS}.`);
  }
  const nodeId = givenId ?? 1;
  const voters = parseVoters(entries.join());
  if (roles.length === 2 && entries.length === 1) {
    if (!listed.value.startsWith(`${nodeId}@`))
      return failure(
        `${listed.source} is ${listed.value}, but this node is a controller; it must start with ${nodeId}@.`,
      );
    // A single container does not use the address, so any is accepted.
    return { ok: true, value: voters && { nodeId, roles, voters } };
  }
  if (voters === null)
    return failure(`${listed.source} must look like ${VOTERS_EXAMPLE}, with different IDs, not ${listed.value}.`);
  if (givenId === null) return failure("KAFKA_NODE_ID is missing; give each container of the cluster a different one.");
  const isVoter = voters.some((voter) => voter.nodeId === nodeId);
  if (isVoter === roles.includes("controller")) return { ok: true, value: { nodeId, roles, voters } };
  return failure(
    `${given.source} is ${given.value}, but ${listed.source} ${isVoter ? "lists" : "does not list"} node ${nodeId}; ` +
      "list exactly the nodes that have the controller role.",
  );
}
