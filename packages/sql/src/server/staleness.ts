/** Says when a stream or table no longer follows its sources, since when, and why (XC40). */
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import { formatName } from "../language/names.ts";
import type { Notice } from "../queries/query-result.ts";
import { maySeeQuery } from "./authorization.ts";
import { maySeeRecords, type QueryContext } from "./query-descriptions.ts";
import { inputTopicsOf, lineageOf } from "./upstream-queries.ts";

const CAUSES_MAX = 3;
/** A query that has lost its broker is running again by then. */
const FIRST_RESTARTS_MS = 3_000;

export interface Staleness {
  readonly notice: Notice;
  /** The earliest time among the causes. */
  readonly sinceMs: number;
  /** Every cause is a terminated query whose result is read directly. The user has chosen to keep it as it is. */
  readonly isOnlyTerminated: boolean;
  /** It may end in a moment, without any action. */
  readonly isTransient: boolean;
}

interface Cause {
  readonly sinceMs: number;
  /** A sentence, with the fix. */
  readonly message: string;
  readonly isTerminated?: true;
  readonly isTransient?: boolean;
}

/**
 * Null if every query and connector that feeds these topics is running. It makes no request. A backlog does not count
 * for a push query, which receives the results as they are written.
 */
export function stalenessOf(read: readonly string[], context: QueryContext, isPush: boolean): Staleness | null {
  const { topics, writers } = lineageOf(read, context.state);
  const causes = [
    ...writers.flatMap((query) => causeInQuery(query, context) ?? []),
    ...writers.flatMap((query) => causeInConnector(query, context) ?? []),
    ...writers.flatMap((query) => causeInChangeTable(query, context) ?? []),
    ...terminatedWriters(topics, writers, context.state),
  ];
  // Any other cause explains the backlog, and has the fix.
  if (!isPush && causes.every(({ isTerminated }) => isTerminated))
    causes.push(...writers.flatMap((query) => causeInBacklog(query, context) ?? []));
  causes.sort((a, b) => a.sinceMs - b.sinceMs);
  if (causes.length === 0) return null;
  const { sinceMs } = causes[0]!;
  const messages = [...new Set(causes.map(({ message }) => message))];
  const more = messages.length > CAUSES_MAX ? ` SHOW QUERIES lists ${messages.length - CAUSES_MAX} more.` : "";
  const message = `The result is stale since ${new Date(sinceMs).toISOString()}. ${messages.slice(0, CAUSES_MAX).join(" ")}${more}`;
  const isOnlyTerminated = causes.every(({ isTerminated }) => isTerminated);
  const isTransient = causes.every((cause) => cause.isTransient === true || cause.isTerminated);
  return { notice: { reason: "stale", message, count: null }, sinceMs, isOnlyTerminated, isTransient };
}

function causeInQuery(query: StoredQuery, context: QueryContext): Cause | null {
  const { id, plan } = query.definition;
  const isVisible = maySeeQuery(context.session.caller, query);
  const subject = isVisible ? `Query ${id}` : "A query of another user";
  const runner = context.supervisor.runnerOf(query);
  const failure = runner?.failure ?? null;
  if (query.rebuild !== undefined && failure === null) {
    // Progress would change the message, and so be sent to every subscriber each second.
    const fix = query.isPaused ? `it is paused, so run RESUME ${id}` : "SHOW QUERIES shows the progress";
    const message = `${subject} is being rebuilt, so its results are incomplete${isVisible ? `; ${fix}` : ""}.`;
    return { sinceMs: query.rebuild.sinceMs, message, isTransient: !query.isPaused };
  }
  if (failure !== null) {
    const { message, type } = failure.error;
    // The error of a failed task may quote a record.
    const isShown = isVisible && (type === "USER" || maySeeRecords(query, context));
    return {
      sinceMs: query.rebuild?.sinceMs ?? failure.sinceMs,
      message: `${subject} has failed${query.rebuild ? " during its rebuild" : ""}${isShown ? `: ${message.replace(/\.$/, "")}` : ""}.`,
      isTransient: runner!.error === null || (type === "SYSTEM" && Date.now() - failure.sinceMs < FIRST_RESTARTS_MS),
    };
  }
  if (!query.isPaused && !query.awaitsRestart) return null;
  const sinceMs = context.state.stoppedAtMs.get(plan.sink.topic) ?? Date.now();
  const message = `${subject} is paused${isVisible ? `; run RESUME ${id}` : ""}.`;
  return { sinceMs, message, isTransient: !query.isPaused };
}

