/** Drives `PendingWrites` for a latest store: its requests, its timer and the public functions. */
import type { ProducerRecord, RecordsClient } from "../browser-types.ts";
import { activityOf, DEFERRED, WITH_SCHEMA } from "../client-activity.ts";
import { definedFields } from "../defined-fields.ts";
import { ProblemError, userChanged } from "../problem-error.ts";
import type { Overlay } from "./key-table.ts";
import { type Attempt, PendingWrites, type Phase, type StoredState, type Write } from "./pending-writes.ts";
import type { LatestStoreOptions, LatestWrites, Store } from "./store-types.ts";
import { changedJson, type Json, jsonOf, obstacleOf, valueOf, writeError, writeProblem } from "./write-checks.ts";

const PENDING_MAX = 10_000;
const CHECK_MS = 250;

interface Host {
  readonly client: RecordsClient;
  readonly store: Store<unknown>;
  stored(): StoredState;
  update(): void;
  notifyNow(): void;
}

export class StoreWriter<Value> {
  readonly #host: Host;
  readonly #topic: string;
  readonly #options: LatestStoreOptions<Value>;
  #pending = new PendingWrites();
  #shown = new Map<string, Json>();
  #overlay: Overlay<Value> = new Map();
  #userChanges = 0;
  #isScheduled = false;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(host: Host, topic: string, options: LatestStoreOptions<Value>) {
    this.#host = host;
    this.#topic = topic;
    this.#options = options;
  }

  readonly functions: LatestWrites<Value> = {
    set: async (key, value) => this.#add(key, { json: jsonOf("set", value) }).then(() => {}),
    delete: (key) => this.#add(key, { json: undefined }).then(() => {}),
    update: async (key, change) =>
      valueOf<Value>(await this.#add(key, { json: undefined, change: (json) => changedJson(json, change) })),
  };

  /** The overlay and each of its values stay the same object until they change, so that a page can memoize. */
  overlay(): Overlay<Value> {
    const before = this.#shown;
    const shown = [...(this.#shown = this.#ofUser().shown(this.#host.stored()))];
    const isSame = ([key, json]: [string, Json]) => before.has(key) && before.get(key) === json;
    if (shown.length !== before.size || !shown.every(isSame))
      this.#overlay = new Map(shown.map((one) => [one[0], isSame(one) ? this.#overlay.get(one[0]) : valueOf(one[1])]));
    return this.#overlay;
  }

  /** Steps in a microtask, so that the store has finished its change, and updates of one turn share a record. */
  wake(): void {
    if (this.#isScheduled || this.#pending.size === 0) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      const pending = this.#ofUser();
      const { size } = pending;
      const due = pending.step(this.#host.stored(), performance.now());
      for (const attempt of due) void this.#perform(attempt, pending);
      if (due.length > 0 || pending.size !== size) this.#host.update();
      this.#isScheduled = false;
    });
  }

  #add(key: string, write: Pick<Write, "json" | "change">): Promise<Json> {
    return new Promise((resolve, reject) => {
      const pending = this.#ofUser();
      const isFirstOfTurn = !this.#isScheduled;
      const obstacle = obstacleOf(key, this.#host.stored().get(key), this.#options);
      if (obstacle) throw new TypeError(`the store cannot write the key ${JSON.stringify(key)}: ${obstacle}`);
      if (pending.size >= PENDING_MAX) throw writeError(writeProblem("full", key));
      this.#timer ??= this.#startChecks();
      const { ended } = this.#host.stored();
      if (ended) throw writeError(ended);
      const attempt = pending.add(key, { ...write, resolve, reject }, performance.now());
      if (attempt) void this.#perform(attempt, pending);
      this.#host.update();
      // React resets a controlled input, and its caret, unless the value changes within the event.
      if (isFirstOfTurn) this.#host.notifyNow();
    });
  }

  /** Pending writes are a listener, so they complete after an unmount. */
  #startChecks() {
    const release = this.#host.store.subscribe(() => {});
    return setInterval(() => {
      if (this.#pending.size > 0) return this.wake();
      clearInterval(this.#timer);
      this.#timer = undefined;
      release();
    }, CHECK_MS);
  }

  /** The writes of the current user. Those of an earlier one are no longer shown or sent (PW7). */
  #ofUser(): PendingWrites {
    const { user, lostKeys } = activityOf(this.#host.client).changes;
    const changes = user + (this.#options.filter?.key === undefined ? lostKeys : 0);
    if (changes === this.#userChanges) return this.#pending;
    this.#userChanges = changes;
    abandon(this.#pending);
    return (this.#pending = new PendingWrites());
  }

  async #perform(attempt: Attempt, pending: PendingWrites): Promise<void> {
    const phase = await this.#request(attempt).catch((error: unknown): Phase => ({ type: "failed", error }));
    pending.onResult(attempt, phase, performance.now(), Math.random());
    if (pending === this.#pending) this.wake();
    else abandon(pending);
  }

  async #request({ key, writes, version, phase }: Attempt): Promise<Phase> {
    const { client } = this.#host;
    const { valueFormat, filter } = this.#options;
    if (phase.type === "reading") {
      const { records } = await client.latest(this.#topic, { filter: { key }, valueFormat });
      return { type: "read", record: records.find((record) => record.key === key) };
    }
    const { json, change, isDeferred } = writes.at(-1)!;
    const known = change ? [] : this.#host.stored().recordsOf(key);
    // A value stays in its key's partition, and must be newer than the records of the others (PW9).
    const partition = json && known[0]?.text !== null ? known[0]?.partition : undefined;
    // A store of a single key may know only the newest record.
    const rivalMs = known.find((one) => one.partition !== partition || filter?.key === key)?.timestampMs ?? 0;
    const timestampMs = rivalMs >= Date.now() ? rivalMs + 1 : undefined;
    const record: ProducerRecord = {
      key,
      value: valueOf(json) ?? null,
      ...(version === null ? { ifNoneMatch: "*" } : definedFields({ ifMatch: version, partition, timestampMs })),
      ...(isDeferred && { [DEFERRED]: true }),
      ...(json && valueFormat === "schema" && { [WITH_SCHEMA]: true }),
    };
    return { type: "stored", ranges: await client.produce(this.#topic, record).catch(throwWithStoreHint) };
  }
}

/** Fails the unsent writes, and settles the others by their receipts. */
function abandon(pending: PendingWrites): void {
  pending.step(
    {
      hasLoaded: false,
      isCurrent: false,
      ended: userChanged(),
      get: () => undefined,
      recordsOf: () => [],
      hasPassed: () => true,
    },
    0,
  );
}

/** The server's hint is about bodies with many records. */
function throwWithStoreHint(error: ProblemError): never {
  if (error.problem?.kafka_error !== "MESSAGE_TOO_LARGE") throw error;
  throw new ProblemError({ ...error.problem, hint: "split the value over several keys, or raise max.message.bytes" });
}
