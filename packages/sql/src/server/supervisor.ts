/** Makes the queries that run on this server match the catalog (XC12). */
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import { Backlogs } from "./backlogs.ts";
import { type Properties, streamsSettingsOf } from "./properties.ts";
import { propertiesOf } from "./query-defaults.ts";
import { QueryRunner, type RunnerHost } from "./query-runner.ts";
import type { QueryError } from "./results.ts";
import { upstreamQueriesOf } from "./upstream-queries.ts";

interface Running {
  readonly runner: QueryRunner;
  readonly definition: StoredQuery["definition"];
  /** ALTER SYSTEM restarts only the queries whose settings it changes. They include the upstream queries. */
  readonly settings: string;
}

/** A column list is its author's choice, and a stored plan changes only by a statement (XD23). */
export const followsColumns = ({ definition: { plan }, rebuild }: StoredQuery): boolean =>
  plan.root.kind === "changes" && plan.root.columnOrigin !== "list" && plan.isStrict === true && rebuild === undefined;

export class Supervisor {
  readonly backlogs: Backlogs;
  readonly #host: RunnerHost;
  /** Both are by application id. */
  readonly #running = new Map<string, Running>();
  readonly #stopping = new Map<string, Promise<void>>();
  /** Those that keep their state while a rebuild deletes obsolete rows (XB7). */
  #suspended = new Set<string>();

  constructor(host: RunnerHost, onBacklogProcessed: (resultTopic: string) => void) {
    this.backlogs = new Backlogs(host, onBacklogProcessed);
    this.#host = host;
  }

  runnerOf({ definition }: StoredQuery): QueryRunner | undefined {
    return this.#running.get(definition.applicationId)?.runner;
  }

  /** Why its table over change events is wrong. While the query reads old events, later ones may still repair it. */
  differenceOf(query: StoredQuery): { message: string; sinceMs: number; isTransient: boolean } | null {
    const runner = this.runnerOf(query);
    const difference = query.rebuild === undefined ? runner?.difference : null;
    if (!difference) return null;
    const isFollowing = difference.isInColumns && followsColumns(query) && !runner!.cannotFollow;
    const isTransient = runner!.isRewriting || isFollowing || this.backlogs.sinceMsOf(query) !== null;
    return { ...difference, isTransient };
  }

  /** What puts the query into the state ERROR. */
  errorOf(query: StoredQuery): Pick<QueryError, "message" | "type"> | null {
    const difference = this.differenceOf(query);
    const lasting =
      difference?.isTransient === false ? ({ message: difference.message, type: "SYSTEM" } as const) : null;
    return this.runnerOf(query)?.error ?? lasting;
  }

  async refreshNotices(queries: Iterable<StoredQuery>): Promise<void> {
    await Promise.all([...queries].flatMap((query) => this.runnerOf(query)?.refreshNotices() ?? []));
  }

  /** Whether the application may be using its state directory. */
  isActive(applicationId: string): boolean {
    return this.#running.has(applicationId) || this.#stopping.has(applicationId) || this.#suspended.has(applicationId);
  }

  /** The running applications that no command has ended, although the catalog lacks them. */
  applicationIdsMissingFrom({ queries, retiredApplicationIds }: CatalogState): string[] {
    const wanted = new Set(queries.values().map(({ definition }) => definition.applicationId));
    return [...this.#running.keys()].filter((id) => !wanted.has(id) && !retiredApplicationIds.has(id));
  }

  reconcile(state: CatalogState, defaults: Properties): void {
    this.backlogs.reconcile(state);
    const started = state.queries.values().filter(({ awaitsRestart }) => !awaitsRestart);
    const wanted = new Map(started.map((query) => [query.definition.applicationId, query]));
    this.#suspended = new Set(wanted.keys().filter((id) => wanted.get(id)!.rebuild?.phase === "deleting"));
    for (const applicationId of this.#suspended) wanted.delete(applicationId);
    for (const applicationId of this.#running.keys()) if (!wanted.has(applicationId)) this.#stop(applicationId);
    for (const [applicationId, query] of wanted) {
      const { definition } = query;
      const properties = propertiesOf(definition, defaults);
      const upstream = upstreamQueriesOf(definition.plan.root, state);
      const settings = JSON.stringify([
        upstream.queries.map((other) => other.applicationId),
        streamsSettingsOf(properties),
        properties.isOn("ksql.fail.on.deserialization.error"),
        properties.isOn("ksql.fail.on.production.error"),
      ]);
      const running = this.#running.get(applicationId);
      if (running?.definition === definition && running.settings === settings) {
        running.runner.setPaused(query.isPaused);
        continue;
      }
      this.#stop(applicationId);
      const runner = new QueryRunner(this.#host, query, properties, upstream, this.#stopping.get(applicationId));
      this.#running.set(applicationId, { runner, definition, settings });
    }
  }

  /** Resolves when the queries that have ended or were replaced write nothing more. */
  async settled(): Promise<void> {
    await Promise.all(this.#stopping.values());
  }

  close(): Promise<void> {
    this.backlogs.close();
    for (const applicationId of this.#running.keys()) this.#stop(applicationId);
    return this.settled();
  }

  #stop(applicationId: string): void {
    const running = this.#running.get(applicationId);
    if (running === undefined) return;
    this.#running.delete(applicationId);
    const stopped: Promise<void> = running.runner.stop().finally(() => {
      if (this.#stopping.get(applicationId) === stopped) this.#stopping.delete(applicationId);
    });
    this.#stopping.set(applicationId, stopped);
  }
}
