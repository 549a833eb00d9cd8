/**
 * The topics and groups that lists hide by default, because the cluster or a service manages them. This is only about
 * presentation: `isInternalTopic` is Kafka's narrower definition, which the protocol and the `internal` fields report.
 */
import { counted } from "./text.ts";
import { isInternalTopic } from "./topic-name.ts";

/** The default names of the topics of the Schema Registry, Kafka Connect and init files. */
const SERVICE_TOPICS: ReadonlySet<string> = new Set([
  "_schemas",
  "_vitrine-init",
  "_vitrine-init-lock",
  "connect-configs",
  "connect-offsets",
  "connect-status",
]);
const CONNECT_WORKER_GROUP = "vitrine-connect";
const SQL_PREFIX = "_vitrine-sql-";
const STREAMS_SUFFIXES = ["-streams-status", "-streams-topology"];

/**
 * Users also name topics `orders-changelog`, so a changelog or repartition topic is hidden only if `topics` has the
 * status or topology topic of its Streams application.
 */
export function isHiddenTopic(name: string, topics: { has(name: string): boolean }): boolean {
  if (isInternalTopic(name) || SERVICE_TOPICS.has(name)) return true;
  if (name.startsWith(SQL_PREFIX) || STREAMS_SUFFIXES.some((suffix) => name.endsWith(suffix))) return true;
  // Foreign-key joins repartition through subscription topics.
  const owner =
    /^(.+)-(?:changelog|repartition|subscription-(?:registration|response)(?:-\d+)?-topic)$/i.exec(name)?.[1] ?? "";
  // The application id and the store name may both contain hyphens.
  for (let end = owner.indexOf("-"); end !== -1; end = owner.indexOf("-", end + 1))
    if (STREAMS_SUFFIXES.some((suffix) => topics.has(owner.slice(0, end) + suffix))) return true;
  return false;
}

/**
 * The groups of SQL queries, Connect workers and redrives. A Streams application's id is its group id, so this applies
 * to applications too. The groups of sink connectors stay visible, because operators reset their offsets.
 */
export function isHiddenGroup(id: string): boolean {
  return id.startsWith(SQL_PREFIX) || id === CONNECT_WORKER_GROUP || id.endsWith(".redrive");
}

/** Counts the user's own partitions or leaders, or the internal ones if there are only those: "50 internal leaders". */
export function countedOwn(total: number, internal: number, noun: string): string {
  return total > 0 && total === internal ? counted(total, `internal ${noun}`) : counted(total - internal, noun);
}

/** States both, for an action that affects both: "6 partitions (and 50 internal)". */
export function countedWithInternal(total: number, internal: number, noun: string): string {
  const own = countedOwn(total, internal, noun);
  return internal > 0 && internal < total ? `${own} (and ${internal} internal)` : own;
}

/** `isHiddenTopic` among the topics that a cluster's metadata has. */
export function isHiddenIn(metadata: { topic(name: string): unknown }, name: string): boolean {
  return isHiddenTopic(name, { has: (other) => metadata.topic(other) !== undefined });
}
