/** Produces transactions with the Java client (clients/TransactionLoad.java), because `rdkafka_performance` cannot. */
import { build } from "hdr-histogram-js";
import { JAVA_FLAGS, javaProgram } from "../references/clients/available.ts";
import { runCommand } from "../tools/run-command.ts";
import type { ClientRun, Load } from "./kafka-client.ts";
import { RECORD_BYTES } from "./kafka-shapes.ts";

const RUN_TIMEOUT_MS = 300_000;
/** Unmeasured transactions that warm up the JVM. */
const WARM_UP = 20;

/** The reason why the Java client is unavailable, or null. */
export function transactionsUnavailableReason(): string | null {
  const program = javaProgram("TransactionLoad.java");
  return program.ok ? null : program.reason;
}

/** Measures latency per transaction. Rejects with the client's output if a transaction fails. */
export async function produceInTransactions({ shape, topic, bootstrapServers }: Load): Promise<ClientRun> {
  const program = javaProgram("TransactionLoad.java");
  if (!program.ok) throw new Error(program.reason);
  const recordsEach = shape.recordsPerTransaction ?? shape.records;
  const transactions = Math.ceil(shape.records / recordsEach);
  const numbers = [shape.partitions, transactions, recordsEach, RECORD_BYTES, WARM_UP].map(String);
  const args = [...JAVA_FLAGS, "-cp", program.classPath, "TransactionLoad", bootstrapServers, topic, ...numbers];
  const { exitCode, output } = await runCommand("java", args, { timeoutMs: RUN_TIMEOUT_MS });
  const result = output.split("\n").find((line) => line.startsWith("{"));
  if (exitCode !== 0 || result === undefined)
    throw new Error(`TransactionLoad ended with ${exitCode}:\n${output.slice(-2000)}`);
  const { elapsedMs, latenciesUs } = JSON.parse(result) as { elapsedMs: number; latenciesUs: readonly number[] };
  const latencyUs = build({ highestTrackableValue: RUN_TIMEOUT_MS * 1000, numberOfSignificantValueDigits: 3 });
  for (const latency of latenciesUs) latencyUs.recordValue(latency);
  return {
    recordsPerSecond: (transactions * recordsEach * 1000) / Math.max(1, elapsedMs),
    // The brokers' CPU time includes the warm-up.
    records: (transactions + WARM_UP) * recordsEach,
    failed: 0,
    latencyUs,
  };
}
