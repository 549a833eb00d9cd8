/** Every kind of reader on one client, beside a server that does things in a generated order. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { type ConnectionStatus, connect, feedStore, latestStore, tableStore } from "../src/browser.ts";
import type { StaleReason, TableState } from "../src/browser-types.ts";
import type { Store } from "../src/stores/store-types.ts";
import { countingTokens, problem, requests, scriptNetwork, socket, tick, URL_A } from "./scripted-network.ts";

scriptNetwork();

type Signals = Omit<TableState, "error">;
interface Sub {
  readonly id: number;
  readonly topics?: readonly string[];
  readonly table?: string;
  readonly view?: string;
}

/** Serves empty topics and tables, but responds only when it is told to. */
class Server {
  /** The connection has ended, and no other has been welcomed since. */
  isLost = false;
  caller = "ann";
  readonly #subs = new Map<number, Sub>();
  #welcomed: object | undefined;

  get subs(): Sub[] {
    if (this.#welcomed !== socket() || socket().isClosed) return [];
    for (const { t, ...frame } of socket().take())
      if (t === "sub") this.#subs.set(frame["id"] as number, frame as unknown as Sub);
      else if (t === "unsub") this.#subs.delete(frame["id"] as number);
    return [...this.#subs.values()];
  }

  async welcome(): Promise<void> {
    if (this.#welcomed === socket() || socket().isClosed) return;
    [this.#welcomed, this.isLost] = [socket(), false];
    this.#subs.clear();
    await socket().welcome({ caller: this.caller });
  }

  async load(): Promise<void> {
    for (const request of requests.splice(0)) await request.respond({ records: [], end: "0:0" });
  }

  catchUp({ id, topics = [], table, view }: Sub): Promise<void> {
    if (table) return socket().emit({ t: "table", id, event: "caught-up", data: {} });
    if (view) return socket().emit({ t: "snap", id, cols: ["name"], rows: [["a"], ["b"]] });
    const start = Object.fromEntries(topics.map((topic) => [topic, "0:0"]));
    return socket().emit(
      { t: "subbed", id, start },
      ...topics.flatMap((topic) => [
        { t: "availability", id, topic, unavailable: [] },
        { t: "progress", id, topic, behind: null },
        { t: "caught_up", id, topic, next: "0:0" },
      ]),
    );
  }

  disturb({ id, topics: [topic] = [], table, view }: Sub, choice: number): Promise<void> {
    if (view) return socket().emit({ t: "clock", ts: 1, ages: {}, outage: choice % 2 === 0 });
    const missing = problem(404, "unknown-topic", { kafka_error: "UNKNOWN_TOPIC_OR_PARTITION", topic });
    const frames = table
      ? [
          { t: "table", event: "reset", data: {} },
          { t: "table", event: "stale", data: { message: "stopped", since: 1 } },
          { t: "table", event: "waiting", data: { ...problem(404), error_code: 40400 } },
          { t: "error", problem: problem(422) },
        ]
      : [
          { t: "subbed", start: { [topic!]: "0:0" } },
          { t: "availability", topic, unavailable: [0] },
          { t: "progress", topic, behind: "transaction" },
          { t: "error", problem: missing },
          { t: "error", problem: problem(503, "busy", { retriable: true }) },
          { t: "error", problem: problem(422) },
        ];
    const frame = frames[choice % frames.length]!;
    if (frame.t === "error") this.#subs.delete(id);
    return socket().emit({ id, ...frame });
  }
}

/** What must hold within one set of signals, at any moment. */
function contradictionOf({ status, isCurrent, staleReason }: Signals): string | undefined {
  if (isCurrent !== (staleReason === null)) return "isCurrent and staleReason";
  if (isCurrent && status !== "caught-up") return "isCurrent and status";
  if (staleReason !== "inactive" && (status === "error") !== (staleReason === "error")) return "error";
}

/** Turns a subscription's callbacks into the signals of a store. */
function subscribe(client: ReturnType<typeof connect>, topics: readonly string[], faults: string[]) {
  const caughtUp = new Set<string>();
  const seen = { isCurrent: false, staleReason: "loading" as StaleReason | null, hasFailed: false };
  const subscription = client.subscribe(topics, () => {}, {
    onCaughtUp: (topic) => caughtUp.add(topic),
    onReset: () => caughtUp.clear(),
    onStaleReason: (reason) => (seen.staleReason = reason),
    onCurrent(isCurrent) {
      if (isCurrent === seen.isCurrent || isCurrent !== (seen.staleReason === null)) faults.push("onCurrent");
      seen.isCurrent = isCurrent;
    },
    onGap() {},
    onError: () => (seen.hasFailed = true),
  });
  const read = (): Signals => ({
    status: seen.hasFailed ? "error" : caughtUp.size === topics.length ? "caught-up" : "loading",
    isCurrent: seen.isCurrent,
    staleReason: seen.staleReason,
  });
  return { read, leave: () => subscription.close() };
}

function listen(store: Store<Signals>, faults: string[]) {
  const leave = store.subscribe((snapshot) => faults.push(...[contradictionOf(snapshot) ?? []].flat()));
  return { read: store.getSnapshot, leave };
}

test.each(Array.from({ length: 30 }, (_, seed) => seed))("the signals never disagree: seed %d (FR10)", async (seed) => {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)];
  vi.spyOn(console, "error").mockImplementation(() => {});
  vi.spyOn(console, "warn").mockImplementation(() => {});
  const [client, server, faults] = [connect(URL_A, { token: countingTokens() }), new Server(), [] as string[]];
  let connection: ConnectionStatus;
  client.onStatus((status) => (connection = status));
  await tick();
  const stores = {
    feed: feedStore(client, ["a", "b"]),
    latest: latestStore(client, "a"),
    equalLatest: latestStore(client, "a"),
    table: tableStore(client, "t"),
  };
  const starts = Object.entries({
    subscription: () => subscribe(client, ["a"], faults),
    twoTopics: () => subscribe(client, ["a", "b"], faults),
    ...Object.fromEntries(Object.entries(stores).map(([name, store]) => [name, () => listen(store, faults)])),
  });
  const readers = new Map<string, ReturnType<typeof listen>>();
  const onSub = (act: (sub: Sub) => Promise<void>) => {
    const sub = pick(server.subs);
    return sub && act(sub);
  };
  const steps = {
    toggle() {
      const [name, start] = pick(starts)!;
      readers.get(name)?.leave();
      if (!readers.delete(name)) readers.set(name, start());
    },
    welcome: () => server.welcome(),
    load: () => server.load(),
    catchUp: () => onSub((sub) => server.catchUp(sub)),
    disturb: () => onSub((sub) => server.disturb(sub, randomBelow(random, 12))),
    wait: () => tick(300),
    drop() {
      // Another failed attempt would make the client fall back to SSE.
      if (server.isLost) return server.welcome();
      server.isLost = true;
      return socket().drop(pick([4000, 4403]));
    },
    signIn() {
      server.isLost ||= connection.state === "live";
      server.caller = pick(["ann", "bob"])!;
      return client.renewToken();
    },
  };
  const often = ["toggle", "welcome", "load", "catchUp", "catchUp", "disturb", "wait"] as const;
  const names = [...often, ...often, ...often, "drop", "signIn"] as const;
  const history: string[] = [];
  for (let step = 0; step < 150; step++) {
    history.push(pick(names)!);
    await steps[history.at(-1) as keyof typeof steps]();
    await tick(20);
    if (connection!.state === "live") await socket().emit({ t: "heartbeat" });
    else if (connection!.state !== "connecting") server.isLost = true;
    for (const [name, { read }] of readers) {
      const { status, isCurrent, staleReason } = read();
      const context = `${name} is ${status} and ${staleReason} after ${history.slice(-6).join()}`;
      expect([contradictionOf({ status, isCurrent, staleReason }), faults], context).toEqual([undefined, []]);
      expect(isCurrent && connection!.state !== "live", context).toBe(false);
      expect(staleReason === "disconnected", context).toBe(server.isLost && status !== "error");
    }
  }

  // Without this, signals that never became current would pass. A load may first wait for a backoff of 5 s.
  await steps.signIn();
  for (let round = 0; round < 8; round++) {
    await tick(1_000);
    await server.welcome();
    await server.load();
    for (const sub of server.subs) await server.catchUp(sub);
  }
  await tick(20);
  for (const [name, { read }] of readers) expect([null, "error"], name).toContain(read().staleReason);
  client.close();
  for (const name of readers.keys())
    if (name in stores) expect(readers.get(name)!.read()).toMatchObject({ isCurrent: false, staleReason: "inactive" });
});
