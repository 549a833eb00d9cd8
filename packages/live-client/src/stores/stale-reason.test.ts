import { expect, test } from "vitest";
import { problem, reconnect, scriptNetwork, socket, tick, URL_A } from "../../test/scripted-network.ts";
import { connect, feedStore } from "../browser.ts";

scriptNetwork();

const caughtUp = (id: number) => [
  { t: "subbed", id, start: "0:0" },
  { t: "caught_up", id, topic: "a", next: "0:0" },
];

/** A store, and the reasons of all snapshots that its listener has got. */
function observed() {
  const client = connect(URL_A);
  const store = feedStore(client, "a", { onError() {} });
  const reasons: unknown[] = [];
  const listen = () =>
    store.subscribe(({ isCurrent, staleReason }) => {
      if (isCurrent !== (staleReason === null)) reasons.push("isCurrent disagrees");
      if (reasons.at(-1) !== staleReason) reasons.push(staleReason);
    });
  const after = async (...frames: object[]) => {
    await socket().emit(...frames);
    await tick(20);
    return store.getSnapshot().staleReason;
  };
  return { client, store, reasons, listen, after };
}

test("CS13 a store states why it is not current, from before its first listener until after its last", async () => {
  const { store, reasons, listen, after } = observed();
  expect(store.getSnapshot()).toMatchObject({ isCurrent: false, staleReason: "loading" });
  const leave = listen();
  await socket().welcome();
  expect(await after(...caughtUp(1))).toBe(null);
  expect(await after({ t: "availability", id: 1, topic: "a", unavailable: [0] })).toBe("unavailable");
  expect(await after({ t: "availability", id: 1, topic: "a", unavailable: [] })).toBe(null);
  await reconnect();
  expect(await after()).toBe("loading");
  expect(await after(...caughtUp(2))).toBe(null);
  leave();
  expect(store.getSnapshot()).toMatchObject({ isCurrent: false, staleReason: "inactive" });
  listen();
  expect(await after({ t: "error", id: 3, problem: problem(500) })).toBe("error");
  expect(reasons).toEqual(["loading", null, "unavailable", null, "disconnected", "loading", null, "loading", "error"]);
});

test("CS13 the store of a closed client is inactive", async () => {
  const { client, store, listen, after } = observed();
  listen();
  await socket().welcome();
  await after(...caughtUp(1));
  client.close();
  expect(store.getSnapshot()).toMatchObject({ isCurrent: false, staleReason: "inactive" });
});
