/** Members with different subscriptions whose assignor leaves partitions unread (PB75). */
import type { GroupMemberInfo } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import { amount, type Evidence, type Finding, PROLONGED_MS } from "./finding.ts";
import type { MixedSubscriptions } from "./group-facts.ts";
import type { Context } from "./group-finding.ts";

/** Members without a topic in common are rarely two versions of one application. */
const UNRELATED_MS = 30_000;

export const SHARED_ID_ADVICE =
  "Give each service its own group id. If a deployment is changing the topics, finish it: " +
  "this group's assignor needs the same subscription in all members.";

/** KafkaJS divides its leader's topics among all members, which ignore those that they did not subscribe to. */
export function mixedSubscriptions(
  members: readonly GroupMemberInfo[],
  partitionsOf: (topic: string) => readonly number[],
): MixedSubscriptions | undefined {
  const services = [...new Map(members.map((member) => [member.topics.toSorted().join(), member])).values()];
  if (services.length < 2 || services.some(({ topics }) => topics.length === 0)) return undefined;
  const unread = [...new Set(services.flatMap(({ topics }) => topics))].flatMap((topic) => {
    const subscribers = members.filter(({ topics }) => topics.includes(topic));
    const read = new Set(subscribers.flatMap(({ assigned }) => ownValue(assigned, topic) ?? []));
    const partitions = partitionsOf(topic).filter((partition) => !read.has(partition));
    return partitions.length > 0 ? { topic, partitions } : [];
  });
  return unread.length > 0 ? { services, unread } : undefined;
}

export function* sharedGroupId({ group, subject: { resource, label, audience } }: Context): Generator<Finding> {
  if (group.mixed === undefined) return;
  const { services, unread } = group.mixed;
  const about = (topics: readonly string[], text: string): Evidence => ({
    text,
    audience: (viewer) => topics.every((topic) => viewer.canSee("topic", topic)),
  });
  const hasCommonTopic = services[0]!.topics.some((topic) => services.every(({ topics }) => topics.includes(topic)));
  yield {
    kind: "group-id-shared",
    resource,
    // Each step of a rolling deployment starts the pending time again.
    part: String(group.membership.generation),
    pendingMs: hasCommonTopic ? PROLONGED_MS : UNRELATED_MS,
    severity: "warning",
    audience: (viewer) => audience(viewer) && unread.some(({ topic }) => viewer.canSee("topic", topic)),
    progress: { group: group.id, status: "shared-id", ...unread[0]! },
    title: `${label} is shared by consumers of different topics`,
    evidence: [
      ...services.map(({ client_id: id, topics }) => about(topics, `Client ${id} subscribes to ${topics.join(", ")}`)),
      ...unread.map(({ topic, partitions }) =>
        about([topic], `No member reads ${amount(partitions.length, "partition")} of ${topic}`),
      ),
    ],
    nextStep: SHARED_ID_ADVICE,
  };
}
