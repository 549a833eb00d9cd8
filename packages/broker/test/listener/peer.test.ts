import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { createServer, type AddressInfo } from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import { ApiKey, CLIENT_ADVERTISED, newFetchRequest, newProduceRequest } from "@vitrine/protocol";
import { ClientConnection, TcpPeerNetwork } from "@vitrine/kafka-connections";
import { requestFrame, callPeer, cluster, Events, Inbox, Opened } from "./support.ts";

const secret = "open sesame";
let opened = new Opened();
afterEach(async () => {
  await opened.close();
  opened = new Opened();
});

async function peer(handler = new Inbox()) {
  const listener = await opened.listen({ listener: "peer", secret, handler });
  return { handler, listener, port: listener.port };
}

function network(port: number, options: Partial<ConstructorParameters<typeof TcpPeerNetwork>[0]> = {}) {
  const created = opened.network(
    new TcpPeerNetwork({ clientId: "node-1", auth: { user: "1", secret }, connectTimeoutMs: 30_000, ...options }),
  );
  created.setEndpoints([{ nodeId: 2, host: "127.0.0.1", port }]);
  return { network: created, events: new Events(created) };
}

describe("the cluster secret", () => {
  test("a node with the secret is served as a peer", async () => {
    const { handler, port } = await peer();
    handler.auto = ({ reply }) => reply(cluster("c"));
    const { network: net, events } = network(port);
    expect(await callPeer(net, 2)).toMatchObject({ ok: true, body: { clusterId: "c" } });
    expect(handler.seen[0]!.from.listener).toBe("peer");
    expect(events.all).toEqual(["connected 2"]);
  });

  test("a node with a wrong secret gets an error message, and its requests are not sent", async () => {
    const { handler, port } = await peer();
    const logger: string[] = [];
    const { network: net } = network(port, {
      auth: { user: "1", secret: "wrong" },
      logger: (_level, message) => logger.push(message),
    });
    expect(await callPeer(net, 2)).toEqual({ ok: false, reason: "not-sent" });
    await opened.expectLogged(/wrong cluster secret/);
    expect(logger.join()).toContain("Both nodes need the same cluster secret");
    expect(handler.seen).toHaveLength(0);
  });

  test("no request is served before authentication", async () => {
    const { handler, port } = await peer();
    const socket = await opened.raw(port);
    socket.write(requestFrame(1));
    await once(socket, "close");
    await opened.expectLogged(/before the cluster secret/);
    expect(handler.seen).toHaveLength(0);
  });

  test("frames are limited in size before authentication", async () => {
    const { port } = await peer();
    const socket = await opened.raw(port);
    socket.write(Buffer.from("00100000", "hex"));
    await once(socket, "close");
    await opened.expectLogged(/exceeds the limit of 524288/);
  });

  test("a mechanism other than PLAIN gets error 33 with the list", async () => {
    const { port } = await peer();
    const client = await opened.client(port);
    const response = await client.request(ApiKey.SaslHandshake, 1, { mechanism: "SCRAM-SHA-512" });
    expect(response).toEqual({ errorCode: 33, mechanisms: ["PLAIN"] });
    await client.whenEnded();
  });
});

