import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ContainedErrors } from "@vitrine/core";
import type { OwnReplicaSource } from "@vitrine/operations";
import { expect, test, vi } from "vitest";
import { OnDemand } from "../src/on-demand.ts";
import { serve, serveRoutes } from "./harness.ts";

async function withExtraRoute() {
  const errors = new ContainedErrors({ nowMs: () => 0 });
  const declare = vi.fn<FastifyPluginAsyncTypebox>(async (app) => {
    app.get("/extra/:name", { config: { permission: "public" } }, (request) => request.clientUrl);
  });
  const app = await serveRoutes(async (scope, options) => declare(scope, options), { errors });
  return { app, declare, reported: vi.spyOn(errors, "take") };
}

test("the other routes are loaded once, at the first request that a start does not make", async () => {
  const { app, declare } = await withExtraRoute();
  for (const url of ["/livez", "/v1/readyz", "/metrics"]) expect((await app.inject(url)).statusCode).toBe(200);
  expect((await app.inject({ method: "POST", url: "/v1/topics/a/values", payload: "1" })).statusCode).toBe(201);
  expect(declare).not.toHaveBeenCalled();
  const urls = ["/extra/a", "/v1/extra/a", "/v1/e%78tra/%2F"];
  const responses = await Promise.all(urls.map((url) => app.inject(url)));
  expect(responses.map(({ body }) => body)).toEqual(urls);
  expect(declare).toHaveBeenCalledOnce();
});

test("a broker reports its replicas without loading the other routes", async () => {
  const declare = vi.fn(async () => {});
  const app = await serveRoutes(declare, { role: "broker", ownReplicas: {} as OwnReplicaSource });
  expect((await app.inject("/replica-reports/id?unknown=1")).statusCode).toBe(422);
  expect(declare).not.toHaveBeenCalled();
});

test("a 404 and a 405 know all routes, and count as the server's errors", async () => {
  const { app } = await withExtraRoute();
  expect((await app.inject("/extre/a")).json()).toMatchObject({ status: 404, hint: "did you mean /extra?" });
  expect((await app.inject("/v1/v1/extra/a")).statusCode).toBe(404);
  expect((await app.inject({ method: "PUT", url: "/v1/extra/a" })).headers.allow).toBe("GET, HEAD");
  expect(JSON.stringify(app.errorCounts.report(Date.now()))).toContain("PUT");
});

test("a route that is not part of the API is not served under /v1", async () => {
  const open = vi.fn(async () => "id");
  const { app } = await serve({ docsDir: import.meta.dirname, backups: { open, run: open } });
  expect((await app.inject("/docs/a/b")).statusCode).toBe(302);
  expect((await app.inject("/v1/docs/a/b")).json()).toMatchObject({ type: "/problems/unknown-path" });
  expect((await app.inject({ method: "POST", url: "/v1/backups" })).json()).toMatchObject({ status: 404 });
});

test.each([
  ["/extra/a", 200],
  ["/none", 404],
])("a failed load for %s is reported, and the next request retries it", async (url, status) => {
  const { app, declare, reported } = await withExtraRoute();
  declare.mockRejectedValueOnce(new Error("too many open files"));
  expect((await app.inject(url)).json()).toMatchObject({ status: 500, retriable: true, side_effects: "none" });
  expect(reported).toHaveBeenCalledOnce();
  expect((await app.inject(url)).statusCode).toBe(status);
});

test("a route without a permission fails at its registration", async () => {
  const app = await serveRoutes(async (scope) => void scope.get("/open", () => ""));
  await expect(app.allRoutes()).rejects.toThrow("the route GET /open has no permission");
});

test("a value is created once, at whichever moment a second caller arrives", async () => {
  const create = vi.fn(async () => ({}));
  const { load } = new OnDemand(create);
  for (let tick = 0; tick < 10; tick++) await Promise.resolve(void load());
  expect(create).toHaveBeenCalledOnce();
});

test("a page ignores parameters that it does not know, and the API rejects them", async () => {
  const { app } = await serve({ docsDir: import.meta.dirname });
  const urls = ["/?utm_source=x", "/docs/a/b?v=2", "/topics?utm_source=x"];
  expect(await Promise.all(urls.map(async (url) => (await app.inject(url)).statusCode))).toEqual([200, 302, 422]);
});

test("a 405 lists only methods that work, and a hint never leads to a wider deletion", async () => {
  const { app } = await serve();
  expect((await app.inject("/sql")).headers.allow).toBe("POST");
  const { body } = await app.inject({ method: "DELETE", url: "/topics/seats/" });
  expect(body).toContain("a name may be missing");
});

test.each([
  ["GET", "/topics/", undefined, "remove the extra slash"],
  ["GET", "/topics//records", undefined, "add the name"],
  ["GET", "/topics/100%", undefined, "%25"],
  ["POST", "/topics/orders/values", "json", "application/json"],
] as const)("%s %s with the content type %s says how to correct it", async (method, url, type, advice) => {
  const { app } = await serve();
  const body = type === undefined ? {} : { headers: { "content-type": type }, payload: "1" };
  expect((await app.inject({ method, url, ...body })).json().hint).toContain(advice);
});
