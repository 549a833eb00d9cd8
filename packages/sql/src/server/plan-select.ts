/** Decides how a SELECT runs, and infers the columns of undeclared topics. */
import { findTopic, KafkaError, type LogRecord, openRecordTail } from "@vitrine/kafka-client";
import type { Catalog, SourceDefinition, TopicLayout } from "../catalog/definitions.ts";
import { findingTimesAsNumbers } from "../expressions/times-as-numbers.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { inferLayout, labelsIn } from "../formats/infer-topic.ts";
import { readingForCaller } from "../formats/registry/record-schema.ts";
import type { Label } from "../formats/type-header.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { Query } from "../language/statement.ts";
import { formatType } from "../language/types.ts";
import { planTransient } from "../planner/plan-query.ts";
import { requireSource } from "../planner/sources.ts";
import { validResults } from "../planner/valid-results.ts";
import { preferringWideSums } from "../planner/wide-sums.ts";
import { planPull, type PullPlan, withSources } from "../pull/plan-pull.ts";
import { requireGraceIfFinal } from "../topology/grace.ts";
import { accessTo, requireAccess } from "./authorization.ts";
import { CATALOG_TIMEOUT_MS, SAMPLE_BYTES_MAX, SAMPLE_RECORDS_MAX } from "./limits.ts";
import type { ReadRequest } from "./open-reads.ts";
import { planningCatalog } from "./planning-catalog.ts";
import type { StatementContext } from "./statement-context.ts";
import { lookUpTopic } from "./topics.ts";
import { rejectMisspelledTopic, topicNamed } from "./undeclared-topics.ts";

/** The parts of a type header that a query can fall back to: all but the times, and then none. */
const FEWER_LABELS = [({ name }: Label) => !/Date|Time/.test(name), () => false];

interface PlannedSelect {
  readonly request: ReadRequest;
  readonly catalog: Catalog;
  readonly pull: PullPlan | null;
  readonly inferred: ReadonlySet<string>;
}

/** A push query has its plan in the request, and a pull query in `pull`. Subqueries are authorized too (XQ9). */
export async function planSelect(query: Query, sql: string, context: StatementContext): Promise<PlannedSelect> {
  const relations = [...query.sources];
  const inferred = new Map<string, SourceDefinition>();
  const encoded = FEWER_LABELS.map(() => new Map<string, SourceDefinition>());
  let blankTopic: string | null = null;
  for (const [position, relation] of relations.entries()) {
    const { name, at } = relation;
    if (context.state.sources.has(name) || inferred.has(name)) continue;
    const topic = await topicNamed(relation, context);
    if (topic === null) {
      // A quoted name that no topic has can mean a declared source.
      if (context.state.sources.has(name.toUpperCase()))
        relations[position] = { ...relation, name: name.toUpperCase() };
      else await rejectMisspelledTopic(relation, context);
      continue;
    }
    const { layout, plainLayouts, isBlank } = await sampleLayout(topic, context, at);
    inferred.set(name, { ...layout, name, kind: "STREAM", isReadOnly: true });
    for (const [level, plain] of plainLayouts.entries())
      encoded[level]!.set(name, { ...inferred.get(name)!, ...plain });
    if (isBlank) blankTopic = topic;
  }
  const exact = await planningCatalog(context, { read: relations, inferred });
  const catalog: Catalog = { ...exact, source: (name) => exact.source(name) ?? exact.source(name.toUpperCase()) };
  const planWith = (chosen: Catalog) => ({
    ...planRead(query, sql, chosen, blankTopic),
    inferred: new Set(inferred.keys()),
  });
  if (encoded[0]!.size === 0) return planWith(catalog);
  // The query may use the stored numbers, as in FROM_UNIXTIME(created / 1000) or created > 1700000000000000 (XF21).
  const catalogs = [catalog, ...encoded.map((sources) => withSources(catalog, sources))];
  const valid = validResults(catalogs, (chosen) => findingTimesAsNumbers(() => planWith(chosen))).toArray();
  return valid.find(({ offsets }) => offsets.isSubsetOf(valid.at(-1)!.offsets))?.plan ?? planWith(catalog);
}

