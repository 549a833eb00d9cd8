import { nodeAuthorization } from "@vitrine/security/authentication";
import { type Actor, NODE_PRINCIPAL } from "@vitrine/core";
import { expect, test } from "vitest";
import { actorHeaders } from "./actor.ts";
import { auditRoutes, recordChanges } from "./audit.ts";
import { guardRequests } from "./guard.ts";
import { type Identity, UNSECURED } from "./security.ts";
import { createServer } from "./server.ts";

const DANA: Identity = { ...UNSECURED, principal: { type: "User", name: "dana" }, method: "password" };

function serve(identity: Identity) {
  const app = createServer({});
  const entries: { actor: Actor; name: string | undefined }[] = [];
  const security = { authenticate: () => identity };
  guardRequests(app, { access: {}, security, reject: (reply, { status }) => void reply.code(status).send() });
  auditRoutes(app, (actor) => ({ noteAction: (_type, [change]) => void entries.push({ actor, name: change?.name }) }));
  const options = { config: { permission: { checkedBy: "nothing" } } };
  app.route({ ...options, method: ["GET", "POST"], url: "/new/:name", handler: () => "" });
  app.post("/exempt", { config: { ...options.config, audit: "none" } }, () => "");
  app.post("/failed", options, (_request, reply) => reply.code(409).send());
  app.post("/hijacked", options, (_request, reply) => void reply.hijack().raw.end());
  app.post("/unchanged", options, (request) => {
    recordChanges(request, "alter-schemas", []);
    return "";
  });
  return { app, entries };
}

test("HS1 a new route is closed to page tokens", async () => {
  expect((await serve({ ...DANA, method: "page-token" }).app.inject("/new/a")).statusCode).toBe(403);
});

test("HS4 HS5 a new route gets one entry for each change, without its query", async () => {
  const { app, entries } = serve(DANA);
  await app.inject("/new/read");
  for (const url of ["/new/a?secret=1", "/hijacked", "/exempt", "/failed", "/unchanged"])
    await app.inject({ method: "POST", url });
  expect(entries).toMatchObject([
    { name: "POST /new/a", actor: { principal: "User:dana" } },
    { name: "POST /hijacked" },
  ]);
});

test("HS6 only a node assertion names another address, and only a node another principal", async () => {
  const named: Actor = { principal: "User:eve", via: "console", address: "192.0.2.1", software: null };
  const recorded = async (identity: Identity, authorization: string) => {
    const { app, entries } = serve(identity);
    await app.inject({ method: "POST", url: "/new/a", headers: { authorization, ...actorHeaders(named) } });
    return entries[0]?.actor;
  };
  const node: Identity = { ...DANA, principal: NODE_PRINCIPAL, method: "node" };
  const assertion = nodeAuthorization("secret");
  expect(await recorded(DANA, "")).toMatchObject({ principal: "User:dana", address: "127.0.0.1" });
  expect(await recorded(node, "Bearer start-up")).toMatchObject({ principal: "Node:vitrine" });
  expect(await recorded({ ...DANA, method: "node" }, assertion)).toEqual({ ...named, principal: "User:dana" });
  expect(await recorded(node, assertion)).toEqual(named);
});

test("an entry has the status and a bounded path, and a route retains its own hooks (HS4)", async () => {
  const [app, seen] = [createServer({}), [] as unknown[]];
  guardRequests(app, { access: {}, reject() {} });
  auditRoutes(app, () => ({ noteAction: (...entry) => void seen.push(entry) }));
  const hook = (name: string) => async () => void seen.push(name);
  app.put("/*", { onRequest: hook("request"), onSend: hook("send"), onResponse: hook("response") }, () => "");
  app.post("/", (_request, reply) => reply.code(400).send());
  app.options("/", (request) => {
    recordChanges(request, "alter-schemas", []);
    return "";
  });
  await app.inject({ method: "PUT", url: "/x".repeat(151) });
  await app.inject({ method: "POST", url: "/" });
  expect((await app.inject({ method: "OPTIONS", url: "/" })).statusCode).toBe(200);
  const change = { of: "request", name: `PUT ${"/x".repeat(150)}`, field: "status", before: null, after: "200" };
  expect(seen).toEqual(["request", "send", ["http-request", [change]], "response"]);
  expect(app.routes.map(({ config }) => config.hasDefaultAudit)).toEqual([true, true, undefined]);
});
