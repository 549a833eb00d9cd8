import { RetryPeriod } from "@vitrine/core/running-time";
import { Backoff } from "../backoff.ts";
import type { ConsumerRecord, DecodeOptions, Problem, RecordsClient } from "../browser-types.ts";
import { WAIT_MS } from "./write-model.ts";

interface KeyRead extends DecodeOptions {
  readonly topic: string;
  readonly key: string;
  /** With false, a transient error is not retried any longer. */
  readonly isWanted?: () => boolean;
}

/**
 * Reads a key's record from the server, with every write that was acknowledged before the call. Like a write, it
 * outlasts a failover: transient errors are retried for 40 s.
 */
export async function readKey<Value>(
  client: RecordsClient,
  { topic, key, valueFormat, isWanted }: KeyRead,
): Promise<ConsumerRecord<Value> | undefined> {
  const options = { filter: { key }, valueFormat };
  const backoff = new Backoff(Math.random);
  const period = new RetryPeriod(WAIT_MS);
  for (;;)
    try {
      const { records } = await client.latest<Value>(topic, options);
      return records.find((record) => record.key === key);
    } catch (error) {
      const isTransient = (error as { readonly problem?: Problem }).problem?.retriable === true;
      if (!isTransient || !period.allowsRetry()) throw error;
      await new Promise((resolve) => setTimeout(resolve, backoff.nextMs()));
      if (isWanted?.() === false) throw error;
    }
}
