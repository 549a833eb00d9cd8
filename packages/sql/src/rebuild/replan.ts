/** Plans a query again for a rebuild, against the current sources and partition counts (XB1, XB3). */
import type { StoredQuery } from "../catalog/catalog-state.ts";
import type { QueryDefinition } from "../catalog/command.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { START, tokenize } from "../language/lexer.ts";
import { formatName } from "../language/names.ts";
import type { StatementOf } from "../language/statement.ts";
import { isSameType } from "../language/types.ts";
import { adviceFor } from "../planner/advice.ts";
import { gatheredTopics, gatheringKeys } from "../planner/moved-keys.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { sourcesOf, stepsOf } from "../planner/sources.ts";
import { checkRebuild } from "../planner/upgrade.ts";
import { planWidestSink } from "../planner/wide-sinks.ts";
import { accessOfPlan, requireAccess } from "../server/authorization.ts";
import { parseIn } from "../server/parse-in.ts";
import { planningCatalog } from "../server/planning-catalog.ts";
import { defineQuery } from "../server/prepare-create.ts";
import { planSettingsOf } from "../server/properties.ts";
import { overridesOf } from "../server/query-defaults.ts";
import type { StatementContext } from "../server/statement-context.ts";
import { shapeOfTopic } from "../server/topics.ts";

const ABOUT_OLD_RESULTS = ["earlier_results", "replaced_state", "at_least_once", "error"];

export interface Replanned {
  readonly definition: QueryDefinition;
  readonly sql: string;
}

/** The query's own settings, and over them those of `overrides`. */
export function withSettingsOf(
  { definition }: Pick<StoredQuery, "definition">,
  overrides: ReadonlyMap<string, string>,
  context: StatementContext,
): StatementContext {
  const properties = new Map([...overridesOf(definition), ...overrides]);
  const session = { ...context.session, properties };
  return { ...context, session, properties: context.sharedProperties.with("session", properties) };
}

/** Without `select`, the query keeps its statement. */
export async function replan(
  query: StoredQuery,
  { select, at }: Pick<StatementOf<"rebuild">, "select" | "at">,
  context: StatementContext,
): Promise<Replanned> {
  const old = query.definition;
  if (old.plan.root.kind === "changes") {
    if (select !== null)
      throw new SqlError(`${formatName(old.plan.sink.name)} has an ENVELOPE instead of a query; remove AS SELECT`, at);
    requireAccess(context.session.caller, accessOfPlan(old.plan), at);
    return { sql: query.sql, definition: old };
  }
  // The values of variables are not stored, so such a statement cannot be planned again.
  if (select === null && query.sql.includes("${")) {
    checkStillReadable(old.plan, at, context);
    requireAccess(context.session.caller, accessOfPlan(old.plan), at);
    const plan = await withKeysGathered(old.plan, old, context);
    const advice = old.advice?.filter(({ reason }) => !ABOUT_OLD_RESULTS.includes(reason)) ?? [];
    return { sql: query.sql, definition: { ...old, plan, advice } };
  }
  const selectAt = tokenize(query.sql).find(({ kind, value }) => kind === "word" && value === "SELECT")!.at;
  const sql = select === null ? query.sql : query.sql.slice(0, selectAt.offset) + select.text;
  const stored = parseIn({ text: sql, at: START }, context) as StatementOf<"createAs">;
  const { sink, lateTopic } = old.plan;
  // With the caller's own tree, an error has its position in the caller's script.
  const statement = {
    ...stored,
    at,
    name: { ...stored.name, name: sink.name, at },
    query: select?.query ?? stored.query,
  };
  const named = await planningCatalog(context, { read: statement.query.sources, continued: old.plan });
  const { plan, catalog } = planWidestSink(statement, named, planSettingsOf(context.properties), (next) =>
    checkRebuild(sink, next.sink, at),
  );
  // The plan keeps the rules of the old one, because the readers of its results depend on them.
  const kept = old.advice?.filter(({ reason }) => reason === "earlier_release") ?? [];
  const advice = [...adviceFor(statement.query, { catalog, retainsRows: true }), ...kept];
  const gathered = await withKeysGathered({ ...plan, ...(lateTopic && { version: 2, lateTopic }) }, old, context);
  requireAccess(context.session.caller, accessOfPlan(gathered), at);
  return { sql, definition: defineQuery({ ...old, plan: gathered, advice }, query, statement, context) };
}

function checkStillReadable({ root }: PersistentPlan, at: Position, { state }: StatementContext): void {
  for (const step of stepsOf(root)) {
    if (step.kind !== "source") continue;
    const { name, columns } = step.source;
    const current = state.sources.get(name)?.definition.columns ?? [];
    const missing = step.columns
      .flatMap((index) => (typeof index === "number" ? columns[index]! : []))
      .find((column) => !current.some((other) => other.name === column.name && isSameType(other.type, column.type)));
    if (missing !== undefined)
      throw new SqlError(`${formatName(name)} would have no column ${formatName(missing.name)}`, at);
  }
}

/**
 * Kafka does not record that a topic has grown. It shows in the query's changelogs and in its result topic, which have
 * the source's earlier partition count. If they are smaller for another reason, the plan only repartitions needlessly.
 */
async function withKeysGathered(plan: PersistentPlan, old: QueryDefinition, context: StatementContext) {
  const { engine } = context.host;
  const changelogs = [...engine.topics()].filter(
    ({ name }) => name.startsWith(`${old.applicationId}-`) && name.endsWith("-changelog"),
  );
  const sinkCount = (await shapeOfTopic(context, plan.sink.topic))?.partitions ?? Infinity;
  const earlierCount = Math.min(sinkCount, ...changelogs.map(({ partitions }) => partitions.length));
  const gathered = gatheredTopics(old.plan.root);
  const counts = new Map<string, number>();
  for (const { topic } of sourcesOf(plan.root)) {
    const count = (await shapeOfTopic(context, topic))?.partitions ?? 0;
    if (count > earlierCount || gathered.includes(topic)) counts.set(topic, count);
  }
  for (const topic of gatheredTopics(plan.root)) counts.delete(topic);
  return { ...plan, root: gatheringKeys(plan.root, counts) };
}
