/** The hooks of `vitrine/react`. They are tested and type-checked with the console, which has React's renderer. */
import { act, cleanup, renderHook } from "@testing-library/react";
import {
  useFeed,
  useGroups,
  useLatest,
  type UseRecordsOptions,
  useStatus,
  useTable,
  useTopics,
} from "@vitrine/live-client/react";
import { createElement } from "react";
import { renderToString } from "react-dom/server";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

type Cluster = Parameters<typeof useTopics>[0];

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "Date"] });
  vi.stubGlobal("IS_REACT_ACT_ENVIRONMENT", true);
});

afterEach(() => {
  cleanup();
  vi.unstubAllGlobals().useRealTimers();
});

const run = (action: () => unknown) => act(async () => void action());
const tick = (ms: number) => run(() => vi.advanceTimersByTime(ms));

async function mount<Input, Result>(useHook: (input: Input) => Result, first: NoInfer<Input>) {
  const { rerender, unmount, result } = renderHook(useHook, { initialProps: first, reactStrictMode: true });
  await run(() => {});
  return { render: (input: Input) => run(() => rerender(input)), unmount, result: () => result.current };
}

function scriptedCluster() {
  const log: string[] = [];
  const watch = vi.fn().mockReturnValue(() => void log.push("stop"));
  const subscribe = vi.fn().mockImplementation((topics: string[]) => {
    log.push(`open ${topics.join()}`);
    return { cursor: () => "0:1", close: () => log.push(`close ${topics.join()}`) };
  });
  const cluster = { subscribe, onStatus: () => () => {}, watchTable: watch } as unknown as Cluster;
  const deliver = (records: object[]) =>
    run(() => {
      const [, onRecords, { onStart }] = subscribe.mock.lastCall!;
      onStart({ topic: "a", cursor: "0:0" });
      onRecords(records, { cursor: "0:1" });
    });
  return { cluster, log, watch, subscribe, deliver };
}

test("a hook subscribes once while it is enabled, and again only if its arguments change by value (CS9)", async () => {
  const { cluster, log, deliver } = scriptedCluster();
  const { render, result, unmount } = await mount(function useTopic(topic: string) {
    return useFeed(cluster, [topic], { enabled: topic !== "", partitions: [0] }).records;
  }, "a");
  await deliver([{ topic: "a", value: 1 }]);
  await render("a");
  expect(result()).toMatchObject([{ value: 1 }]);
  for (const topic of ["b", "", "c"]) await render(topic);
  await run(unmount);
  expect([result(), log]).toEqual([[], ["open a", "close a", "open b", "close b", "open c", "close c"]]);
});

test("an error goes to the latest handler, and only another first page replaces the store", async () => {
  const { cluster, subscribe } = scriptedCluster();
  const page = (...offsets: number[]) => ({
    cursor: "0:9",
    scope: '["history","a",null,null,null]',
    records: offsets.map((offset) => ({ topic: "a", partition: 0, offset }) as never),
  });
  const onError = vi.fn();
  const { render, result } = await mount(
    function usePage(options: UseRecordsOptions) {
      return useFeed(cluster, "a", options).records;
    },
    { initial: page(7) },
  );
  await render({ initial: page(7), onError });
  await run(() => subscribe.mock.lastCall![2].onError({ type: "failed" }));
  expect([onError.mock.calls, subscribe.mock.calls.length]).toEqual([[[{ type: "failed" }]], 1]);
  await render({ initial: page(8) });
  expect(result()).toMatchObject([{ offset: 8 }]);
});

test("the latest values start with initial, and are a plain Map at any size (CS8)", async () => {
  const { cluster } = scriptedCluster();
  const records = Array.from({ length: 10_001 }, (_, key) => ({ key: `${key}` }) as never);
  const { result } = await mount(function useAll() {
    return useLatest(cluster, "a", { initial: { records, cursor: "0:9", scope: '["latest","a",null,null,null]' } });
  }, null);
  expect(structuredClone(result().values).size).toBe(10_001);
});

test("a write shows in the next render, which has the same functions", async () => {
  const cluster = { ...scriptedCluster().cluster, produce: () => new Promise<never>(() => {}) };
  const { result } = await mount(function useAll() {
    return useLatest(cluster, "a", { from: "earliest" });
  }, null);
  const { set, update } = result();
  await run(() => set("k", 1));
  expect([result().values.get("k"), result().set, result().update]).toEqual([1, set, update]);
});

