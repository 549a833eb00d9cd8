/**
 * The writes of one client to one topic, whichever store made them. It keeps a `KeyWrites` for each key that has
 * pending writes, performs their requests, and tells the stores what to show.
 */
import { runningMs } from "@vitrine/core/running-time";
import type { ProducerRecord, RecordsClient } from "../browser-types.ts";
import { activityOf, type ClientActivity, DEFERRED, STATE, WITH_SCHEMA } from "../client-activity.ts";
import { definedFields } from "../defined-fields.ts";
import { ProblemError } from "../problem-error.ts";
import { KeyWrites } from "./key-writes.ts";
import { readKey } from "./read-key.ts";
import type { Shown } from "./update-decisions.ts";
import { valueOf, storeError } from "./write-checks.ts";
import {
  type Attempt,
  isBefore,
  keyStateOf,
  type Origin,
  type Receipt,
  type RecordPosition,
  type Response,
  type Write,
  type WriteCall,
  type WriteResult,
} from "./write-model.ts";

/** Node opens a connection for each concurrent read, and 10,000 updates may all need one. */
const READS_MAX = 16;
/** For the time limits, and for a cursor that moves without a record, which no store reports. */
const CHECK_MS = 250;

/** A store as its topic's writes see it. */
export interface WritingStore extends Origin {
  /** The key of its filter, if it has only one. */
  readonly onlyKey: string | undefined;
  /** Whether it would get the key's next record. */
  selects(key: string): boolean;
  /** Where the record or tombstone of `stateOf` is in the log. */
  positionOf(key: string): RecordPosition | undefined;
  /** Whether it has the topic's state after this position. If it then lacks that record's key, the key was removed. */
  hasReadBeyond(key: string, position: RecordPosition): boolean;
  /** Shows a confirmed value until its record arrives. */
  onReceipt(key: string, receipt: Receipt): void;
  readonly hasReceipts: boolean;
  /** Forgets the receipts whose records have arrived. */
  checkArrivals(): void;
  /** Its next snapshot differs. */
  update(): void;
  notifyNow(): void;
}

/** What the stores were last told about a key. */
export interface PendingValue {
  readonly shown: Shown;
  readonly hasSchema: boolean;
  /** The stores that have written the key since it last had no pending write. */
  readonly origins: ReadonlySet<WritingStore>;
}

interface PendingKey extends PendingValue {
  readonly machine: KeyWrites<WritingStore>;
  readonly origins: Set<WritingStore>;
  shown: Shown;
  hasSchema: boolean;
}

interface Host {
  readonly client: RecordsClient;
  readonly topic: string;
  /** The topic's stores that have listeners. */
  readonly active: ReadonlySet<WritingStore>;
  /** Called when no write is pending. */
  onDone(): void;
}

export class TopicWrites {
  readonly #host: Host;
  readonly #keys = new Map<string, PendingKey>();
  /** The stores that have reported a write since the last step. */
  readonly #notified = new Set<WritingStore>();
  readonly #waitingReads: (() => void)[] = [];
  /** The keys that the next step concerns, unless it concerns all. */
  readonly #dueKeys = new Set<string>();
  #areAllDue = false;
  #changes: ClientActivity["changes"];
  #readCount = 0;
  #isScheduled = false;
  #isCheckDue = false;

  constructor(host: Host) {
    this.#host = host;
    this.#changes = activityOf(host.client).changes;
  }

  /** By key. */
  get pending(): ReadonlyMap<string, PendingValue> {
    this.#abandonEarlierUser();
    return this.#keys;
  }

