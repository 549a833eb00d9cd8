/**
 * The dead letter queue: records that a sink skips are written unchanged, with the error in Kafka's context headers
 * (CN34).
 */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, KafkaError, type Producer } from "@vitrine/kafka-client";
import type { RawHeader } from "../thread/record-transfer.ts";
import type { DeadLetter } from "./task-host.ts";
import { isTransient } from "./transient-errors.ts";

/** Limits the size of the stack trace header. */
const TRACE_MAX = 10_000;

interface Sender {
  readonly engine: Engine;
  readonly producer: Producer;
}

/** Does nothing if no topic is configured. Errors say whether to retry, because the record must not be lost. */
export async function writeDeadLetter(sender: Sender, letter: DeadLetter): Promise<void> {
  try {
    await write(sender, letter);
  } catch (error) {
    const name = letter.config["errors.deadletterqueue.topic.name"];
    const message = `cannot write to the dead letter queue topic ${name}: ${(error as Error).message}`;
    throw Object.assign(new Error(message, { cause: error }), { retriable: isTransient(error) });
  }
}

async function write({ engine, producer }: Sender, letter: DeadLetter): Promise<void> {
  const { config, record } = letter;
  const name = config["errors.deadletterqueue.topic.name"];
  if (name === "") return;
  const replicationFactor = config["errors.deadletterqueue.topic.replication.factor"];
  await new Admin(engine).ensureTopic({ name, partitions: 1, replicationFactor, configs: {} });
  const { key, value } = record;
  const why = config["errors.deadletterqueue.context.headers.enable"] ? contextHeaders(letter) : [];
  const send = (timestampMs: number, ...more: RawHeader[]) =>
    producer.produce({ topic: name, key, value, headers: [...record.headers, ...why, ...more], timestampMs });
  await send(record.timestampMs < 0 ? Date.now() : record.timestampMs).catch((error: unknown) => {
    // The clock was set back since the record was written, or this topic has stricter limits.
    if (!(error instanceof KafkaError) || error.failure.error !== "INVALID_TIMESTAMP") throw error;
    return send(Date.now(), { key: "vitrine.timestamp", value: Buffer.from(String(record.timestampMs)) });
  });
}

function contextHeaders({ connector, task, record, failure }: DeadLetter): RawHeader[] {
  const texts = {
    topic: record.topic,
    partition: String(record.partition),
    offset: String(record.offset),
    "connector.name": connector,
    "task.id": String(task),
    stage: failure.stage,
    "class.name": failure.className,
    "exception.class.name": failure.error,
    "exception.message": failure.message,
    "exception.stacktrace": failure.stack.slice(0, TRACE_MAX),
  };
  return Object.entries(texts).map(([name, text]) => ({ key: `__connect.errors.${name}`, value: Buffer.from(text) }));
}
