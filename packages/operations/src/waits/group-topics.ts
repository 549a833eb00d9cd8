/** Finds the topics that a group is meant to read, including those that a pattern has not noticed yet (GR6, GR7). */
import { createRequire } from "node:module";
import { clientKey, type GroupEvidence, isHiddenIn, type TopicListing } from "@vitrine/core";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";

/** With a pattern, these libraries never ask for a topic by name. Without one, they always do. */
const NAMES_UNLESS_PATTERN = /^(?:apache-kafka-java|kgo)$/;
/**
 * librdkafka resolves a pattern between finding the coordinator and joining. An application's own `list_topics()`
 * comes before or after that, or follows the request for the subscribed names. The Node bindings are left out, because
 * they list the topics whenever they connect.
 */
const LISTS_BEFORE_JOINING = /^confluent-kafka-(?:python|go|dotnet)$/;

/** These leave a missing topic out of their subscription. Their consumers cannot produce, unlike those of franz-go. */
const LIBRDKAFKA = /rdkafka|^confluent-kafka-/;
const ADVICE =
  "create it before the consumer starts, lower the client's metadata refresh interval, or name the topics to wait for";

const require = createRequire(import.meta.url);

/** A topic that a member wants, or may want, although it has not subscribed to it yet. */
export interface UnnoticedTopic {
  readonly topic: string;
  readonly message: string;
  /** False for a topic that does not exist, and so has no record to wait for. */
  readonly isAwaited: boolean;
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
  const evidence = await evidenceOfAllBrokers(admin, group.group, group.members);
  return [...awaitedByName(admin, evidence, subscribed), ...awaitedByPattern(admin, evidence, subscribed)];
}

function awaitedByName(
  admin: Admin,
  evidence: readonly GroupEvidence[],
  subscribed: readonly string[],
): UnnoticedTopic[] {
  const awaited = evidence
    .flatMap((one) => one.awaitedTopics)
    .filter(({ software }) => LIBRDKAFKA.test(software ?? ""));
  return [...new Set(awaited.map(({ topic }) => topic))]
    .filter((topic) => !subscribed.includes(topic))
    .map((topic) =>
      admin.engine.topic(topic)
        ? { topic, isAwaited: true, message: `its consumer has not noticed that ${topic} exists by now; ${ADVICE}` }
        : { topic, isAwaited: false, message: missingTopic(topic) },
    );
}

function awaitedByPattern(
  admin: Admin,
  evidence: readonly GroupEvidence[],
  subscribed: readonly string[],
): UnnoticedTopic[] {
  const listings = evidence.flatMap((one) => one.listings);
  const candidates = [...admin.engine.topics()]
    .map(({ name }) => name)
    .filter((name) => !subscribed.includes(name) && !isHiddenIn(admin.engine, name));
  return [...Map.groupBy(listings, clientKey)].flatMap(([key, ofClient]) => {
    const { clientId } = ofClient[0]!;
    const hasPattern = showsPattern(key, ofClient, evidence);
    // Only these libraries' requests prove that there is no pattern.
    if (!hasPattern && NAMES_UNLESS_PATTERN.test(ofClient[0]!.software ?? "")) return [];
    return candidates.flatMap((topic) => {
      const isUnseen = ofClient.every(({ unseen }) => unseen.includes(topic));
      if (!isUnseen && !isReacting(ofClient)) return [];
      const isSimilar = subscribed.length === 0 || subscribed.some((other) => resembles(topic, other));
      const isLikely = hasPattern && isSimilar;
      const how = `${isLikely ? "seems to" : "may"} subscribe by pattern`;
      const message = `client ${clientId} ${how}, and has not noticed the new topic ${topic}; ${ADVICE}`;
      return isLikely || (isUnseen && (hasPattern || isSimilar)) ? [{ topic, message, isAwaited: true }] : [];
    });
  });
}

function showsPattern(client: string, listings: readonly TopicListing[], evidence: readonly GroupEvidence[]): boolean {
  const software = listings[0]!.software ?? "";
  if (NAMES_UNLESS_PATTERN.test(software)) return !evidence.some(({ namingClients }) => namingClients.includes(client));
  const memberships = evidence.flatMap(({ run }) => run?.memberships ?? []);
  const joined = memberships.find((one) => one.untilMs === undefined && clientKey(one) === client);
  if (joined === undefined || !LISTS_BEFORE_JOINING.test(software)) return false;
  return listings.some(({ afterLookupMs }) => afterLookupMs !== null && afterLookupMs <= joined.sinceMs);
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
