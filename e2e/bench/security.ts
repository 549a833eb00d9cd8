/** What TLS with SCRAM costs Vitrine and Apache Kafka, and what 10,000 ACLs cost Vitrine. */
import { readFileSync } from "node:fs";
import { aclRow } from "@vitrine/api";
import { type Acl, parseProperties } from "@vitrine/core";
import { Authorizer } from "@vitrine/security";
import { type RunningCluster, startCluster } from "../fixtures/cluster/cluster.ts";
import { kafkaJars } from "../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../fixtures/kafka/kafka-peer.ts";
import { USER } from "../fixtures/kafka/kafka-security.ts";
import { performanceTool } from "../references/native/performance-tool.ts";
import { CpuMeter } from "./cpu-seconds.ts";
import { produceWithJava } from "./java-producer.ts";
import { consume, produce } from "./kafka-client.ts";
import { PLAIN, RECORD_BYTES, type Shape } from "./kafka-shapes.ts";
import { createTopic, deleteTopic } from "./kafka-targets.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded } from "./result.ts";
import { settle } from "./settle.ts";

const ROUNDS = 5;
const WARM_UP_ROUNDS = 1;
const ACL_COUNT = 10_000;
const plain = (name: string) => PLAIN.find((shape) => shape.name === name)!;
const JAVA: Shape = {
  ...plain("produce-16k"),
  name: "produce-java",
  title: "produce acks=1, RF 1, 16 KB batches, Java client",
  records: 1_500_000,
};
const SHAPES: readonly Shape[] = [
  JAVA,
  plain("produce"),
  { ...plain("produce-16k"), records: 1_500_000 },
  { ...plain("one-per-request"), records: 60_000 },
  plain("consume"),
  { ...plain("produce-rf3-1m"), records: 2_000_000 },
];
const DECISIONS = 1_000_000;

type SetupName = "plaintext" | "TLS" | "TLS and ACLs" | "Kafka plaintext" | "Kafka TLS";

interface Setup {
  readonly name: SetupName;
  readonly bootstrapServers: string;
  /** null for plaintext. */
  readonly caFile: string | null;
  readonly pids: readonly number[];
  /** Creates the topic, and whatever else a round needs. Returns a function that removes them. */
  prepare(topic: string, shape: Shape): Promise<() => Promise<unknown>>;
}

interface Round {
  readonly recordsPerSecond: number;
  readonly recordsPerCpuSecond: number;
}

export const security: Bench = { name: "security", title: "Security", shapes: SHAPES.map(({ name }) => name), run };

async function run(options: BenchOptions): Promise<Measured> {
  const tool = await performanceTool((line) => options.log(line), { withTls: true });
  if (!tool.ok) throw new Error(tool.reason);
  const rows: BenchRow[] = [];
  for (const brokers of [1, 3]) {
    const shapes = SHAPES.filter((shape) => shape.brokers === brokers && (options.only?.includes(shape.name) ?? true));
    if (shapes.length === 0) continue;
    await using running = new AsyncDisposableStack();
    const setups = await startVitrineSetups(running, brokers);
    if (options.peer !== null) setups.push(...(await startKafkaSetups(running, brokers)));
    for (const shape of shapes) rows.push(rowOf(shape, await measure(tool.path, shape, setups, options)));
  }
  const method =
    `librdkafka ${tool.version} unless stated, records of ${RECORD_BYTES} bytes, ${options.repeat ?? ROUNDS} alternating rounds. ` +
    "A cost is the median share of throughput lost against the same round without the feature, with the range. " +
    "TLS is `vitrine up --secure` with an ordinary user, and includes SCRAM, authorization and TLS between brokers. " +
    "Kafka has SASL_SSL only towards the client, and no authorizer. " +
    `One authorization decision takes ${decisionNs([])} ns with one ACL and ${decisionNs(manyAcls())} ns with 10,000 more.`;
  return { method, cpuSeconds: { brokers: null, gateway: null, client: null }, rows };
}

