import type { Problem } from "@vitrine/api";
import { ErrorCounts, errorInfo } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { actorHeaders } from "./actor.ts";
import { countError, errorCounterOf } from "./count-errors.ts";
import { guardRequests } from "./guard.ts";
import { UNSECURED } from "./security.ts";
import { createServer } from "./server.ts";

function countsOf(request: string, failure: Partial<Problem>, names = {}, headers = {}) {
  const errorCounts = new ErrorCounts();
  const from = {
    server: { errorCounts },
    identity: UNSECURED,
    headers,
    socket: { remoteAddress: "::1", localAddress: "::1" },
  };
  errorCounterOf(from as unknown as FastifyRequest)(request, names, { status: 400, ...failure });
  return errorCounts.report(Date.now());
}

const NO_TOPIC = { status: 404, kafka_error: "UNKNOWN_TOPIC_OR_PARTITION" } as const;

test.each<[string, Partial<Problem>, string]>([
  ["GET /health", { status: 503 }, "normal"],
  ["PUT /a", { fault_rule: "r" }, "normal"],
  ["PUT /a", { status: 412 }, "normal"],
  ["PUT /a", { type: "/problems/topic-exists" }, "normal"],
  ["GET /a", { status: 416 }, "normal"],
  ["DELETE /a", { status: 404 }, "normal"],
  ["POST /compatibility/a", { status: 404 }, "normal"],
  ["GET /topics/:topic", NO_TOPIC, "normal"],
  ["GET /topics/:topic/records", { status: 404 }, "normal"],
  ["GET /topics/:topic/records", NO_TOPIC, "transient"],
  ["GET /topics/:topic/records", { ...NO_TOPIC, partition: 9 }, "failure"],
  ["GET /schemas/ids/:id", { status: 404 }, "failure"],
  ["GET /subjects/:subject/versions/:version", { status: 404 }, "failure"],
  ["POST /a", { status: 404 }, "failure"],
  ["GET /a", { status: 400 }, "failure"],
  ["GET /a", { status: 501 }, "failure"],
  ["GET /a", { status: 500 }, "transient"],
  ["GET /a", { status: 429, retriable: true }, "transient"],
])("%s with %j is in the category %s", (request, failure, category) => {
  expect(countsOf(request, failure)).toMatchObject([{ request, category }]);
});

test.each<[object, Partial<Problem>, string, string]>([
  [{ topic: "t", group: "g", queue: "q" }, {}, "queue", "q"],
  [{ topic: "t", group: "g" }, {}, "group", "g"],
  [{ topic: "t", group: "g" }, NO_TOPIC, "topic", "t"],
  [{ topic: "t", group: "", queue: 7 }, {}, "topic", "t"],
  [{ subject: "s" }, {}, "subject", "s"],
  [{ receipt: "secret" }, {}, "cluster", ""],
])("the names %j with %j concern the %s", (names, failure, type, resource) => {
  expect(countsOf("PUT /a", failure, names)).toMatchObject([{ resource_type: type, resource }]);
});

test("a message never has the problem's detail", () => {
  const problem = { type: "/problems/bad", title: "Bad", detail: "secret" };
  expect([problem, { ...problem, ...NO_TOPIC }].flatMap((failure) => countsOf("PUT /a", failure))).toMatchObject([
    { error: "bad", message: "Bad", client_id: "" },
    { error: NO_TOPIC.kafka_error, message: errorInfo(NO_TOPIC.kafka_error).message },
  ]);
});

test("the console's errors are normal, and those of a forwarded request are not counted", () => {
  expect(countsOf("PUT /a", {}, {}, { "vitrine-faults": "off" })).toMatchObject([{ category: "normal" }]);
  expect(
    countsOf("PUT /a", {}, {}, actorHeaders({ principal: "User:a", via: "http", address: null, software: null })),
  ).toEqual([]);
});

test("each error response is counted once, with its sender", async () => {
  const app = createServer({});
  guardRequests(app, { access: {}, reject: (reply, { status }) => void reply.code(status).send() });
  app.put<{ Params: { topic: string } }>("/:topic", (request, reply) => {
    if (request.params.topic === "specific") countError(request, { status: 422 });
    return reply.code(request.params.topic === "valid" ? 200 : 400).send();
  });
  for (const topic of ["valid", "plain", "specific"])
    await app.inject({ method: "PUT", url: `/${topic}`, headers: { "user-agent": "curl" } });
  await app.inject({ url: "/secret", headers: { host: "other.test" } });
  const sender = {
    client_id: "curl",
    principal: "User:ANONYMOUS",
    host: "127.0.0.1",
    request: "PUT /:topic",
    count: 1,
  };
  expect(app.errorCounts.report(Date.now())).toMatchObject([
    { ...sender, resource: "plain", error: "HTTP 400", message: "Bad Request" },
    { ...sender, resource: "specific", error: "HTTP 422" },
    { principal: "", request: "GET (unknown path)", error: "HTTP 421" },
  ]);
});
