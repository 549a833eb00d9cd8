/** The settings of a rebuilt query: its own, unless the session has set others (XB16). */
import type { StoredQuery } from "../catalog/catalog-state.ts";
import type { PropertyList, QueryDefinition } from "../catalog/command.ts";
import { type CollectLimits, collectLimitsIn } from "../planner/collect-limits.ts";
import { currentRootOf } from "../planner/plan-version.ts";
import { Properties, unsetProperty } from "../server/properties.ts";
import { overridesOf } from "../server/query-defaults.ts";
import type { StatementContext } from "../server/statement-context.ts";

/** A rebuild always reads from the first record, and the query keeps its late topic. */
const NOT_ADOPTED = ["auto.offset.reset", "late.record.topic"];

/** Those that have an effect, by their normal names. */
function normalized(properties: Iterable<readonly [string, string]>): PropertyList {
  return new Properties()
    .with("session", properties)
    .list()
    .filter(({ origin }) => origin === "session")
    .map(({ name, value }) => [name.replace(/^ksql\.streams\./, ""), value]);
}

/** The settings of the session that the query does not have yet. */
export function changedSettings(query: QueryDefinition, session: ReadonlyMap<string, string>): PropertyList {
  const own = new Map(normalized(overridesOf(query)));
  return normalized(session).filter(([name, value]) => !NOT_ADOPTED.includes(name) && own.get(name) !== value);
}

/** The query's own settings, and over them `changed`. */
export function withSettingsOf(
  { definition }: Pick<StoredQuery, "definition">,
  changed: PropertyList,
  context: StatementContext,
): StatementContext {
  const properties = new Map(overridesOf(definition));
  for (const [name, value] of changed) {
    unsetProperty(properties, name);
    properties.set(name, value);
  }
  const session = { ...context.session, properties };
  return { ...context, session, properties: context.sharedProperties.with("session", properties) };
}

/**
 * The default limits of COLLECT_LIST and COLLECT_SET with which the query was planned, unless the query or the session
 * sets them. ALTER SYSTEM may have changed them since, and only the plan records them, as those of its limits that are
 * not written in the statement.
 */
export function plannedLimits({ plan }: QueryDefinition, statement: unknown, context: StatementContext): CollectLimits {
  const chosen = new Properties().with("session", context.session.properties);
  const limitOf = (collector: keyof CollectLimits) => {
    const planned = collectLimitsIn(currentRootOf(plan), collector);
    const written = collectLimitsIn(statement, collector).filter((limit) => limit !== undefined);
    const unwritten = planned.filter((limit) => limit === undefined || !written.includes(limit));
    return (
      chosen.number(`ksql.functions.collect_${collector}.limit`) ?? (unwritten.length > 0 ? unwritten : planned)[0]
    );
  };
  return { list: limitOf("list"), set: limitOf("set") };
}
