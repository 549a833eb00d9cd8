/**
 * A new query whose topic already has records (XC27). If it simply added its results, a table would keep the rows that
 * only a dropped query computed, and a stream would have each record twice. So it begins with a rebuild.
 */
import { upgradeObstacle } from "@vitrine/kafka-client";
import type { QueryDefinition } from "../catalog/command.ts";
import { SqlError } from "../language/errors.ts";
import { START } from "../language/lexer.ts";
import { formatName } from "../language/names.ts";
import { topicsOfPlan } from "../planner/sources.ts";
import { checkRebuild, widenedTo } from "../planner/upgrade.ts";
import { creatorOf } from "../server/caller.ts";
import type { Draft, StatementContext } from "../server/statement-context.ts";
import { offsetRangesOf } from "../server/topic-offsets.ts";
import { draftRebuild } from "./prepare-rebuild.ts";

async function mustReplace(query: QueryDefinition, context: StatementContext): Promise<boolean> {
  const { state, admin } = context;
  const { sink } = query.plan;
  const topic = admin.engine.topic(sink.topic);
  // That includes the query that this one replaces.
  const hasWriter = state.queries.values().some(({ definition }) => definition.plan.sink.topic === sink.topic);
  const repeatsNothing = sink.kind === "STREAM" && query.latestTopics.length > 0;
  if (topic === undefined || !query.createsSink || hasWriter || repeatsNothing) return false;
  return (await offsetRangesOf(topic, context)).some(({ start, end }) => start < end);
}

/** The query would read results that are about to be replaced, or add to them (XB11). */
function checkUsesNoRebuild({ plan }: QueryDefinition, { state }: StatementContext): void {
  const used = topicsOfPlan(plan);
  for (const { rebuild, definition } of state.queries.values())
    if (rebuild !== undefined && used.includes(definition.plan.sink.topic))
      throw new SqlError(
        `${formatName(definition.plan.sink.name)} is being rebuilt; retry when SHOW QUERIES no longer reports that`,
      );
}

export async function replacingEarlierResults(draft: Draft, context: StatementContext, sql: string): Promise<Draft> {
  const { change, newTopic, warnings = [] } = draft;
  const { state, session } = context;
  if (change.kind !== "query") return draft;
  const { query } = change;
  const { sink } = query.plan;
  if (newTopic !== undefined || !(await mustReplace(query, context))) {
    checkUsesNoRebuild(query, context);
    return draft;
  }
  const earlier = state.lastResults.get(sink.topic);
  const fix = `Set another KAFKA_TOPIC, or run \`vitrine topics delete ${sink.topic}\``;
  if (earlier === undefined)
    throw new SqlError(
      `topic ${sink.topic} has records that no query has written, and they would mix with the results of ` +
        `${formatName(sink.name)}. ${fix}${sink.kind === "STREAM" ? "; to add to them, use INSERT INTO" : ""}`,
    );
  try {
    if (query.latestTopics.length > 0) throw new SqlError("auto.offset.reset is latest");
    // The previous release would ignore the command, and then not suspend the query.
    const obstacle = await upgradeObstacle(context.host.engine, "plan 5");
    if (obstacle !== null) throw new SqlError(obstacle);
    checkRebuild({ ...widenedTo(earlier.sink, sink), name: sink.name }, sink, START);
    const root = { definition: query, sql, creator: creatorOf(session.caller), isPaused: false };
    const withRoot = state.copy();
    withRoot.queries.set(query.id, root);
    withRoot.sources.set(sink.name, { ...root, definition: sink, plan: query.plan });
    const rebuild = await draftRebuild(root, { select: null, at: START }, { ...context, state: withRoot });
    return { ...draft, change: rebuild.change, warnings: [...warnings, ...(rebuild.warnings ?? [])] };
  } catch (error) {
    if (!(error instanceof SqlError) || error.code === "notReady") throw error;
    const reason = `topic ${sink.topic} has the results of an earlier query, which cannot be replaced (${error.reason})`;
    throw new SqlError(`${reason}. ${fix}`, undefined, error.code);
  }
}
