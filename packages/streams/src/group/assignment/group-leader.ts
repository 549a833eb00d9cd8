/**
 * The group leader's work: turns the members' subscriptions into the task assignor's input, and back (SG20 to SG22).
 */
import { type CustomAssignment, type CustomMember, partitionId } from "@vitrine/kafka-client/group-member";
import { type AssignableTask, type AssignorSettings, assignTasks } from "./task-assignor.ts";
import { changelogsOf, type TaskLayout, type TaskSpec } from "./task-layout.ts";
import { readSubscriptionData, type SubscriptionData, writeUserData } from "./user-data.ts";

export interface GroupAssignment {
  readonly assignments: Map<string, CustomAssignment>;
  /** One message for each member that was rejected. */
  readonly warnings: string[];
}

export function sourcePartitionCount({ tasks }: TaskLayout): number {
  return tasks.values().reduce((sum, { inputs }) => sum + inputs.length, 0);
}

export function assignGroup(
  members: readonly CustomMember[],
  layout: TaskLayout,
  topologyId: string,
  settings: AssignorSettings,
): GroupAssignment {
  const assignments = new Map<string, CustomAssignment>();
  const warnings: string[] = [];
  const accepted: (SubscriptionData & { readonly memberId: string })[] = [];
  for (const { memberId, userData } of members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1))) {
    const data = readSubscriptionData(userData);
    if (typeof data !== "string" && data.topologyId === topologyId) {
      accepted.push({ ...data, memberId });
      continue;
    }
    const error =
      typeof data === "string"
        ? data
        : "its topology has other sub-topologies, source topics or stores than the group leader's; " +
          "stop all instances before deploying such a change, or use a new application id";
    assignments.set(memberId, { partitions: [], userData: writeUserData({ memberId, error }) });
    warnings.push(`group member ${memberId} gets no tasks: ${error}`);
  }
  if (accepted.length === 0) return { assignments, warnings };

  const acceptedIds = new Set(accepted.map(({ memberId }) => memberId));
  const claims = members.map((member) => ({ ...member, ids: new Set(member.owned.map(partitionId)) }));
  const tasks = Array.from(layout.tasks.values(), (task) => assignableTask(task, claims, acceptedIds));
  const candidates = accepted.map(({ memberId, promised, positions }) => ({
    id: memberId,
    promised: new Set(promised),
    positions: new Map(positions.map(([id, offsetSum, lag]) => [id, { offsetSum, lag }])),
  }));
  const assigned = assignTasks(tasks, candidates, settings);
  const instances = accepted.map(({ memberId, processId, endpoint }) => {
    const { active, standby } = assigned.get(memberId)!;
    return { processId, endpoint, activeTasks: active, standbyTasks: standby };
  });
  const isPartial = instances.flatMap(({ activeTasks }) => activeTasks).length < tasks.length;
  const shared = { topologyId, partitionCount: sourcePartitionCount(layout), isPartial, instances };
  for (const [index, { memberId }] of accepted.entries()) {
    const { active, warmup, promised } = assigned.get(memberId)!;
    assignments.set(memberId, {
      partitions: active.flatMap((id) => layout.tasks.get(id)!.inputs),
      userData: writeUserData({ ...shared, memberId, index, warmup, promised }),
    });
  }
  return { assignments, warnings };
}

/** SG22. A claim from an earlier generation than another is void: its member has lost the partitions (GM17). */
function assignableTask(
  { id, subtopology, inputs }: TaskSpec,
  members: readonly (CustomMember & { readonly ids: ReadonlySet<string> })[],
  acceptedIds: ReadonlySet<string>,
): AssignableTask {
  const inputIds = inputs.map(partitionId);
  const claiming = members.filter(({ ids }) => inputIds.some((input) => ids.has(input)));
  const newest = Math.max(...claiming.map(({ generation }) => generation));
  const [first, ...others] = claiming.filter(({ generation }) => generation === newest);
  const isOwner =
    first !== undefined &&
    others.length === 0 &&
    acceptedIds.has(first.memberId) &&
    inputIds.every((input) => first.ids.has(input));
  return {
    id,
    subtopologyId: subtopology.id,
    hasChangelog: changelogsOf(subtopology).length > 0,
    owner: isOwner ? first.memberId : null,
    claimants: first === undefined ? [] : [first, ...others].map(({ memberId }) => memberId),
  };
}
