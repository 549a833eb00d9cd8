/** One run of a move: topics, then groups and queues, then a check that neither side has changed meanwhile. */
import { counted, errorMessageOf } from "@vitrine/core";
import { boundsOf, type Cluster, type Topic } from "./cluster.ts";
import { GroupMover } from "./move-groups.ts";
import { moveQueues } from "./move-queues.ts";
import { type CopiedPartition, mapConcurrently, type MoveContext, moveTopic } from "./move-topic.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { Report } from "./report.ts";
import { foreignRecords } from "./resume.ts";

/** A target that has these starts the source's connectors, which then run twice. */
const CONNECT_TOPICS: ReadonlySet<string> = new Set(["connect-configs", "connect-offsets", "connect-status"]);
/** A target that has one runs the source's persistent queries, which write to the topics that are being copied. */
const SQL_COMMAND_TOPIC = /^_vitrine-sql-.+-commands$/;

export interface MoveOptions {
  /** Empty: all topics. */
  readonly topics: readonly string[];
  readonly replication: number | null;
  readonly report: Report;
  readonly signal: AbortSignal;
}

/** The target matches the source if both lists are empty. */
export interface MoveResult {
  readonly topics: number;
  /** Problems that a rerun cannot fix. */
  readonly differences: readonly string[];
  /** Topics with records or partitions that are still to be copied, and queues whose progress is. */
  readonly behind: readonly string[];
}

export async function moveAll(source: Cluster, target: Cluster, options: MoveOptions): Promise<MoveResult> {
  const { replication, report, signal } = options;
  const names = await chooseTopics(source, options);
  const checkpoints = await Checkpoints.read(source, target);
  const context = { source, target, checkpoints, report };
  const groups = new GroupMover(context);
  const differences: string[] = [];
  const fail = (topic: string, error: unknown) => {
    signal.throwIfAborted();
    if (!source.isReachable() || !target.isReachable()) throw error;
    const message = errorMessageOf(error);
    differences.push(message);
    report("failed", `${topic}: failed: ${message}`, { topic, sentence: message });
  };
  const moved = new Map<Topic, readonly CopiedPartition[]>();
  for (const name of names)
    try {
      const topic = await source.topic(name);
      if (topic === null) throw new Error(`topic ${name} was deleted during the move`);
      moved.set(topic, await moveTopic(context, topic, { replication, isInUse: (to) => groups.isInUse(to) }));
    } catch (error) {
      fail(name, error);
    }
  const copies = [...moved.values()].flat();
  differences.push(...(await groups.moveAll(copies)));
  const { differences: ofQueues, behind } = await moveQueues(context, copies);
  differences.push(...ofQueues);
  for (const [topic, partitions] of moved)
    try {
      if (await isBehind(context, topic, partitions)) behind.push(topic.name);
    } catch (error) {
      fail(topic.name, error);
    }
  if (options.topics.length === 0) {
    const [atSource, atTarget] = [new Set(await source.topicNames()), new Set(await target.topicNames())];
    const chosen = new Set(names);
    for (const name of checkpoints.topics())
      if (isDefault(name) && !atSource.has(name) && !chosen.has(name) && atTarget.has(name))
        fail(name, `${name} was deleted at the source; delete it at the target too, or select topics with --topic`);
    behind.push(...[...atSource].filter((name) => isDefault(name) && !chosen.has(name)));
  }
  if (checkpoints.problem !== null) {
    const text = `Progress cannot be stored at the target, so each run compares all records: ${checkpoints.problem}`;
    report("unnoted", text, { problem: checkpoints.problem });
  }
  signal.throwIfAborted();
  return { topics: names.length, differences, behind };
}

const startsWork = (topic: string) => CONNECT_TOPICS.has(topic) || SQL_COMMAND_TOPIC.test(topic);
const isDefault = (topic: string) => !topic.startsWith("__") && !startsWork(topic);

async function chooseTopics(source: Cluster, { topics, report }: MoveOptions): Promise<readonly string[]> {
  if (topics.length === 0) {
    const existing = (await source.topicNames()).toSorted();
    const skipped = existing.filter(startsWork);
    const text = `Not copied: ${skipped.join(", ")}. To move the connectors or SQL queries, stop them and name these with --topic.`;
    if (skipped.length > 0) report("skipped", text, { topics: skipped });
    return existing.filter(isDefault);
  }
  const missing: string[] = [];
  for (const name of topics) if ((await source.topic(name)) === null) missing.push(name);
  if (missing.length > 0) throw new Error(`the source has no topic ${missing.join(", ")}`);
  return [...new Set(topics)].toSorted();
}

async function isBehind(
  { source, report }: MoveContext,
  { name: topic, id }: Topic,
  partitions: readonly CopiedPartition[],
): Promise<boolean> {
  let [written, heldBack] = [0, 0];
  await mapConcurrently(partitions, async ({ from, to, map }) => {
    const [atSource, atTarget] = await Promise.all([boundsOf(from), boundsOf(to)]);
    if (atTarget.end + atTarget.heldBack !== map.end.copy) throw foreignRecords(to);
    written += Math.max(0, atSource.end - map.end.source);
    heldBack += atSource.heldBack;
  });
  const now = await source.topic(topic);
  if (now?.id !== id) throw new Error(`topic ${topic} was deleted during the move`);
  const added = now.partitions - partitions.length;
  if (written > 0 || added > 0) {
    const text = `  ${topic}: the source has grown by ${counted(written, "offset")} and ${counted(added, "partition")}`;
    report("behind", text, { topic, offsets: written, partitions: added });
  }
  if (heldBack > 0) {
    const text = `  ${topic}: an open transaction at the source holds back ${counted(heldBack, "offset")}`;
    report("held-back", text, { topic, offsets: heldBack });
  }
  return written + heldBack + added > 0;
}
