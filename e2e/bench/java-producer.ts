/** Produces with Kafka's own `kafka-producer-perf-test`, whose default batch size is 16 KB. */
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { kafkaJars } from "../fixtures/kafka/kafka-jars.ts";
import { runCommand } from "../tools/run-command.ts";
import type { ClientRun, Load } from "./kafka-client.ts";
import { RECORD_BYTES } from "./kafka-shapes.ts";

const RUN_TIMEOUT_MS = 300_000;
/** Sent before the clock starts, while the JVM compiles. */
const WARM_UP_RECORDS = 1_000_000;

/** `shape.properties` are the Java client's. */
export async function produceWithJava({ shape, topic, bootstrapServers }: Load): Promise<ClientRun> {
  const jars = kafkaJars();
  if (!jars.ok) throw new Error(jars.reason);
  const records = shape.records + WARM_UP_RECORDS;
  // On the command line, a value cannot contain "=", as sasl.jaas.config does.
  using dir = mkdtempDisposableSync(join(tmpdir(), "vitrine-bench-"));
  const file = join(dir.path, "producer.properties");
  const properties = Object.entries({ ...shape.properties, acks: shape.acks });
  writeFileSync(file, properties.map(([name, value]) => `${name}=${value}\n`).join(""));
  const options = {
    "command-config": file,
    topic,
    "bootstrap-server": bootstrapServers,
    "num-records": records,
    "warmup-records": WARM_UP_RECORDS,
    "record-size": RECORD_BYTES,
    throughput: -1,
  };
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const main = ["-XX:+UseSerialGC", "-cp", jars.classPath, "org.apache.kafka.tools.ProducerPerformance"];
  const { exitCode, output } = await runCommand("java", [...main, ...args], { timeoutMs: RUN_TIMEOUT_MS });
  const steady = /^(\d+) steady state records sent, ([\d.]+) records\/sec/m.exec(output);
  if (exitCode !== 0 || steady === null)
    throw new Error(`ProducerPerformance ended with ${exitCode}:\n${output.slice(-2000)}`);
  return { recordsPerSecond: Number(steady[2]), records, failed: shape.records - Number(steady[1]), latencyUs: null };
}
