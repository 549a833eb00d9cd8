/**
 * The lifecycle that both stores share (CS1 to CS4). The records and the cursors after them always change together, so
 * the subscription can be closed and opened at any time.
 */
import { parseCursor } from "@vitrine/api";
import type {
  ConnectionStatus,
  ConsumerRecord,
  From,
  Gap,
  Problem,
  RecordsClient,
  Start,
  SubscribeOptions,
} from "../browser-types.ts";
import { activityOf, type ClientActivity, hasGainedKeys, ON_KEYS, type OnKeys } from "../client-activity.ts";
import { notifyAll } from "../notify-listeners.ts";
import { logProblem } from "../problem-error.ts";
import type { LatestStoreOptions, Store, SubscriptionState } from "./store-types.ts";

const LOADING: SubscriptionState = { status: "loading", gap: null, error: null };
/** React renders at once for each notification, so changes that follow one within this period share the next. */
const NOTIFY_INTERVAL_MS = 10;

export abstract class RecordStore<Value, View> {
  readonly client: RecordsClient;
  /** By topic: the position after the records in the store. */
  readonly cursors = new Map<string, string>();
  connection: ConnectionStatus["state"] = "connecting";
  readonly #topics: readonly string[];
  readonly #options: LatestStoreOptions<Value>;
  readonly #listeners = new Set<() => void>();
  readonly #keyIds = new Map<string, readonly string[] | undefined>();
  #state = LOADING;
  #snapshot: (View & SubscriptionState) | undefined;
  /** Those that the store has acted on. */
  #changes: ClientActivity["changes"];
  /** Ends the subscription or load in progress. */
  #run = new AbortController();
  #notification: "none" | "sent" | "due" = "none";
  #stopWatching = () => {};

  constructor(client: RecordsClient, topics: readonly string[], options: LatestStoreOptions<Value>) {
    this.client = client;
    this.#topics = topics;
    this.#options = options;
    this.#changes = activityOf(client).changes;
    const { initial } = options;
    if (!initial) return;
    if (typeof initial.cursor !== "string" || !Array.isArray(initial.records))
      throw new TypeError(
        "initial has no records or no cursor; pass the whole, awaited result of history() or latest()",
      );
    if (topics.length !== 1) throw new TypeError(`initial is of one topic, but got [${topics.join()}]; pass only that`);
    this.cursors.set(topics[0]!, initial.cursor);
  }

  abstract view(): View;
  abstract clear(): void;
  /** Continues at the cursors, or starts if there are none. */
  abstract open(): void;
  abstract onRecords(records: readonly ConsumerRecord<Value>[]): void;
  /** `isVoid`: the records from the gap's end on no longer exist. */
  abstract onGap(gap: Gap, isVoid: boolean): void;
  onStart?(start: Start): void;
  /** Returns false if the records may be outdated although the subscription has reached the end. */
  confirm?(): boolean;
  /** The connection was lost, or the last listener has left. */
  onInterrupted?(): void;

