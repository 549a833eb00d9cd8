/** Starts the SELECT or PRINT statement of a request. */
import { SqlError } from "../language/errors.ts";
import { splitScript } from "../language/parse.ts";
import type { StatementText } from "../language/statement.ts";
import type { QueryResult } from "../queries/query-result.ts";
import type { Session } from "../server/caller.ts";
import type { RestContext } from "./context.ts";
import { withDuckDbCommand } from "./duckdb-command.ts";
import { badRequest, StatementError, toSqlError } from "./errors.ts";
import { startPrint } from "./print.ts";
import { readAhead } from "./read-ahead.ts";
import { awaitSequenceNumber, configureSession, type Fields, requiredText } from "./request-body.ts";

export interface StartedQuery {
  readonly result: QueryResult;
  /** The result has one column, with a line of text for each record. */
  readonly isPrint: boolean;
  readonly limit: number | null;
}

export async function startQuery(
  context: RestContext,
  text: StatementText,
  session: Session,
  { printsFromBeginning = false } = {},
): Promise<StartedQuery> {
  const reject = (error: unknown): never => {
    throw withDuckDbCommand(error, text.text, session);
  };
  const { statement, text: sql } = await context.service.parse(text, session).catch(reject);
  if (statement.kind === "print") {
    const print = { ...statement, fromBeginning: statement.fromBeginning || printsFromBeginning };
    return { result: await startPrint(print, sql, context, session), isPrint: true, limit: statement.limit };
  }
  if (statement.kind !== "select")
    throw new SqlError("this endpoint runs only SELECT and PRINT; send other statements to /ksql", statement.at);
  const started = await context.service.query({ statement, text: sql }, session).catch(reject);
  const result = started.kind === "pull" ? await readAhead(started) : started;
  return { result, isPrint: false, limit: statement.query.limit?.count ?? null };
}

/** For ksqlDB's query endpoints, whose requests have exactly one statement. */
export async function startKsqlQuery(context: RestContext, fields: Fields, session: Session): Promise<StartedQuery> {
  const script = requiredText(fields, "sql", "ksql");
  configureSession(session, fields, context.service);
  await awaitSequenceNumber(fields, session, context.service);
  try {
    const [text, second] = splitScript(script);
    if (text === undefined) throw badRequest("the request has no statement");
    if (second !== undefined)
      throw new SqlError("this endpoint runs one query; send other statements to /ksql first", second.at);
    return await startQuery(context, text, session);
  } catch (error) {
    throw new StatementError(toSqlError(error, context.onError), script, []);
  }
}
