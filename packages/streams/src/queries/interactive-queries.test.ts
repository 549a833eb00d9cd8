/** Two real instances, each with some partitions. Every query must equal a filter over the list of input records. */
import { expect, test } from "vitest";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { KEYS, startCluster, sumOf, sumsByKey, until, type Written } from "../../test/in-process-application.ts";
import { QueryableStoreTypes, serdes, SessionWindows, StreamsBuilder, TimeWindows } from "../index.ts";
import { parseEndpoint } from "./query-protocol.ts";

skipWaits();

const NUMBERS = { key: serdes.string(), value: serdes.json<number>() };
const [WINDOW_MS, GAP_MS, HOUR_MS] = [1_000, 700, 3_600_000];
const TIMEOUT = { timeoutMs: 600_000 };
const add = (a: number, b: number) => a + b;

function topology() {
  const builder = new StreamsBuilder();
  const orders = builder.stream("orders", NUMBERS);
  const grouped = orders.groupByKey();
  grouped.reduce(add, { store: "totals" });
  grouped.windowedBy(TimeWindows.ofSizeAndGrace(WINDOW_MS, HOUR_MS)).reduce(add, { store: "windows" });
  grouped.windowedBy(SessionWindows.ofInactivityGapAndGrace(GAP_MS, HOUR_MS)).reduce(add, { store: "sessions" });
  orders.toTable({ store: "versions", historyRetentionMs: HOUR_MS });
  builder.globalTable("prices", { ...NUMBERS, store: "prices" });
  return builder.build();
}

type Entry = [{ key: string; window: { startMs: number; endMs: number } }, number];

const sorted = (entries: readonly Entry[]) =>
  entries.toSorted(([a], [b]) => a.key.localeCompare(b.key) || a.window.startMs - b.window.startMs);

function windowsOf(orders: readonly Written[]): Entry[] {
  const startOf = ({ timestampMs }: Written) => timestampMs - (timestampMs % WINDOW_MS);
  const groups = Map.groupBy(orders, (order) => `${order.key} ${startOf(order)}`);
  return sorted(
    Array.from(groups.values(), (own): Entry => {
      const startMs = startOf(own[0]!);
      return [{ key: own[0]!.key, window: { startMs, endMs: startMs + WINDOW_MS } }, sumOf(own)];
    }),
  );
}

function sessionsOf(orders: readonly Written[]): Entry[] {
  const sessions: Entry[] = [];
  for (const { key, value, timestampMs } of orders) {
    const open = sessions.find(([own]) => own.key === key && timestampMs - own.window.endMs <= GAP_MS);
    if (open === undefined) sessions.push([{ key, window: { startMs: timestampMs, endMs: timestampMs } }, value]);
    else [open[0].window.endMs, open[1]] = [timestampMs, open[1] + value];
  }
  return sorted(sessions);
}

