/** Validates REBUILD (XB1, XB2, XB5). It changes nothing. */
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { RebuiltQuery } from "../catalog/command.ts";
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
import { configsOf, lostHistory } from "./history.ts";
import { replan, withSettingsOf } from "./replan.ts";

const NAMES_SHOWN_MAX = 10;

export async function prepareRebuild(statement: StatementOf<"rebuild">, given: StatementContext): Promise<Draft> {
  const { at } = statement.name;
  const { caller } = given.session;
  // Each query is planned against the new definitions of those before it.
  const context = { ...given, state: given.state.copy() };
  const { state, admin } = context;
  const root = targetOf(statement.name, context);
  const queries = withDependents(root, [...state.queries.values()]);
  for (const query of queries)
    requireOwnership(caller, `rebuild ${visibleId(query, context)}`, { ...ownerOf(query), at });
  await admin.engine.loadTopics?.(null);
  await admin.reloadMetadata(queries.flatMap(({ definition }) => topicsOfPlan(definition.plan)));
  const rebuilt: RebuiltQuery[] = [];
  const warnings: string[] = [];
  for (const query of queries) {
    const select = query === root ? statement.select : null;
    const own = withSettingsOf(query, query === root ? given.session.properties : new Map(), context);
    try {
      await checkSink(query, at, context);
      const { definition, sql } = await replan(query, { select, at }, own);
      const creator = select === null ? query.creator : creatorOf(caller);
      const next = { ...query, definition, sql };
      await checkHistory(next, rebuilt, at, context);
      rebuilt.push({ definition: { ...definition, latestTopics: [] }, sql, creator });
      warnings.push(...warningsOf(query), ...(select && definition.advice ? definition.advice : []).map(messageOf));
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
      : "its query was terminated, so run CREATE OR REPLACE ... AS SELECT first";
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
  if (kind === "TABLE") return;
  requireAccess(context.session.caller, [["DELETE", "TOPIC", topic]], at);
  if ((await configsOf(context.admin, topic)).get("cleanup.policy") === "compact")
    throw new SqlError(
      `the records of stream ${name} cannot be deleted; set cleanup.policy=delete on topic ${topic}`,
      at,
    );
  const groups = await consumersOf(topic, context);
  if (groups.length > 0)
    throw new SqlError(
      `a rebuild writes every record of stream ${name} again, so these consumer groups would get duplicates: ` +
        `${groups.slice(0, NAMES_SHOWN_MAX).join(", ")}; stop them and delete their offsets, or create another stream`,
      at,
    );
}

/** The groups that have committed an offset in the topic, except those of this service, which are rebuilt too. */
async function consumersOf(topic: string, { admin, host, session }: StatementContext): Promise<string[]> {
  const { groups, unavailable } = await admin.listGroups();
  if (unavailable.length > 0)
    throw new SqlError(`the consumer groups of topic ${topic} cannot be listed; retry later`, undefined, "notReady");
  const consumers = new Set<string>();
  for (const { group } of groups) {
    if (group.startsWith(`_vitrine-sql-${host.serviceId}-`)) continue;
    if ((await admin.fetchOffsets(group)).every((committed) => committed.topic !== topic)) continue;
    consumers.add(session.caller.permissions.allows("DESCRIBE", "GROUP", group) ? group : "a group of another user");
  }
  return [...consumers];
}

async function checkHistory(
  { definition }: StoredQuery,
  before: readonly RebuiltQuery[],
  at: Position,
  { admin, state, plannedTopics }: StatementContext,
): Promise<void> {
  const unfinished = state.queries.values().filter(({ rebuild }) => rebuild !== undefined);
  const rewritten = new Set([...before, ...unfinished].map((query) => query.definition.plan.sink.topic));
  for (const source of sourcesOf(definition.plan.root)) {
    if (rewritten.has(source.topic) || plannedTopics.has(source.topic)) continue;
    const loss = await lostHistory(source, admin, state);
    if (loss !== null)
      throw new SqlError(
        `${loss}, so a rebuild would lose results; to compute from the remaining records, create a query with ` +
          "another name after SET 'auto.offset.reset' = 'earliest'",
        at,
      );
  }
}

function warningsOf({ definition: { id, plan, latestTopics }, isPaused }: StoredQuery): string[] {
  return [
    plan.sink.kind === "STREAM" &&
      `All records of stream ${formatName(plan.sink.name)} are deleted, and its results are written again at new ` +
        "offsets. A consumer that has read them gets them twice.",
    plan.lateTopic !== undefined && `Query ${id} writes its late rows to topic ${plan.lateTopic} again.`,
    latestTopics.length > 0 &&
      `Query ${id} now also reads the records that ${latestTopics.join(" and ")} had before it was created.`,
    isPaused && `Query ${id} is paused, so the rebuild waits for RESUME ${id}.`,
  ].filter((warning) => warning !== false);
}
