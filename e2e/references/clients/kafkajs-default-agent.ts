/** kafkajs with default settings; default-client.ts describes the protocol. */
import { setTimeout as sleep } from "node:timers/promises";
import kafkajs from "kafkajs";

const [servers, topic] = process.argv.slice(2) as [string, string];
const kafka = new kafkajs.Kafka({ brokers: servers.split(","), logLevel: kafkajs.logLevel.NOTHING });
const stopping = new AbortController();
process.stdin.on("data", () => stopping.abort()).on("end", () => process.exit(0));

const consumer = kafka.consumer({ groupId: topic });
consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) console.log(`failed ${payload.error.message}`);
});
await consumer.subscribe({ topic, fromBeginning: true });
void consumer.run({ eachMessage: async ({ message }) => console.log(`read ${String(message.value)}`) });

const producer = kafka.producer();
await producer.connect();
let count = 0;
while (!stopping.signal.aborted) {
  try {
    await producer.send({ topic, messages: [{ value: String(count) }] });
    console.log(`acknowledged ${count++}`);
  } catch (error) {
    // Its five retries last about ten seconds, less than an outage on a busy machine. An application then sends again.
    if (!isRetriable(error)) console.log(`failed ${String(error)}`);
  }
  await sleep(20);
}
console.log(`sent ${count}`);

/** Uses the innermost cause, as kafkajs does when it restarts a consumer. */
function isRetriable(error: unknown): boolean {
  const { cause, retriable } = error as { readonly cause?: unknown; readonly retriable?: boolean };
  return cause === undefined ? retriable === true : isRetriable(cause);
}
