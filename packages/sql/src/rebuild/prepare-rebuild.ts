/** Validates REBUILD (XB1, XB2, XB5, XB15 to XB17). It changes nothing. */
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { PropertyList, RebuiltQuery } from "../catalog/command.ts";
import { withDependents } from "./order.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Name, StatementOf } from "../language/statement.ts";
import { sourcesOf, topicsOfPlan } from "../planner/sources.ts";
import { maySeeQuery, requireAccess, requireOwnership } from "../server/authorization.ts";
import { creatorOf } from "../server/caller.ts";
import { ownerOf, requireQuery, visibleId } from "../server/prepare-control.ts";
import { type Draft, findSource, type StatementContext } from "../server/statement-context.ts";
import { shapeOfTopic } from "../server/topics.ts";
import { foreignRecordObstacle, hasOnlyTransactionalResults } from "./foreign-records.ts";
import { changeEventObstacle, lostHistory, recreatedTopic, USE_REMAINING_RECORDS } from "./history.ts";
import { sourceTopicIdsOf } from "./offsets.ts";
import { replan } from "./replan.ts";
import { rewriteObstacle } from "./result-topic.ts";
import { changedSettings, withSettingsOf } from "./settings.ts";

export async function prepareRebuild({ name, select }: StatementOf<"rebuild">, context: StatementContext) {
  return draftRebuild(targetOf(name, context), { select, at: name.at }, context);
}

export async function draftRebuild(
  root: StoredQuery,
  statement: Pick<StatementOf<"rebuild">, "select" | "at">,
  given: StatementContext,
): Promise<Draft> {
  const { at } = statement;
  const { caller } = given.session;
  // Each query is planned against the new definitions of those before it.
  const context = { ...given, state: given.state.copy() };
  const { state, admin } = context;
  const queries = withDependents(root, [...state.queries.values()]);
  for (const query of queries)
    requireOwnership(caller, `rebuild ${visibleId(query, context)}`, { ...ownerOf(query), at });
  await admin.engine.loadTopics(null);
  await admin.reloadMetadata(queries.flatMap(({ definition }) => topicsOfPlan(definition.plan)));
  const rebuilt: RebuiltQuery[] = [];
  const warnings: string[] = [];
  for (const query of queries) {
    const select = query === root ? statement.select : null;
    const changed = query === root ? changedSettings(query.definition, given.session.properties) : [];
    const own = withSettingsOf(query, changed, context);
    try {
      await checkSink(query, at, context);
      const { definition, sql } = await replan(query, { select, at, isTarget: query === root }, changed, own);
      const creator = select === null ? query.creator : creatorOf(caller);
      const next = { ...query, definition, sql };
      await checkHistory(next, rebuilt, at, context);
      const sourceTopicIds = sourceTopicIdsOf(admin.engine, definition.plan);
      rebuilt.push({ definition: { ...definition, latestTopics: [], sourceTopicIds }, sql, creator });
      warnings.push(...warningsOf(query, changed), ...(await checkOtherProducers(query, at, context)));
      warnings.push(...(select && definition.advice ? definition.advice : []).map(messageOf));
      define(state, next);
    } catch (error) {
      if (!(error instanceof SqlError) || select !== null) throw error;
      throw query === root ? new SqlError(error.reason, at, error.code) : dependentError(query, error, at, context);
    }
  }
  const ids = rebuilt.map(({ definition }) => definition.id);
  const rebuild = { sinceMs: Date.now(), queries: rebuilt };
  return { change: { kind: "terminate", queries: ids, isAll: false, isRestart: true, rebuild }, warnings };
}

const messageOf = ({ message }: { readonly message: string }) => message;

function define(state: CatalogState, query: StoredQuery): void {
  const { id, plan } = query.definition;
  state.queries.set(id, query);
  state.sources.set(plan.sink.name, { ...state.sources.get(plan.sink.name)!, definition: plan.sink, plan });
}

function targetOf(name: Name, context: StatementContext): StoredQuery {
  const source = findSource(context, name);
  if (source === undefined) return requireQuery(context, name);
  const query = context.state.queryThatCreated(name.name);
  if (query !== undefined) return query;
  const fix =
    source.plan === null
      ? "name the result of a CREATE ... AS SELECT"
      : "its query was terminated, so run CREATE OR REPLACE ... AS SELECT instead";
  throw new SqlError(`no query computes ${formatName(name.name)}; ${fix}`, name.at);
}