describe("requests to peers", () => {
  test("connections do not block each other, and each preserves its order", async () => {
    const { handler, port } = await peer();
    const { network: net } = network(port);
    const parked = callPeer(net, 2, "replication");
    const [first] = await handler.count(1);
    const quick = callPeer(net, 2, "control");
    (await handler.count(2))[1]!.reply(cluster("quick"));
    expect(await quick).toMatchObject({ ok: true });
    const order: string[] = [];
    const recorded = [
      parked.then(() => order.push("parked")),
      callPeer(net, 2, "replication").then(() => order.push("behind")),
    ];
    (await handler.count(3))[2]!.reply(cluster("behind"));
    first!.reply(cluster("late"));
    expect(await parked).toMatchObject({ ok: true, body: { clusterId: "late" } });
    await Promise.all(recorded);
    expect(order).toEqual(["parked", "behind"]);
  });

  test("long polls get their own connections up to a limit, and further ones queue", async () => {
    const { handler, listener, port } = await peer();
    const { network: net } = network(port, { pollConnectionsMax: 3, pollQueuedMax: 2 });
    const results = Array.from({ length: 5 }, () => callPeer(net, 2, "poll"));
    expect(await callPeer(net, 2, "poll")).toEqual({ ok: false, reason: "not-sent" });
    const seen = await handler.count(3);
    expect(new Set(seen.map(({ from }) => from.connectionId)).size).toBe(3);
    expect(listener.connectionCount).toBe(3);
    handler.auto = ({ reply }) => reply(cluster("x"));
    for (const { reply } of seen.slice()) reply(cluster("x"));
    expect((await Promise.all(results)).every((result) => result.ok)).toBe(true);
    expect(listener.connectionCount).toBe(3);
  });

  test("a follower is not blocked when consumers exhaust their pool", async () => {
    const { handler, port } = await peer();
    const { network: net } = network(port, { pollConnectionsMax: 1 });
    const readers = [callPeer(net, 2, "poll"), callPeer(net, 2, "poll")];
    await handler.count(1);
    const follower = callPeer(net, 2, "follow");
    (await handler.count(2))[1]!.reply(cluster("copied"));
    expect(await follower).toMatchObject({ ok: true, body: { clusterId: "copied" } });
    handler.auto = ({ reply }) => reply(cluster("read"));
    (await handler.count(2))[0]!.reply(cluster("read"));
    expect((await Promise.all(readers)).every((result) => result.ok)).toBe(true);
  });

  test("a request without a timely response times out, and the late response is ignored", async () => {
    const { handler, port } = await peer();
    const { network: net } = network(port);
    // Connect first: a request that times out while connecting is "not-sent".
    const first = callPeer(net, 2);
    (await handler.count(1))[0]!.reply(cluster("first"));
    await first;
    expect(await callPeer(net, 2, "control", 30)).toEqual({ ok: false, reason: "timeout" });
    const next = callPeer(net, 2);
    const seen = await handler.count(3);
    seen[1]!.reply(cluster("late"));
    seen[2]!.reply(cluster("next"));
    expect(await next).toMatchObject({ ok: true, body: { clusterId: "next" } });
  });

  test("requests to an unknown node or in an unsupported version are not sent", async () => {
    const { port } = await peer();
    const { network: net } = network(port, { advertised: CLIENT_ADVERTISED });
    expect(await callPeer(net, 9)).toEqual({ ok: false, reason: "not-sent" });
    const request = { apiKey: ApiKey.Fetch, apiVersion: 19, clientId: null, body: newFetchRequest() };
    const result = await new Promise((resolve) => net.request(2, "data", request, 100, resolve));
    expect(result).toEqual({ ok: false, reason: "not-sent" });
  });

  test("acks=0 is done when it is written", async () => {
    const { handler, port } = await peer();
    const { network: net } = network(port);
    const request = { apiKey: ApiKey.Produce, apiVersion: 11, clientId: null, body: newProduceRequest({ acks: 0 }) };
    expect(await new Promise((resolve) => net.request(2, "data", request, 1_000, resolve))).toMatchObject({ ok: true });
    await handler.count(1);
  });

  test("a client listener can be used without a secret", async () => {
    const handler = new Inbox();
    handler.auto = ({ reply, from }) => reply(cluster(from.listener));
    const { port } = await opened.listen({ handler });
    const { network: net } = network(port, { auth: null, advertised: CLIENT_ADVERTISED });
    expect(await callPeer(net, 2)).toMatchObject({ ok: true, body: { clusterId: "client" } });
  });
});

describe("dead, broken and silent peers", () => {
  test("a refused connection is reported as a result and as an event", async () => {
    const { listener, port } = await peer();
    await listener.close();
    const { network: net, events } = network(port);
    expect(await callPeer(net, 2)).toEqual({ ok: false, reason: "refused" });
    await events.until("refused 2");
    expect(events.all).not.toContain("connected 2");
  });

  test("a dead peer is reported as lost and then refuses connections, and requests in flight fail", async () => {
    const { handler, listener, port } = await peer();
    const { network: net, events } = network(port);
    const inFlight = callPeer(net, 2);
    const parked = callPeer(net, 2, "replication");
    await handler.count(2);
    await listener.close();
    expect(await inFlight).toEqual({ ok: false, reason: "disconnected" });
    expect(await parked).toEqual({ ok: false, reason: "disconnected" });
    await events.until("refused 2");
    expect(events.all.slice(0, 2)).toEqual(["connected 2", "lost 2"]);
  });

  test("a broken connection to a live peer is reported as lost and then connected", async () => {
    const { handler, port } = await peer();
    handler.auto = ({ reply }) => reply("close");
    const { network: net, events } = network(port);
    expect(await callPeer(net, 2)).toEqual({ ok: false, reason: "disconnected" });
    await events.until("lost 2");
    while (events.all.length < 3) await events.until("connected 2", "lost 2").then(() => new Promise(setImmediate));
    expect(events.all).toEqual(["connected 2", "lost 2", "connected 2"]);
    handler.auto = ({ reply }) => reply(cluster("again"));
    expect(await callPeer(net, 2)).toMatchObject({ ok: true });
  });

  test("a probe distinguishes a live peer from a dead one", async () => {
    const { listener, port } = await peer();
    const first = network(port);
    first.network.probe(2);
    await first.events.until("connected 2");
    await listener.close();
    const second = network(port);
    second.network.probe(2);
    await second.events.until("refused 2");
  });

  test("a host that accepts but never responds causes no event, and its requests are not sent", async () => {
    const silent = createServer(() => {});
    await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
    const { network: net, events } = network((silent.address() as AddressInfo).port, { connectTimeoutMs: 30 });
    expect(await callPeer(net, 2)).toEqual({ ok: false, reason: "not-sent" });
    expect(events.all).toEqual([]);
    net.close();
    silent.close();
  });

  test("a restarted peer at another port is found there", async () => {
    const one = await peer();
    one.handler.auto = ({ reply }) => reply(cluster("one"));
    const two = await peer();
    two.handler.auto = ({ reply }) => reply(cluster("two"));
    const { network: net } = network(one.port);
    expect(await callPeer(net, 2)).toMatchObject({ body: { clusterId: "one" } });
    net.setEndpoints([{ nodeId: 2, host: "127.0.0.1", port: two.port }]);
    expect(await callPeer(net, 2)).toMatchObject({ body: { clusterId: "two" } });
  });
});

