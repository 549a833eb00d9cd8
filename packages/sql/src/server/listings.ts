/** The data of SHOW and DESCRIBE (XC14). */
import { findTopic, startPositions } from "@vitrine/kafka-client";
import type { StoredQuery, StoredSource } from "../catalog/catalog-state.ts";
import { allFunctions } from "../functions/registry.ts";
import type { Name, StatementOf } from "../language/statement.ts";
import type { Field } from "../language/types.ts";
import { TRANSLATED_FUNCTIONS } from "../planner/translator.ts";
import { mayDescribe, maySeePlan, maySeeQuery } from "./authorization.ts";
import { CATALOG_TIMEOUT_MS } from "./limits.ts";
import {
  describePersistent,
  describeRead,
  type QueryContext,
  summarizePersistent,
  summarizeRead,
} from "./query-descriptions.ts";
import type {
  FunctionSummary,
  GroupOffsets,
  QuerySummary,
  SourceDescription,
  StatementOutcome,
  TopicSummary,
} from "./results.ts";
import { type StatementContext, unknownName, visibleSources } from "./statement-context.ts";
import { isSystemTopic, shapeOfTopic, visibleTopicNames } from "./topics.ts";
import { inputTopicsOf } from "./upstream-queries.ts";

export async function show(statement: StatementOf<"show">, context: QueryContext): Promise<StatementOutcome> {
  const { listing, isExtended, isDescribed } = statement;
  switch (listing) {
    case "STREAMS":
    case "TABLES": {
      const sourceKind = listing === "STREAMS" ? "STREAM" : "TABLE";
      const sources = visibleSources(context).filter(({ definition }) => definition.kind === sourceKind);
      if (!isExtended && !isDescribed)
        return { kind: "sources", sourceKind, sources: sources.map(({ definition }) => definition) };
      const descriptions = [];
      for (const source of sources) descriptions.push(await describeSource(source, isExtended, context));
      return { kind: "sourceDescriptions", descriptions, isExtended };
    }
    case "TOPICS":
    case "ALL TOPICS":
      return { kind: "topics", topics: await listTopics(listing === "ALL TOPICS", isExtended, context), isExtended };
    case "QUERIES": {
      if (!isExtended) return { kind: "queries", queries: listQueries(context) };
      const persistent = visibleQueries(context).map((query) => describePersistent(query, context));
      const reads = context.reads.visibleTo(context.session.caller).map((read) => describeRead(read));
      return { kind: "queryDescriptions", descriptions: [...persistent, ...reads] };
    }
    case "FUNCTIONS":
      return { kind: "functions", functions: listFunctions() };
    case "TYPES":
      return { kind: "types", types: listTypes(context) };
    case "PROPERTIES": {
      const serviceId = { name: "ksql.service.id", value: context.host.serviceId, origin: "server" } as const;
      const properties = [...context.properties.list(), { ...serviceId, isEditable: false }];
      return { kind: "properties", properties: properties.sort(byName) };
    }
    case "VARIABLES":
      return { kind: "variables", variables: new Map(context.session.variables) };
    case "CONNECTORS":
    case "SOURCE CONNECTORS":
    case "SINK CONNECTORS":
    case "CONNECTOR PLUGINS":
      throw new TypeError(`the HTTP layer runs SHOW ${listing}`);
  }
}

function byName(first: { readonly name: string }, second: { readonly name: string }): number {
  return first.name < second.name ? -1 : 1;
}

function visibleQueries(context: StatementContext, queries: Iterable<StoredQuery> = context.state.queries.values()) {
  return [...queries].filter((query) => maySeeQuery(context.session.caller, query));
}

export function listQueries(context: QueryContext): QuerySummary[] {
  return [
    ...visibleQueries(context).map((query) => summarizePersistent(query, context)),
    ...context.reads.visibleTo(context.session.caller).map((read) => summarizeRead(read)),
  ];
}

export function listTypes({ state }: StatementContext): Field[] {
  return Array.from(state.types, ([name, { type }]) => ({ name, type })).sort(byName);
}

