/**
 * Drives every kind of reader through seeded rounds, each of which changes the log during a disruption. Every record
 * must arrive once and in order, unless it was compacted or a gap reports it. A group member may also get records again
 * after an assignment, if they were not committed. The seed fixes the actions, but not the timing of the sockets.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, onTestFinished } from "vitest";
import { Network } from "../page-site.ts";
import { type Group, PARTITIONS, ReaderModel } from "./model.ts";
import {
  type Environment,
  longPoll,
  ndjsonTail,
  type Reader,
  restMember,
  socketMember,
  sseTail,
  subscriber,
} from "./readers.ts";
import { eventually, type Site, SiteTopic } from "./site.ts";

export const DISRUPTIONS = [
  "none",
  "pause",
  "reload",
  "outage",
  "lostResponses",
  "halfOpen",
  "busyReconnect",
  "gatewayRestart",
  "brokerRestart",
] as const;
export const CHANGES = ["write", "retention", "compaction", "recreation", "absence"] as const;
export type Round = readonly [disruption: (typeof DISRUPTIONS)[number], ...changes: (typeof CHANGES)[number][]];

/** The key of the filtered subscriber. Other keys are mostly unique, so that they survive compaction. */
const KEY = "followed";

export class ModelRun {
  readonly #site: Site;
  readonly #topic: SiteTopic;
  readonly #below: (end: number) => number;
  /** Readers have their own sequence, because the number of their batches varies between runs. */
  readonly #jitter: (end: number) => number;
  readonly #readers: (Reader & { readonly model: ReaderModel; readonly network: Network })[] = [];
  readonly #groups: Group[] = [];
  readonly #rounds: string[] = [];
  readonly #busy = new Set<ReaderModel>();
  /** Applications do not finish a batch before it resolves. */
  #hold: Promise<void> | undefined;

  constructor(site: Site, seed: number) {
    const [random, jitter] = [seededRandom(seed), seededRandom(~seed)];
    this.#site = site;
    this.#topic = new SiteTopic(site);
    this.#below = (end) => randomBelow(random, end);
    this.#jitter = (end) => randomBelow(jitter, end);
  }

  /** `hasSharedGroup` adds a group with both kinds of member. Each of its rebalances waits for a heartbeat. */
  async start({ hasSharedGroup = false } = {}): Promise<void> {
    await this.#topic.create();
    await this.#add("WebSocket client", subscriber);
    await this.#add("filtered client", (environment) => subscriber(environment, KEY), { key: KEY });
    await this.#add("SSE client", subscriber, { blocksWebSockets: true });
    await this.#add("SSE tail", sseTail);
    await this.#add("NDJSON tail", ndjsonTail);
    await this.#add("long poll", longPoll);
    for (const members of [[socketMember], [restMember], ...(hasSharedGroup ? [[socketMember, restMember]] : [])]) {
      const group: Group = { name: `group-${this.#groups.length}`, processed: new Map(), committed: new Map() };
      this.#groups.push(group);
      for (const join of members)
        await this.#add(`${join.name} of ${group.name}`, (environment) => join(environment, group.name), { group });
    }
    await this.#settle();
  }

  /** Every disruption once, in random order and with random changes. */
  randomRounds(): Round[] {
    const left = [...DISRUPTIONS];
    return DISRUPTIONS.map(() => [
      left.splice(this.#below(left.length), 1)[0]!,
      ...Array.from({ length: 1 + this.#below(4) }, () => CHANGES[this.#below(CHANGES.length)]!),
    ]);
  }

  async play([disruption, ...changes]: Round): Promise<void> {
    this.#rounds.push(`${disruption}(${changes.join()})`);
    for (const { network } of this.#readers) network.delayMs = this.#below(3) === 0 ? () => this.#jitter(8) : () => 0;
    await this.#write();
    await this.#disruptions[disruption](async () => {
      for (const change of changes) {
        await this.#write();
        await this.#changes[change]();
      }
    });
    await this.#settle();
  }

  /** Waits until every group has committed all records. */
  async expectCommitted(): Promise<void> {
    const { logs } = this.#topic;
    for (const group of this.#groups)
      await this.#until(async () => {
        await this.#topic.loadCommitted(group);
        return logs.every((log) => group.committed.get(log) === log.records.length) ? [] : [`${group.name} has lag`];
      });
  }

  readersWithoutGap(reason: string): string[] {
    return this.#readers.flatMap(({ model }) => (model.gapReasons.has(reason) ? [] : model.name));
  }

  readonly #changes: Record<(typeof CHANGES)[number], () => Promise<void>> = {
    write: () => this.#write(40),
    retention: () => this.#topic.deleteRecords(this.#below(PARTITIONS.length), this.#below(2)),
    compaction: () => this.#topic.compact(),
    recreation: () => this.#topic.recreate(this.#below(3) * 30),
    absence: () => this.#topic.recreate(this.#below(1_500)),
  };

