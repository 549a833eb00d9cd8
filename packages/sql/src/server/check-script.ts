/** Validates a script without running it (XC17). */
import { setImmediate } from "node:timers/promises";
import { SqlError } from "../language/errors.ts";
import { splitScript } from "../language/parse.ts";
import type { StatementText } from "../language/statement.ts";
import { commandOf } from "./catalog-writer.ts";
import { prepareInsert } from "./inserts.ts";
import { describeFunction } from "./listings.ts";
import { parseIn } from "./parse-in.ts";
import { isChange, prepare } from "./prepare.ts";
import type { Properties } from "./properties.ts";
import { explainQuery, explainStatement, type QueryContext } from "./query-descriptions.ts";
import { changeSession, isSessionStatement } from "./session-statements.ts";
import { type PlannedTopic, requireSource } from "./statement-context.ts";
import { toSqlError } from "./to-sql-error.ts";

const ERRORS_MAX = 100;

export async function checkScript(script: string, start: QueryContext, server: Properties): Promise<SqlError[]> {
  const state = start.state.copy();
  const { properties, variables } = start.session;
  const session = { ...start.session, properties: new Map(properties), variables: new Map(variables) };
  const plannedTopics = new Map<string, PlannedTopic | null>();
  const errors: SqlError[] = [];
  const attempt = async (run: () => unknown, text?: StatementText) => {
    try {
      await run();
    } catch (thrown) {
      const error = toSqlError(thrown, text?.at);
      if (!(error instanceof SqlError)) throw error;
      errors.push(error.at === undefined ? new SqlError(error.reason, text?.at, error.code) : error);
    }
  };
  let texts: readonly StatementText[] = [];
  await attempt(() => (texts = splitScript(script)));
  for (const text of texts) {
    if (errors.length >= ERRORS_MAX || session.signal.aborted) break;
    const sharedProperties = server.with("system", state.systemProperties);
    const inEffect = sharedProperties.with("session", session.properties);
    const context = { ...start, state, session, plannedTopics, sharedProperties, properties: inEffect };
    await attempt(() => checkStatement(text, context, plannedTopics), text);
    await setImmediate();
  }
  return errors;
}

async function checkStatement(text: StatementText, context: QueryContext, topics: Map<string, PlannedTopic | null>) {
  const statement = parseIn(text, context);
  if (statement.kind === "control" && context.reads.find(statement.query?.name ?? "", context.session.caller)) return;
  if (isChange(statement)) {
    const draft = await prepare(statement, context);
    if ("unchanged" in draft) return;
    context.state.apply(-1, commandOf(draft.change, text.text, context));
    if (draft.newTopic !== undefined) topics.set(draft.newTopic.name, draft.newTopic);
    for (const { topic } of draft.deleted ?? []) topics.set(topic, null);
  } else if (isSessionStatement(statement)) changeSession(statement, context);
  else if (statement.kind === "select") await explainStatement({ kind: "explain", statement, ...text }, context);
  else if (statement.kind === "insertValues") await prepareInsert(statement, context);
  else if (statement.kind === "describe") requireSource(context, statement.name);
  else if (statement.kind === "describeFunction") describeFunction(statement.name);
  else if (statement.kind === "explainQuery") explainQuery(statement.name, context);
  else if (statement.kind === "explain") await explainStatement(statement, context);
}
