/** Validates CREATE, ALTER and INSERT INTO ... SELECT. */
import { upgradeObstacle } from "@vitrine/kafka-client";
import type { StoredQuery, StoredSource } from "../catalog/catalog-state.ts";
import type { QueryDefinition } from "../catalog/command.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { rejectTableOfEvents } from "../cdc/raw-events.ts";
import { SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Name, StatementOf } from "../language/statement.ts";
import { isSameType } from "../language/types.ts";
import { adviceFor } from "../planner/advice.ts";
import { alterSource, columnsToInfer, defineSource } from "../planner/define-source.ts";
import { joinsStructKeyInPlace } from "../planner/joins.ts";
import { mistakeInParsedPattern } from "../planner/mistakes.ts";
import { planCreateAs, planInsertSelect, schemasToCheck } from "../planner/plan-persistent.ts";
import { withCurrentRules } from "../planner/plan-version.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { validResults } from "../planner/valid-results.ts";
import { sourcesOf } from "../planner/sources.ts";
import { checkReplacement, widenedTo } from "../planner/upgrade.ts";
import { planWidestSink } from "../planner/wide-sinks.ts";
import { preferringWideSums } from "../planner/wide-sums.ts";
import { sourceTopicIdsOf } from "../rebuild/offsets.ts";
import { accessTo, isCreator, requireAccess, requireOwnership, requireWriter, subjectsOf } from "./authorization.ts";
import { requireGraceIfFinal } from "../topology/grace.ts";
import { earlierSemanticsWarning } from "./earlier-semantics.ts";
import { withLateTopic } from "./late-topic.ts";
import { SOURCES_MAX } from "./limits.ts";
import { planningCatalog } from "./planning-catalog.ts";
import { hasEnvelope, planChangeTable } from "./prepare-change-table.ts";
import { visibleId } from "./prepare-control.ts";
import { planSettingsOf } from "./properties.ts";
import { createApplication, newApplicationId } from "./query-application.ts";
import { cacheDefaultsFor, timeDefaultsFor, withDefaults } from "./query-defaults.ts";
import { checkHasRegistry, readSchemas } from "./schemas.ts";
import { withConnector } from "./source-connectors.ts";
import { type Draft, findSource, type Prepared, requireSource, type StatementContext } from "./statement-context.ts";
import { checkWritable, planTopic } from "./topics.ts";
import { inputTopicsOf } from "./upstream-queries.ts";

type Creation = StatementOf<"create" | "createAs">;

/** The source that is replaced, if there is one. */
function checkName(statement: Creation, context: StatementContext): StoredSource | { unchanged: string } | undefined {
  const { name, at } = statement.name;
  const existing = findSource(context, statement.name);
  if (existing === undefined) {
    if (context.state.sources.size < SOURCES_MAX) return undefined;
    throw new SqlError(`the limit of ${SOURCES_MAX} streams and tables is reached; drop one`, at);
  }
  const { kind, topic } = existing.definition;
  const described = `${kind.toLowerCase()} ${formatName(name)}`;
  // The statements that follow would use another user's topic.
  const origin = isCreator(context.session.caller, existing.creator)
    ? ""
    : `; another user created it on topic ${topic}`;
  if (statement.ifNotExists) return { unchanged: `${described} already exists${origin}` };
  if (!statement.orReplace)
    throw new SqlError(`${described} already exists; drop it, or use CREATE OR REPLACE or IF NOT EXISTS`, at);
  if (!context.properties.isOn("ksql.create.or.replace.enabled"))
    throw new SqlError(`cannot replace ${described}, because ksql.create.or.replace.enabled is false`, at);
  requireOwnership(context.session.caller, `replace ${described}`, { creator: existing.creator, topic, at });
  return existing;
}