/** The query runs, but it or its connector knows that the table differs from its source (XD10, XD16). */
function causeInChangeTable(query: StoredQuery, context: QueryContext): Cause | null {
  const { supervisor, connectors, state, session } = context;
  const { plan, applicationId } = query.definition;
  if (plan.root.kind !== "changes" || !plan.isStrict) return null;
  const reported = connectors.differenceOf(query, supervisor.runnerOf(query)?.totals);
  // A connector does not report since when it has had a problem.
  const sinceMs = state.createdAtMs.get(applicationId) ?? 0;
  const cause = reported === null ? supervisor.differenceOf(query) : { message: reported, sinceMs };
  if (cause === null || (maySeeQuery(session.caller, query) && maySeeRecords(query, context))) return cause;
  return { ...cause, message: "A table over change events does not follow its source; its owner can see why." };
}

function causeInBacklog(query: StoredQuery, { supervisor, session }: QueryContext): Cause | null {
  const sinceMs = supervisor.backlogs.sinceMsOf(query);
  if (sinceMs === null) return null;
  const subject = maySeeQuery(session.caller, query) ? `Query ${query.definition.id}` : "A query of another user";
  const message = `${subject} is still reading the records that existed when it was created.`;
  return { sinceMs, message, isTransient: true };
}

const HALTS = {
  FAILED: "has failed; `vitrine status` has the error",
  RETRYING: "cannot reach its database; `vitrine status` has the error",
  PAUSED: "is paused",
  STOPPED: "is stopped",
  UNASSIGNED: "waits for a Connect worker to start it",
  RESTARTING: "is restarting",
};

/** One running connector suffices, because a stopped one may have been replaced by it. */
function causeInConnector(query: StoredQuery, context: QueryContext): Cause | null {
  const connectors = context.connectors.behind(query);
  if (connectors.length === 0 || connectors.some(({ halt }) => halt === null)) return null;
  const { name, halt } = connectors.toSorted((a, b) => b.halt!.sinceMs - a.halt!.sinceMs)[0]!;
  const subject = maySeeRecords(query, context) ? `Connector ${name}` : "The connector";
  const { state, sinceMs } = halt!;
  const isTransient = state === "UNASSIGNED" || state === "RESTARTING";
  return { sinceMs, message: `${subject}, which sends the changes, ${HALTS[state]}.`, isTransient };
}

/**
 * The results of CREATE ... AS SELECT whose query has ended. A running query that reads one looks healthy, but no
 * longer follows the first source. If other producers have taken over, a declaration says so, and has no plan.
 */
function terminatedWriters(topics: ReadonlySet<string>, writers: readonly StoredQuery[], state: CatalogState): Cause[] {
  const written = new Set(writers.map(({ definition }) => definition.plan.sink.topic));
  const inputs = new Set(writers.flatMap(({ definition }) => inputTopicsOf(definition, state)));
  return [...state.sources.values()].flatMap(({ plan, definition: { kind, name, topic } }): Cause | [] => {
    const sinceMs = state.stoppedAtMs.get(topic);
    if (plan === null || sinceMs === undefined || !topics.has(topic) || written.has(topic)) return [];
    const message = `The query that wrote ${formatName(name)} was terminated`;
    if (!inputs.has(topic)) return { sinceMs, message: `${message}.`, isTerminated: true };
    const replace = `CREATE OR REPLACE ${kind} ${formatName(name)}`;
    const takeOver = `if other producers write its topic, ${replace} (columns) WITH (...)`;
    return { sinceMs, message: `${message}; run ${replace} AS SELECT ... again, or ${takeOver}.` };
  });
}
