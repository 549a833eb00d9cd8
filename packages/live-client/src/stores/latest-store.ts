/** Loads the latest record of each key, follows from there, and loads again if it may have missed one (CS5 to CS7). */
import { type Cursor, httpProblem, parseCursor, splitKeyWarning } from "@vitrine/api";
import { Backoff } from "../backoff.ts";
import type { ConsumerRecord, Gap, LatestState, Problem, RecordsClient } from "../browser-types.ts";
import { activityOf } from "../client-activity.ts";
import { scopeOf, withMatchingInitial } from "../snapshot-scope.ts";
import { checkOptions, STORE_OPTIONS, warnOnce } from "../warnings.ts";
import { KeyTable } from "./key-table.ts";
import type { StoredState } from "./pending-writes.ts";
import { RecordStore } from "./record-store.ts";
import type {
  Entry,
  Initial,
  Latest,
  LatestFunctions,
  LatestStoreOptions,
  Store,
  SubscriptionState,
} from "./store-types.ts";
import { StoreWriter } from "./store-writer.ts";

/** A backlog is read up to this many records, or as many as there are keys. Beyond that, a load costs less. */
const BACKLOG_RECORDS = 1_000;
/** A filter always skips offsets, so it relies on tombstones being retained this long. Kafka's default is a day. */
const TOMBSTONE_LIFETIME_MS = 60_000;
/** A load that fails this often while the connection works is probably blocked by a proxy. */
const LOAD_ATTEMPTS = 3;

/** A store of the latest value of each key of a topic. Throws a TypeError if `initial` is invalid. */
export function latestStore<Value = unknown>(
  client: RecordsClient,
  topic: string,
  options: LatestStoreOptions<Value> = {},
): Store<Latest<Value>> & LatestFunctions<Value> {
  checkOptions("useLatest() or latestStore", options, { ...STORE_OPTIONS, copy: 1 });
  const { store, functions } = new LatestStore(client, topic, withMatchingInitial("latest", topic, options));
  return { ...store, ...functions };
}

class LatestStore<Value> extends RecordStore<Value, Omit<Latest<Value>, keyof SubscriptionState>> {
  readonly functions: LatestFunctions<Value>;
  readonly #writer: StoreWriter<Value>;
  readonly #topic: string;
  readonly #options: LatestStoreOptions<Value>;
  readonly #backoff = new Backoff(Math.random);
  /** Before the next load. It grows until the store has caught up, so that repeated gaps cause no busy loop. */
  #delayMs = 0;
  #table = new KeyTable<Value>();
  #hasLoaded = false;
  /** `outdated`: a load is due or in progress. `replaying`: it reads the log instead, and never loads. */
  #phase: "following" | "outdated" | "replaying" = "following";
  /** While catching up from an old cursor: its time, that cursor, and the records received since. */
  #backlog: { readonly sinceMs: number; readonly cursor: string; records: number } | undefined;

