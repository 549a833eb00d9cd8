import type { TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Consumer, type ConsumerBatch } from "@vitrine/kafka-client";
import { RetriableError } from "../api/errors.ts";

const TIMEOUT_MS = 15_000;
const POLL_MS = 20;

/** The committed records up to the partitions' ends. A partition without an offset is read from its start. */
export async function* scanRecords(
  engine: Engine,
  starts: readonly (TopicPartition & { readonly offset?: number })[],
  signal: AbortSignal,
): AsyncGenerator<ConsumerBatch["records"][number]> {
  const consumer = new Consumer(engine, { prefetchBytes: 0, fetchMaxWaitMs: POLL_MS });
  const deadlineMs = performance.now() + TIMEOUT_MS;
  try {
    consumer.assign(starts.map(({ topic, partition }) => ({ topic, partition })));
    for (const start of starts) if (start.offset !== undefined) consumer.seek(start, start.offset);
    for (;;) {
      const behind = consumer.assignment().find(({ position, log }) => !position || !log || position.offset < log.end);
      if (behind === undefined) return;
      signal.throwIfAborted();
      if (performance.now() > deadlineMs)
        throw new RetriableError(
          `cannot read ${behind.topic}-${behind.partition} within ${TIMEOUT_MS} ms; check that it has a leader`,
        );
      for (const { records } of await consumer.poll({ timeoutMs: POLL_MS, signal })) yield* records;
    }
  } finally {
    await consumer.close();
  }
}
