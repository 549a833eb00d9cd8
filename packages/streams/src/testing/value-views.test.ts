/** The driver shows a timestamped store as a plain one. A real plain store is the model. */
import { expect, test } from "vitest";
import { serdes, Stores, Topology, TopologyTestDriver } from "../index.ts";

const SERDES = { key: serdes.string(), value: serdes.json<number>() };
const WINDOWS = { ...SERDES, windowSizeMs: 10, retentionMs: 1_000 };
const KEYS = ["b", "ab", "d", "a", "c"];

function start() {
  const topology = new Topology().addSource("in", "in").addProcessor("user", () => ({ process() {} }), "in");
  for (const store of [
    Stores.keyValueStore("plain", SERDES),
    Stores.timestampedKeyValueStore("stamped", SERDES),
    Stores.windowStore("plain-windows", WINDOWS),
    Stores.timestampedWindowStore("stamped-windows", WINDOWS),
  ])
    topology.addStateStore(store, "user");
  return new TopologyTestDriver(topology);
}

test("every method of a key-value store has the same result", () => {
  const driver = start();
  const [plain, stamped] = ["plain", "stamped"].map((name) => {
    const store = driver.getKeyValueStore<string, number>(name);
    for (const [value, key] of KEYS.entries()) store.put(key, value);
    store.put("d", null);
    const results = [store.putIfAbsent("b", 7), store.putIfAbsent("e", 8), store.delete("c"), store.get("b")];
    const scans = [store.range("ab", "d"), store.reverseRange("ab", "d"), store.all(), store.reverseAll()];
    return [results, store.approximateNumEntries(), [...scans, store.prefixScan("a")].map((scan) => [...scan])];
  });
  expect(stamped).toEqual(plain);
  expect(plain![0]).toEqual([0, null, 4, 0]);
});

test("every method of a window store has the same result", () => {
  const driver = start();
  const [plain, stamped] = ["plain-windows", "stamped-windows"].map((name) => {
    const store = driver.getWindowStore<string, number>(name);
    for (let at = 0; at < 25; at++) store.put(KEYS[at % KEYS.length]!, at, 10 * at);
    store.put("b", null, 100);
    const ofKey = [store.fetch("b", 50, 150), store.backwardFetch("b", 50, 150)];
    const scans = [...ofKey, store.fetchRange("ab", "c", 50, 150), store.fetchAll(50, 150), store.all()];
    return [store.get("ab", 60), scans.map((scan) => [...scan])];
  });
  expect(stamped).toEqual(plain);
  expect(plain![0]).toBe(6);
});
