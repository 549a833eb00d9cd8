/** The hooks that subscribe to records. */
import { useEffect, useMemo, useRef, useState } from "react";
import type { ConsumerRecord, Gap, Problem, RecordsClient, Start, SubscribeOptions } from "./browser-types.ts";
import { RecordList } from "./record-list.ts";

export interface UseLatestOptions extends Pick<SubscribeOptions, "from" | "partitions" | "filter" | "onError"> {
  /** With false, the hook does not subscribe and stays `loading`. Use it until the key is known. */
  readonly enabled?: boolean;
}

export interface UseRecordsOptions extends UseLatestOptions {
  /** How many of the most recent records to keep. Default 100. */
  readonly keep?: number;
}

export interface SubscriptionState {
  /** `caught-up`: the records that existed at the start have arrived. `error`: the subscription has ended. */
  readonly status: "loading" | "caught-up" | "error";
  /** The latest range of records that could not be delivered. */
  readonly gap: Gap | null;
  /** Why the subscription ended, or why the last `loadEarlier()` failed. */
  readonly error: Problem | null;
}

export interface Feed<Value> extends SubscriptionState {
  /** Oldest first: by timestamp, and within a partition by offset. */
  readonly records: readonly ConsumerRecord<Value>[];
  /** Whether `loadEarlier()` may find more. */
  readonly hasEarlier: boolean;
  readonly isLoadingEarlier: boolean;
  /** Adds up to `count` earlier records of each topic (default 50), and raises `keep` by as many. Never rejects. */
  readonly loadEarlier: (count?: number) => Promise<void>;
}

export interface Latest<Value> extends SubscriptionState {
  /** By key. A tombstone removes its key, and records without a key are ignored. */
  readonly values: ReadonlyMap<string, Value>;
}

/** What a hook keeps of the records. */
interface Model<Value, View> {
  start?(start: Start): void;
  add(records: readonly ConsumerRecord<Value>[]): void;
  /** Without it, such a gap restarts the subscription. */
  discard?(gap: Gap): void;
  view(): View;
}

type Update = (change?: Partial<SubscriptionState>) => void;

const TOMBSTONES_MAX = 10_000;
const LOADING: SubscriptionState = { status: "loading", gap: null, error: null };

/** Returns the most recent records of the topics, oldest first, and updates as new ones arrive. */
export function useRecords<Value = unknown>(
  cluster: RecordsClient,
  topics: string | readonly string[],
  options: UseRecordsOptions = {},
): readonly ConsumerRecord<Value>[] {
  return useFeed<Value>(cluster, topics, options).records;
}

/** Like `useRecords`, with the state of the subscription and a way to load earlier records. */
export function useFeed<Value = unknown>(
  cluster: RecordsClient,
  topics: string | readonly string[],
  options: UseRecordsOptions = {},
): Feed<Value> {
  return useSubscription(cluster, topics, options, (update) => {
    const { keep = 100, filter, partitions } = options;
    const list = new RecordList<Value>(keep);
    const loadEarlier = async (count?: number) => {
      if (list.isLoadingEarlier || !list.hasEarlier) return;
      const cursors = list.beginLoading();
      // As a click handler, it gets an event.
      const limit = typeof count === "number" ? count : undefined;
      update({ error: null });
      try {
        for (const [topic, before] of cursors)
          list.addEarlier(topic, await cluster.history<Value>(topic, { filter, partitions, before, limit }));
      } catch (error) {
        update({ error: (error as { readonly problem: Problem }).problem });
      }
      list.endLoading();
      update();
    };
    return {
      start: (start) => list.start(start),
      add: (records: readonly ConsumerRecord<Value>[]) => list.add(records),
      discard: (gap) => list.discard(gap),
      view: () => {
        const { records, hasEarlier, isLoadingEarlier } = list;
        return { records, hasEarlier, isLoadingEarlier, loadEarlier };
      },
    };
  });
}

