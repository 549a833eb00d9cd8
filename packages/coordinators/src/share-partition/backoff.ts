import type { Now, ShareSettings } from "./types.ts";

/** The redelivery backoff (SP4). The jitter is a hash, which keeps the state machine deterministic. */
export function backoffOf(settings: ShareSettings, offset: number, deliveryCount: number, now: Now): number {
  const { backoffMs, backoffMaxMs, backoffJitter = 0 } = settings;
  const fraction = (Math.imul(offset + Math.imul(now.wallMs, 0x85ebca6b), 0x9e3779b1) >>> 0) / 2 ** 32;
  return Math.min(Math.round(backoffMs * 2 ** (deliveryCount - 1) * (1 + backoffJitter * fraction)), backoffMaxMs);
}
