/** Listener settings and responses, compared with Apache Kafka under the same configuration. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { parseProperties, type Uuid } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import * as protocol from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { parseNodeConfig } from "../../../apps/server/src/node/config.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { ROOT, runCommand } from "../../tools/run-command.ts";

const { ApiKey } = protocol;
type Settings = Readonly<Record<string, string | undefined>>;

const [L, A, MAP] = ["listeners", "advertised.listeners", "listener.security.protocol.map"];
const [INTER, NAMES] = ["inter.broker.listener.name", "controller.listener.names"];
const CONTROLLER = "CONTROLLER://:9093";
const BASE: Settings = {
  "node.id": "1",
  "process.roles": "broker,controller",
  "controller.quorum.voters": "1@localhost:9093",
  "log.dirs": "/data",
  [L]: `PLAINTEXT://:9092,${CONTROLLER}`,
  [NAMES]: "CONTROLLER",
};
const TWO: Settings = {
  [L]: `IN://:19092,OUT://0.0.0.0:9092,${CONTROLLER}`,
  [A]: "IN://kafka:19092,OUT://localhost:9092",
  [MAP]: "IN:PLAINTEXT,OUT:PLAINTEXT,CONTROLLER:PLAINTEXT",
  [INTER]: "IN",
};

const SAME: readonly Settings[] = [
  {},
  TWO,
  { [L]: ` plaintext://my_host.example:9092 , controller://:9093 ` },
  { [L]: `PLAINTEXT://[::1]:9092,${CONTROLLER}` },
  { [L]: `PLAINTEXT://0.0.0.0:9092,${CONTROLLER}` },
  { [L]: `PLAINTEXT://host,${CONTROLLER}` },
  { [L]: `host:9092,${CONTROLLER}` },
  { [L]: `PLAINTEXT://:9092,PLAINTEXT://:9094,${CONTROLLER}` },
  { [L]: `PLAINTEXT://:9093,${CONTROLLER}` },
  { [L]: `OTHER://:9094,PLAINTEXT://:9092,${CONTROLLER}` },
  { [L]: "PLAINTEXT://:9092" },
  { [L]: CONTROLLER },
  { [L]: CONTROLLER, "process.roles": "controller" },
  { "process.roles": "controller" },
  { "process.roles": "broker", "node.id": "2" },
  { [NAMES]: undefined },
  { [NAMES]: "PLAINTEXT" },
  { [A]: "PLAINTEXT://kafka:19092" },
  { [A]: "PLAINTEXT://:19092" },
  { [A]: "PLAINTEXT://kafka:9092,CONTROLLER://kafka:9093" },
  { [A]: "PLAINTEXT://0.0.0.0:9092" },
  { [A]: "PLAINTEXT://a:9092,PLAINTEXT://b:9092" },
  { [MAP]: "PLAINTEXT:PLAINTEXT" },
  { [MAP]: "CONTROLLER:PLAINTEXT" },
  { [MAP]: "plaintext:plaintext, controller:plaintext, UNUSED:SASL_SSL" },
  { [MAP]: "PLAINTEXT:TLS,CONTROLLER:PLAINTEXT" },
  { [MAP]: "PLAINTEXT,CONTROLLER:PLAINTEXT" },
  { "security.inter.broker.protocol": "PLAINTEXT" },
  { "security.inter.broker.protocol": "SSL" },
  { ...TWO, [A]: "IN://a:9092,OUT://b:9092" },
  { ...TWO, [L]: `IN://127.0.0.1:9092,OUT://[::1]:9092,${CONTROLLER}` },
  { ...TWO, [L]: `IN://127.0.0.1:9092,OUT://127.0.0.2:9092,${CONTROLLER}` },
  { ...TWO, [L]: `IN://:19092,${CONTROLLER}` },
  { ...TWO, [A]: "OUT://localhost:9092" },
  { ...TWO, [MAP]: "IN:PLAINTEXT,OUT:SSL,CONTROLLER:PLAINTEXT" },
  { [L]: `SSL://:9092,${CONTROLLER}`, "security.inter.broker.protocol": "SSL" },
  { [L]: `SSL://:9092,${CONTROLLER}`, [MAP]: "SSL:SSL,CONTROLLER:PLAINTEXT", "security.inter.broker.protocol": "SSL" },
  { ...TWO, [INTER]: "CONTROLLER" },
  { ...TWO, [INTER]: "MISSING" },
  { ...TWO, "security.inter.broker.protocol": "PLAINTEXT" },
];

/** The deliberate differences, which networking.md lists, with Vitrine's result. */
const DIFFERENT: readonly (readonly [Settings, string])[] = [
  [{ ...TWO, [INTER]: undefined }, "IN://kafka:19092,OUT://localhost:9092"],
  [{ ...TWO, [A]: "IN://kafka:19092" }, "IN://kafka:19092,OUT://:9092"],
  // Kafka fails later, when it binds the port.
  [{ [L]: `PLAINTEXT://:70000,${CONTROLLER}` }, "rejected"],
  [{ [L]: `PLAINTEXT://:0,${CONTROLLER}` }, "rejected"],
  [{ [L]: "PLAINTEXT://:9092", "process.roles": "broker", "node.id": "2" }, "rejected"],
  [{ [L]: `PLAINTEXT://:9092,${CONTROLLER},SECOND://:9094`, [NAMES]: "CONTROLLER,SECOND" }, "rejected"],
];

