/** What a server does in each phase of a rebuild. Every server does it, and each step can be repeated (XB10). */
import { Admin, sleep } from "@vitrine/kafka-client";
import { graphOf } from "@vitrine/streams/embedding";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { RebuildStep } from "../catalog/command.ts";
import { remainingOffsets } from "./order.ts";
import { sourcesOf } from "../planner/sources.ts";
import type { Notice } from "../queries/query-result.ts";
import { type ApplicationHost, newApplicationId } from "../server/query-application.ts";
import { awaitStopped, type RestartParts } from "../server/restarts.ts";
import type { Draft } from "../server/statement-context.ts";
import { buildPersistent } from "../topology/build.ts";
import { counted } from "../topology/notices.ts";
import { ObsoleteRows } from "../views/obsolete-rows.ts";
import { lostHistory } from "./history.ts";
import { committedOffsets, offsetsOf, offsetsOfAll, rebuiltFrom, topicIdOf } from "./offsets.ts";
import { tombstoneProducer } from "./tombstone-producer.ts";

const POLL_MS = 200;

export interface StepContext extends RestartParts {
  readonly host: ApplicationHost;
  readonly query: StoredQuery;
  /** Aborted when the query leaves the phase. */
  readonly signal: AbortSignal;
  /** Reads the command topic to its end, and throws if the query has left the phase. */
  readonly confirm: () => Promise<void>;
  readonly isCurrent: (state: CatalogState) => boolean;
  readonly report: (progress: string) => void;
}

async function write(sql: string, draftOf: (query: StoredQuery) => Draft, context: StepContext): Promise<void> {
  const { writer, contextOf, isCurrent, query } = context;
  await writer.change(sql, contextOf, ({ state }) => {
    if (!isCurrent(state)) return { unchanged: "another server has taken this step" };
    const current = state.queries.get(query.definition.id)!;
    return { ...draftOf(current), creator: current.creator };
  });
}

function writeStep(kind: RebuildStep["kind"], context: StepContext): Promise<void> {
  const { id } = context.query.definition;
  const change = { kind: "resume", queries: [], isAll: true, rebuildStep: { kind, query: id } } as const;
  return write(`REBUILD ${id};`, () => ({ change }), context);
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
  await admin.reloadMetadata([topic]);
  const ends = await offsetsOf(engine, topic, "latest");
  // Otherwise another server may have started the query, and `ends` would include new results.
  await context.confirm();
  if (plan.sink.kind === "STREAM")
    await admin.deleteRecordsOfAll(ends.map((offset, partition) => ({ topic, partition, offset })));
  const { state } = contextOf();
  const sources = sourcesOf(plan.root);
  const startOffsets = new Map(sources.map((source) => [source.topic, rebuiltFrom(engine, state, source.topic)]));
  const losses = await Promise.all(sources.map((source) => lostHistory(source, admin, state)));
  const lost = losses.flatMap((loss): Notice[] =>
    loss === null ? [] : [{ reason: "error", message: `The last rebuild is incomplete: ${loss}.`, count: null }],
  );
  await write(
    query.sql,
    ({ definition }) => {
      const advice = [...(definition.advice ?? []), ...lost];
      const started = { ...definition, applicationId: newApplicationId(host, id), ...(lost.length > 0 && { advice }) };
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
  const sources = [...new Set(sourcesOf(plan.root).map(({ topic }) => topic))];
  const { subtopologies } = graphOf(buildPersistent(plan, { registry, onProblem: () => undefined })).plan(
    applicationId,
  );
  const internal = subtopologies.flatMap(({ sourceTopics }) => sourceTopics).filter((name) => !sources.includes(name));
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
  if (plan.sink.kind === "STREAM") return writeStep("finished", context);
  report("looking for obsolete rows");
  using obsolete = new ObsoleteRows(engine, plan.sink.topic, starts);
  await obsolete.read(await offsetsOf(engine, plan.sink.topic, "latest"), signal);
  await writeStep(obsolete.count() === 0 ? "finished" : "caughtUp", context);
}

async function hasMembers(admin: Admin, groupId: string): Promise<boolean> {
  return ((await admin.findGroup(groupId))?.members.length ?? 0) > 0;
}

/** Writes the tombstones while no server runs the query (XB7, XB8). */
export async function deleteObsolete(starts: readonly number[], context: StepContext): Promise<void> {
  const { host, query, signal, report } = context;
  const { engine } = host;
  const admin = new Admin(engine);
  const { id, applicationId, plan } = query.definition;
  report("waiting for every server to suspend the query, to delete obsolete rows");
  using obsolete = new ObsoleteRows(engine, plan.sink.topic, starts);
  while ((await hasMembers(admin, applicationId)) && !signal.aborted) await sleep(POLL_MS, signal);
  // The long read precedes the fence, so that a server that is fenced has lost little.
  await obsolete.read(await offsetsOf(engine, plan.sink.topic, "latest"), signal);
  const producer = tombstoneProducer(host, id);
  try {
    await producer.initTransactions();
    await context.confirm();
    await obsolete.read(await offsetsOf(engine, plan.sink.topic, "latest"), signal);
    let remaining = obsolete.count();
    for (const tombstones of obsolete.tombstones()) {
      signal.throwIfAborted();
      report(`deleting ${counted(remaining, "obsolete row")}`);
      producer.beginTransaction();
      await Promise.all(tombstones.map((tombstone) => producer.produce(tombstone)));
      if (await hasMembers(admin, applicationId)) {
        await producer.abortTransaction();
        throw new Error("a server still runs the query");
      }
      await producer.commitTransaction();
      remaining -= tombstones.length;
    }
  } finally {
    producer.cancel();
  }
  await writeStep("finished", context);
}
