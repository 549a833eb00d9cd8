/** kafkajs as a worker (exactly-once/worker.ts): `node kafkajs-worker-agent.ts BOOTSTRAP_SERVERS JOB`. */
import { randomUUID } from "node:crypto";
import kafkajs, { type EachBatchPayload } from "kafkajs";
import type { ReadJob, TransformJob } from "../../faults/exactly-once/worker.ts";

const { Kafka, logLevel } = kafkajs;
const job = JSON.parse(process.argv[3]!) as TransformJob | ReadJob;
const kafka = new Kafka({
  clientId: "kafkajs",
  brokers: process.argv[2]!.split(","),
  logLevel: logLevel.NOTHING,
  retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 60 },
});

const emit = (event: object) => process.stdout.write(`${JSON.stringify(event)}\n`);
const fail = (error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.stack : JSON.stringify(error)}\n`);
  process.exit(1);
};
let finishing = false;
process.stdin.on("end", () => (finishing = true)).resume();

async function transform({ input, output, group, ...settings }: TransformJob): Promise<void> {
  const producer = kafka.producer({
    transactionalId: settings.transactionalId,
    transactionTimeout: settings.transactionTimeoutMs,
    idempotent: true,
    maxInFlightRequests: 1,
    allowAutoTopicCreation: false,
  });
  await producer.connect();
  // kafkajs fences its predecessor only when its first transaction begins. Until then, offsets can still change.
  await (await producer.transaction()).abort();
  emit({ event: "ready" });
  const consumer = kafka.consumer({
    groupId: group,
    sessionTimeout: settings.sessionTimeoutMs,
    rebalanceTimeout: 10_000,
    heartbeatInterval: 500,
    maxWaitTimeInMs: 100,
    readUncommitted: false,
  });
  consumer.on(consumer.events.CRASH, ({ payload }) => fail(payload.error));
  /**
   * kafkajs neither fetches stable offsets nor sends its group generation with transactional commits. It must therefore
   * be the group's only member, fenced by its transactional id, and track its own position.
   */
  const next = new Map<number, number>();
  let transactions = 0;

  const write = async (partition: number, offsets: readonly number[]) => {
    const isWanted = transactions++ % settings.abortEvery !== 0;
    const transaction = await producer.transaction();
    const messages = offsets.map((offset) => ({
      partition: (partition + offset) % settings.outputPartitions,
      value: `${isWanted ? "" : "aborted "}${partition}:${offset}`,
    }));
    // One partition per send: kafkajs retries by broker, so a leader change would otherwise duplicate records.
    for (const some of Map.groupBy(messages, (message) => message.partition).values())
      await transaction.send({ topic: output, acks: -1, messages: some });
    const end = offsets.at(-1)! + 1;
    const topics = [{ topic: input, partitions: [{ partition, offset: String(end) }] }];
    await transaction.sendOffsets({ consumerGroupId: group, topics });
    if (!isWanted) {
      await transaction.abort();
      emit({ event: "aborted", reason: null });
      await write(partition, offsets);
      return;
    }
    await transaction.commit();
    next.set(partition, end);
    emit({ event: "committed", records: offsets.length });
  };

  const eachBatch = async (payload: EachBatchPayload) => {
    const { batch } = payload;
    const offsets = batch.messages.map(({ offset }) => Number(offset));
    const fresh = offsets.filter((offset) => offset >= (next.get(batch.partition) ?? 0));
    for (let at = 0; at < fresh.length; at += settings.batch) {
      if (finishing) break;
      const some = fresh.slice(at, at + settings.batch);
      await write(batch.partition, some).catch(fail);
      payload.resolveOffset(String(some.at(-1)));
      await payload.heartbeat();
    }
    if (finishing) process.exit(0);
  };
  await consumer.connect();
  await consumer.subscribe({ topic: input, fromBeginning: true });
  await consumer.run({ autoCommit: false, eachBatchAutoResolve: false, eachBatch });
  process.stdin.on("end", () => void consumer.disconnect().then(() => process.exit(0)));
}

/** Reads each partition up to its final record, whose value is `end`. */
async function read({ topic, isolation }: ReadJob): Promise<void> {
  const admin = kafka.admin();
  await admin.connect();
  const open = new Set((await admin.fetchTopicOffsets(topic)).map(({ partition }) => partition));
  await admin.disconnect();
  const readUncommitted = isolation === "read_uncommitted";
  const consumer = kafka.consumer({ groupId: `read-${randomUUID()}`, maxWaitTimeInMs: 200, readUncommitted });
  consumer.on(consumer.events.CRASH, ({ payload }) => fail(payload.error));
  /** A consumer that rejoins its group may receive records again. */
  const next = new Map<number, number>();
  const eachBatch = async ({ batch }: EachBatchPayload) => {
    const fresh = batch.messages.filter(({ offset }) => Number(offset) >= (next.get(batch.partition) ?? 0));
    next.set(batch.partition, Number(batch.lastOffset()) + 1);
    const values = fresh.map(({ value }) => value!.toString());
    if (values.at(-1) === "end") {
      values.pop();
      open.delete(batch.partition);
    }
    emit({ event: "read", values });
    if (open.size === 0) setImmediate(() => void consumer.disconnect().then(() => process.exit(0)));
  };
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommit: false, eachBatch });
}

await ("topic" in job ? read(job) : transform(job)).catch(fail);
