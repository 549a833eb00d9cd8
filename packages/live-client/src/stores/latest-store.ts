/**
 * The public face of a latest store. The records are in a `LatestSelection`, which it shares with the client's other
 * stores that select the same keys, and its writes are in the topic's `TopicWrites`.
 */
import type { Problem, RecordsClient } from "../browser-types.ts";
import { signalsOf } from "../freshness.ts";
import { notifyAll } from "../notify-listeners.ts";
import { logProblem } from "../problem-error.ts";
import { withMatchingInitial } from "../snapshot-scope.ts";
import { checkOptions, STORE_OPTIONS } from "../known-options.ts";
import { awaitJoin, awaitLoad } from "./await-load.ts";
import { LatestSelection } from "./latest-selection.ts";
import { readKey } from "./read-key.ts";
import { SharedTopic } from "./shared-topic.ts";
import type { Change, Latest, LatestFunctions, LatestStoreOptions, Loadable, Store } from "./store-types.ts";
import { changedJson, type Json, jsonOf, obstacleOf, storeError, valueOf, writeProblem } from "./write-checks.ts";
import type { UpdateCall, WriteCall, WriteResult } from "./write-model.ts";

/** A program that awaits one write after another would otherwise subscribe again for each. */
const HOLD_AFTER_WRITE_MS = 250;
const PENDING_MAX = 10_000;

/** A store of the latest value of each key of a topic. Throws a TypeError if `initial` is invalid. */
export function latestStore<Value = unknown>(
  client: RecordsClient,
  topic: string,
  options: LatestStoreOptions<Value> = {},
): Store<Latest<Value>> & LatestFunctions<Value> & Loadable<Latest<Value>> {
  const { subscribe, getSnapshot, functions, load } = new LatestStore(client, topic, options);
  return { subscribe, getSnapshot, ...functions, load };
}

export class LatestStore<Value> implements Store<Latest<Value>> {
  readonly #client: RecordsClient;
  readonly #topic: string;
  readonly #options: LatestStoreOptions<Value>;
  readonly #listeners = new Set<() => void>();
  /** At first its own. It changes only while this store has no listeners. */
  #selection: LatestSelection;
  #leaveSelection = () => {};
  #pendingCount = 0;
  /**
   * Set while it shows a selection that others have started, and may lack a record that was acknowledged before its own
   * start (SO7).
   */
  #statusWhileJoining: "loading" | "caught-up" | undefined;
  #last: { readonly source: object; readonly snapshot: Latest<Value> } | undefined;
  #hold: { count: number; readonly release: () => void; timer?: ReturnType<typeof setTimeout> } | undefined;

  constructor(client: RecordsClient, topic: string, options: LatestStoreOptions<Value>) {
    checkOptions("useLatest() or latestStore", options, { ...STORE_OPTIONS, copy: 1 });
    this.#client = client;
    this.#topic = topic;
    this.#options = options;
    this.#selection = new LatestSelection(client, topic, withMatchingInitial("latest", topic, options));
  }

