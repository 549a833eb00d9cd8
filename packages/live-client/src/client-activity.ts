/** What a store must know about the time in which it had no subscription. It is not public API. */
export interface ClientActivity {
  /** How often the user has changed, and how often the token has lost or gained keys. */
  readonly changes: Readonly<Record<ScopeChange, number>>;
  /** When the last frame arrived. Wall clock, because `performance.now()` may stop while the computer sleeps. */
  readonly contactMs: number;
}

export type ScopeChange = "user" | "lostKeys" | "gainedKeys";

/** A registered symbol, because `vitrine/react` and the client are separate bundles. */
export const ACTIVITY = Symbol.for("vitrine.activity");

/** An application's substitute for the client has no activity. */
export function activityOf(client: object): ClientActivity {
  const read = (client as { readonly [ACTIVITY]?: () => ClientActivity })[ACTIVITY];
  return read?.() ?? { changes: { user: 0, lostKeys: 0, gainedKeys: 0 }, contactMs: 0 };
}
