import { clientProblem } from "@vitrine/api";
import { type CallOptions, HttpClient, ProblemError } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import { pointInTimeStore, historicalReason } from "../live/point-in-time.ts";
import { root } from "../url/root.ts";
import type { ReadClient } from "./read-client.ts";

/** Longer than the server's default timeout of 30 s, so that the server's error arrives first. */
const timeoutMs = 40_000;
const NO_RESPONSE = "The server is unreachable, or the connection was closed";

/** A dry run has the method of the change that it previews, but cannot have changed anything when it fails. */
class ReadingClient extends HttpClient {
  override async text(method: string, path: string, options?: CallOptions): Promise<string> {
    try {
      return await super.text(method, path, options);
    } catch (error) {
      if (!(error instanceof ProblemError) || method === "GET") throw error;
      const { status, detail } = error.problem;
      throw new ProblemError({ ...error.problem, detail: status === 0 ? NO_RESPONSE : detail, side_effects: "none" });
    }
  }
}

/** A REST client for the page's origin, authenticated by the session cookie. It ignores historical views. */
export const liveHttp: ReadClient = new ReadingClient({ baseUrl: root, timeoutMs, fetch: sessionFetch });

/** The REST client for pages. In a historical view, it reads at that time and rejects dry runs. */
export const http: ReadClient = new ReadingClient({ baseUrl: root, timeoutMs, fetch: fetchAtPointInTime });

/** Only for `useAction`, which hands it to an action's request. One that has started continues in a historical view. */
export const actionHttp = new HttpClient({ baseUrl: root, timeoutMs, fetch: sessionFetch });

/** The routes that accept `at`. */
const historicalRoutes = /\/v1\/(cluster|brokers(\/\d+)?|topics(\/[^/?]+(\/config)?)?)(\?|$)/;

function fetchAtPointInTime(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
  const { pointInTime } = pointInTimeStore.getState();
  if (pointInTime === null) return sessionFetch(input, init);
  if ((init?.method ?? "GET") !== "GET") return Promise.resolve(readOnlyResponse());
  const url = input instanceof Request ? input.url : String(input);
  if (!historicalRoutes.test(url)) return sessionFetch(input, init);
  return sessionFetch(`${url}${url.includes("?") ? "&" : "?"}at=${encodeURIComponent(pointInTime.at)}`, init);
}

export const IN_THE_PAST = clientProblem("in-the-past", historicalReason);

function readOnlyResponse(): Response {
  return new Response(JSON.stringify(IN_THE_PAST), {
    status: 409,
    headers: { "content-type": "application/problem+json" },
  });
}
