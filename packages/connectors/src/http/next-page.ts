/** Finds the next page of a list in a response (IO34). */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { valueAt } from "./json-pointer.ts";

/** Where common API styles put the URL of the next page: Django, JSON:API, HAL, OData, Laravel, Zendesk and others. */
const URL_POINTERS = [
  "/next",
  "/links/next",
  "/links/next/href",
  "/_links/next",
  "/_links/next/href",
  "/paging/next",
  "/pagination/next",
  "/meta/next",
  "/info/next",
  "/@odata.nextLink",
  "/nextLink",
  "/next_page",
  "/next_page_url",
  "/next_url",
  "/nextRecordsUrl",
];

/** Members that announce more pages without giving a URL. */
const MORE_NAMES = /^(?:has_?(?:more|next(?:_?page)?)|next(?:_?page)?(?:_?(?:cursor|token))?)$/i;

export interface PagingSettings {
  /** Null: detect the next page. */
  readonly pointer: string | null;
  /** If set, the value at `pointer` is a cursor that is sent in this query parameter. */
  readonly cursorParameter: string | null;
}

export interface Page {
  readonly url: string;
  readonly linkHeader: string | null;
  /** The body, if it wraps the list. Otherwise its fields are data, not paging information. */
  readonly envelope: ConnectValue;
}

/** The URL of the next page, or null after the last. Throws rather than return a URL of another origin. */
export function nextPageUrl({ url, linkHeader, envelope }: Page, { pointer, cursorParameter }: PagingSettings) {
  const given = pointer === null ? null : (valueAt(envelope, pointer) ?? null);
  if (pointer !== null && (given === null || given === "" || given === false)) return null;
  if (typeof given === "object" && given !== null)
    throw new Error(`the value at ${pointer} (http.response.next.page.pointer) is neither a URL nor a cursor`);
  if (cursorParameter !== null) return withParameter(url, cursorParameter, String(given));
  if (given !== null && !/[/?]/.test(String(given)))
    throw new Error(
      `${JSON.stringify(String(given).slice(0, 100))} at ${pointer} is not a URL; if it is a cursor, set http.request.cursor.parameter`,
    );
  const link = given === null ? (nextLink(linkHeader ?? "") ?? detectedUrl(envelope)) : String(given);
  if (link === null) return null;
  const next = URL.parse(link, url);
  const { origin } = new URL(url);
  if (next?.origin === origin && next.username === "" && next.password === "") return next.href;
  throw new Error(
    `${origin} links to a next page at ${next?.origin ?? "an invalid URL"}, which is not followed because it would receive the request's credentials; use that origin in http.request.url`,
  );
}

function withParameter(url: string, name: string, value: string): string {
  const next = new URL(url);
  // URLSearchParams would re-encode the other parameters.
  const others = next.search.slice(1).split("&");
  const kept = others.filter((pair) => pair !== "" && !new URLSearchParams(pair).has(name));
  next.search = [...kept, `${encodeURIComponent(name)}=${encodeURIComponent(value)}`].join("&");
  return next.href;
}

/** RFC 8288. */
function nextLink(header: string): string | null {
  for (const [, target, parameters] of header.matchAll(/<([^<>]*)>((?:[^",<]|"[^"]*")*)/g))
    for (const [, name, quoted, bare] of parameters!.matchAll(/;\s*([\w*-]+)\s*=\s*(?:"([^"]*)"|([^;\s]*))/g))
      if (name!.toLowerCase() === "rel" && /(?:^|\s)next(?:\s|$)/i.test(quoted ?? bare!)) return target!;
  return null;
}

function detectedUrl(envelope: ConnectValue): string | null {
  const values = URL_POINTERS.map((pointer) => valueAt(envelope, pointer));
  return (
    values.find((value): value is string => typeof value === "string" && /^(?:https?:\/\/|[/?])/.test(value)) ?? null
  );
}

/** The pointer of a member that announces more pages, or null. */
export function morePagesPointer(envelope: ConnectValue, depth = 0): string | null {
  if (typeof envelope !== "object" || envelope === null || Array.isArray(envelope) || depth > 1) return null;
  for (const [name, value] of Object.entries(envelope) as [string, ConnectValue][]) {
    const below = MORE_NAMES.test(name) && value && value !== "0" ? "" : morePagesPointer(value, depth + 1);
    if (below !== null) return `/${name}${below}`;
  }
  return null;
}

/** Whether the URL addresses a page by its number or row, so that a deletion or an update moves items between pages. */
export function isPositional(url: string): boolean {
  return /[?&](?:p|[^=&]*(?:page|offset|start|skip|from)[^=&]*)=\d{1,9}(?:&|$)|\/pages?\/\d+/i.test(url);
}