test("a frozen peer process is silent, and a killed one is lost and refuses connections", async ({ skip }) => {
  skip(process.platform === "win32", "Windows has no SIGSTOP");
  const child = spawn(process.execPath, [fileURLToPath(new URL("./peer-process.ts", import.meta.url)), secret], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  try {
    const [line] = (await once(child.stdout, "data")) as [Buffer];
    const { network: net, events } = network(Number(line.toString()));
    expect(await callPeer(net, 2)).toMatchObject({ ok: true, body: { clusterId: "child" } });
    child.kill("SIGSTOP");
    expect(await callPeer(net, 2, "control", 50)).toEqual({ ok: false, reason: "timeout" });
    expect(events.all).toEqual(["connected 2"]);
    child.kill("SIGCONT");
    expect(await callPeer(net, 2)).toMatchObject({ ok: true });
    const inFlight = callPeer(net, 2, "replication");
    child.kill("SIGSTOP");
    child.kill("SIGKILL");
    expect(await inFlight).toMatchObject({ ok: false });
    await events.until("refused 2");
    // The reconnect is refused, and possibly the request's own connection too.
    expect([...new Set(events.all)]).toEqual(["connected 2", "lost 2", "refused 2"]);
  } finally {
    child.kill("SIGKILL");
  }
});

describe("isolation", () => {
  test("an isolated node's requests time out without an event, and succeed after it rejoins", async () => {
    const { handler, port } = await peer();
    handler.auto = ({ reply }) => reply(cluster("c"));
    const { network: net, events } = network(port);
    await callPeer(net, 2);
    net.isolate(true);
    expect(await callPeer(net, 2, "control", 30)).toEqual({ ok: false, reason: "timeout" });
    net.probe(2);
    expect(await callPeer(net, 2, "raft", 30)).toEqual({ ok: false, reason: "timeout" });
    expect(events.all).toEqual(["connected 2"]);
    net.isolate(false);
    expect(await callPeer(net, 2)).toMatchObject({ ok: true });
    expect(events.all).not.toContain("refused 2");
  });

  test("an isolated listener is silent on old and new connections, and sends no RST", async () => {
    const { handler, listener, port } = await peer();
    handler.auto = ({ reply }) => reply(cluster("c"));
    const old = network(port);
    await callPeer(old.network, 2);
    listener.isolate(true);
    expect(await callPeer(old.network, 2, "control", 30)).toEqual({ ok: false, reason: "timeout" });
    const fresh = network(port, { connectTimeoutMs: 40 });
    expect(await callPeer(fresh.network, 2)).toEqual({ ok: false, reason: "not-sent" });
    expect(old.events.all).toEqual(["connected 2"]);
    expect(fresh.events.all).toEqual([]);
    listener.isolate(false);
    await old.events.until("lost 2");
    expect(await callPeer(old.network, 2)).toMatchObject({ ok: true });
    expect(old.events.all).not.toContain("refused 2");
  });

  test("a response that was pending when the node was isolated is never sent", async () => {
    const { handler, listener, port } = await peer();
    const { network: net } = network(port);
    const parked = callPeer(net, 2, "replication");
    const [seen] = await handler.count(1);
    listener.isolate(true);
    seen!.reply(cluster("too late"));
    listener.isolate(false);
    expect(await parked).toEqual({ ok: false, reason: "disconnected" });
  });
});

test("connecting to a closed port fails with a message", async () => {
  const { listener, port } = await peer();
  await listener.close();
  await expect(ClientConnection.open({ host: "127.0.0.1", port })).rejects.toThrow("refused");
});
