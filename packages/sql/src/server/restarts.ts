/** Starts persistent queries again with empty state, in two durable steps (XC8, XC28). */
import { Backoff } from "@vitrine/kafka-client";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { SqlError } from "../language/errors.ts";
import type { CatalogWriter } from "./catalog-writer.ts";
import type { Cleanup } from "./cleanup.ts";
import { STOP_TIMEOUT_MS } from "./limits.ts";
import { newApplicationId } from "./query-application.ts";
import type { StatementContext } from "./statement-context.ts";
import { queriesBefore } from "./upstream-queries.ts";

export interface RestartParts {
  readonly writer: CatalogWriter;
  readonly cleanup: Cleanup;
  /** The caller has checked that its session may change the queries. */
  readonly contextOf: () => StatementContext;
}

type Selection = (query: StoredQuery) => boolean;

/** It awaits a restart that is not part of a rebuild, which starts its queries itself. */
export function isStopped({ awaitsRestart, rebuild }: StoredQuery): boolean {
  return awaitsRestart === true && rebuild === undefined;
}

/** Resolves when the queries write nothing more on any server, and their state is deleted. It can be repeated. */
export async function stopForRestart(isSelected: Selection, parts: RestartParts): Promise<void> {
  const { writer, contextOf } = parts;
  await writer.change("TERMINATE;", contextOf, ({ state }) => {
    const running = [...state.queries.values()].filter((query) => !isStopped(query) && isSelected(query));
    if (running.length === 0) return { unchanged: "no query is running" };
    const queries = running.map(({ definition }) => definition.id);
    return { change: { kind: "terminate", queries, isAll: true, isRestart: true } };
  });
  await awaitStopped(parts);
}

/** A group can be deleted only after its last member has left, so this covers the other servers too. */
export async function awaitStopped({ cleanup, contextOf }: RestartParts): Promise<void> {
  const { signal } = contextOf().session;
  const backoff = new Backoff({ timeoutMs: STOP_TIMEOUT_MS, backoffMs: 10, backoffMaxMs: 200, signal });
  while (!(await cleanup.sweep()))
    if (!(await backoff.wait()))
      throw new SqlError(
        `another SQL server still runs a stopped query after ${STOP_TIMEOUT_MS} ms; check that server, and retry`,
        undefined,
        "notReady",
      );
}

/** Starts those that await a restart, from the beginning of their sources. It can be repeated. */
export async function startStopped(isSelected: Selection, { writer, contextOf }: RestartParts): Promise<void> {
  const { state: before } = contextOf();
  // Writers go first, because a query that follows one restarts when that gets a new application (XC20).
  const depthOf = ({ definition }: StoredQuery) =>
    queriesBefore(definition.plan.root, before, () => true).queries.length;
  const stopped = [...before.queries.values()].filter((query) => isStopped(query) && isSelected(query));
  for (const { definition, sql, creator } of stopped.toSorted((a, b) => depthOf(a) - depthOf(b))) {
    const { id } = definition;
    await writer.change(sql, contextOf, ({ state, host }) => {
      const query = state.queries.get(id);
      if (query === undefined || !isStopped(query)) return { unchanged: `query ${id} has been started or terminated` };
      const applicationId = newApplicationId(host, id);
      return { change: { kind: "query", query: { ...query.definition, applicationId, latestTopics: [] } }, creator };
    });
  }
}

/** Makes every server discard what it has read from topics whose records have been deleted (XC9). */
export async function discardReadState({ writer, contextOf }: RestartParts): Promise<void> {
  await writer.change("RESUME;", contextOf, () => ({
    change: { kind: "resume", queries: [], isAll: true, discardsReadState: true },
  }));
}