function dependentError(query: StoredQuery, error: SqlError, at: Position, context: StatementContext): SqlError {
  const { id, plan } = query.definition;
  const reason = maySeeQuery(context.session.caller, query)
    ? `the dependent ${plan.sink.kind.toLowerCase()} ${formatName(plan.sink.name)} (query ${id}) cannot be rebuilt: ${error.reason}`
    : "a dependent query of another user cannot be rebuilt; ask an administrator to run the statement";
  return new SqlError(reason, at, error.code);
}

/** A rebuild replaces everything in the result topic, so the query must be its only writer. */
async function checkSink(query: StoredQuery, at: Position, context: StatementContext): Promise<void> {
  const { id, createsSink, plan } = query.definition;
  const { kind, topic } = plan.sink;
  const name = formatName(plan.sink.name);
  if (!createsSink)
    throw new SqlError(
      `INSERT INTO cannot take back the records that it has added to ${name}, so they would be duplicated; ` +
        `run TERMINATE ${id}, or use CREATE STREAM ... AS SELECT instead`,
      at,
    );
  const other = context.state.queries
    .values()
    .find(({ definition }) => definition.id !== id && definition.plan.sink.topic === topic);
  if (other !== undefined)
    throw new SqlError(
      `${visibleId(other, context)} also writes topic ${topic}, and its results would be deleted; terminate it first`,
      at,
    );
  if (context.plannedTopics.has(topic)) return;
  if ((await shapeOfTopic(context, topic)) === null)
    throw new SqlError(`topic ${topic} of ${name} no longer exists; create it first`, at);
  const { caller } = context.session;
  if (kind === "STREAM") requireAccess(caller, [["DELETE", "TOPIC", topic]], at);
  const mayName = (group: string) => caller.permissions.allows("DESCRIBE", "GROUP", group);
  const obstacle = await rewriteObstacle(plan.sink, context, mayName);
  if (obstacle !== null) throw new SqlError(obstacle, at);
}

async function checkHistory(
  { definition }: StoredQuery,
  before: readonly RebuiltQuery[],
  at: Position,
  { admin, state, plannedTopics }: StatementContext,
): Promise<void> {
  const unfinished = state.queries.values().filter(({ rebuild }) => rebuild !== undefined);
  const rewritten = new Set([...before, ...unfinished].map((query) => query.definition.plan.sink.topic));
  const { root } = definition.plan;
  for (const source of sourcesOf(root)) {
    if (rewritten.has(source.topic) || plannedTopics.has(source.topic)) continue;
    if (root.kind === "changes") {
      const obstacle = await changeEventObstacle(root, definition, admin, state);
      if (obstacle !== null) throw new SqlError(obstacle, at);
      continue;
    }
    const recreated = recreatedTopic(source, definition, admin);
    if (recreated !== null)
      throw new SqlError(
        `${recreated}, so a rebuild would delete the results of its earlier records; to accept that, run TERMINATE ` +
          `${definition.id}, and repeat the query's statement with CREATE OR REPLACE`,
        at,
      );
    const loss = await lostHistory(source, admin, state);
    if (loss !== null) throw new SqlError(`${loss}, so a rebuild would lose results; ${USE_REMAINING_RECORDS}`, at);
  }
}

/** XB17. Returns a warning if the query's own results cannot be told from the records of others. */
async function checkOtherProducers({ definition }: StoredQuery, at: Position, context: StatementContext) {
  const { topic } = definition.plan.sink;
  if (context.plannedTopics.has(topic)) return [];
  const obstacle = await foreignRecordObstacle(definition, context);
  if (obstacle !== null) throw new SqlError(obstacle, at);
  if (hasOnlyTransactionalResults(definition, context)) return [];
  return [
    `Topic ${topic} has results of an at-least-once query, so any records that other producers wrote outside ` +
      "transactions are deleted too.",
  ];
}

function warningsOf(
  { definition: { id, plan, latestTopics }, isPaused }: StoredQuery,
  changed: PropertyList,
): string[] {
  return [
    changed.length > 0 &&
      `Query ${id} now has these settings of the session: ${changed.map((pair) => pair.join(" = ")).join(", ")}.`,
    plan.sink.kind === "STREAM" &&
      `All records of stream ${formatName(plan.sink.name)} are deleted, and the query's results are written again at ` +
        "new offsets. A consumer that has read them gets them twice.",
    plan.lateTopic !== undefined && `Query ${id} writes its late rows to topic ${plan.lateTopic} again.`,
    latestTopics.length > 0 &&
      `Query ${id} now also reads the records that ${latestTopics.join(" and ")} had before it was created.`,
    isPaused && `Query ${id} is paused, so the rebuild waits for RESUME ${id}.`,
  ].filter((warning) => warning !== false);
}
