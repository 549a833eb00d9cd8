/** What happens in a run. The pauses are inputs: they let the actions meet the clients in every state. */
import { setTimeout as sleep } from "node:timers/promises";
import { KEYS, type Outage, type Trail } from "./books.ts";
import type { KafkaWrite } from "./kafka-side.ts";
import type { Page, PageStore, Request } from "./page.ts";
import { type Run, STORE_OPTIONS } from "./run.ts";

type Action = (run: Run) => unknown;
type Weighted<Item> = readonly (readonly [weight: number, item: Item])[];

const expand = <Item>(list: Weighted<Item>) =>
  list.flatMap(([weight, item]) => Array.from({ length: weight }, () => item));

const CHANGE_NAMES = expand<Request["change"]>([
  [10, "append"],
  [3, "claim"],
  [3, "release"],
  [6, "appendOrDecline"],
  [4, "appendOrThrow"],
  [1, "oversize"],
]);
const METHODS = expand<Request["method"]>([
  [3, "set"],
  [1, "delete"],
  [5, "update"],
  [5, "tryUpdate"],
  [2, "read"],
]);
/** One key gets most writes, so that they meet. */
const BUSY_KEYS = [...KEYS, "seat-1", "seat-1"];

const ACTIONS = expand<Action>([
  [20, (run) => callInOneTurn(run, run.pick(run.pages), 1)],
  [10, (run) => callInOneTurn(run, run.pick(run.pages), 2 + run.below(4))],
  [5, callFromAllPages],
  [6, callAfterAcknowledgement],
  [6, (run) => run.inBackground(run.kafka.write(kafkaWrite(run)))],
  [3, briefTransaction],
  [1, (run) => run.inBackground(run.kafka.deleteRecords(run.below(run.log.ends.length), run.below(4)))],
  [1, (run) => run.below(2) === 0 && run.inBackground(run.kafka.clear())],
  [5, onStore((page, store) => page.mount(store))],
  [3, onStore((page, store) => page.unmount(store))],
  [2, onStore(remount)],
  [3, onStore(loadAfterWrite)],
  [3, onStore(cacheInitial)],
  [3, onStore(replaceStore)],
  [2, changeLatency],
  [35, (run) => sleep(run.below(60))],
]);
const DISCONNECTS = expand<Action>([
  [1, (run) => withoutResponses(run, run.pick(run.pages), false, async () => {})],
  [2, loseResponses],
]);

/** The first half has no disconnects, because writes pile up behind them, and then rarely meet a current store. */
export async function playActions(run: Run, count: number): Promise<void> {
  for (let step = 0; step < count; step++) {
    await run.pick(step < count / 2 ? ACTIONS : [...ACTIONS, ...DISCONNECTS])(run);
    await run.rest();
  }
}

/**
 * Two situations that random actions reach too rarely, because they need a store without pending writes: a decision
 * on a value that has just been replaced, and a lost response.
 */
export async function playQuietOpening(run: Run): Promise<void> {
  const page = run.pick(run.pages);
  const store = page.stores[0]!;
  page.mount(store);
  await run.settle();
  for (let round = 0; round < 20; round++) {
    const write = kafkaWrite(run);
    const change = run.pick(["appendOrDecline", "appendOrThrow"] as const);
    await run.kafka.write(write);
    await page.call(store, { key: write.key, method: run.pick(["update", "tryUpdate"] as const), change });
  }
  const key = run.pick(KEYS);
  // After this, the store has the key's version, and the update needs no response before it is stored.
  await page.call(store, { key, method: "set" });
  await withoutResponses(run, page, false, () => {
    run.inBackground(page.call(store, { key, method: "update", change: "append" }));
    const { id } = run.books.calls.at(-1)!;
    return run.until(() => (run.log.records.some(({ value }) => value?.includes(id)) ? undefined : `${id} is unsent`));
  });
}

/** No record follows, so only the new log starts can tell the stores. */
export async function clearQuietTopic(run: Run): Promise<void> {
  for (const key of KEYS) await run.kafka.write({ key, isTombstone: false });
  await run.settle();
  await (run.below(2) === 0 ? run.kafka.clear() : run.kafka.deleteRecords(run.below(run.log.ends.length), 1));
  await run.untilHonest();
}

function onStore(act: (page: Page, store: PageStore, run: Run) => void): Action {
  return (run) => {
    const page = run.pick(run.pages);
    act(page, run.pick(page.stores), run);
  };
}

export function kafkaWrite(run: Run): KafkaWrite {
  return { key: run.pick(BUSY_KEYS), isTombstone: run.below(5) === 0 };
}