async function startVitrineSetups(running: AsyncDisposableStack, brokers: number): Promise<Setup[]> {
  const args = ["--brokers", String(brokers)];
  const open = running.use(await startCluster({ args }));
  const secured = running.use(await startCluster({ args, secure: true }));
  const group = aclRow({ ...ownAcl(), resourceType: "GROUP", resourceName: "*", patternType: "LITERAL" });
  await secured.createUser(USER.name, { password: USER.password, acls: [aclRow(ownAcl()), group] });
  const setupOf = (name: SetupName, cluster: RunningCluster, acls: readonly Acl[] = []): Setup => {
    const send = async (method: string, path: string, body?: object) => {
      const response = await cluster.fetch(path, { method, body: JSON.stringify(body) });
      if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`);
    };
    return {
      name,
      bootstrapServers: cluster.bootstrapServers,
      caFile: cluster.ready.security?.ca_file ?? null,
      pids: cluster.ready.brokers.map(({ pid }) => pid),
      // The same processes run with and without the ACLs, so that nothing else differs.
      async prepare(topic, { partitions, replication }) {
        if (acls.length > 0) await send("POST", "/acls", { acls: acls.map(aclRow) });
        await send("PUT", `/topics/${topic}`, { partitions, replication });
        return async () => {
          await send("DELETE", `/topics/${topic}`);
          for (const principal of new Set(acls.map((acl) => acl.principal)))
            await send("DELETE", `/acls?principal=${principal}`);
        };
      },
    };
  };
  return [setupOf("plaintext", open), setupOf("TLS", secured), setupOf("TLS and ACLs", secured, manyAcls())];
}

async function startKafkaSetups(running: AsyncDisposableStack, brokers: number): Promise<Setup[]> {
  const jars = kafkaJars();
  if (!jars.ok) throw new Error(jars.reason);
  const kafka = running.use(
    await startKafka(jars.classPath, { brokers, heap: "1g", productionJvm: true, secure: true }),
  );
  const { servers, clientProperties: file } = kafka.secure!;
  const caFile = parseProperties(readFileSync(file, "utf8")).get("ssl.truststore.location")!;
  const target = { bootstrapServers: kafka.bootstrapServers, topicConfig: {} };
  const common: Pick<Setup, "pids" | "prepare"> = {
    pids: kafka.brokers.map((broker) => broker.process.pid!),
    async prepare(topic, shape) {
      await createTopic(target, topic, shape);
      return () => deleteTopic(target, topic);
    },
  };
  return [
    { ...common, name: "Kafka plaintext", bootstrapServers: kafka.bootstrapServers, caFile: null },
    { ...common, name: "Kafka TLS", bootstrapServers: servers, caFile },
  ];
}

function clientProperties(shape: Shape, caFile: string | null): Record<string, string> {
  if (caFile === null) return shape.properties;
  const common = { ...shape.properties, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512" };
  if (shape !== JAVA)
    return { ...common, "sasl.username": USER.name, "sasl.password": USER.password, "ssl.ca.location": caFile };
  const login = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${USER.name}"`;
  const trust = { "ssl.truststore.type": "PEM", "ssl.truststore.location": caFile };
  return { ...common, ...trust, "sasl.jaas.config": `${login} password="${USER.password}";` };
}

function ownAcl(): Acl {
  const grant = { resourceType: "TOPIC", resourceName: "bench-", patternType: "PREFIXED", operation: "ALL" } as const;
  return { ...grant, principal: `User:${USER.name}`, host: "*", permission: "ALLOW" };
}

/** Half are prefixes, of twenty lengths, and those of `User:*` apply to the benchmark's user too. */
function manyAcls(): Acl[] {
  return Array.from({ length: ACL_COUNT }, (_, at) => ({
    ...ownAcl(),
    principal: ["User:*", "User:bob", "User:carol"][at % 3]!,
    resourceName: `${"bench-of-another-team-".slice(0, 1 + ((at >> 1) % 20))}.${at}`,
    patternType: at % 2 === 0 ? "PREFIXED" : "LITERAL",
  }));
}

async function measure(
  tool: string,
  shape: Shape,
  setups: readonly Setup[],
  options: BenchOptions,
): Promise<Map<SetupName, Round[]>> {
  const rounds = new Map<SetupName, Round[]>(setups.map(({ name }) => [name, []]));
  for (let round = -WARM_UP_ROUNDS; round < (options.repeat ?? ROUNDS); round++)
    for (const [index, setup] of setups.entries()) {
      const topic = `bench-${shape.name}-${round}-${index}`;
      const cleanUp = await setup.prepare(topic, shape);
      const properties = clientProperties(shape, setup.caFile);
      const load = { shape: { ...shape, properties }, topic, bootstrapServers: setup.bootstrapServers };
      if (shape.kind === "consume") await produce(tool, load);
      await settle(setups);
      const cpu = new CpuMeter();
      for (const pid of setup.pids) cpu.watch(pid);
      const { recordsPerSecond, records, failed } = await (shape === JAVA
        ? produceWithJava(load)
        : (shape.kind === "consume" ? consume : produce)(tool, load));
      const recordsPerCpuSecond = records / (cpu.total() ?? Number.NaN);
      if (failed > 0) throw new Error(`${failed} records failed in ${shape.name} with ${setup.name}`);
      await cleanUp();
      options.log(
        `  ${shape.name}, ${setup.name}: ${rounded(recordsPerSecond)} records/s, ${rounded(recordsPerCpuSecond)} per CPU-s`,
      );
      if (round >= 0) rounds.get(setup.name)!.push({ recordsPerSecond, recordsPerCpuSecond });
    }
  return rounds;
}

function rowOf(shape: Shape, rounds: ReadonlyMap<SetupName, readonly Round[]>): BenchRow {
  const rates = (name: SetupName) => rounds.get(name)?.map((round) => round.recordsPerSecond);
  const rate = (name: SetupName) => (rounds.has(name) ? rounded(median(rates(name)!)) : null);
  const cost = (name: SetupName, baseline: SetupName) => {
    const lost = rates(name)?.map((value, at) => Math.round(100 * (1 - value / rates(baseline)![at]!)));
    return lost === undefined ? null : `${median(lost)} (${Math.min(...lost)} to ${Math.max(...lost)})`;
  };
  return {
    shape: shape.title,
    figures: {
      "TLS records/s": rate("TLS"),
      "TLS cost %": cost("TLS", "plaintext"),
      "Kafka TLS records/s": rate("Kafka TLS"),
      "Kafka TLS cost %": cost("Kafka TLS", "Kafka plaintext"),
      "10,000 ACLs cost %": cost("TLS and ACLs", "TLS"),
    },
  };
}

function decisionNs(others: readonly Acl[]): number {
  const authorizer = new Authorizer([ownAcl(), ...others], { superUsers: new Set(), allowIfNoAcl: false });
  const principal = { type: "User", name: USER.name, host: "127.0.0.1" };
  const time = () => {
    const startedMs = performance.now();
    for (let at = 0; at < DECISIONS; at++)
      if (!authorizer.allows(principal, "WRITE", "TOPIC", "bench-one-per-request-0-0"))
        throw new Error("the write was denied");
    return ((performance.now() - startedMs) * 1e6) / DECISIONS;
  };
  return Math.round(median([time(), time(), time()]));
}
