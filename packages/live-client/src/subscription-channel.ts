import type { ClientFrame } from "@vitrine/api";

/** A subscription's handle on its connection. */
export interface SubscriptionChannel {
  /** Drops the frame unless the subscription is active on the current connection. */
  send(frame: ClientFrame): void;
  /** Removes the subscription, so that it is not resumed after a reconnect. */
  ended(): void;
}
