import { CLOSE, CLOSE_IDENTITY_CHANGE, CLOSE_UNAUTHENTICATED } from "@vitrine/api";
import { describe, expect, test, vi } from "vitest";
import {
  around,
  countingTokens,
  outcomeOf,
  request,
  requests,
  scriptNetwork,
  socket,
  sockets,
  stubPage,
  tick,
  URL_A,
  URL_B,
} from "../test/scripted-network.ts";
import { LiveConnection } from "./live-connection.ts";
import type { LiveSocketOptions } from "./live-types.ts";
import { TokenSource } from "./token-source.ts";

scriptNetwork();

function create(options: Partial<LiveSocketOptions> = {}, isWatching = false) {
  const traffic = { welcomed() {}, records() {}, frame: vi.fn(), isWatching: () => isWatching };
  const connection = new LiveConnection({ gateways: [URL_A, URL_B], ...options }, traffic);
  return { connection, traffic, state: () => connection.status.state };
}

async function start(...args: Parameters<typeof create>) {
  const created = create(...args);
  created.connection.start();
  await tick();
  return created;
}

test("the status follows the attempts, which rotate through the gateways and resume the session", async () => {
  const { connection } = create({ random: () => 0 });
  const idle = {
    state: "idle",
    gateway: URL_A,
    transport: null,
    attempt: 0,
    retryInMs: null,
    reason: null,
    paused: false,
    broker: null,
  };
  expect([connection.status, connection.ageMs(), connection.caller]).toEqual([idle, null, undefined]);
  connection.start();
  expect(connection.status).toEqual({ ...idle, state: "connecting", transport: "websocket" });
  await socket().drop(1006, "reset");
  expect(connection.status).toEqual({ ...idle, state: "waiting", attempt: 1, reason: "reset", retryInMs: 125 });
  expect(await around(125, () => socket().url)).toEqual(["ws://a.invalid/v1/ws", "ws://b.invalid/v1/ws"]);
  expect(await socket().welcome({ broker: 2, caller: "ann" })).toEqual({ t: "hello", client: "vitrine-client" });
  expect(connection.status).toEqual({ ...idle, state: "live", transport: "websocket", gateway: URL_B, broker: 2 });
  await tick(70);
  expect([connection.ageMs(), connection.contactMs, connection.caller]).toEqual([70, Date.now() - 70, "ann"]);
  await socket().drop();
  expect(connection.status).toMatchObject({ retryInMs: 125, reason: expect.stringContaining("lost") });
  await tick(125);
  expect(await socket().welcome()).toMatchObject({ resume: "s" });
});

describe.each<[string, (connection: LiveConnection) => unknown, string[]]>([
  ["idle", () => {}, ["start"]],
  ["connecting", () => {}, ["reconnect", "online"]],
  ["live", () => socket().welcome(), ["reconnect"]],
  ["waiting", () => socket().drop(), ["reconnect", "retryNow", "online", "visibilitychange"]],
  ["refused", () => socket().drop(CLOSE.malformed), ["reconnect", "retryNow"]],
  ["stopped", (connection) => connection.stop(), ["start"]],
])("a connection that is %s", (name, reach, causes) => {
  test(`opens a WebSocket only on ${causes.join(", ")}`, async () => {
    const opening: string[] = [];
    for (const cause of ["start", "reconnect", "retryNow", "online", "offline", "visibilitychange"] as const) {
      const { raise } = stubPage();
      const { connection, state } = name === "idle" ? create() : await start();
      await reach(connection);
      expect(state()).toBe(name);
      const count = sockets.length;
      if (cause === "start" || cause === "reconnect" || cause === "retryNow") connection[cause]();
      else raise(cause);
      if (sockets.length > count) opening.push(cause);
    }
    expect(opening).toEqual(causes);
  });
});

test("hiding a page does not end the backoff, but coming online resets it even then (PC5)", async () => {
  const { raise, document } = stubPage();
  const { connection, state } = await start();
  await socket().drop();
  document.hidden = true;
  raise("visibilitychange");
  expect(state()).toBe("waiting");
  raise("online");
  await socket().drop();
  expect(connection.status).toMatchObject({ attempt: 2, retryInMs: 250 });
});

test("frames are sent only after welcome, and the connection handles its own", async () => {
  const { connection, traffic } = create();
  const send = () => {
    connection.send({ t: "pause" });
    connection.sendAll([{ t: "resume" }]);
  };
  send();
  connection.start();
  send();
  expect(socket().take()).toEqual([]);
  await socket().welcome();
  send();
  await socket().emit({ t: "heartbeat" }, { t: "authed" }, { t: "ping", ts: 7 }, { t: "clock" });
  expect(socket().messages).toEqual([{ t: "pause" }, [{ t: "resume" }], { t: "pong", ts: 7 }]);
  expect(traffic.frame.mock.calls).toEqual([[{ t: "clock" }, '{"t":"clock"}']]);
  traffic.frame.mockClear().mockImplementation(() => connection.stop());
  await socket().emit([{ t: "clock" }, { t: "clock" }]);
  expect([traffic.frame.mock.calls.length, socket().isClosed]).toEqual([1, true]);
});