  add(origin: WritingStore, key: string, call: WriteCall): Promise<WriteResult> {
    this.#abandonEarlierUser();
    if (origin.endedBy) throw storeError(origin.endedBy);
    const pending = this.#keys.get(key) ?? this.#newKey(key);
    pending.origins.add(origin);
    pending.hasSchema = origin.hasSchema;
    const result = new Promise<WriteResult>((resolve, reject) => {
      const times = { startMs: runningMs(), userNumber: this.#userNumberOf(origin) };
      const attempt = pending.machine.add({ call, origin, ...times, resolve, reject, losses: 0, sharersMax: Infinity });
      if (attempt) void this.#perform(pending.machine, attempt);
    });
    for (const store of this.#publish(key, pending)) {
      // React resets a controlled input, and its caret, unless the value changes within the event. Once per turn is
      // enough for that, and a loop of writes then causes one render instead of one for each.
      if (this.#notified.has(store)) continue;
      this.#notified.add(store);
      store.notifyNow();
    }
    this.wake(key);
    return result;
  }

  /**
   * Steps in a microtask, so that a store has finished its change, and the updates of one turn share a record. Pass
   * `key` if the event concerns no other: otherwise each of 10,000 responses would step 10,000 keys.
   */
  wake(key?: string): void {
    if (key === undefined) this.#areAllDue = true;
    else this.#dueKeys.add(key);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      try {
        this.#step();
      } finally {
        // Not earlier, because the stores wake it for the changes of the step itself.
        this.#isScheduled = this.#areAllDue = false;
        this.#dueKeys.clear();
      }
    });
  }

  #step(): void {
    this.#notified.clear();
    this.#abandonEarlierUser();
    for (const store of this.#host.active) store.checkArrivals();
    for (const key of this.#areAllDue ? this.#keys.keys() : this.#dueKeys) {
      const pending = this.#keys.get(key);
      if (!pending) continue;
      for (const attempt of pending.machine.step(runningMs())) void this.#perform(pending.machine, attempt);
      this.#publishIfChanged(key, pending);
    }
    if (this.#keys.size === 0) this.#host.onDone();
    const awaitsRecords = (store: WritingStore) => store.hasReceipts && store.condition === "current";
    if (this.#isCheckDue || !(this.#keys.size > 0 || [...this.#host.active].some(awaitsRecords))) return;
    this.#isCheckDue = true;
    setTimeout(() => {
      this.#isCheckDue = false;
      this.wake();
    }, CHECK_MS);
  }

  #newKey(key: string): PendingKey {
    const onReceipt = (receipt: Receipt, { hasSchema }: Origin) => {
      for (const store of this.#storesOf(key, pending))
        if (store.hasSchema === hasSchema) store.onReceipt(key, receipt);
    };
    const machine = new KeyWrites<WritingStore>(key, onReceipt, (origin) => this.#sourceOf(key, origin));
    const pending: PendingKey = { machine, origins: new Set(), shown: undefined, hasSchema: false };
    this.#keys.set(key, pending);
    return pending;
  }

  /**
   * A store without listeners shows only its own writes. On a server, many requests share one client, and the page
   * that one of them renders must not show what another is writing.
   */
  #storesOf(key: string, { origins }: PendingKey): Set<WritingStore> {
    return new Set([...origins, ...[...this.#host.active].filter((store) => store.selects(key))]);
  }

  /**
   * All listening stores show a pending update, so it must build on the latest value that any of them has. Otherwise
   * an increment through a store that was left at 3 would take a counter from 10 back to 4, until its conflict.
   */
  #sourceOf(key: string, origin: WritingStore): WritingStore {
    const isPeer = (store: WritingStore) =>
      store !== origin && store.selects(key) && store.hasSchema === origin.hasSchema;
    const peers = [...this.#host.active].filter(isPeer);
    return peers.length > 0 && origin.stateOf(key) ? latestOf(key, [origin, ...peers]) : origin;
  }

  #publishIfChanged(key: string, pending: PendingKey): void {
    const { isEmpty, shown } = pending.machine;
    if (isEmpty) this.#keys.delete(key);
    const isSame = shown && pending.shown ? shown.json === pending.shown.json : shown === pending.shown;
    if (isEmpty || !isSame) this.#publish(key, pending);
  }

  /** Returns the stores that show the key. */
  #publish(key: string, pending: PendingKey): Set<WritingStore> {
    pending.shown = pending.machine.shown;
    const stores = this.#storesOf(key, pending);
    for (const store of stores) store.update();
    return stores;
  }

  /** Without a subject, a token that has lost keys may be another visitor's. That cannot concern a single key. */
  #userNumberOf({ onlyKey }: WritingStore): number {
    return this.#changes.user + (onlyKey === undefined ? this.#changes.lostKeys : 0);
  }

  #abandonEarlierUser(): void {
    const before = this.#changes;
    const { user, lostKeys } = (this.#changes = activityOf(this.#host.client).changes);
    if (user === before.user && lostKeys === before.lostKeys) return;
    const isAbandoned = (write: Write<WritingStore>) => write.userNumber !== this.#userNumberOf(write.origin);
    for (const [key, pending] of this.#keys) {
      pending.machine.abandon(isAbandoned);
      this.#publishIfChanged(key, pending);
    }
  }

  async #perform(machine: KeyWrites<WritingStore>, attempt: Attempt<WritingStore>): Promise<void> {
    const request = attempt.state.name === "sent" ? this.#produce(attempt) : this.#read(machine, attempt);
    const response = await request.catch((error: unknown): Response => ({ type: "error", error }));
    this.#abandonEarlierUser();
    machine.onResponse(attempt, response, runningMs(), Math.random());
    this.wake(attempt.key);
    // A current store retries when the next record arrives, because at any other moment a busy writer's next record is
    // already on its way, and the retry would lose. The other stores get no records, and need a timer.
    const { state, writes } = attempt;
    if (state.name === "conflict" && writes[0]!.origin.condition !== "current")
      setTimeout(() => this.wake(attempt.key), state.retryAtMs - state.sinceMs + 1);
  }

  async #read(machine: KeyWrites<WritingStore>, attempt: Attempt<WritingStore>): Promise<Response> {
    const { client, topic } = this.#host;
    const { key, writes } = attempt;
    // A read that ends hands its turn to the next one.
    if (this.#readCount >= READS_MAX) await new Promise<void>((resolve) => this.#waitingReads.push(resolve));
    else this.#readCount++;
    try {
      const valueFormat = writes[0]!.origin.hasSchema ? "schema" : undefined;
      const isWanted = () => machine.isInProgress(attempt);
      const record = isWanted() ? await readKey(client, { topic, key, valueFormat, isWanted }) : undefined;
      return { type: "value", found: keyStateOf(record) };
    } finally {
      const next = this.#waitingReads.shift();
      if (next) next();
      else this.#readCount--;
    }
  }

  async #produce({ key, writes, record, isImmediate }: Attempt<WritingStore>): Promise<Response> {
    const { json, ifVersion } = record!;
    const { origin } = writes[0]!;
    const produced: ProducerRecord & { readonly [STATE]: true } = {
      key,
      value: valueOf(json) ?? null,
      ...(ifVersion === undefined ? placementOf(key, json !== undefined, origin) : conditionOf(ifVersion)),
      [STATE]: true,
      ...(!isImmediate && { [DEFERRED]: true }),
      ...(json && origin.hasSchema && { [WITH_SCHEMA]: true }),
    };
    const ranges = await this.#host.client.produce(this.#host.topic, produced).catch(throwWithStoreHint);
    return { type: "receipt", ranges };
  }
}

