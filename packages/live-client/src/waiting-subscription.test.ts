import { describe, expect, test, vi } from "vitest";
import {
  around,
  countingTokens,
  problem,
  reconnect,
  recordsFrame,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../test/scripted-network.ts";
import { connectRecords, type SubscribeOptions, type Token } from "./browser.ts";

scriptNetwork();

const missing = (topic: string) => problem(404, "unknown-topic", { kafka_error: "UNKNOWN_TOPIC_OR_PARTITION", topic });
const fail = (id: number, reason: object) => socket().emit({ t: "error", id, problem: reason });
const subbed = (id: number, start: unknown, keys?: string[]) => ({ t: "subbed", id, start, key_ids: { a: keys } });
const listTopics = (id: number, ...names: string[]) =>
  socket().emit({ t: "snap", id, cols: ["name"], rows: names.map((name) => [name]) });
/** Such as "sub 1 a latest". */
const sent = () =>
  socket()
    .take()
    .map(({ t, id, topics, view, from }) => [t, id, topics, view, from].filter(Boolean).map(String).join(" "));

async function subscribe(topics = ["a"], options: SubscribeOptions = {}, token: Token = "fixed") {
  const client = connectRecords(URL_A, { token });
  const on = { onStart: vi.fn(), onCaughtUp: vi.fn(), onGap: vi.fn(), onReset: vi.fn(), onError: vi.fn() };
  const onRecords = vi.fn();
  const subscription = client.subscribe(topics, onRecords, { ...on, ...options });
  await tick();
  await socket().welcome({ caller: "ann", key_ids: ["x", "y"], features: ["produce"] });
  socket().take();
  return { client, subscription, onRecords, ...on };
}

test("missing topics are read from the beginning once they exist, and the others continue (PC6)", async () => {
  const { subscription, onCaughtUp } = await subscribe(["a", "b", "c"]);
  await fail(1, missing("a"));
  sent();
  await fail(2, missing("b"));
  expect([sent(), onCaughtUp.mock.calls]).toEqual([["sub 4 c latest"], [["a"], ["b"]]]);
  await tick(400);
  await listTopics(3, "a", "c", "other");
  await listTopics(3, "a", "c", "other");
  expect(await around(600, sent)).toEqual([[], ["sub 5 a earliest"]]);
  subscription.pause();
  await listTopics(3, "b");
  await listTopics(3);
  await tick(1_000);
  expect(sent()).toEqual(["pause 5", "pause 4"]);
  await listTopics(3, "a", "b", "c");
  expect(sent()).toEqual(["sub 6 b earliest", "pause 6", "unsub 3"]);
  subscription.resume();
  expect(sent()).toEqual(["resume 5", "resume 6", "resume 4"]);
});

test("a listed topic that is rejected again is retried without another list", async () => {
  await subscribe(["a", "b"]);
  await fail(1, missing("a"));
  await listTopics(3, "b");
  sent();
  await fail(2, problem(503, "no-leader", { retriable: true, topic: "b" }));
  expect(await around(1_000, sent)).toEqual([[], ["sub 4 b latest"]]);
});

test.each([missing("a"), problem(503, "no-leader", { retriable: true })])(
  "after $type, a topic continues at its cursor until it is closed",
  async (error) => {
    const { subscription, onCaughtUp } = await subscribe();
    await socket().emit(subbed(1, "0:4"));
    await fail(1, error);
    await listTopics(2, "a");
    await tick(1_000);
    expect([sent(), onCaughtUp.mock.calls]).toEqual([["sub 2 topics", "sub 3 a 0:4", "unsub 2"], []]);
    await fail(3, error);
    await listTopics(4, "a");
    subscription.close();
    await tick(1_000);
    expect([sent(), subscription.cursor()]).toEqual([["sub 4 topics", "unsub 4"], "0:4"]);
  },
);

test.each([{ ...missing("a"), partition: 9 }, problem(403), problem(422)])(
  "status $status ends all topics of a subscription",
  async (error) => {
    const { onError } = await subscribe(["a", "b"]);
    await fail(1, missing("b"));
    sent();
    await fail(2, error);
    expect([onError.mock.calls, sent()]).toEqual([[[error]], ["unsub 3"]]);
  },
);

test("a 403 renews the token once, and again after the subscription has caught up (PC7)", async () => {
  const { onError } = await subscribe(["a"], {}, countingTokens());
  for (const id of [1, 2]) {
    await socket().emit({ t: "caught_up", id, next: "0:4" });
    await fail(id, problem(403));
    await socket().emit({ t: "authed" });
    expect(sent()).toEqual(["auth", `sub ${id + 1} a 0:4`]);
  }
  await fail(3, problem(403));
  expect([onError.mock.calls, sent()]).toEqual([[[problem(403)]], []]);
});

test.each([
  [403, ["auth"]],
  [422, []],
])("a subscription that is closed after status %d is not opened again", async (status, frames) => {
  const { subscription } = await subscribe(["a"], {}, countingTokens());
  await fail(1, problem(status));
  subscription.close();
  await socket().emit({ t: "authed" });
  expect(sent()).toEqual(frames);
});

test("the cursor includes a batch inside its handler, and otherwise only once it is processed (PC9)", async () => {
  const { subscription, onRecords, onStart } = await subscribe(["a", "b"]);
  const cursors = () => [subscription.cursor(), subscription.cursor("b"), subscription.cursor("other")];
  const seen = [cursors()];
  onRecords.mockImplementation(() => new Promise(() => void seen.push(cursors())));
  await socket().emit(
    subbed(1, { a: "0:4,1:2", b: "0:0" }),
    recordsFrame(1, [], { next: "0:5" }),
    recordsFrame(1, [5]),
  );
  expect([...seen, cursors()]).toEqual([
    [null, null, null],
    ["0:6,1:2", "0:0", null],
    ["0:5,1:2", "0:0", null],
  ]);
  expect(onStart.mock.calls.flat()).toEqual([
    { topic: "a", cursor: "0:4,1:2", hasEarlier: true },
    { topic: "b", cursor: "0:0", hasEarlier: false },
  ]);
});

test("no handler runs after the subscription is closed", async () => {
  const { subscription, onStart } = await subscribe(["a", "b"]);
  onStart.mockImplementation(() => subscription.close());
  await socket().emit(subbed(1, { a: "0:0", b: "0:0" }));
  expect(onStart).toHaveBeenCalledOnce();
});

test.each<[object, SubscribeOptions, boolean]>([
  [{ caller: "bob" }, { filter: { key: "x" } }, true],
  [{ caller: "ann", key_ids: ["x"] }, { filter: { key: "x" } }, false],
  [{ caller: "ann", key_ids: ["x"] }, {}, true],
  [{ caller: "ann" }, {}, false],
])("the welcome %j resets a subscription with %j: %s (PC8)", async (welcome, options, isReset) => {
  const { onReset } = await subscribe(["a"], options);
  await socket().emit(subbed(1, "0:4"));
  await reconnect(welcome);
  expect([sent(), onReset.mock.calls.length]).toEqual(isReset ? [["sub 2 a latest"], 1] : [["sub 2 a 0:4"], 0]);
});

test.each([
  [["x"], false],
  [["x", "y"], true],
  [undefined, true],
])("if the key x becomes %j, the passed offsets are a gap: %s (PC14)", async (keys, isGap) => {
  const { onGap } = await subscribe();
  await socket().emit(subbed(1, "0:4,1:2", ["x"]), { t: "caught_up", id: 1, next: "0:7,2:3" });
  await reconnect();
  await socket().emit(subbed(2, "0:7", ["x"]));
  await reconnect();
  await socket().emit(subbed(3, "0:7", keys));
  const gap = { topic: "a", reason: "granted" };
  expect(onGap.mock.calls.flat()).toEqual(
    isGap
      ? [
          { ...gap, partition: 0, from: 4, to: 7 },
          { ...gap, partition: 2, from: 0, to: 3 },
        ]
      : [],
  );
});

describe("a write after a subscription (WB8)", () => {
  const writtenTopics = async () => {
    await tick();
    return socket()
      .take()
      .flatMap(({ topic }) => topic ?? []);
  };

  test.each([
    ["latest", ["b"]],
    [-5, ["b"]],
    ["earliest", ["a", "b"]],
    ["2026-01-01", ["a", "b"]],
  ])("from %s is sent at once for %j", async (from, topics) => {
    const { client } = await subscribe(["a"], { from });
    for (const topic of ["a", "b"]) void client.produce(topic, { value: 1 });
    expect(await writtenTopics()).toEqual(topics);
  });

  test.each([
    subbed(1, "0:0"),
    ...[missing("a"), problem(403)].map((reason) => ({ t: "error", id: 1, problem: reason })),
  ])("is released by its start or its end (%#)", async (frame) => {
    const { client } = await subscribe();
    void client.produce("a", { value: 1 });
    await tick();
    await socket().emit(frame);
    expect(await writtenTopics()).toEqual(["a"]);
  });
});

test("a subscription without optional handlers passes through every event without an error", async () => {
  const [reportError, onRecords] = [vi.fn(), vi.fn()];
  vi.stubGlobal("reportError", reportError);
  connectRecords(URL_A).subscribe("a", onRecords);
  await socket().welcome({ caller: "ann" });
  await fail(1, missing("a"));
  await listTopics(2, "a");
  await tick(1_000);
  await socket().emit(subbed(3, "0:1", ["x"]), recordsFrame(3, [1], { log_start: 1 }));
  await socket().emit(subbed(3, "0:2"));
  await fail(3, problem(503, "no-leader", { retriable: true }));
  await reconnect({ caller: "bob" });
  expect([sent().at(-1), onRecords.mock.calls.length, reportError.mock.calls]).toEqual(["sub 5 a latest", 1, []]);
});