  readonly functions: LatestFunctions<Value> = {
    set: async (key, value) => {
      const json = jsonOf("set", value);
      await this.#writeAndFollow(key, { kind: json === undefined ? "delete" : "set", json });
    },
    delete: async (key) => {
      await this.#writeAndFollow(key, { kind: "delete", json: undefined });
    },
    update: async (key, change) => valueOf<Value>((await this.#writeAndFollow(key, updateOf("update", change))).json),
    tryUpdate: async (key, change) => {
      const { isWritten, json, version } = await this.#write(key, updateOf("tryUpdate", change));
      return { isWritten, value: valueOf<Value>(json), version };
    },
    read: async (key) => {
      if (typeof key !== "string") throw new TypeError(`read() requires a string as its key, but got ${String(key)}`);
      const { valueFormat } = this.#options;
      const record = await readKey<Value>(this.#client, { topic: this.#topic, key, valueFormat });
      return { value: record?.value, version: record?.version, sender: record?.sender };
    },
    toInitial: () => this.#selection.toInitial() as ReturnType<LatestFunctions<Value>["toInitial"]>,
  };

  readonly subscribe = (listener: (snapshot: Latest<Value>) => void): (() => void) => {
    const notify = () => listener(this.getSnapshot());
    if (this.#listeners.size === 0) this.#follow();
    this.#listeners.add(notify);
    notifyAll([notify], (call) => call());
    return () => {
      if (this.#listeners.delete(notify) && this.#listeners.size === 0) this.#leaveSelection();
    };
  };

  readonly getSnapshot = (): Latest<Value> => {
    const source = this.#selection.store.getSnapshot();
    if (source === this.#last?.source) return this.#last.snapshot;
    const { entry, ...state } = source;
    const status = state.status === "caught-up" && this.#statusWhileJoining;
    const { freshness } = this.#selection;
    if (status) Object.assign(state, signalsOf({ ...freshness, status, obstacle: freshness.obstacle ?? "loading" }));
    const functions = { ...this.functions, entry };
    const snapshot = { values: this.#selection.values(this.#options.copy), ...state, ...functions } as Latest<Value>;
    for (const name of Object.keys(functions)) Object.defineProperty(snapshot, name, { enumerable: false });
    this.#last = { source, snapshot };
    return snapshot;
  };

  readonly load = (): Promise<Latest<Value>> => awaitLoad(this, () => this.#selection);

  /**
   * Shows the records of an equal selection before this store has a listener, which saves a hook its empty first
   * render. `getSnapshot()` cannot do that itself: on a server, a page must render only what it was given.
   */
  showShared(): void {
    if (this.#listeners.size > 0 || this.#selection.hasRecords) return;
    const equal = this.#selection.shared?.equalTo(this.#selection);
    if (equal && equal !== this.#selection) this.#adopt(equal);
  }

  #adopt(running: LatestSelection): void {
    this.#statusWhileJoining ??= this.#selection.state.status === "caught-up" ? "caught-up" : "loading";
    this.#selection = running;
    this.#last = undefined;
  }

  #follow(): void {
    const own = this.#selection;
    const equal = own.shared?.equalTo(own);
    if (equal && (equal === own || equal.admit(own))) this.#adopt(equal);
    const onChange = () => notifyAll(this.#listeners, (notify) => notify());
    const leave = this.#selection.join({
      onChange,
      onError: (problem: Problem) => (this.#options.onError ?? logProblem)(problem),
    });
    let stopJoining: (() => void) | undefined;
    this.#leaveSelection = () => {
      stopJoining?.();
      leave();
    };
    if (!this.#statusWhileJoining) return;
    const onJoined = () => {
      stopJoining?.();
      stopJoining = this.#statusWhileJoining = this.#last = undefined;
      onChange();
    };
    if (this.#selection.state.status === "caught-up") stopJoining = awaitJoin(this.#selection, onJoined);
    else onJoined();
  }

  #write(key: string, call: WriteCall): Promise<WriteResult> {
    const selection = this.#selection;
    const obstacle = obstacleOf(key, selection.stateOf(key)?.record, this.#options);
    if (obstacle) throw new TypeError(`the store cannot write the key ${JSON.stringify(key)}: ${obstacle}`);
    if (this.#pendingCount >= PENDING_MAX) throw storeError(writeProblem("full", key));
    const result = SharedTopic.open(this.#client, this.#topic).writes.add(selection, key, call);
    this.#pendingCount++;
    return result.finally(() => this.#pendingCount--);
  }

  /** The write counts as a listener, so the snapshot has its record afterwards, even without any other listener. */
  async #writeAndFollow(key: string, call: WriteCall): Promise<WriteResult> {
    const hold = (this.#hold ??= { count: 0, release: this.subscribe(() => {}) });
    hold.count++;
    clearTimeout(hold.timer);
    try {
      return await this.#write(key, call);
    } finally {
      if (--hold.count === 0)
        hold.timer = setTimeout(() => {
          this.#hold = undefined;
          hold.release();
        }, HOLD_AFTER_WRITE_MS);
    }
  }
}

function updateOf<Value>(method: UpdateCall["method"], change: Change<Value>): UpdateCall {
  const changeJson = (json: Json) => {
    const changed = changedJson(method, json, change);
    // `isWritten` must not claim the deletion of a key that has no value.
    return method === "tryUpdate" && json === undefined && changed === undefined ? null : changed;
  };
  return { kind: "update", method, change: changeJson };
}
