/** Loads the latest record of each key, follows from there, and loads again if it may have missed one (CS5 to CS7). */
import { parseCursor } from "@vitrine/api";
import { Backoff } from "../backoff.ts";
import type { ConsumerRecord, Gap, Problem, RecordsClient } from "../browser-types.ts";
import { activityOf } from "../client-activity.ts";
import { withMatchingInitial } from "../snapshot-scope.ts";
import { KeyTable } from "./key-table.ts";
import { RecordStore } from "./record-store.ts";
import type { Initial, Latest, LatestStoreOptions, Store } from "./store-types.ts";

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
): Store<Latest<Value>> {
  return new LatestStore(client, topic, withMatchingInitial("latest", topic, options)).store;
}

class LatestStore<Value> extends RecordStore<Value, Pick<Latest<Value>, "values">> {
  readonly #topic: string;
  readonly #options: LatestStoreOptions<Value>;
  readonly #backoff = new Backoff(Math.random);
  /** Before the next load. It grows until the store has caught up, so that repeated gaps cause no busy loop. */
  #delayMs = 0;
  #table = new KeyTable<Value>();
  /** `outdated`: a load is due or in progress. `replaying`: it reads the log instead, and never loads. */
  #phase: "following" | "outdated" | "replaying" = "following";
  /** While catching up from an old cursor: its time, the sum of its offsets, and the records received since. */
  #backlog: { readonly sinceMs: number; readonly offsets: number; records: number } | undefined;

  constructor(client: RecordsClient, topic: string, options: LatestStoreOptions<Value>) {
    super(client, [topic].flat(), options);
    this.#topic = topic;
    this.#options = options;
    this.clear();
    if (!options.initial) return;
    this.#replace(options.initial);
    // A cached page can be of any age.
    this.#backlog = { sinceMs: 0, offsets: this.#offsets(), records: 0 };
  }

  view() {
    return { values: this.#table.values(this.#options.copy) };
  }

  clear(): void {
    const { from, filter } = this.#options;
    this.#table = new KeyTable();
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
    this.#table.add(records);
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
    this.#backlog ??= { sinceMs: activityOf(this.client).contactMs, offsets: this.#offsets(), records: 0 };
  }

  /** Compaction removes tombstones without a gap, so any offset that had no record may have been a delete. */
  override confirm(): boolean {
    const backlog = this.#backlog;
    this.#backlog = undefined;
    this.#backoff.reset();
    this.#delayMs = 0;
    if (backlog === undefined || backlog.offsets + backlog.records === this.#offsets()) return true;
    if (this.#options.filter && Date.now() - backlog.sinceMs < TOMBSTONE_LIFETIME_MS) return true;
    this.#load();
    return false;
  }

  #offsets(): number {
    const cursor = parseCursor(this.cursors.get(this.#topic) ?? "") ?? [];
    return [...cursor].reduce((sum, [, { offset }]) => sum + offset, 0);
  }

  #replace({ records, cursor, keyIds }: Initial<Value>): void {
    this.#table = new KeyTable();
    this.#table.add(records);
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
    const { filter, partitions } = this.#options;
    const { changes } = activityOf(this.client);
    let state: Initial<Value> | undefined;
    let problem: Problem | undefined;
    this.#delayMs = this.#backoff.nextMs();
    try {
      state = await this.client.latest<Value>(this.#topic, { filter, partitions });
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
      [this.#table, this.#phase] = [new KeyTable(), "replaying"];
    }
    this.update(state ? { gap: null } : { status: "loading" });
    this.open();
  }
}
