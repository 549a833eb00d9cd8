/** Decides why a store is not current (CS13). */
import type { ConnectionStatus, StaleReason } from "../browser-types.ts";
import type { SubscriptionState } from "./store-types.ts";

export interface StaleFacts {
  /** `new`: the store has never had a listener. `left`: its last listener has left. */
  readonly listeners: "new" | "present" | "left";
  readonly connection: ConnectionStatus["state"];
  /** Tells a reconnect from the first attempt to connect, which is part of loading. */
  readonly hasLostConnection: boolean;
  readonly status: SubscriptionState["status"];
  /** What the store's subscription last reported, or `loading` while it has none. */
  readonly reader: StaleReason | null;
}

/** The first cause that applies, or null if the store is current. */
export function staleReasonOf(facts: StaleFacts): StaleReason | null {
  // A server renders a store without subscribing, and the browser's first render must show the same.
  if (facts.listeners === "new") return "loading";
  if (facts.listeners === "left" || facts.connection === "closed") return "inactive";
  if (facts.status === "error") return "error";
  if (facts.hasLostConnection) return "disconnected";
  // The store learns of a new connection before its subscription does, which then has to catch up.
  return facts.reader === "disconnected" ? "loading" : facts.reader;
}
