import { type ClientFrame, CLOSE_IDENTITY_CHANGE, CLOSE_UNAUTHENTICATED, type SubId } from "@vitrine/api";
import { beforeEach, describe, expect, test, vi } from "vitest";
import {
  around,
  problem,
  recordsFrame,
  request,
  requests,
  scriptNetwork,
  stubPage,
  tick,
  URL_A,
  URL_B,
} from "../test/scripted-network.ts";
import { openSse } from "./sse-transport.ts";
import { joinTabRanking } from "./tab-ranking.ts";

scriptNetwork();

const WELCOME = { t: "welcome", caller: "ann", key_ids: ["k"], expires_in_ms: 9 };
const view = (id: SubId): ClientFrame => ({ t: "sub", id, view: "topics" });
const reader = (id: number, bytes = 1e6): ClientFrame => ({
  t: "sub",
  id,
  topics: ["a"],
  credit: { records: 1, bytes },
});
const streamedIds = () =>
  request()
    .frames.slice(1)
    .map(({ id }) => id);

function open(token?: string) {
  const frames: unknown[] = [];
  const events = {
    open: vi.fn(),
    progress: vi.fn(),
    closed: vi.fn(),
    continuation: view,
    frame: (text: string) => void frames.push(JSON.parse(text)),
  };
  const transport = openSse(URL_A, events, token, false);
  transport.send({ t: "hello", client: "test" });
  /** Confirms and returns the subscriptions of the request that the frames cause, or null if they cause none. */
  const change = async (...sent: ClientFrame[]) => {
    const before = request();
    for (const frame of sent) transport.send(frame);
    await tick(30);
    if (request() === before) return null;
    expect(before.isAborted).toBe(true);
    await request().emit(...streamedIds().map((id) => ({ t: "subbed", id })));
    frames.length = 0;
    return streamedIds();
  };
  return { transport, events, frames, change };
}

test("each change repeats the request with the subscriptions that are not paused (PC4)", async () => {
  const { change, events } = open();
  expect([request().line, request().init.headers, request().frames]).toEqual([
    "POST /v1/frames",
    { "vitrine-faults": "off" },
    [{ t: "heartbeat" }],
  ]);
  expect(await change(view(1), reader(2), { t: "sub", id: 30, topics: ["b"] })).toEqual([1, 2, 30]);
  expect(await change({ t: "pause", id: 2 })).toEqual([1, 30]);
  expect(await change({ t: "pause" })).toEqual([30]);
  expect(await change({ t: "resume", id: 2 })).toEqual([2, 30]);
  expect(await change({ t: "resume" }, { t: "unsub", id: 30 })).toEqual([1, 2]);
  expect(
    await change({ t: "heartbeat" }, { t: "credit", id: 2, bytes: 1 }, { t: "credit", id: 30, bytes: 1 }),
  ).toBeNull();
  await request().emit({ t: "error", id: 1 });
  expect(await change({ t: "resume", id: 2 })).toEqual([2]);
  expect(events.closed).not.toHaveBeenCalled();
});

test("a subscription without credit loses all further frames, and continues once it has credit (PC4)", async () => {
  const { change, frames } = open();
  const [batch, caughtUp] = [[recordsFrame(1, [0])], { t: "caught_up", id: 1 }];
  await change(reader(1, 2 * JSON.stringify(batch).length));
  await request().emit(batch, batch, caughtUp, batch, caughtUp, recordsFrame(9, [0]), { t: "clock" });
  expect(frames).toEqual([...batch, ...batch, caughtUp, { t: "clock" }]);
  expect(await change()).toEqual([]);
  expect(await change({ t: "credit", id: 1, records: 5 })).toBeNull();
  expect(await change({ t: "credit", id: 1, bytes: 1 })).toEqual([1]);
});

test("a change waits up to five seconds for the previous request to confirm all its subscriptions", async () => {
  const { transport } = open();
  for (const id of [1, 2]) transport.send(view(id));
  await tick(50);
  await request().emit({ t: "subbed", id: 1 });
  transport.send(view(3));
  expect(await around(4_980, streamedIds)).toEqual([
    [1, 2],
    [1, 2, 3],
  ]);
});

test.each([{ caller: "bob" }, { key_ids: [] }])(
  "a new token continues the connection, unless it has %j",
  async (other) => {
    const { change, frames, events } = open("t1");
    await request().emit({ ...WELCOME, features: ["produce"], limits: {} });
    expect(frames).toEqual([{ ...WELCOME, features: [] }]);
    await change({ t: "auth", token: "t2" });
    await request().emit(WELCOME, { ...WELCOME, ...other }, { t: "clock" });
    expect(request().init.headers).toMatchObject({ authorization: "Bearer t2" });
    expect(frames).toEqual([{ t: "authed", expires_in_ms: 9 }]);
    expect(events.closed.mock.calls).toEqual([[CLOSE_IDENTITY_CHANGE, expect.stringContaining("token")]]);
  },
);

