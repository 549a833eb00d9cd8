/**
 * Gives a table over change events the columns that its source has now (XD23).
 *
 * Columns are part of the catalog, which a running query cannot change. So when the query finds rows that no longer
 * match, the server runs the CREATE OR REPLACE that the table's creator would, with the creator's permissions. If
 * several servers do, the later ones find nothing to change. In the same way, it runs REBUILD for the queries that
 * read a column which it has widened (XD26).
 */
import { isDeepStrictEqual } from "node:util";
import { errorMessageOf } from "@vitrine/core";
import { sleep } from "@vitrine/kafka-client";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import { readTotals } from "../cdc/totals.ts";
import { START } from "../language/lexer.ts";
import { sourcesOf } from "../planner/sources.ts";
import { withDependents } from "../rebuild/order.ts";
import { draftRebuild } from "../rebuild/prepare-rebuild.ts";
import { type Session, sessionOf } from "./caller.ts";
import type { CatalogWriter } from "./catalog-writer.ts";
import { parseReplacement } from "./prepare-change-table.ts";
import { prepareCreate } from "./prepare-create.ts";
import { overridesOf } from "./query-defaults.ts";
import type { QueryRunner, RunnerHost } from "./query-runner.ts";
import type { Prepared, StatementContext } from "./statement-context.ts";
import { followsColumns, type Supervisor } from "./supervisor.ts";
import { widenedColumnsOf } from "./widened-columns.ts";

const CHECK_INTERVAL_MS = 250;
/** The obstacle can end, as when the last query that reads a dropped column is rebuilt. */
const RETRY_MS = 5_000;
const UNCHANGED = { unchanged: "the table has its source's columns" };
const NOT_REBUILT = { unchanged: "the query is not rebuilt automatically" };

interface Parts extends Pick<RunnerHost, "permissionsOf" | "log"> {
  readonly supervisor: Supervisor;
  readonly writer: CatalogWriter;
  readonly contextOf: (session: Session) => StatementContext;
  readonly closing: AbortSignal;
}

export class ColumnFollower {
  readonly #parts: Parts;
  readonly #retryAtMs = new WeakMap<QueryRunner, number>();
  #queries: readonly StoredQuery[] = [];
  /** Those that read a widened column of such a table. */
  #outdated: readonly StoredQuery[] = [];
  /** After a failed attempt, the error of the query's readers asks for REBUILD, which then says what prevents it. */
  readonly #attempted = new WeakSet<StoredQuery["definition"]>();
  #isRunning = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  reconcile(state: CatalogState): void {
    this.#queries = [...state.queries.values()].filter(followsColumns);
    this.#outdated = this.#queries.flatMap(({ definition }) => {
      const { name } = definition.plan.sink;
      const isOutdated = (reader: StoredQuery) => widenedColumnsOf(reader, state).some(({ source }) => source === name);
      return state.queriesThatRead(name).filter(isOutdated);
    });
    if (!this.#isRunning) void this.#run();
  }

  /** Never rejects. */
  async #run(): Promise<void> {
    const { supervisor, closing } = this.#parts;
    this.#isRunning = true;
    while (this.#queries.length > 0 && !closing.aborted) {
      for (const query of this.#queries) {
        const runner = supervisor.runnerOf(query);
        if (runner === undefined || query.isPaused || runner.isRewriting) continue;
        const { rowsWith } = readTotals(runner.totals);
        if (rowsWith("extra") + rowsWith("dropped") + rowsWith("unfit") <= 0) runner.cannotFollow = false;
        else if (performance.now() >= (this.#retryAtMs.get(runner) ?? 0)) await this.#follow(query, runner);
      }
      for (const query of this.#outdated)
        if (!query.isPaused && !this.#attempted.has(query.definition)) await this.#rebuild(query);
      await sleep(CHECK_INTERVAL_MS, closing);
    }
    this.#isRunning = false;
  }

  /** A replacement ends the runner. */
  async #follow(query: StoredQuery, runner: QueryRunner): Promise<void> {
    if (!(await this.#change(query, query.sql, (context) => prepareFollowing(query, runner, context)))) return;
    runner.cannotFollow = true;
    this.#retryAtMs.set(runner, performance.now() + RETRY_MS);
  }

  async #rebuild(query: StoredQuery): Promise<void> {
    const sql = `REBUILD ${query.definition.id};`;
    if (await this.#change(query, sql, (context) => prepareWiderTypes(query, context)))
      this.#attempted.add(query.definition);
  }

  /** Runs a statement as the query's creator, and logs its failure. false: the permissions are not known yet. */
  async #change(
    query: StoredQuery,
    sql: string,
    prepare: (context: StatementContext) => Promise<Prepared>,
  ): Promise<boolean> {
    const { writer, contextOf, permissionsOf, closing, log } = this.#parts;
    try {
      const permissions = await permissionsOf(query.creator);
      if (permissions === null) return false;
      const properties = new Map(overridesOf(query.definition));
      const session = { ...sessionOf({ principal: query.creator, permissions }, closing), properties };
      await writer.change(sql, () => contextOf(session), prepare);
    } catch (error) {
      if (!closing.aborted) log("warn", `query ${query.definition.id} keeps its columns: ${errorMessageOf(error)}`);
    }
    return true;
  }
}

/**
 * A table over tables depends only on their current rows, so its rebuild loses nothing. With a stream, a rebuild would
 * repeat records or join them with later rows. That, like anything else that REBUILD warns of, is the user's decision.
 */
async function prepareWiderTypes({ definition }: StoredQuery, context: StatementContext): Promise<Prepared> {
  const query = context.state.queries.get(definition.id);
  if (query?.definition !== definition) return NOT_REBUILT;
  const plans = withDependents(query, [...context.state.queries.values()]).map((one) => one.definition.plan);
  if (plans.some(({ root }) => sourcesOf(root).some(({ kind }) => kind !== "TABLE"))) return NOT_REBUILT;
  const draft = await draftRebuild(query, { select: null, at: START }, context);
  return draft.warnings?.length ? NOT_REBUILT : draft;
}

async function prepareFollowing(
  { definition }: StoredQuery,
  runner: QueryRunner,
  context: StatementContext,
): Promise<Prepared> {
  const { root } = definition.plan;
  if (context.state.queries.get(definition.id)?.definition !== definition || root.kind !== "changes") return UNCHANGED;
  const draft = await prepareCreate(parseReplacement(root, context), context);
  const next = "change" in draft && draft.change.kind === "query" ? draft.change.query.plan.root : null;
  if (next?.kind !== "changes") return UNCHANGED;
  const { rowsWith, hasSeveralTables } = readTotals(runner.totals);
  // The sample may lack the table that still has the column.
  if (hasSeveralTables && root.values.some(({ name }) => next.values.every((column) => column.name !== name)))
    return UNCHANGED;
  // A column that came and went changes only which event is the newest.
  const endsExtra = rowsWith("extra") > 0 && next.revision !== root.revision;
  return endsExtra || !isDeepStrictEqual(next.values, root.values) ? draft : UNCHANGED;
}
