import { errorFromCode, type NodeId } from "@vitrine/core";
import { DEAD_LETTER_COPY, DEAD_LETTER_TOPIC } from "@vitrine/metadata";
import { COMPRESSIONS, readRecords, type RecordToWrite } from "@vitrine/protocol";
import { splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  newAlterShareGroupOffsetsRequest,
  newDeleteRecordsRequest,
  newDescribeShareGroupOffsetsRequest,
  newFindCoordinatorRequest,
  newShareAcknowledgeRequest,
  newShareFetchRequest,
  newShareFetchRequestFetchPartition,
} from "@vitrine/protocol/types";
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { ALICE, SecuredCluster } from "./secured-cluster.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient, type TopicOptions } from "./test-client.ts";

const GROUP = 32;
const [ACCEPT, REJECT] = [1, 3];
const bytes = (text: string) => new TextEncoder().encode(text);
const record = (value: Uint8Array | string | null, fields: Partial<RecordToWrite> = {}): RecordToWrite => ({
  key: null,
  value: typeof value === "string" ? bytes(value) : value,
  timestampMs: 1_600_000_000_000,
  ...fields,
});
const incompressible = (length: number) => createHash("shake256", { outputLength: length }).digest();

/** A topic, and a share group of the same name that starts at offset 0. */
class Queue {
  readonly client: TestClient;
  readonly name: string;
  readonly dead: string;
  #sessionEpoch = 0;

