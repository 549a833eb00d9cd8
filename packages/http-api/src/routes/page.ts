/** Pagination: requests take `limit` and an opaque `cursor`; responses have `{data, next}` and a Link header. */
import { rejectRequest } from "@vitrine/api";
import { compareText, type NodeId } from "@vitrine/core";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Static } from "typebox";
import Type from "typebox";

export const ListQuery = Type.Object({
  limit: Type.Optional(
    Type.Integer({ minimum: 1, maximum: 10_000, description: "maximum number of rows; default 1000" }),
  ),
  cursor: Type.Optional(
    Type.String({
      maxLength: 1_000,
      pattern: "^[A-Za-z0-9_-]+$",
      errorMessage: "is not a valid cursor for this list",
      description: "`next` from the previous page",
    }),
  ),
});

/** For a list that is collected from all coordinators. */
export const CoordinatorListQuery = Type.Object({
  ...ListQuery.properties,
  partial: Type.Optional(
    Type.Boolean({ description: "omit the entries of brokers that do not respond, instead of failing with 503" }),
  ),
});

const LIMIT_DEFAULT = 1_000;

/**
 * Sends one page of rows in key order. The cursor is the last key, so it stays valid when rows are added or removed.
 */
export function page<Row>(
  request: FastifyRequest,
  reply: FastifyReply,
  rows: readonly Row[],
  keyOf: (row: Row) => string,
  { unavailable = [], omitted = 0 }: { readonly unavailable?: readonly NodeId[]; readonly omitted?: number } = {},
): FastifyReply {
  const query = request.query as Static<typeof CoordinatorListQuery>;
  if (unavailable.length > 0 && query.partial !== true) rejectIncomplete(unavailable);
  const { data, next } = pageOf(rows, keyOf, query);
  if (next !== null) {
    const url = new URL(request.clientUrl, "http://x");
    url.searchParams.set("cursor", next);
    url.searchParams.sort();
    reply.header("link", `<${url.pathname}${url.search}>; rel="next"`);
  }
  reply.header("cache-control", "no-store");
  const body = { data, next, ...(omitted > 0 && { omitted }) };
  if (unavailable.length === 0) return reply.send(body);
  return reply.header("vitrine-unavailable", unavailable.join(",")).send({ ...body, unavailable });
}

function rejectIncomplete(unavailable: readonly NodeId[]): never {
  const brokers = `${unavailable.length === 1 ? "broker" : "brokers"} ${unavailable.join(", ")}`;
  return rejectRequest("list-incomplete", `the list would be incomplete, because ${brokers} did not respond`, {
    hint: "retry, or add partial=1 to list the entries of the other brokers",
    extra: { unavailable },
  });
}

/** Selects a page without sending it, for lists that load details only for the returned rows. */
export function pageOf<Row>(
  rows: readonly Row[],
  keyOf: (row: Row) => string,
  query: Static<typeof ListQuery>,
): { readonly data: Row[]; readonly next: string | null } {
  const after = query.cursor === undefined ? null : Buffer.from(query.cursor, "base64url").toString("utf8");
  const sorted = rows.toSorted((a, b) => compareText(keyOf(a), keyOf(b)));
  const rest = after === null ? sorted : sorted.filter((row) => compareText(keyOf(row), after) > 0);
  const data = rest.slice(0, query.limit ?? LIMIT_DEFAULT);
  return { data, next: data.length < rest.length ? Buffer.from(keyOf(data.at(-1)!)).toString("base64url") : null };
}
