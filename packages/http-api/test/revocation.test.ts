/** Open requests, streams and group members end when their caller loses access. The broker here denies nothing. */
import { once } from "node:events";
import { request as httpRequest, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { CLOSE } from "@vitrine/api";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { afterAll, expect, test, vi } from "vitest";
import { startBroker } from "../../connect/test/one-broker.ts";
import { createHttpServer, liveEndpoints } from "../src/index.ts";
import { TestSocket } from "./live-server.ts";
import { Users } from "./users.ts";

// Only `checkAccess` runs the periodic check, so the tests need not wait for it.
vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
const checkAccess = () => vi.advanceTimersByTime(1_000);

const users = new Users();
const node = await startBroker();
const { engine } = node;
for (const topic of ["orders", "other"]) await node.write(topic, [{ value: 1 }]);
const live = new LiveCluster({ engine, version: "1", run: "r" });
live.start({ ticks: false });
const app = await createHttpServer({
  cluster: sharedCluster(engine),
  security: users.security,
  role: "gateway",
  guard: { clusterId: engine.clusterId, token: null },
  live: liveEndpoints(live),
});
let handled = 0;
app.server.on("request", () => void setImmediate(() => handled++));
const base = await app.listen({ port: 0, host: "127.0.0.1" });
const { port } = app.server.address() as AddressInfo;
afterAll(async () => {
  vi.useRealTimers();
  live.stop();
  app.server.closeAllConnections();
  await app.close();
  await node.stop();
});

const headersOf = (credential: string) => ({ authorization: `User ${credential}` });
const get = (credential: string, path: string) => fetch(base + path, { headers: headersOf(credential) });
const MEMBER = ["READ TOPIC orders", "WRITE TOPIC orders", "READ GROUP *"];

/** Sends the beginning of a body and never the rest. */
async function upload(credential: string, type: string): Promise<string> {
  const headers = { ...headersOf(credential), "content-type": type };
  const request = httpRequest(`${base}/topics/orders/values`, { method: "POST", headers });
  request.write("1\n");
  let text = "";
  // A response that has already begun is aborted after its last line (UP6).
  await new Promise((resolve) =>
    request
      .on("error", resolve)
      .on("response", (response) =>
        response.on("data", (chunk: Buffer) => (text += chunk.toString())).on("close", resolve),
      ),
  );
  request.destroy();
  return text;
}

async function members(group: string): Promise<number> {
  return ((await (await get("alice", `/groups/${group}/members`)).json()) as { data: unknown[] }).data.length;
}

test.each([
  ["permissions", 403, (user: string) => users.set(user)],
  ["credentials", 401, (user: string) => users.revoked.add(user)],
])("losing the %s ends every kind of open HTTP exchange with %d", async (user, status, revoke) => {
  const body = JSON.stringify({ topics: ["other"], from: "latest" });
  users.set(user, ...MEMBER, "READ TOPIC other");
  const joined = await fetch(`${base}/groups/${user}/members`, { method: "POST", headers: headersOf(user), body });
  const { records: poll } = (await joined.json()) as { records: string };
  const expected = handled + 8;
  const paths = [
    "/topics/other/records?accept=text/event-stream",
    "/topics/other/records?accept=application/x-ndjson&follow=1",
    "/topics/other/records?offset=latest&wait=60s",
    "/live?view=topic:other&accept=text/event-stream",
    `${poll}?wait=60s`,
  ];
  const texts = Promise.all([
    ...paths.map(async (path) => (await get(user, path)).text()),
    upload(user, "application/x-ndjson"),
    upload(user, "application/json"),
  ]);
  const bareValues = await get(user, "/topics/other/values?follow=1");
  while (handled < expected) await new Promise(setImmediate);
  revoke(user);
  const ticks = setTimeout(() => (checkAccess(), ticks.refresh()), 20);
  await expect(bareValues.text()).rejects.toThrow("terminated");
  for (const text of await texts) expect(text).toContain(`"status":${status}`);
  clearTimeout(ticks);
  await expect.poll(() => members(user)).toBe(0);
});

test("a WebSocket loses only the denied subscriptions, and its views follow the permissions", async () => {
  users.set("bob", ...MEMBER, "DESCRIBE CLUSTER");
  const client = await TestSocket.ready(port, headersOf("bob"));
  client.send({ t: "sub", id: "denied", topics: ["orders", "other"] });
  expect(await client.next("error")).toMatchObject({ id: "denied", problem: { required: { resource_name: "other" } } });
  client.send([
    { t: "sub", id: "topics", view: "topics", hz: 0.1 },
    { t: "sub", id: "quorum", view: "quorum" },
    { t: "sub", id: "records", topics: ["orders"], credit: { records: 0, bytes: 0 } },
    { t: "sub", id: "group", group: "sockets", topics: ["orders"] },
  ]);
  await client.next("assigned");
  users.set("bob", "READ TOPIC other");
  checkAccess();
  const framesOf = (t: string) => client.all.filter((frame) => frame.t === t);
  await expect.poll(() => framesOf("error").map(({ id }) => id)).toEqual(["denied", "quorum", "records", "group"]);
  const listed = () =>
    framesOf("snap").flatMap(({ id, rows }) => (id === "topics" ? [(rows as string[][]).map(([name]) => name)] : []));
  await expect.poll(listed).toEqual([["orders"], ["other"]]);
  await expect.poll(() => members("sockets")).toBe(0);
  client.close();
});

test("HM8: a temporary group ends with its last member's connection, and needs DELETE", async () => {
  users.set("fay", ...MEMBER);
  const join = { t: "sub", id: 1, group: "practice", topics: ["orders"], grace_ms: 0, temporary: true };
  const [first, second] = await Promise.all([1, 2].map(() => TestSocket.ready(port, headersOf("fay"))));
  first!.send(join);
  expect(await first!.next("error")).toMatchObject({ problem: { required: { operation: "DELETE" } } });

  users.set("fay", ...MEMBER, "DELETE GROUP practice");
  for (const client of [first!, second!]) client.send(join);
  await Promise.all([first!.next("assigned"), second!.next("assigned")]);
  first!.close();
  await expect.poll(() => members("practice")).toBe(1);
  second!.close();
  await expect.poll(async () => (await get("alice", "/groups/practice")).status).toBe(404);
});

test("an auth frame replaces the credentials of a WebSocket, but not its user", async () => {
  users.set("carol", ...MEMBER);
  const [client, other] = await Promise.all([1, 2].map(() => TestSocket.ready(port, headersOf("carol.1"))));
  other!.send({ t: "auth", token: "alice" });
  expect((await other!.closed()).code).toBe(CLOSE.identityChange);

  client!.send({ t: "auth", token: "carol.2" });
  await client!.next("authed");
  users.revoked.add("carol.1");
  checkAccess();
  client!.send({ t: "sub", id: 1, group: "renewed", topics: ["orders"], grace_ms: 60_000 });
  await client!.next("assigned");
  users.revoked.add("carol.2");
  checkAccess();
  expect(await client!.next("error")).toMatchObject({ problem: { type: "/problems/credentials-revoked" } });
  expect((await client!.closed()).code).toBe(CLOSE.unauthenticated);
  await expect.poll(() => members("renewed")).toBe(0);
});

test("a stream of several views reports a denied one and sends the others", async () => {
  users.set("dave");
  expect((await get("dave", "/live?view=clients&accept=text/event-stream")).status).toBe(403);
  const { body } = await get("dave", "/live?view=clients&view=topics&accept=text/event-stream");
  let text = "";
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) if ((text += chunk).includes("snap")) break;
  expect(text).toMatch(/event: error\ndata: {"view":"clients",.*"status":403.*event: snap\n.*"view":"topics"/s);
});

test("a stream whose client has stopped reading is closed too", async () => {
  users.set("erin", "READ TOPIC large");
  for (let count = 0; count < 40; count++) await node.write("large", [{ value: "x".repeat(500_000) }]);
  const served = new Promise<ServerResponse>((resolve) => app.server.once("request", (_request, one) => resolve(one)));
  const path = "/topics/large/records?offset=earliest&accept=text/event-stream";
  const request = httpRequest(base + path, { headers: headersOf("erin") }, (unread) => unread.on("error", () => {}));
  request.end();
  const response = await served;
  await expect.poll(() => response.writableLength).toBeGreaterThan(400_000);
  const closed = once(response, "close");
  users.set("erin");
  checkAccess();
  await closed;
  expect(response.destroyed).toBe(true);
  request.destroy();
});