export async function prepareCreate(statement: StatementOf<"create">, context: StatementContext): Promise<Prepared> {
  const { at } = statement.name;
  const { caller } = context.session;
  const existing = checkName(statement, context);
  if (existing !== undefined && "unchanged" in existing) return existing;
  if (hasEnvelope(statement)) return prepareChangeTable(statement, existing, context);
  if (context.state.queryThatCreated(statement.name.name) !== undefined)
    throw new SqlError(`a query writes ${formatName(statement.name.name)}; use CREATE OR REPLACE ... AS SELECT`, at);
  requireWriter(caller, at);
  const { source, topicSettings } = await declaredSource(statement, existing?.definition, context);
  // A producer may declare a stream for INSERT, without the permission to read it.
  if (!caller.permissions.allows("WRITE", "TOPIC", source.topic))
    requireAccess(caller, [["READ", "TOPIC", source.topic]], at);
  if (existing !== undefined) checkReplacement(widenedTo(existing.definition, source), source, at);
  // A script that has declared the source before must still run.
  const mistake = existing === undefined ? mistakeInParsedPattern(source.timestamp?.format ?? "") : null;
  if (mistake !== null) throw new SqlError(mistake, at);
  if (existing === undefined) rejectTableOfEvents(source, at);
  checkHasRegistry(source, context);
  const newTopic = await planTopic(context, source.topic, topicSettings, at);
  // Reading needs no registered schema, so a caller that may not register one can still declare the source.
  const mayRegister = subjectsOf(source).every((subject) => caller.permissions.allows("WRITE", "SUBJECT", subject));
  const registered = mayRegister && !source.isReadOnly ? source : undefined;
  const valueFormat = {
    ...source.valueFormat,
    ...(source.valueFormat.name === "JSON" && { readsTypeHeader: true as const }),
  };
  const warnings = existing === undefined ? [] : narrowerReaders(existing.definition, source, context);
  return { change: { kind: "create", source: { ...source, valueFormat } }, newTopic, registered, warnings };
}

/** Release 0.6.0 can read a database's times only as numbers, and the sources that it inferred keep them (XF24). */
async function declaredSource(
  statement: StatementOf<"create">,
  old: SourceDefinition | undefined,
  context: StatementContext,
) {
  const { at } = statement.name;
  const settings = planSettingsOf(context.properties);
  const requests = columnsToInfer(statement, settings);
  const define = async (hasTimes: boolean) =>
    defineSource(statement, await readSchemas(requests, context, at, hasTimes), settings);
  const plain = await define(false);
  const continues = (next: SourceDefinition) => checkReplacement(widenedTo(old!, next), next, at);
  if (requests.length === 0 || (old !== undefined && !validResults([plain.source], continues).next().done))
    return plain;
  return old === undefined && (await upgradeObstacle(context.host.engine, "plan 5")) !== null ? plain : define(true);
}

/** A query has the types in its plan, so it continues to keep wider values as dead letters. */
function narrowerReaders(old: SourceDefinition, next: SourceDefinition, context: StatementContext): string[] {
  if (old.columns.every(({ type }, at) => isSameType(type, next.columns[at]!.type))) return [];
  const ids = new Set(context.state.queriesThatRead(old.name).map((query) => visibleId(query, context)));
  return ids.size === 0 ? [] : [`These queries read the earlier types until you REBUILD them: ${[...ids].join(", ")}.`];
}

async function prepareChangeTable(
  statement: StatementOf<"create">,
  existing: StoredSource | undefined,
  context: StatementContext,
): Promise<Draft> {
  const { name, at } = statement.name;
  const { plan, topicSettings, warnings } = await planChangeTable(statement, existing, context);
  const newTopic = await planTopic(context, plan.sink.topic, topicSettings, at);
  const replaced = context.state.queryThatCreated(name);
  const id = replaced?.definition.id ?? unusedId(`CDC_${name.toUpperCase().replaceAll(/\W/g, "_")}`, context);
  const planned = { id, plan, createsSink: true, resultPartitions: newTopic?.partitions };
  const query = await withConnector(defineQuery(planned, replaced, statement, context), replaced?.definition, context);
  return { change: { kind: "query", query }, newTopic, warnings };
}

