/**
 * Gives a table over change events the columns that its source has now (XD23).
 *
 * Columns are part of the catalog, which a running query cannot change. So when the query finds rows that no longer
 * match, the server runs the CREATE OR REPLACE that the table's creator would, with the creator's permissions. If
 * several servers do, the later ones find nothing to change.
 */
import { isDeepStrictEqual } from "node:util";
import { errorMessageOf } from "@vitrine/core";
import { sleep } from "@vitrine/kafka-client";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import { readTotals } from "../cdc/totals.ts";
import { type Session, sessionOf } from "./caller.ts";
import type { CatalogWriter } from "./catalog-writer.ts";
import { parseReplacement } from "./prepare-change-table.ts";
import { prepareCreate } from "./prepare-create.ts";
import { overridesOf } from "./query-defaults.ts";
import type { QueryRunner, RunnerHost } from "./query-runner.ts";
import type { Prepared, StatementContext } from "./statement-context.ts";
import { followsColumns, type Supervisor } from "./supervisor.ts";

const CHECK_INTERVAL_MS = 250;
/** The obstacle can end, as when the last query that reads a dropped column is rebuilt. */
const RETRY_MS = 5_000;
const UNCHANGED = { unchanged: "the table has its source's columns" };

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
  #isRunning = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  reconcile(state: CatalogState): void {
    this.#queries = [...state.queries.values()].filter(followsColumns);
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
      await sleep(CHECK_INTERVAL_MS, closing);
    }
    this.#isRunning = false;
  }

  /** A replacement ends the runner. */
  async #follow(query: StoredQuery, runner: QueryRunner): Promise<void> {
    const { writer, contextOf, permissionsOf, closing, log } = this.#parts;
    try {
      const permissions = await permissionsOf(query.creator);
      if (permissions === null) return;
      const properties = new Map(overridesOf(query.definition));
      const session = { ...sessionOf({ principal: query.creator, permissions }, closing), properties };
      await writer.change(
        query.sql,
        () => contextOf(session),
        (context) => prepareFollowing(query, runner, context),
      );
    } catch (error) {
      if (!closing.aborted) log("warn", `query ${query.definition.id} keeps its columns: ${errorMessageOf(error)}`);
    }
    runner.cannotFollow = true;
    this.#retryAtMs.set(runner, performance.now() + RETRY_MS);
  }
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
