/** Share groups under /groups: they are listed and described there, and everything else points to /queues. */
import { expectedProblem, type GroupDetail, httpProblem, throwProblem } from "@vitrine/api";
import { type Admin, fail, type GroupDescription, unknownGroup } from "@vitrine/kafka-client";
import { groupDetail } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";

/** How a coordinator rejects a request about a group of another type. */
const OTHER_TYPE_ERRORS: ReadonlySet<string | undefined> = new Set([
  "GROUP_ID_NOT_FOUND",
  "INCONSISTENT_GROUP_PROTOCOL",
]);

export async function describeAnyGroup(admin: Admin, group: string): Promise<GroupDescription> {
  return (await admin.findGroup(group)) ?? (await findShareGroup(admin, group)) ?? fail(unknownGroup(group));
}

export async function shareGroupDetail(admin: Admin, group: GroupDescription): Promise<GroupDetail> {
  const lags = (await admin.shareOffsets(group.group)).map(({ lag }) => lag);
  const lag = lags.includes(-1) ? null : lags.reduce((sum, one) => sum + one, 0);
  return { ...groupDetail(group), lag, queue: queuePath(group.group) };
}

/** An error handler that replaces errors caused by the `group` parameter being a share group. */
export async function explainShareGroups(error: Error, request: FastifyRequest): Promise<never> {
  const { group } = request.params as { readonly group?: string };
  if (group === undefined || !OTHER_TYPE_ERRORS.has(expectedProblem(error)?.kafka_error)) throw error;
  if ((await findShareGroup(request.admin, group)) === null) throw error;
  throwProblem(
    httpProblem(
      "share-group",
      `${group} is a share group, which has no committed offsets and no consumer group members`,
      { hint: `use GET ${queuePath(group)} for its lag, and POST ${queuePath(group)}/receive for its records` },
    ),
  );
}

/** Best effort, because the brokers may not support share groups. */
function findShareGroup(admin: Admin, group: string): Promise<GroupDescription | null> {
  return admin.findShareGroup(group).catch(() => null);
}

function queuePath(group: string): string {
  return `/queues/${encodeURIComponent(group)}`;
}
