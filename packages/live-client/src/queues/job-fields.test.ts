/** How the API's JSON and a caller's options become a worker's values. Each field has a value of its own. */
import { httpProblem } from "@vitrine/api";
import { expect, test } from "vitest";
import { ProblemError } from "../problem-error.ts";
import { HungHandlers } from "./hung-handlers.ts";
import { jobKey, parseReceived, wireAcknowledgement } from "./job-json.ts";
import { addDelayMs, receiveRequest } from "./options.ts";
import { isTransient } from "./retry.ts";

const COMMON = '"topic":"jobs","partition":2,"timestamp":900,"headers":[["h","1"]],"delivery_count":4,"lock_ms":5000';
const { jobs: JOBS } = parseReceived(`{"jobs":[
  {"receipt":"r1","offset":11,${COMMON},"key":"k","value":{"id":9007199254740993},"encoding":"json"},
  {"receipt":"r2","offset":12,${COMMON},"key_b64":"/w==","value":"a\\"b","encoding":"text","alone":true},
  {"receipt":"r3","offset":13,${COMMON},"key":null,"value":null,"tombstone":true,"schema_fault":"unknown"}
]}`);

test("each job has its own fields, and the exact text of its value", () => {
  const common = {
    topic: "jobs",
    partition: 2,
    timestampMs: 900,
    headers: [["h", "1"]],
    deliveryCount: 4,
    lockMs: 5_000,
  };
  const plainKey = { ...common, keyBase64: false, encoding: "json" };
  expect(JOBS).toEqual([
    {
      ...plainKey,
      receipt: "r1",
      offset: 11,
      key: "k",
      value: { id: 2n ** 53n + 1n },
      text: '{"id":9007199254740993}',
    },
    {
      ...common,
      receipt: "r2",
      offset: 12,
      key: "/w==",
      keyBase64: true,
      value: 'a"b',
      text: 'a"b',
      encoding: "text",
      runsAlone: true,
    },
    { ...plainKey, receipt: "r3", offset: 13, key: null, value: null, text: null, schemaError: "unknown" },
  ]);
  const job = JOBS[0]!;
  const others = [{ topic: "other" }, { partition: 3 }, { offset: 12 }, { timestampMs: 901 }];
  expect(others.filter((change) => jobKey({ ...job, ...change }) === jobKey(job))).toEqual([]);
  expect(jobKey({ ...job, receipt: "again", deliveryCount: 5 })).toBe(jobKey(job));
});

test("options get the API's names, and a delay is rounded up and limited", () => {
  expect(receiveRequest({ max: 1, waitMs: 2, lockMs: 3, name: "w", valueFormat: "schema" })).toEqual({
    max: 1,
    wait_ms: 2,
    lock_ms: 3,
    worker: "w",
    value_format: "schema",
  });
  expect([
    wireAcknowledgement({ receipt: "r", action: "release", delayMs: 1, reason: "busy" }),
    wireAcknowledgement({ receipt: "r", action: "extend", lockMs: 2 }),
  ]).toEqual([
    { receipt: "r", action: "release", delay_ms: 1, reason: "busy" },
    { receipt: "r", action: "extend", lock_ms: 2 },
  ]);
  const weekMs = 7 * 86_400_000;
  expect([{}, { delay: 1.2 }, { delayMs: -5 }, { delayMs: weekMs }].map(addDelayMs)).toEqual([0, 2, 0, weekMs]);
  for (const options of [{ delayMs: weekMs + 1 }, { delay: Number.NaN }, { delay: 1, delayMs: 1 }, { priority: 1 }])
    expect(() => addDelayMs(options)).toThrow(Object.keys(options)[0]);
  expect(() => receiveRequest({ waitMs: 60_001 })).toThrow(RangeError);
});

test("WK5 errors of the server and of load are transient, and those of the request are not", () => {
  const errorOf = (status: number, slug = "any", retriable = false) =>
    new ProblemError({
      ...httpProblem("bad-request", "", { status, title: "" }),
      type: `/problems/${slug}`,
      retriable,
    });
  const statuses = [400, 403, 404, 408, 409, 422, 429, 500, 501, 503];
  expect(statuses.filter((status) => isTransient(errorOf(status)))).toEqual([408, 429, 500, 503]);
  expect([errorOf(404, "unknown-queue"), errorOf(409, "any", true), new Error("own")].map(isTransient)).toEqual([
    true,
    true,
    false,
  ]);
});

test("WK12 a hung handler counts until it ends, and the limit is 100 or the concurrency", async () => {
  const hung = new HungHandlers();
  const jobs = Array.from({ length: 101 }, (_, offset) => ({ ...JOBS[0]!, offset, ...Promise.withResolvers<void>() }));
  for (const job of jobs) hung.add(job, job.promise);
  expect(() => hung.throwIfTooMany(100)).toThrow("101 handlers");
  hung.throwIfTooMany(101);
  jobs[5]!.resolve();
  await jobs[5]!.promise;
  expect(jobs.filter((job) => !hung.has(job))).toEqual([jobs[5]]);
  hung.throwIfTooMany(1);
});
