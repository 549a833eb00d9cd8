/** Validates the topic for a new query's late rows (XT20). */
import { checkTopicName } from "@vitrine/core";
import { type Position, SqlError } from "../language/errors.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { topicsOfPlan } from "../planner/sources.ts";
import { canHaveLateRows } from "../topology/late-rows.ts";
import { requireAccess } from "./authorization.ts";
import type { StatementContext } from "./statement-context.ts";
import { checkWritable, requireTopicCreation, shapeOfTopic } from "./topics.ts";

/** The plan stores the topic, so that ALTER SYSTEM cannot redirect the rows of an existing query. */
export async function withLateTopic(
  plan: PersistentPlan,
  context: StatementContext,
  at: Position,
): Promise<PersistentPlan> {
  const lateTopic = context.properties.text("late.record.topic");
  if (lateTopic === "" || !canHaveLateRows(plan.root)) return plan;
  const problem = topicsOfPlan(plan).includes(lateTopic)
    ? `the query already reads or writes topic ${lateTopic}`
    : checkTopicName(lateTopic);
  if (problem !== null) throw new SqlError(`${problem}; set late.record.topic to another topic`, at);
  checkWritable(lateTopic, at);
  requireAccess(context.session.caller, [["WRITE", "TOPIC", lateTopic]], at);
  if ((await shapeOfTopic(context, lateTopic)) === null) requireTopicCreation(context, lateTopic, at);
  return { ...plan, version: plan.version === 1 ? 2 : plan.version, lateTopic };
}
