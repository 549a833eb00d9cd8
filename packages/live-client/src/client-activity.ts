import type { Problem } from "./browser-types.ts";

/** What a store must know about the time in which it had no subscription. It is not public API. */
export interface ClientActivity {
  /** Counts, in a new object after each change. `reconnect`: any other connection, whose token may have more keys. */
  readonly changes: Readonly<Record<ScopeChange, number>>;
  /** When the last frame arrived. Wall clock, because `performance.now()` may stop while the computer sleeps. */
  readonly contactMs: number;
}

/** `lostKeys`: a token without a subject, so maybe another visitor's. `narrowed`: the same user may read less. */
export type ScopeChange = "user" | "lostKeys" | "narrowed" | "reconnect";

/** A registered symbol, because `vitrine/react` and the client are separate bundles. */
export const ACTIVITY = Symbol.for("vitrine.activity");

/** The subscribe option for an `Observer`. */
export const OBSERVER = Symbol.for("vitrine.observer");

/** Marks a record that a store has held back. It is the known user's, even if a token was requested meanwhile. */
export const DEFERRED = Symbol.for("vitrine.deferred");

/** Marks a store's record whose value the server must encode with the topic's latest schema. */
export const WITH_SCHEMA = Symbol.for("vitrine.withSchema");

/** Marks a store's record, which must not expire (WB12). */
export const STATE = Symbol.for("vitrine.state");

/** What a subscription tells only a store. */
export interface Observer {
  /** It needs no records, so writes do not wait for its start. */
  readonly isProbe?: boolean;
  /** The ids of the keys that the token reads, whenever the server confirms a topic. */
  keys?(topic: string, keyIds: readonly string[] | undefined): void;
  logStart?(partition: number, offset: number): void;
  /** The records below the reported log starts can be dropped now. */
  expired?(): void;
  missing?(topic: string): void;
  readonly retrying: (problem: Problem) => void;
}

/** Undefined stands for all keys. */
export function hasGainedKeys(before: readonly string[] | undefined, now: readonly string[] | undefined): boolean {
  return before !== undefined && now?.every((id) => before.includes(id)) !== true;
}

const NO_ACTIVITY: ClientActivity = { changes: { user: 0, lostKeys: 0, narrowed: 0, reconnect: 0 }, contactMs: 0 };

/** An application's substitute for the client has no activity. */
export function activityOf(client: object): ClientActivity {
  const read = (client as { readonly [ACTIVITY]?: () => ClientActivity })[ACTIVITY];
  return read?.() ?? NO_ACTIVITY;
}
