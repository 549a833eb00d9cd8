/** Keeps one persistent query running on this server (XC12, XC16, XC19). */
import { addAbortListener } from "node:events";
import { errorMessageOf, principalText } from "@vitrine/core";
import { Admin, sleep } from "@vitrine/kafka-client";
import type { KafkaStreams, StreamsMetrics } from "@vitrine/streams";
import {
  COPARTITION_ADVICE,
  CUSTOM_PARTITIONER_ADVICE,
  MOVED_KEYS_ADVICE,
  resetAdvice,
  SETTLED_NULL_KEYS,
} from "@vitrine/streams/embedding";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { type Difference, differenceOf } from "../cdc/differences.ts";
import { readTotals } from "../cdc/totals.ts";
import { withoutBlocking } from "../formats/registry-access.ts";
import { readingForTopics } from "../formats/registry/record-schema.ts";
import { formatName } from "../language/names.ts";
import { sourcesOf, topicsOfPlan } from "../planner/sources.ts";
import { isLoss, type Notice } from "../queries/query-result.ts";
import { newTopicIdOf } from "../rebuild/history.ts";
import { misplacedKeyNotices, QueryNotices, withClockAdvice } from "../topology/notices.ts";
import { deadLetterTopicOf } from "../topology/problems.ts";
import { accessOfPlan, missingAccess } from "./authorization.ts";
import type { Properties } from "./properties.ts";
import { createApplication, type ApplicationHost, futureMaxMsOf } from "./query-application.ts";
import { QueryTotals } from "./query-totals.ts";
import type { QueryError } from "./results.ts";
import type { SqlServiceOptions } from "./service.ts";
import type { UpstreamQueries } from "./upstream-queries.ts";

const NOTICES_AGE_MAX_MS = 100;

const RESTART_DELAY_MS = 500;
const RESTART_DELAY_MAX_MS = 30_000;
/** A query that ran this long before it failed restarts after the shortest delay. */
const STABLE_MS = 60_000;
/** A query that fails on a record runs for a moment after each restart. Its result is stale until it runs this long. */
const RECOVERY_MS = 3_000;
const CLOSE_TIMEOUT_MS = 5_000;
const AUTHORIZER_TIMEOUT_MS = 10_000;
const ERRORS_MAX = 10;

export type RunnerHost = ApplicationHost &
  Pick<SqlServiceOptions, "permissionsOf"> & { readonly permissionCheckIntervalMs: number };

interface Recent {
  readonly notices: readonly Notice[];
  readonly totals: ReadonlyMap<string, number>;
  readonly untilMs: number;
  readonly reasonCount: number;
}

type Grant = "granted" | { readonly message: string; readonly isDenied: boolean };

const fixFor = ({ id, createsSink }: StoredQuery["definition"]) =>
  createsSink ? `run REBUILD ${id}` : "terminate the query and create it again";

/** Streams advises a reset with its own command, and a change of the topology. A new plan does both (XB3). */
function withSqlAdvice(message: string, definition: StoredQuery["definition"]): string {
  return message
    .replace(resetAdvice(definition.applicationId), fixFor(definition))
    .replace(COPARTITION_ADVICE, fixFor(definition))
    .replace(`. ${MOVED_KEYS_ADVICE}`, "")
    .replace(CUSTOM_PARTITIONER_ADVICE, "");
}

function withDeadLetterAdvice(notice: Notice, { applicationId, plan }: StoredQuery["definition"]): Notice {
  if (!isLoss(notice) || notice.reason === "null_key") return notice;
  const topic = (notice.reason === "late" ? plan.lateTopic : undefined) ?? deadLetterTopicOf(applicationId);
  return { ...notice, message: `${notice.message} The records are kept: \`PRINT '${topic}' FROM BEGINNING;\`.` };
}

export class QueryRunner {
  readonly errors: QueryError[] = [];
  /** Set while its table cannot get the source's columns without a statement (XD23). */
  cannotFollow = false;
  readonly #host: RunnerHost;
  readonly #query: StoredQuery;
  readonly #properties: Properties;
  readonly #upstream: UpstreamQueries;
  readonly #stopping = new AbortController();
  readonly #stopped: Promise<void>;
  readonly #totals: QueryTotals;
  readonly #notices: QueryNotices;
  #streams: KafkaStreams | null = null;
  #recent: Recent | null = null;
  #differsSinceMs: number | null = null;
  #isPaused: boolean;
  #error: QueryError | null = null;
  #failure: { readonly error: QueryError; readonly sinceMs: number; runningSinceMs?: number } | null = null;

  /** It starts once `predecessor` has released the state directory. */
  constructor(
    host: RunnerHost,
    query: StoredQuery,
    properties: Properties,
    upstream: UpstreamQueries,
    predecessor: Promise<void> | undefined,
  ) {
    this.#host = host;
    this.#query = query;
    this.#properties = properties;
    this.#upstream = upstream;
    this.#totals = new QueryTotals(new Admin(host.engine), query.definition.applicationId);
    const { root, version } = query.definition.plan;
    this.#notices = new QueryNotices(root, { isPersistent: true, skipsUnfitRows: version < 5 });
    this.#isPaused = query.isPaused;
    this.#stopped = this.#supervise(predecessor);
  }

