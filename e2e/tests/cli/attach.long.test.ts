/**
 * The HTTP API attached to an external Apache Kafka cluster with TLS and SCRAM: the manual's curl tour, and a broker
 * failure.
 */
import { rmSync } from "node:fs";
import { foldFrame, groupColumns, newClusterView, type ViewFrame } from "@vitrine/api";
import { CompressionTypes, Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { browsersOnKafka } from "../clients/contract/browsers-on-kafka.ts";
import { type Attached, attachTo, runVitrine } from "../../fixtures/cluster/attached.ts";
import { type Served, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { readTour, runTourLine, tourDirectory } from "../../fixtures/manual/curl-tour.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { createTopic, describeTopic, json, produce } from "../../fixtures/cluster/topics.ts";
import { testDataFlow } from "../../fixtures/workloads/data-flow.ts";
import { checkTransactions, untilLogs } from "../../fixtures/workloads/replica-logs.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";
import { queueContract } from "../queues/contract/jobs.ts";
import { KAFKA_QUEUE_SETTINGS, kafkaLimits } from "../queues/contract/kafka-limits.ts";
import { kafkaWorker } from "../queues/contract/kafka-worker.ts";
import { problem, queuesAt } from "../queues/contract/queues-at.ts";
import { redriveContract } from "../queues/contract/redrive.ts";

/** No test needs the group to wait for more members. */
const SHORT_TIMEOUTS = { "group.initial.rebalance.delay.ms": "0" };

/** Longer than the fixture's own timeout, so that it can clean up after a failed start. */
const START_MS = 300_000;

describeWith(kafkaJars(), "attached to Apache Kafka", (jars) => {
  let kafka: RunningKafka;
  let attached: Attached;
  const dir = tourDirectory();
  beforeAll(async () => {
    kafka = await startKafka(jars.classPath, {
      heap: "300m",
      secure: true,
      settings: { ...SHORT_TIMEOUTS, ...KAFKA_QUEUE_SETTINGS },
    });
    const { servers, clientProperties } = kafka.secure!;
    attached = await attachTo(servers, ["--command-config", clientProperties]);
  }, START_MS);
  beforeAll(async () => {
    const createQueue = async () => (await attached.fetch("/queues/first", { method: "PUT" })).ok;
    await waitFor(createQueue, { what: "the internal topics of share groups", timeoutMs: 120_000 });
  }, START_MS);
  afterAll(async () => {
    await attached?.stop();
    await kafka?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  /** Process control needs Vitrine's supervisor. */
  const needsSupervisor = (command: string) => command.includes("/brokers/2/");
  /** These features need Vitrine's brokers. */
  const needsVitrineBrokers = (command: string) =>
    /\/trace|\?at=|"colour"|\/redrive(?!\?)|If-Match|PATCH .*\/keys\//.test(command);
  /** Kafka returns a duplicate batch's original offset without flagging it, so the status is 201 again. */
  const isRepeated = (command: string, at: number) => tour[at - 1]?.command === command && /Idempotency/.test(command);

  const untilAllInSync = () =>
    waitFor(async () => (await attached.json<{ under_replicated: number }>("/cluster")).under_replicated === 0, {
      what: "all replicas to be in sync",
      timeoutMs: 40_000,
    });

  const tour = readTour().filter(({ command }) => !needsSupervisor(command));

  test.each(tour.map((line, at) => ({ ...line, at })))("$command", async ({ command, status, at }) => {
    // On a slow machine, a broker may have dropped out of the ISR briefly.
    if (command.endsWith("/elections")) await untilAllInSync();
    const result = await runTourLine(command, { url: attached.url, token: "", dir });
    const expected = needsVitrineBrokers(command) ? 501 : isRepeated(command, at) ? 201 : status;
    expect(result.status, result.output).toBe(expected);
  });

  testDataFlow(() => ({ served: attached, bootstrapServers: kafka.bootstrapServers }), true);

  describe.concurrent("queues", () => {
    kafkaWorker(() => attached);
    queueContract(() => attached, "kafka");
    redriveContract(() => attached);
    kafkaLimits(
      () => attached,
      () => kafka.bootstrapServers,
    );
  });

  describe("browsers", () => {
    browsersOnKafka(() => kafka.bootstrapServers);
  });

  test("replica logs have the leader's outline, and the followers' log ends", async () => {
    const { logs, open } = await checkTransactions(attached, kafka.bootstrapServers, "replica-logs", 3);
    expect(logs).toMatchObject({ readers: null, replicas: [{ writers: null }, { writers: null }, { writers: null }] });
    const follower = { source: "leader", in_sync: true, log_end: 6, outline: null, acts_as_leader: false };
    expect(logs.replicas.filter(({ broker }) => broker !== logs.leader)).toMatchObject([follower, follower]);
    await open.commit();
    await untilLogs(attached, "replica-logs", ({ last_stable_offset }) => last_stable_offset === 7);
  });

  test("attaching without credentials fails with the reason", async () => {
    await expect(attachTo(kafka.secure!.servers)).rejects.toThrow(/no broker is reachable at 127\.0\.0\.1:\d+/);
  });

  test("a leader killed under load is reported immediately, nothing acknowledged is lost, and writes resume", async () => {
    // The tour drained broker 2, so a kill could leave the coordinators' topics below their minimum ISR.
    const topics = ["__share_group_state", "__consumer_offsets"];
    expect((await attached.fetch("/reassignments", json("POST", { topics, replication: 3 }))).status).toBeLessThan(300);
    for (const topic of topics)
      await waitFor(
        async () => (await describeTopic(attached, topic)).partitions.every(({ isr }) => isr.length === 3),
        {
          what: `three in-sync replicas of ${topic}`,
          timeoutMs: 120_000,
        },
      );
    await createTopic(attached, "broken", { partitions: 1, replication: 3 });
    const { leader } = (await describeTopic(attached, "broken")).partitions[0]!;
    await createTopic(attached, "orphaned", { assignments: { 0: [leader, (leader % 3) + 1, ((leader + 1) % 3) + 1] } });
    const queue = await queuesAt(() => attached).filledQueue("orphaned", 2);
    const [held, accepted] = await queue.take(2);
    await queue.acceptAll([accepted!]);
    const load = new WriteLoad(attached, "broken", { partitions: 1, timeout: "30s" });
    await waitFor(() => load.acknowledgedCount > 50, { what: "the load to begin" });
    await kafka.killBroker(leader);
    const stateOf = async () => (await attached.json<{ state: string }>(`/brokers/${leader}`)).state;
    await waitFor(async () => (await stateOf()) === "fenced", { what: "the broker to be shown as gone" });
    const before = load.acknowledgedCount;
    await waitFor(() => load.acknowledgedCount > before + 50, { what: "writes to resume", timeoutMs: 60_000 });
    const report = await load.stop();
    expect(findAnomalies(report, 0, await readAll(attached, "broken", 0))).toEqual([]);
    // QK7: the lock is lost with the leader, and the accept is not.
    expect(await queue.settle(held!, "accept")).toMatchObject(problem(409, "lock-lost"));
    const again = await queue.receive({ max: 2, wait: "60s" });
    expect(again).toMatchObject([{ value: "v0" }]);
    await queue.acceptAll([...again, accepted!]);
    await kafka.restartBroker(leader);
    await waitFor(async () => (await describeTopic(attached, "broken")).partitions[0]!.isr.length === 3, {
      what: "the in-sync replicas to be back",
      timeoutMs: 60_000,
    });
    await waitFor(async () => (await stateOf()) === "active", { what: "the broker to be shown as back" });
  });

  test("groups of Kafka's clients are on the live page, with their lag", async () => {
    for (const value of ["a", "b", "c"]) await produce(attached, "read", value, "partition=0");
    const client = new Kafka({ brokers: kafka.bootstrapServers.split(","), logLevel: logLevel.ERROR });
    const consumer = client.consumer({ groupId: "readers" });
    await consumer.connect();
    try {
      await consumer.subscribe({ topic: "read", fromBeginning: true });
      let count = 0;
      await consumer.run({
        autoCommitThreshold: 1,
        eachMessage: async () => {
          count++;
        },
      });
      await waitFor(() => count === 3, { what: "the records to be read", timeoutMs: 40_000 });
      const live = await LiveClient.open(attached.url);
      live.send({ t: "sub", id: "g", view: "groups", hz: 4 });
      const view = newClusterView("groups")!;
      let folded = 0;
      await waitFor(
        () => {
          for (const frame of live.of("g").slice(folded)) {
            folded += 1;
            foldFrame(view, frame as ViewFrame);
          }
          const row = view.rows.get("readers")?.row;
          const group = row && groupColumns.fields(row);
          return group?.lag === 0 && group.members === 1 && group.verdict === "caught_up";
        },
        { what: "the group to be shown, caught up", timeoutMs: 40_000 },
      );
      live.socket.terminate();
      // A data point appears only after a full minute.
      expect(await attached.json("/groups/readers/metrics")).toMatchObject({ step_ms: 60_000 });
    } finally {
      await consumer.disconnect();
    }
  });

  test("a move from Vitrine copies settings, records and group offsets, and a second run copies new records", async () => {
    await using own = await startCluster({ args: ["--brokers", "1"] });
    // LogAppendTime must not overwrite the timestamps of moved records.
    const config = { "retention.ms": "7200000", "message.timestamp.type": "LogAppendTime" };
    await createTopic(own, "moving", { partitions: 2, replication: 1, config });
    for (let at = 0; at < 20; at++) await produce(own, "moving", `value ${at}`, `partition=${at % 2}&key=k${at}`);
    // Their markers take offsets that the copy does not have.
    const both = { records: [0, 1].map((partition) => ({ topic: "moving", partition, value: "together" })) };
    for (let at = 0; at < 3; at++) await own.fetch("/transactions:run", json("POST", both));
    await own.fetch("/groups/readers-of-it/offsets", json("PUT", { moving: { 0: 12, 1: 3 } }));
    // This batch fits both clusters' size limits only while compressed.
    await createTopic(own, "packed", { partitions: 1, replication: 1 });
    const producer = new Kafka({ brokers: own.bootstrapServers.split(","), logLevel: logLevel.ERROR }).producer();
    await producer.connect();
    const messages = [{ value: Buffer.alloc(3_000_000) }];
    await producer.send({ topic: "packed", messages, compression: CompressionTypes.GZIP });
    await producer.disconnect();
    const { servers, clientProperties } = kafka.secure!;
    const args = [
      "--from",
      own.bootstrapServers,
      "--to",
      servers,
      "--to-config",
      clientProperties,
      "--topic",
      "moving",
    ];
    const run = (...more: readonly string[]) => runVitrine(["move", ...args, ...more, "--json"]);
    const first = await run("--topic", "packed");
    expect(first).toContainEqual(expect.objectContaining({ event: "topic", topic: "moving", copied: 26, there: 0 }));
    expect(first).toContainEqual(expect.objectContaining({ event: "topic", topic: "packed", copied: 1, there: 0 }));
    // External config changes are polled every ten seconds.
    await expect
      .poll(() => describeTopic(attached, "moving"), { timeout: 30_000 })
      .toMatchObject({ config, partitions: [{}, {}] });
    const values = async (of: Served) =>
      (await of.json<{ records: object[] }>("/topics/moving/records?offset=earliest&limit=100")).records.map(
        (record) => ({
          ...record,
          offset: null,
        }),
      );
    expect(await values(attached)).toEqual(await values(own));
    // Offset 12 follows ten values, the first of the three transactions, and its marker.
    expect(await attached.json("/groups/readers-of-it/offsets")).toMatchObject({
      offsets: { moving: { 0: 11, 1: 3 } },
    });
    await produce(own, "moving", "later", "partition=0");
    // Simulates retention.
    await own.fetch("/topics/moving/partitions/0/records?before=5", { method: "DELETE" });
    expect(await run()).toContainEqual(expect.objectContaining({ event: "topic", copied: 1, there: 26, deleted: 5 }));
    expect(await values(attached)).toEqual(await values(own));
    await produce(attached, "moving", "of others", "partition=0");
    await produce(own, "moving", "more", "partition=0");
    expect((await run()).at(-1)).toMatchObject({
      event: "refused",
      sentence: expect.stringMatching(/do not match the source/),
    });
  });
});
