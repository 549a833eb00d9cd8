/** Starts push and pull queries, and ends them with their lease. */
import { isDeepStrictEqual } from "node:util";
import type { Principal } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { CatalogState } from "../catalog/catalog-state.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import { readingForCaller } from "../formats/registry/record-schema.ts";
import { wantedFieldsOf } from "../formats/unsampled-records.ts";
import { SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Query } from "../language/statement.ts";
import { adviceFor, includingAdvice } from "../planner/advice.ts";
import { isStateful } from "../planner/sources.ts";
import { PullQueries } from "../pull/pull-queries.ts";
import { ACCEPT_INCOMPLETE } from "../queries/incomplete-results.ts";
import { failsResult, type Notice, type QueryEvent, type QueryResult } from "../queries/query-result.ts";
import { rebuiltFrom } from "../rebuild/offsets.ts";
import { JOIN_KEY_ADVICE } from "../topology/join-matches.ts";
import { type RestartableResult, runRestartable } from "../transient/restartable.ts";
import type { ResultStartOf } from "../transient/topic-reader.ts";
import { TableViews } from "../views/table-views.ts";
import { accessTo } from "./authorization.ts";
import { normalName } from "./inserts.ts";
import { joinKeyAdvice } from "./join-keys.ts";
import type { OpenReads } from "./open-reads.ts";
import { planSelect } from "./plan-select.ts";
import { cacheDefaultsFor } from "./query-defaults.ts";
import { awaitWriters, changesWithWriters, pushWithWriters, type Writers } from "./follow-writers.ts";
import { lossBefore } from "./lost-records.ts";
import { stalenessOf } from "./staleness.ts";
import { noticesOfWriters, type QueryContext, upstreamNotice } from "./query-descriptions.ts";
import type { ReadLease, TableSubscription } from "./service.ts";
import { findSource, unknownName, visibleSources } from "./statement-context.ts";
import { toSqlError } from "./to-sql-error.ts";
import { plansOf, upstreamQueriesOf } from "./upstream-queries.ts";

interface TransientHost {
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  readonly stateDir: string;
  readonly creatorOf: (source: string) => Principal | undefined;
}

export class TransientQueries {
  readonly views: TableViews;
  readonly #pulls: PullQueries;
  readonly #host: TransientHost & { readonly resultStartOf: ResultStartOf };
  readonly #reads: OpenReads;
  readonly #statefulPushes = new Set<RestartableResult>();
  #resultStarts: CatalogState["resultStarts"] = new Map();
  /** By query id. */
  #streamApplications = new Map<string, string>();
  #readGeneration = 0;
  #sources: readonly SourceDefinition[] = [];

