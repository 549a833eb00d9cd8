/** What a server does in each phase of a rebuild. Every server does it, and each step can be repeated (XB10). */
import { Admin, type ProducerRecord, sleep } from "@vitrine/kafka-client";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { QueryDefinition, RebuildStep } from "../catalog/command.ts";
import { remainingOffsets } from "./order.ts";
import { formatName } from "../language/names.ts";
import { sourcesOf, topicsOfPlan } from "../planner/sources.ts";
import type { Notice } from "../queries/query-result.ts";
import { type ApplicationHost, newApplicationId } from "../server/query-application.ts";
import { awaitStopped, type RestartParts } from "../server/restarts.ts";
import type { Draft } from "../server/statement-context.ts";
import { counted } from "../topology/notices.ts";
import { layoutKeySerde } from "../topology/source-rows.ts";
import { ObsoleteRows } from "../views/obsolete-rows.ts";
import { foreignRecordObstacle } from "./foreign-records.ts";
import { lostHistory, recreatedTopic, USE_REMAINING_RECORDS } from "./history.ts";
import { committedOffsets, inputsOf, offsetsOf, offsetsOfAll, rebuiltFrom, topicIdOf } from "./offsets.ts";
import { consumersOf, rewriteObstacle, timestampObstacle } from "./result-topic.ts";
import { tombstoneProducer } from "./tombstone-producer.ts";

const POLL_MS = 200;
const INCOMPLETE = "The last rebuild may be incomplete";
/** Whoever sees the query sees its progress, and may lack the permission to describe a group. */
const NO_GROUP_NAMES = () => false;

export interface StepContext extends RestartParts {
  readonly host: ApplicationHost;
  readonly query: StoredQuery;
  /** Aborted when the query leaves the phase, or PAUSE holds it. */
  readonly signal: AbortSignal;
  /** Reads the command topic to its end, and throws if the query has left the phase, or PAUSE holds it. */
  readonly confirm: () => Promise<void>;
  readonly isCurrent: (state: CatalogState) => boolean;
  readonly report: (progress: string) => void;
}

/** `draftOf` returns null if nothing is left to change. */
async function write(sql: string, draftOf: (query: StoredQuery) => Draft | null, context: StepContext): Promise<void> {
  const { writer, contextOf, isCurrent, query } = context;
  await writer.change(sql, contextOf, ({ state }) => {
    const current = state.queries.get(query.definition.id)!;
    const draft = isCurrent(state) ? draftOf(current) : null;
    return draft === null
      ? { unchanged: "another server has taken this step" }
      : { ...draft, creator: current.creator };
  });
}

function writeStep(kind: RebuildStep["kind"], context: StepContext): Promise<void> {
  const { id } = context.query.definition;
  const change = { kind: "resume", queries: [], isAll: true, rebuildStep: { kind, query: id } } as const;
  return write(`REBUILD ${id};`, () => ({ change }), context);
}

/** What the first incomplete source has lost; null if all are complete. */
async function lossOfSources(admin: Admin, { query: { definition }, contextOf }: StepContext): Promise<string | null> {
  await admin.reloadMetadata(topicsOfPlan(definition.plan));
  for (const source of sourcesOf(definition.plan.root)) {
    const loss = recreatedTopic(source, definition, admin) ?? (await lostHistory(source, admin, contextOf().state));
    if (loss !== null) return loss;
  }
  return null;
}

/** Repeats the statement's checks, because a pause or an outage may have lasted for days since (XB14). */
async function checkBeforeStart(admin: Admin, context: StepContext): Promise<void> {
  const { host, query } = context;
  const { id, plan } = query.definition;
  const { topic } = plan.sink;
  const loss = await lossOfSources(admin, context);
  if (loss !== null) {
    const [firsts, ends] = await Promise.all([
      offsetsOfAll(host.engine, [topic], "earliest"),
      offsetsOfAll(host.engine, [topic], "latest"),
    ]);
    // An empty topic has no results to lose. An attempt that was interrupted may have emptied it.
    if (remainingOffsets(firsts, new Map(), ends) > 0)
      throw new Error(
        `${loss}, so the rebuild would lose results; to keep them, run TERMINATE ${id}; ${USE_REMAINING_RECORDS}`,
      );
  }
  const obstacle =
    (await rewriteObstacle(plan.sink, { admin, host }, NO_GROUP_NAMES)) ??
    (await foreignRecordObstacle(query.definition, context.contextOf(), context.signal));
  if (obstacle !== null) throw new Error(obstacle);
}

