/**
 * Copies the settings and progress of queues and other share groups, so that finished jobs do not run again. Until a
 * worker takes a job at the target, each run replaces both. After that, it only checks that nothing would run twice.
 */
import { counted, errorMessageOf } from "@vitrine/core";
import { type Cluster, nameOf, type QueueProgress, type Queues, type Span } from "./cluster.ts";
import { type CopiedPartition, mapConcurrently, type MoveContext } from "./move-topic.ts";
import { portableOverrides } from "./topic-settings.ts";
import { translateOffset, translateSpans } from "./translate-offset.ts";

const DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";
/** Names the topic for which the queue was created, so that a receive does not create a deleted queue again (QW2). */
const CREATION_MARKER = "vitrine.share.created.topic.id";

/** Returns a message for each group that failed, and the groups whose workers must first finish at the source. */
export async function moveQueues(context: MoveContext, partitions: readonly CopiedPartition[]) {
  const { source, target, report } = context;
  const [differences, behind]: [string[], string[]] = [[], []];
  if (partitions.length === 0) return { differences, behind };
  for (const [group, topics] of await source.shareGroups()) {
    const copies = partitions.filter(({ to }) => topics.includes(to.topic));
    if (copies.length === 0) continue;
    try {
      const unlisted = await moveQueue(context, group, copies);
      if (unlisted.length > 0) behind.push(`queue ${group}`);
      const problem =
        unlisted.length === 0
          ? null
          : `the source cannot list the jobs that finished out of order in ${unlisted.join(", ")}; let its workers finish`;
      const text = problem ?? `settings, and progress in ${counted(copies.length, "partition")}`;
      report("queue", `queue ${group}: ${text}`, { group, partitions: copies.length, problem });
    } catch (error) {
      if (!source.isReachable() || !target.isReachable()) throw error;
      const problem = errorMessageOf(error);
      differences.push(`group ${group}: ${problem}`);
      report("queue", `queue ${group}: ${problem}`, { group, partitions: 0, problem });
    }
  }
  differences.push(...(await omittedDeadLetters(context, [...new Set(partitions.map(({ to }) => to.topic))])));
  return { differences, behind };
}

/** The topics in which a worker may have taken a job. A queue that only a move has written does not count. */
export async function topicsUsedByQueues(cluster: Cluster): Promise<Set<string>> {
  const used = new Set<string>();
  for (const [group, names] of await cluster.shareGroups())
    for (const name of names) {
      const topic = await cluster.topic(name);
      for (let partition = 0; topic !== null && partition < topic.partitions && !used.has(name); partition++) {
        const of = { topic: name, topicId: topic.id, partition };
        const isUsed = await cluster.queues?.progress(group, of).then(
          (found) => found !== null && found.isUsed,
          () => null,
        );
        if (isUsed !== false) used.add(name);
      }
    }
  return used;
}

/** The queues of these topics whose dead-letter topic has records at the source, but is not copied and has none yet. */
export async function omittedDeadLetters(
  { source, target }: Pick<MoveContext, "source" | "target">,
  copiedTopics: readonly string[],
): Promise<string[]> {
  const messages: string[] = [];
  for (const [group, topics] of await source.shareGroups()) {
    if (!topics.some((topic) => copiedTopics.includes(topic))) continue;
    const name = (await queuesOf(source).settings(group)).get(DEAD_LETTER_TOPIC);
    if (name && !copiedTopics.includes(name) && (await hasRecords(source, name)) && !(await hasRecords(target, name)))
      messages.push(`queue ${group} has its dead jobs in ${name}; add --topic ${name}`);
  }
  return messages;
}

async function hasRecords(cluster: Cluster, name: string): Promise<boolean> {
  const topic = await cluster.topic(name);
  for (let partition = 0; topic !== null && partition < topic.partitions; partition++) {
    const { start, end } = await cluster.bounds({ topic: name, topicId: topic.id, partition });
    if (end > start) return true;
  }
  return false;
}

const queuesOf = (cluster: Cluster): Queues => cluster.queues!;

/** Returns the partitions in which the source has finished jobs that it cannot list. */
async function moveQueue(context: MoveContext, group: string, copies: readonly CopiedPartition[]): Promise<string[]> {
  const [from, to] = [queuesOf(context.source), queuesOf(context.target)];
  const rows = await mapConcurrently(copies, async (copy) => {
    const atSource = await from.progress(group, copy.from);
    const wanted = atSource && (await translated(copy, atSource));
    return { copy, wanted, isUnlisted: atSource?.finished === null, current: await to.progress(group, copy.to) };
  });
  // Apache Kafka does not report whether workers have run, but they have if they are ahead.
  const isUsed = rows.some(
    ({ wanted, current }) => current && (current.isUsed ?? current.start > (wanted?.start ?? 0)),
  );
  if (!isUsed) await copySettings(context, group, copies);
  for (const { copy, wanted, current } of rows) {
    if (wanted === null) continue;
    const spans: Span[] = [[0, wanted.start], ...wanted.finished];
    const done: Span[] = current ? [[0, current.start], ...(current.finished ?? [])] : [];
    if (!isUsed || current === null) {
      if (spans.join() !== done.join()) await to.reset(group, copy.to, wanted.start, wanted.finished);
    } else if (!spans.every(([first, end]) => done.some((span) => span[0] <= first && end <= span[1])))
      throw new Error(
        `its workers have started at the target, where jobs of ${nameOf(copy.to)} that the source has finished are ` +
          "still waiting; stop them, delete the queue at the target, and run again",
      );
  }
  return rows.filter(({ isUnlisted }) => isUnlisted).map(({ copy }) => nameOf(copy.to));
}

async function translated(copy: CopiedPartition, { start, finished }: QueueProgress) {
  const first = await translateOffset(copy, Math.max(copy.sourceStart, start));
  const spans = await translateSpans(copy, finished ?? []);
  // The oldest open offset may have had no record, as with a transaction's marker.
  return spans[0]?.[0] === first ? { start: spans[0][1], finished: spans.slice(1) } : { start: first, finished: spans };
}

async function copySettings({ source, target }: MoveContext, group: string, copies: readonly CopiedPartition[]) {
  const settings = new Map(await queuesOf(source).settings(group));
  const marked = copies.find(({ from }) => from.topicId === settings.get(CREATION_MARKER));
  if (marked === undefined) settings.delete(CREATION_MARKER);
  else settings.set(CREATION_MARKER, marked.to.topicId);
  const name = settings.get(DEAD_LETTER_TOPIC);
  // Without it, failed jobs would have nowhere to go.
  const missing = name && (await target.topic(name)) === null ? await source.topic(name) : null;
  if (missing !== null) {
    const replication = Math.min(missing.replication, await target.brokerCount());
    await target.createTopic({ ...missing, replication, overrides: portableOverrides(missing) });
  }
  await queuesOf(target).configure(group, settings);
}