export function listFunctions(): FunctionSummary[] {
  const own = allFunctions().map(({ name, kind, category, description, overloads }) => ({
    name,
    kind,
    category,
    description,
    signatures: overloads.map(({ parameters, returns }) => ({
      parameters,
      returns: typeof returns === "string" ? returns : returns.text,
    })),
  }));
  return [...own, ...TRANSLATED_FUNCTIONS].sort(byName);
}

export function describeFunction(name: Name): FunctionSummary {
  const functions = listFunctions();
  const found = functions.find((summary) => summary.name === name.name.toUpperCase());
  if (found !== undefined) return found;
  const names = functions.map((summary) => summary.name);
  throw unknownName("function", name, names, "SHOW FUNCTIONS lists them");
}

export async function describeSource(
  { definition: source, sql, creator, plan }: StoredSource,
  isExtended: boolean,
  context: QueryContext,
): Promise<SourceDescription> {
  const { state, session } = context;
  const readers = visibleQueries(context, state.queriesThatRead(source.name));
  const writers = visibleQueries(context, state.queriesThatWrite(source.name));
  const shape = (await shapeOfTopic(context, source.topic)) ?? { partitions: 0, replicationFactor: 0 };
  // The statement of a derived source names its inputs.
  const isSqlVisible = plan === null || maySeePlan(session.caller, plan, creator);
  return {
    source,
    sql: isSqlVisible ? sql : "",
    readQueries: readers.map((query) => summarizePersistent(query, context)),
    writeQueries: writers.map((query) => summarizePersistent(query, context)),
    ...shape,
    dependents: [...new Set(readers.map(({ definition }) => definition.plan.sink.name))].sort(),
    offsets: isExtended ? await Promise.all(writers.map((query) => offsetsOf(query, context))) : [],
  };
}

async function offsetsOf({ definition }: StoredQuery, context: StatementContext): Promise<GroupOffsets> {
  const { admin, state, session } = context;
  const groupId = definition.applicationId;
  const committed = await admin.fetchOffsets(groupId);
  const deadline = performance.now() + CATALOG_TIMEOUT_MS;
  const topics = [];
  for (const name of new Set(inputTopicsOf(definition, state))) {
    if (!mayDescribe(session.caller, name) || (await shapeOfTopic(context, name)) === null) continue;
    const topic = await findTopic(admin.engine, name);
    const numbers = topic.partitions.map(({ partition }) => partition);
    const query = { topic, partitions: numbers, isolation: "committed", deadline } as const;
    const starts = await startPositions(admin.engine, { ...query, start: { from: "earliest" } });
    const ends = await startPositions(admin.engine, { ...query, start: { from: "latest" } });
    const offsets = new Map(committed.filter((row) => row.topic === name).map((row) => [row.partition, row.offset]));
    const partitions = numbers.map((partition) => ({
      partition,
      startOffset: starts.get(partition)!.offset,
      endOffset: ends.get(partition)!.offset,
      committedOffset: offsets.get(partition) ?? null,
    }));
    topics.push({ topic: name, partitions });
  }
  return { groupId, topics };
}

async function listTopics(isAll: boolean, isExtended: boolean, context: StatementContext): Promise<TopicSummary[]> {
  const { admin, session } = context;
  const names = (await visibleTopicNames(context)).filter((name) => isAll || !isSystemTopic(name)).sort();
  const listed = isExtended ? (await admin.listGroups()).groups : [];
  const visible = listed.filter(({ group }) => session.caller.permissions.allows("DESCRIBE", "GROUP", group));
  const groups = visible.length === 0 ? [] : await admin.describeGroups(visible);
  return names.map((name) => {
    const counts = groups.map(({ members }) => members.filter(({ assigned }) => Object.hasOwn(assigned, name)).length);
    return {
      name,
      replicaCounts: admin.engine.topic(name)?.partitions.map(({ replicas }) => replicas.length) ?? [],
      consumerCount: counts.reduce((sum, count) => sum + count, 0),
      groupCount: counts.filter((count) => count > 0).length,
    };
  });
}