/** Returns the latest value of each key of a topic. It reads the whole topic, or with `filter.key` one record. */
export function useLatest<Value = unknown>(
  cluster: RecordsClient,
  topic: string,
  options: UseLatestOptions = {},
): Latest<Value> {
  const from = options.from ?? (options.filter?.key === undefined ? "earliest" : -1);
  return useSubscription(cluster, topic, { ...options, from }, () => {
    const latest = new Map<string, ConsumerRecord<Value>>();
    const tombstones = new Map<string, ConsumerRecord<Value>>();
    const add = (records: readonly ConsumerRecord<Value>[]) => {
      for (const record of records) {
        const { key, partition, timestampMs, text } = record;
        if (key === null) continue;
        const known = latest.get(key) ?? tombstones.get(key);
        // A key moves when partitions are added, and only timestamps order records across partitions.
        if (known && known.partition !== partition && known.timestampMs > timestampMs) continue;
        (text === null ? latest : tombstones).delete(key);
        (text === null ? tombstones : latest).set(key, record);
        if (tombstones.size > TOMBSTONES_MAX) tombstones.delete(tombstones.keys().next().value!);
      }
    };
    return { add, view: () => ({ values: new Map(Array.from(latest, ([key, { value }]) => [key, value])) }) };
  });
}

function useSubscription<Value, View>(
  cluster: RecordsClient,
  topics: string | readonly string[],
  options: UseLatestOptions,
  newModel: (update: Update) => Model<Value, View>,
): View & SubscriptionState {
  // Compared by value, because components create new argument objects on every render.
  const request = JSON.stringify([topics, { ...options, onError: 0 }], (_name, value: unknown) => value ?? null);
  const empty = useMemo(() => ({ ...newModel(() => {}).view(), ...LOADING }), [cluster, request]);
  const [shown, setShown] = useState({ empty, read: () => empty });
  const onError = useRef(options.onError);
  useEffect(() => {
    onError.current = options.onError;
  });
  useEffect(() => {
    if (options.enabled === false) return undefined;
    let model: Model<Value, View> | undefined;
    let state = LOADING;
    let loading = new Set<string>();
    const update: Update = (change) => {
      const [current, now] = [model!, (state = { ...state, ...change })];
      // React renders once for many batches, and only then is the view built.
      setShown({ empty, read: () => ({ ...current.view(), ...now }) });
    };
    const reset = () => {
      const created: Model<Value, View> = newModel((change) => model === created && update(change));
      [model, state, loading] = [created, LOADING, new Set([topics].flat())];
    };
    const subscribe = () =>
      cluster.subscribe<Value>(
        topics,
        (records) => {
          model!.add(records);
          update();
        },
        {
          ...options,
          onStart: (start) => model!.start?.(start),
          onCaughtUp: (topic) => void (loading.delete(topic) && loading.size === 0 && update({ status: "caught-up" })),
          onReset() {
            reset();
            update();
          },
          onGap(gap) {
            const isVoid = gap.reason === "truncated" || gap.reason === "topic_recreated";
            if (isVoid && model!.discard) model!.discard(gap);
            else if (isVoid) {
              subscription.close();
              reset();
              subscription = subscribe();
            }
            update({ gap });
          },
          onError(error) {
            update({ status: "error", error });
            if (error.status === 403) retryAfterReconnect();
            if (onError.current) onError.current(error);
            else console.error(`Vitrine: ${error.detail}`);
          },
        },
      );
    let stopWaiting = () => {};
    // `renewToken()` and a token with another scope both reconnect, and the new token may permit the subscription.
    const retryAfterReconnect = () => {
      let hasDisconnected = false;
      stopWaiting = cluster.onStatus(({ state: connection }) => {
        hasDisconnected ||= connection !== "live";
        if (!hasDisconnected || connection !== "live") return;
        stopWaiting();
        reset();
        update();
        subscription = subscribe();
      });
    };
    reset();
    let subscription = subscribe();
    return () => {
      stopWaiting();
      subscription.close();
      model = undefined;
    };
  }, [empty]);
  // After the arguments have changed, the records of the earlier ones are never shown.
  return useMemo(() => (shown.empty === empty ? shown.read() : empty), [shown, empty]);
}