/** The store that knows the latest state of the key. It is the first if the states cannot be compared. */
function latestOf(key: string, stores: readonly WritingStore[]): WritingStore {
  let [latest, position] = [stores[0]!, stores[0]!.positionOf(key)];
  for (const store of stores) {
    const own = store.positionOf(key);
    if (own && (!position || isBefore(position, own))) [latest, position] = [store, own];
  }
  // A clear leaves no record, and a load has no tombstones, so the latest state may have no position.
  const hasSeenRemoval = (store: WritingStore) => {
    const state = position && store.hasReadBeyond(key, position) && store.stateOf(key);
    return state && state.json === undefined;
  };
  return stores.find(hasSeenRemoval) ?? latest;
}

function conditionOf(version: string | null): Pick<ProducerRecord, "ifMatch" | "ifNoneMatch"> {
  return version === null ? { ifNoneMatch: "*" } : { ifMatch: version };
}

/**
 * Producers with another partitioner can leave a key in several partitions, and the newest timestamp then counts. So a
 * value stays in its key's partition, and a record gets a timestamp above a future one of the other partitions.
 */
function placementOf(key: string, hasValue: boolean, origin: WritingStore) {
  const known = origin.recordsOf(key);
  const partition = hasValue && known[0]?.text !== null ? known[0]?.partition : undefined;
  // A store of a single key may know only the newest record.
  const rivalMs = known.find((one) => one.partition !== partition || origin.onlyKey === key)?.timestampMs ?? 0;
  return definedFields({ partition, timestampMs: rivalMs >= Date.now() ? rivalMs + 1 : undefined });
}

/** The server's hint is about bodies with many records. */
function throwWithStoreHint(error: ProblemError): never {
  if (error.problem?.kafka_error !== "MESSAGE_TOO_LARGE") throw error;
  throw new ProblemError({ ...error.problem, hint: "split the value over several keys, or raise max.message.bytes" });
}
