/** What the server and the stores share about keys that are in several partitions (LV9). */

/** Kafka's default `delivery.timeout.ms`. */
const DELIVERY_MS = 120_000;

/** Whether a producer may still deliver an older record, which the tombstone would hide. */
export function isRecentTombstone({ timestampMs }: { readonly timestampMs: number }, nowMs: number): boolean {
  return timestampMs > nowMs - DELIVERY_MS;
}

export function splitKeyWarning(topic: string, key: string): string {
  return (
    `the key ${JSON.stringify(key)} is in several partitions of ${topic}, so an old value can return after a delete. ` +
    "Give librdkafka producers partitioner=murmur2_random (kcat: -X). Then delete the key with a store's delete(), " +
    `or POST ${JSON.stringify({ key, tombstone: true })} to /topics/${topic}/records?locate_keys=1, ` +
    `and write it again. Other keys may be affected too: repeat this until GET /topics/${topic}/latest names none`
  );
}
