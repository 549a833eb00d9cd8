/** Warns if a new query writes to a topic that still has records, such as those of a dropped query (XC27). */
import { errorMessageOf } from "@vitrine/core";
import { startPositions } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { QueryDefinition } from "../catalog/command.ts";
import { rebuildAdvice } from "../topology/notices.ts";
import type { Draft, StatementContext } from "./statement-context.ts";

/** An offline partition does not prevent the statement, so it must not delay it for long. */
const LOOKUP_TIMEOUT_MS = 3_000;

export async function withEarlierResultsAdvice(draft: Draft, context: StatementContext): Promise<Draft> {
  const { change, newTopic, warnings = [] } = draft;
  if (change.kind !== "query" || newTopic !== undefined) return draft;
  const { query } = change;
  const replaced = context.state.queries.get(query.id)?.definition;
  // A replacement continues its own results, but removes none of the earlier ones.
  const message = replaced
    ? replaced.advice?.find(({ reason }) => reason === "earlier_results")?.message
    : await adviceForNewQuery(query, context);
  if (message === undefined) return draft;
  const advice = [...(query.advice ?? []), { reason: "earlier_results", message, count: null } as const];
  return { ...draft, change: { kind: "query", query: { ...query, advice } }, warnings: [...warnings, message] };
}

async function adviceForNewQuery(query: QueryDefinition, context: StatementContext): Promise<string | undefined> {
  const { sink } = query.plan;
  const topic = context.admin.engine.topic(sink.topic);
  const repeatsNothing = sink.kind === "STREAM" && query.latestTopics.length > 0;
  const isShared = context.state.queries.values().some(({ definition }) => definition.plan.sink.topic === sink.topic);
  if (topic === undefined || !query.createsSink || repeatsNothing || isShared) return undefined;
  const effect = sink.kind === "TABLE" ? "the table can have outdated rows" : "the stream can have duplicates";
  try {
    if (!(await hasRecords(topic, context))) return undefined;
    return `Topic ${sink.topic} had records before this query was created, so ${effect}. ${rebuildAdvice(sink)}`;
  } catch (error) {
    return (
      `The offsets of topic ${sink.topic} could not be read (${errorMessageOf(error)}). ` +
      `If it had records before this query was created, ${effect}.`
    );
  }
}

async function hasRecords(topic: TopicInfo, { admin: { engine } }: StatementContext): Promise<boolean> {
  const partitions = topic.partitions.map(({ partition }) => partition);
  const deadline = performance.now() + LOOKUP_TIMEOUT_MS;
  const positionsAt = (from: "earliest" | "latest") =>
    startPositions(engine, { topic, partitions, start: { from }, isolation: "uncommitted", deadline });
  const [starts, ends] = await Promise.all([positionsAt("earliest"), positionsAt("latest")]);
  return partitions.some((partition) => ends.get(partition)!.offset > starts.get(partition)!.offset);
}