function planRead(query: Query, sql: string, catalog: Catalog, blankTopic: string | null) {
  const sources = query.sources.map((relation) => requireSource(relation, catalog));
  if (query.emit !== null) requireGraceIfFinal(query);
  const request: ReadRequest = {
    kind: query.emit === null ? "pull" : "push",
    sql,
    sources: sources.map(({ name }) => name),
    access: sources.flatMap((source) => accessTo(source, "READ")),
    plan:
      query.emit &&
      explainingBlank(blankTopic, () => preferringWideSums(query, catalog, (chosen) => planTransient(query, chosen))),
  };
  const pull = query.emit === null ? explainingBlank(blankTopic, () => planPull(query, catalog)) : null;
  return { request, catalog, pull };
}

function explainingBlank<Plan>(blankTopic: string | null, plan: () => Plan): Plan {
  try {
    return plan();
  } catch (error) {
    if (blankTopic === null || !(error instanceof SqlError)) throw error;
    const cause = `Topic ${blankTopic} has no records or schema to infer columns from`;
    throw new SqlError(`${error.reason}. ${cause}; produce a record, or use CREATE STREAM`, error.at);
  }
}

export async function inferTopic(topic: string, context: StatementContext): Promise<TopicLayout> {
  return (await sampleLayout(topic, context)).layout;
}

/** With `isBlank`, the topic has neither records nor a value schema, so its columns are placeholders. */
async function sampleLayout(
  topic: string,
  context: StatementContext,
  at?: Position,
): Promise<{ layout: TopicLayout; plainLayouts: TopicLayout[]; isBlank: boolean }> {
  const { caller } = context.session;
  requireAccess(caller, [["READ", "TOPIC", topic]], at);
  if ((await lookUpTopic(context, topic)) === null) throw new SqlError(`topic ${topic} does not exist`, at, "notFound");
  const sample = await sampleOf(topic, context);
  const registry = readingForCaller(context.host.registry, caller);
  const layout = await inferLayout(topic, sample, registry);
  const hasTimes =
    usesRegistry(layout.valueFormat) && layout.columns.some(({ type }) => /DATE|TIME/.test(formatType(type)));
  const subsets =
    layout.valueFormat.readsTypeHeader || hasTimes ? FEWER_LABELS.map((keeps) => labelsIn(sample).filter(keeps)) : [];
  const plainLayouts = await Promise.all(subsets.map((labels) => inferLayout(topic, sample, registry, labels)));
  requireAccess(caller, accessTo(layout, "READ"), at);
  return { layout, plainLayouts, isBlank: sample.length === 0 && layout.valueFormat.name === "KAFKA" };
}

export async function sampleOf(topic: string, { admin: { engine }, session }: StatementContext): Promise<LogRecord[]> {
  const { partitions } = await findTopic(engine, topic);
  const start = { from: "last", count: Math.ceil(SAMPLE_RECORDS_MAX / partitions.length) } as const;
  const done = new AbortController();
  const timer = setTimeout(() => done.abort(), CATALOG_TIMEOUT_MS);
  const sample: LogRecord[] = [];
  let bytes = 0;
  try {
    const closing = AbortSignal.any([done.signal, session.signal]);
    const tail = await openRecordTail({ engine, closing }, { topic, start, isolation: "committed" });
    for (let event = await tail.next(); event !== null && event.type !== "caught-up"; event = await tail.next()) {
      if (event.type === "error") throw new KafkaError(event.failure);
      for (const record of event.type === "records" ? event.records : []) {
        bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
        if (sample.push(record) >= SAMPLE_RECORDS_MAX || bytes >= SAMPLE_BYTES_MAX) return sample;
      }
    }
    return sample;
  } finally {
    clearTimeout(timer);
    done.abort();
  }
}
