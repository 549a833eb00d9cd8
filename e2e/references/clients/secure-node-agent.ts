/** The Node clients over TLS and SCRAM: `node secure-node-agent.ts CLIENT RUN`. secure-clients.ts has the protocol. */
import { readFileSync } from "node:fs";
import type { SecureAttempt, SecureRun } from "./secure-clients.ts";

const { servers, caFile, username, attempts } = JSON.parse(process.argv[3]!) as SecureRun;
const brokers = servers.split(",");
const ca = readFileSync(caFile, "utf8");

async function kafkajs({ mechanism, password, topic, group }: SecureAttempt): Promise<string> {
  const { Kafka, logLevel } = await import("kafkajs");
  const sasl = { mechanism: mechanism.toLowerCase() as "scram-sha-256", username, password };
  const kafka = new Kafka({ brokers, ssl: { ca }, sasl, connectionTimeout: 30_000, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value: topic }] }).finally(() => producer.disconnect());
  const consumer = kafka.consumer({ groupId: group, maxWaitTimeInMs: 100 });
  const read = Promise.withResolvers<string>();
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommit: false, eachMessage: async ({ message }) => read.resolve(String(message.value)) });
  const value = await read.promise;
  await consumer.commitOffsets([{ topic, partition: 0, offset: "1" }]);
  await consumer.disconnect();
  return value;
}

async function platformatic({ mechanism, password, topic, group }: SecureAttempt): Promise<string> {
  const { Consumer, Producer } = await import("@platformatic/kafka");
  const sasl = { mechanism, username, password };
  const base = { clientId: "platformatic", bootstrapBrokers: brokers, tls: { ca }, sasl, connectTimeout: 30_000 };
  const producer = new Producer({ ...base, retryDelay: 100 });
  await producer.send({ messages: [{ topic, value: Buffer.from(topic) }] }).finally(() => producer.close());
  const consumer = new Consumer({ ...base, groupId: group, retries: 100, retryDelay: 100 });
  const stream = await consumer.consume({ topics: [topic], mode: "earliest", autocommit: false, maxWaitTime: 100 });
  const message = (await stream[Symbol.asyncIterator]().next()).value!;
  await message.commit();
  await consumer.close(true);
  return String(message.value);
}

async function kafkaJavascript({ mechanism, password, topic, group }: SecureAttempt): Promise<string> {
  const { Kafka, logLevel } = (await import("@confluentinc/kafka-javascript")).default.KafkaJS;
  // The binding reports the cause of a failed connection only to its logger.
  const failed = Promise.withResolvers<never>();
  const ignore = () => {};
  const error = (message: string) => {
    if (/authentication/i.test(message)) failed.reject(new Error(message));
  };
  const logger = { info: ignore, warn: ignore, debug: ignore, error, setLogLevel: ignore, namespace: () => logger };
  const kafka = new Kafka({
    "security.protocol": "sasl_ssl",
    "ssl.ca.location": caFile,
    "sasl.mechanisms": mechanism,
    "sasl.username": username,
    "sasl.password": password,
    kafkaJS: { brokers, logLevel: logLevel.ERROR, logger },
  });
  const producer = kafka.producer();
  await Promise.race([producer.connect(), failed.promise]);
  await producer.send({ topic, messages: [{ value: topic }] }).finally(() => producer.disconnect());
  const consumer = kafka.consumer({ "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": false });
  const read = Promise.withResolvers<string>();
  await consumer.connect();
  await consumer.subscribe({ topics: [topic] });
  await consumer.run({ eachMessage: async ({ message }) => read.resolve(String(message.value)) });
  const value = await read.promise;
  await consumer.commitOffsets([{ topic, partition: 0, offset: "1" }]);
  await consumer.disconnect();
  return value;
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return "";
  const causes = [error.cause, ...(error instanceof AggregateError ? (error.errors as unknown[]) : [])];
  return [error.message, ...causes.map(reasonOf)].join(" ").replaceAll("\n", " ");
}

const client =
  process.argv[2] === "kafkajs" ? kafkajs : process.argv[2] === "platformatic" ? platformatic : kafkaJavascript;
for (const attempt of attempts) {
  const line = await client(attempt).then(
    (value) => `read ${value}`,
    (error: unknown) => `failed ${reasonOf(error)}`,
  );
  process.stdout.write(`${line}\n`);
}