test.each<[string, string | undefined, () => Promise<void>, number]>([
  ["a close event", "t", () => request().write('event: close\ndata: {"code":4000,"reason":"bye"}\n\n'), 4000],
  ["the end of the response", "t", () => request().end(), 1006],
  ["a rejected token", "t", () => request().reject(problem(401)), CLOSE_UNAUTHENTICATED],
  ["a 401 without a token", undefined, () => request().reject(problem(401)), 1006],
  ["a 503", "t", () => request().reject(problem(503)), 1006],
])("%s closes the transport", async (_name, token, end, code) => {
  const { events, transport } = open(token);
  transport.send(view(1));
  await end();
  await tick(1_000);
  expect([events.closed.mock.calls, requests.length, request().isAborted]).toEqual([
    [[code, expect.stringMatching(/./)]],
    1,
    true,
  ]);
});

test.each([false, true])(
  "joining a group fails with 501, but a closed transport (%s) raises no event",
  async (isClosed) => {
    const { transport, frames, events } = open();
    transport.send({ t: "sub", id: 1, group: "g", topics: ["a"] });
    expect(frames).toEqual([]);
    if (isClosed) transport.close();
    await tick();
    expect(frames).toMatchObject(
      isClosed ? [] : [{ t: "error", id: 1, problem: { status: 501, type: "/problems/no-groups" } }],
    );
    expect(events.open).toHaveBeenCalledTimes(isClosed ? 0 : 1);
  },
);

describe("among a browser's tabs (PC13)", () => {
  const channels = new Set<Channel>();

  /** Unlike Node's BroadcastChannel, it has delivered its messages after `tick()`. */
  class Channel extends EventTarget {
    readonly name: string;
    constructor(name: string) {
      super();
      this.name = name;
      channels.add(this);
    }
    postMessage(data: unknown) {
      expect(channels.has(this)).toBe(true);
      for (const other of channels)
        if (other !== this && other.name === this.name)
          queueMicrotask(() => other.dispatchEvent(new MessageEvent("message", { data })));
    }
    close() {
      channels.delete(this);
    }
  }

  beforeEach(() => {
    let count = 0;
    channels.clear();
    vi.stubGlobal("BroadcastChannel", Channel);
    vi.spyOn(Math, "random").mockImplementation(() => ++count / 100);
  });

  const openTabs = (length: number, url: string = URL_A) =>
    Array.from({ length }, () => ({ ...stubPage(), ranking: joinTabRanking(url) }));

  test("the three visible ones that had the focus last may stream from a server", async () => {
    const tabs = openTabs(4);
    openTabs(1, URL_B);
    const { document } = stubPage();
    const polling = async () => {
      await tick(10);
      return tabs.flatMap(({ ranking }, at) => (ranking.mayStream() ? [] : at));
    };
    expect(await polling()).toEqual([0]);
    for (const [at, type, hidden, expected] of [
      [0, "focus", false, 1],
      [3, "visibilitychange", true, 3],
      [2, "pagehide", false, 2],
      [2, "pageshow", false, 3],
    ] as const) {
      document.hidden = hidden;
      tabs[at]!.raise(type);
      expect(await polling()).toEqual([expected]);
    }
    const closed = tabs.shift()!;
    closed.ranking.leave();
    closed.raise("focus");
    expect([await polling(), channels.size]).toEqual([[], 4]);
  });

  test("a fourth one reads for half a second and waits for two, until it may stream", async () => {
    stubPage();
    const { transport } = open();
    const [other] = openTabs(3);
    await request().emit(WELCOME);
    expect(await around(500, () => request().isAborted)).toEqual([false, true]);
    expect(await around(2_030, () => requests.length)).toEqual([1, 2]);
    await request().emit(WELCOME);
    await tick(720);
    other!.ranking.leave();
    expect(await around(280, () => requests.length)).toEqual([2, 3]);
    await request().emit(WELCOME);
    await tick(5_000);
    expect([requests.length, request().isAborted]).toEqual([3, false]);
    transport.close();
    transport.close();
    await tick(5_000);
    expect([requests.length, channels.size]).toEqual([3, 2]);
  });

  test("a fourth one first waits for the response, the end of a message, and its confirmations", async () => {
    stubPage();
    const { transport, events } = open();
    openTabs(3);
    const isEnded = async () => {
      await tick(1_000);
      return request().isAborted;
    };
    expect(await isEnded()).toBe(false);
    await request().write("data: {");
    expect([await isEnded(), events.progress.mock.calls.length]).toEqual([false, 1]);
    transport.send(view(1));
    await tick(30);
    await request().emit(WELCOME);
    expect(await isEnded()).toBe(false);
    await request().emit({ t: "subbed", id: 1 });
    expect(await isEnded()).toBe(true);
  });
});