/** In the format of ValidateListeners.java, where an empty host stands for the host name. */
function vitrineResult(changes: Settings): string {
  const settings = { ...BASE, ...changes, "cluster.id": "c", "vitrine.cluster.secret.file": "/secret" };
  const parsed = parseNodeConfig(JSON.stringify(settings), {}, "broker.json");
  if (!parsed.ok) return "rejected";
  const { clients } = parsed.config.advertised;
  return clients.map(({ name, host, port }) => `${name}://${host === hostname() ? "" : host}:${port}`).join(",");
}

describeWith(kafkaJars(), "listeners, compared with Apache Kafka", ({ classPath }) => {
  test("the same settings are accepted, with the same advertised addresses", async () => {
    const cases = [...SAME, ...DIFFERENT.map(([settings]) => settings)];
    const files = cases.map((changes) =>
      Object.entries({ ...BASE, ...changes })
        .flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]))
        .join("\n"),
    );
    const source = join(ROOT, "e2e/references/clients/ValidateListeners.java");
    const args = ["-XX:TieredStopAtLevel=1", "-cp", classPath, source, ...files];
    const { output } = await runCommand("java", args, { timeoutMs: 120_000 });
    const kafka = [...output.matchAll(/^= (.*)$/gm)].map((match) => match[1]!);
    expect(kafka, output).toHaveLength(cases.length);
    expect(SAME.map((one) => [one, vitrineResult(one)])).toEqual(SAME.map((one, index) => [one, kafka[index]]));
    for (const [index, [settings, result]] of DIFFERENT.entries()) {
      expect(vitrineResult(settings)).toBe(result);
      expect(kafka[SAME.length + index], JSON.stringify(settings)).not.toBe(result);
    }
  });

  test("B110 responses carry the addresses of the listener that the request arrived on", async () => {
    const [out1, out2, only1, gatewayPort] = (await freePorts(4)) as [number, number, number, number];
    await using kafka = await startKafka(classPath, {
      brokers: 2,
      heap: "256m",
      settings: {
        [MAP]: "OUT:PLAINTEXT,ONLY:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "offsets.topic.num.partitions": "1",
      },
      // Broker 1 has a listener that broker 2 lacks.
      settingsOf: (id, { client, controller }) => ({
        [L]: `OUT://127.0.0.1:${id === 1 ? `${out1},ONLY://127.0.0.1:${only1}` : out2},PLAINTEXT://127.0.0.1:${client},CONTROLLER://127.0.0.1:${controller}`,
        [A]: `OUT://out-${id}.invalid:1909${id}${id === 1 ? ",ONLY://only.invalid:29091" : ""},PLAINTEXT://127.0.0.1:${client}`,
      }),
    });
    const ports = { plaintext: kafka.brokers[0]!.port, out: out1, only: only1 };
    const expected = await observe(ports);
    const configs = [1, 2].map((id) =>
      parseProperties(readFileSync(join(kafka.dataDir, `broker-${id}.properties`), "utf8")),
    );
    await kafka.stop();
    expect(expected.out.produceHint).toEqual(["2 out-2.invalid:19092"]);

    const dir = mkdtempSync(join(tmpdir(), "vitrine-listeners-"));
    const children: ChildProcess[] = [];
    const exits: Promise<unknown>[] = [];
    onTestFinished(async () => {
      for (const child of children) child.kill("SIGTERM");
      await Promise.all(exits);
      rmSync(dir, { recursive: true, force: true });
    });
    const entry = await vitrineEntry();
    const vitrine = (...args: string[]) => {
      children.push(spawn(process.execPath, [entry, ...args], { stdio: ["ignore", "ignore", "inherit"] }));
      exits.push(once(children.at(-1)!, "exit"));
    };
    const secret = join(dir, "secret");
    writeFileSync(secret, "secret");
    for (const [index, config] of configs.entries()) {
      const own = { "cluster.id": "c", "vitrine.cluster.secret.file": secret, "log.dirs": join(dir, `data-${index}`) };
      writeFileSync(join(dir, `${index}.json`), JSON.stringify({ ...Object.fromEntries(config), ...own }));
      vitrine("broker", "--config", join(dir, `${index}.json`));
    }
    expect(await observe(ports)).toEqual(expected);

    // The brokers' first listener advertises names that do not resolve, so the gateway has to use the peer port.
    const voters = configs[0]!.get("controller.quorum.voters")!;
    vitrine(
      "gateway",
      "--controllers",
      voters,
      "--cluster-id",
      "c",
      "--secret-file",
      secret,
      "--port",
      `${gatewayPort}`,
    );
    const gateway = `http://127.0.0.1:${gatewayPort}`;
    await waitFor(async () => (await fetch(`${gateway}/topics/t`)).ok, { what: "the gateway to know the topic" });
    expect((await fetch(`${gateway}/topics/t/values`, { method: "POST", body: "hello" })).status).toBe(201);
    expect(await (await fetch(`${gateway}/topics/t/values`)).text()).toContain("hello");
  });
});