  readonly store: Store<View & SubscriptionState> = {
    subscribe: (listener) => {
      const notify = () => listener(this.store.getSnapshot());
      if (this.#listeners.size === 0) this.#resume();
      this.#listeners.add(notify);
      notifyAll([notify], (call) => call());
      return () => {
        if (this.#listeners.delete(notify) && this.#listeners.size === 0) this.#suspend();
      };
    },
    getSnapshot: () => {
      if (this.#listeners.size === 0) this.dropIfOtherUser();
      return (this.#snapshot ??= { ...this.view(), ...this.#state });
    },
  };

  /** Listeners are called later, so that they cannot end the subscription in the middle of a change. */
  update(change?: Partial<SubscriptionState>): void {
    this.#state = { ...this.#state, ...change };
    this.#snapshot = undefined;
    if (this.#notification === "none") queueMicrotask(() => this.#notify());
    this.#notification = "due";
  }

  /** Ends the subscription or load in progress, and returns the signal of the next. */
  nextRun(): AbortSignal {
    this.#run.abort();
    return (this.#run = new AbortController()).signal;
  }

  /** Subscribes at the cursors, and at `from` for topics without one. */
  follow(from: SubscribeOptions["from"]): void {
    const signal = this.nextRun();
    const resumed = new Set(this.cursors.keys());
    // The subscription reports only the offsets that it has passed itself, and not those before its start (PC14).
    const onKeys: OnKeys = (topic, keyIds) => {
      const hasGained = hasGainedKeys(this.#keyIds.get(topic), keyIds);
      this.#keyIds.set(topic, keyIds);
      if (hasGained && resumed.has(topic)) this.#reportPassed(topic, "granted");
    };
    const options = { ...this.#options, [ON_KEYS]: onKeys };
    const loading = new Set(this.#topics);
    const start = this.cursors.size === 0 ? from : this.#resumedFrom(from);
    const subscription = this.client.subscribe<Value>(
      this.#topics,
      (records, { cursor }) => {
        this.cursors.set(records[0]!.topic, cursor!);
        this.onRecords(records);
        this.update();
      },
      {
        ...options,
        from: start ?? "latest",
        onStart: (started) => {
          if (!this.cursors.has(started.topic)) this.cursors.set(started.topic, started.cursor);
          this.onStart?.(started);
        },
        onCaughtUp: (topic) => {
          const cursor = subscription.cursor(topic);
          // The topic does not exist, and a new subscription cannot know that it once did.
          if (cursor === null) this.#reportPassed(topic, "topic_recreated");
          if (signal.aborted) return;
          this.cursors.set(topic, cursor ?? "earliest");
          if (this.confirm?.() === false) return;
          if (loading.delete(topic) && loading.size === 0) this.update({ status: "caught-up" });
        },
        onReset: () => this.#restart(),
        onGap: (gap) => this.#report(gap),
        onError: (error) => this.#fail(error),
      },
    );
    signal.addEventListener("abort", () => subscription.close());
  }

  reset(): void {
    this.#changes = activityOf(this.client).changes;
    this.cursors.clear();
    this.#keyIds.clear();
    this.clear();
    this.update(LOADING);
  }

  /** Applies PC8 to a store without a subscription. Returns whether it was reset. */
  dropIfOtherUser(): boolean {
    const { user, lostKeys } = activityOf(this.client).changes;
    const hasLostKeys = lostKeys !== this.#changes.lostKeys && this.#options.filter?.key === undefined;
    const isOther = user !== this.#changes.user || hasLostKeys;
    if (isOther) this.reset();
    return isOther;
  }

  #resume(): void {
    this.dropIfOtherUser();
    if (this.#state.status === "error") this.update({ status: "loading", error: null });
    try {
      this.open();
      this.#stopWatching = this.client.onStatus(({ state }) => this.#onConnection(state));
    } catch (error) {
      // On a server, a client with a relative URL throws.
      this.#run.abort();
      throw error;
    }
  }

  #suspend(): void {
    this.#stopWatching();
    this.#run.abort();
    this.onInterrupted?.();
  }

  #restart(): void {
    this.reset();
    this.open();
  }

  #onConnection(state: ConnectionStatus["state"]): void {
    const wasLive = this.connection === "live";
    const { status, error } = this.#state;
    this.connection = state;
    if (state === "closed") this.#run.abort();
    else if (this.dropIfOtherUser()) this.open();
    else if (wasLive && state !== "live") this.onInterrupted?.();
    // `renewToken()` and a token with another scope both reconnect, and the new token may permit the subscription.
    else if (!wasLive && state === "live" && status === "error" && error?.status === 403) this.#restart();
  }

  #resumedFrom(from: SubscribeOptions["from"]): Record<string, From> {
    const isByTopic = typeof from === "object" && from !== null && !(from instanceof Date);
    const starts = isByTopic ? Object.entries(from) : this.#topics.map((topic) => [topic, from ?? "latest"] as const);
    return Object.fromEntries([...starts, ...this.cursors]);
  }

  /** Reports a gap over all offsets before the topic's cursor. */
  #reportPassed(topic: string, reason: "granted" | "topic_recreated"): void {
    const { signal } = this.#run;
    for (const [partition, { offset }] of parseCursor(this.cursors.get(topic) ?? "") ?? []) {
      const [from, to] = reason === "granted" ? [0, offset] : [offset, 0];
      if (offset > 0 && !signal.aborted) this.#report({ topic, partition, from, to, reason });
    }
  }

  #report(gap: Gap): void {
    this.onGap(gap, gap.reason === "truncated" || gap.reason === "topic_recreated");
    this.update({ gap });
  }

  #fail(error: Problem): void {
    this.update({ status: "error", error });
    (this.#options.onError ?? logProblem)(error);
  }

  #notify(): void {
    this.#notification = this.#notification === "due" ? "sent" : "none";
    if (this.#notification === "none") return;
    notifyAll(this.#listeners, (notify) => notify());
    setTimeout(() => this.#notify(), NOTIFY_INTERVAL_MS);
  }
}