export async function prepareAlter(statement: StatementOf<"alter">, context: StatementContext): Promise<Draft> {
  const { name, at } = statement.name;
  const { definition, creator, plan } = requireSource(context, statement.name);
  requireOwnership(context.session.caller, `alter ${formatName(name)}`, { creator, topic: definition.topic, at });
  if (plan?.root.kind === "changes")
    throw new SqlError(`${formatName(name)} has an ENVELOPE; repeat its statement with CREATE OR REPLACE`, at);
  if (plan !== null)
    throw new SqlError(`${formatName(name)} was created by a query; use CREATE OR REPLACE ... AS SELECT`, at);
  const catalog = await planningCatalog(context, {});
  return { change: { kind: "alter", source: alterSource(statement, { ...catalog, source: () => definition }) } };
}

export async function prepareCreateAs(
  statement: StatementOf<"createAs">,
  context: StatementContext,
): Promise<Prepared> {
  const { name, at } = statement.name;
  const { state, session } = context;
  const existing = checkName(statement, context);
  if (existing !== undefined && "unchanged" in existing) return existing;
  const replaced = state.queryThatCreated(name);
  requireGraceIfFinal(statement.query, replaced?.definition.plan);
  const named = await planningCatalog(context, {
    read: statement.query.sources,
    continued: replaced?.definition.plan,
    purpose: "persistent",
  });
  const settings = planSettingsOf(context.properties);
  const old = replaced?.definition.plan ?? existing?.definition;
  const planWith = (trustsStructKeys: boolean) =>
    planWidestSink(statement, { ...named, trustsStructKeys }, settings, old);
  // A plan does not record its rule: a new one also joins in place if the table has one partition.
  const mayTrust = replaced !== undefined && joinsStructKeyInPlace(replaced.definition.plan.root);
  const [current] = validResults(mayTrust ? [false] : [], planWith);
  const { plan, topicSettings, catalog } = current ?? planWith(mayTrust);
  checkWritable(plan.sink.topic, at);
  requireAccess(session.caller, accessTo(plan.sink, "WRITE"), at);
  checkHasRegistry(plan.sink, context);
  const requests = schemasToCheck(plan.sink);
  if (requests.length > 0) planCreateAs(statement, catalog, await readSchemas(requests, context, at), settings);
  const newTopic = await planTopic(context, plan.sink.topic, topicSettings, at);
  const prefix = plan.sink.kind === "STREAM" ? "CSAS" : "CTAS";
  const id = replaced?.definition.id ?? unusedId(`${prefix}_${name.toUpperCase().replaceAll(/\W/g, "_")}`, context);
  const advice = adviceFor(statement.query);
  return {
    ...draftQuery(
      {
        id,
        plan: await withLateTopic(plan, context, at),
        createsSink: true,
        advice,
        resultPartitions: newTopic?.partitions,
      },
      replaced,
      statement,
      context,
    ),
    newTopic,
    registered: plan.sink,
  };
}

export async function prepareInsertSelect(statement: StatementOf<"insertSelect">, context: StatementContext) {
  const { name } = statement;
  requireGraceIfFinal(statement.query);
  const catalog = await planningCatalog(context, {
    read: statement.query.sources,
    written: name,
    purpose: "persistent",
  });
  const { plan, queryId } = preferringWideSums(statement.query, catalog, (chosen) =>
    planInsertSelect(statement, chosen),
  );
  checkWritable(plan.sink.topic, name.at);
  if (queryId !== null && context.state.queries.has(queryId))
    throw new SqlError(`query ${queryId} already exists; choose another QUERY_ID`, statement.properties[0]?.at);
  return draftQuery(
    {
      id: queryId ?? unusedId("INSERTQUERY", context),
      plan: await withLateTopic(plan, context, name.at),
      createsSink: false,
      advice: adviceFor(statement.query),
    },
    undefined,
    statement,
    context,
  );
}

