import { CLOSE_UNAUTHENTICATED, type ProduceFrame, type ProduceReply } from "@vitrine/api";
import { describe, expect, test, vi } from "vitest";
import {
  around,
  countingTokens,
  idle,
  outcomeOf,
  problem,
  request,
  requests,
  scriptNetwork,
  socket,
  sockets,
  tick,
  URL_A,
  URL_B,
} from "../../test/scripted-network.ts";
import { connectRecords, type Token } from "../browser.ts";
import { TokenSource } from "../token-source.ts";
import { Producer } from "./producer.ts";

scriptNetwork();

const PRODUCE = { features: ["produce"] };
const RESULT = { offsets: [{ partition: 0, first_offset: 4, last_offset: 5 }] };
const WRITTEN = { value: [{ partition: 0, firstOffset: 4, lastOffset: 5 }] };

function produced(frame: unknown) {
  const { id, writes } = frame as ProduceFrame;
  return { t: "produced", id, partitions: 3, keyless_partition: 0, results: writes.map(() => RESULT) };
}

const confirmRequest = (caller = "ann") =>
  request().end({ t: "welcome", caller }, produced(request().frames[0]), { t: "error", id: "other" });
const confirmFrames = () => socket().emit(...socket().take().map(produced));

/** A producer without a shared connection, whose first call is in flight over HTTP. */
async function start(token?: Token) {
  const tokens = token === undefined ? undefined : new TokenSource(token);
  const post = vi.fn(async () => RESULT as unknown as ProduceReply);
  const producer = new Producer({ post, socketOptions: () => ({ gateways: [URL_A, URL_B], tokens }) });
  const write = async (body = "[]", delayMs = 0) => {
    const outcome = outcomeOf(producer.produce("t", body, delayMs));
    await tick();
    return outcome;
  };
  const first = await write();
  await confirmRequest();
  return { write, first, post, tokens };
}

describe("over HTTP (WB5)", () => {
  test("a call is one frame, which has a delay only if there is one", async () => {
    const { write, first } = await start();
    await confirmRequest();
    await write("[1]", 5);
    expect(requests.map(({ frames }) => frames[0]!["writes"])).toEqual([
      [],
      [{ body: "[]" }],
      [{ body: "[1]", delay_ms: 5 }],
    ]);
    expect([first, sockets]).toEqual([WRITTEN, []]);
  });

  test.each<[string, () => Promise<unknown>, number | undefined]>([
    ["no response", () => request().drop(), 3],
    ["a response without a result", () => request().end(), 3],
    ["a proxy's 502", () => request().respond("", 502), 3],
    ["a transient 500", () => request().reject(problem(500, "busy", { retriable: true })), undefined],
  ])("after %s, the frame is repeated at the next gateway with backoff", async (_name, fail, resentPartitions) => {
    const { write, first } = await start();
    const expectRetry = async (delayMs: number, gateway: string) => {
      const failed = request();
      await fail();
      await tick(delayMs - 1);
      expect(request()).toBe(failed);
      await tick(3);
      expect([request().url, request().frames[0]!["id"]]).toEqual([`${gateway}/v1/frames`, failed.frames[0]!["id"]]);
    };
    await expectRetry(250, URL_B);
    await expectRetry(500, URL_A);
    expect((request().frames[0] as unknown as ProduceFrame).producer!.resent_partitions).toBe(resentPartitions);
    await confirmRequest();
    expect(first).toEqual(WRITTEN);
    await write();
    await expectRetry(250, URL_B);
  });

  test.each([problem(500), problem(429, "quota", { retriable: true }), problem(404), problem(403), problem(401)])(
    "status $status fails the call of a client with a fixed token",
    async (error) => {
      const { first } = await start("fixed");
      await request().end({ t: "error", id: request().frames[0]!["id"], problem: error });
      expect(first).toEqual({ error });
    },
  );

  test("a request has 15 s and the time for its upload, and a call fails after 40 s (WB4)", async () => {
    const { first } = await start();
    expect(await around(15_001, () => request().isAborted)).toEqual([false, true]);
    await tick(26_000);
    expect(first).toMatchObject({ error: { status: 0, side_effects: "possible" } });
  });

  test.each([403, 404, 405])("after a proxy's %d, calls are plain requests for a minute", async (status) => {
    const { write, first, post } = await start();
    await request().respond("<html>", status);
    await tick(59_999);
    expect([first, await write("[1]", 5), post.mock.lastCall]).toEqual([WRITTEN, WRITTEN, ["t", "[1]", 5]]);
    await tick(1);
    await write();
    expect([requests.length, sockets.length]).toEqual([3, 0]);
  });

  test.each([401, 403])("each call that gets %d is repeated once with a new token (WB9)", async (status) => {
    const { write, first } = await start(countingTokens());
    let outcome = first;
    for (const [token, isAccepted] of [
      ["t2", true],
      ["t3", false],
      ["t4", true],
    ] as const) {
      await request().reject(problem(status));
      await tick(502);
      expect([request().line, request().init.headers]).toEqual([
        "POST /v1/frames",
        { authorization: `Bearer ${token}` },
      ]);
      await (isAccepted ? confirmRequest() : request().reject(problem(status)));
      expect(outcome).toEqual(isAccepted ? WRITTEN : { error: problem(status) });
      outcome = await write();
    }
  });

  test.each(["ann", "bob"])(
    "a call of ann fails only if the server names another caller: %s (WB10)",
    async (caller) => {
      const { first, tokens } = await start(countingTokens());
      await tokens!.renew();
      expect(request().json).toMatchObject({ caller: "ann" });
      await confirmRequest(caller);
      expect(first).toMatchObject(caller === "bob" ? { error: { type: "/problems/user-changed" } } : WRITTEN);
    },
  );
});

