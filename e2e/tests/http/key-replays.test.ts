/** The records that a broker's storage thread selects by key, compared with a read of the whole log. */
import { randomBelow, randomUuid, seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { connect, type ConsumerRecord, type SubscribeOptions } from "@vitrine/live-client/browser";
import { hashOfKeyText } from "@vitrine/protocol";
import { ApiKey, newAlterClientQuotasRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

const topic = "rooms";

test("L135 TL18 a key's replay equals the log, with transactions, compression and deleted records", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  await using stack = new AsyncDisposableStack();
  await createTopic(cluster, topic, { partitions: 1, replication: 1 });
  const { hostname: host, port } = new URL(`kafka://${cluster.ready.brokers[0]!.kafka}`);
  const engine = stack.adopt(await openKafkaEngine({ bootstrap: [{ host, port: Number(port) }] }), (one) =>
    one.close(),
  );
  const client = stack.adopt(connect(cluster.url), (one) => one.close());
  const admin = new Admin(engine);
  const plain = new Producer(engine, { compression: "gzip" });
  const transactional = new Producer(engine, { transactionalId: topic });
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const newRecords = (length: number) =>
    Array.from({ length }, () => ({
      topic,
      key: `k${randomBelow(random, 90)}`,
      value: randomBelow(random, 9) ? "v" : null,
    }));
  await transactional.initTransactions();
  for (let round = 0; round < 12; round++) {
    transactional.beginTransaction();
    await transactional.produceAll(newRecords(150));
    for (const count of [1, 30, 900]) await plain.produceAll(newRecords(count));
    // Too large for the thread's response, so that the replay continues with fetches.
    if (round === 6) await plain.produce({ topic, key: "k2", value: "x".repeat(200_000) });
    await (round % 2 === 0 ? transactional.commitTransaction() : transactional.abortTransaction());
  }
  transactional.beginTransaction();
  const open = await transactional.produce({ topic, key: "k1", value: "open" });
  await admin.deleteRecords({ topic, partition: 0 }, 500);
  const replay = (options: SubscribeOptions) =>
    new Promise<ConsumerRecord[]>((resolve, onError) => {
      const records: ConsumerRecord[] = [];
      const onCaughtUp = () => resolve(records);
      client.subscribe(topic, (batch) => void records.push(...batch), {
        from: "earliest",
        ...options,
        onError,
        onCaughtUp,
      });
    });
  const log = await replay({});
  const recordsOf = (key: string) => log.filter((record) => record.key === key);
  for (const key of ["k1", "k2", "k3", "absent"]) {
    const [filter, expected] = [{ key }, recordsOf(key)];
    expect(await replay({ filter })).toEqual(expected);
    expect(await replay({ filter, from: -25 })).toEqual(expected.slice(-25));
    const page = await client.history(topic, { filter, limit: 25 });
    const earlier = await client.history(topic, { filter, limit: 1_000, before: page.earlier });
    expect([...earlier.records, ...page.records]).toEqual(expected);
    expect((await client.latest(topic, { filter })).records).toEqual(
      expected.slice(-1).filter(({ text }) => text !== null),
    );
  }

  const selected = async ({ from = 500, upTo = open.offset, isCommitted = true, info = engine.topic(topic)! }) => {
    const read = { hashes: [hashOfKeyText("k1")], ranges: [{ from, upTo }], isCommitted };
    return (await admin.readKeys(info, new Map([[0, read]]))).get(0)![0]?.map(({ offset }) => offset);
  };
  const offsets = recordsOf("k1").map(({ offset }) => offset);
  expect(await selected({})).toEqual(offsets);
  expect((await selected({ isCommitted: false }))!.length).toBeGreaterThan(offsets.length);
  const recreated = { ...engine.topic(topic)!, topicId: randomUuid(random) };
  for (const needsFetch of [{ from: 499 }, { upTo: open.offset + 1 }, { info: recreated }])
    expect(await selected(needsFetch)).toBeUndefined();
  const ops = [{ key: "consumer_byte_rate", value: 1e9, remove: false }];
  const quota = newAlterClientQuotasRequest({
    entries: [{ entity: [{ entityType: "client-id", entityName: null }], ops }],
  });
  await engine.call(ApiKey.AlterClientQuotas, quota, { to: { node: 1 }, timeoutMs: 10_000 });
  await expect.poll(() => selected({})).toBeUndefined();
});