/** A QUERY_ID may have taken the usual one. */
function unusedId(prefix: string, { state }: StatementContext): string {
  let number = state.revision;
  while (state.queries.has(`${prefix}_${number}`)) number++;
  return `${prefix}_${number}`;
}

function draftQuery(...[planned, replaced, statement, context]: Parameters<typeof defineQuery>): Draft {
  const query = defineQuery(planned, replaced, statement, context);
  const earlier = replaced === undefined ? earlierSemanticsWarning({ definition: query, sql: "" }) : null;
  const warnings = (planned.advice ?? []).map(({ message }) => message).concat(earlier ?? []);
  return { change: { kind: "query", query }, warnings };
}

export function defineQuery(
  planned: Pick<QueryDefinition, "id" | "plan" | "createsSink" | "advice"> & {
    readonly resultPartitions?: number | undefined;
  },
  replaced: StoredQuery | undefined,
  statement: StatementOf<"create" | "createAs" | "insertSelect">,
  context: StatementContext,
): QueryDefinition {
  const { id, plan, createsSink, advice = [], resultPartitions = replaced?.definition.resultPartitions } = planned;
  const { host, state, session, properties } = context;
  const { at } = statement.name;
  const limit = properties.number("ksql.query.persistent.active.limit")!;
  if (replaced === undefined && state.queries.size >= limit)
    throw new SqlError(
      `the limit of ${limit} persistent queries is reached; terminate one, or raise ksql.query.persistent.active.limit`,
      at,
    );
  checkHasNoCycle(plan, at, context);
  const sources = statement.kind === "create" ? [] : sourcesOf(plan.root);
  // The default is for push queries. A stored result that omits the existing records is wrong unless it is wanted.
  const startsAtEnd =
    replaced === undefined &&
    properties.isSet("auto.offset.reset") &&
    properties.text("auto.offset.reset") === "latest";
  const streams = sources.filter(({ kind }) => kind === "STREAM");
  const definition: QueryDefinition = {
    id,
    applicationId: newApplicationId(host, id),
    plan: withCurrentRules(plan, replaced?.definition.plan),
    sources: sources.map(({ name }) => name),
    createsSink,
    latestTopics: startsAtEnd ? [...new Set(streams.map(({ topic }) => topic))] : [],
    sourceTopicIds: replaced?.definition.sourceTopicIds ?? sourceTopicIdsOf(host.engine, plan),
    ...(resultPartitions !== undefined && { resultPartitions }),
    properties: [...session.properties],
    ...(advice.length > 0 && { advice }),
  };
  const defaults = [
    ...timeDefaultsFor(replaced?.definition),
    ...("query" in statement ? cacheDefaultsFor(statement.query) : []),
  ];
  const query = withDefaults(definition, defaults, properties);
  createApplication(host, query, properties, { onProblem: () => undefined });
  return query;
}

function outputsOf({ sink, lateTopic }: PersistentPlan): string[] {
  return lateTopic === undefined ? [sink.topic] : [sink.topic, lateTopic];
}

/** Records would circulate forever, and fill the disks. */
function checkHasNoCycle(plan: PersistentPlan, at: Name["at"], { state }: StatementContext): void {
  const { root, sink, lateTopic } = plan;
  const reached = new Set(outputsOf(plan));
  const readersByTopic = Map.groupBy(
    state.queries
      .values()
      .flatMap(({ definition }) =>
        inputTopicsOf(definition, state).map((from) => ({ from, to: outputsOf(definition.plan) })),
      ),
    ({ from }) => from,
  );
  for (const topic of reached)
    for (const { to } of readersByTopic.get(topic) ?? []) for (const output of to) reached.add(output);
  const source = sourcesOf(root).find(({ topic }) => reached.has(topic));
  if (source === undefined) return;
  const names = `${formatName(sink.name)}${lateTopic === undefined ? "" : ` or topic ${lateTopic}`} to ${formatName(source.name)}`;
  throw new SqlError(
    `the query would read its own output, because other queries lead from ${names}; write to another stream`,
    at,
  );
}
