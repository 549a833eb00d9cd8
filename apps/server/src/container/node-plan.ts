/** Reads the identity of a container's node, and its place in the controller quorum. No I/O. */
import { type Outcome, failure } from "../outcome.ts";
import { dataDirOf, type ImageSettings } from "./image-settings.ts";

export interface NodePlan {
  readonly dataDir: string;
  /** null: the data directory's ID, or a new one. */
  readonly clusterId: string | null;
  readonly nodeId: number | null;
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

const ONE_NODE = "the container runs one node that is both broker and controller";
const NODE_ID_MAX = 1_999_999_999;

export function planNode(settings: ImageSettings): Outcome<NodePlan> {
  const id = settings.get("node.id") ?? settings.get("broker.id");
  if (id !== undefined && !(/^\d+$/.test(id.value) && Number(id.value) <= NODE_ID_MAX))
    return failure(`${id.source} must be an integer from 0 to ${NODE_ID_MAX}, not ${id.value}.`);
  const nodeId = id === undefined ? null : Number(id.value);
  const problem = nodeProblem(settings, nodeId);
  if (problem !== null) return failure(problem);
  const clusterId = settings.get("cluster.id")?.value ?? null;
  return { ok: true, value: { dataDir: dataDirOf(settings), clusterId, nodeId } };
}

function nodeProblem(settings: ImageSettings, nodeId: number | null): string | null {
  const roles = settings.get("process.roles");
  if (roles !== undefined && listOf(roles.value).toSorted().join() !== "broker,controller")
    return `${roles.source} is ${roles.value}, but ${ONE_NODE}; set it to broker,controller.`;
  const brokerId = settings.get("broker.id");
  if (brokerId !== undefined && Number(brokerId.value) !== nodeId)
    return `${brokerId.source} is ${brokerId.value}, but the node ID is ${nodeId}; they must be equal.`;
  for (const quorum of [
    settings.get("controller.quorum.voters"),
    settings.get("controller.quorum.bootstrap.servers"),
  ]) {
    if (quorum !== undefined && listOf(quorum.value).length > 1)
      return `${quorum.source} lists several controllers, but ${ONE_NODE}; list only this node.`;
  }
  const voter = settings.get("controller.quorum.voters");
  if (voter !== undefined && !voter.value.startsWith(`${nodeId ?? 1}@`))
    return `${voter.source} is ${voter.value}, but ${ONE_NODE}; it must start with ${nodeId ?? 1}@.`;
  const dirs = settings.get("log.dirs") ?? settings.get("log.dir");
  if (dirs?.value.includes(",")) return `${dirs.source} lists several directories; Vitrine supports one.`;
  const clusterId = settings.get("cluster.id");
  if (clusterId !== undefined && !/^[\w-]{1,64}$/.test(clusterId.value))
    return `${clusterId.source} must be 1 to 64 letters, digits, hyphens or underscores, not ${clusterId.value}.`;
  return null;
}

const listOf = (text: string) => text.split(",").map((item) => item.trim());
