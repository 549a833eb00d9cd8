/** The requests of the Security section. All of its queries are under the key "security". */
import { useQuery } from "@tanstack/react-query";
import type { AclRow, UserRow } from "@vitrine/api";
import type { HttpClient } from "@vitrine/live-client";
import type { CurlRequest } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { readTagged, type Unchanged } from "../../rest/read-tagged.ts";

export const SECURITY_QUERIES = ["security"] as const;

const PAGE_ROWS = 10_000;
const PAGES_MAX = 50;

interface ListPage<Row> {
  readonly data: readonly Row[];
  readonly next: string | null;
}

/** Reads every page of a list, and returns the last response with all the rows. */
async function readList<Row, Rest>(path: string, signal: AbortSignal): Promise<ListPage<Row> & Rest> {
  let data: readonly Row[] = [];
  let cursor: string | undefined;
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const page = await http.json<ListPage<Row> & Rest>("GET", path, { query: { limit: PAGE_ROWS, cursor }, signal });
    data = data.concat(page.data);
    if (page.next === null) return { ...page, data };
    cursor = page.next;
  }
  throw new Error(`The list has more than ${data.length} entries. Use the HTTP API with a filter.`);
}

export function useList<Row, Rest = unknown>(path: string, refetchMs: number) {
  return useQuery({
    queryKey: [...SECURITY_QUERIES, path],
    queryFn: ({ signal }) => readList<Row, Rest>(path, signal),
    staleTime: 0,
    refetchInterval: ({ state }) => (state.status === "error" ? 30_000 : refetchMs),
  });
}

export function useUsers() {
  return useList<UserRow>("/users", 5_000);
}

/** Sends the request that a dialog shows as a curl command. */
export function send<Reply>(
  client: HttpClient,
  { method, path, json, headers }: CurlRequest,
  unchanged?: Unchanged,
): Promise<Reply> {
  const ifNoneMatch = headers?.["If-None-Match"];
  return client.json(method, path, { json, ...unchanged, ...(ifNoneMatch !== undefined && { ifNoneMatch }) });
}

export function userPath(name: string): string {
  return `/users/${encodeURIComponent(name)}`;
}

/** The preview of a change to an existing user. */
export function userPreview(name: string) {
  return { key: [name], read: (signal: AbortSignal) => readTagged<UserRow>(userPath(name), signal) };
}

export function addAclsRequest(acls: readonly AclRow[]): CurlRequest {
  return { method: "POST", path: "/acls", json: { acls } };
}

/** The filter names every field, so it matches this ACL and no other. */
export function deleteAclRequest(acl: AclRow): CurlRequest {
  const { principal, resource_type, resource_name, pattern_type, operation, permission, host } = acl;
  const filter = { principal, resource_type, resource_name, pattern_type, operation, permission, host };
  return { method: "DELETE", path: `/acls?${new URLSearchParams(filter)}` };
}
