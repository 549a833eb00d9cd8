import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { BufferBudget, Producer, producerIdOf } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import kafkajs, { type KafkaMessage } from "kafkajs";
import { expect, test } from "vitest";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import type { FailoverCases } from "./failover.ts";
import type { Target } from "./target.ts";

/** Ends every partition for `readCommitted`. */
const END = "end of the test";

const range = (count: number) => Array.from({ length: count }, (_, index) => index);
const valuesOf = (messages: readonly KafkaMessage[]) => messages.map(({ value }) => value?.toString() ?? null);
const rejection = (error: string) => ({ failure: { error } });

/** The committed records of each partition, as kafkajs reads them. */
async function readCommitted(target: Target, topic: string, partitions = 1): Promise<KafkaMessage[][]> {
  const producer = target.kafkajs.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  const consumer = target.kafkajs.consumer({ groupId: target.uniqueName("check"), maxWaitTimeInMs: 100 });
  const logs = range(partitions).map((): KafkaMessage[] => []);
  try {
    await Promise.all([producer.connect(), consumer.connect()]);
    await producer.send({
      topic,
      messages: range(partitions).map((partition) => ({ partition, key: END, value: END })),
    });
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachBatch: async ({ batch }) => void logs[batch.partition]!.push(...batch.messages),
    });
    const isEnd = ({ value }: KafkaMessage) => value?.toString() === END;
    await waitFor(() => logs.every((log) => log.some(isEnd)), { what: `the end of ${topic}`, timeoutMs: 90_000 });
    return logs.map((log) => log.slice(0, log.findIndex(isEnd)));
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

/** Returns the API keys of the requests that the engine sends from now on. */
function recordRequests(engine: KafkaEngine): number[] {
  const apiKeys: number[] = [];
  const call = engine.call.bind(engine);
  engine.call = ((apiKey: number, body: unknown, options: Parameters<KafkaEngine["call"]>[2]) => {
    apiKeys.push(apiKey);
    return call(apiKey, body, options);
  }) as KafkaEngine["call"];
  return apiKeys;
}

async function transactional(engine: KafkaEngine, transactionalId: string) {
  const producer = new Producer(engine, { transactionalId });
  // The first transactional producer of a cluster waits for the coordinators' topic.
  const init = () =>
    producer.initTransactions().then(
      () => true,
      () => false,
    );
  await waitFor(init, { what: `a coordinator for ${transactionalId}`, timeoutMs: 90_000 });
  return producer;
}