type Address = { readonly host: string; readonly port: number };
const addresses = (nodes: readonly (Address & { readonly nodeId: number })[]) =>
  nodes.map(({ nodeId, host, port }) => `${nodeId} ${host}:${port}`).toSorted();

/** Creates the topics on broker 2, then queries each listener of broker 1. */
async function observe(ports: { plaintext: number; out: number; only: number }) {
  const open = (port: number) =>
    waitFor(() => ClientConnection.open({ host: "127.0.0.1", port }), { what: `port ${port}` });
  const names = ["t", "__consumer_offsets"];
  const topicId = await waitFor(
    async () => {
      const admin = await open(ports.plaintext);
      try {
        const assignments = [{ partitionIndex: 0, brokerIds: [2] }];
        const topics = names.map((name) => ({
          name,
          numPartitions: -1,
          replicationFactor: -1,
          assignments,
          configs: [],
        }));
        await admin.request(ApiKey.CreateTopics, 7, protocol.newCreateTopicsRequest({ topics, timeoutMs: 10_000 }));
        const metadata = await admin.request(ApiKey.Metadata, 12, protocol.newMetadataRequest({ topics: null }));
        const led = metadata.topics.filter(
          ({ name, partitions }) => names.includes(name!) && partitions[0]?.leaderId === 2,
        );
        return led.length === names.length ? led.find(({ name }) => name === "t")!.topicId : null;
      } finally {
        admin.close();
      }
    },
    { what: "broker 2 to lead the topics", everyMs: 200 },
  );
  const on = async (port: number) => {
    const connection = await open(port);
    return query(connection, topicId).finally(() => connection.close());
  };
  return { plaintext: await on(ports.plaintext), out: await on(ports.out), only: await on(ports.only) };
}

async function query(connection: ClientConnection, topicId: Uuid) {
  const metadata = async (version: number) => {
    const response = await connection.request(ApiKey.Metadata, version, protocol.newMetadataRequest({ topics: null }));
    const { errorCode, leaderId, offlineReplicas } = response.topics.find(({ name }) => name === "t")!.partitions[0]!;
    return { brokers: addresses(response.brokers), errorCode, leaderId, offlineReplicas };
  };
  const cluster = await connection.request(ApiKey.DescribeCluster, 2, protocol.newDescribeClusterRequest());
  const { coordinators } = await connection.request(
    ApiKey.FindCoordinator,
    4,
    protocol.newFindCoordinatorRequest({ coordinatorKeys: ["g"] }),
  );
  const records = protocol.buildBatch([{ timestampMs: Date.now(), key: null, value: Buffer.from("v"), headers: [] }]);
  const topicData = [{ name: "t", topicId, partitionData: [{ index: 0, records }] }];
  const produced = await connection.request(
    ApiKey.Produce,
    11,
    protocol.newProduceRequest({ acks: 1, timeoutMs: 5_000, topicData }),
  );
  const partitions = [protocol.newFetchRequestFetchPartition({ partition: 0, partitionMaxBytes: 1_000 })];
  const fetched = await connection.request(
    ApiKey.Fetch,
    16,
    protocol.newFetchRequest({ topics: [{ topic: "t", topicId, partitions }] }),
  );
  const resources = [{ resourceType: 4, resourceName: "1", configurationKeys: [L, A, MAP, INTER, NAMES] }];
  const { results } = await connection.request(
    ApiKey.DescribeConfigs,
    4,
    protocol.newDescribeConfigsRequest({ resources }),
  );
  return {
    metadata: await metadata(12),
    metadataV5: await metadata(5),
    cluster: addresses(cluster.brokers.map((broker) => ({ ...broker, nodeId: broker.brokerId }))),
    coordinator: [coordinators[0]!.errorCode, ...addresses(coordinators)],
    produceHint: addresses(produced.nodeEndpoints),
    fetchHint: addresses(fetched.nodeEndpoints),
    configs: results[0]!.configs.map(({ name, value }) => `${name}=${value}`).toSorted(),
  };
}
