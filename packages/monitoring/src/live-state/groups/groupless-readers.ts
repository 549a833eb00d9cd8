/** The Kafka clients that fetch without being a member of a group, as kcat and Spark do (FW15). */
import type { FetcherFields, GroupMemberInfo } from "@vitrine/api";
import { ownValue } from "@vitrine/core";

export interface GrouplessReader {
  readonly topic: string;
  readonly clientId: string;
}

type Member = Pick<GroupMemberInfo, "host" | "client_id" | "topics" | "assigned">;
type Fetch = FetcherFields & { readonly topic: string };

const clientOf = ({ host, client_id: clientId }: Member | Fetch) => `${host} ${clientId}`;

/**
 * A fetch names no group, and client ids need not be unique: kcat and a Python consumer on one machine are both
 * `rdkafka`. So at each broker, a member accounts for only one connection that has fetched its partitions.
 */
export function grouplessReaders(fetches: readonly Fetch[], members: Iterable<Member>): GrouplessReader[] {
  const membersByClient = Map.groupBy(members, clientOf);
  const readers = new Map<string, GrouplessReader>();
  const current = fetches.filter(({ fetching }) => fetching);
  for (const ofClient of Map.groupBy(current, (one) => `${one.broker} ${clientOf(one)}`).values()) {
    const connections = [
      ...Map.groupBy(ofClient, ({ id, topic_id: topicId }) => id.slice(0, -topicId.length)).values(),
    ];
    let unmatched = membersByClient.get(clientOf(ofClient[0]!)) ?? [];
    // During a rebalance, a member has no assignment but may still be fetching.
    for (const isOwn of [isAssigned, isSubscribed])
      unmatched = unmatched.filter((member) => {
        const index = connections.findIndex((connection) => connection.some((fetch) => isOwn(member, fetch)));
        if (index >= 0) connections.splice(index, 1);
        return index < 0;
      });
    for (const { topic, client_id: clientId } of connections.flat())
      readers.set(`${topic}/${clientId}`, { topic, clientId });
  }
  return [...readers.values()];
}

function isAssigned({ assigned }: Member, { topic, partitions }: Fetch): boolean {
  return ownValue(assigned, topic)?.some((partition) => partitions.includes(partition)) === true;
}

function isSubscribed({ topics }: Member, { topic }: Fetch): boolean {
  return topics.length === 0 || topics.includes(topic);
}
