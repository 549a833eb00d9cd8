/** Names that are not streams or tables, but may mean a topic. */
import { closest } from "@vitrine/core";
import { SqlError } from "../language/errors.ts";
import { formatName, formatString } from "../language/names.ts";
import type { Name } from "../language/statement.ts";
import { mayDescribe } from "./authorization.ts";
import { type StatementContext, visibleSources } from "./statement-context.ts";
import { isSystemTopic, lookUpTopic, visibleTopicNames } from "./topics.ts";

export async function topicNamed({ name, written }: Name, context: StatementContext): Promise<string | null> {
  const isQuoted = name !== written.toUpperCase();
  for (const topic of new Set(isQuoted ? [written] : [written, name, written.toLowerCase()]))
    if (mayDescribe(context.session.caller, topic) && (await lookUpTopic(context, topic)) !== null) return topic;
  return null;
}

/** For statements that need a stream or table. */
export async function rejectUndeclaredTopic(name: Name, context: StatementContext): Promise<void> {
  const topic = context.state.sources.has(name.name) ? null : await topicNamed(name, context);
  if (topic === null) return;
  throw new SqlError(
    `stream or table ${formatName(name.name)} does not exist, and only SELECT and PRINT read a topic directly; ` +
      `declare it with CREATE STREAM ... WITH (KAFKA_TOPIC = ${formatString(topic)}, ...)`,
    name.at,
  );
}

/** For SELECT. A similar stream or table is the better suggestion, and is left to the planner. */
export async function rejectMisspelledTopic({ name, written, at }: Name, context: StatementContext): Promise<void> {
  const sourceNames = visibleSources(context).map(({ definition }) => definition.name);
  if (closest(name, sourceNames) !== undefined) return;
  const topics = (await visibleTopicNames(context)).filter((topic) => !isSystemTopic(topic));
  const near = closest(written, topics);
  if (near === undefined) return;
  const fix = `did you mean the topic ${formatName(near, true)}?`;
  throw new SqlError(`stream, table or topic ${written} does not exist; ${fix}`, at);
}