export function testProducer(target: () => Target): void {
  test.concurrent.each(["none", "gzip"] as const)(
    "records arrive unchanged, with compression %s",
    async (compression) => {
      const topic = await target().createTopic("unchanged");
      const producer = new Producer(await target().openEngine(), { compression });
      const binary = Buffer.from([0, 255, 128, 10]);
      const timestampMs = Date.now() - 60_000;
      const headers = [binary, Buffer.alloc(0)].map((value) => ({ key: "größe", value }));
      const results = await Promise.all([
        producer.produce({ topic, key: "ключ", value: binary, headers, timestampMs }),
        producer.produce({ topic, key: "", value: "" }),
        producer.produce({ topic, key: binary, value: null }),
      ]);
      expect(results).toEqual(range(3).map((offset) => ({ partition: 0, offset })));
      const [log] = await readCommitted(target(), topic);
      expect(log).toMatchObject([
        { key: Buffer.from("ключ"), value: binary, timestamp: String(timestampMs) },
        { key: Buffer.alloc(0), value: Buffer.alloc(0) },
        { key: binary, value: null },
      ]);
      expect(log![0]!.headers).toEqual({ größe: [binary, Buffer.alloc(0)] });
    },
  );

  test.concurrent("keys go to the partitions that the Java client chooses", async () => {
    const topic = await target().createTopic("keys", { partitions: 7 });
    const producer = new Producer(await target().openEngine());
    // The hashes that Java's Utils.murmur2 returns.
    const hashes = { "21": -973932308, foobar: -790332482, abc: 479470107, "": 275646681 };
    const keys = [...Object.keys(hashes), ...range(200).map((n) => `клиент-${n}`)];
    const { partitions } = await producer.produceAll(keys.map((key) => ({ topic, key, value: key })));
    expect([...partitions].slice(0, 4)).toEqual(Object.values(hashes).map((hash) => (hash & 0x7fff_ffff) % 7));
    const partitionMetadata = range(7).map((partitionId) => {
      return { partitionId, partitionErrorCode: 0, leader: 1, replicas: [], isr: [] };
    });
    const partitioner = kafkajs.Partitioners.DefaultPartitioner();
    const expected = keys.map((key) => partitioner({ topic, partitionMetadata, message: { key, value: "" } }));
    const logs = await readCommitted(target(), topic, 7);
    expect(logs.map(valuesOf)).toEqual(range(7).map((partition) => keys.filter((_, at) => expected[at] === partition)));
  });

  test.concurrent("PR2 PR14 a write to 24 partitions takes one Produce request per broker", async () => {
    const topic = await target().createTopic("wide", { partitions: 24 });
    const engine = await target().openEngine();
    const plain = new Producer(engine);
    const inTransaction = await transactional(engine, target().uniqueName("wide"));
    const records = range(24).map((partition) => ({ topic, partition, value: "x" }));
    // A leader may reject the first write to a new partition, which would add retries to the count.
    await plain.produceAll(records);
    const requests = recordRequests(engine);
    const take = (apiKey: number) => requests.filter((key) => key === apiKey).length;

    expect((await plain.produceAll(records)).failures.size).toBe(0);
    expect(take(ApiKey.Produce)).toBe(3);

    const identity = { kind: "key", name: "k", producerId: producerIdOf("key", topic) } as const;
    const batch = [{ key: null, value: Buffer.from("x"), headers: [], timestampMs: Date.now() }];
    const delivery = { topic: engine.topic(topic)!, acks: "all", timeoutMs: 60_000 } as const;
    const sendAll = () =>
      Promise.all(range(24).map((partition) => plain.send({ ...delivery, partition }, batch, identity)));
    expect(await sendAll()).toMatchObject(range(24).map(() => ({ ok: true, firstOffset: 2 })));
    expect(take(ApiKey.Produce)).toBe(6);
    expect(await sendAll()).toMatchObject(range(24).map(() => ({ ok: true, firstOffset: 2 })));

    requests.length = 0;
    inTransaction.beginTransaction();
    void inTransaction.produceAll(records);
    await inTransaction.commitTransaction();
    expect([take(ApiKey.Produce), take(ApiKey.AddPartitionsToTxn)]).toEqual([3, 1]);
  });

  test.concurrent("PR9 invalid records fail alone, and the others are written in order", async () => {
    const configs = { "cleanup.policy": "compact", "max.message.bytes": "2000" };
    const topic = await target().createTopic("invalid", { configs });
    const producer = new Producer(await target().openEngine());
    const valid = (value: string) => ({ topic, key: value, value });
    const { offsets, failures } = await producer.produceAll([
      valid("a"),
      { topic, value: "no key" },
      { ...valid("large"), value: "x".repeat(3_000) },
      valid("b"),
      { ...valid("partition"), partition: 1 },
      { ...valid("timestamp"), timestampMs: 1.5 },
      { ...valid("topic"), topic: "no such name!" },
      valid("c"),
    ]);
    expect([...offsets]).toEqual([0, -1, -1, 1, -1, -1, -1, 2]);
    expect([1, 2, 4, 5, 6].map((index) => failures.get(index)?.error)).toEqual([
      "INVALID_RECORD",
      "MESSAGE_TOO_LARGE",
      "UNKNOWN_TOPIC_OR_PARTITION",
      "INVALID_TIMESTAMP",
      "INVALID_TOPIC_EXCEPTION",
    ]);
    expect((await readCommitted(target(), topic)).map(valuesOf)).toEqual([["a", "b", "c"]]);
  });

  test.concurrent("a full buffer delays records without reordering them, and close flushes", async () => {
    const topic = await target().createTopic("bounded");
    const budget = new BufferBudget(5_000);
    const producer = new Producer(await target().openEngine(), { budget });
    let usedBytesMax = 0;
    const offsets: number[] = [];
    const acquire = budget.acquire.bind(budget);
    budget.acquire = (bytes) => {
      acquire(bytes);
      usedBytesMax = Math.max(usedBytesMax, budget.usedBytes);
    };
    for (const n of range(200))
      void producer.produce({ topic, value: "x".repeat(100) }).then(({ offset }) => (offsets[n] = offset));
    await producer.close();
    expect(offsets).toEqual(range(200));
    expect([usedBytesMax < 5_200, budget.usedBytes]).toEqual([true, 0]);
    await expect(producer.produce({ topic, value: "late" })).rejects.toThrow("closed");
  });

  test.concurrent("PR15 PR16 only committed transactions are visible, with their offsets", async () => {
    const topic = await target().createTopic("atomic", { configs: { "max.message.bytes": "2000" } });
    const groupId = await target().idCoordinatedBy(1, "group");
    const producer = await transactional(await target().openEngine(), target().uniqueName("atomic"));
    await expect(producer.produce({ topic, value: "outside" })).rejects.toMatchObject(rejection("INVALID_TXN_STATE"));
    const begin = async (value: string, offset: number) => {
      producer.beginTransaction();
      await producer.produce({ topic, value });
      await producer.sendOffsets([{ topic, partition: 0, offset }], { groupId });
    };
    await begin("first", 1);
    await producer.commitTransaction();

    await begin("aborted", 2);
    const queued = producer.produceAll([{ topic, value: "never sent" }]);
    await producer.abortTransaction();
    expect((await queued).failures.get(0)).toMatchObject({ error: "TRANSACTION_ABORTABLE", sideEffects: "none" });

    await begin("with an invalid record", 3);
    void producer.produceAll([{ topic, value: "x".repeat(3_000) }]);
    await expect(producer.commitTransaction()).rejects.toMatchObject(rejection("MESSAGE_TOO_LARGE"));

    await begin("of a stale member", 4);
    const stale = producer.sendOffsets([{ topic, partition: 0, offset: 5 }], {
      groupId,
      memberId: "gone",
      generation: 3,
    });
    await expect(stale).rejects.toMatchObject(rejection("UNKNOWN_MEMBER_ID"));
    await producer.abortTransaction();

    producer.beginTransaction();
    await producer.commitTransaction();
    producer.beginTransaction();
    void producer.produce({ topic, value: "last" });
    await producer.commitTransaction();

    expect((await readCommitted(target(), topic)).map(valuesOf)).toEqual([["first", "last"]]);
    const admin = target().kafkajs.admin();
    await admin.connect();
    const committed = await admin.fetchOffsets({ groupId, topics: [topic] }).finally(() => admin.disconnect());
    expect(committed[0]!.partitions[0]!.offset).toBe("1");
  });

  test.concurrent("PR19 a new producer fences the old one and aborts its transaction", async () => {
    const topic = await target().createTopic("fenced");
    const engine = await target().openEngine();
    const transactionalId = target().uniqueName("fenced");
    const zombie = await transactional(engine, transactionalId);
    zombie.beginTransaction();
    await zombie.produce({ topic, value: "zombie" });
    const successor = await transactional(engine, transactionalId);
    successor.beginTransaction();
    await successor.produce({ topic, value: "successor" });
    await expect(zombie.produce({ topic, value: "late" })).rejects.toMatchObject(rejection("INVALID_PRODUCER_EPOCH"));
    await expect(zombie.commitTransaction()).rejects.toMatchObject(rejection("PRODUCER_FENCED"));
    expect(zombie.transactionPhase).toBe("fatal");
    await successor.commitTransaction();
    expect((await readCommitted(target(), topic)).map(valuesOf)).toEqual([["successor"]]);
  });
}

