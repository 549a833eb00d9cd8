/** Interleaved transactions on a real broker: their descriptions, their producers and their batches follow a model. */
import { Admin, byTopic, Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { BROKER_ID, FEW_COORDINATORS, startBroker } from "../../../connect/test/one-broker.ts";
import { createUnevenLogs, type ModelLog, seededDraws } from "../../../connect/test/uneven-logs.ts";
import { describeBatches } from "../batches/describe-batches.ts";
import { abortTransaction } from "./abort-transaction.ts";
import { abortHanging, partitionProducers } from "./hanging-transactions.ts";
import { withPositions } from "./partition-producers.ts";
import { describeTransactions } from "./transaction-reads.ts";

const UNTIL = { timeout: 30_000, interval: 2 };

interface Batch {
  readonly log: ModelLog;
  readonly id: string;
  readonly first: number;
  readonly count: number;
}

test.each([1, 2])("three open transactions, of which one commits and one is aborted, with seed %i", async (seed) => {
  const node = await startBroker(FEW_COORDINATORS);
  onTestFinished(() => node.stop());
  const { engine } = node;
  const admin = new Admin(engine);
  const draws = seededDraws(seed);
  const logs = await createUnevenLogs(engine, draws);
  const timeouts = new Map(Object.entries({ committing: 61_000, fenced: 62_000, lasting: 63_000 }));
  const producers = new Map<string, Producer>();
  for (const [transactionalId, transactionTimeoutMs] of timeouts) {
    const producer = new Producer(engine, { transactionalId, transactionTimeoutMs });
    await producer.initTransactions();
    producer.beginTransaction();
    producers.set(transactionalId, producer);
  }
  const ends = new Map(logs.map((log) => [log, log.end]));
  const batches: Batch[] = [];
  for (const id of draws.shuffle([1, 2, 3, 4].flatMap(() => [...producers.keys()]))) {
    const [log, count] = [draws.pick(logs), draws.between(1, 4)];
    const record = { topic: log.topic, partition: log.partition, key: id, value: "abc" };
    await producers.get(id)!.produceAll(Array.from({ length: count }, () => record));
    batches.push({ log, id, first: ends.get(log)!, count });
    ends.set(log, ends.get(log)! + count);
  }
  const firstOf = (id: string, log: ModelLog) => batches.find((batch) => batch.id === id && batch.log === log)?.first;
  const logsOf = (id: string) => logs.filter((log) => firstOf(id, log) !== undefined);

  const listed = (await admin.listTransactions()).transactions;
  const producerIds = new Map(listed.map((row) => [row.transactionalId, row.producerId]));
  const described = await withPositions(admin, await describeTransactions(admin, listed));
  expect(described).toHaveLength(producers.size);
  for (const { transactional_id: id, positions, ...rest } of described) {
    expect(rest).toMatchObject({ state: "Ongoing", coordinator: BROKER_ID, timeout_ms: timeouts.get(id) });
    expect(new Set(positions)).toEqual(
      new Set(
        logsOf(id).map((log) => {
          const [first_offset, high_watermark] = [firstOf(id, log)!, ends.get(log)!];
          const held_back = high_watermark - first_offset;
          return { topic: log.topic, partition: log.partition, first_offset, high_watermark, held_back };
        }),
      ),
    );
  }
  for (const log of logs) {
    const at = { topic: engine.topic(log.topic)!, partition: log.partition };
    const { producers: open } = await partitionProducers(admin, at, "open");
    const ids = [...producers.keys()].filter((id) => firstOf(id, log) !== undefined);
    expect(open.toSorted((a, b) => a.transactional_id!.localeCompare(b.transactional_id!))).toMatchObject(
      ids.map((id) => ({
        producer_id: producerIds.get(id),
        first_offset: firstOf(id, log),
        last_sequence: batches.reduce((last, one) => last + (one.id === id && one.log === log ? one.count : 0), -1),
        transactional_id: id,
        hanging: false,
      })),
    );
    for (const { producer_id: producerId, transactional_id: transactionalId } of open)
      await expect(abortHanging(admin, at, { producerId, dryRun: false })).rejects.toMatchObject({
        failure: { transactionalId },
      });
  }

  expect(await abortTransaction(admin, "lasting", true)).toMatchObject({
    producer_id: producerIds.get("lasting"),
    verdict: expect.stringContaining(`${logsOf("lasting").length} partitions`),
  });
  const { partitions } = await abortTransaction(admin, "fenced", false);
  expect(Object.keys(partitions).toSorted()).toEqual(Object.keys(byTopic(logsOf("fenced"))));
  await producers.get("committing")!.commitTransaction();
  const outcomes = new Map(Object.entries({ committing: "committed", fenced: "aborted", lasting: "open" }));
  const markers = new Map(Object.entries({ fenced: "abort", committing: "commit" }));
  for (const log of logs) {
    const ownMarkers = [...markers].filter(([id]) => firstOf(id, log) !== undefined);
    const end = ends.get(log)! + ownMarkers.length;
    const range = { from: log.end, to: Infinity, limit: 100, order: "oldest" } as const;
    const query = { topic: engine.topic(log.topic)!, partition: log.partition, range, signal: AbortSignal.any([]) };
    const written = batches
      .filter((batch) => batch.log === log)
      .map(({ id, first, count }) => ({
        base_offset: first,
        last_offset: first + count - 1,
        record_count: count,
        producer_id: producerIds.get(id),
        transaction: outcomes.get(id),
        records: Array.from({ length: count }, (_, at) => {
          return { offset: first + at, key: id, key_bytes: id.length, value_bytes: 3 };
        }),
      }));
    // A commit returns before its markers are written.
    await vi.waitFor(async () => {
      expect(await describeBatches(engine, admin, query)).toMatchObject({
        log_start: log.start,
        last_stable_offset: firstOf("lasting", log) ?? end,
        high_watermark: end,
        from: log.end,
        to: end,
        batches: [...written, ...ownMarkers.map(([id, marker]) => ({ producer_id: producerIds.get(id), marker }))],
      });
    }, UNTIL);
  }
});
