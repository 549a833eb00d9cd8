/**
 * The test's own record of what it did and saw. The checks compare it with the topic's log after the run.
 *
 * Times are ticks of a counter, so they give the order of events and say nothing about the speed of the machine.
 */
import type { Latest, Problem } from "@vitrine/live-client/browser";

export type Tick = number;

/**
 * The value of a key: the ids of the writes that made it. A set starts a trail and an update extends one, so
 * `["w3", "w8"]` is what update w8 made of the value of w3. Updates that share a record are all visible in it.
 */
export type Trail = readonly string[];
/** Undefined if the key has no value. */
export type Value = Trail | undefined;

export const MESSAGE_BYTES_MAX = 8_000;

export class Refusal extends Error {
  readonly seen: Value;

  constructor(seen: Value) {
    super("the update refuses this value");
    this.seen = seen;
  }
}

/** The functions of updates. They are pure, so the checks can apply them to the values of the log. */
export const CHANGES = {
  append: (id, trail = []) => [...trail, id],
  /** Books a free seat. */
  claim: (id, trail) => (trail ? undefined : [id]),
  /** Frees a booked seat. */
  release: (_id, trail) => (trail ? null : undefined),
  /** Almost every write of the key changes the decision of these two. */
  appendOrDecline: (id, trail = []) => (isEven(trail) ? [...trail, id] : undefined),
  appendOrThrow(id, trail) {
    if (isEven(trail ?? [])) throw new Refusal(trail);
    return [...(trail ?? []), id];
  },
  /** The broker rejects its value. */
  oversize: (id, trail = []) => [...trail, "x".repeat(MESSAGE_BYTES_MAX), id],
} satisfies Record<string, (id: string, trail: Value) => Value | null>;

const isEven = (trail: Trail) => Number(trail.at(-1)?.slice(1) ?? 0) % 2 === 0;

/** The fields that a method does not return are missing. */
export interface Result {
  readonly isWritten?: boolean;
  readonly value?: Value;
  readonly version?: string | undefined;
}

export type Outcome =
  | ({ readonly type: "resolved" } & Result)
  | { readonly type: "threw"; readonly seen: Value }
  | { readonly type: "failed"; readonly problem: Partial<Problem> };

export interface Call {
  readonly id: string;
  readonly client: string;
  readonly store: string;
  readonly key: string;
  readonly method: "set" | "delete" | "update" | "tryUpdate" | "read";
  readonly change?: keyof typeof CHANGES | undefined;
  readonly calledAt: Tick;
  /** The values that its function got. No result is judged by them. */
  readonly inputs: Value[];
  endedAt: Tick;
  outcome?: Outcome;
}

export interface Period {
  readonly from: Tick;
  /** Infinity until it has ended. */
  until: Tick;
}

export interface Transaction extends Period {
  readonly records: { readonly partition: number; readonly offset: number }[];
  /** When the commit was requested. Infinity while it is open, and after an abort. */
  committingAt: Tick;
}

/** A clear or a deletion of the records below `offset`. */
export interface Deletion extends Period {
  readonly partition: number;
  readonly offset: number;
}

export interface Outage extends Period {
  readonly client: string;
  /** It lasts until a write gives up. */
  readonly isLong: boolean;
}

/** What one store showed at one moment. */
export interface Sighting {
  readonly at: Tick;
  readonly client: string;
  readonly store: string;
  readonly selectedKeys: readonly string[];
  /** Since when the store has had a listener. Infinity if it has none. */
  readonly listensSince: Tick;
  /** Every promise that the client has settled has also been entered in the books, which takes some microtasks. */
  readonly isAtRest: boolean;
  /** Only for the result of `load()`: the last stable offset of each partition before the call. */
  readonly stableOffsets: readonly number[] | undefined;
  readonly snapshot: Latest<Trail>;
  /** The contents of the snapshot at that moment. */
  readonly contents: string;
}

export class Books {
  readonly calls: Call[] = [];
  readonly transactions: Transaction[] = [];
  readonly deletions: Deletion[] = [];
  /** The periods in which responses were lost. */
  readonly outages: Outage[] = [];
  readonly sightings: Sighting[] = [];
  /** By id: when a write was made and when it was acknowledged, for Kafka producers and stores alike. */
  readonly writes = new Map<string, Period>();
  /** Faults that need no comparison with the log. */
  readonly faults: string[] = [];
  #tick = 0;

  now(): Tick {
    return ++this.#tick;
  }

  /** Returns the id of a write that is about to be made. */
  newWrite(): string {
    const id = `w${this.writes.size + 1}`;
    this.writes.set(id, { from: this.now(), until: Infinity });
    return id;
  }

  acknowledge(id: string): void {
    this.writes.get(id)!.until = this.now();
  }
}

export const KEYS = ["seat-1", "seat-2", "seat-3", "cart-1", "cart-2"];

export function contentsOf(snapshot: Latest<Trail>): string {
  return JSON.stringify({ ...snapshot, values: [...snapshot.values], entries: KEYS.map(snapshot.entry) });
}

export const isSame = (a: Value, b: Value) => a?.join() === b?.join();

export function describeValue(value: Value): string {
  return value ? `[${value.map((id) => id.slice(0, 8)).join(" ")}]` : "no value";
}

export function describeCall({ id, client, store, method, change, calledAt, endedAt, outcome }: Call): string {
  const result = JSON.stringify(outcome)?.replaceAll(/x{100,}/g, "xxx");
  return `${id} ${client}/${store} ${method}(${change ?? ""}) at ${calledAt}-${endedAt}: ${result}`;
}