test("calls are rejected while more than 256 MiB are in progress", async () => {
  const { write } = await start();
  // A call counts 500 bytes more than its body. The string is never flattened, so it takes no memory.
  await write("x".repeat(256 * 2 ** 20 - 1_002));
  expect(await write()).toEqual({});
  expect(await write()).toMatchObject({ error: { status: 429, type: "/problems/too-many-requests", retriable: true } });
  await confirmRequest();
  expect(await write()).toEqual({});
});

describe("a connection of its own (WB6)", () => {
  test("opens for concurrent calls, closes after an idle interval, and opens again", async () => {
    const { write } = await start();
    const second = await write();
    await confirmRequest();
    await socket().welcome(PRODUCE);
    await confirmFrames();
    expect([second, await around(200, () => socket().isClosed)]).toEqual([WRITTEN, [false, true]]);
    await write();
    expect([requests.length, sockets.length]).toEqual([3, 1]);
    await write();
    expect(sockets).toHaveLength(2);
  });

  test("opens for the tenth call without an idle interval", async () => {
    const { write } = await start();
    await confirmRequest();
    await tick(200);
    for (let count = 1; count < 10; count++) {
      await write();
      await confirmRequest();
      await tick(100);
    }
    expect(sockets).toHaveLength(0);
    await write();
    expect(sockets).toHaveLength(1);
  });

  test.each([
    [59_999, 1],
    [60_000, 2],
  ])("that was unusable is not retried for a minute (%d ms)", async (ms, count) => {
    const { write } = await start();
    await write();
    await socket().welcome();
    await confirmRequest();
    await confirmRequest();
    await tick(ms);
    await Promise.all([write(), write()]);
    expect(sockets).toHaveLength(count);
  });

  test("is not needed on a platform without WebSockets", async () => {
    vi.stubGlobal("WebSocket", undefined);
    const second = await (await start()).write();
    await confirmRequest();
    await confirmRequest();
    expect(second).toEqual(WRITTEN);
  });
});

describe("on a shared connection", () => {
  async function share(welcome?: object) {
    const client = connectRecords(URL_A, { token: countingTokens() });
    const write = () => outcomeOf(client.produce("t", { value: 1 }));
    const first = write();
    await tick();
    if (welcome) await socket().welcome(welcome).then(confirmFrames);
    return { client, write, first };
  }

  test.each<[string, () => Promise<unknown>]>([
    ["takes two seconds", () => tick(1)],
    ["fails", () => socket().drop()],
    ["is rejected", () => socket().drop(4403)],
    ["does not offer produce", () => socket().welcome()],
  ])("calls use HTTP if the first attempt %s (WB5)", async (_name, fail) => {
    await share();
    await tick(1_999);
    expect(requests).toHaveLength(0);
    await fail();
    expect(requests).toHaveLength(1);
  });

  test("calls share the frame after the gap, and an idle connection stays open (WB1)", async () => {
    const { write, first } = await share(PRODUCE);
    const outcomes = [first, write(), write()];
    await tick(12);
    expect(socket().messages).toMatchObject([{ writes: [{}] }, { writes: [{}, {}] }]);
    await confirmFrames();
    await idle(35_000);
    expect([outcomes, sockets[0]!.isClosed]).toEqual([[WRITTEN, WRITTEN, WRITTEN], false]);
  });

  test("callers that continue at once stay in one frame (WB1)", async () => {
    const { client, write } = await share(PRODUCE);
    await confirmFrames();
    for (const value of [1, 2, 3]) void client.produce("t", { value }).then(write);
    await tick();
    await confirmFrames();
    expect(socket().take()).toMatchObject([{ writes: [{}, {}, {}] }]);
  });

  test("silence causes a reconnect, for which the calls wait (WB2)", async () => {
    const { first } = await share(PRODUCE);
    expect(await around(13_400, () => socket().isClosed)).toEqual([false, true]);
    await tick(5_000);
    await socket().welcome(PRODUCE);
    expect([socket().take(), requests]).toMatchObject([[{ id: "p2", producer: { resent_partitions: 3 } }], []]);
    await socket().emit({ t: "error", id: "p2", problem: problem(422) });
    expect(first).toMatchObject({ error: { status: 422 } });
  });

  test("calls stop waiting once the connection is unauthorized", async () => {
    await share(PRODUCE);
    for (const count of [0, 0, 1]) {
      await socket().drop(CLOSE_UNAUTHENTICATED);
      expect(requests).toHaveLength(count);
      await tick(500);
    }
  });

  test("a call continues over HTTP after the client is closed (WB7)", async () => {
    const { client, first } = await share(PRODUCE);
    client.close();
    await tick();
    await confirmRequest();
    expect(first).toEqual(WRITTEN);
  });
});
