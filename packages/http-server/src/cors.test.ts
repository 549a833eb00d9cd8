import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { collectBeaconPaths, corsHeaders, preflightHeaders } from "./cors.ts";
import { accessRules } from "./host-and-origin.ts";
import { createServer } from "./server.ts";

const origin = "https://shop.test";
const [METHOD, HEADERS] = ["access-control-request-method", "access-control-request-headers"] as const;

const app = createServer({});
const beaconPaths = collectBeaconPaths(app);
for (const path of ["/topics/:topic/records", "/topics/:topic/partitions/:partition/values"])
  app.post(path, { config: { acceptsBeacons: true } }, () => "");
app.post("/topics/:topic/records/read", () => "");

test.each([
  ["POST", "/topics/orders/records", {}, true],
  ["POST", "/topics/orders/partitions/12/values?key=a", {}, true],
  ["OPTIONS", "/topics/a/records", { [METHOD]: "POST", [HEADERS]: "content-type" }, true],
  ["OPTIONS", "/topics/a/records", { [METHOD]: "POST", [HEADERS]: "authorization" }, false],
  ["GET", "/topics/a/records", {}, false],
  ["POST", "/topics/a/records/read", {}, false],
  ["POST", "/sql?/topics/a/records", {}, false],
])("%s %s with %j allows credentials: %s (HS12)", (method, url, headers, isBeacon) => {
  const request = { method, url, headers: { origin, ...headers } } as FastifyRequest;
  expect(corsHeaders(accessRules({ allowedOrigins: [origin] }), request, beaconPaths)).toEqual({
    vary: "Origin",
    "access-control-allow-origin": origin,
    "access-control-expose-headers": "*",
    ...(isBeacon && { "access-control-allow-credentials": "true", "cross-origin-resource-policy": "cross-origin" }),
  });
});

test("a preflight is an OPTIONS request with an origin and a method", () => {
  const headers = { origin, [METHOD]: "PUT" };
  expect(preflightHeaders("OPTIONS", headers)).toEqual({
    "access-control-allow-methods": "PUT",
    "access-control-allow-headers": "*",
    "access-control-max-age": 7_200,
  });
  expect([
    preflightHeaders("GET", headers),
    preflightHeaders("OPTIONS", { origin }),
    preflightHeaders("OPTIONS", { [METHOD]: "PUT" }),
  ]).toEqual([null, null, null]);
});
