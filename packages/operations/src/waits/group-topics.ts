/** Finds the topics that a group is meant to read, including those that a pattern has not noticed yet (GR6, GR7). */
import { createRequire } from "node:module";
import { clientKey, type GroupEvidence, isHiddenIn, type TopicListing } from "@vitrine/core";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";

/** These list all topics only for a pattern, or when told to. Sarama and node-rdkafka do it for every consumer. */
const LISTS_ONLY_FOR_PATTERNS = /^(?:apache-kafka-java|confluent-kafka-(?:python|go|dotnet)|kgo)$/;

const require = createRequire(import.meta.url);

/** A topic that a member's pattern may match, although the member has not subscribed to it yet. */
export interface UnnoticedTopic {
  readonly topic: string;
  readonly clientId: string;
  /** If not, it is only worth a warning. */
  readonly isLikely: boolean;
}

/** The topics that the members have named or been assigned, and those that their broker-side patterns match. */
export function subscriptions({ engine }: Admin, { members }: GroupDescription): string[] {
  const topics = new Set(members.flatMap(({ topics: named, assigned }) => [...named, ...Object.keys(assigned)]));
  for (const pattern of new Set(members.flatMap(({ topicRegex }) => topicRegex ?? []))) {
    // The coordinator resolves a pattern again only at a later heartbeat. It uses the same engine.
    const { RE2JS } = require("re2js") as typeof import("re2js");
    const compiled = RE2JS.compile(pattern);
    for (const { name } of engine.topics()) if (compiled.testExact(name)) topics.add(name);
  }
  return [...topics];
}

export async function unnoticedTopics(
  admin: Admin,
  group: GroupDescription,
  subscribed: readonly string[],
): Promise<UnnoticedTopic[]> {
  const listings = (await evidenceOfAllBrokers(admin, group.group, group.members)).flatMap((one) => one.listings);
  const candidates = [...admin.engine.topics()]
    .map(({ name }) => name)
    .filter((name) => !subscribed.includes(name) && !isHiddenIn(admin.engine, name));
  return [...Map.groupBy(listings, clientKey).values()].flatMap((ofClient) => {
    const { clientId, software } = ofClient[0]!;
    const hasPattern = LISTS_ONLY_FOR_PATTERNS.test(software ?? "");
    return candidates.flatMap((topic) => {
      const isUnseen = ofClient.every(({ unseen }) => unseen.includes(topic));
      if (!isUnseen && !isReacting(ofClient)) return [];
      const isSimilar = subscribed.length === 0 || subscribed.some((other) => resembles(topic, other));
      const isLikely = hasPattern && isSimilar;
      return isLikely || (isUnseen && (hasPattern || isSimilar)) ? [{ topic, clientId, isLikely }] : [];
    });
  });
}

/** Between the listing that shows a new topic and the JoinGroup that follows, the group still looks stable. */
function isReacting(listings: readonly TopicListing[]): boolean {
  return listings.some((listing) => listing.isReacting);
}

/** Whether one pattern would plausibly match both, as with `orders.eu` and `orders.us`, or `eu-log` and `us-log`. */
export function resembles(topic: string, other: string): boolean {
  const wordsOf = (name: string) => name.split(/[^A-Za-z]+/).filter((word) => word !== "");
  const [words, others] = [wordsOf(topic), wordsOf(other)];
  return words[0] === others[0] || words.at(-1) === others.at(-1);
}

/** Why a group may have no member. librdkafka, for one, does not join while none of its topics exists. */
export async function whyNoMember(admin: Admin, groupId: string, topics: readonly string[] = []): Promise<string[]> {
  const requested = (await evidenceOfAllBrokers(admin, groupId, [])).flatMap(({ missingTopics }) => missingTopics);
  const missing = [...new Set([...topics, ...requested])].filter((topic) => !admin.engine.topic(topic));
  return missing.length === 0 ? ["start its consumer"] : missing.map(missingTopic);
}

export function missingTopic(topic: string): string {
  return `topic ${topic} does not exist; create it before the consumer starts`;
}

/** A client sends its lookups to any broker. */
async function evidenceOfAllBrokers(
  admin: Admin,
  groupId: string,
  members: GroupDescription["members"],
): Promise<GroupEvidence[]> {
  const brokers = admin.engine.brokers().filter(({ fenced }) => !fenced);
  const results = await Promise.all(brokers.map(({ id }) => admin.groupEvidence(id, groupId, members)));
  return results.filter((evidence) => evidence !== null);
}
