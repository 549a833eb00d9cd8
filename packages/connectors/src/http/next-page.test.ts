/** IO34: the paging styles of common APIs, and the Link header of RFC 8288. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { isPositional, morePagesPointer, nextPageUrl, type PagingSettings } from "./next-page.ts";

const LIST = "https://api.example/v1/items";

function next(linkHeader: string | null, envelope: ConnectValue, settings: Partial<PagingSettings>) {
  const page = { url: `${LIST}?q=a,b&after=1&n=2`, linkHeader, envelope };
  return nextPageUrl(page, { pointer: null, cursorParameter: null, ...settings });
}

test.each<[string | null, ConnectValue, Partial<PagingSettings>, string | null]>([
  ['<?p=1>; rel="prev"; title="next", <?p=3>; title="a,b"; REL="last next"', { next: "?p=9" }, {}, "?p=3"],
  ["<?p=1>; rel=nextish, <?p=2>; rel=next", null, {}, "?p=2"],
  ["<?p=1>; rel=prev", { next: "a cursor", _links: { next: { href: "/v1/items?p=4" } } }, {}, "?p=4"],
  [null, { next: null, next_page: 2 }, {}, null],
  ["<?p=2>; rel=next", { next: "?p=9", more: "?p=5" }, { pointer: "/more" }, "?p=5"],
  ["<?p=2>; rel=next", { more: "" }, { pointer: "/more" }, null],
  [null, { meta: { last: "x y" } }, { pointer: "/meta/last", cursorParameter: "after" }, "?q=a,b&n=2&after=x%20y"],
  [null, { last: 0 }, { pointer: "/last", cursorParameter: "n" }, "?q=a,b&after=1&n=0"],
])("with the header %s, the body %j and %j, the next page is %s", (header, envelope, settings, query) => {
  expect(next(header, envelope, settings)).toBe(query && LIST + query);
});

test.each<[ConnectValue, string]>([
  ["http://api.example/v1/items", "would receive the request's credentials"],
  ["https://ann@api.example/v1/items", "would receive the request's credentials"],
  ["abc", "set http.request.cursor.parameter"],
  [{ href: "?p=2" }, "neither a URL nor a cursor"],
])("the link %j is rejected", (more, message) => {
  expect(() => next(null, { more }, { pointer: "/more" })).toThrow(message);
});

test("a member that announces pages is found in the first two levels, and numbered pages are recognized", () => {
  const envelopes = [
    { has_more: false, next_cursor: "0", meta: { total: 5, nextPageToken: "a" } },
    { items: [{ hasNext: true }], a: { b: { hasNext: true } } },
  ];
  expect(envelopes.map((envelope) => morePagesPointer(envelope))).toEqual(["/meta/nextPageToken", null]);
  const positional = ["?a=b&p=2", "?$skip=20&a=b", "/page/2"];
  expect([...positional, "?page=a1", "?from=1700000000000", "?top=2"].filter(isPositional)).toEqual(positional);
});
