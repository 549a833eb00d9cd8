/** Empties a cluster's topics between tests, without disturbing its running clients. */
import { CLEARED_OFFSETS, isHiddenGroup, isHiddenIn, partitionKey } from "@vitrine/core";
import { type Admin, EARLIEST, fail, failureOf, type GroupDescription, LATEST } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { isCompacted, isConnectTopic, readConnectEvidence, type TopicLog } from "./connect-topics.ts";

const LIST_WITHIN_MS = 10_000;
const RETRY_MS = 20;
/** The assignors of Kafka Streams and of `vitrine/streams`. */
const STREAMS_PROTOCOLS: ReadonlySet<string | null> = new Set(["stream", "vitrine-streams"]);

/**
 * The order matters: the brokers learn the offsets and the groups move before any record disappears, so that no client
 * is ever out of range and nothing counts as lost. Queues follow the recorded offsets without a request.
 * Returns the ids of the Streams applications, whose state it cannot reach.
 */
export async function clearCluster(admin: Admin): Promise<{ readonly applications: string[] }> {
  const [groups] = await Promise.all([consumerGroups(admin), admin.reloadMetadata()]);
  const topics = [...admin.engine.topics()].filter(
    ({ name }) => !isHiddenIn(admin.engine, name) && !groups.some((group) => isChangelogOf(group, name)),
  );
  const candidates = await Promise.all(
    topics.map(async (topic) => {
      const [starts, ends] = await Promise.all([offsetsOf(admin, topic, EARLIEST), replicatedEnds(admin, topic)]);
      return { ...topic, starts, ends, setting: [topic.topicId, ...ends].join() };
    }),
  );
  const isKept = await areConnectTopics(admin, candidates);
  const logs = candidates.filter((_, index) => !isKept[index]);
  const alterations = logs
    .filter(({ ends, config, setting }) => ends.some((end) => end > 0) && config.get(CLEARED_OFFSETS) !== setting)
    .map(({ name, setting }) => {
      const errorPrefix = `topic ${name} cannot be cleared`;
      return { type: "topic", name, changes: [[CLEARED_OFFSETS, setting]], errorPrefix } as const;
    });
  if (alterations.length > 0) await admin.alterConfigs(alterations);
  await admin.awaitPropagation();
  const ends = logs.flatMap((log) =>
    log.ends.map((offset, partition) => ({ topic: log.name, partition, offset, start: log.starts[partition]! })),
  );
  await Promise.all(groups.map((group) => moveGroup(admin, group, ends)));
  await admin.deleteRecordsOfAll(ends.filter((at) => at.start < at.offset));
  return { applications: streamsApplications(admin, groups) };
}

async function areConnectTopics(admin: Admin, logs: readonly TopicLog[]): Promise<boolean[]> {
  const { engine } = admin;
  const read = (log: TopicLog) =>
    untilListed(`the records of topic ${log.name}`, () => readConnectEvidence(engine, log));
  const evidence = await Promise.all(logs.map(read));
  const isUndecided = evidence.some((own) => own.connectors.size > 0 && !isConnectTopic(own, evidence));
  // A worker may have renamed only its offsets topic. A config topic has one partition.
  const hidden = [...(isUndecided ? engine.topics() : [])]
    .filter((topic) => isHiddenIn(engine, topic.name) && isCompacted(topic) && topic.partitions.length === 1)
    .map(async (topic) => {
      const [starts, ends] = await Promise.all([offsetsOf(admin, topic, EARLIEST), offsetsOf(admin, topic, LATEST)]);
      return read({ ...topic, starts, ends });
    });
  const all = [...evidence, ...(await Promise.all(hidden))];
  return evidence.map((own) => isConnectTopic(own, all));
}

/** Those that run, and those that have a changelog: a stopped one resumes from its state directory. */
function streamsApplications({ engine }: Admin, groups: readonly GroupDescription[]): string[] {
  const changelogs = Array.from(engine.topics(), ({ name }) => name).filter((name) => name.endsWith("-changelog"));
  const hasChangelog = (id: string) =>
    changelogs.some((name) => name.startsWith(`${id}-`) && name !== `${id}-changelog`);
  return groups
    .filter(({ group }) => !isHiddenGroup(group))
    .filter(({ group, protocol, members }) =>
      members.length > 0 ? STREAMS_PROTOCOLS.has(protocol) : hasChangelog(group),
    )
    .map(({ group }) => group);
}

/** A running Kafka Streams application keeps its stores, so their changelogs must stay complete. */
function isChangelogOf({ group, protocol }: GroupDescription, topic: string): boolean {
  return protocol === "stream" && topic.startsWith(`${group}-`) && topic.endsWith("-changelog");
}

function consumerGroups(admin: Admin): Promise<GroupDescription[]> {
  return untilListed("the groups", async () => {
    const { groups, unavailable } = await admin.listGroups(["classic", "consumer"]);
    const described = await admin.describeGroups(groups);
    return unavailable.length === 0 && described.length === groups.length ? described : null;
  });
}

/** A write with acks=1 is acknowledged before it is below the high watermark, where it can be deleted. */
async function replicatedEnds(admin: Admin, topic: TopicInfo): Promise<number[]> {
  const logEnds = await offsetsOf(admin, topic, LATEST, true);
  return untilListed(`the replicated offsets of topic ${topic.name}`, async () => {
    const ends = await offsetsOf(admin, topic, LATEST);
    return ends.every((end, partition) => end >= logEnds[partition]!) ? ends : null;
  });
}

function offsetsOf(admin: Admin, topic: TopicInfo, timestamp: number, asReplica = false): Promise<number[]> {
  const partitions = [...topic.partitions.keys()];
  return untilListed(`the offsets of topic ${topic.name}`, async () => {
    const current = admin.engine.topic(topic.name);
    if (current?.topicId !== topic.topicId) return [];
    const query = { partitions, timestamp, asReplica, timeoutMs: LIST_WITHIN_MS };
    const listed = await admin.listOffsets(current, { ...query, isolation: "uncommitted" });
    const offsets = partitions.map((partition) => listed.get(partition)!.offset);
    return offsets.includes(-1) ? null : offsets;
  });
}

/** Leaders and coordinators need a moment after a topic's creation or a broker's return. */
async function untilListed<Listed>(what: string, list: () => Promise<Listed | null>): Promise<Listed> {
  for (const deadlineMs = performance.now() + LIST_WITHIN_MS; performance.now() < deadlineMs;) {
    const listed = await list();
    if (listed !== null) return listed;
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
  const message = `${what} could not be listed within ${LIST_WITHIN_MS} ms; check GET /cluster/problems, and retry`;
  return fail(failureOf("BROKER_NOT_AVAILABLE", message, { retriable: true }));
}

/** Partitions without a commit get one too: after a rebalance, `latest` would skip their new records. */
async function moveGroup(
  admin: Admin,
  { group, members }: GroupDescription,
  ends: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[],
): Promise<void> {
  const committed = await admin.fetchOffsets(group);
  const commits = new Map(committed.map((commit) => [partitionKey(commit.topic, commit.partition), commit]));
  const subscribed = new Set(members.flatMap(({ topics, assigned }) => [...topics, ...Object.keys(assigned)]));
  const offsets = ends.flatMap((end) => {
    const commit = commits.get(partitionKey(end.topic, end.partition));
    const isBehind = commit ? commit.offset < end.offset : subscribed.has(end.topic);
    return isBehind ? { ...end, leaderEpoch: -1, metadata: commit?.metadata ?? "" } : [];
  });
  if (offsets.length > 0) await admin.alterOffsets(group, offsets, { isClear: true });
}