test("goodbye sets the delay and adds gateways, of which the newest 16 are retained", async () => {
  const { connection } = await start({ transport: "websocket" });
  const added = Array.from({ length: 15 }, (_, at) => `://ws${at}.invalid`);
  await socket().welcome();
  await socket().emit({
    t: "goodbye",
    reconnect_ms: 33,
    alt: [...added.map((url) => `wss${url}/v1/ws`), `https${added[3]}`],
  });
  await socket().drop(CLOSE.shutdown);
  expect(connection.status.retryInMs).toBe(33);
  for (const gateway of [...added.map((url) => `https${url}`), URL_B]) {
    connection.retryNow();
    expect(connection.status.gateway).toBe(gateway);
    await socket().drop();
  }
});

test.each([
  [10_000, true],
  [13_000, false],
])("silence of %d ms ends a connection once a second check confirms it (PC5)", async (ms, isWatching) => {
  const { state } = await start({}, isWatching);
  await socket().welcome();
  expect(await around((Math.ceil(ms / 900) + 1) * 900, state)).toEqual(["live", "waiting"]);
});

test("a probe has three seconds from the first event (PC5)", async () => {
  const { raise } = stubPage();
  const { state } = await start();
  await socket().welcome();
  await tick(600);
  raise("offline");
  await tick(2_000);
  raise("online");
  expect(await around(1_000 + 2 * 900, state)).toEqual(["live", "waiting"]);
});

test.each([
  [false, 2, 8_100],
  [true, 1, 8_100],
  [true, 2, 20_700],
])("the wait for welcome (was live: %s, failures: %d) ends after %d ms", async (wasLive, failures, ms) => {
  const { connection, state } = await start({ transport: "websocket" });
  if (wasLive) await socket().welcome();
  for (let count = 0; count < failures; count++) {
    await socket().drop();
    connection.retryNow();
  }
  expect(await around(ms, state)).toEqual(["connecting", "waiting"]);
});

test("behind a proxy that swallows WebSockets, SSE follows one more short attempt, and is retained", async () => {
  const { connection } = await start();
  const transport = () => connection.status.transport;
  await tick(8_100 + 250);
  await request().emit({ t: "welcome" });
  await tick(4_499);
  expect(transport()).toBe("websocket");
  await tick(2);
  await request().emit({ t: "welcome" });
  connection.reconnect();
  await tick();
  await request().emit({ t: "welcome" });
  expect([connection.status.state, transport(), sockets.length, requests.length]).toEqual(["live", "sse", 2, 3]);
});

test.each([
  [1006, "sse"],
  [CLOSE.shutdown, "websocket"],
])("after close code %d twice, the next transport is %s", async (code, transport) => {
  const { connection } = await start();
  for (const expected of ["websocket", transport]) {
    await socket().drop(code);
    connection.retryNow();
    expect(connection.status.transport).toBe(expected);
  }
});

describe("with a token callback", () => {
  const startWithTokens = (callback = countingTokens()) => start({ tokens: new TokenSource(callback) });
  const bearers = () => sockets.map(({ protocols }) => protocols[1]!.replace("vitrine.bearer.", ""));

  test("a token is replaced halfway through each lifetime that the server reports", async () => {
    await startWithTokens();
    await socket().welcome({ expires_in_ms: 2_000 });
    expect(await around(1_000, () => socket().take())).toEqual([[], [{ t: "auth", token: "t2" }]]);
    await socket().emit({ t: "authed", expires_in_ms: 800 });
    expect(await around(400, () => socket().take())).toEqual([[], [{ t: "auth", token: "t3" }]]);
  });

  test("renewals take turns, and each ends when the server has its token", async () => {
    const { connection, state } = await startWithTokens();
    await socket().welcome();
    const first = outcomeOf(connection.renew());
    await tick();
    const second = outcomeOf(connection.renew());
    await tick(200);
    expect([socket().take(), "value" in first]).toEqual([[{ t: "auth", token: "t2" }], false]);
    await socket().emit({ t: "authed" });
    expect([socket().take(), "value" in first, "value" in second]).toEqual([[{ t: "auth", token: "t3" }], true, false]);
    await socket().drop(CLOSE_IDENTITY_CHANGE);
    expect([state(), bearers(), "value" in second]).toEqual(["connecting", ["t1", "t3"], true]);
    await socket().drop(CLOSE_IDENTITY_CHANGE);
    expect(state()).toBe("waiting");
  });

  test("a renewal replaces an attempt only if that has another token", async () => {
    const { connection } = await startWithTokens(countingTokens().mockReturnValueOnce("t1"));
    await connection.renew();
    await connection.renew();
    await tick();
    expect(bearers()).toEqual(["t1", "t2"]);
  });

  test("a stop while the token is requested opens nothing", async () => {
    const { connection } = create({ tokens: new TokenSource(countingTokens()) });
    connection.start();
    connection.stop();
    await tick();
    expect(sockets).toEqual([]);
  });

  test.each([true, false])("the second rejected token in a row is reported if online is %s (PC11)", async (onLine) => {
    vi.stubGlobal("navigator", { onLine });
    const { connection } = await startWithTokens();
    for (let round = 0; round < 2; round++) {
      await socket().welcome();
      for (const expected of [false, false, onLine]) {
        await socket().drop(CLOSE_UNAUTHENTICATED);
        expect(connection.status.isUnauthorized ?? false).toBe(expected);
        await tick(connection.status.retryInMs!);
      }
    }
    await socket().drop();
    await tick(2_000);
    expect(bearers()).toEqual(["t1", "t2", "t3", "t4", "t5", "t6", "t7", "t7"]);
  });
});
