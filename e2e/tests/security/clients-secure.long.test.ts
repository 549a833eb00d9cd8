/**
 * Third-party clients and Kafka's tools against `vitrine up --secure`, over TLS and SCRAM. Apache Kafka is started only
 * as the reference for the tools' output.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { javaProgram } from "../../references/clients/available.ts";
import { KafkaTools } from "../../references/clients/kafka-tools.ts";
import { CLIENTS, reportMissingClients } from "../../references/clients/client-harness.ts";
import { runSecureClient, type SecureAttempt } from "../../references/clients/secure-clients.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type RunningKafka, startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { AUTHORIZER_SETTINGS } from "../../fixtures/kafka/kafka-security.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { ROOT } from "../../tools/run-command.ts";

reportMissingClients();

const MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
const POLL = { timeout: 30_000 };
const exec = promisify(execFile);

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ secure: true, env: { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" } });
  await createTopic(cluster, "forbidden");
});
afterAll(async () => {
  await cluster?.stop();
});

/** A user who may write and read the named topics, each in a group of the same name, and nothing else. */
async function userOf(username: string, names: readonly string[]) {
  for (const name of names) await createTopic(cluster, name);
  const acls = names.flatMap((name) => [
    { resource_type: "TOPIC", resource_name: name, operation: "WRITE" } as const,
    { resource_type: "TOPIC", resource_name: name, operation: "READ" } as const,
    { resource_type: "GROUP", resource_name: name, operation: "READ" } as const,
  ]);
  const { password } = await cluster.createUser(username, { acls });
  const attempt = (topic: string, more: Partial<SecureAttempt> = {}): SecureAttempt => ({
    mechanism: "SCRAM-SHA-512",
    password,
    topic,
    group: topic,
    ...more,
  });
  return { attempt, run: { servers: cluster.bootstrapServers, caFile: cluster.security.ca_file, username } };
}

test.each(CLIENTS)(
  "$name produces and consumes with minimal ACLs, and reports a forbidden topic and a wrong password",
  async (client) => {
    const topics = MECHANISMS.map((mechanism) => `${client.name}-${mechanism}`);
    const { attempt, run } = await userOf(client.name, topics);
    const attempts = [
      ...MECHANISMS.map((mechanism, index) => attempt(topics[index]!, { mechanism })),
      attempt("forbidden"),
      attempt(topics[0]!, { password: "wrong" }),
    ];
    expect(await runSecureClient(client, { ...run, attempts })).toEqual([
      ...topics.map((topic) => `read ${topic}`),
      expect.stringMatching(/^failed .*(?:Not authorized to access topics|Topic authorization failed)/i),
      expect.stringMatching(/^failed .*(?:invalid username or password|SASL authentication failed)/),
    ]);
    for (const topic of topics)
      expect(await cluster.json(`/groups/${topic}/offsets`)).toMatchObject({ offsets: { [topic]: { 0: 1 } } });
  },
  180_000,
);

test.each(CLIENTS.filter(({ name }) => name === "librdkafka"))(
  "$name keeps reading when another subscribed topic is forbidden",
  async (client) => {
    const { attempt, run } = await userOf("partly", ["partly"]);
    const lines = await runSecureClient(client, { ...run, attempts: [attempt("partly", { otherTopic: "forbidden" })] });
    expect(lines).toEqual([expect.stringMatching(/^skipped .*Topic authorization failed/), "read partly"]);
  },
);

/** The indented lines of the start-up summary that match. */
const printed = (pattern: RegExp) => Array.from(cluster.output.matchAll(pattern), ([, line]) => line!);

test("the printed curl and Node.js lines work", async () => {
  const [produce, read] = printed(/^ +(curl .*\/topics\/.*)$/gm);
  await exec("sh", ["-c", produce!], { cwd: ROOT });
  expect((await exec("sh", ["-c", read!], { cwd: ROOT })).stdout).toContain("hello");
  const [producer] = printed(/Node\.js +(new .*\n.*\n.*)/g);
  const script = `const { Producer } = require("@platformatic/kafka"), producer = ${producer};
    producer.metadata({ topics: ["forbidden"] })
      .then(({ topics }) => console.log([...topics.keys()])).finally(() => producer.close());`;
  expect((await exec(process.execPath, ["-e", script], { cwd: join(ROOT, "e2e") })).stdout).toContain("forbidden");
});

