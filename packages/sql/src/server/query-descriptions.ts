/** The data of SHOW QUERIES and EXPLAIN. */
import type { QueryReport } from "@vitrine/api";
import { principalText } from "@vitrine/core";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { SqlError } from "../language/errors.ts";
import type { Name, StatementOf } from "../language/statement.ts";
import { includingAdvice } from "../planner/advice.ts";
import { explainPlan } from "../planner/explain.ts";
import type { ResultColumn } from "../planner/plan.ts";
import { sourcesOf } from "../planner/sources.ts";
import { isDoubt, isLoss, type Notice, type UpstreamNotice } from "../queries/query-result.ts";
import { buildPersistent } from "../topology/build.ts";
import { explainPull } from "../pull/explain.ts";
import type { Rebuilder } from "../rebuild/rebuilder.ts";
import { type Access, mayChange, maySeeQuery, missingAccess, shownCreator } from "./authorization.ts";
import { adviceOf } from "./earlier-semantics.ts";
import type { OpenRead, OpenReads, ReadRequest } from "./open-reads.ts";
import { planSelect } from "./plan-select.ts";
import { requireQuery } from "./prepare-control.ts";
import { prepare } from "./prepare.ts";
import { overridesOf } from "./query-defaults.ts";
import { isStopped } from "./restarts.ts";
import type { QueryDescription, QuerySummary } from "./results.ts";
import type { SourceConnectors } from "./source-connectors.ts";
import type { StatementContext } from "./statement-context.ts";
import type { Supervisor } from "./supervisor.ts";
import { inputTopicsOf, lineageOf } from "./upstream-queries.ts";

export interface QueryContext extends StatementContext {
  readonly supervisor: Supervisor;
  readonly reads: OpenReads;
  readonly rebuilder: Pick<Rebuilder, "progressOf">;
  readonly connectors: SourceConnectors;
}

export const HIDDEN = "the details may quote records, so they need READ on the query's topics";

const REPORTED_ERROR_CHARS_MAX = 1_000;
const UPSTREAM_MESSAGES_MAX = 5;

/** Errors and notices can quote the query's input. */
export function maySeeRecords({ definition }: StoredQuery, { state, session }: StatementContext): boolean {
  const reads = inputTopicsOf(definition, state).map((topic): Access => ["READ", "TOPIC", topic]);
  return missingAccess(session.caller, reads) === null;
}

function runtimeNotices(query: StoredQuery, context: QueryContext): readonly Notice[] {
  const notices = context.supervisor.runnerOf(query)?.notices ?? [];
  return maySeeRecords(query, context) ? notices : notices.map((notice) => ({ ...notice, message: HIDDEN }));
}

/** The advice quotes only the statement, so it is never hidden. */
function allNotices(query: StoredQuery, context: QueryContext): Notice[] {
  const advice = adviceOf(query);
  const notices = runtimeNotices(query, context).map((notice) => includingAdvice(notice, advice));
  const progress = context.rebuilder.progressOf(query);
  if (progress !== null) notices.unshift({ reason: "rebuilding", message: `Rebuilding: ${progress}.`, count: null });
  return [...notices, ...advice.filter(({ reason }) => notices.every((notice) => notice.reason !== reason))];
}

export function summarizePersistent(query: StoredQuery, context: QueryContext): QuerySummary {
  const { id, sources, applicationId, plan } = query.definition;
  const runner = context.supervisor.runnerOf(query);
  const isOpen = maySeeRecords(query, context);
  const failure = context.supervisor.errorOf(query);
  return {
    id,
    sql: query.sql,
    type: "PERSISTENT",
    creator: shownCreator(context.session.caller, query.creator),
    state: failure !== null ? "ERROR" : query.isPaused || isStopped(query) ? "PAUSED" : "RUNNING",
    error: failure === null ? null : isOpen || failure.type === "USER" ? failure.message : HIDDEN,
    sources,
    sink: { name: plan.sink.name, topic: plan.sink.topic },
    applicationId,
    mayControl: mayChange(context.session.caller, query.creator, plan.sink.topic),
    notices: allNotices(query, context),
    metrics: runner?.metrics ?? null,
  };
}

export function reportQuery(query: StoredQuery, supervisor: Supervisor): QueryReport {
  const { id, applicationId, plan } = query.definition;
  const runner = supervisor.runnerOf(query);
  const error = supervisor.errorOf(query)?.message.split("\n", 1)[0]?.slice(0, REPORTED_ERROR_CHARS_MAX) ?? null;
  return {
    id,
    group: applicationId,
    state: error !== null ? "ERROR" : query.isPaused || isStopped(query) ? "PAUSED" : "RUNNING",
    error,
    sourceTopics: [...new Set(sourcesOf(plan.root).map(({ topic }) => topic))],
    sinkTopics: [plan.sink.topic].concat(plan.lateTopic ?? []),
    notices: runner?.lastErrors ?? [],
  };
}

/** Why the queries that write these sources may have produced nothing. */
export function noticesOfWriters(sources: readonly string[], context: QueryContext): Notice[] {
  const { state, session } = context;
  const writers = sources.flatMap((name) => state.queriesThatWrite(name));
  return writers
    .filter((query) => maySeeQuery(session.caller, query))
    .flatMap((query) => {
      const { id, error } = summarizePersistent(query, context);
      const all = [...runtimeNotices(query, context)];
      const { latestTopics, createsSink } = query.definition;
      if (latestTopics.length > 0) {
        const message =
          `It reads only the records that were added to ${latestTopics.join(" and ")} after it was created. ` +
          (createsSink ? `To include earlier ones, run REBUILD ${id}.` : "To include earlier ones, create it again.");
        all.unshift({ reason: "started_at_latest", message, count: null });
      }
      if (error !== null || query.isPaused || isStopped(query))
        all.push({ reason: "error", message: error ?? "It is paused; use RESUME.", count: null });
      return all.map((notice) => ({ ...notice, message: `Query ${id}: ${notice.message}` }));
    });
}

