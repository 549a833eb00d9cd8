/**
 * Clients with their own retry logic, for the tests of fault rules. The Java and Python programs read lines of the form
 * `MODE TOPIC COUNT`, and respond to each with `ok` or `failed ERROR`.
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Consumer, Producer, stringSerializers } from "@platformatic/kafka";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";
import { JAVA_FLAGS, javaProgram } from "./available.ts";
import { findPython } from "./python.ts";

/** The first three write the values 0, 1, ... `consume` reads that many in the group TOPIC, and commits. */
type Mode = "plain" | "idempotent" | "transactional" | "consume";

export interface FaultClient {
  /** Uses a new producer or consumer. Resolves with `ok`, or with `failed` and the error that the application got. */
  run(mode: Mode, topic: string, count?: number): Promise<string>;
  close(): void;
}

type Starter = { ok: true; start(servers: string): FaultClient } | { ok: false; reason: string };

function inProcess(program: string, args: readonly string[]): FaultClient {
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "ignore"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async run(mode, topic, count = 1) {
      child.stdin.write(`${mode} ${topic} ${count}\n`);
      return ((await lines.next()).value as string | undefined) ?? "the client has exited";
    },
    close: () => void child.kill("SIGKILL"),
  };
}

function java(): Starter {
  const program = javaProgram("FaultClient.java");
  if (!program.ok) return program;
  const args = [...JAVA_FLAGS, ...classPathFlags(program.classPath), "FaultClient"];
  return { ok: true, start: (servers) => inProcess("java", [...args, servers]) };
}

function librdkafka(): Starter {
  const python = findPython();
  if (!python.ok) return python;
  const script = join(import.meta.dirname, "fault_client.py");
  return { ok: true, start: (servers) => inProcess(python.program, [script, servers]) };
}

async function runPlatformatic(servers: string, mode: Mode, topic: string, count: number): Promise<void> {
  const base = { clientId: "faults", bootstrapBrokers: servers.split(","), retries: 50, retryDelay: 20 };
  if (mode === "consume") {
    const consumer = new Consumer({ ...base, groupId: topic });
    const stream = await consumer.consume({ topics: [topic], mode: "earliest", autocommit: false, maxWaitTime: 50 });
    try {
      for await (const message of stream) if (message.offset === BigInt(count - 1)) return await message.commit();
    } finally {
      await consumer.close(true);
    }
    return;
  }
  const transactional = mode === "transactional" && { transactionalId: topic };
  const producer = new Producer({
    ...base,
    serializers: stringSerializers,
    idempotent: mode !== "plain",
    ...transactional,
  });
  try {
    const transaction = transactional ? await producer.beginTransaction() : null;
    const values = Array.from({ length: count }, (_, value) => ({ topic, value: String(value) }));
    for (let from = 0; from < count; from += 5)
      await (transaction ?? producer).send({ messages: values.slice(from, from + 5) });
    await transaction?.commit();
  } finally {
    await producer.close();
  }
}

/** The client nests the broker's error in several others. */
function messagesOf(error: Error & { errors?: Error[]; apiId?: string }): string {
  const causes = [...(error.errors ?? []), ...(error.cause instanceof Error ? [error.cause] : [])];
  return [error.apiId ?? error.message, ...causes.map(messagesOf)].join(" ");
}

const platformatic = (): Starter => ({
  ok: true,
  start: (servers) => ({
    run: (mode, topic, count = 1) =>
      runPlatformatic(servers, mode, topic, count).then(
        () => "ok",
        (error: Error) => `failed ${messagesOf(error)}`,
      ),
    close() {},
  }),
});

export const FAULT_CLIENTS = { java, librdkafka, platformatic };