  constructor(client: RecordsClient, topic: string, options: LatestStoreOptions<Value>) {
    super(client, [topic].flat(), options);
    this.#topic = topic;
    this.#options = options;
    this.#writer = new StoreWriter(this, topic, options);
    this.functions = { ...this.#writer.functions, toInitial: () => this.#toInitial() };
    this.clear();
    if (!options.initial) return;
    this.#replace(options.initial);
    // A cached page can be of any age.
    this.#backlog = { sinceMs: 0, cursor: this.#cursor, records: 0 };
  }

  view() {
    const [overlay, get] = [this.#writer.overlay(), this.#table.frozenGet()];
    const entry = (key: string): Entry<Value> | undefined => {
      if (overlay.has(key)) return { value: overlay.get(key), version: undefined, sender: undefined, isPending: true };
      const record = get(key);
      return record && { value: record.value, version: record.version, sender: record.sender, isPending: false };
    };
    const functions = { ...this.functions, entry };
    const view = { values: this.#table.values(this.#options.copy, overlay), isPending: overlay.size > 0, ...functions };
    for (const name of Object.keys(functions)) Object.defineProperty(view, name, { enumerable: false });
    return view;
  }

  override update(change?: Partial<SubscriptionState>): void {
    super.update(change);
    this.#writer.wake();
  }

  stored(): StoredState {
    const { status, error, isCurrent } = this.state;
    let cursor: Cursor | null;
    return {
      hasLoaded: this.#hasLoaded,
      isCurrent: isCurrent && this.connection === "live",
      ended: this.connection === "closed" ? clientClosed() : status === "error" ? error : null,
      get: (key) => this.#table.get(key),
      recordsOf: (key) => this.#table.recordsOf(key),
      hasPassed: ({ partition, offset, topicId }) => {
        if (this.#options.partitions?.includes(partition) === false) return true;
        // The cursor may have passed a tombstone that compaction removed.
        if (this.#phase === "outdated" || this.#backlog) return false;
        cursor ??= parseCursor(this.subscription?.cursor() ?? this.#cursor);
        const position = cursor?.get(partition);
        return (
          position !== undefined && position.offset > offset && position.topic?.startsWith(topicId ?? "") !== false
        );
      },
    };
  }

  clear(): void {
    const { from, filter } = this.#options;
    this.#table = new KeyTable();
    this.#hasLoaded = false;
    this.#backlog = undefined;
    // The subscription finds a single key's last record without a request.
    this.#phase = from !== undefined ? "replaying" : filter?.key === undefined ? "outdated" : "following";
  }

  open(): void {
    const { from, filter } = this.#options;
    if (this.#phase === "outdated") this.#load();
    else this.follow(from ?? (filter?.key === undefined ? "earliest" : -1));
  }

  onRecords(records: readonly ConsumerRecord<Value>[]): void {
    const { splitKey } = this.#table;
    const key = this.#phase === "following" && this.#cursor.includes(",") ? this.#options.filter?.key : undefined;
    const before = key === undefined ? undefined : (this.#table.recordsOf(key)[0] ?? records[0]);
    this.#table.add(records);
    if (this.#table.splitKey !== splitKey) warnOnce(splitKeyWarning(this.#topic, this.#table.splitKey!));
    // A single key starts without the records that its newest one hides, and one of them may now count.
    if (before && records.at(-1)!.timestampMs < before.timestampMs) this.#load();
    if (this.#backlog === undefined) return;
    this.#backlog.records += records.length;
    if (this.#backlog.records > Math.max(BACKLOG_RECORDS, this.#table.size)) this.#load();
  }

  onGap({ reason }: Gap, isVoid: boolean): void {
    if (isVoid) {
      this.reset();
      // A cursor in `from` would cause the same gap again.
      const { from } = this.#options;
      if (from === undefined || (typeof from === "string" && parseCursor(from))) this.#phase = "outdated";
      this.open();
    } else if (this.#phase === "following" && reason !== "not_searched") this.#load();
  }

  override onLogStart(partition: number, offset: number): void {
    this.#table.setLogStart(partition, offset);
  }

  override dropExpired(): void {
    if (this.#table.dropExpired()) this.update();
  }

  override onInterrupted(): void {
    if (this.#phase !== "following" || !this.cursors.has(this.#topic)) return;
    this.#backlog ??= { sinceMs: activityOf(this.client).contactMs, cursor: this.#cursor, records: 0 };
  }

  /** Compaction removes tombstones without a gap, so any offset that had no record may have been a delete. */
  override confirm(): boolean {
    const backlog = this.#backlog;
    this.#backlog = undefined;
    this.#hasLoaded = true;
    this.#backoff.reset();
    this.#delayMs = 0;
    if (backlog === undefined || sumOfOffsets(backlog.cursor) + backlog.records === sumOfOffsets(this.#cursor))
      return true;
    if (this.#options.filter && Date.now() - backlog.sinceMs < TOMBSTONE_LIFETIME_MS) return true;
    this.#load();
    return false;
  }

  get #cursor(): string {
    return this.cursors.get(this.#topic) ?? "";
  }

  #toInitial(): LatestState<Value> | undefined {
    if ((this.#options.from ?? "earliest") !== "earliest")
      throw new TypeError("toInitial() requires all keys, but a store with from may lack some; remove that option");
    // Without a listener, this is what notices a change of user.
    this.store.getSnapshot();
    if (!this.#hasLoaded || this.#phase === "outdated") return undefined;
    const [scope, keyIds] = [scopeOf("latest", this.#topic, this.#options), this.keyIds.get(this.#topic)];
    // The next store must check the whole backlog for missing tombstones.
    const cursor = this.#backlog?.cursor ?? this.#cursor;
    const hidden = cursor.includes(",") ? this.#table.hidden() : [];
    return {
      records: this.#table.records(),
      cursor,
      scope,
      ...(hidden.length > 0 && { hidden }),
      ...(keyIds && { keyIds }),
    };
  }

  #replace({ records, hidden = [], cursor, keyIds }: Initial<Value>): void {
    this.#table = new KeyTable();
    this.#hasLoaded = true;
    this.#table.add([...records, ...hidden]);
    this.cursors.set(this.#topic, cursor);
    if (records.length > 0) this.keyIds.set(this.#topic, keyIds);
    this.#phase = "following";
  }

  /** The values stay visible meanwhile. The timer also makes StrictMode's two starts share one request. */
  #load(failures = 0): void {
    const signal = this.nextRun();
    [this.#phase, this.#backlog] = ["outdated", undefined];
    const timer = setTimeout(() => void this.#request(signal, failures), this.#delayMs);
    signal.addEventListener("abort", () => clearTimeout(timer));
  }

  async #request(signal: AbortSignal, failures: number): Promise<void> {
    const { filter, partitions, valueFormat } = this.#options;
    const { changes } = activityOf(this.client);
    let state: Initial<Value> | undefined;
    let problem: Problem | undefined;
    this.#delayMs = this.#backoff.nextMs();
    try {
      state = await this.client.latest<Value>(this.#topic, { filter, partitions, valueFormat });
    } catch (error) {
      problem = (error as { readonly problem?: Problem }).problem;
    }
    if (signal.aborted) return;
    this.dropIfOtherUser();
    // The response may be that of the earlier token.
    if (activityOf(this.client).changes !== changes && this.connection !== "refused") return this.#load();
    if ((problem?.retriable || problem?.status === 401) && this.connection !== "refused") {
      if (this.connection === "live") this.onRetry(problem);
      const isOutage = this.connection !== "live" || problem.status === 429 || problem.status === 503;
      if (isOutage || failures + 1 < LOAD_ATTEMPTS) return this.#load(isOutage ? failures : failures + 1);
    }
    if (state) this.#replace(state);
    else {
      // Release 0.3.0 has no such route. For other errors, the subscription reports its own.
      this.cursors.clear();
      [this.#table, this.#phase, this.#hasLoaded] = [new KeyTable(), "replaying", false];
    }
    this.update(state ? { gap: null } : { status: "loading" });
    this.open();
  }
}

function sumOfOffsets(cursor: string): number {
  return [...(parseCursor(cursor) ?? [])].reduce((sum, [, { offset }]) => sum + offset, 0);
}

function clientClosed(): Problem {
  const detail = "the client is closed; await a store's writes before close()";
  return httpProblem({ status: 0, slug: "client-closed", title: "Client closed", detail });
}
