/**
 * The latest record of each selected key, shared by the stores that select the same. It loads them, follows from there,
 * and loads again if it may have missed one. SPEC.md has its states as a table.
 */
import { type Cursor, parseCursor, parseVersion } from "@vitrine/api";
import { Backoff } from "../backoff.ts";
import type { ConsumerRecord, Gap, LatestState, Problem, RecordsClient } from "../browser-types.ts";
import { activityOf } from "../client-activity.ts";
import { notifyAll } from "../notify-listeners.ts";
import { scopeOf } from "../snapshot-scope.ts";
import { furtherThan, isBeyond, offsetAt } from "./cursor-offsets.ts";
import { KeyTable } from "./key-table.ts";
import { OwnWrites } from "./own-writes.ts";
import { RecordStore } from "./record-store.ts";
import { BACKLOG_RECORDS, hadAllTombstones, type Sync } from "./selection-sync.ts";
import { SharedTopic } from "./shared-topic.ts";
import { selectionKeyOf } from "./sharing.ts";
import type { Initial, Latest, LatestStoreOptions, SubscriptionState } from "./store-types.ts";
import type { WritingStore } from "./topic-writes.ts";
import { clientClosed, isInFilter } from "./write-checks.ts";
import {
  CONDITION_BY_STALE_REASON,
  isBefore,
  type KeyState,
  keyStateOf,
  type Receipt,
  type RecordPosition,
  type StoreCondition,
} from "./write-model.ts";

/** A load that fails this often while the connection works is probably blocked by a proxy. */
const LOAD_ATTEMPTS = 3;

/** A store that has listeners. */
interface Member {
  onChange(): void;
  onError(problem: Problem): void;
}

type View = Pick<Latest<unknown>, "entry" | "isPending">;

