/** Writes copies of jobs, to a dead-letter topic or back to their own. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { type Failure, Producer, type ProducerRecord } from "@vitrine/kafka-client";

/** Two deliveries must end within the session of a redrive's lock. */
const DELIVERY_TIMEOUT_MS = 15_000;

/** Returns the records that failed. */
export async function produceCopies(
  engine: Engine,
  records: readonly ProducerRecord[],
): Promise<Map<ProducerRecord, Failure>> {
  const send = async (batch: readonly ProducerRecord[], compression: "none" | "gzip") => {
    const producer = new Producer(engine, { compression, deliveryTimeoutMs: DELIVERY_TIMEOUT_MS });
    const { failures } = await producer.produceAll(batch).finally(() => producer.close());
    return new Map(Array.from(failures, ([index, failure]) => [batch[index]!, failure]));
  };
  const failures = await send(records, "none");
  // A job may have fitted its topic only because its producer compressed it.
  const tooLarge = records.filter((record) => failures.get(record)?.error === "MESSAGE_TOO_LARGE");
  if (tooLarge.length === 0) return failures;
  for (const record of tooLarge) failures.delete(record);
  return new Map([...failures, ...(await send(tooLarge, "gzip"))]);
}
