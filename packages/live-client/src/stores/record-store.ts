/**
 * The lifecycle that both stores share (CS1 to CS4). The records and the cursors after them always change together, so
 * the subscription can be closed and opened at any time.
 */
import { clientProblem, isProblem, parseCursor } from "@vitrine/api";
import type {
  ConnectionStatus,
  ConsumerRecord,
  From,
  Gap,
  Problem,
  RecordsClient,
  Start,
  SubscribeOptions,
  Subscription,
} from "../browser-types.ts";
import { activityOf, type ClientActivity, hasGainedKeys, OBSERVER, type Observer } from "../client-activity.ts";
import { definedFields } from "../defined-fields.ts";
import { type Freshness, obstacleIn, signalsOf, STARTING } from "../freshness.ts";
import { notifyAll } from "../notify-listeners.ts";
import { isDate } from "../platform.ts";
import { logProblem } from "../problem-error.ts";
import { type StoreSubscription, subscribeShared } from "./shared-subscription.ts";
import type { Initial, LatestStoreOptions, Store, SubscriptionState } from "./store-types.ts";

const LOADING = { status: "loading", gap: null, error: null } as const;
/** React renders at once for each notification, so changes that follow one within this period share the next. */
const NOTIFY_INTERVAL_MS = 10;
const FIRST_PROBE_MS = 5_000;
const PROBE_INTERVAL_MS = 60_000;

export abstract class RecordStore<Value, View extends object> {
  readonly client: RecordsClient;
  /** By topic: the position after the records in the store. */
  readonly cursors = new Map<string, string>();
  /** By topic: the key limits under which the records were read. */
  readonly keyIds = new Map<string, readonly string[] | undefined>();
  readonly topics: readonly string[];
  readonly #options: LatestStoreOptions<Value>;
  readonly #listeners = new Set<() => void>();
  /** `initial`, until its keys have been compared with those of the token. */
  #unverified: Initial<Value> | undefined;
  #retried: Problem | undefined;
  #freshness = STARTING;
  #state: SubscriptionState = { ...signalsOf(STARTING), gap: null, error: null };
  #snapshot: (View & SubscriptionState) | undefined;
  /** Those that the store has acted on. */
  #changes: ClientActivity["changes"];
  /** Ends the subscription or load in progress. */
  #run = new AbortController();
  #notification: "none" | "sent" | "due" = "none";
  #stopWatching = () => {};
  /** While it is open. Its cursor also moves past the records that a filter skips. */
  subscription: StoreSubscription | undefined;

  constructor(client: RecordsClient, topics: readonly string[], options: LatestStoreOptions<Value>) {
    this.client = client;
    this.topics = topics;
    this.#options = options;
    this.#changes = activityOf(client).changes;
    if (options.initial) this.setInitial(options.initial);
  }

  /** The next subscription starts at its cursor, and checks that it was read with the same keys. */
  setInitial(initial: Initial<Value>): void {
    if (parseCursor(initial.cursor)) this.#unverified = initial;
    this.cursors.set(this.topics[0]!, initial.cursor);
  }

  /** The options that decide which records it gets. */
  get selection(): Pick<SubscribeOptions, "filter" | "partitions"> {
    const { filter, partitions } = this.#options;
    return definedFields({ filter, partitions });
  }

  get freshness(): Freshness {
    return this.#freshness;
  }

  get connection(): ConnectionStatus["state"] {
    return this.#freshness.connection.state;
  }

  get state(): SubscriptionState {
    return this.#state;
  }