/** Runs `step` repeatedly. The returned function lets it run three more times, and resolves with the number of runs. */
async function keepRunning(step: (run: number) => Promise<void>): Promise<() => Promise<number>> {
  await step(0);
  let runs = 1;
  let runsMax = Infinity;
  const running = (async () => {
    for (; runs < runsMax; runs++) await step(runs);
  })();
  running.catch(() => undefined);
  return async () => {
    runsMax = runs + 3;
    await running;
    return runs;
  };
}

export const PRODUCER_FAILOVER: FailoverCases = {
  async "PR1 a producer writes every record once and in order"(target) {
    const topic = await target.createTopic("once", { partitions: 3 });
    const producer = new Producer(await target.openEngine());
    const finish = await keepRunning(async (run) => {
      await Promise.all(range(3).map((partition) => producer.produce({ topic, partition, value: String(run) })));
    });
    return async () => {
      const expected = range(await finish()).map(String);
      expect((await readCommitted(target, topic, 3)).map(valuesOf)).toEqual([expected, expected, expected]);
    };
  },

  async "PR18 transactions are committed exactly once although their coordinator dies"(target, killedBroker) {
    const topic = await target.createTopic("exactly-once", { partitions: 3 });
    const transactionalId = await target.idCoordinatedBy(killedBroker, "transaction");
    const producer = await transactional(await target.openEngine(), transactionalId);
    const attempt = async (run: number) => {
      if (producer.transactionPhase === "fatal") await producer.initTransactions();
      if (producer.transactionPhase !== "in-doubt") {
        producer.beginTransaction();
        void producer.produceAll(range(3).map((partition) => ({ topic, partition, value: String(run) })));
      }
      await producer.commitTransaction();
      return true;
    };
    const finish = await keepRunning(async (run) => {
      await waitFor(() => attempt(run).catch(() => false), { what: `transaction ${run}`, timeoutMs: 90_000 });
    });
    return async () => {
      const expected = range(await finish()).map(String);
      expect((await readCommitted(target, topic, 3)).map(valuesOf)).toEqual([expected, expected, expected]);
    };
  },
};
