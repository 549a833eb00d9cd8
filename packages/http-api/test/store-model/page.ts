/** One client with its stores. It enters every call and every snapshot in the books. */
import { type Cluster, type Latest, latestStore, type LatestStoreOptions } from "@vitrine/live-client/browser";
import type { Network } from "../page-site.ts";
import { type Books, type Call, CHANGES, contentsOf, KEYS, type Outcome, Refusal, type Result } from "./books.ts";
import type { Sighting, Tick, Trail, Value } from "./books.ts";

export interface PageStore {
  readonly name: string;
  readonly options: LatestStoreOptions<Trail>;
  readonly selectedKeys: readonly string[];
  readonly api: ReturnType<typeof latestStore<Trail>>;
  /** Infinity while it has no listener. */
  listensSince: Tick;
  unsubscribe: () => void;
}

export type Request = Pick<Call, "key" | "method" | "change">;

export class Page {
  /** Also the subject of its token, and so the sender of its records. */
  readonly name: string;
  readonly client: Cluster;
  readonly network: Network;
  readonly stores: PageStore[] = [];
  /** It is not among `stores`, and so never has a listener or records. */
  readonly backend: PageStore;
  readonly #topic: string;
  readonly #books: Books;
  readonly #contents = new WeakMap<Latest<Trail>, string>();
  #storeCount = 0;

  constructor(name: string, { client, network }: Pick<Page, "client" | "network">, topic: string, books: Books) {
    this.name = name;
    this.client = client;
    this.network = network;
    this.#topic = topic;
    this.#books = books;
    this.backend = this.#newStore({});
  }

  addStore(options: LatestStoreOptions<Trail>): PageStore {
    const store = this.#newStore(options);
    this.stores.push(store);
    this.#see(store);
    return store;
  }

  #newStore(options: LatestStoreOptions<Trail>): PageStore {
    const { filter: { key, keyPrefix = "" } = {}, from, initial } = options;
    const kind = [key ?? (keyPrefix || "all"), from && "replayed", initial && "initial"].filter(Boolean).join(" ");
    return {
      name: `store ${++this.#storeCount} (${kind})`,
      options,
      selectedKeys: KEYS.filter((one) => one === (key ?? one) && one.startsWith(keyPrefix)),
      api: latestStore<Trail>(this.client, this.#topic, options),
      listensSince: Infinity,
      unsubscribe: () => {},
    };
  }

  removeStore(store: PageStore): void {
    this.unmount(store);
    this.stores.splice(this.stores.indexOf(store), 1);
  }

  mount(store: PageStore): void {
    if (store.listensSince < Infinity) return;
    store.listensSince = this.#books.now();
    store.unsubscribe = store.api.subscribe((snapshot) => this.#see(store, { snapshot }));
  }

  unmount(store: PageStore): void {
    store.unsubscribe();
    store.listensSince = Infinity;
  }

  /** Resolves when the call has ended, whatever its outcome. */
  async call(store: PageStore, request: Request): Promise<Call> {
    const books = this.#books;
    const id = books.newWrite();
    const times = { calledAt: books.now(), endedAt: Infinity };
    const call: Call = { id, client: this.name, store: store.name, ...request, ...times, inputs: [] };
    books.calls.push(call);
    try {
      call.outcome = { type: "resolved", ...(await invoke(store, call)) };
      books.acknowledge(id);
    } catch (error) {
      call.outcome = outcomeOf(error as Error);
    }
    call.endedAt = books.now();
    this.seeAll(false);
    return call;
  }

  async load(store: PageStore, stableOffsets: readonly number[]): Promise<void> {
    const snapshot = await store.api.load();
    const { status, staleReason } = snapshot;
    if (status !== "caught-up" || (staleReason !== null && staleReason !== "transaction"))
      this.#books.faults.push(`load() of ${this.name}/${store.name} resolved too early: ${contentsOf(snapshot)}`);
    // As a store of its own, because the store may have shown a later snapshot before the promise resolved.
    const loaded = { ...store, name: `a load of ${store.name} at ${this.#books.now()}`, listensSince: Infinity };
    this.#see(loaded, { snapshot, stableOffsets });
  }

  close(): void {
    for (const store of this.stores) this.unmount(store);
    this.client.close();
  }

  seeAll(isAtRest: boolean): void {
    const at = this.#books.now();
    for (const store of this.stores) this.#see(store, { at, isAtRest });
  }

  #see({ name, selectedKeys, listensSince, api }: PageStore, known: Partial<Sighting> = {}): void {
    const { at = this.#books.now(), snapshot = api.getSnapshot(), isAtRest = false, stableOffsets } = known;
    const contents = this.#contents.getOrInsertComputed(snapshot, () => contentsOf(snapshot));
    const store = { client: this.name, store: name, selectedKeys, listensSince };
    this.#books.sightings.push({ ...store, at, isAtRest, stableOffsets, snapshot, contents });
  }
}

async function invoke({ api }: PageStore, { id, key, method, change, inputs }: Call): Promise<Result> {
  const decide = (value: Value) => {
    inputs.push(value);
    return CHANGES[change!](id, value);
  };
  if (method === "read") return await api.read(key);
  if (method === "tryUpdate") return await api.tryUpdate(key, decide);
  if (method === "update") return { value: await api.update(key, decide) };
  await (method === "set" ? api.set(key, [id]) : api.delete(key));
  return {};
}

function outcomeOf(error: Error & { readonly problem?: object }): Outcome {
  if (error instanceof Refusal) return { type: "threw", seen: error.seen };
  return { type: "failed", problem: error.problem ?? { detail: error.stack! } };
}
