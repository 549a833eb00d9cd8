/** The checks of the built image. `node checks.ts NAME` runs one, and needs a network namespace of its own. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import kafkajs from "kafkajs";
import { KAFKA_TOOL_NAMES } from "../../../apps/cli/src/kafka-tools/names.ts";
import { TOOL_DIRECTORIES } from "../../../apps/vitrine/src/image-files.ts";
import { type ContainerSpec, type ImageContainer, startContainer } from "./container.ts";
import { PUBLISHED_PORT, type Replay, REPLAYS } from "./testcontainers.ts";

const READY = /Kafka Server started/;

/** The first requests are not retried: a broker that is reported as ready must serve them. */
async function produceAndConsume(port: number): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers: [`localhost:${port}`], logLevel: kafkajs.logLevel.NOTHING });
  const admin = kafka.admin({ retry: { retries: 0 } });
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: "readers", maxWaitTimeInMs: 100 })];
  await admin.connect();
  assert.equal((await admin.describeCluster()).brokers[0]?.port, port);
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "first" }] });
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const read = Promise.withResolvers<string>();
  await consumer.run({ eachMessage: async ({ message }) => read.resolve(String(message.value)) });
  assert.equal(await read.promise, "first");
  await Promise.all([admin.disconnect(), producer.disconnect(), consumer.disconnect()]);
}

async function shell(container: ImageContainer, script: string): Promise<string> {
  const { exitCode, output } = await container.exec("sh", "-ec", script);
  assert.equal(exitCode, 0, `${script}\n${output}`);
  return output;
}

async function replay(module: Replay): Promise<void> {
  const proxy = createServer((client) => pipeline(client, connect(module.port, "127.0.0.2"), client, () => {}));
  await once(proxy.listen(PUBLISHED_PORT).unref(), "listening");
  await using container = await startContainer(module);
  container.copy(module.scriptPath, ["#!/bin/bash", ...module.script].join("\n"));
  if (module.ready instanceof RegExp) await container.logged(module.ready);
  else {
    await container.logged(/Vitrine/);
    await container.until(container.isHealthy);
    for (const port of module.ready) await shell(container, `nc -vz -w 1 localhost ${port}`);
  }
  await produceAndConsume(PUBLISHED_PORT);
}

/** The container serves, stops cleanly, and has its topic after a restart. */
async function servesAndRestarts(spec: ContainerSpec): Promise<void> {
  await using container = await startContainer(spec);
  await container.logged(READY);
  await produceAndConsume(9092);
  assert.ok(await container.isHealthy());
  assert.match((await container.stop("SIGTERM")).output, /^Stopped\.$/m);
  container.start();
  await container.logged(READY);
  assert.match(await shell(container, "kafka-topics --bootstrap-server localhost:9092 --list"), /^orders$/m);
}

async function tools(): Promise<void> {
  await using container = await startContainer({ command: ["--topic", "declared"] });
  await container.logged(READY);
  const server = "--bootstrap-server localhost:9092";
  for (const dir of TOOL_DIRECTORIES) {
    await shell(container, KAFKA_TOOL_NAMES.map((name) => `test -x ${dir}/${name} -a -x ${dir}/${name}.sh`).join("\n"));
    assert.match(await shell(container, `${dir}/kafka-topics.sh ${server} --list`), /^declared$/m);
  }
  await shell(container, "nc -z localhost 9092; cub kafka-ready -b localhost:9092 1 60; bash -lc 'vitrine status'");
  await shell(container, `echo typed | kafka-console-producer ${server} --topic declared`);
  const consume = `kafka-console-consumer ${server} --topic declared --from-beginning --max-messages 1`;
  assert.match(await shell(container, consume), /^typed$/m);
  assert.equal((await container.stop("SIGTERM")).exitCode, 0);
}

async function otherCommand(): Promise<void> {
  const reaped = "orphan=$(sleep 0.1 & echo $!); while [[ -e /proc/$orphan ]]; do sleep 0.1; done";
  await using container = await startContainer({ command: ["sh", "-c", `${reaped}; id -u; exit 3`] });
  assert.deepEqual(await container.exited(), { exitCode: 3, output: "1000\n" });
}

const PROPERTIES = "/opt/kafka/config/kraft/server.properties";
const FORMAT_AND_START = `
  echo log.dirs=/tmp/other-logs >> ${PROPERTIES}
  /opt/kafka/bin/kafka-storage.sh format --ignore-formatted -t $(kafka-storage.sh random-uuid) -c ${PROPERTIES}
  /opt/kafka/bin/kafka-server-start.sh ${PROPERTIES} --override node.id=7 &
  wait`;
const BITNAMI = ["/opt/bitnami/scripts/kafka/entrypoint.sh", "/opt/bitnami/scripts/kafka/run.sh"];

export const CHECKS: ReadonlyMap<string, () => Promise<void>> = new Map([
  ["no arguments", () => servesAndRestarts({})],
  ["options and tools", tools],
  ["another command", otherCommand],
  ["kafka-storage and kafka-server-start", () => servesAndRestarts({ command: ["bash", "-ec", FORMAT_AND_START] })],
  ["Bitnami's scripts and user", () => servesAndRestarts({ entrypoint: BITNAMI, user: "1001:0" })],
  ["start-kafka.sh", () => servesAndRestarts({ command: ["start-kafka.sh"] })],
  ...REPLAYS.map((module) => [`Testcontainers for ${module.name}`, () => replay(module)] as const),
]);

if (import.meta.filename === process.argv[1]) await CHECKS.get(process.argv[2]!)!();
