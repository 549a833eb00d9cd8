/**
 * `node e2e/tools/timelines/main.ts [NAME ...]` runs the scenarios side by side on one broker, and records what that
 * broker reports to a gateway. It takes five minutes.
 */
import { execFile } from "node:child_process";
import { setMaxListeners } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { openNodeConnection } from "@vitrine/live-client";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";
import { JAVA_FLAGS, javaProgram } from "../../references/clients/available.ts";
import { findPython } from "../../references/clients/python.ts";
import { ROOT } from "../run-command.ts";
import { ClientHost } from "./client-host.ts";
import { Recording } from "./recording.ts";
import { type Scenario, SCENARIOS, type Stage } from "./scenarios.ts";

const SECONDS = 300;
const DIRECTORY = join(import.meta.dirname, "recorded");

const names = process.argv.slice(2);
const unknown = names.find((name) => !SCENARIOS.some((scenario) => scenario.name === name));
if (unknown !== undefined) throw new Error(`there is no scenario ${unknown}`);
const scenarios = SCENARIOS.filter(({ name }) => names.length === 0 || names.includes(name));

const [python, jvm] = [findPython(), javaProgram("TimelineConsumers.java")];
if (!python.ok) throw new Error(python.reason);
if (!jvm.ok) throw new Error(jvm.reason);
const javaArgs = [...JAVA_FLAGS, ...classPathFlags(jvm.classPath)];
const COMMANDS = {
  librdkafka: [python.program, join(ROOT, "e2e/references/clients/timeline_clients.py")],
  java: ["java", ...javaArgs, "TimelineConsumers"],
};

// Exit handlers stop the cluster, and the clients exit when their input ends.
process.on("SIGTERM", () => process.exit(1));
await using cluster = await startCluster({ args: ["--brokers", "1"] });
const { kafka, http } = cluster.ready.brokers[0]!;
for (const { name, topic } of scenarios) await createTopic(cluster, name, topic);

const started: ClientHost[] = [];
async function startHost(client: Scenario["client"]): Promise<ClientHost> {
  const host = new ClientHost(COMMANDS[client], kafka);
  started.push(host);
  await host.ready;
  return host;
}
const hosts = { librdkafka: await startHost("librdkafka"), java: await startHost("java") };
const producer = await startHost("librdkafka");

const startMs = Date.now();
const signal = AbortSignal.timeout(SECONDS * 1_000);
setMaxListeners(0, signal);
const untilEnd = (work: unknown) =>
  Promise.resolve(work).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });

function stageOf({ name, client, topic }: Scenario, recording: Recording): Stage {
  const pause = (seconds: number) => delay(Math.max(0, seconds * 1_000), undefined, { signal });
  const now = () => (Date.now() - startMs) / 1_000;
  const partitions = Array.from({ length: topic?.partitions ?? 1 }, (_, partition) => partition);
  return {
    pause,
    at: (second) => pause(second - now()),
    produce: (options) => producer.produce(name, options),
    traffic(options, untilSecond = SECONDS) {
      const run = async () => {
        for (; now() < untilSecond; await pause(1))
          for (const partition of options?.partition === undefined ? partitions : [options.partition])
            producer.produce(name, { count: 2, ...options, partition });
      };
      void untilEnd(run());
    },
    consume(options = {}, host = hosts[client]) {
      recording.noteSettings(options);
      return host.consume({ "group.id": name, topic: name, ...options });
    },
    ownProcess: () => startHost(client),
    async consoleConsumer(...args) {
      const tool = ["org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", kafka, "--topic", name];
      await promisify(execFile)("java", [...javaArgs, ...tool, ...args], { signal });
    },
    async deleteRecords() {
      const response = await cluster.fetch(`/topics/${name}/records`, { method: "DELETE" });
      if (!response.ok) throw new Error(`the records of ${name} were not deleted: ${await response.text()}`);
    },
  };
}

const recordings = scenarios.map((scenario) => new Recording(scenario, startMs));
const connection = openNodeConnection(http, {
  frame(frame) {
    if (frame.t === "snap" || frame.t === "delta") for (const recording of recordings) recording.take(frame);
  },
  onContact() {},
  down() {},
});
try {
  const runs = scenarios.map((scenario, at) => untilEnd(scenario.run(stageOf(scenario, recordings[at]!))));
  await Promise.race([delay(SECONDS * 1_000), Promise.all(runs).then(() => new Promise(() => {}))]);
} finally {
  connection.close();
  for (const host of started) host.kill();
}
mkdirSync(DIRECTORY, { recursive: true });
for (const [at, { name }] of scenarios.entries())
  writeFileSync(join(DIRECTORY, `${name}.ndjson`), recordings[at]!.text(SECONDS, producer.delivered.get(name)));
console.log(`Recorded ${scenarios.length} timelines in ${DIRECTORY}`);
