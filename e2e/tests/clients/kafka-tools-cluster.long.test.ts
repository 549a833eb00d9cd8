/** Apache Kafka's unmodified cluster administration tools. `CLIENTS_TARGET=kafka` runs them against Apache Kafka. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { coordinatorOf } from "../../references/clients/kafka-requests.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { RawProducer } from "../../references/clients/raw-producer.ts";
import type { KafkaTools } from "../../references/clients/kafka-tools.ts";
import { endOffset, fetchOnce } from "../../references/clients/partition-requests.ts";
import { createTopic, describeTopic, LINES, produceLines, rowsOf } from "../../references/clients/tool-commands.ts";
import { ToolsSession } from "../../references/clients/tools-session.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const program = javaProgram("KafkaTools.java");

let session: ToolsSession;
let tools: KafkaTools;
beforeAll(async () => {
  if (!program.ok) return;
  session = await ToolsSession.start("kafka-tools-cluster.long.test.ts", program.classPath);
  ({ tools } = session);
});
afterAll(() => session?.stop());

describeWith(program, "configuration", () => {
  test("kafka-configs describes and changes topics, brokers, quotas and SCRAM credentials", async () => {
    await createTopic(tools, "configured", "--partitions", "1", "--replication-factor", "3");
    const topic = ["--entity-type", "topics", "--entity-name", "configured"];
    await tools.run("kafka-configs", [
      "--alter",
      ...topic,
      "--add-config",
      "retention.ms=7200000,cleanup.policy=[compact,delete]",
    ]);
    await waitFor(
      async () =>
        /retention\.ms=7200000 .*DYNAMIC_TOPIC_CONFIG/.test(await tools.run("kafka-configs", ["--describe", ...topic])),
      { what: "the topic's setting to be described" },
    );
    const everything = await tools.run("kafka-configs", ["--describe", "--all", ...topic]);
    expect(everything).toMatch(/cleanup\.policy=compact,delete sensitive=false synonyms=\{DYNAMIC_TOPIC_CONFIG:/);
    expect(everything).toMatch(
      /segment\.bytes=1073741824 sensitive=false synonyms=\{DEFAULT_CONFIG:log\.segment\.bytes=/,
    );
    expect(await tools.runFailing("kafka-configs", ["--alter", ...topic, "--add-config", "retention.ms=-2"])).toContain(
      "InvalidConfigurationException",
    );
    await tools.run("kafka-configs", ["--alter", ...topic, "--delete-config", "retention.ms"]);
    await waitFor(async () => !(await tools.run("kafka-configs", ["--describe", ...topic])).includes("retention.ms"), {
      what: "the topic's setting to be gone",
    });
    const brokers = ["--entity-type", "brokers", "--entity-default"];
    await tools.run("kafka-configs", ["--alter", ...brokers, "--add-config", "log.retention.ms=86400000"]);
    await waitFor(
      async () => (await tools.run("kafka-configs", ["--describe", ...brokers])).includes("log.retention.ms=86400000"),
      { what: "the cluster's default to be described" },
    );
    await waitFor(
      async () =>
        /retention\.ms=86400000 sensitive=false synonyms=\{DYNAMIC_DEFAULT_BROKER_CONFIG:log\.retention\.ms=86400000/.test(
          await tools.run("kafka-configs", ["--describe", "--all", ...topic]),
        ),
      { what: "the topic to follow the cluster's default" },
    );
    const client = ["--entity-type", "clients", "--entity-name", "slow"];
    await tools.run("kafka-configs", ["--alter", ...client, "--add-config", "producer_byte_rate=1048576"]);
    await waitFor(
      async () => (await tools.run("kafka-configs", ["--describe", ...client])).includes("producer_byte_rate=1048576"),
      { what: "the quota to be described" },
    );
    const address = ["--entity-type", "ips", "--entity-name", "192.0.2.1"];
    await tools.run("kafka-configs", ["--alter", ...address, "--add-config", "connection_creation_rate=50"]);
    await waitFor(
      async () => /connection_creation_rate=50/.test(await tools.run("kafka-configs", ["--describe", ...address])),
      { what: "the quota of an address to be described" },
    );
    const user = ["--entity-type", "users", "--entity-name", "alice"];
    const secret = "SCRAM-SHA-256=[iterations=4096,password=secret]";
    await tools.run("kafka-configs", ["--alter", ...user, "--add-config", secret]);
    await waitFor(
      async () => (await tools.run("kafka-configs", ["--describe", ...user])).includes("SCRAM-SHA-256=iterations=4096"),
      { what: "the credential to be described" },
    );
  });
});

describeWith(program, "the cluster", () => {
  test("kafka-reassign-partitions plans, throttles and verifies; kafka-leader-election restores the preferred leader", async () => {
    const [one, two, three] = session.harness.target.brokerIds as [number, number, number];
    await createTopic(tools, "moving", "--replica-assignment", `${one}:${two}`);
    await produceLines(tools, "moving", LINES);
    const topics = session.file("topics.json", { version: 1, topics: [{ topic: "moving" }] });
    const plan = ["--topics-to-move-json-file", topics, "--broker-list", `${two},${three}`, "--generate"];
    expect(await tools.run("kafka-reassign-partitions", plan)).toMatch(/Proposed partition reassignment/);
    const move = async (replicas: readonly number[], ...options: string[]) => {
      const partitions = [{ topic: "moving", partition: 0, replicas }];
      const file = ["--reassignment-json-file", session.file("move.json", { version: 1, partitions })];
      await tools.run("kafka-reassign-partitions", [...file, "--execute", ...options]);
      await waitFor(
        async () => (await tools.run("kafka-reassign-partitions", [...file, "--verify"])).includes("is completed"),
        { what: "the move to be verified" },
      );
      await waitFor(async () => (await describeTopic(tools, "moving"))[0]!.replicas.join() === replicas.join(), {
        what: "the new replicas to be described",
      });
    };
    await move([two, three], "--throttle", "10000000");
    expect(await tools.run("kafka-reassign-partitions", ["--list"])).toMatch(/No partition reassignments found/);
    expect(
      await tools.run("kafka-configs", ["--describe", "--entity-type", "topics", "--entity-name", "moving"]),
    ).not.toContain("throttled");
    const read = ["--topic", "moving", "--from-beginning", "--max-messages", String(LINES.length)];
    expect((await tools.run("kafka-console-consumer", read)).trimEnd().split("\n")).toHaveLength(LINES.length);
    const leader = (await describeTopic(tools, "moving"))[0]!.leader;
    const other = leader === two ? three : two;
    await move([other, leader]);
    await waitFor(async () => (await describeTopic(tools, "moving"))[0]!.isr.length === 2, {
      what: "the ISR to be full",
    });
    const election = ["--election-type", "preferred", "--topic", "moving", "--partition", "0"];
    if ((await describeTopic(tools, "moving"))[0]!.leader !== other)
      expect(await tools.run("kafka-leader-election", election)).toContain("Successfully completed leader election");
    await waitFor(async () => (await describeTopic(tools, "moving"))[0]!.leader === other, {
      what: "the first replica to lead",
    });
    expect(await tools.run("kafka-leader-election", election)).toContain("Valid replica already elected");
  });

  test("kafka-log-dirs reports the size of every replica", async () => {
    await createTopic(tools, "sized", "--partitions", "2", "--replication-factor", "3");
    await produceLines(tools, "sized", LINES);
    const output = await tools.run("kafka-log-dirs", ["--describe", "--topic-list", "sized"]);
    const json = JSON.parse(output.split("\n").find((line) => line.startsWith("{"))!) as {
      brokers: {
        broker: number;
        logDirs: { error: string | null; partitions: { partition: string; size: number }[] }[];
      }[];
    };
    expect(json.brokers.map(({ broker }) => broker).toSorted((a, b) => a - b)).toEqual(
      session.harness.target.brokerIds,
    );
    for (const { logDirs } of json.brokers) {
      expect(logDirs.map(({ error }) => error)).toEqual([null]);
      const sizes = logDirs.flatMap(({ partitions }) => partitions);
      expect(new Set(sizes.map(({ partition }) => partition))).toEqual(new Set(["sized-0", "sized-1"]));
      expect(sizes.reduce((all, { size }) => all + size, 0)).toBeGreaterThan(LINES.join("").length);
    }
  });

  test("kafka-metadata-quorum, kafka-features and kafka-broker-api-versions report the quorum and versions", async () => {
    const status = await tools.run("kafka-metadata-quorum", ["describe", "--status"]);
    const leader = Number(/LeaderId:\s+(\d+)/.exec(status)?.[1]);
    expect(session.harness.target.brokerIds).toContain(leader);
    expect(Number(/HighWatermark:\s+(\d+)/.exec(status)?.[1])).toBeGreaterThan(0);
    const voters = JSON.parse(/CurrentVoters:\s+(.*)/.exec(status)![1]!) as ({ id: number } | number)[];
    const ids = voters.map((voter) => (typeof voter === "number" ? voter : voter.id));
    expect(ids.toSorted((a, b) => a - b)).toEqual(session.harness.target.brokerIds);
    const replication = rowsOf(await tools.run("kafka-metadata-quorum", ["describe", "--replication"]), 7);
    // Vitrine's gateway follows the metadata log too, as an observer.
    const states = replication.map((cells) => [Number(cells[0]), cells[6]] as const).filter(([id]) => ids.includes(id));
    expect(Object.fromEntries(states)).toEqual(
      Object.fromEntries(session.harness.target.brokerIds.map((id) => [id, id === leader ? "Leader" : "Follower"])),
    );
    const features = await tools.run("kafka-features", ["describe"]);
    expect(features).toMatch(/eligible\.leader\.replicas\.version\s.*FinalizedVersionLevel: 1/);
    expect(features).toMatch(/metadata\.version\s.*FinalizedVersionLevel: 4\.3-IV0/);
    expect(features).toMatch(/transaction\.version\s.*FinalizedVersionLevel: 2/);
    expect(features).toMatch(/group\.version\s.*FinalizedVersionLevel: 1/);
    const versions = await tools.run("kafka-broker-api-versions", []);
    for (const id of session.harness.target.brokerIds) expect(versions).toContain(`(id: ${id} rack: null`);
    expect(versions).not.toContain("ERROR");
  });

  test("on an unsecured cluster, kafka-acls finds no authorizer and SASL is rejected", async () => {
    const grant = ["--allow-principal", "User:bob", "--operation", "Read", "--topic", "tools", "--force"];
    for (const args of [["--list"], ["--add", ...grant], ["--remove", ...grant]])
      expect(await tools.runFailing("kafka-acls", args)).toContain("SecurityDisabledException");
    const login =
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="secret";';
    const security = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", `sasl.jaas.config=${login}`];
    const file = session.file("sasl.properties", security.join("\n"));
    expect(await tools.runFailing("kafka-topics", ["--list", "--command-config", file])).toContain(
      "Unexpected handshake request with client mechanism PLAIN, enabled mechanisms are []",
    );
  });

  test("the remaining commands of kafka-transactions, kafka-configs, kafka-features and kafka-cluster work", async () => {
    await createTopic(tools, "written", "--partitions", "1", "--replication-factor", "3");
    await produceLines(tools, "written", LINES);
    const producers = ["describe-producers", "--topic", "written", "--partition", "0"];
    // ProducerId ProducerEpoch LatestCoordinatorEpoch LastSequence LastTimestamp CurrentTransactionStartOffset
    const [, producer] = rowsOf(await tools.run("kafka-transactions", producers), 6);
    expect(producer).toEqual([
      expect.stringMatching(/^\d+$/),
      "0",
      "-1",
      String(LINES.length - 1),
      expect.any(String),
      "None",
    ]);
    const subscription = ["--name", "till", "--metrics", "*", "--match", "client_id=till-.*", "--interval", "10000"];
    await tools.run("kafka-client-metrics", ["--alter", ...subscription]);
    const described = await tools.run("kafka-client-metrics", ["--describe"]);
    for (const line of ["interval.ms=10000", "match=client_id=till-.*", "metrics=*"])
      expect(described).toContain(`  ${line}\n`);
    const till = ["--entity-type", "client-metrics", "--entity-name", "till"];
    await tools.run("kafka-configs", ["--alter", ...till, "--add-config", "interval.ms=20000"]);
    expect(await tools.run("kafka-configs", ["--describe", ...till])).toContain("interval.ms=20000");
    await tools.run("kafka-configs", ["--describe", "--entity-type", "client-metrics"]);
    await tools.run("kafka-client-metrics", ["--delete", "--name", "till"]);
    expect(await tools.run("kafka-client-metrics", ["--list"])).not.toContain("till");
    await tools.run("kafka-configs", ["--describe", "--entity-type", "groups"]);
    const feature = (name: string) => ["upgrade", "--feature", name];
    expect(await tools.run("kafka-features", feature("eligible.leader.replicas.version=1"))).toContain("upgraded to 1");
    expect(await tools.runFailing("kafka-features", feature("no.such=1"))).toContain("Could not upgrade no.such to 1");
    expect(await tools.runFailing("kafka-features", ["downgrade", "--metadata", "4.2"])).toContain(
      "could lose metadata",
    );
    expect(await tools.run("kafka-cluster", ["cluster-id"])).toMatch(/Cluster ID: [A-Za-z0-9_-]{22}/);
    expect(await tools.runFailing("kafka-cluster", ["unregister", "--id", "99"])).toContain(
      "BrokerIdNotRegisteredException: Broker ID 99 is not currently registered",
    );
  });
});

describeWith(program, "transactions", () => {
  test("kafka-transactions lists, describes and aborts an open transaction, and finds none that hangs", async () => {
    const { target } = session.harness;
    await createTopic(tools, "undecided", "--partitions", "2", "--replication-factor", "3");
    const producer = new RawProducer(target, "tools-open", 2);
    expect(await producer.init()).toBe("NONE");
    for (const partition of [0, 1]) expect(await producer.produce("undecided", partition, ["a", "b"])).toBe("NONE");
    const id = String(producer.producerId);
    const epoch = String(producer.producerEpoch);
    const coordinator = String(
      await coordinatorOf(target.addressOf(target.brokerIds[0]!), "tools-open", "transaction"),
    );

    // TransactionalId Coordinator ProducerId TransactionState
    const listed = async (...options: string[]) =>
      rowsOf(await tools.run("kafka-transactions", ["list", ...options]), 4).slice(1);
    expect(await listed("--transactional-id-pattern", "tools-o.*")).toEqual([
      ["tools-open", coordinator, id, "Ongoing"],
    ]);
    expect(await listed("--transactional-id-pattern", "others.*")).toEqual([]);
    expect(await listed("--duration-filter", "3600000")).toEqual([]);

    // CoordinatorId TransactionalId ProducerId ProducerEpoch TransactionState TransactionTimeoutMs
    // CurrentTransactionStartTimeMs TransactionDurationMs TopicPartitions
    const described = async () => {
      const output = await tools.run("kafka-transactions", ["describe", "--transactional-id", "tools-open"]);
      // The last column is empty once the transaction has no partitions.
      return output.trimEnd().split("\n").at(-1)!.trim().split(/\s+/);
    };
    const open = await described();
    expect(open.slice(0, 6)).toEqual([coordinator, "tools-open", id, epoch, "Ongoing", "60000"]);
    expect(open[8]!.split(",").toSorted()).toEqual(["undecided-0", "undecided-1"]);
    expect(await tools.runFailing("kafka-transactions", ["describe", "--transactional-id", "no-such"])).toContain(
      "the ID could not be found",
    );

    // ProducerId ProducerEpoch LatestCoordinatorEpoch LastSequence LastTimestamp CurrentTransactionStartOffset
    const partitionArgs = ["--topic", "undecided", "--partition", "0"];
    const starts = async () =>
      rowsOf(await tools.run("kafka-transactions", ["describe-producers", ...partitionArgs]), 6)[1]![5];
    expect(await starts()).toBe("0");
    const hanging = ["find-hanging", "--topic", "undecided", "--max-transaction-timeout", "0"];
    expect(rowsOf(await tools.run("kafka-transactions", hanging), 8)).toHaveLength(1);

    await tools.run("kafka-transactions", ["abort", ...partitionArgs, "--start-offset", "0"]);
    expect(await starts()).toBe("None");
    expect((await fetchOnce(target, "undecided", 0, "read_committed")).values).toEqual([]);
    expect(await endOffset(target, "undecided", 1, "read_committed")).toBe(0);
    expect(await tools.runFailing("kafka-transactions", ["abort", ...partitionArgs, "--start-offset", "0"])).toContain(
      "Could not find any open transactions starting at offset 0",
    );

    await tools.run("kafka-transactions", ["forceTerminateTransaction", "--transactionalId", "tools-open"]);
    // The tool returns only when a new producer could start.
    expect((await described())[4]).toBe("Empty");
    expect(await endOffset(target, "undecided", 1, "read_committed")).toBe(3);
    expect(await producer.end(true)).toBe("PRODUCER_FENCED");
  });

  test("kafka-features downgrades and upgrades transaction.version, and transactions work at both levels", async () => {
    await createTopic(tools, "levels", "--partitions", "1", "--replication-factor", "3");
    const level = async () => {
      const described = await tools.run("kafka-features", ["describe"]);
      return Number(/transaction\.version\s.*FinalizedVersionLevel: (\d+)/.exec(described)?.[1]);
    };
    const move = async (way: "upgrade" | "downgrade", to: number) => {
      const requested = [way, "--feature", `transaction.version=${to}`];
      expect(await tools.run("kafka-features", [...requested, "--dry-run"])).toContain(`can be ${way}d to ${to}`);
      expect(await level()).not.toBe(to);
      expect(await tools.run("kafka-features", requested)).toContain(`was ${way}d to ${to}`);
      await waitFor(async () => (await level()) === to, { what: `transaction.version to be ${to}` });
    };
    const load = ["--topic", "levels", "--num-records", "20", "--throughput", "1000", "--payload-monotonic"];
    const write = () => tools.run("kafka-producer-perf-test", [...load, "--transactional-id", "tools-levels"]);
    expect(await tools.runFailing("kafka-features", ["upgrade", "--feature", "transaction.version=3"])).toContain(
      "Could not upgrade transaction.version to 3",
    );
    await move("downgrade", 1);
    await write();
    await move("upgrade", 2);
    await write();
    const all = [
      "--topic",
      "levels",
      "--from-beginning",
      "--isolation-level",
      "read_committed",
      "--max-messages",
      "40",
    ];
    expect((await tools.run("kafka-console-consumer", all)).trimEnd().split("\n")).toHaveLength(40);
  });

  test("kafka-producer-perf-test and Kafka's message copier use transactions, including offset commits", async () => {
    for (const topic of ["measured", "original", "copy"])
      await createTopic(tools, topic, "--partitions", "2", "--replication-factor", "3");
    const read = async (topic: string, count: number) => {
      const all = ["--from-beginning", "--isolation-level", "read_committed", "--max-messages", String(count)];
      return (await tools.run("kafka-console-consumer", ["--topic", topic, ...all])).trimEnd().split("\n").toSorted();
    };
    const load = ["--num-records", "500", "--payload-monotonic", "--throughput", "5000"];
    const transactions = ["--transactional-id", "tools-perf", "--transaction-duration-ms", "20"];
    await tools.run("kafka-producer-perf-test", ["--topic", "measured", ...load, ...transactions]);
    expect(await read("measured", 500)).toEqual(Array.from({ length: 500 }, (_, i) => String(i)).toSorted());

    await produceLines(tools, "original", LINES);
    const topics = ["--input-topic", "original", "--input-partition", "-1", "--output-topic", "copy"];
    const ways = ["--group-mode", "--use-group-metadata", "--enable-random-aborts", "--transaction-size", "3"];
    const names = ["--transactional-id", "tools-copier", "--consumer-group", "tools-copier"];
    await tools.run("transactional-message-copier", [...topics, ...ways, ...names]);
    expect(await read("copy", LINES.length)).toEqual(await read("original", LINES.length));
  });
});