  constructor(cluster: SmallCluster, name: string, source: TopicOptions = {}) {
    this.client = new TestClient(cluster);
    this.name = name;
    this.dead = `${name}.dead`;
    this.client.createTopic(name, { replicas: [1, 2, 3], ...source });
    this.configure({ [DEAD_LETTER_TOPIC]: this.dead, [DEAD_LETTER_COPY]: "true" });
    const topics = [{ topicName: name, partitions: [{ partitionIndex: 0, startOffset: 0 }] }];
    const request = newAlterShareGroupOffsetsRequest({ groupId: name, topics });
    this.until(() => this.client.call(this.#coordinator(), ApiKey.AlterShareGroupOffsets, 0, request).errorCode === 0);
  }

  configure(values: Record<string, string>): void {
    expect(new AdminClient(this.client.cluster, 3).set(GROUP, this.name, values)).toBe("NONE");
    this.client.cluster.pass(20);
  }

  createDeadLetterTopic(configs: Record<string, string> = {}, replicas: NodeId[] = [2, 3, 1]): void {
    this.client.createTopic(this.dead, { replicas, configs });
  }

  /** Acquires every record up to `lastOffset`, and acknowledges each with the type that `typeOf` returns. */
  consume(lastOffset: number, typeOf: (offset: number) => number = () => REJECT): void {
    const { client, name } = this;
    const leader = client.leaderOf(name);
    const { id: topicId } = client.cluster.broker(leader).image.topicsByName.get(name)!;
    const session = () => ({ groupId: name, memberId: "member", shareSessionEpoch: this.#sessionEpoch++ });
    const topics = [{ topicId, partitions: [newShareFetchRequestFetchPartition({ partitionIndex: 0 })] }];
    this.until(() => {
      const fetch = newShareFetchRequest({ ...session(), maxWaitMs: 100, maxRecords: 2_000, batchSize: 2_000, topics });
      const [acquired] = client.call(leader, ApiKey.ShareFetch, 2, fetch).responses[0]?.partitions ?? [];
      const acknowledgementBatches = (acquired?.acquiredRecords ?? []).map(({ firstOffset, lastOffset: last }) => ({
        firstOffset,
        lastOffset: last,
        acknowledgeTypes: Array.from({ length: last - firstOffset + 1 }, (_, at) => typeOf(firstOffset + at)),
      }));
      if (acknowledgementBatches.length === 0) return false;
      const partitions = [{ partitionIndex: 0, acknowledgementBatches }];
      const request = newShareAcknowledgeRequest({ ...session(), topics: [{ topicId, partitions }] });
      const { responses } = client.call(leader, ApiKey.ShareAcknowledge, 2, request);
      expect(errorFromCode(responses[0]!.partitions[0]!.errorCode).name).toBe("NONE");
      return acknowledgementBatches.at(-1)!.lastOffset >= lastOffset;
    });
  }

  reconnect(): void {
    this.#sessionEpoch = 0;
  }

  startOffset(): number | undefined {
    const groups = [{ groupId: this.name, topics: [{ topicName: this.name, partitions: [0] }] }];
    const request = newDescribeShareGroupOffsetsRequest({ groups });
    const response = this.client.call(this.#coordinator(), ApiKey.DescribeShareGroupOffsets, 0, request);
    return response.groups[0]!.topics[0]?.partitions[0]!.startOffset;
  }

  /** The dead letters, once every record below `startOffset` is complete. */
  deadLettersAt(startOffset: number) {
    this.until(() => this.startOffset() === startOffset);
    const records = [];
    for (let fetchOffset = 0; ;) {
      const { batches } = splitBatches(this.client.fetch(this.dead, { fetchOffset }).records ?? new Uint8Array());
      if (batches.length === 0) break;
      records.push(...batches.flatMap((batch) => readRecords(batch.bytes)));
      fetchOffset = batches.at(-1)!.meta.lastOffset + 1;
    }
    const text = (value: Uint8Array | null) => value && Buffer.from(value).toString("latin1");
    return records.map(({ key, value, headers }) => ({
      key: text(key),
      value: text(value),
      headers: headers.map((header) => [header.key, text(header.value)]),
      offset: Number(text(headers.find((header) => header.key === "__dlq.errors.offset")!.value)),
      omitted: text(headers.find((header) => header.key === "__dlq.errors.omitted")?.value ?? null),
    }));
  }

  warnings(): string[] {
    return this.client.cluster.logger.filter((line) => line.includes(`failed records of share group ${this.name} `));
  }

  /** The time is the cluster's simulated time. */
  until(condition: () => boolean): void {
    const { cluster } = this.client;
    for (const endMs = cluster.nowMs + 20_000; !condition(); cluster.pass(20))
      if (cluster.nowMs > endMs) throw new Error(`timed out\n${cluster.logger.slice(-10).join("\n")}`);
  }

  #coordinator(): NodeId {
    const request = newFindCoordinatorRequest({ coordinatorKeys: [this.name] });
    let nodeId = -1;
    this.until(() => (nodeId = this.client.call(3, ApiKey.FindCoordinator, 4, request).coordinators[0]!.nodeId) >= 0);
    return nodeId;
  }
}

const SETTINGS = { "offsets.topic.num.partitions": "1" };
/** Holds no batches in memory, so that its reads are cold. */
const cold = new SmallCluster(SETTINGS, { tailBytesMax: 0 });
const secured = new SecuredCluster();

test.each(COMPRESSIONS)("DL1 DL2 %s: a dead letter has the exact record and Kafka's headers", (compression) => {
  const queue = new Queue(compression === "none" ? secured : cold, `copy-${compression}`);
  queue.createDeadLetterTopic();
  const headers = [
    { key: "twice", value: bytes("1") },
    { key: "__dlq.errors.offset", value: bytes("77") },
    { key: "twice", value: null },
    { key: "__dlq.errors.omitted", value: bytes("removed") },
    { key: "é", value: bytes("") },
  ];
  const binary = record(Uint8Array.of(0, 0xff, 0xc3), { key: bytes(""), headers });
  queue.client.produce(queue.name, [record("accepted"), binary], { compression });
  queue.client.produce(queue.name, [record("accepted")], { compression });
  queue.client.produce(queue.name, [record(null, { key: bytes("tombstone") })], { compression });
  queue.consume(3, (offset) => (offset % 2 === 0 ? ACCEPT : REJECT));
  const context = (offset: number) => [
    ["__dlq.errors.topic", queue.name],
    ["__dlq.errors.partition", "0"],
    ["__dlq.errors.offset", String(offset)],
    ["__dlq.errors.group", queue.name],
    ["__dlq.errors.delivery.count", "1"],
    ["__dlq.errors.message", expect.stringMatching(/./)],
  ];
  expect(queue.deadLettersAt(4)).toMatchObject([
    { key: "", value: "\x00\xff\xc3", headers: [["twice", "1"], ["twice", null], ["é", ""], ...context(1)] },
    { key: "tombstone", value: null, headers: context(3) },
  ]);
});

test("DL1 DL4 many failed records are written in order, in batches that the topic accepts", () => {
  const queue = new Queue(cold, "many");
  queue.createDeadLetterTopic({ "max.message.bytes": "20000" }, [1, 2, 3]);
  const values = Array.from({ length: 600 }, (_, at) => `job ${at}`);
  queue.client.produce(
    queue.name,
    values.map((value) => record(value)),
    { compression: "lz4" },
  );
  queue.consume(599);
  expect(queue.deadLettersAt(600).map(({ value }) => value)).toEqual(values);
});

test.each([
  ["producer", [null, "too_large", null, null]],
  ["uncompressed", [null, "too_large", "too_large", null]],
])("DL3 compression.type=%s: only the records that cannot fit are omitted", (type, omitted) => {
  const queue = new Queue(cold, `large-${type}`);
  queue.createDeadLetterTopic({ "max.message.bytes": "2000", "compression.type": type });
  const values = ["before", incompressible(3_000), "x".repeat(50_000), "after"];
  queue.client.produce(
    queue.name,
    values.map((value) => record(value, { key: bytes("k") })),
    { compression: "zstd" },
  );
  queue.consume(3);
  expect(queue.deadLettersAt(4)).toMatchObject(
    omitted.map((why, at) => (why ? { omitted: why, key: null, value: null } : { omitted: null, value: values[at] })),
  );
});

test("DL3 without record copies, a dead letter has only headers", () => {
  const queue = new Queue(cold, "no-copy");
  queue.createDeadLetterTopic();
  queue.configure({ [DEAD_LETTER_COPY]: "false" });
  queue.client.produce(queue.name, [record("secret", { key: bytes("k"), headers: [{ key: "h", value: null }] })]);
  queue.consume(0);
  const letters = queue.deadLettersAt(1);
  expect(letters).toMatchObject([{ key: null, value: null, offset: 0, omitted: "copy_disabled" }]);
  expect(letters[0]!.headers).toHaveLength(7);
});

test("DL3 DL5 failed records wait for a missing topic, even if they are removed from the log meanwhile", () => {
  const queue = new Queue(cold, "missing");
  for (const value of ["removed", "retained"]) queue.client.produce(queue.name, [record(value)]);
  queue.consume(1);
  cold.pass(4_000);
  expect(queue.warnings()).toEqual([expect.stringContaining("the topic does not exist; create it")]);
  expect(queue.startOffset()).toBe(0);
  const topics = [{ name: queue.name, partitions: [{ partitionIndex: 0, offset: 1 }] }];
  queue.client.call(1, ApiKey.DeleteRecords, 2, newDeleteRecordsRequest({ topics, timeoutMs: 5_000 }));
  queue.createDeadLetterTopic();
  expect(queue.deadLettersAt(2)).toMatchObject([
    { offset: 0, value: null, omitted: "removed" },
    { offset: 1, value: "retained", omitted: null },
  ]);
});

test("DL5 a rejected write is retried until the topic accepts it", () => {
  const queue = new Queue(cold, "rejected");
  queue.createDeadLetterTopic({ "cleanup.policy": "compact" });
  queue.client.produce(queue.name, [record("no key")]);
  queue.consume(0);
  queue.until(() => queue.warnings().length > 0);
  expect(queue.warnings()).toEqual([expect.stringMatching(/INVALID_RECORD.*cleanup\.policy=delete/)]);
  new AdminClient(cold).setOnTopic(queue.dead, { "cleanup.policy": "delete" });
  expect(queue.deadLettersAt(1)).toMatchObject([{ value: "no key" }]);
});

test.each([
  ["own", "own"],
  ["unset", ""],
])("DL6 failed records complete without a dead letter in a group with an %s dead-letter topic", (name, topic) => {
  const queue = new Queue(cold, name);
  queue.client.produce(name, [record("poison")]);
  queue.consume(0);
  queue.configure({ [DEAD_LETTER_TOPIC]: topic });
  queue.until(() => queue.startOffset() === 1);
  expect(queue.client.values(name)).toEqual(["poison"]);
});

test("BA14 dead letters wait while the user who configured them may not read the source or write the topic", () => {
  const queue = new Queue(secured, "secret");
  queue.createDeadLetterTopic();
  secured.setAcls("ALTER_CONFIGS GROUP secret", "ALL TOPIC secret.dead");
  secured.as(ALICE, () => queue.configure({ [DEAD_LETTER_COPY]: "true" }));
  queue.client.produce(queue.name, [record("confidential")]);
  queue.consume(0);
  queue.until(() => queue.warnings().length > 0);
  expect(queue.warnings()).toEqual([expect.stringMatching(/User:alice.* lacks READ on secret;/)]);
  secured.setAcls("READ TOPIC secret");
  queue.until(() => secured.denials().includes("User:alice WRITE TOPIC secret.dead"));
  expect(queue.deadLettersAt(0)).toEqual([]);
  queue.configure({ [DEAD_LETTER_TOPIC]: queue.dead });
  expect(queue.deadLettersAt(1)).toMatchObject([{ value: "confidential" }]);
});

test("DL1 the next leader writes the dead letters that a failed leader did not", () => {
  const cluster = new SmallCluster(SETTINGS);
  const queue = new Queue(cluster, "failover");
  queue.client.produce(queue.name, [record("job")]);
  queue.consume(0);
  cluster.kill(1);
  queue.until(() => queue.client.leaderOf(queue.name) > 1 && cluster.controllerId > 0);
  cluster.restart(1);
  queue.until(() => cluster.broker(1).isReady);
  queue.createDeadLetterTopic();
  queue.reconnect();
  queue.client.produce(queue.name, [record("next")]);
  queue.consume(1, () => ACCEPT);
  expect(queue.deadLettersAt(2)).toMatchObject([{ value: "job" }]);
});

test.each([[[1]], [[1, 2, 3]]])("DL7 dead letters are written without any consumer after brokers %j restart", (ids) => {
  const cluster = new SmallCluster(SETTINGS);
  const queue = new Queue(cluster, "abandoned");
  queue.client.produce(queue.name, [record("job")]);
  queue.consume(0);
  for (const id of ids) cluster.kill(id);
  for (const id of ids) cluster.restart(id);
  queue.until(() => ids.every((id) => cluster.broker(id).isReady));
  queue.createDeadLetterTopic();
  expect(queue.deadLettersAt(1)).toMatchObject([{ value: "job" }]);
  const descriptions = () =>
    [1, 2, 3].map((id) => cluster.broker(id).traffic.byApi.get(ApiKey.DescribeShareGroupOffsets));
  const before = descriptions();
  cluster.pass(5_000);
  expect(descriptions()).toEqual(before);
});
