/** What `vitrine kafka-tool` guarantees beyond the output of Kafka's tools, on one broker with TLS and SASL. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { startTool } from "../../fixtures/kafka/tool-runner.ts";

let cluster: RunningCluster;
beforeAll(async () => void (cluster = await startCluster({ secure: true, args: ["--brokers", "1"] })));
afterAll(() => cluster?.stop());
const cli = await commandLine(() => ({}));

function argsOf(
  line: string,
  { servers = cluster.bootstrapServers, config = cluster.security.client_properties } = {},
) {
  return [...line.split(" "), "--bootstrap-server", servers, "--command-config", config];
}
const run = (tool: string, line: string, input = "") => startTool(tool, argsOf(line), input).finished;
const consume = (line: string) => run("kafka-console-consumer", `--from-beginning ${line}`);
const failure = (text: string) => ({ exitCode: 1, errors: expect.stringContaining(text) });

async function fill(topic: string, input: string): Promise<void> {
  await run("kafka-topics", `--create --topic ${topic} --partitions 1`);
  expect(await run("kafka-console-producer", `--topic ${topic}`, input)).toMatchObject({ exitCode: 0 });
}

function file(name: string, text: string): string {
  writeFileSync(join(cluster.dataDir, name), text);
  return join(cluster.dataDir, name);
}

test("the manual's example works", async () => {
  const connection = `${cluster.bootstrapServers} --command-config ${cluster.security.client_properties}`;
  const script = printedCommands("containers.md", "kafka-tool").replaceAll("localhost:9092", connection);
  expect(await cli.shell(script, cluster.dataDir)).toMatchObject({
    code: 0,
    stdout: "Created topic greetings.\nen\thello\n",
  });
});

test("KT4 KT6 bytes pass through pipes unchanged, and SIGTERM commits what was printed", async () => {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte).filter((byte) => byte !== 13));
  const input = Buffer.concat([...Array<Buffer>(1_000).fill(bytes), Buffer.from("end\n")]);
  await fill("bytes", "");
  const produced = await cli.run(["kafka-tool", "kafka-console-producer.sh", ...argsOf("--topic bytes")], input);
  expect(produced).toMatchObject({ code: 0, stdout: "" });
  const consumer = cli.start([
    "kafka-tool",
    "kafka-console-consumer",
    ...argsOf("--topic bytes --group bytes --from-beginning"),
  ]);
  await waitFor(() => consumer.stdout().endsWith("end\n"), { what: "the input" });
  // Once this record is printed, the write of the earlier ones has certainly completed.
  await run("kafka-console-producer", "--topic bytes", "extra");
  await waitFor(() => consumer.stdout().endsWith("extra\n"), { what: "the last record" });
  consumer.child.kill("SIGTERM");
  const { code, bytes: output } = await consumer.finished;
  expect(code).toBe(143);
  expect(output.equals(Buffer.concat([input, Buffer.from("extra\n")]))).toBe(true);
  expect((await run("kafka-consumer-groups", "--describe --group bytes")).output).toMatch(/ 100[12] +1002 /);
});

test.each(["all", "0"])(
  "KT5 KT7 with acks=%s, a rejected record fails the producer and spares the others",
  async (acks) => {
    const topic = `--topic small-${acks}`;
    await run("kafka-topics", `--create ${topic} --partitions 1 --config max.message.bytes=1000`);
    const produced = await run(
      "kafka-console-producer",
      `${topic} --request-required-acks ${acks}`,
      `a\n${"x".repeat(2_000)}\nb\n`,
    );
    expect(produced).toMatchObject(failure("1 of 3 records were not acknowledged"));
    expect(produced.errors).toContain("line 2");
    // With acks=0, the high watermark may not have advanced yet.
    await consume(`${topic} --max-messages 2`);
    expect(await consume(`${topic} --timeout-ms 0`)).toMatchObject({ exitCode: 0, output: "a\nb\n" });
  },
);

test("KT6 a group resumes after --max-messages, and after output that failed", async () => {
  await fill("resumed", "1\n2\n3\n");
  const group = "--topic resumed --group resumed --command-property group.protocol=consumer";
  expect((await consume(`${group} --max-messages 1`)).output).toBe("1\n");
  const write = () => Promise.reject(new Error("disk full"));
  await expect(startTool("kafka-console-consumer", argsOf(group), "", { write }).finished).rejects.toThrow("disk full");
  expect((await consume(`${group} --max-messages 2`)).output).toBe("2\n3\n");
});

test("the consumer reads a topic that is created later from its start", async () => {
  await using consumer = startTool("kafka-console-consumer", argsOf("--include later.* --max-messages 1"));
  await waitFor(() => consumer.seen.errors.includes("Waiting for topic"), { what: "the consumer to wait" });
  await fill("later", "first");
  expect(await consumer.finished).toMatchObject({ exitCode: 0, output: "first\n" });
});

test("KT8 tools wait for a broker, and fail when their time is up", async () => {
  let isUp = false;
  const port = Number(cluster.bootstrapServers.split(":")[1]);
  const proxy = createServer((client) =>
    isUp ? pipeline(client, connect(port, "127.0.0.1"), client, () => {}) : client.destroy(),
  );
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const servers = `listener1://127.0.0.1:${(proxy.address() as AddressInfo).port},`;
  const start = (tool: string, line: string) => startTool(tool, argsOf(line, { servers }));
  expect(await start("cub", "kafka-ready 1 0").finished).toMatchObject(failure("no broker is reachable"));
  expect(await start("kafka-consumer-groups", "--list --timeout 1").finished).toMatchObject({ exitCode: 1 });
  const waiting = start("kafka-topics", "--list");
  await waitFor(() => waiting.seen.errors.includes("Waiting for the cluster"), { what: "the first attempt" });
  isUp = true;
  expect(await waiting.finished).toMatchObject({ exitCode: 0 });
  expect(await run("cub", "kafka-ready 2 0")).toMatchObject(failure("expected 2 brokers, but found only 1"));
});

test("KT8 a user from kafka-configs logs in, and is denied what no ACL allows", async () => {
  const credentials = "SCRAM-SHA-256=[password=s3cret],SCRAM-SHA-512=[password=s3cret]";
  expect(await run("kafka-configs", `--alter --user ann --add-config ${credentials}`)).toMatchObject({ exitCode: 0 });
  await cluster.untilMetadataApplied();
  const base = readFileSync(cluster.security.client_properties, "utf8").replace(/^sasl\.jaas\.config.*/m, "");
  const entry = (password: string) => `ScramLoginModule required username="ann" password="${password}";`;
  const as = (password: string, tool: string, line: string) => {
    const config = file("ann.properties", `${base}\nsasl.jaas.config=${entry(password)}`);
    return startTool(tool, argsOf(line, { config }), "value").finished;
  };
  const env = {
    KAFKA_OPTS: `-Djava.security.auth.login.config=${file("jaas", `KafkaClient { ${entry("s3cret")} };`)}`,
  };
  const list = argsOf("--list", { config: file("base.properties", base) });
  expect(await cli.run(["kafka-tool", "kafka-topics", ...list], "", { env })).toMatchObject({ code: 0, stdout: "\n" });
  for (const tool of ["kafka-console-producer", "kafka-console-consumer"])
    expect(await as("s3cret", tool, "--topic bytes")).toMatchObject(failure("TOPIC_AUTHORIZATION_FAILED"));
  expect(await as("s3cret", "kafka-configs", "--describe --entity-type clients")).toMatchObject({ exitCode: 1 });
  expect(await as("s3cret", "kafka-consumer-groups", "--delete --group bytes")).toMatchObject({ exitCode: 1 });
  const rejected = await as("wrong", "kafka-topics", "--list");
  expect(rejected).toMatchObject(failure("authentication failed"));
  expect(rejected.errors).not.toContain("Waiting");
});

test("KT7 a timeout during an outage is a failure", async () => {
  await fill("outage", "one");
  // The consumer waits for its write, so it cannot time out before the broker has stopped.
  const io = { write: () => cluster.stop() };
  const consumer = startTool(
    "kafka-console-consumer",
    argsOf("--topic outage --from-beginning --timeout-ms 3000"),
    "",
    io,
  );
  expect(await consumer.finished).toMatchObject(failure("The output may be incomplete"));
});
