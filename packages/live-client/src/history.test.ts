import { expect, test, vi } from "vitest";
import {
  countingTokens,
  outcomeOf,
  problem,
  request,
  requests,
  scriptNetwork,
  tick,
  URL_A,
} from "../test/scripted-network.ts";
import { connectRecords } from "./browser.ts";

scriptNetwork();

const client = connectRecords(URL_A);
const MISSING = problem(404, "unknown-topic", { kafka_error: "UNKNOWN_TOPIC_OR_PARTITION" });
const EMPTY = { records: [], cursor: "earliest" };
const record = (offset: number, fields = {}) => ({
  partition: 10,
  offset,
  timestamp: 5,
  headers: [],
  value: 1,
  ...fields,
});

test("a page is requested newest first and uncached, and returned oldest first", async () => {
  const warn = vi.spyOn(console, "warn");
  const page = client.history("a/b", { before: "c", since: "1h", partitions: [10], filter: { keyPrefix: "k" } });
  expect([request().line, request().init]).toMatchObject([
    "GET /v1/topics/a%2Fb/records?key_prefix=k&order=newest&limit=50&since=1h&cursor=c&partitions=10",
    { cache: "no-store" },
  ]);
  const records = [
    record(3, { key: "k", value: "x", encoding: "text" }),
    record(2, { key_b64: "/w==", value: null, tombstone: true }),
    record(1, {
      headers: [
        ["other", "x"],
        ["vitrine-sender", "ann"],
      ],
    }),
  ];
  await request().respond({ records, next: "10:1", end: "10:9", key_ids: ["id"] });
  expect(await page).toMatchObject({
    earlier: "10:1",
    cursor: "10:9",
    keyIds: ["id"],
    records: [
      { topic: "a/b", partition: 10, offset: 1, timestampMs: 5, key: null, value: 1, text: "1", sender: "ann" },
      { key: "/w==", keyBase64: true, value: null, text: null },
      { key: "k", keyBase64: false, value: "x", text: "x" },
    ],
  });
  expect(warn).not.toHaveBeenCalled();
});

test("nothing precedes the oldest page, and the option from is rejected", async () => {
  const options = { before: null, from: -5 };
  expect(await client.history("t", { before: null })).toMatchObject({ ...EMPTY, earlier: null });
  await expect(client.history("t", options)).rejects.toThrow("no option from");
  expect(requests).toEqual([]);
});

test.each([
  [MISSING, true],
  [{ ...MISSING, partition: 3 }, false],
  [{ ...MISSING, status: 403 }, false],
  [problem(404), false],
])("only a missing topic counts as empty, and for history() only on request (%#)", async (error, isEmpty) => {
  const outcomes = [client.history("t"), client.history("t", { allowMissing: true }), client.latest("t")].map(
    outcomeOf,
  );
  for (const one of requests) await one.reject(error);
  const tolerant = isEmpty ? { value: EMPTY } : { error };
  expect(outcomes).toMatchObject([{ error }, tolerant, tolerant]);
});

test("a response that was cut off is an error", async () => {
  const options = { allowMissing: true };
  const outcomes = [client.history("t", options), client.latest("t")].map(outcomeOf);
  for (const one of requests) await one.respond('{"records":[]');
  for (const { error } of outcomes) expect(error).toBeInstanceOf(SyntaxError);
});

test.each([29, 30])("latest() makes up to 30 requests while the server is loading (%d times)", async (count) => {
  const outcome = outcomeOf(client.latest("t", { partitions: [1], filter: { key: "k" } }));
  const error = problem(503, "state-loading");
  for (let at = 0; at < count; at++) await request().reject(error);
  await request().respond({ records: [], end: "1:4", key_ids: ["id"] });
  expect([requests.length, request().line]).toEqual([30, "GET /v1/topics/t/latest?key=k&partitions=1"]);
  expect(outcome).toMatchObject(count === 30 ? { error } : { value: { cursor: "1:4", keyIds: ["id"] } });
});

test.each(["from", "since", "before", "limit"])("latest() rejects the option %s", async (name) => {
  await expect(client.latest("t", { [name]: 1 })).rejects.toThrow(name);
});

test.each([
  [403, ["Bearer t1", "Bearer t2"]],
  [500, ["Bearer t1"]],
])("status %d is final after the tokens %j (PC7)", async (status, tokens) => {
  const outcome = outcomeOf(connectRecords(URL_A, { token: countingTokens() }).history("t"));
  await tick();
  for (const authorization of tokens) {
    expect(request().init.headers).toMatchObject({ authorization });
    await request().reject(problem(status));
  }
  expect(outcome).toEqual({ error: problem(status) });
});