test.each(CLIENTS.filter(({ name }) => name === "kcat" || name === "librdkafka"))(
  "the printed line for $name works",
  async ({ name, worker }) => {
    const [producer] = printed(/Python +(.*\n.*)/g);
    const python = `from confluent_kafka import Producer\nprint(${producer}.list_topics().topics)`;
    const command = name === "kcat" ? ["sh", "-c", printed(/^ +(kcat .*)$/gm)[0]!] : [worker![0]!, "-c", python];
    expect((await exec(command[0]!, command.slice(1), { cwd: ROOT })).stdout).toContain("forbidden");
  },
);

describeWith(javaProgram("KafkaTools.java"), "Kafka's tools with the generated client.properties", ({ classPath }) => {
  let kafka: RunningKafka;
  let sides: readonly { readonly tools: KafkaTools; readonly config: string }[] = [];
  beforeAll(async () => {
    kafka = await startKafka(classPath, { brokers: 1, heap: "300m", secure: true, settings: AUTHORIZER_SETTINGS });
    sides = [
      { tools: new KafkaTools(classPath, cluster.bootstrapServers), config: cluster.security.client_properties },
      { tools: new KafkaTools(classPath, kafka.secure!.servers), config: kafka.secure!.clientProperties },
    ];
  });
  afterAll(async () => {
    for (const { tools } of sides) tools.stop();
    await kafka?.stop();
  });

  type Tool = "kafka-acls" | "kafka-configs";
  /** The lines that Vitrine's side and Kafka's side print. Kafka lists ACLs in no particular order. */
  const outputs = (tool: Tool, args: string) =>
    Promise.all(
      sides.map(async ({ tools, config }) => {
        const output = await tools.run(tool, ["--command-config", config, ...args.split(" ")]);
        // The tool prints a space before whichever entry is first in its hash set.
        return output.replaceAll("\n \t", "\n\t").split("\n").toSorted();
      }),
    );
  const change = async (tool: Tool, args: string) => {
    const [ours, reference] = await outputs(tool, args);
    expect(ours, args).toEqual(reference);
  };
  /** Brokers apply a change shortly after the controller confirms it. */
  const expectListing = (tool: Tool, args: string, pattern: RegExp, count: number) =>
    expect
      .poll(async () => {
        const [ours, reference] = await outputs(tool, args);
        expect(ours, args).toEqual(reference);
        return ours!.filter((line) => pattern.test(line)).length;
      }, POLL)
      .toBe(count);

  test("the printed kafka-topics.sh line works", async () => {
    const [line] = printed(/^ +kafka-topics\.sh (.*)$/gm);
    const args = line!.replace(/--bootstrap-server \S+ /, "").split(" ");
    expect(await sides[0]!.tools.run("kafka-topics", args)).toContain("forbidden");
  });

  test("kafka-acls adds, lists and removes ACLs as on Apache Kafka", async () => {
    const expectAcls = (filter: string, count: number) =>
      expectListing("kafka-acls", `--list ${filter}`, /principal=/, count);
    const allow = "--allow-principal User:tool";
    await change("kafka-acls", `--add ${allow} --producer --topic tool-out --transactional-id tool --idempotent`);
    await change(
      "kafka-acls",
      `--add ${allow} --consumer --topic tool- --group tool- --resource-pattern-type prefixed`,
    );
    await change(
      "kafka-acls",
      "--add --deny-principal User:tool --deny-host 192.0.2.1 --operation Read --topic tool-out",
    );
    await expectAcls("--principal User:tool", 10);
    await expectAcls("--topic tool-out", 4);
    await expectAcls("--topic tool-out --resource-pattern-type match", 6);
    await change("kafka-acls", `--remove --force ${allow} --producer --topic tool-out`);
    await change("kafka-acls", "--remove --force --group tool- --resource-pattern-type prefixed");
    await expectAcls("--principal User:tool", 6);
  });

  test("kafka-configs manages SCRAM users as on Apache Kafka", async () => {
    const user = "--entity-type users --entity-name tool";
    const credentials = "SCRAM-SHA-256=[iterations=8192,password=tool-secret]";
    await change("kafka-configs", `--alter ${user} --add-config ${credentials}`);
    await expectListing("kafka-configs", `--describe ${user}`, /SCRAM-SHA-256=iterations=8192/, 1);
    await expect.poll(async () => (await cluster.as("tool", "tool-secret").fetch("/topics")).status, POLL).toBe(200);
    await change("kafka-configs", `--alter ${user} --delete-config SCRAM-SHA-256`);
    await expectListing("kafka-configs", `--describe ${user}`, /SCRAM/, 0);
  });
});
