/** Decides whether the queries before a stream or table have lost records that its rows still lack (XC43). */
import { isDeepStrictEqual } from "node:util";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { formatName } from "../language/names.ts";
import { formatType } from "../language/types.ts";
import { sourcesOf } from "../planner/sources.ts";
import { ACCEPT_INCOMPLETE, ACCEPT_STATEMENT } from "../queries/incomplete-results.ts";
import { failsResult, type Notice } from "../queries/query-result.ts";
import type { TableViews } from "../views/table-views.ts";
import { maySeeQuery } from "./authorization.ts";
import { Properties } from "./properties.ts";
import { HIDDEN, maySeeRecords, type QueryContext } from "./query-descriptions.ts";
import { lineageOf } from "./upstream-queries.ts";
import { widenedColumnsOf } from "./widened-columns.ts";

/** The first loss and its repair, as sentences; null if there is none. Never rejects. */
export async function lossBefore(
  read: readonly string[],
  context: QueryContext,
  views: TableViews,
): Promise<string | null> {
  const { writers } = lineageOf(read, context.state);
  await context.supervisor.refreshNotices(writers);
  for (const query of writers) {
    const losses = lossesOf(query, context);
    if (losses.length === 0 || acceptsLosses(query)) continue;
    const lasting = losses.find(({ reason }) => reason === "error");
    const followsTables = lasting === undefined && readsOnlyCurrentTables(query, context);
    if (followsTables && (await areSourcesRepaired(query, context, views))) continue;
    return describeLoss(query, lasting ?? losses[0]!, followsTables, context);
  }
  return null;
}

/** A plan before version 5 skips records by the rules with which it was created. */
function lossesOf(query: StoredQuery, { supervisor }: QueryContext): Notice[] {
  const { plan, advice = [] } = query.definition;
  const recent = plan.version < 5 ? undefined : supervisor.runnerOf(query)?.recent;
  return [...(recent?.notices ?? []), ...advice].filter(failsResult);
}

/** Its author has decided for all readers, including pages, which have no session of their own. */
function acceptsLosses({ definition }: StoredQuery): boolean {
  return new Properties().with("session", definition.properties).isOn(ACCEPT_INCOMPLETE);
}

/** After a column was widened, the table's copy reads values that the query, with its earlier types, did not. */
function readsOnlyCurrentTables({ definition: { plan } }: StoredQuery, { state }: QueryContext): boolean {
  return sourcesOf(plan.root).every(
    (source) => source.kind === "TABLE" && isDeepStrictEqual(source, state.sources.get(source.name)?.definition),
  );
}

/**
 * A query over tables depends only on their current rows. So once a bad row is overwritten, its result is right again,
 * although its count of bad records stays, and a rebuild would count that record once more. The query would need a
 * store to know which keys are still bad, but this server's copy of each table knows it already.
 */
async function areSourcesRepaired(query: StoredQuery, { session }: QueryContext, views: TableViews): Promise<boolean> {
  for (const source of sourcesOf(query.definition.plan.root))
    try {
      const view = views.acquire(source);
      const store = await view.current(session.signal).finally(() => views.release(view));
      if (store.skipped().some(failsResult)) return false;
    } catch {
      // Unless the copy can show the repair, the loss counts.
      return false;
    }
  return true;
}

function describeLoss(query: StoredQuery, loss: Notice, followsTables: boolean, context: QueryContext): string {
  const start = "The result is incomplete.";
  if (!maySeeQuery(context.session.caller, query))
    return `${start} A query of another user has skipped records; ask its owner to repair it.`;
  const { id, createsSink } = query.definition;
  const cause = maySeeRecords(query, context) ? loss.message : `${loss.reason}; ${HIDDEN}.`;
  // A warning of the last rebuild names its own repair.
  if (loss.count === null) return `${start} Query ${id}: ${cause}`;
  const rebuild = createsSink ? `run REBUILD ${id}` : "terminate the query and create it again";
  const [widened] = loss.reason === "unreadable" ? widenedColumnsOf(query, context.state) : [];
  if (widened !== undefined)
    return (
      `${start} Query ${id} has skipped records, because column ${formatName(widened.column.name)} of ` +
      `${formatName(widened.source)} was widened to ${formatType(widened.column.type)} after it was planned; ${rebuild}.`
    );
  // Deleting the records is no repair, because a rebuild needs all records of its sources.
  const repair = followsTables
    ? `Write or delete the keys of those records, or correct the table's declaration and ${rebuild}.`
    : `Correct the declaration or the query, and then ${rebuild}.`;
  const accept = `To leave those records out for all readers, do that after ${ACCEPT_STATEMENT}`;
  return `${start} Query ${id}: ${cause} ${repair} ${accept}`;
}