test("200 rows make one load, and a row that mounts later has the values in its first render (SO1, SO2)", async () => {
  const latest = vi.fn(async () => ({ records: [{ key: "k", value: 1 }], cursor: "0:1" }));
  const { cluster: scripted, subscribe } = scriptedCluster();
  const cluster = { ...scripted, latest } as unknown as Cluster;
  const firstValues: unknown[] = [];
  function useRow(enabled: boolean) {
    const { values } = useLatest(cluster, "a", { enabled });
    return firstValues.push(values.get("k"));
  }
  for (let row = 0; row < 200; row++) await mount(useRow, true);
  await run(() => vi.advanceTimersByTimeAsync(20));
  expect([latest.mock.calls.length, subscribe.mock.calls.length]).toEqual([1, 1]);
  for (const enabled of [true, false]) {
    firstValues.length = 0;
    await mount(useRow, enabled);
    expect(firstValues[0]).toBe(enabled ? 1 : undefined);
  }
  // A server renders only what it was given, whatever else its client follows (SO3).
  expect(renderToString(createElement(() => `${useLatest(cluster, "a").values.size} keys`))).toBe("0 keys");
});

type From = NonNullable<UseRecordsOptions["from"]>;

test.each<[string, (isLater: boolean, storedMs: number) => From, number[]]>([
  ["an age in milliseconds", () => Date.now() - 3_600_000, [1, 1]],
  ["an age as a Date", () => new Date(Date.now() - 3_600_000), [1, 1]],
  ["an age beside a fixed time", () => ({ a: Date.now(), b: 1e12 }), [1, 1]],
  ["an age from a slow render", (isLater) => Date.now() - (isLater ? 999 : 0), [1, 1]],
  ["another age", (isLater) => ({ a: Date.now() - (isLater ? 1_000 : 0), b: 1e12 }), [2, 2]],
  ["another count", (isLater) => (isLater ? -2 : -1), [2, 2]],
  ["the time of a click", (_isLater, storedMs) => storedMs, [1, 2]],
])(
  "a start that is %s restarts the hook only if it does not move with the clock (CS9)",
  async (_name, from, counts) => {
    const { cluster, subscribe } = scriptedCluster();
    const startMs = Date.now();
    const useFrom = vi.fn(function useStart(storedMs: number) {
      return useFeed(cluster, "a", { from: from(storedMs > startMs, storedMs) }).records;
    });
    const { render } = await mount(useFrom, startMs);
    await tick(2_000);
    await render(Date.now());
    for (const count of counts) {
      expect(subscribe).toHaveBeenCalledTimes(count);
      await tick(120);
    }
    useFrom.mockClear();
    await tick(120);
    expect(useFrom).not.toHaveBeenCalled();
  },
);

test.each<[string, (cluster: Cluster) => unknown, unknown]>([
  ["watchTopics", useTopics, []],
  ["watchGroups", useGroups, []],
  ["onStatus", useStatus, { state: "connecting", reason: null }],
])("the hook for %s follows its current cluster", async (method, hook, initial) => {
  const { watch } = scriptedCluster();
  const { render, result } = await mount(hook, { [method]: () => () => {} } as unknown as Cluster);
  expect(result()).toEqual(initial);
  await render({ [method]: watch } as unknown as Cluster);
  await run(() => watch.mock.lastCall![0]("changed"));
  expect(result()).toBe("changed");
});

test("another table starts empty and not current", async () => {
  const { cluster, watch, log } = scriptedCluster();
  const { render, result } = await mount(function useNamed(name: string) {
    return useTable(cluster, name);
  }, "a");
  const [, listener, { onState }] = watch.mock.lastCall!;
  await run(() => [listener(["row"], ['"row"']), onState({ isCurrent: true, staleReason: null })]);
  expect(result()).toMatchObject({ rows: ["row"], texts: ['"row"'], isCurrent: true, staleReason: null });
  await render("b");
  expect(result()).toMatchObject({ rows: [], isCurrent: false, staleReason: "loading" });
  expect([watch.mock.lastCall![0], log.length]).toEqual(["b", watch.mock.calls.length - 1]);
});