  /** Why the query is not running; null if it is running or starting. */
  get error(): QueryError | null {
    return this.#error;
  }

  /** The latest error and the time of the first, unless the query has recovered. */
  get failure(): { readonly error: QueryError; readonly sinceMs: number } | null {
    if (performance.now() - (this.#failure?.runningSinceMs ?? Infinity) >= RECOVERY_MS) this.#failure = null;
    return this.#failure;
  }

  get metrics(): StreamsMetrics | null {
    return this.#streams?.metrics() ?? null;
  }

  get lastErrors(): readonly Omit<Notice, "count">[] {
    return this.#notices.lastErrors();
  }

  get notices(): readonly Notice[] {
    const { operators = [], misplacedKeys = [], tasks = [] } = this.metrics ?? {};
    const aheadMs = Math.max(...tasks.map(({ streamTimeMs }) => streamTimeMs ?? 0)) - Date.now();
    const { definition } = this.#query;
    const { sink, isStrict } = definition.plan;
    const totals = this.#totals.sum(tasks);
    const notices = this.#notices
      .list(operators, totals)
      .map((notice) => withDeadLetterAdvice(withClockAdvice(notice, aheadMs, sink), definition));
    const difference = isStrict ? null : this.#differenceIn(totals);
    if (difference !== null) notices.push({ reason: "earlier_release", message: difference.message, count: null });
    return [...notices, ...misplacedKeyNotices(misplacedKeys, totals, fixFor(definition))];
  }

  /** Over all its tasks, as far as this server knows them. */
  get totals(): ReadonlyMap<string, number> {
    return this.recent.totals;
  }

  get isRewriting(): boolean {
    const { root } = this.#query.definition.plan;
    return root.kind === "changes" && readTotals(this.totals).isRewriting(root.revision);
  }

  /**
   * Why its table over change events is wrong, which fails its readers (XD10). The query still reads events, because
   * the repair is usually among the later ones.
   */
  get difference(): (Difference & { readonly sinceMs: number }) | null {
    const { root, isStrict } = this.#query.definition.plan;
    if (root.kind !== "changes" || !isStrict) return null;
    const difference = this.isRewriting
      ? { message: `Table ${formatName(root.table)} is getting other columns.`, isInColumns: true }
      : this.#differenceIn(this.totals);
    this.#differsSinceMs = difference && (this.#differsSinceMs ?? Date.now());
    return difference && { ...difference, sinceMs: this.#differsSinceMs! };
  }

  #differenceIn(totals: ReadonlyMap<string, number>): Difference | null {
    const { definition } = this.#query;
    const { root } = definition.plan;
    if (root.kind !== "changes") return null;
    const newTopicId = newTopicIdOf(root.input.source, definition, this.#host.engine);
    return differenceOf(root, totals, this.#notices.flaws, newTopicId);
  }

  /** Makes the notices include other servers and earlier runs. Never rejects. */
  refreshNotices(): Promise<void> {
    return this.#totals.refresh(() => (this.#recent = null));
  }

  /** The notices that can matter to a reader. Collecting the metrics would cost more than a lookup by key. */
  get recent(): Recent {
    const nowMs = performance.now();
    // The first bad record must count before the results after it are committed.
    const { reasonCount } = this.#notices;
    if (this.#recent?.reasonCount !== reasonCount || nowMs >= this.#recent.untilMs) {
      const totals = this.#totals.sum(this.metrics?.tasks ?? []);
      // A NULL foreign key is part of an exact result, and would otherwise be reported with every later one.
      const settled = totals.get(SETTLED_NULL_KEYS) ?? 0;
      const notices = this.notices.filter(({ reason, count }) => reason !== "null_key" || count! > settled);
      this.#recent = { notices, totals, untilMs: nowMs + NOTICES_AGE_MAX_MS, reasonCount };
    }
    return this.#recent;
  }

  /** A paused query stays in its group, so that its offsets do not expire. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (isPaused) this.#streams?.pause();
    else this.#streams?.resume();
  }

  /** Never rejects. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#stopped;
  }

  async #supervise(predecessor: Promise<void> | undefined): Promise<void> {
    await predecessor;
    const { signal } = this.#stopping;
    let delayMs = RESTART_DELAY_MS;
    while (!signal.aborted) {
      const startMs = performance.now();
      try {
        const grant = await this.#check();
        if (signal.aborted) return;
        if (grant === "granted") await this.#run();
        else this.#report(grant.message, grant.isDenied ? "USER" : "SYSTEM");
        await sleep(this.#host.permissionCheckIntervalMs, signal);
      } catch (error) {
        if (signal.aborted) return;
        this.#report(withSqlAdvice(errorMessageOf(error), this.#query.definition), "SYSTEM");
        if (performance.now() - startMs > STABLE_MS) delayMs = RESTART_DELAY_MS;
        await sleep(delayMs, signal);
        delayMs = Math.min(2 * delayMs, RESTART_DELAY_MAX_MS);
      }
    }
  }

  /** Returns when the query is stopped or loses a permission or a topic, and throws when it fails. */
  async #run(): Promise<void> {
    const { definition, creator } = this.#query;
    const futureMaxMs = await futureMaxMsOf(this.#host, definition);
    const sourceTopics = sourcesOf(definition.plan.root).map(({ topic }) => topic);
    const limited = readingForTopics(this.#host.registry, sourceTopics, creator);
    const registry = await this.#unlessStopped(withoutBlocking(limited, definition.plan.sink));
    if (this.#stopping.signal.aborted) return;
    const host = { ...this.#host, registry, engine: this.#host.quotas.engineFor(creator) };
    const streams = createApplication(host, definition, this.#properties, this.#notices, futureMaxMs, this.#upstream);
    const failed = new AbortController();
    const signal = AbortSignal.any([failed.signal, this.#stopping.signal]);
    streams.setUncaughtExceptionHandler((error) => {
      failed.abort(error);
      return "SHUTDOWN_CLIENT";
    });
    streams.setStateListener((state) => {
      if (state !== "RUNNING" || signal.aborted) return;
      this.#error = null;
      if (this.#failure !== null) this.#failure.runningSinceMs ??= performance.now();
    });
    if (this.#isPaused) streams.pause();
    this.#streams = streams;
    streams.start().catch((error: unknown) => failed.abort(error));
    try {
      for (;;) {
        await sleep(this.#host.permissionCheckIntervalMs, signal);
        failed.signal.throwIfAborted();
        if (signal.aborted) return;
        const grant = await this.#check();
        if (grant !== "granted" && grant.isDenied) return this.#report(grant.message, "USER");
      }
    } finally {
      streams.setStateListener(() => undefined);
      await streams.close({ timeoutMs: CLOSE_TIMEOUT_MS });
      this.#streams = null;
    }
  }

  /** Statements wait for a query to stop, so stopping must not wait for the registry. */
  #unlessStopped<Result>(pending: Promise<Result>): Promise<Result | null> {
    const stopped = Promise.withResolvers<null>();
    const listener = addAbortListener(this.#stopping.signal, () => stopped.resolve(null));
    return Promise.race([pending, stopped.promise]).finally(() => listener[Symbol.dispose]());
  }

  async #check(): Promise<Grant> {
    const grant = await this.#authorize();
    const topic = grant === "granted" ? await this.#deletedTopic() : undefined;
    if (topic === undefined) return grant;
    return { message: `topic ${topic} no longer exists; the query resumes when it is created again`, isDenied: true };
  }

  /** XC19. A broker must confirm it, because the cached metadata may lack a new topic. */
  async #deletedTopic(): Promise<string | undefined> {
    const { engine } = this.#host;
    for (const name of topicsOfPlan(this.#query.definition.plan)) {
      if (engine.topic(name) !== undefined || this.#stopping.signal.aborted) continue;
      if ((await new Admin(engine).topicError(name).catch(() => null)) === "UNKNOWN_TOPIC_OR_PARTITION") return name;
    }
    return undefined;
  }

  async #authorize(): Promise<Grant> {
    const { creator: principal, definition } = this.#query;
    const needed = accessOfPlan(definition.plan);
    const responded = new AbortController();
    const giveUp = async (): Promise<never> => {
      await sleep(AUTHORIZER_TIMEOUT_MS, AbortSignal.any([responded.signal, this.#stopping.signal]));
      throw new Error("the authorizer does not respond");
    };
    try {
      const permissions = await Promise.race([this.#host.permissionsOf(principal), giveUp()]);
      if (permissions === null) {
        const reason =
          principal.tokenId === undefined
            ? "is disabled, no longer exists or, with attach --secure, must sign in again; to give its queries " +
              `to another user, run vitrine users transfer ${principal.name} USER`
            : `is disabled, or its token ${principal.tokenId} was revoked; run vitrine users transfer`;
        return { message: `the query's creator, ${principalText(principal)}, ${reason}`, isDenied: true };
      }
      const missing = missingAccess({ principal, permissions }, needed);
      if (missing === null) return "granted";
      return { message: `${missing}; the query resumes when its creator has this permission again`, isDenied: true };
    } catch (error) {
      return {
        message: `cannot check the permissions of the query's creator: ${errorMessageOf(error)}`,
        isDenied: false,
      };
    } finally {
      responded.abort();
    }
  }

  #report(message: string, type: QueryError["type"]): void {
    if (message === this.#error?.message) return;
    this.#error = { message, type, timestampMs: Date.now() };
    this.#failure = { error: this.#error, sinceMs: this.failure?.sinceMs ?? this.#error.timestampMs };
    if (this.errors.push(this.#error) > ERRORS_MAX) this.errors.shift();
    this.#host.log("warn", `query ${this.#query.definition.id} is not running: ${message}`);
  }
}
