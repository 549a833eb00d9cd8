import { expect, test } from "vitest";
import {
  around,
  countingTokens,
  outcomeOf,
  problem,
  request,
  requests,
  scriptNetwork,
  tick,
  URL_A,
} from "../test/scripted-network.ts";
import { HttpClient } from "./http.ts";
import { noResponse, ProblemError, problemOf } from "./problem-error.ts";
import { TokenSource } from "./token-source.ts";

scriptNetwork();

const http = new HttpClient({ baseUrl: URL_A });
const [NAME, TOPIC, GROUP] = ["a/b", "/v1/topics/a%2Fb", "/v1/groups/a%2Fb"];
/** The client passes bodies on without reading them. */
const BODY = { field: 1 } as never;
const JSON_TYPE = "application/json";

test.each<[string, () => Promise<unknown>, object?]>([
  ["GET /v1/clusters", () => http.clusters()],
  ["PATCH /v1/cluster", () => http.labelCluster(BODY), BODY],
  ["GET /v1/actions?a=1&b=0&d=%26", () => http.actions({ a: true, b: false, c: undefined, d: "&" })],
  [`GET ${TOPIC}/epochs?partitions=0%2C2&last=3`, () => http.leaderEpochs(NAME, { partitions: [0, 2], last: 3 })],
  [`PUT ${TOPIC}`, () => http.createTopic(NAME, BODY), BODY],
  [`PATCH ${TOPIC}`, () => http.setPartitions(NAME, 4), { partitions: 4 }],
  [`DELETE ${TOPIC}`, () => http.deleteTopic(NAME)],
  [`GET ${TOPIC}/config`, () => http.topicConfig(NAME)],
  [`PATCH ${TOPIC}/config`, () => http.setTopicConfig(NAME, BODY), BODY],
  [`POST ${TOPIC}/records?acks=1`, () => http.produce(NAME, "[7]", { acks: 1 }), [7]],
  ["POST /v1/brokers/2/stop?dry_run=1", () => http.preflight("broker", 2, "stop")],
  [`DELETE ${GROUP}`, () => http.deleteGroup(NAME)],
  [`GET ${TOPIC}/partitions/2/producers`, () => http.partitionProducers(NAME, 2)],
  [`GET ${TOPIC}/partitions/2/producers?open=1`, () => http.partitionProducers(NAME, 2, { open: true })],
  ["GET /v1/reassignments", () => http.reassignments()],
  ["DELETE /v1/reassignments?topic=t&partition=0", () => http.cancelReassignments({ topic: "t", partition: 0 })],
  ["POST /v1/elections?topic=t", () => http.electPreferredLeaders({ topic: "t", dryRun: false })],
])("%s has its arguments in the URL or a JSON body", (line, call, body) => {
  void call();
  expect([request().line, request().json]).toEqual([line, body]);
  expect(request().init.headers).toStrictEqual({ accept: JSON_TYPE, ...(body && { "content-type": JSON_TYPE }) });
});

test.each<[string, (options: { dryRun: boolean }) => Promise<unknown>, object?]>([
  [`${GROUP}/offsets/reset`, (options) => http.resetOffsets(NAME, BODY, options), BODY],
  ["/v1/transactions/a%2Fb/abort", (options) => http.abortTransaction(NAME, options)],
  ["/v1/reassignments", (options) => http.reassign(BODY, options), BODY],
  ["/v1/elections", (options) => http.electPreferredLeaders(options)],
])("POST %s is a dry run only on request", (path, call, body) => {
  for (const dryRun of [true, false]) void call({ dryRun });
  expect(requests.map(({ line, json }) => [line, json])).toEqual([
    [`POST ${path}?dry_run=1`, body],
    [`POST ${path}`, body],
  ]);
});

test("options become headers, and a blank response is null", async () => {
  const options = { accept: "a", contentType: "b", ifMatch: "c", ifNoneMatch: "d", idempotencyKey: "e" };
  const result = new HttpClient({ baseUrl: URL_A, token: "t", faults: false }).json("PUT", "/", options);
  await request().respond("\n");
  expect(await result).toBeNull();
  expect(request().init.headers).toEqual({
    accept: "a",
    "content-type": "b",
    "if-match": "c",
    "if-none-match": "d",
    "idempotency-key": "e",
    authorization: "Bearer t",
    "vitrine-faults": "off",
  });
});

test.each([
  ["GET", true],
  ["HEAD", true],
  ["POST", false],
])("%s times out after 40 s, and is then safe to repeat: %s", async (method, retriable) => {
  const error = http.text(method, "/x").catch((thrown: unknown) => thrown);
  expect(await around(40_000, () => request().isAborted)).toEqual([false, true]);
  expect(await error).toMatchObject({ name: "ProblemError", retriable, problem: noResponse(method, "/x") });
});

test("an error with which Next.js interrupts a build is passed on", async () => {
  const result = http.clusters();
  request().response.reject({ digest: "DYNAMIC" });
  await expect(result).rejects.toEqual({ digest: "DYNAMIC" });
});

test.each([
  ["a fixed token", "fixed", problem(401)],
  ["side effects", countingTokens(), problem(401, "expired", { side_effects: "possible" })],
  ["another status than 401", countingTokens(), problem(403)],
])("a rejected request with %s is not repeated", async (_name, token, error) => {
  const outcome = outcomeOf(new HttpClient({ baseUrl: URL_A, tokens: new TokenSource(token) }).clusters());
  await tick();
  await request().reject(error);
  expect([outcome, new ProblemError(error).retriable]).toEqual([{ error }, false]);
});

test("a service's error becomes a problem with its message", () => {
  expect(problemOf(409, '{"error_code":40901,"message":"exists"}')).toMatchObject({
    status: 409,
    type: "/problems/service-refusal",
    detail: "exists",
  });
});

test.each([
  { type: "t", detail: "d" },
  { type: "t", status: 1 },
  { detail: "d", status: 1 },
  { error_code: 1 },
  { message: "m" },
  null,
])("the body %j is from a proxy, and retriable with a gateway status", (body) => {
  for (const status of [413, 500, 502, 503, 504]) {
    const result = problemOf(status, JSON.stringify(body));
    expect(result).toMatchObject({
      status,
      type: "/problems/unexpected-answer",
      retriable: status > 500,
      side_effects: "possible",
    });
    expect(result.detail.includes("limit")).toBe(status === 413);
  }
});

test.each([
  [39_999, { value: '"é"' }],
  [40_001, { error: { type: "/problems/no-answer" } }],
])("a download whose parts are %d ms apart gives %j", async (pauseMs, expected) => {
  const bytes = Buffer.from('"é"');
  const fetch = async (_url: unknown, { signal }: RequestInit = {}) => {
    const start = (stream: ReadableStreamDefaultController<Uint8Array>) => {
      const timers = [...bytes, undefined].map((byte, at) =>
        setTimeout(() => (byte === undefined ? stream.close() : stream.enqueue(Uint8Array.of(byte))), at * pauseMs + 1),
      );
      signal!.addEventListener("abort", () => {
        timers.forEach(clearTimeout);
        stream.error(signal!.reason);
      });
    };
    return new Response(new ReadableStream({ start }));
  };
  const outcome = outcomeOf(new HttpClient({ baseUrl: URL_A, fetch }).text("GET", "/topics"));
  await tick(200_000);
  expect(outcome).toMatchObject(expected);
});
