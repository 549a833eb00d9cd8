import { expect, test, vi } from "vitest";
import { scriptNetwork, tick, URL_A } from "../test/scripted-network.ts";
import { type Cluster, connect, feedStore, latestStore } from "./browser.ts";
import { openQueue, worker } from "./queues.ts";

scriptNetwork();

const ignore = () => {};
const url = URL_A;

test.each<[string, (client: Cluster, options: object) => unknown]>([
  ["connect", (_client, options) => connect(url, { faults: false, ...options })],
  ["subscribe", (client, options) => client.subscribe("a", ignore, { onCurrent: ignore, ...options })],
  ["history", (client, options) => client.history("a", { limit: 1, ...options })],
  ["latest", (client, options) => client.latest("a", { valueFormat: "schema", ...options })],
  ["produce", (client, options) => client.produce(...(["a", { value: 1 }, options] as unknown as ["a", []]))],
  ["joinGroup", (client, options) => client.joinGroup("g", "a", ignore, { member: "m", ...options })],
  ["watchTable", (client, options) => client.watchTable("t", ignore, { onError: ignore, ...options })],
  ["feedStore", (client, options) => feedStore(client, "a", { keep: 1, ...options }).subscribe(ignore)],
  ["latestStore", (client, options) => latestStore(client, "a", { copy: true, ...options }).subscribe(ignore)],
  ["worker", (_client, options) => worker("q", ignore, { url, ...options })],
  ["stop", (_client, options) => worker("q", ignore, { url }).stop(options)],
  ["openQueue", (_client, options) => openQueue("q", { url, ...options })],
  ["receive", (_client, options) => openQueue("q", { url }).receive({ max: 1, ...options })],
])("%s() warns once about an unknown option (PC17)", async (name, call) => {
  const warn = vi.spyOn(console, "warn").mockImplementation(ignore);
  for (const toString of [1, 2]) call(connect(url), { toString, unset: undefined });
  await tick();
  expect(warn.mock.calls).toEqual([[expect.stringContaining(`${name}() ignores the unknown option toString;`)]]);
});
