import { httpProblem } from "@vitrine/api";
import { HttpClient } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import { momentStore, pastReason } from "../live/moment.ts";
import { root } from "../url/root.ts";

/** Longer than the 30 s for which the server itself waits by default, so that its reason arrives and not our impatience. */
const timeoutMs = 40_000;

/** The REST interface at this page's own origin; the session cookie goes along by itself. It knows only the present. */
export const liveHttp = new HttpClient({ baseUrl: root, timeoutMs, fetch: sessionFetch });

/** The same for what pages show and do: while they show the past, reads are of then and nothing is changed. */
export const http = new HttpClient({ baseUrl: root, timeoutMs, fetch: fetchOfMoment });

/** Reads that take `at`; the rest of a path that is matched is its query. */
const readsOfPast = /\/v1\/(cluster|brokers(\/\d+)?|topics(\/[^/?]+(\/config)?)?)(\?|$)/;

function fetchOfMoment(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
  const { moment } = momentStore.getState();
  if (moment === null) return sessionFetch(input, init);
  if ((init?.method ?? "GET") !== "GET") return Promise.resolve(refusal());
  const url = input instanceof Request ? input.url : String(input);
  if (!readsOfPast.test(url)) return sessionFetch(input, init);
  return sessionFetch(`${url}${url.includes("?") ? "&" : "?"}at=${encodeURIComponent(moment.at)}`, init);
}

function refusal(): Response {
  const problem = httpProblem({ status: 409, slug: "in-the-past", title: "Nothing was changed", detail: pastReason });
  return new Response(JSON.stringify(problem), {
    status: 409,
    headers: { "content-type": "application/problem+json" },
  });
}
