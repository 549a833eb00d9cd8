/** The hooks that subscribe to records. Each reads a store, which shares its subscription with equal ones. */
import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";
import type { Problem, RecordsClient } from "./browser-types.ts";
import { logProblem } from "./problem-error.ts";
import { useStartKey } from "./react-start.ts";
import { withMatchingInitial } from "./snapshot-scope.ts";
import { feedStore, withFeedDefaults } from "./stores/feed-store.ts";
import { LatestStore } from "./stores/latest-store.ts";
import type { Feed, FeedStoreOptions, Latest, LatestStoreOptions, Store } from "./stores/store-types.ts";

export type { Change, Entry, Feed, Latest, ReadResult, SubscriptionState, UpdateResult } from "./stores/store-types.ts";

interface HookOptions {
  /** With false, the hook does not subscribe and stays `loading`. Use it until the key is known. */
  readonly enabled?: boolean;
}

export interface UseLatestOptions<Value = never> extends LatestStoreOptions<Value>, HookOptions {}

export interface UseRecordsOptions<Value = never> extends FeedStoreOptions<Value>, HookOptions {}

/** Returns the most recent records of the topics, whether they are current, and a way to load earlier ones. */
export function useFeed<Value = unknown>(
  cluster: RecordsClient,
  topics: string | readonly string[],
  options: UseRecordsOptions<Value> | UseRecordsOptions = {},
): Feed<Value> {
  const matching = withMatchingInitial("history", topics, withFeedDefaults(options));
  return useStore(cluster, topics, matching, (current) => feedStore<Value>(cluster, topics, current));
}

/** Returns the latest value of each key of a topic. It loads one record per key, and then follows the changes. */
export function useLatest<Value = unknown>(
  cluster: RecordsClient,
  topic: string,
  options: UseLatestOptions<Value> | UseLatestOptions = {},
): Latest<Value> {
  const matching = withMatchingInitial("latest", topic, { ...options, copy: options.copy ?? true });
  const snapshot = useStore(cluster, topic, matching, (current): HookStore<Latest<Value>> => {
    const store = new LatestStore<Value>(cluster, topic, current);
    const getSnapshot = () => {
      if (options.enabled !== false) store.showShared();
      return store.getSnapshot();
    };
    return { subscribe: store.subscribe, getSnapshot, getServerSnapshot: store.getSnapshot };
  });
  const isDisabled = options.enabled === false;
  return useMemo(() => {
    if (!isDisabled) return snapshot;
    // Assignments leave the functions as they are in the snapshot: not enumerable.
    const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(snapshot)) as Latest<Value>;
    return Object.assign(copy, DISABLED_WRITES);
  }, [snapshot, isDisabled]);
}

const rejectWrite = () => Promise.reject(new TypeError("useLatest() cannot write while it has enabled: false"));
const DISABLED_WRITES = { set: rejectWrite, update: rejectWrite, tryUpdate: rejectWrite, delete: rejectWrite };

interface HookStore<Snapshot> extends Store<Snapshot> {
  /** For the server and for hydration, if `getSnapshot` can show more than the server had. */
  readonly getServerSnapshot?: () => Snapshot;
}

function useStore<Options extends UseLatestOptions<unknown>, Snapshot>(
  cluster: RecordsClient,
  topics: string | readonly string[],
  options: Options,
  create: (options: Options) => HookStore<Snapshot>,
): Snapshot {
  const { initial, from, onError, ...others } = options;
  const last = initial?.records.at(-1);
  const page = keyOf([initial?.cursor, initial?.records.length, last?.partition, last?.offset]);
  const handler = useRef(onError);
  useEffect(() => {
    handler.current = onError;
  });
  const report = (error: Problem) => (handler.current ?? logProblem)(error);
  const {
    subscribe,
    getSnapshot,
    getServerSnapshot = getSnapshot,
  } = useMemo(
    () => withLateUnsubscribe(create({ ...options, enabled: undefined, onError: report })),
    [cluster, page, keyOf([topics, others]), useStartKey(from)],
  );
  // The store changes only after an effect has subscribed, so hydration sees what the server saw.
  return useSyncExternalStore(
    options.enabled === false ? subscribeToNothing : subscribe,
    getSnapshot,
    getServerSnapshot,
  );
}

/** The stores that React has just left, each with the function that unsubscribes from it. */
const leaving = new Map<object, () => void>();

function unsubscribeLeaving(): void {
  for (const unsubscribe of leaving.values()) unsubscribe();
  leaving.clear();
}

/** Strict mode unsubscribes and subscribes again at once, which would make the server start every read twice. */
function withLateUnsubscribe<Snapshot>(store: HookStore<Snapshot>): HookStore<Snapshot> {
  return {
    ...store,
    subscribe(listener) {
      // Replaced stores leave first, so that they do not count toward the connection's limit of subscriptions.
      if (!leaving.has(store)) unsubscribeLeaving();
      const unsubscribe = store.subscribe(listener);
      return () => {
        leaving.get(store)?.();
        leaving.set(store, unsubscribe);
        queueMicrotask(unsubscribeLeaving);
      };
    },
  };
}

/** Arguments are compared by value, because components create new objects on every render. */
function keyOf(value: unknown): string {
  return JSON.stringify(value, (_name, field: unknown) => field ?? null);
}

function subscribeToNothing(): () => void {
  return () => {};
}
