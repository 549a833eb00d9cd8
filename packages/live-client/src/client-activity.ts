/** What a store must know about the time in which it had no subscription. It is not public API. */
export interface ClientActivity {
  /** Counts, in a new object after each change. `reconnect`: any other connection, whose token may have more keys. */
  readonly changes: Readonly<Record<ScopeChange, number>>;
  /** When the last frame arrived. Wall clock, because `performance.now()` may stop while the computer sleeps. */
  readonly contactMs: number;
}

export type ScopeChange = "user" | "lostKeys" | "reconnect";

/** A registered symbol, because `vitrine/react` and the client are separate bundles. */
export const ACTIVITY = Symbol.for("vitrine.activity");

/** A subscribe option that gets the ids of the keys that the token reads, whenever the server confirms a topic. */
export const ON_KEYS = Symbol.for("vitrine.onKeys");
export type OnKeys = (topic: string, keyIds: readonly string[] | undefined) => void;

/** Undefined stands for all keys. */
export function hasGainedKeys(before: readonly string[] | undefined, now: readonly string[] | undefined): boolean {
  return before !== undefined && now?.every((id) => before.includes(id)) !== true;
}

/** An application's substitute for the client has no activity. */
export function activityOf(client: object): ClientActivity {
  const read = (client as { readonly [ACTIVITY]?: () => ClientActivity })[ACTIVITY];
  return read?.() ?? { changes: { user: 0, lostKeys: 0, reconnect: 0 }, contactMs: 0 };
}