  readonly #disruptions: Record<Round[0], (change: () => Promise<void>) => Promise<void>> = {
    none: (change) => change(),
    pause: async (change) => {
      for (const reader of this.#readers) reader.setPaused?.(true);
      await this.#whileBusy(change);
      for (const reader of this.#readers) reader.setPaused?.(false);
    },
    reload: (change) =>
      this.#whileBusy(async () => {
        await change();
        for (const reader of this.#readers) reader.reload?.();
      }),
    outage: (change) => this.#whileOffline(change),
    lostResponses: (change) => this.#withoutResponses(change, (network) => network.dropConnections()),
    halfOpen: (change) => this.#withoutResponses(change, (network) => network.abandonConnections()),
    busyReconnect: (change) =>
      this.#whileBusy(async () => {
        const clients = this.#readers.filter((reader) => "connection" in reader);
        // A member of a shared group may have no partition.
        const subscribers = clients.filter(({ model }) => model.name.endsWith("client"));
        await this.#write();
        await this.#until(() =>
          subscribers.flatMap(({ model }) => (this.#busy.has(model) ? [] : `${model.name} is idle`)),
        );
        const before = clients.map((client) => client.connection!());
        await this.#whileOffline(change);
        await this.#until(() =>
          clients.flatMap((one, index) => (one.connection!() > before[index]! ? [] : `${one.model.name} is offline`)),
        );
      }),
    gatewayRestart: (change) => this.#whileOffline(() => this.#site.restart(false).then(change), false),
    brokerRestart: (change) => this.#whileOffline(() => change().then(() => this.#site.restart(true)), false),
  };

  async #whileBusy(act: () => Promise<void>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#hold = promise;
    await act().finally(resolve);
  }

  async #withoutResponses(act: () => Promise<void>, disconnect: (network: Network) => void): Promise<void> {
    // Readers that are up to date wait for records, so these are what they lose.
    await this.#settle();
    for (const { network } of this.#readers) network.dropsResponses = true;
    await act();
    for (const { network } of this.#readers) {
      disconnect(network);
      network.dropsResponses = false;
    }
  }

  /** New connections wait until `act` has finished. */
  async #whileOffline(act: () => Promise<void>, dropsConnections = true): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<number>();
    for (const { network } of this.#readers) {
      network.port = promise;
      if (dropsConnections) network.dropConnections();
    }
    await act();
    resolve(this.#site.port());
  }

  /** Every reader gets a record in each partition. */
  #write(countMax = 4): Promise<void> {
    const keys = () => [KEY, ...Array.from({ length: 1 + this.#below(countMax) }, () => `key-${this.#below(200)}`)];
    return this.#topic.write(PARTITIONS.flatMap((partition) => keys().map((key) => ({ partition, key }))));
  }

  async #settle(): Promise<void> {
    await this.#write();
    await this.#until(() =>
      this.#readers.flatMap(({ model }) => (this.#busy.has(model) ? `${model.name} is busy` : model.missing())),
    );
    for (const group of this.#groups) await this.#topic.loadCommitted(group);
  }

  /** Waits until nothing is pending. A violation ends the wait at once. */
  async #until(pending: () => string[] | Promise<string[]>): Promise<void> {
    const violations = () => this.#readers.flatMap(({ model }) => model.violations);
    const expectNone = (problems: readonly string[]) => {
      if (problems.length > 0) expect.fail(`${problems.join("\n")}\nrounds: ${this.#rounds.join(" ")}`);
    };
    await eventually(async () => violations().length > 0 || expectNone(await pending()));
    expectNone(violations());
  }

  async #add(
    name: string,
    open: (environment: Environment) => Reader,
    options: { readonly key?: string; readonly group?: Group; readonly blocksWebSockets?: boolean } = {},
  ): Promise<void> {
    const model = new ReaderModel(name, this.#topic, options);
    const network = new Network(this.#site.port(), options.blocksWebSockets ?? false);
    const stop = new AbortController();
    onTestFinished(() => {
      stop.abort();
      network.close();
    });
    const chance = () => this.#jitter(3) === 0;
    const work = async () => {
      this.#busy.add(model);
      if (chance()) await sleep(this.#jitter(10));
      await this.#hold;
      this.#busy.delete(model);
    };
    const reader = open({ url: await network.listen(), topic: this.#topic, model, signal: stop.signal, work, chance });
    this.#readers.push({ ...reader, model, network });
  }
}
