/** What the server and the stores share about keys that are in several partitions (LV9). */

/** Kafka's default `delivery.timeout.ms`. */
const DELIVERY_MS = 120_000;

/** Whether a producer may still deliver an older record, which the tombstone would hide. */
export function isRecentTombstone({ timestampMs }: { readonly timestampMs: number }, nowMs: number): boolean {
  return timestampMs > nowMs - DELIVERY_MS;
}
