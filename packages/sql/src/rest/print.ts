/** Runs PRINT under a lease, so that it is authorized, limited and terminated like a push query. */
import { readingForCaller } from "../formats/registry/record-schema.ts";
import { SqlError } from "../language/errors.ts";
import type { StatementOf } from "../language/statement.ts";
import type { QueryEvent, QueryResult } from "../queries/query-result.ts";
import type { Session } from "../server/caller.ts";
import { runPrint } from "../transient/print.ts";
import type { RestContext } from "./context.ts";

export async function startPrint(
  statement: StatementOf<"print">,
  sql: string,
  { service, registry }: RestContext,
  session: Session,
): Promise<QueryResult> {
  const lease = service.leaseTopic(statement.topic.written, sql, session);
  const { id, signal, engine } = lease;
  const options = { id, engine, registry: readingForCaller(registry, session.caller) };
  const result = await runPrint(statement, options).catch((error: unknown) => {
    lease.release();
    throw error;
  });
  if (signal.aborted) result.close();
  else signal.addEventListener("abort", () => result.close());
  async function* events(): AsyncGenerator<QueryEvent> {
    yield* result.events;
    if (signal.reason instanceof SqlError) throw signal.reason;
  }
  return { ...result, events: events(), close: () => lease.release() };
}