test("either instance reads every store of the application, and knows who has each key", async () => {
  const cluster = await startCluster({ orders: 3, prices: 2 });
  const { draws } = cluster;
  const [orders, prices] = [await cluster.write("orders", 50), await cluster.write("prices", 6)];
  const settings = { applicationServer: "127.0.0.1:0", numStandbyReplicas: 1 };
  const instances = ["first", "second"].map((name) => cluster.instance(name, topology(), settings));
  await Promise.all(instances.map((streams) => streams.start()));
  const totals = [...sumsByKey(orders)].toSorted(([a], [b]) => a.localeCompare(b));
  const [windows, sessions] = [windowsOf(orders), sessionsOf(orders)];
  await until(async () => {
    const counts = instances.map((streams) => streams.metrics().taskCounts);
    expect(counts.map(({ active, standby }) => `${active}+${standby}`).toSorted()).toEqual(["1+2", "2+1"]);
    const store = instances[0]!.store("totals", QueryableStoreTypes.keyValueStore(), TIMEOUT);
    expect(await Array.fromAsync(store.all())).toEqual(totals);
  });

  for (const [turn, key] of KEYS.entries()) {
    const streams = instances[turn % 2]!;
    const own = orders.filter((order) => order.key === key);
    const [from, to] = draws.shuffle(KEYS).slice(0, 2).toSorted() as [string, string];
    const hasKeyInRange = (other: string) => from <= other && other <= to;
    const [fromMs, toMs] = [draws.pick(orders.slice(0, 25)).timestampMs, draws.pick(orders.slice(30)).timestampMs];

    const plain = streams.store("totals", QueryableStoreTypes.keyValueStore(), TIMEOUT);
    const stamped = streams.store("totals", QueryableStoreTypes.timestampedKeyValueStore(), TIMEOUT);
    expect([await plain.get(key), await plain.get(`${key}?`)]).toEqual([sumOf(own), null]);
    expect(await stamped.get(key)).toEqual({ value: sumOf(own), timestampMs: own.at(-1)!.timestampMs });
    expect(await plain.approximateNumEntries()).toBe(KEYS.length);
    const inRange = totals.filter(([other]) => hasKeyInRange(other));
    expect(await Array.fromAsync(plain.range(from, to))).toEqual(inRange);
    expect(await Array.fromAsync(plain.reverseRange(from, to))).toEqual(inRange.toReversed());
    expect(await Array.fromAsync(plain.reverseAll())).toEqual(totals.toReversed());
    expect(await Array.fromAsync(plain.prefixScan(key))).toEqual(totals.filter(([other]) => other.startsWith(key)));
    const { partition } = own[0]!;
    const single = streams.store("totals", QueryableStoreTypes.keyValueStore(), { ...TIMEOUT, partition });
    expect(new Map(await Array.fromAsync(single.all()))).toEqual(
      sumsByKey(orders.filter((order) => order.partition === partition)),
    );

    const windowed = streams.store("windows", QueryableStoreTypes.windowStore<string, number>(), TIMEOUT);
    const inTime = windows.filter(([{ window }]) => fromMs <= window.startMs && window.startMs <= toMs);
    const ofKey = inTime.filter(([one]) => one.key === key).map(([{ window }, sum]) => [window.startMs, sum]);
    expect(await Array.fromAsync(windowed.fetch(key, fromMs, toMs))).toEqual(ofKey);
    expect(await Array.fromAsync(windowed.backwardFetch(key, fromMs, toMs))).toEqual(ofKey.toReversed());
    expect(sorted(await Array.fromAsync(windowed.fetchAll(fromMs, toMs)))).toEqual(inTime);
    expect(sorted(await Array.fromAsync(windowed.fetchRange(from, to, fromMs, toMs)))).toEqual(
      inTime.filter(([one]) => hasKeyInRange(one.key)),
    );
    const [someWindow, windowSum] = draws.pick(windows);
    expect(await windowed.get(someWindow.key, someWindow.window.startMs)).toBe(windowSum);

    const sessioned = streams.store("sessions", QueryableStoreTypes.sessionStore<string, number>(), TIMEOUT);
    const ownSessions = sessions.filter(([one]) => one.key === key);
    expect(await Array.fromAsync(sessioned.fetch(key))).toEqual(ownSessions);
    expect(await Array.fromAsync(sessioned.findSessions(key, fromMs, toMs))).toEqual(
      ownSessions.filter(([{ window }]) => window.endMs >= fromMs && window.startMs <= toMs),
    );
    expect(sorted(await Array.fromAsync(sessioned.fetchRange(from, to)))).toEqual(
      sessions.filter(([one]) => hasKeyInRange(one.key)),
    );
    for (const [{ window }, sum] of ownSessions)
      expect(await sessioned.fetchSession(key, window.startMs, window.endMs)).toBe(sum);

    const at = draws.between(0, own.length - 1);
    const { value, timestampMs } = own[at]!;
    const versions = streams.store("versions", QueryableStoreTypes.versionedKeyValueStore(), TIMEOUT);
    const validToMs = own[at + 1]?.timestampMs ?? null;
    expect(await versions.get(key, timestampMs + 1)).toEqual({ value, timestampMs, validToMs });

    const global = streams.store("prices", QueryableStoreTypes.keyValueStore(), TIMEOUT);
    expect(await global.get(key)).toBe(prices.findLast((price) => price.key === key)!.value);

    const clients = streams.metadataForAllStreamsClients();
    const hostsWith = (state: string) =>
      instances
        .map((one) => one.metrics())
        .filter(({ tasks }) => tasks.some((task) => task.id === `0_${partition}` && task.state === state))
        .map(({ instanceId }) => clients.find(({ processId }) => processId === instanceId)!);
    const [[active], [standby]] = [hostsWith("active"), hostsWith("standby")];
    const expected = { partition, activeHost: active!.hostInfo, standbyHosts: [standby!.hostInfo] };
    expect(streams.queryMetadataForKey("totals", key)).toEqual(expected);
    expect(active!.topicPartitions).toContainEqual({ topic: "orders", partition });
    expect(standby!.standbyTopicPartitions).toEqual(active!.topicPartitions);
    expect(standby!.standbyStateStoreNames.toSorted()).toEqual(["sessions", "totals", "versions", "windows"]);
  }
});

test.each([
  ["streams.example:8080", { host: "streams.example", port: 8080 }],
  ["[fe80::1]:65535", { host: "fe80::1", port: 65_535 }],
  ["streams.example:65536", null],
  ["fe80::1:80", null],
])("the endpoint %s is %j", (endpoint, address) => {
  expect(parseEndpoint(endpoint)).toEqual(address);
});