/** Makes all random choices now, and returns the call, so that the timing of a run does not change its choices. */
function planCall(run: Run, page: Page, key: string): () => Promise<unknown> {
  const [method, change] = [run.pick(METHODS), run.pick(CHANGE_NAMES)];
  // The first store of a page has no filter, and is never replaced.
  const store = run.pick(page.stores.filter(({ selectedKeys }) => selectedKeys.includes(key)));
  return () => page.call(store, { key, method, change: method.endsWith("pdate") ? change : undefined });
}

/** The calls have one key, and go through different stores. */
export function callInOneTurn(run: Run, page: Page, count: number, key = run.pick(BUSY_KEYS)): void {
  for (let made = 0; made < count; made++) run.inBackground(planCall(run, page, key)());
}

function callFromAllPages(run: Run): void {
  const key = run.pick(BUSY_KEYS);
  for (const page of run.pages) callInOneTurn(run, page, 1, key);
}

/** The second call is made in the moment in which its store is most likely to lack the first write. */
function callAfterAcknowledgement(run: Run): void {
  const write = kafkaWrite(run);
  const first = run.below(2) === 0 ? () => run.kafka.write(write) : planCall(run, run.pick(run.pages), write.key);
  run.inBackground(first().then(planCall(run, run.pick(run.pages), write.key)));
}

function loadAfterWrite(page: Page, store: PageStore, run: Run): void {
  const write = kafkaWrite(run);
  const load = async () => {
    await run.kafka.write(write);
    await page.load(store, await run.log.stableOffsets());
  };
  run.inBackground(load());
}

function briefTransaction(run: Run): void {
  const writes = Array.from({ length: 1 + run.below(3) }, () => kafkaWrite(run));
  const [page, openMs] = [run.pick(run.pages), run.pick([0, 50, 1_500])];
  const key = run.pick(KEYS.filter((one) => writes.every((write) => write.key !== one)));
  const whileOpen = () => {
    // Through the backend, because a listening store would wait for its record, and so for the end of the transaction.
    const behind = page.call(page.backend, { key, method: "tryUpdate", change: "append" });
    run.inBackground(behind);
    return Promise.race([behind, sleep(openMs)]);
  };
  run.inBackground(run.kafka.transact(writes, run.below(2) === 0, whileOpen));
}

/** As React's StrictMode does. */
function remount(page: Page, store: PageStore): void {
  page.unmount(store);
  page.mount(store);
}

function cacheInitial(page: Page, { api, options: { filter } }: PageStore, run: Run): void {
  const cache = (initial: ReturnType<typeof api.toInitial>) => run.cached.push({ ...(filter && { filter }), initial });
  if (run.below(2) === 0) cache(api.toInitial());
  // Unlike a store, `latest()` does not retry when its connection is dropped.
  else run.inBackground(page.client.latest<Trail>(run.log.topic.name, { filter }).then(cache, () => {}));
}

function replaceStore(page: Page, store: PageStore, run: Run): void {
  const [fresh, age] = [run.pick(STORE_OPTIONS), run.below(6)];
  if (store !== page.stores[0]) page.removeStore(store);
  const added = page.addStore(run.cached.at(-1 - age) ?? fresh);
  if (run.below(4) > 0) page.mount(added);
}

/** The server gets the writes, and the client learns of it only by sending them again on a new connection. */
function loseResponses(run: Run): void {
  const page = run.pick(run.pages);
  const countStored = () => run.log.records.filter(({ sender }) => sender === page.name).length;
  const before = countStored();
  // The calls may store nothing, or wait for a response that is lost.
  const untilStored = async () => {
    for (let polls = 0; polls < 10 && countStored() === before; polls++) await sleep(20);
  };
  run.inBackground(withoutResponses(run, page, false, untilStored));
  for (const key of [run.pick(KEYS), run.pick(KEYS)]) callInOneTurn(run, page, 2, key);
}

export async function withoutResponses(run: Run, page: Page, isLong: boolean, during: () => Promise<unknown>) {
  const { network } = page;
  const outage: Outage = { client: page.name, isLong, from: run.books.now(), until: Infinity };
  run.books.outages.push(outage);
  network.dropsResponses = true;
  await during();
  // A connection cannot continue after a gap in its bytes.
  network.dropConnections();
  network.dropsResponses = false;
  outage.until = run.books.now();
}

function changeLatency(run: Run): void {
  const delayMs = run.pick([0, 0, 5, 40]);
  run.pick(run.pages).network.delayMs = () => delayMs;
}
