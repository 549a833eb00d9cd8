/** The exit codes are those of the commands' help: 1 failure, 2 not found, 3 cluster not reachable. */
import { expect, test, vi } from "vitest";
import { ClusterApi, groupPath, isTransient, problemText, retrying, topicPath } from "./cluster-api.ts";
import type { CommandError } from "./command-error.ts";

const URL_OF_API = "https://gateway.test/kafka";
const apiThat = (respond: (url: URL) => Response | Promise<Response>) =>
  new ClusterApi({ url: URL_OF_API, token: null }, async (url) => respond(new URL(url)));
const problem = (status: number, slug: string, more = {}) =>
  Response.json({ type: `/problems/${slug}`, title: "Failed", status, detail: "the detail", ...more }, { status });
const refused = (code: string) =>
  Promise.reject(new TypeError("fetch failed", { cause: Object.assign(new Error(), { code }) }));

test.each<[string, () => Response | Promise<Response>, number, string, boolean]>([
  ["/topics/a", () => problem(404, "unknown-topic", { hint: "create it" }), 2, "the detail; create it", false],
  ["/topics/a", () => problem(404, "unknown-path"), 3, "Unexpected response from", false],
  ["/topics/a", () => problem(409, "service-refusal"), 3, "(status 409)", false],
  ["/services/connect/a", () => problem(409, "service-refusal"), 1, "the detail", false],
  ["/topics/a", () => problem(401, "unauthenticated"), 1, "Authentication failed", false],
  ["/topics/a", () => problem(503, "no-leader", { retriable: true }), 1, "the detail", true],
  ["/topics/a", () => problem(503, "stopped", { retriable: false }), 1, "the detail", false],
  ["/topics/a", () => problem(429, "throttled"), 1, "the detail", true],
  ["/topics/a", () => refused("ECONNREFUSED"), 3, `No response from ${URL_OF_API} (ECONNREFUSED)`, true],
  ["/topics/a", () => refused("SELF_SIGNED_CERT_IN_CHAIN"), 3, "--ca-file", false],
  ["/topics/a", () => refused("ERR_TLS_CERT_ALTNAME_INVALID"), 3, "use a host name that it contains", false],
  ["/topics/a", () => new Response("<html>"), 3, "did not respond with JSON", false],
])("failure %$ has its exit code and message", async (path, respond, exitCode, message, isRetried) => {
  const api = apiThat(respond);
  const error = (await api.json("GET", path).catch((reason: unknown) => reason)) as CommandError;
  expect([error.exitCode, error.message, isTransient(error)]).toEqual([
    exitCode,
    expect.stringContaining(message),
    isRetried,
  ]);
  expect(await api.find(path).catch(() => "rejected")).toBe(exitCode === 2 ? null : "rejected");
});

test("a list has every page, and remembers that any of them was incomplete", async () => {
  const pages = new Map([
    ["?internal=1", Response.json({ data: [1, 2], next: "b" }, { headers: { "vitrine-warning": "old" } })],
    [
      "?internal=1&cursor=b",
      Response.json({ data: [3], next: "c" }, { headers: { "vitrine-unavailable": "broker 2" } }),
    ],
    ["?internal=1&cursor=c", Response.json({ data: [4], next: null }, { status: 203 })],
  ]);
  const api = apiThat(
    ({ pathname, search }) => (pathname === "/kafka/v1/topics" && pages.get(search)) || problem(400, "wrong"),
  );
  expect(await api.list("/topics", { internal: 1 })).toEqual([1, 2, 3, 4]);
  expect(api).toMatchObject({ unavailable: "broker 2", warning: null, status: 203 });
});

test("a status is retried only if it is transient or the caller names it", async () => {
  const api = apiThat(() => problem(409, "rebalancing"));
  const stop = new AbortController();
  const options = { signal: stop.signal, onRetry: () => stop.abort() };
  await expect(retrying(() => api.text("GET", "/a"), options)).rejects.toThrow("the detail");
  await expect(retrying(() => api.text("GET", "/a"), { ...options, alsoOn: 409 })).rejects.toThrow("aborted");
});

test("a request is retried although its first attempt, or a sleep, took longer than the retry period", async () => {
  const realMs = performance.now.bind(performance);
  let [skippedMs, attempts] = [0, 0];
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => realMs() + skippedMs);
  const api = apiThat(() => {
    skippedMs += 3_600_000;
    return ++attempts < 3 ? problem(503, "no-leader", { retriable: true }) : Response.json("done");
  });
  expect(await retrying(() => api.json("GET", "/a"))).toBe("done");
});

test("a name is one path segment, and a hint about HTTP is left out", () => {
  expect([topicPath("a/b"), groupPath("c d?")]).toEqual(["/topics/a%2Fb", "/groups/c%20d%3F"]);
  expect(() => groupPath("..")).toThrow("cannot be used as a group name");
  const hints = ["start a broker", "PATCH the topic", "add force=1"];
  expect(hints.map((hint) => problemText({ detail: "It failed.", hint }))).toEqual([
    "It failed; start a broker",
    "It failed.",
    "It failed.",
  ]);
});
