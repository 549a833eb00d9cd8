import { CLOSE_UNAUTHENTICATED } from "@vitrine/api";
import { describe, expect, test, vi } from "vitest";
import {
  countingTokens,
  problem,
  reconnect,
  recordsFrame,
  request,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../../test/scripted-network.ts";
import { connectRecords, feedStore, latestStore, type Token } from "../browser.ts";

scriptNetwork();

const ann = (keys: string[] = []) => ({ caller: "ann", subject_key_ids: keys });
const subbed = (id: number, keys?: string[]) => ({ t: "subbed", id, start: "0:4,1:9", key_ids: { a: keys } });
const lastStart = () => socket().take().at(-1)!["from"];

async function openFeed(keys?: string[], token: Token = "fixed") {
  const client = connectRecords(URL_A, { token });
  const store = feedStore(client, "a", { onError() {} });
  const leave = store.subscribe(() => {});
  await tick();
  await socket().welcome(ann(keys));
  await socket().emit(subbed(1, keys), recordsFrame(1, [5, 6]));
  return { client, store, leave, values: () => store.getSnapshot().records.map(({ value }) => value) };
}

describe.each([[["x", "y"]], [undefined]])("when a subject's keys %j become x (CS12)", (keys) => {
  test("a feed reads its range again", async () => {
    const { values } = await openFeed(keys);
    await reconnect(ann(["x"]));
    await socket().emit(subbed(2, ["x"]));
    expect([values(), lastStart()]).toEqual([[], "0:5,1:9"]);
    await socket().emit(subbed(3, ["x"]), recordsFrame(3, [6]));
    expect(values()).toEqual([6]);
  });

  test("a feed without listeners is emptied too", async () => {
    const { store, leave, values } = await openFeed(keys);
    leave();
    await reconnect(ann(["x"]));
    expect(values()).toEqual([]);
    store.subscribe(() => {});
    expect(lastStart()).toBe("0:5,1:9");
  });

  test("a feed of an unaffected topic keeps its records", async () => {
    const { leave, values } = await openFeed(keys);
    await reconnect(ann(["x"]));
    await socket().emit(subbed(2, keys));
    leave();
    expect(values()).toEqual([5, 6]);
  });

  test("a latest store drops what it loaded with the earlier token", async () => {
    const store = latestStore(connectRecords(URL_A), "a");
    const stateOf = (...names: string[]) => ({
      records: names.map((key, offset) => ({ partition: 0, offset, timestamp: 1, key, value: 1, headers: [] })),
      end: "0:4",
    });
    store.subscribe(() => {});
    await socket().welcome(ann(["x"]));
    await request().respond({ ...stateOf("x", "y"), key_ids: keys });
    await socket().emit(subbed(1, ["x"]));
    expect(store.getSnapshot().values.size).toBe(0);
    await tick(250);
    await request().respond({ ...stateOf("x"), key_ids: ["x"] });
    await socket().emit(subbed(2, ["x"]));
    expect([...store.getSnapshot().values.keys()]).toEqual(["x"]);
  });
});

test.each([
  [403, []],
  [500, [5, 6]],
])("a store that ends with %i has the records %j (CS12)", async (status, expected) => {
  const { store, values } = await openFeed();
  await socket().emit({ t: "error", id: 1, problem: problem(status) });
  expect([values(), store.getSnapshot().status]).toEqual([expected, "error"]);
});

describe.each([true, false])("with a listener: %s", (isListening) => {
  test("a store is emptied when its fixed credentials are rejected (CS12)", async () => {
    const { leave, values } = await openFeed();
    if (!isListening) leave();
    await socket().drop(CLOSE_UNAUTHENTICATED);
    expect(values()).toEqual([]);
  });

  test("a store is empty while its expired token cannot be replaced, and then misses nothing (CS12)", async () => {
    const token = countingTokens();
    const { store, leave, values } = await openFeed(["x"], token);
    if (!isListening) leave();
    token.mockRejectedValue(new Error("signed out"));
    await socket().drop(CLOSE_UNAUTHENTICATED);
    expect(values()).toEqual([5, 6]);
    await tick(750);
    expect(values()).toEqual([]);
    token.mockResolvedValue("again");
    store.subscribe(() => {});
    await tick(1_000);
    await socket().welcome(ann(["x"]));
    expect(lastStart()).toBe("0:5,1:9");
  });
});

test("a sign-out in another tab empties a store at once (PC8)", async () => {
  vi.stubGlobal("location", new URL(URL_A));
  const [token, asked] = [countingTokens(), Promise.withResolvers<void>()];
  const { client, values } = await openFeed(["x"], token);
  token.mockImplementation(() => (asked.resolve(), ""));
  const otherTab = connectRecords(URL_A, { token: () => "" });
  await expect(otherTab.renewToken()).rejects.toThrow("no valid token");
  await asked.promise;
  await tick();
  expect(values()).toEqual([]);
  for (const one of [client, otherTab]) one.close();
});

test("a signed-out store has the reason as its error (CS11)", async () => {
  const token = countingTokens();
  const { client, store } = await openFeed(["x"], token);
  const latest = latestStore(client, "a");
  latest.subscribe(() => {});
  token.mockRejectedValue(new Error("no session"));
  await expect(client.renewToken()).rejects.toThrow("no session");
  await tick(1_000);
  for (const one of [store, latest]) expect(one.getSnapshot().error?.detail).toMatch(/no session; sign in/);
});
