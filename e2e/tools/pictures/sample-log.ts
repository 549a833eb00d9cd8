import { Kafka, logLevel, Partitioners } from "kafkajs";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

/**
 * Writes one partition with batches, a tombstone, a group's offset, and a committed, an aborted and an open
 * transaction. Disposing of the result aborts the open transaction.
 */
export async function writeSampleLog(cluster: RunningCluster, topic: string): Promise<AsyncDisposable> {
  await createTopic(cluster, topic, { partitions: 1 });
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  const createPartitioner = Partitioners.DefaultPartitioner;
  const batch = (...keys: string[]) => ({ topic, messages: keys.map((key) => ({ key, value: "{}" })) });

  const plain = kafka.producer({ createPartitioner });
  await plain.connect();
  await plain.send(batch("ann", "bob", "eve", "ann"));
  await plain.send(batch("joe", "bob"));
  await plain.send({ topic, messages: [{ key: "eve", value: null }] });
  await plain.disconnect();
  await cluster.fetch("/groups/audit/offsets", json("PUT", { [topic]: { 0: 4 } }));

  const transactional = kafka.producer({ createPartitioner, transactionalId: "transfers", idempotent: true });
  await transactional.connect();
  const begin = async (...keys: string[]) => {
    const transaction = await transactional.transaction();
    await transaction.send(batch(...keys));
    return transaction;
  };
  await (await begin("ann", "joe")).commit();
  await (await begin("bob", "ann")).abort();
  const open = await begin("joe", "bob");
  return {
    async [Symbol.asyncDispose]() {
      await open.abort();
      await transactional.disconnect();
    },
  };
}