  constructor(host: TransientHost, reads: OpenReads) {
    const resultStartOf = (topic: string) => rebuiltFrom(host.engine, { resultStarts: this.#resultStarts }, topic);
    this.#host = { ...host, resultStartOf };
    this.views = new TableViews(this.#host);
    this.#pulls = new PullQueries({ ...this.#host, views: this.views });
    this.#reads = reads;
  }

  async start(query: Query, sql: string, context: QueryContext, hasWaited = false): Promise<QueryResult> {
    const { state, session, properties } = context;
    const declared = query.sources.flatMap(({ name }) => state.sources.get(name)?.definition ?? []);
    const { request, catalog, pull: plan, inferred } = await planSelect(query, sql, context);
    const advice = adviceFor(query, { isPull: request.plan === null });
    const topics = request.sources.flatMap((name) => catalog.source(name)?.topic ?? []);
    const writers = this.#writersOf(topics, context, request.plan !== null);
    const upstream = await writers.upstream();
    const acceptsIncomplete = properties.isOn(ACCEPT_INCOMPLETE);
    if (request.plan === null && !acceptsIncomplete && !hasWaited) {
      const waiting = this.#reads.open(request, session, properties);
      // A rebuild may have changed the sources' columns meanwhile, so the query is planned again.
      if (await awaitWriters(writers, waiting.signal).finally(waiting.release))
        return this.start(query, sql, context, true);
    }
    const stale = writers.staleness() ?? undefined;
    // `reconcile` ends only the queries that have a lease.
    for (const source of declared) if (wasDropped(source, state)) throw droppedError(source);
    const lease = this.#reads.open(request, session, properties);
    const { id, signal } = lease;
    const { principal } = session.caller;
    const { quotas } = context.host;
    const asCaller = {
      engine: quotas.engineFor(principal),
      registry: readingForCaller(this.#host.registry, session.caller),
    };
    const serve = (result: QueryResult) => {
      const events = quotas.paced(principal, result.events, signal);
      const explainEmpty = () => noticesOfWriters(request.sources, context);
      const advised = withAdvice(advice, events, () => joinKeyAdvice(declared, context));
      const followed = result.kind === "pull" ? advised : pushWithWriters(advised, writers, stale?.notice.message);
      return { ...leased(result, followed, lease, explainEmpty), upstream, stale };
    };
    try {
      const common = { ...asCaller, id, acceptsIncomplete };
      if (request.plan === null) {
        const results = new Set(request.sources.filter((name) => state.sources.get(name)?.plan));
        return serve(await this.#pulls.start(query, catalog, { ...common, signal, plan, inferred, results }));
      }
      const startsWithRows =
        session.startsWithRows === true &&
        !properties.isSet("auto.offset.reset") &&
        request.sources.every((name) => catalog.source(name)?.kind === "TABLE");
      const from = startsWithRows || properties.text("auto.offset.reset") === "earliest" ? "earliest" : "latest";
      const { root, columns } = request.plan;
      const hasAsterisk = query.items.some(({ kind }) => kind === "all");
      const undeclared = new Map(
        Array.from(inferred, (name) => [name, wantedFieldsOf(catalog.source(name)!, hasAsterisk, columns)]),
      );
      const result = await runRestartable(request.plan, () => ({
        ...this.#host,
        ...common,
        from,
        undeclared,
        cacheMaxBytes: properties.withDefaults(cacheDefaultsFor(query)).number("statestore.cache.max.bytes")!,
        idleTimeoutMs: properties.number("idle.timeout.ms"),
        maxTimestampAheadMs: properties.number("max.timestamp.ahead.ms")!,
        upstream: plansOf(upstreamQueriesOf(root, state), this.#host.registry),
      }));
      if (isStateful(root) && !signal.aborted) {
        this.#statefulPushes.add(result);
        signal.addEventListener("abort", () => this.#statefulPushes.delete(result), { once: true });
      }
      return serve(result);
    } catch (error) {
      lease.release();
      throw error;
    }
  }

  subscribe(written: string, cursor: string | null, context: QueryContext): TableSubscription {
    const { state, session, properties } = context;
    const name = normalName(written, (exact) => state.sources.has(exact));
    const source = findSource(context, { name })?.definition;
    if (source === undefined) {
      const tables = visibleSources(context).flatMap(({ definition }) =>
        definition.kind === "TABLE" ? definition.name : [],
      );
      throw new SqlError(
        unknownName("table", { name }, tables, "SHOW TABLES lists them").reason,
        undefined,
        "notFound",
      );
    }
    const request = {
      kind: "subscription",
      sql: "",
      sources: [name],
      access: accessTo(source, "READ"),
      plan: null,
    } as const;
    const lease = this.#reads.open(request, session, properties);
    const writers = this.#writersOf([source.topic], context);
    const events = changesWithWriters(this.views.subscribe(source, cursor, lease.signal), {
      ...writers,
      loss: async () => this.views.skippedBy(name).find(failsResult)?.message ?? writers.loss(),
    });
    return { ...lease, events: context.host.quotas.paced(session.caller.principal, events, lease.signal) };
  }

  #writersOf(topics: readonly string[], context: QueryContext, isPush = false): Writers {
    return {
      staleness: () => stalenessOf(topics, context, isPush),
      upstream: () => upstreamNotice(topics, context),
      loss: () => lossBefore(topics, context, this.views),
    };
  }

  /** Ends the queries on sources that were dropped, and deletes the copies of dropped and redefined tables. */
  reconcile(state: CatalogState): void {
    const { sources } = state;
    for (const before of this.#sources) {
      const { name, kind } = before;
      const now = sources.get(name)?.definition;
      if (kind === "TABLE" && !isDeepStrictEqual(now, before)) this.views.drop(name);
      if (wasDropped(before, state)) this.#reads.endReadersOf(name, droppedError(before));
    }
    this.#sources = Array.from(sources.values(), ({ definition }) => definition);
    this.#endReadersOfRewrittenStreams(state);
    // A result that is no longer marked as incomplete must include the rebuild's last records (XV4).
    for (const [topic, start] of state.resultStarts)
      if (this.#resultStarts.get(topic) !== start) this.views.noteWrite(topic);
    this.#resultStarts = new Map(state.resultStarts);
    if (state.readGeneration === this.#readGeneration) return;
    this.#readGeneration = state.readGeneration;
    this.views.startGeneration(state.readGeneration);
    for (const push of this.#statefulPushes) push.restart();
  }

  /** They would get the stream's records a second time (XB5). */
  #endReadersOfRewrittenStreams({ queries, sources }: CatalogState): void {
    const before = this.#streamApplications;
    const writers = [...queries.values()].map(({ definition }) => definition);
    const ofStreams = writers.filter(({ plan }) => plan.sink.kind === "STREAM");
    this.#streamApplications = new Map(ofStreams.map(({ id, applicationId }) => [id, applicationId]));
    for (const { id, applicationId, plan } of ofStreams) {
      if (queries.get(id)!.rebuild === undefined || (before.get(id) ?? applicationId) === applicationId) continue;
      for (const [name, { definition }] of sources)
        if (definition.topic === plan.sink.topic) this.#reads.endReadersOf(name, rewrittenError(name));
    }
  }

  close(): void {
    this.views.close();
  }
}

/** A server may apply DROP and the next CREATE at once. CREATE OR REPLACE cannot change the kind or the topic. */
function wasDropped({ name, kind, topic }: SourceDefinition, { sources }: CatalogState): boolean {
  const now = sources.get(name)?.definition;
  return now?.kind !== kind || now.topic !== topic;
}

function rewrittenError(name: string): SqlError {
  return new SqlError(`stream ${formatName(name)} is being rebuilt, which replaces its records; run the query again`);
}

function droppedError({ name, kind }: SourceDefinition): SqlError {
  return new SqlError(`${kind.toLowerCase()} ${formatName(name)} was dropped`);
}

async function* withAdvice(
  advice: readonly Notice[],
  events: AsyncIterable<QueryEvent>,
  sampleKeys: () => Promise<string[]>,
): AsyncGenerator<QueryEvent> {
  for (const notice of advice) yield { type: "notice", notice };
  let keyAdvice: string | undefined;
  for await (const event of events)
    if (event.type === "rows") yield event;
    else {
      const notice = includingAdvice(event.notice, advice);
      if (notice.message.includes(JOIN_KEY_ADVICE)) keyAdvice ??= (await sampleKeys()).join(" ") || JOIN_KEY_ADVICE;
      const message = notice.message.replace(JOIN_KEY_ADVICE, () => keyAdvice!);
      yield { type: "notice", notice: { ...notice, message } };
    }
}

function leased(
  result: QueryResult,
  paced: AsyncIterable<QueryEvent>,
  { signal, release }: ReadLease,
  explainEmpty: () => readonly Notice[],
): QueryResult {
  async function* events(): AsyncGenerator<QueryEvent> {
    try {
      for await (const event of paced) {
        yield event;
        if (event.type === "notice" && event.notice.reason === "empty_input")
          for (const notice of explainEmpty()) yield { type: "notice", notice };
      }
    } catch (error) {
      if (!signal.aborted) throw toSqlError(error);
    } finally {
      release();
    }
    if (signal.reason instanceof SqlError) throw signal.reason;
  }
  if (signal.aborted) result.close();
  else signal.addEventListener("abort", () => result.close(), { once: true });
  const { id, kind, columns, skipped } = result;
  return { id, kind, columns, skipped, events: events(), close: release };
}