/** Leaves a notice until the next rebuild, unless `cause` is null. */
async function noteIncomplete(cause: string | null, context: StepContext): Promise<void> {
  const isNoted = ({ advice = [] }: QueryDefinition) => advice.some(({ message }) => message.startsWith(INCOMPLETE));
  if (cause === null) return;
  const notice: Notice = { reason: "error", message: `${INCOMPLETE}: ${cause}.`, count: null };
  await write(
    context.query.sql,
    ({ definition }) =>
      isNoted(definition)
        ? null
        : { change: { kind: "query", query: { ...definition, advice: [...(definition.advice ?? []), notice] } } },
    context,
  );
}

function copyOfResults(starts: readonly number[] | null, { host, query }: StepContext): ObsoleteRows {
  const { sink } = query.definition.plan;
  const keys = layoutKeySerde(sink, host.registry);
  return new ObsoleteRows(host.engine, sink.topic, starts, (key) => keys.partitionKey?.(key) ?? key);
}

/** Returns the end offsets. The partition count is refreshed, because it decides where a key belongs. */
async function readToEnd(copy: ObsoleteRows, { host: { engine }, query, signal }: StepContext): Promise<number[]> {
  const { topic } = query.definition.plan.sink;
  await new Admin(engine).reloadMetadata([topic]);
  const ends = await offsetsOf(engine, topic, "latest");
  await copy.read(ends, signal);
  return ends;
}

/** Runs `work` once the other servers are fenced, and `copy` has all that they have written (XB8). */
async function writeFenced(
  copy: ObsoleteRows,
  context: StepContext,
  work: (commit: (records: readonly ProducerRecord[]) => Promise<void>) => Promise<void>,
): Promise<void> {
  const { host, query, signal } = context;
  const admin = new Admin(host.engine);
  const producer = tombstoneProducer(host, query.definition.id);
  try {
    await producer.initTransactions();
    await context.confirm();
    await readToEnd(copy, context);
    await work(async (records) => {
      signal.throwIfAborted();
      producer.beginTransaction();
      await Promise.all(records.map((record) => producer.produce(record)));
      if (await hasMembers(admin, query.definition.applicationId)) {
        await producer.abortTransaction();
        throw new Error("a server still runs the query");
      }
      await producer.commitTransaction();
    });
  } finally {
    producer.cancel();
  }
}

/**
 * Deletes the rows whose keys belong in an added partition, and returns the end offsets after their tombstones (XB19).
 *
 * Say key 33 has moved from partition 0 to 3. If its tombstone in 0 followed the result start, a join could read it
 * after the new row in 3, and lose the row. Before the result start, no query that begins there ever reads it.
 */
async function deleteMisplaced(context: StepContext): Promise<number[]> {
  const { host, query, report } = context;
  const { kind, topic } = query.definition.plan.sink;
  const before = await offsetsOf(host.engine, topic, "latest");
  if (kind === "STREAM" || before.length === 1) return before;
  report("looking for rows that belong in other partitions");
  using copy = copyOfResults(null, context);
  for (;;) {
    const ends = await readToEnd(copy, context);
    if (!copy.hasMisplaced()) return ends;
    await writeFenced(copy, context, async (commit) => {
      for (const tombstones of copy.misplacedTombstones()) await commit(tombstones);
    });
  }
}

/** Why the new results are not all in the partitions of their keys; null if they are (XB20). */
function misplacement(copy: ObsoleteRows, { query }: StepContext): string | null {
  const { name, topic } = query.definition.plan.sink;
  if (!copy.hasMisplaced()) return null;
  return (
    `topic ${topic} has got more partitions meanwhile, or has a producer with another partitioner, so its readers ` +
    `can miss rows; run \`REBUILD ${formatName(name)};\` again`
  );
}

/** Gives the query a new application, and empties the topic of a stream (XB4, XB5). */
export async function start(context: StepContext): Promise<void> {
  const { host, query, contextOf } = context;
  const { engine } = host;
  const admin = new Admin(engine);
  const { id, plan } = query.definition;
  const { topic } = plan.sink;
  context.report("waiting for the previous computation to stop on every server");
  await awaitStopped(context);
  await checkBeforeStart(admin, context);
  const ends = await deleteMisplaced(context);
  // Otherwise another server may have started the query, and `ends` would include new results.
  await context.confirm();
  if (plan.sink.kind === "STREAM")
    await admin.deleteRecordsOfAll(ends.map((offset, partition) => ({ topic, partition, offset })));
  const { state } = contextOf();
  const sources = sourcesOf(plan.root);
  const startOffsets = new Map(sources.map((source) => [source.topic, rebuiltFrom(engine, state, source.topic)]));
  await write(
    query.sql,
    ({ definition }) => {
      const started = { ...definition, applicationId: newApplicationId(host, id) };
      const resultStart = { topicId: topicIdOf(engine, topic), offsets: ends };
      return { change: { kind: "query", query: started, resultStart }, startOffsets };
    },
    context,
  );
}