export class LatestSelection extends RecordStore<unknown, View> implements WritingStore {
  /** Undefined if it cannot be shared. A `from` such as `-20` means other records for a store that starts later. */
  readonly sharingKey: string | undefined;
  readonly hasSchema: boolean;
  readonly onlyKey: string | undefined;
  readonly ownWrites = new OwnWrites((key, position) => this.#isObsolete(key, position));
  /** It has loaded or caught up since it was last emptied, or has an `initial`. */
  hasRecords = false;
  readonly #topic: string;
  readonly #options: LatestStoreOptions;
  readonly #members: Set<Member>;
  readonly #backoff = new Backoff(Math.random);
  /** Before the next load. It grows until the store has caught up, so that repeated gaps cause no busy loop. */
  #delayMs = 0;
  #table = new KeyTable<unknown>();
  #sync: Sync = { name: "outdated" };
  /** The parsed cursor, until the next change or check. Thousands of writes may be compared with it. */
  #parsedCursor: Cursor | null | undefined;
  /** The furthest cursor that has counted. It may be the only trace of a deleted value, whose receipt others offer. */
  #passed: Cursor | null = null;

  constructor(client: RecordsClient, topic: string, options: LatestStoreOptions) {
    const members = new Set<Member>();
    const onError = (problem: Problem) => notifyAll(members, (member) => member.onError(problem));
    super(client, [topic].flat(), { ...options, onError });
    this.#topic = topic;
    this.#options = options;
    this.#members = members;
    this.sharingKey = (options.from ?? "earliest") === "earliest" ? selectionKeyOf([topic], options) : undefined;
    this.hasSchema = options.valueFormat === "schema";
    this.onlyKey = options.filter?.key;
    this.clear();
    if (options.initial) this.#startWith(options.initial);
  }

  get shared(): SharedTopic<LatestSelection> | undefined {
    return SharedTopic.find(this.client, this.#topic);
  }

  /** Returns a function that removes the member. */
  join(member: Member): () => void {
    const unsubscribe = this.store.subscribe(() => member.onChange());
    this.#members.add(member);
    if (this.#members.size === 1) this.#activate();
    return () => {
      this.#members.delete(member);
      unsubscribe();
      if (this.#members.size === 0) this.shared?.deactivate(this);
    };
  }

  /**
   * Prepares for a store that comes from an equal selection, and whose keys must not go back to older values. Returns
   * false if it has to stay there, as when a page gets a fresh `initial` while this selection is disconnected.
   */
  admit(other: LatestSelection): boolean {
    // It also drops the records and receipts of an earlier user.
    const initial = other.toInitial();
    // Otherwise the store's `initial` would vanish until this one has loaded.
    if (initial && !this.hasRecords && !this.#isAheadOf(other)) {
      this.setInitial(initial);
      this.#startWith(initial);
      this.open();
      this.update();
    } else if (other.#isAheadOf(this)) return false;
    this.ownWrites.copyReceipts(other.ownWrites, () => true);
    if (other.hasReceipts) this.update();
    return true;
  }

  view(): View {
    const all = this.shared?.writes.pending;
    const keys = this.onlyKey === undefined ? (all?.keys() ?? []) : [this.onlyKey];
    const pending = [...keys].flatMap((key) => {
      const value = all?.get(key);
      if (!value || !(value.origins.has(this) || (this.#members.size > 0 && this.selects(key)))) return [];
      // A value that is encoded with a schema looks different in a store that does not decode it.
      return [[key, value.hasSchema === this.hasSchema ? value.shown : undefined] as const];
    });
    return { entry: this.ownWrites.show(new Map(pending), this.#table.frozenGet()), isPending: pending.length > 0 };
  }

  /** The values of the last `view`. Call it before the next change. */
  values(isCopy: boolean | undefined): ReadonlyMap<string, unknown> {
    return this.#table.values(isCopy, this.ownWrites.overlay);
  }

  override update(change?: Partial<SubscriptionState>): void {
    super.update(change);
    this.#parsedCursor = undefined;
    this.shared?.writes.wake(this.onlyKey);
  }

  get condition(): StoreCondition {
    if (this.#members.size === 0) return "idle";
    return CONDITION_BY_STALE_REASON[this.state.staleReason ?? "none"];
  }

  get endedBy(): Problem | null {
    if (this.condition !== "ended") return null;
    return this.connection === "closed" ? clientClosed() : this.state.error;
  }

  get hasReceipts(): boolean {
    return this.ownWrites.receipts.size > 0;
  }

  selects(key: string): boolean {
    return isInFilter(key, this.#options) && (!this.#options.partitions || this.#table.get(key) !== undefined);
  }

  stateOf(key: string): KeyState | undefined {
    if (this.#members.size === 0) this.dropIfOtherUser();
    const receipt = this.ownWrites.receiptOf(key);
    // Encoding can add fields with defaults, so an update must not build on the value that was sent.
    if (receipt) return this.hasSchema && !receipt.record ? { json: receipt.json, version: undefined } : receipt;
    const record = this.#table.get(key);
    return record || this.hasRecords ? keyStateOf(record) : undefined;
  }

  recordsOf(key: string): readonly ConsumerRecord[] {
    return this.#table.recordsOf(key);
  }

  positionOf(key: string): RecordPosition | undefined {
    const receipt = this.ownWrites.receiptOf(key);
    return receipt ? receipt.positions[0] : (parseVersion(this.recordsOf(key)[0]?.version ?? "") ?? undefined);
  }

  hasReadBeyond(key: string, position: RecordPosition): boolean {
    // One that cannot be shared has skipped the records before its `from`.
    return !!this.sharingKey && offsetAt(this.#position, position) !== undefined && this.hasPassed(key, position);
  }

  hasPassed(key: string, position: RecordPosition): boolean {
    const { partition, offset, topicId } = position;
    if (this.#options.partitions?.includes(partition) === false) return true;
    const record = this.recordsOf(key).find((one) => one.partition === partition);
    if (record && record.offset >= offset && parseVersion(record.version ?? "")?.topicId === topicId) return true;
    if (this.#table.hasExpired(position) && offsetAt(this.#position, position) !== undefined) return true;
    // The cursor covers a record that the token cannot read.
    return isBeyond(this.#passed, position) || (this.#cursorCounts && isBeyond(this.#position, position));
  }

  onReceipt(key: string, receipt: Receipt): void {
    // A backend that never loads would only collect them.
    if (this.hasRecords || this.#members.size > 0) this.ownWrites.addReceipt(key, receipt);
  }

  checkArrivals(): void {
    this.#parsedCursor = undefined;
    if (this.ownWrites.dropObsolete()) this.update();
  }

  clear(): void {
    const { from, filter } = this.#options;
    this.#table = new KeyTable();
    this.hasRecords = false;
    this.#passed = null;
    this.ownWrites.dropReceipts();
    // The subscription finds a single key's last record without a request.
    this.#sync = { name: from !== undefined ? "replaying" : filter?.key === undefined ? "outdated" : "following" };
  }

  open(): void {
    const { from, filter } = this.#options;
    if (this.#sync.name === "outdated") this.#load();
    else this.follow(from ?? (filter?.key === undefined ? "earliest" : -1));
  }

  onRecords(records: readonly ConsumerRecord[]): void {
    const key = this.#isFollowing && this.#cursor.includes(",") ? this.onlyKey : undefined;
    const before = key === undefined ? undefined : (this.#table.recordsOf(key)[0] ?? records[0]);
    this.#table.add(records);
    // A single key starts without the records that its newest one hides, and one of them may now count.
    if (before && records.at(-1)!.timestampMs < before.timestampMs) this.#load();
    if (this.#sync.name !== "backlog") return;
    this.#sync.records += records.length;
    if (this.#sync.records > Math.max(BACKLOG_RECORDS, this.#table.size)) this.#load();
  }

  onGap({ reason }: Gap, isVoid: boolean): void {
    if (isVoid) {
      this.reset();
      // A cursor in `from` would cause the same gap again.
      const { from } = this.#options;
      if (from === undefined || (typeof from === "string" && parseCursor(from))) this.#sync = { name: "outdated" };
      this.open();
    } else if (this.#isFollowing && reason !== "not_searched") this.#load();
  }

  override onLogStart(partition: number, offset: number): void {
    this.#table.setLogStart(partition, offset);
  }

  override dropExpired(): void {
    if (this.#table.dropExpired()) this.update();
    else this.checkArrivals();
  }

  override onInterrupted(): void {
    this.#savePassed();
    if (this.#sync.name !== "following" || !this.cursors.has(this.#topic)) return;
    this.#sync = { name: "backlog", sinceMs: activityOf(this.client).contactMs, cursor: this.#cursor, records: 0 };
  }

  override confirm(): boolean {
    const sync = this.#sync;
    this.hasRecords = true;
    this.#backoff.reset();
    this.#delayMs = 0;
    if (sync.name !== "backlog") return true;
    const isComplete = hadAllTombstones(sync, this.#cursor, this.#options.filter !== undefined);
    if (isComplete) this.#sync = { name: "following" };
    else this.#load();
    return isComplete;
  }

  toInitial(): LatestState | undefined {
    if ((this.#options.from ?? "earliest") !== "earliest")
      throw new TypeError("toInitial() requires all keys, but a store with from may lack some; remove that option");
    if (this.#members.size === 0) this.dropIfOtherUser();
    if (!this.hasRecords || this.#sync.name === "outdated") return undefined;
    const [scope, keyIds] = [scopeOf("latest", this.#topic, this.#options), this.keyIds.get(this.#topic)];
    // The next store must check the whole backlog for missing tombstones.
    const cursor = this.#sync.name === "backlog" ? this.#sync.cursor : this.#cursor;
    const hidden = cursor.includes(",") ? this.#table.hidden() : [];
    return {
      records: this.#table.records(),
      cursor,
      scope,
      ...(hidden.length > 0 && { hidden }),
      ...(keyIds && { keyIds }),
    };
  }

  /** Whether it has read further and that has changed its keys, or has seen a value of the other one removed. */
  #isAheadOf(other: LatestSelection): boolean {
    if (this.#cursor === "") return false;
    const hasReadFurther = furtherThan(parseCursor(this.#cursor), parseCursor(other.#cursor)).length > 0;
    const differs = (record: ConsumerRecord) => other.#table.get(record.key!)?.offset !== record.offset;
    if (hasReadFurther && (this.#table.size !== other.#table.size || this.#table.records().some(differs))) return true;
    // A clear does not move the cursor, and a receipt is not in the table.
    return [...other.#table.records().map(({ key }) => key!), ...other.ownWrites.receipts.keys()].some((key) => {
      const position = !this.#table.get(key) && other.stateOf(key)?.json !== undefined && other.positionOf(key);
      return position && this.hasPassed(key, position);
    });
  }

  /** From now on it also shows what the client's other stores have written. */
  #activate(): void {
    const shared = SharedTopic.open<LatestSelection>(this.client, this.#topic);
    for (const other of shared.active)
      if (other.hasSchema === this.hasSchema) this.ownWrites.copyReceipts(other.ownWrites, (key) => this.selects(key));
    shared.activate(this);
    if (shared.writes.pending.size > 0 || this.hasReceipts) this.update();
  }

  get #cursor(): string {
    return this.cursors.get(this.#topic) ?? "";
  }

  get #isFollowing(): boolean {
    return this.#sync.name === "following" || this.#sync.name === "backlog";
  }

  /** Unlike `#cursor`, it also moves past the records that a filter skips. */
  get #position(): Cursor | null {
    return (this.#parsedCursor ??= parseCursor(this.subscription?.cursor() ?? this.#cursor));
  }

  /**
   * Whether the records are the topic's state at the cursor. During a backlog, it may have passed a tombstone that
   * compaction removed. A store of one key starts at that key's last record, and so beyond values that it never got.
   */
  get #cursorCounts(): boolean {
    return this.hasRecords && (this.#sync.name === "following" || this.#sync.name === "replaying");
  }

  #savePassed(): void {
    this.#parsedCursor = undefined;
    if (this.#cursorCounts)
      this.#passed = new Map([...(this.#passed ?? []), ...furtherThan(this.#position, this.#passed)]);
  }

  /** If a current store is not in the record's topic, that topic was deleted, and the record will never arrive. */
  #isObsolete(key: string, position: RecordPosition): boolean {
    const isDeleted = this.condition === "current" && offsetAt(this.#position, position) === undefined;
    // A clear moves the cursor past the record before the store learns the new log start and drops its older one.
    const shown = parseVersion(this.#table.get(key)?.version ?? "");
    return isDeleted || (this.hasPassed(key, position) && !(shown && isBefore(shown, position)));
  }

  /** A cached page can be of any age. */
  #startWith(initial: Initial): void {
    this.#replace(initial);
    this.#sync = { name: "backlog", sinceMs: 0, cursor: initial.cursor, records: 0 };
  }

  #replace({ records, hidden = [], cursor, keyIds }: Initial): void {
    this.#table = new KeyTable();
    this.hasRecords = true;
    this.#table.add([...records, ...hidden]);
    this.cursors.set(this.#topic, cursor);
    this.#passed = parseCursor(cursor);
    if (records.length > 0) this.keyIds.set(this.#topic, keyIds);
    this.#sync = { name: "following" };
  }

  /** The values stay visible meanwhile. The timer also makes StrictMode's two starts share one request. */
  #load(failures = 0): void {
    this.#savePassed();
    const signal = this.nextRun();
    this.#sync = { name: "outdated" };
    const timer = setTimeout(() => void this.#request(signal, failures), this.#delayMs);
    signal.addEventListener("abort", () => clearTimeout(timer));
  }

  async #request(signal: AbortSignal, failures: number): Promise<void> {
    const { filter, partitions, valueFormat } = this.#options;
    const { changes } = activityOf(this.client);
    let state: Initial | undefined;
    let problem: Problem | undefined;
    this.#delayMs = this.#backoff.nextMs();
    try {
      state = await this.client.latest(this.#topic, { filter, partitions, valueFormat });
    } catch (error) {
      problem = (error as { readonly problem?: Problem }).problem;
    }
    if (signal.aborted) return;
    this.dropIfOtherUser();
    // The response may be that of the earlier token.
    const now = activityOf(this.client).changes;
    const hasOtherScope = (["user", "lostKeys", "narrowed"] as const).some((name) => now[name] !== changes[name]);
    // After a mere reconnect the token can only have more keys, and a response without key limits has them all. A large
    // state on a slow line is then not downloaded twice.
    const hasAllKeys = state !== undefined && state.keyIds === undefined && this.onlyKey === undefined;
    if (now !== changes && (hasOtherScope || !hasAllKeys) && this.connection !== "refused") return this.#load();
    if ((problem?.retriable || problem?.status === 401) && this.connection !== "refused") {
      if (this.connection === "live") this.onRetry(problem);
      const isOutage = this.connection !== "live" || problem.status === 429 || problem.status === 503;
      if (isOutage || failures + 1 < LOAD_ATTEMPTS) return this.#load(isOutage ? failures : failures + 1);
    }
    if (state) this.#replace(state);
    else {
      // The log is read instead (CS5). If that fails too, the subscription reports its own error.
      this.cursors.clear();
      [this.#table, this.#sync, this.hasRecords, this.#passed] = [new KeyTable(), { name: "replaying" }, false, null];
    }
    this.update(state ? { gap: null } : { status: "loading" });
    this.open();
  }
}
