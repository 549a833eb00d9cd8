/** The random queries of the DuckDB comparison as persistent queries, on topics with different partition counts. */
import { seededRandom } from "@vitrine/core";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { randomInputs } from "../../references/comparisons/sql/dataset.ts";
import { SHAPES } from "../../references/comparisons/sql/queries.ts";
import { type BatchRows, comparable, runInDuckDb, type SinkRecord } from "../../references/comparisons/sql/results.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";

const { Kafka, logLevel, Partitioners } = kafkajs;

describeWith(findPython(), "persistent queries and DuckDB", ({ program }) => {
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const inputs = randomInputs(random);
  const cases = [1, 2].flatMap(() =>
    Object.entries(SHAPES).map(([shape, generate]) => ({ shape, ...generate(random) })),
  );
  const outputs = new Map(cases.map((_, index) => [`RESULT_${index}`, [] as SinkRecord[]]));
  let batches: BatchRows[];
  let cluster: RunningCluster;
  let consumer: kafkajs.Consumer;

  beforeAll(async () => {
    batches = runInDuckDb(program, [{ inputs, cases }])[0]!;
    // The records are from 2023.
    cluster = await startCluster({ args: ["--brokers", "1"], env: { VITRINE_SET_LOG_RETENTION_MS: "-1" } });
    const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    for (const [index, { name, declaration, records }] of inputs.entries()) {
      // SQL would create a table's topic compacted, which rejects the records without a key.
      await cluster.json(`/topics/${name}`, { method: "PUT", body: JSON.stringify({ partitions: 3 - (index % 2) }) });
      await runSql(cluster, `${declaration} WITH (KAFKA_TOPIC = '${name}', FORMAT = 'JSON')`);
      const messages = records.map(({ key, value, timestampMs }) => ({ key, value, timestamp: String(timestampMs) }));
      await producer.send({ topic: name, messages });
    }
    await producer.disconnect();
    for (const [index, { kind, ours }] of cases.entries())
      await runSql(cluster, `CREATE ${kind} RESULT_${index} AS ${ours}`);
    consumer = kafka.consumer({ groupId: "results", maxWaitTimeInMs: 200 });
    await consumer.subscribe({ topics: [...outputs.keys()], fromBeginning: true });
    await consumer.run({ eachBatch: async ({ batch }) => void outputs.get(batch.topic)!.push(...batch.messages) });
  });
  afterAll(async () => {
    await consumer?.disconnect();
    await cluster?.stop();
  });

  test.each(cases.map((query, index) => ({ ...query, index })))("$shape ($index)", async (query) => {
    const results = () => comparable(query, outputs.get(`RESULT_${query.index}`)!, batches[query.index]!);
    await expect.poll(() => results().ours, { message: query.ours, timeout: 90_000 }).toEqual(results().theirs);
  });
});