/** Waits until the query has processed the records that its sources have now (XB6). */
export async function compute(starts: readonly number[], context: StepContext): Promise<void> {
  const { host, query, signal, report } = context;
  const { engine, registry } = host;
  const admin = new Admin(engine);
  const { applicationId, plan } = query.definition;
  const { sources, internal } = inputsOf(query.definition, registry);
  const catchUp = async (topics: readonly string[], onProgress: (done: number, total: number) => void) => {
    const [firsts, ends] = await Promise.all([
      offsetsOfAll(engine, topics, "earliest"),
      offsetsOfAll(engine, topics, "latest"),
    ]);
    const total = remainingOffsets(firsts, new Map(), ends);
    for (; ; await sleep(POLL_MS, signal)) {
      signal.throwIfAborted();
      const remaining = remainingOffsets(firsts, await committedOffsets(admin, applicationId), ends);
      if (remaining === 0) return;
      onProgress(total - remaining, total);
    }
  };
  report("reading its sources");
  await catchUp(sources, (done, total) =>
    report(`${Math.floor((100 * done) / total)}% of its sources read (${done} of ${total} offsets)`),
  );
  report("processing the records that it has repartitioned");
  // Without input, only the members show that the query runs, and so that its creator may write the results.
  while (!(await hasMembers(admin, applicationId)) && !signal.aborted) await sleep(POLL_MS, signal);
  // Each round moves the effects of those records through at least one more internal topic.
  for (let round = 0; round < internal.length; round++) await catchUp(internal, () => undefined);
  // A source may lose records before the query has read them, or after, and its offsets do not show which (XB2).
  await noteIncomplete(await lossOfSources(admin, context), context);
  if (plan.sink.kind === "STREAM") return writeStep("finished", context);
  report("looking for obsolete rows");
  using obsolete = copyOfResults(starts, context);
  await readToEnd(obsolete, context);
  await noteIncomplete(misplacement(obsolete, context), context);
  const isClean = obsolete.count() === 0 && obsolete.formerEnds().size === 0;
  await writeStep(isClean ? "finished" : "caughtUp", context);
}

async function hasMembers(admin: Admin, groupId: string): Promise<boolean> {
  return ((await admin.findGroup(groupId))?.members.length ?? 0) > 0;
}

/**
 * Partitions are read in any order, so a sink could apply a moved row first, and then the tombstone from its former
 * partition. The row is therefore written again only when every group has read that tombstone (XB18).
 */
async function awaitConsumers(ends: ReadonlyMap<number, number>, admin: Admin, context: StepContext): Promise<void> {
  const { host, query, signal, report } = context;
  const { topic } = query.definition.plan.sink;
  const isBehind = (offsets: readonly number[]) => offsets.some((offset, at) => offset < (ends.get(at) ?? 0));
  for (; ; await sleep(5 * POLL_MS, signal)) {
    signal.throwIfAborted();
    const behind = [...(await consumersOf(topic, { admin, host })).values()].filter(isBehind);
    if (behind.length === 0) return;
    report(
      `waiting until the consumer groups of topic ${topic} have read the tombstones of rows that are now in other ` +
        `partitions, with ${counted(behind.length, "group")} behind; run those groups, or delete their offsets`,
    );
  }
}

/** Writes the tombstones while no server runs the query (XB7, XB8). */
export async function deleteObsolete(starts: readonly number[], context: StepContext): Promise<void> {
  const { host, query, signal, report } = context;
  const admin = new Admin(host.engine);
  const { id, applicationId, plan } = query.definition;
  const { topic } = plan.sink;
  report("waiting for every server to suspend the query, to delete obsolete rows");
  const obstacle = await timestampObstacle(topic, admin);
  if (obstacle !== null) throw new Error(`${obstacle}, and then REBUILD ${id} to restore the rejected results`);
  using obsolete = copyOfResults(starts, context);
  while ((await hasMembers(admin, applicationId)) && !signal.aborted) await sleep(POLL_MS, signal);
  // The long read precedes the fence, so that a server that is fenced has lost little.
  await readToEnd(obsolete, context);
  await writeFenced(obsolete, context, async (commit) => {
    let remaining = obsolete.count();
    for (const tombstones of obsolete.tombstones()) {
      report(`deleting ${counted(remaining, "obsolete row")}`);
      await commit(tombstones);
      remaining -= tombstones.length;
    }
    await readToEnd(obsolete, context);
    if (obsolete.formerEnds().size === 0) return;
    await awaitConsumers(obsolete.formerEnds(), admin, context);
    report("writing the rows that are now in other partitions");
    for (const rows of obsolete.movedRows()) await commit(rows);
    await readToEnd(obsolete, context);
  });
  await noteIncomplete(misplacement(obsolete, context), context);
  await writeStep("finished", context);
}
