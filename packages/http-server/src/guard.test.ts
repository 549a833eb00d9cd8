import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import type { InjectOptions } from "fastify";
import { expect, onTestFinished, test, vi } from "vitest";
import { type GuardOptions, guardRequests } from "./guard.ts";
import { UNSECURED } from "./security.ts";
import { createServer } from "./server.ts";

const PAGE = "http://localhost:5173";

function serve(options: Partial<GuardOptions> = {}) {
  const app = createServer({});
  guardRequests(app, {
    access: { allowedOrigins: [PAGE] },
    reject: (reply, { status, type }) => void reply.code(status).send(type),
    ...options,
  });
  const config = { permission: { checkedBy: "nothing" } };
  app.route({ method: ["GET", "PUT"], url: "/name", config, handler: ({ principal }) => principal.name });
  app.post("/search", { config: { allowedWhenReadOnly: true } }, () => "found");
  return app;
}

test("the principal is anonymous, unless `authenticate` returns another", async () => {
  expect((await serve().inject("/name")).body).toBe("ANONYMOUS");
  const app = serve({
    security: {
      authenticate: ({ headers }) => ({ ...UNSECURED, principal: { type: "User", name: String(headers["from"]) } }),
    },
  });
  expect((await app.inject({ url: "/name", headers: { from: "alice" } })).body).toBe("alice");
});

test("a request whose connection closes during authentication reaches no handler", async () => {
  const closed = Promise.withResolvers<void>();
  const app = serve({
    security: {
      async authenticate({ socket }) {
        await once(socket.destroy(), "close");
        closed.resolve();
        return UNSECURED;
      },
    },
  });
  const handler = vi.fn<() => string>(() => "");
  app.get("/stream", { config: { permission: [] } }, handler);
  onTestFinished(() => app.close());
  await expect(fetch(`${await app.listen({ host: "127.0.0.1", port: 0 })}/stream`)).rejects.toThrow("fetch failed");
  await closed.promise;
  await setImmediate();
  expect(handler).not.toHaveBeenCalled();
});

test.each<[string, InjectOptions, number]>([
  ["an unknown host", { url: "/name", headers: { host: "other.test" } }, 421],
  ["a foreign origin at an unknown path", { url: "/none", headers: { origin: "http://other.test" } }, 403],
  [
    "a preflight request",
    { method: "OPTIONS", url: "/name", headers: { origin: PAGE, "access-control-request-method": "PUT" } },
    204,
  ],
])("%s is handled before authentication, with the security headers", async (_name, request, status) => {
  const app = serve({ security: { authenticate: () => expect.unreachable() } });
  const { statusCode, headers } = await app.inject(request);
  expect([statusCode, headers["x-frame-options"], headers.vary]).toEqual([status, "DENY", "Origin"]);
  expect(headers["access-control-allow-origin"]).toBe(status === 204 ? PAGE : undefined);
});

test.each([
  ["GET", "/name", 200],
  ["HEAD", "/name", 200],
  ["POST", "/search", 200],
  ["PUT", "/name", 403],
  ["PUT", "/none", 404],
] as const)("a read-only server responds to %s %s with %d", async (method, url, status) => {
  const app = serve({ rejectWrite: (_request, reply) => void reply.code(403).send() });
  expect((await app.inject({ method, url })).statusCode).toBe(status);
});
