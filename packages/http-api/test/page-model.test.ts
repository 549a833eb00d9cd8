/** Drives the browser client with seeded actions and network faults, and compares what it got with the stored log. */
import { setTimeout as sleep } from "node:timers/promises";
import { randomBelow, seededRandom } from "@vitrine/core";
import type { Problem, Subscription } from "@vitrine/live-client/browser";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { startSite } from "./page-site.ts";

const site = await startSite();
const SEEDS = Array.from({ length: 4 }, (_, run) => fc.readConfigureGlobal().seed! + run);
const STEPS = 250;
const LAST = 3;

interface Write {
  readonly key: string;
  readonly value: number;
  readonly isOwn: boolean;
  /** The step at which it was confirmed. */
  confirmedAt?: number;
  problem?: Problem & { readonly side_effects?: string };
}

interface Reader {
  readonly key: string;
  readonly from: "earliest" | "latest" | number;
  readonly step: number;
  readonly values: number[];
  readonly errors: Problem[];
  handle: Subscription;
  isClosed?: boolean;
}

test.each(SEEDS)(
  "every subscriber sees exactly its records, seed %d (PC2 PC4 PC7 WB5 WB8 WB9)",
  async (seed) => {
    const random = seededRandom(seed);
    const below = (end: number) => randomBelow(random, end);
    const pick = <Item>(items: readonly Item[]) => items[below(items.length)];
    const topic = await site.newTopic(3);
    const rooms = ["room-0"];
    const { client, network } = await site.page(
      () => ({ subject: "ann", topics: [topic], operations: ["READ", "WRITE"], keys: rooms }),
      { blocksWebSockets: seed % 2 === 1 },
    );
    // The delays have their own sequence, because the number of chunks varies between runs.
    const jitter = seededRandom(~seed);
    const writes: Write[] = [];
    const readers: Reader[] = [];
    const pending: Promise<unknown>[] = [];
    let step = 0;

    const write = (key: string, isOwn: boolean) => {
      const one: Write = { key, value: step, isOwn };
      const record = { key, value: step };
      writes.push(one);
      const sent: Promise<unknown> = isOwn ? client.produce(topic, record) : site.write(topic, [record]);
      pending.push(
        sent.then(
          () => (one.confirmedAt = step),
          (error: { problem: Problem }) => (one.problem = error.problem),
        ),
      );
    };
    const subscribe = (key: string) => {
      const [values, errors]: [number[], Problem[]] = [[], []];
      const [from, isSlow] = [pick(["earliest", "latest", -LAST] as const)!, below(3) === 0];
      const onRecords = async (records: readonly { readonly value: number }[]) => {
        if (isSlow) await sleep(randomBelow(jitter, 20));
        values.push(...records.map(({ value }) => value));
      };
      const onReset = () => void values.push(-1);
      const handle = client.subscribe(topic, onRecords, {
        from,
        filter: { key },
        onReset,
        onError: (p) => errors.push(p),
      });
      readers.push({ key, from, step, values, errors, handle });
    };
    const actions: readonly (readonly [weight: number, act: () => unknown])[] = [
      [30, () => write(pick(rooms)!, true)],
      [15, () => write(pick([...rooms, "private"])!, false)],
      [15, () => subscribe(pick(rooms)!)],
      [5, () => readers.length > 0 && Object.assign(pick(readers)!, { isClosed: true }).handle.close()],
      [3, () => pick(readers)?.handle.pause()],
      [3, () => pick(readers)?.handle.resume()],
      [3, () => rooms.push(`room-${rooms.length}`)],
      [1, () => client.renewToken()],
      [2, () => network.dropConnections()],
      [1, () => (network.blocksWebSockets = !network.blocksWebSockets)],
      [3, () => (network.delayMs = pick([() => 0, () => randomBelow(jitter, 15)])!)],
      // The pauses are inputs: they let the actions meet the client in every state.
      [25, () => sleep(below(80))],
    ];
    const weighted = actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act));
    for (; step < STEPS; step++) await pick(weighted)!();
    for (const { handle } of readers) handle.resume();
    await Promise.all(pending);

    const path = `/topics/${topic}/records?limit=1000`;
    const { records } = await site.admin<{ records: { key: string; value: number }[] }>("GET", path);
    const storedOf = (key: string) => records.filter((record) => record.key === key).map(({ value }) => value);
    // Only a write to a new room fails, if its connection is lost while the token is renewed (WB9).
    for (const { problem } of writes) expect(problem?.status ?? 403, problem?.detail).toBe(403);
    for (const key of rooms) {
      const stored = storedOf(key);
      const expected = writes.filter(
        (one) =>
          one.key === key && (!one.problem || (one.problem.side_effects !== "none" && stored.includes(one.value))),
      );
      expect(stored.toSorted((a, b) => a - b)).toEqual(expected.map(({ value }) => value));
      const own = expected.filter(({ isOwn }) => isOwn).map(({ value }) => value);
      expect(stored.filter((value) => own.includes(value))).toEqual(own);
    }
    expect(writes.filter(({ isOwn, problem }) => isOwn && !problem).length).toBeGreaterThan(30);

    const faultsOf = ({ key, from, step: startStep, values, errors, handle, isClosed }: Reader): string[] => {
      const stored = storedOf(key);
      const start = values.length === 0 ? stored.length : stored.indexOf(values[0]!);
      const ofKey = writes.filter((one) => one.key === key && stored.includes(one.value));
      const before = ofKey.filter(({ confirmedAt = Infinity }) => confirmedAt < startStep);
      const ownLater = ofKey.filter(({ isOwn, value }) => isOwn && value > startStep);
      const has = ({ value }: Write) => values.includes(value);
      const faults = {
        "ended with an error": errors.length > 0,
        "has not started": !isClosed && handle.cursor() === null,
        "is not a slice of the log":
          String(values) !== String(stored.slice(start, isClosed ? start + values.length : undefined)),
        "does not start at the beginning": from === "earliest" && start > 0 && !(isClosed && values.length === 0),
        "has too many earlier records":
          from !== "earliest" && before.filter(has).length > (from === "latest" ? 0 : LAST),
        "has too few earlier records": !isClosed && from === -LAST && values.length < Math.min(LAST, before.length),
        "missed its own write": !isClosed && !ownLater.every(has),
      };
      return Object.entries(faults).flatMap(([fault, holds]) =>
        holds ? [`${key} from ${from} at ${startStep} ${fault}: [${values.join()}] of [${stored.join()}]`] : [],
      );
    };
    await expect.poll(() => readers.flatMap(faultsOf), { timeout: 40_000 }).toEqual([]);
  },
  120_000,
);
