/** Lists a user's persistent queries, and transfers them to another user. */
import { type Principal, userNames } from "@vitrine/core";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { SqlError } from "../language/errors.ts";
import { accessOfPlan, missingAccess, requireAdministrator } from "./authorization.ts";
import type { CatalogWriter } from "./catalog-writer.ts";
import type { SqlServiceOptions } from "./service.ts";
import type { StatementContext } from "./statement-context.ts";

interface TransferParts extends Pick<SqlServiceOptions, "permissionsOf"> {
  readonly writer: CatalogWriter;
  readonly contextOf: () => StatementContext;
}

export function queriesOf(user: string, { state, session }: StatementContext): StoredQuery[] {
  requireAdministrator(session.caller, "list or transfer a user's queries");
  return [...state.queries.values()].filter(
    ({ creator }) => creator.type === "User" && userNames(creator.name, creator.sso).includes(user),
  );
}

/** Replaces each query with itself, which keeps its offsets and state. */
export async function transferQueries(
  queries: readonly StoredQuery[],
  to: string,
  parts: TransferParts,
): Promise<void> {
  const { name, sso } = parts.contextOf().session.caller.principal;
  // Only the caller's own groups are known.
  const creator: Principal = { type: "User", name: to, ...(name === to && sso && { sso }) };
  const permissions = await parts.permissionsOf(creator);
  if (permissions === null)
    throw new SqlError(`user ${to} does not exist or, with attach --secure, has not signed in; name another user`);
  for (const { definition } of queries) {
    const missing = missingAccess({ principal: creator, permissions }, accessOfPlan(definition.plan));
    if (missing !== null)
      throw new SqlError(`${missing}, which query ${definition.id} needs; grant it first with an ACL or a stored role`);
  }
  for (const { definition, sql } of queries)
    await parts.writer.change(sql, parts.contextOf, ({ state }) => {
      if (state.queries.get(definition.id)?.definition !== definition)
        throw new SqlError(`query ${definition.id} changed during the transfer; retry`, undefined, "notReady");
      if (state.queries.get(definition.id)!.rebuild !== undefined)
        throw new SqlError(`query ${definition.id} is being rebuilt; retry when that has finished`);
      if (state.queries.get(definition.id)!.awaitsRestart)
        throw new SqlError(`query ${definition.id} awaits a restart; run RESUME ${definition.id}, and retry`);
      // With `latestTopics`, the writer would move the query's offsets to the end.
      return { change: { kind: "query", query: { ...definition, latestTopics: [] } }, creator };
    });
}
