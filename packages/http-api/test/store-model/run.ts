/** One seeded run: a topic, three clients with their stores, and the waits for what must become true. */
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import type { LatestStoreOptions } from "@vitrine/live-client/browser";
import type { Site } from "../page-site.ts";
import { Books, describeCall, KEYS, MESSAGE_BYTES_MAX, type Tick, type Trail } from "./books.ts";
import { isShownBy } from "./check-snapshots.ts";
import { KafkaSide } from "./kafka-side.ts";
import { describeHistory, historyOf, type KeyHistory } from "./key-history.ts";
import { LogCopy } from "./log-copy.ts";
import { Page } from "./page.ts";

/** Far more than the few seconds for which a store may be behind, and less than the minute of its probes (CS11). */
const CONDITION_LIMIT_MS = 45_000;

export const STORE_OPTIONS: readonly LatestStoreOptions<Trail>[] = [
  {},
  {},
  {},
  { filter: { key: "seat-1" } },
  { filter: { key: "seat-1" } },
  { filter: { key: "cart-1" } },
  { filter: { keyPrefix: "seat-" } },
  { from: "earliest" },
];

export class Run {
  readonly books: Books;
  readonly log: LogCopy;
  readonly kafka: KafkaSide;
  readonly pages: Page[] = [];
  /** Results of `latest()` and `toInitial()`, which become outdated like those in a cached page. */
  readonly cached: LatestStoreOptions<Trail>[] = [];
  readonly #random: Random;
  readonly #inProgress = new Set<Promise<unknown>>();

  static async start(site: Site, seed: number): Promise<Run> {
    const topic = await site.newTopic(1 + (Math.abs(seed) % 3));
    await site.admin("PATCH", `/topics/${topic}/config`, {
      "max.message.bytes": String(MESSAGE_BYTES_MAX),
      "retention.ms": "-1",
    });
    const books = new Books();
    const run = new Run(site, seed, books, await LogCopy.start(site.engine, topic, books));
    for (const subject of ["ann", "bob", "eve"]) {
      const grant = () => ({ subject, topics: [topic], operations: ["READ", "WRITE"] });
      const page = new Page(subject, await site.page(grant, { blocksWebSockets: subject === "eve" }), topic, books);
      for (const options of [{}, {}, ...Array.from({ length: 3 }, () => run.pick(STORE_OPTIONS))]) {
        const store = page.addStore(options);
        if (run.below(3) > 0) page.mount(store);
      }
      run.pages.push(page);
    }
    return run;
  }

  private constructor(site: Site, seed: number, books: Books, log: LogCopy) {
    this.#random = seededRandom(seed);
    this.books = books;
    this.log = log;
    this.kafka = new KafkaSide(site.engine, log, books);
  }

  below(end: number): number {
    return randomBelow(this.#random, end);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  historyOf(key: string): KeyHistory {
    return historyOf(key, this.log.records, this.books);
  }

  /** Lets the work continue beside the next actions. */
  inBackground(work: Promise<unknown>): void {
    const tracked = work
      .catch((error: Error) => this.books.faults.push(`an action failed: ${error.stack}`))
      .finally(() => this.#inProgress.delete(tracked));
    this.#inProgress.add(tracked);
  }

  /** Lets all microtasks finish, and then looks at every store. */
  async rest(): Promise<void> {
    await nextTurn();
    for (const page of this.pages) page.seeAll(true);
  }

  /** Repairs the networks, and waits until every call has ended and every listening store is current and right. */
  async settle(): Promise<void> {
    for (const { network } of this.pages)
      Object.assign(network, { delayMs: () => 0, responseBytesPerSecond: Infinity });
    await this.untilActionsEnd();
    await this.log.catchUp();
    const at = this.books.now();
    await this.until(() => this.#findStoreBehind(at, false));
  }

  async untilActionsEnd(): Promise<void> {
    await this.until(() => {
      const open = this.books.calls.filter(({ outcome }) => !outcome).map(describeCall);
      const reasons = this.pages.map(({ name, stores }) => {
        return `${name}: ${stores.map((one) => `${one.name} ${one.api.getSnapshot().staleReason}`).join(", ")}`;
      });
      return this.#inProgress.size > 0
        ? ["an action has not ended; the open calls are:", ...open, ...reasons].join("\n")
        : undefined;
    });
  }

  /** Waits until every listening store has all that was acknowledged before the call, or admits that it is stale. */
  async untilHonest(): Promise<void> {
    await this.log.catchUp();
    const at = this.books.now();
    await this.until(() => this.#findStoreBehind(at, true));
  }

  /** Polls until there is no obstacle. Throws the obstacle if it persists. */
  async until(findObstacle: () => string | undefined): Promise<void> {
    const limit = AbortSignal.timeout(CONDITION_LIMIT_MS);
    for (;;) {
      const isLast = limit.aborted;
      await this.rest();
      const obstacle = findObstacle();
      if (obstacle === undefined) return;
      if (isLast) throw new Error(obstacle);
      await sleep(100);
    }
  }

  #findStoreBehind(at: Tick, mayBeStale: boolean): string | undefined {
    const histories = new Map(KEYS.map((key) => [key, this.historyOf(key)]));
    for (const page of this.pages)
      for (const { name, api, selectedKeys } of page.stores.filter(({ listensSince }) => listensSince < Infinity)) {
        const { isCurrent, staleReason, entry } = api.getSnapshot();
        if (!isCurrent && mayBeStale) continue;
        if (!isCurrent) return `${page.name}/${name} stays stale, with the reason ${staleReason}`;
        for (const key of selectedKeys) {
          const history = histories.get(key)!;
          if (entry(key)?.isPending && mayBeStale) continue;
          if (history.some((state) => state.until > at && isShownBy(state, entry(key)))) continue;
          const fault = `${page.name}/${name} stays current, but has ${JSON.stringify(entry(key))} for ${key} at ${at}`;
          return `${fault}\n${describeHistory(history, history.length - 4)}`;
        }
      }
  }
}
