/** Jobs of the JavaScript libraries. They run in the benchmark's process. */
import { join } from "node:path";
import { connect } from "@vitrine/live-client/browser";
import { KafkaStreams, serdes, StreamsBuilder } from "@vitrine/streams";
import kafkajs from "kafkajs";
import { type Comparison, customerCount, type Job, recordCount, writes } from "./job.ts";
import type { Order } from "./orders.ts";
import { ORDERS, untilDoneHere, type Workbench } from "./workbench.ts";

const BATCH_RECORDS = 1_000;
/** kafkajs would otherwise wait five seconds for its last fetch before it disconnects. */
const FETCH_WAIT_MS = 50;

const kafkaOf = ({ cluster }: Workbench) =>
  new kafkajs.Kafka({ brokers: [cluster.bootstrapServers], logLevel: kafkajs.logLevel.NOTHING });

async function inBatches(orders: readonly Order[], send: (batch: readonly Order[]) => Promise<unknown>) {
  for (let at = 0; at < orders.length; at += BATCH_RECORDS) await send(orders.slice(at, at + BATCH_RECORDS));
}

const clientProduce = writes(async ({ cluster, orders }, topic) => {
  const client = connect(cluster.url);
  const recordOf = (order: Order) => ({ key: order.customer, value: order });
  await inBatches(orders, (batch) => client.produce(topic, batch.map(recordOf)));
  client.close();
});

const kafkajsProduce = writes(async (bench, topic) => {
  const producer = kafkaOf(bench).producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  const messageOf = (order: Order) => ({ key: order.customer, value: JSON.stringify(order) });
  await producer.connect();
  await inBatches(bench.orders, (batch) => producer.send({ topic, messages: batch.map(messageOf) }));
  await producer.disconnect();
});

const clientSubscribe: Job = ({ cluster }, timed) =>
  timed(async () => {
    const client = connect(cluster.url);
    let [count, isCaughtUp] = [0, false];
    const onCaughtUp = () => void (isCaughtUp = true);
    client.subscribe(ORDERS, (records) => void (count += records.length), { from: "earliest", onCaughtUp });
    await untilDoneHere("the subscription to catch up", () => isCaughtUp);
    client.close();
    return count;
  });

/** The JavaScript client delivers parsed values, so the baseline parses them too. Joining its group is not timed. */
const kafkajsConsume: Job = async (bench, timed) => {
  const consumer = kafkaOf(bench).consumer({ groupId: bench.newName(), maxWaitTimeInMs: FETCH_WAIT_MS });
  let count = 0;
  await consumer.connect();
  await consumer.subscribe({ topic: ORDERS, fromBeginning: true });
  const started = Promise.withResolvers<void>();
  await consumer.run({
    async eachBatch({ batch }) {
      await started.promise;
      count += batch.messages.map(({ value }) => JSON.parse(String(value)) as Order).length;
    },
  });
  await timed(() => {
    started.resolve();
    return untilDoneHere("kafkajs to catch up", () => count >= bench.orders.length);
  });
  await consumer.disconnect();
  return count;
};

/** It returns the number of customers in the output, which has several counts for some of them. */
const streamsCount: Job = async (bench, timed) => {
  const output = await bench.newTopic();
  let processed = 0;
  const builder = new StreamsBuilder();
  builder
    .stream(ORDERS, { key: serdes.string(), value: serdes.string() })
    .peek(() => void (processed += 1))
    .groupByKey()
    .count()
    .toStream()
    .to(output, { key: serdes.string(), value: serdes.json() });
  const app = new KafkaStreams(builder.build(), {
    applicationId: bench.newName(),
    bootstrapServers: bench.cluster.bootstrapServers,
    stateDir: join(bench.dir, "state"),
  });
  await timed(async () => {
    await app.start();
    await untilDoneHere("the application to catch up", () => processed >= bench.orders.length);
    // Closing commits the last counts.
    await app.close();
  });
  return bench.shell(`read_topic ${output} -f '%k\\n' | sort -u | wc -l`);
};

const awkCount: Job = async (bench, timed) => {
  const output = await bench.newTopic();
  const count = `awk '{ n[$1]++ } END { for (key in n) print key "," n[key] }'`;
  await timed(() => bench.shell(`read_topic ${ORDERS} -f '%k\\n' | ${count} | write_topic ${output} -K ,`));
  return recordCount(bench, output);
};

export const LIBRARY_COMPARISONS: readonly Comparison[] = [
  {
    name: "client-produce",
    title: `\`produce()\`, ${BATCH_RECORDS.toLocaleString("en-US")} records per call`,
    job: clientProduce,
    baselineTitle: "kafkajs",
    baseline: kafkajsProduce,
  },
  {
    name: "client-subscribe",
    title: "`subscribe()` catches up",
    job: clientSubscribe,
    baselineTitle: "kafkajs",
    baseline: kafkajsConsume,
  },
  {
    name: "streams-count",
    title: "A new Streams application counts by key",
    job: streamsCount,
    baselineTitle: "kcat and awk",
    baseline: awkCount,
    expected: customerCount,
  },
];
