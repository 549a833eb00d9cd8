/** Plans a query again for a rebuild, against the current sources and partition counts (XB1, XB3). */
import type { StoredQuery } from "../catalog/catalog-state.ts";
import type { PropertyList, QueryDefinition } from "../catalog/command.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { START, tokenize } from "../language/lexer.ts";
import { formatName } from "../language/names.ts";
import type { StatementOf } from "../language/statement.ts";
import { isSameType } from "../language/types.ts";
import { hasVariables } from "../language/variables.ts";
import { adviceFor } from "../planner/advice.ts";
import { collectorOf, withCollectLimits } from "../planner/collect-limits.ts";
import { withGatheredKeys } from "../planner/moved-keys.ts";
import { withCurrentRules } from "../planner/plan-version.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { sourcesOf, stepsOf } from "../planner/sources.ts";
import { checkRebuild, widenedTo } from "../planner/upgrade.ts";
import { validResults } from "../planner/valid-results.ts";
import { planWidestSink } from "../planner/wide-sinks.ts";
import { accessOfPlan, requireAccess } from "../server/authorization.ts";
import { collectLimitsOf, parseAsWritten } from "../server/parse-in.ts";
import { planningCatalog } from "../server/planning-catalog.ts";
import { parseReplacement, planChangeTable } from "../server/prepare-change-table.ts";
import { defineQuery } from "../server/prepare-create.ts";
import { planSettingsOf } from "../server/properties.ts";
import { createApplication } from "../server/query-application.ts";
import { withDefaults } from "../server/query-defaults.ts";
import { withConnector } from "../server/source-connectors.ts";
import type { StatementContext } from "../server/statement-context.ts";
import { requireGraceIfFinal } from "../topology/grace.ts";
import { plannedLimits } from "./settings.ts";

const ABOUT_OLD_RESULTS = ["earlier_results", "replaced_state", "at_least_once", "error"];

export interface Replanned {
  readonly definition: QueryDefinition;
  readonly sql: string;
}

/** Without `select`, the query keeps its statement. `context` has its settings, which include `changed`. */
export async function replan(
  query: StoredQuery,
  { select, at, isTarget }: Pick<StatementOf<"rebuild">, "select" | "at"> & { readonly isTarget: boolean },
  changed: PropertyList,
  context: StatementContext,
): Promise<Replanned> {
  const old = query.definition;
  if (old.plan.root.kind === "changes") {
    if (select !== null)
      throw new SqlError(`${formatName(old.plan.sink.name)} has an ENVELOPE instead of a query; remove AS SELECT`, at);
    requireAccess(context.session.caller, accessOfPlan(old.plan), at);
    const current = await withConnector(old, old, context);
    if (old.plan.isStrict) return { sql: query.sql, definition: withKeptPlan(current, context) };
    const replacement = parseReplacement(old.plan.root, context);
    const statement = { ...replacement, name: { ...replacement.name, at } };
    const { plan } = await planChangeTable(statement, context.state.sources.get(old.plan.sink.name), context, true);
    const renewed = { ...current, plan: withCurrentRules(plan, old.plan) };
    return { sql: query.sql, definition: withKeptPlan(renewed, context) };
  }
  const purpose = isTarget ? "rebuild" : "rebuild of dependent";
  const tokens = tokenize(query.sql);
  // The values of variables are not stored, so such a statement cannot be planned again.
  if (select === null && hasVariables(tokens)) {
    checkKeepsMeaning(old.plan, changed, at);
    checkStillReadable(old.plan, at, context);
    requireAccess(context.session.caller, accessOfPlan(old.plan), at);
    const read = sourcesOf(old.plan.root).map(({ name }) => ({ name, written: name, at }));
    const plan = withGatheredKeys(old.plan, await planningCatalog(context, { read, purpose }));
    return { sql: query.sql, definition: withKeptPlan({ ...old, plan }, context) };
  }
  const selectAt = tokens.find(({ kind, value }) => kind === "word" && value === "SELECT")!.at;
  const sql = select === null ? query.sql : query.sql.slice(0, selectAt.offset) + select.text;
  const stored = parseAsWritten({ text: sql, at: START }, context) as StatementOf<"createAs">;
  const limits = select === null ? plannedLimits(old, stored, context) : collectLimitsOf(context);
  const { sink, lateTopic } = old.plan;
  // With the caller's own tree, an error has its position in the caller's script.
  const statement = {
    ...stored,
    at,
    name: { ...stored.name, name: sink.name, at },
    query: withCollectLimits(select?.query ?? stored.query, limits),
  };
  const named = await planningCatalog(context, { read: statement.query.sources, continued: old.plan, purpose });
  requireGraceIfFinal(statement.query, old.plan);
  const planWith = (widens: boolean) =>
    planWidestSink(statement, named, planSettingsOf(context.properties), (next) =>
      checkRebuild(widens ? widenedTo(sink, next.sink) : sink, next.sink, at),
    );
  // A result keeps its types if it can, for the sake of its readers.
  const { plan } = validResults([false], planWith).next().value ?? planWith(true);
  // The plan keeps the rules of the old one, because the readers of its results depend on them.
  const kept = old.advice?.filter(({ reason }) => reason === "earlier_release") ?? [];
  const advice = [...adviceFor(statement.query), ...kept];
  const next: PersistentPlan = { ...plan, ...(lateTopic && { version: 2, lateTopic }) };
  requireAccess(context.session.caller, accessOfPlan(next), at);
  return { sql, definition: defineQuery({ ...old, plan: next, advice }, query, statement, context) };
}

/** The query with the settings of `context`, and without the advice about the results that are replaced. */
function withKeptPlan(old: QueryDefinition, { host, session, properties }: StatementContext): QueryDefinition {
  const defaults = new Map(old.properties.filter(([name]) => old.defaulted?.includes(name)));
  const advice = old.advice?.filter(({ reason }) => !ABOUT_OLD_RESULTS.includes(reason)) ?? [];
  const overridden = { ...old, advice, properties: [...session.properties], defaulted: [] };
  const query = withDefaults(overridden, [...defaults], properties);
  // It throws if the settings contradict each other.
  createApplication(host, query, properties, { onProblem: () => undefined });
  return query;
}

/** These settings take effect only when a statement is planned. */
function checkKeepsMeaning({ root, sink }: PersistentPlan, changed: PropertyList, at: Position): void {
  const calls = stepsOf(root).flatMap((step) => (step.kind === "aggregate" ? step.calls : []));
  const limits = calls.map((call) => `ksql.functions.collect_${collectorOf(call)}.limit`);
  const [setting] = changed.find(([name]) => limits.includes(name)) ?? [];
  if (setting !== undefined)
    throw new SqlError(
      `the session's ${setting} cannot be applied, because the query's statement has variables, whose values are not ` +
        `stored; run REBUILD ${formatName(sink.name)} AS SELECT ..., or UNSET '${setting}'`,
      at,
    );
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