  abstract view(): View;
  abstract clear(): void;
  /** Continues at the cursors, or starts if there are none. */
  abstract open(): void;
  abstract onRecords(records: readonly ConsumerRecord<Value>[]): void;
  /** `isVoid`: the records from the gap's end on no longer exist. */
  abstract onGap(gap: Gap, isVoid: boolean): void;
  onStart?(start: Start): void;
  onLogStart?(partition: number, offset: number): void;
  /** Removes the records below the reported log starts. */
  dropExpired?(): void;
  /** Returns false if the records may be outdated although the subscription has reached the end. */
  confirm?(): boolean;
  /** The connection was lost, or the last listener has left. The subscription is still open. */
  onInterrupted?(): void;
  /** By topic: the position before the records, if a new start would not bring them back. */
  firstCursors?(): Iterable<readonly [string, string]>;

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
      return (this.#snapshot ??= Object.assign(this.view(), this.#state));
    },
  };

  /** Listeners are called later, so that they cannot end the subscription in the middle of a change. */
  update({
    status = this.#freshness.status,
    ...change
  }: Partial<Pick<SubscriptionState, "status" | "gap" | "error">> = {}): void {
    this.#freshness = { ...this.#freshness, status };
    this.#state = { ...this.#state, ...change, ...signalsOf(this.#freshness) };
    this.#snapshot = undefined;
    if (this.#notification === "none") queueMicrotask(() => this.#notify());
    this.#notification = "due";
  }

  #learn(facts: Partial<Omit<Freshness, "status">>): void {
    this.#freshness = { ...this.#freshness, ...facts };
    if (signalsOf(this.#freshness).staleReason !== this.#state.staleReason) this.update();
  }

  notifyNow(): void {
    notifyAll(this.#listeners, (notify) => notify());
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
    const observer: Observer = {
      keys: (topic, keyIds) => this.#onKeys(topic, keyIds, resumed.has(topic)),
      logStart: (partition, offset) => this.onLogStart?.(partition, offset),
      // During the first catch-up, `onCaughtUp` does it.
      expired: () => loading.size === 0 && this.dropExpired?.(),
      missing: (topic) => this.#onMissing(topic),
      retrying: (problem) => this.onRetry(problem),
    };
    const options = { ...this.#options, [OBSERVER]: observer };
    const loading = new Set(this.topics);
    const start = this.cursors.size === 0 ? from : this.#resumedFrom(from);
    const subscription = subscribeShared<Value>(
      this.client,
      this.topics,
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
          this.cursors.set(topic, subscription.cursor(topic) ?? "earliest");
          if (this.confirm?.() === false) return;
          // Not earlier, because the backlog may have a newer record of an expired key.
          this.dropExpired?.();
          if (loading.delete(topic) && loading.size === 0)
            this.update({ status: "caught-up", ...(this.#state.error === this.#retried && { error: null }) });
        },
        onStaleReason: (reason) => this.#learn({ obstacle: obstacleIn(reason) }),
        onReset: () => this.#restart(),
        onGap: (gap) => this.#report(gap),
        onError: (error) => this.#fail(error),
      },
    );
    this.subscription = subscription;
    signal.addEventListener("abort", () => {
      subscription.close();
      this.subscription = undefined;
      this.#learn({ obstacle: "loading" });
    });
    this.#startProbes(observer, signal);
  }

  /** Shows why the store is still loading. */
  onRetry(problem: Problem): void {
    if (this.#state.status === "loading") this.update({ error: (this.#retried = problem) });
  }

  reset(): void {
    this.#changes = activityOf(this.client).changes;
    this.cursors.clear();
    this.keyIds.clear();
    this.#unverified = undefined;
    this.clear();
    this.#freshness = { ...this.#freshness, obstacle: "loading" };
    this.update(LOADING);
  }

  /** Applies PC8 to a store without a subscription. Returns whether it was reset. */
  dropIfOtherUser(): boolean {
    const { user, lostKeys, narrowed } = activityOf(this.client).changes;
    const hasLostKeys = lostKeys !== this.#changes.lostKeys && this.#options.filter?.key === undefined;
    const isOther = user !== this.#changes.user || hasLostKeys;
    if (isOther) this.reset();
    // A subscription finds out whether its own topics are affected.
    else if (narrowed !== this.#changes.narrowed && this.#listeners.size === 0) this.#dropRecords();
    this.#changes = activityOf(this.client).changes;
    return isOther;
  }

  /** Key ids do not reveal which records are lost, so all are dropped, and `open` reads the others again (CS12). */
  #dropRecords(): void {
    const cursors = this.firstCursors?.() ?? [];
    this.reset();
    for (const [topic, cursor] of cursors) this.cursors.set(topic, cursor);
  }

  /** Only a new subscription gets the error of a missing leader (CS11). */
  #startProbes({ retrying }: Observer, signal: AbortSignal): void {
    let probe: Subscription | undefined;
    const close = () => probe?.close();
    const observer: Observer = { isProbe: true, retrying, missing: close };
    const handlers = { onStart: close, onGap() {}, onError: close, [OBSERVER]: observer };
    const run = () => {
      close();
      if (this.#state.status !== "loading") return;
      probe = this.client.subscribe(this.topics, () => {}, { ...this.#options, from: "latest", ...handlers });
      timer = setTimeout(run, PROBE_INTERVAL_MS);
    };
    let timer = setTimeout(run, FIRST_PROBE_MS);
    signal.addEventListener("abort", () => {
      close();
      clearTimeout(timer);
    });
  }

  #onKeys(topic: string, keyIds: readonly string[] | undefined, isResumed: boolean): void {
    const initial = this.#unverified;
    this.#unverified = undefined;
    if (initial && (hasGainedKeys(initial.keyIds, keyIds) || hasGainedKeys(keyIds, initial.keyIds)))
      return this.#restart();
    if (this.keyIds.has(topic) && hasGainedKeys(keyIds, this.keyIds.get(topic))) return this.#reread();
    const hasGained = hasGainedKeys(this.keyIds.get(topic), keyIds);
    this.keyIds.set(topic, keyIds);
    // The subscription reports only the offsets that it has passed itself, and not those before its start (PC14).
    if (hasGained && isResumed) this.#reportPassed(topic, "granted");
  }

  /** A topic in which the store has a position was deleted. */
  #onMissing(topic: string): void {
    const { signal } = this.#run;
    if (!parseCursor(this.cursors.get(topic) ?? "")) return;
    this.#reportPassed(topic, "topic_recreated");
    if (signal.aborted) return;
    this.cursors.set(topic, "earliest");
    this.open();
  }

  #resume(): void {
    this.dropIfOtherUser();
    if (this.#state.status === "error") this.update({ status: "loading", error: null });
    try {
      this.open();
      this.#stopWatching = this.client.onStatus((status) => this.#onConnection(status));
      this.#learn({ isAbandoned: false });
    } catch (error) {
      // On a server, a client with a relative URL throws.
      this.#run.abort();
      throw error;
    }
  }

  #suspend(): void {
    this.#stopWatching();
    this.#learn({ isAbandoned: true });
    this.onInterrupted?.();
    this.#run.abort();
  }

  #restart(): void {
    this.reset();
    this.open();
  }

  #reread(): void {
    this.#dropRecords();
    this.open();
  }

  #onConnection(connection: ConnectionStatus): void {
    const { state, reason } = connection;
    const hasLostToken = state === "unauthorized" && this.connection !== state;
    const wasLive = this.connection === "live";
    const { status, error } = this.#state;
    this.#learn({ connection });
    if (state === "closed") this.#run.abort();
    else if (this.dropIfOtherUser()) this.open();
    else if (hasLostToken) this.#reread();
    else if (wasLive && state !== "live") this.onInterrupted?.();
    // `renewToken()` and a token with another scope both reconnect, and the new token may permit the subscription.
    else if (!wasLive && state === "live" && status === "error" && error?.status === 403) this.#restart();
    if (state !== "unauthorized" || this.#state.error) return;
    const detail = `${reason}; sign in, and call renewToken()`;
    this.onRetry(clientProblem("no-token", detail));
  }

  #resumedFrom(from: SubscribeOptions["from"]): Record<string, From> {
    const isByTopic = typeof from === "object" && from !== null && !isDate(from);
    const starts = isByTopic ? Object.entries(from) : this.topics.map((topic) => [topic, from ?? "latest"] as const);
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
    if (error.status === 403 || isProblem(error, "connection-refused")) this.#dropRecords();
    this.update({ status: "error", error });
    // If it throws, the stores that share the subscription must still get the error.
    notifyAll([this.#options.onError ?? logProblem], (onError) => onError(error));
  }

  #notify(): void {
    this.#notification = this.#notification === "due" ? "sent" : "none";
    if (this.#notification === "none") return;
    this.notifyNow();
    setTimeout(() => this.#notify(), NOTIFY_INTERVAL_MS);
  }
}