/** A running query reports `earlier_release` only if its table over change events differs from its source (XD12). */
const affectsResults = (notice: Notice) => isLoss(notice) || isDoubt(notice) || notice.reason === "earlier_release";

/** Warnings about existing results, whose readers miss the statement's response. Only stored advice has the first. */
const outlastsStatement = ({ reason }: Notice) => ["replaced_state", "error"].includes(reason);

/** What has happened in the queries that write these topics, directly or through others (XC25). */
export async function upstreamNotice(
  read: readonly string[],
  context: QueryContext,
): Promise<UpstreamNotice | undefined> {
  const { state, session, supervisor, connectors } = context;
  const { writers } = lineageOf(read, state);
  await Promise.all([
    supervisor.refreshNotices(writers),
    connectors.refresh(writers),
    supervisor.backlogs.checked(writers),
  ]);
  const messages: string[] = [];
  const counts = new Map<Notice["reason"], number>();
  for (const query of writers) {
    const recent = supervisor.runnerOf(query)?.recent;
    const difference = query.definition.plan.isStrict ? null : connectors.differenceOf(query, recent?.totals);
    const notices: Notice[] = [
      ...(difference === null ? [] : [{ reason: "earlier_release", message: difference, count: null } as const]),
      ...(recent?.notices.filter(affectsResults) ?? []),
      ...(query.definition.advice?.filter(outlastsStatement) ?? []),
    ];
    if (notices.length === 0 || !maySeeQuery(session.caller, query)) continue;
    for (const { reason, count } of notices) counts.set(reason, (counts.get(reason) ?? 0) + (count ?? 0));
    const isOpen = maySeeRecords(query, context);
    for (const { reason, message } of notices)
      messages.push(`Query ${query.definition.id}: ${isOpen ? message : `${reason}; ${HIDDEN}.`}`);
  }
  if (messages.length === 0) return undefined;
  const omitted = messages.splice(UPSTREAM_MESSAGES_MAX).length;
  if (omitted > 0) messages.push(`GET /sql/catalog lists ${omitted} more.`);
  const summary = Array.from(counts, ([reason, count]) => (count === 0 ? reason : `${reason}=${count}`)).join(", ");
  return { notice: { reason: "upstream", message: messages.join(" "), count: null }, summary };
}

export function describePersistent(query: StoredQuery, context: QueryContext): QueryDescription {
  const { plan } = query.definition;
  const errors = context.supervisor.runnerOf(query)?.errors ?? [];
  const isOpen = maySeeRecords(query, context);
  return {
    ...summarizePersistent(query, context),
    columns: plan.sink.columns.map(({ name, type, role }) => ({ name, type, isKey: role === "key" })),
    windowType: plan.sink.window?.type ?? null,
    executionPlan: explainPlan(plan),
    topology: buildPersistent(plan, { registry: context.host.registry, onProblem: () => undefined }).describe(),
    overriddenProperties: new Map(overridesOf(query.definition)),
    errors: errors.map((error) => (isOpen || error.type === "USER" ? error : { ...error, message: HIDDEN })),
  };
}

type Read = ReadRequest & Pick<OpenRead, "id" | "session">;

export function summarizeRead({ id, sql, sources, session }: Read): QuerySummary {
  const none = { error: null, sink: null, applicationId: null, metrics: null };
  const creator = principalText(session.caller.principal);
  return { id, sql, type: "PUSH", creator, state: "RUNNING", sources, mayControl: true, notices: [], ...none };
}

function columnsOfResult(columns: readonly ResultColumn[]): QueryDescription["columns"] {
  return columns.map(({ name, type, fromKey }) => ({ name, type, isKey: fromKey !== null }));
}

export function describeRead(read: Read): QueryDescription {
  const { plan } = read;
  return {
    ...summarizeRead(read),
    columns: columnsOfResult(plan?.columns ?? []),
    windowType: plan?.root.key.window?.type ?? null,
    executionPlan: plan === null ? "" : explainPlan(plan),
    topology: "",
    overriddenProperties: new Map(read.session.properties),
    errors: [],
  };
}

export function explainQuery(name: Name, context: QueryContext): QueryDescription {
  const read = context.reads.find(name.name, context.session.caller);
  return read === undefined ? describePersistent(requireQuery(context, name), context) : describeRead(read);
}

export async function explainStatement(
  { statement, text: sql }: StatementOf<"explain">,
  context: QueryContext,
): Promise<QueryDescription> {
  const { session } = context;
  if (statement.kind === "select") {
    const { request, pull } = await planSelect(statement.query, sql, context);
    const description = describeRead({ ...request, id: "", session });
    if (pull === null) return description;
    const executionPlan = ["Pull query", ...explainPull(pull)].join("\n");
    return { ...description, type: "PULL", columns: columnsOfResult(pull.columns), executionPlan };
  }
  if (statement.kind !== "createAs" && statement.kind !== "insertSelect")
    throw new SqlError("EXPLAIN needs a query id, or a statement with a SELECT", statement.at);
  const prepared = await prepare(statement, context);
  if ("unchanged" in prepared) throw new SqlError(`the statement starts no query: ${prepared.unchanged}`, statement.at);
  if (prepared.change.kind !== "query") throw new TypeError(`${statement.kind} has no query`);
  const query = { definition: prepared.change.query, sql, creator: session.caller.principal, isPaused: false };
  return { ...describePersistent(query, context), id: "", applicationId: null };
}
