/** Malicious frames on the Kafka listeners. After each one, the broker still serves a valid request. */
import {
  buildBatch,
  BATCH_AT,
  encodeRequest,
  newAlterPartitionRequest,
  newBrokerHeartbeatRequest,
  newBrokerRegistrationRequest,
  newFetchRequest,
  newMetadataRequest,
  newVoteRequest,
  sealBatch,
} from "@vitrine/protocol";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { startCluster, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { containedErrors } from "../../fixtures/cluster/contained-errors.ts";
import {
  fetchV4,
  int16,
  int32,
  KafkaSocket,
  KEY,
  produceErrorOf,
  produceV3,
  string,
} from "../../fixtures/kafka/kafka-wire.ts";
import { watchMemoryGrowth } from "../../fixtures/system/memory-growth.ts";
import { RawSocket } from "../../fixtures/http/raw-http.ts";
import { createTopic, describeTopic, json, valuesOf } from "../../fixtures/cluster/topics.ts";

let cluster: RunningCluster;
/** Kafka address of the leader of `victim-0`, and its peer address. */
let leader: { readonly kafka: string; readonly controller: string; readonly http: string };

beforeAll(async () => {
  cluster = await startCluster();
  await createTopic(cluster, "victim");
  const id = (await describeTopic(cluster, "victim")).partitions[0]!.leader;
  leader = cluster.ready.brokers.find((broker) => broker.id === id)!;
});
afterAll(() => cluster?.stop());

/** A check must reject each request, not an exception, and every broker must still respond without having restarted. */
afterEach(async () => {
  expect(await containedErrors(cluster)).toEqual([]);
  const { data } = await cluster.json<{ data: { id: number; state: string; process: { pid: number } }[] }>("/brokers");
  for (const broker of cluster.ready.brokers) {
    expect(data.find((row) => row.id === broker.id)).toMatchObject({ state: "active", process: { pid: broker.pid } });
    const socket = await KafkaSocket.open(broker.kafka);
    socket.send(KEY.apiVersions, 0, Buffer.alloc(0));
    expect((await socket.readResponse("ApiVersions")).readInt16BE(0)).toBe(0);
    socket.destroy();
  }
});

const batchOf = (value: string) => buildBatch([{ key: null, value: Buffer.from(value), timestampMs: Date.now() }]);

/** Error code of a produce to partition 0. */
async function produceCode(records: Uint8Array, topic = "victim", address = leader.kafka): Promise<number> {
  return produceErrorOf(await responseTo(address, KEY.produce, 3, produceV3(topic, 0, records)));
}

async function responseTo(address: string, ...request: Parameters<KafkaSocket["send"]>): Promise<Buffer> {
  const socket = await KafkaSocket.open(address);
  socket.send(...request);
  const response = await socket.readResponse(`API key ${request[0]}`);
  socket.destroy();
  return response;
}

/** As Kafka does with a request that it cannot parse or does not serve: it closes the connection without a response. */
async function expectRejected(address: string, ...request: Parameters<KafkaSocket["send"]>): Promise<void> {
  const socket = await KafkaSocket.open(address);
  socket.send(...request);
  expect(await socket.readResponseOrClose(`API key ${request[0]}`)).toBeNull();
  expect(socket.raw.received).toHaveLength(0);
}

describe("frames", () => {
  test.each([
    ["2 GiB", int32(0x7fffffff)],
    ["minus one", int32(-1)],
    ["the smallest number", int32(-2_147_483_648)],
    ["zero", int32(0)],
    ["HTTP", Buffer.from("GET / HTTP/1.1\r\n\r\n")],
    ["TLS", Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3])],
  ])("a frame that begins with a length of %s closes the connection, on both listeners", async (_what, bytes) => {
    for (const address of [leader.kafka, leader.controller]) {
      const socket = await RawSocket.open(address);
      socket.write(bytes);
      await socket.untilClosed(`after ${bytes.toString("hex")} on ${address}`);
      expect(socket.received.length).toBe(0);
    }
  });

  test("a large frame that was only announced costs no memory", async () => {
    const growth = await watchMemoryGrowth(leader.http);
    const sockets: RawSocket[] = [];
    for (let i = 0; i < 50; i++) {
      const socket = await RawSocket.open(leader.kafka);
      // The size is within the frame limit, so the broker waits for the body. Produce frames use the log's memory.
      socket.write(Buffer.concat([int32(16 << 20), int16(i < 25 ? KEY.metadata : KEY.produce), int16(9), int32(1)]));
      sockets.push(socket);
    }
    const probe = await KafkaSocket.open(leader.kafka);
    probe.send(KEY.apiVersions, 0, Buffer.alloc(0));
    await probe.readResponse("ApiVersions beside fifty stalled frames");
    probe.destroy();
    expect(await growth()).toBeLessThan(64 << 20);
    for (const socket of sockets) socket.destroy();
  });

  test("a request can arrive one byte at a time", async () => {
    const socket = await RawSocket.open(leader.kafka);
    const payload = Buffer.concat([int16(KEY.apiVersions), int16(0), int32(7), string("slow")]);
    for (const byte of Buffer.concat([int32(payload.length), payload])) {
      socket.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const received = await socket.until((bytes) => bytes.length >= 10, "the response");
    expect(received.readInt32BE(4)).toBe(7);
    socket.destroy();
  });
});

describe("requests", () => {
  test("an unknown ApiVersions version gets error 35 and the supported range (KIP-511)", async () => {
    const socket = await KafkaSocket.open(leader.kafka);
    socket.send(KEY.apiVersions, 99, Buffer.alloc(0), true);
    expect((await socket.readResponse("ApiVersions v99")).readInt16BE(0)).toBe(35);
    socket.destroy();
  });

  test.each([
    ["an unknown key", 999, 0],
    ["a negative key", -1, 0],
    ["an unknown version", KEY.metadata, 99],
    ["a removed version", KEY.fetch, 1],
  ])("%s closes the connection without a response", async (_what, key, version) => {
    await expectRejected(leader.kafka, key, version, Buffer.alloc(16));
  });

  test.each([
    ["an array of 2^31-1 topics", Buffer.concat([int32(0x7fffffff)])],
    ["a string longer than its frame", Buffer.concat([int32(1), int16(32_767), Buffer.from("abc")])],
    ["a negative string", Buffer.concat([int32(1), int16(-5)])],
    ["an array of minus seven", Buffer.concat([int32(-7)])],
  ])("Metadata with %s closes the connection and allocates no memory", async (_what, body) => {
    const growth = await watchMemoryGrowth(leader.http);
    await expectRejected(leader.kafka, KEY.metadata, 1, body);
    expect(await growth()).toBeLessThan(64 << 20);
  });

  test("a topic name with invalid UTF-8 is reported as an invalid topic", async () => {
    const socket = await KafkaSocket.open(leader.kafka);
    const name = Buffer.from([0, 3, 0xc3, 0x28, 0xff]);
    socket.send(KEY.metadata, 1, Buffer.concat([int32(1), name]));
    // INVALID_TOPIC_EXCEPTION, followed by the length of the decoded name.
    expect((await socket.readResponse("Metadata")).includes(Buffer.concat([int16(17), int16(7)]))).toBe(true);
    socket.destroy();
  });

  test("unknown tagged fields are skipped", async () => {
    const socket = await KafkaSocket.open(leader.kafka);
    const compact = (text: string) => Buffer.concat([Buffer.from([text.length + 1]), Buffer.from(text)]);
    // Tags 0 to 2 exist only in the response.
    const body = Buffer.concat([compact("hostile"), compact("1.0"), Buffer.from([3, 0, 1, 9, 1, 1, 9, 2, 1, 9])]);
    socket.send(KEY.apiVersions, 3, body, true);
    expect((await socket.readResponse("ApiVersions v3")).readInt16BE(0)).toBe(0);
    socket.destroy();
  });

  test("an invalid software name gets INVALID_REQUEST, and the connection stays open", async () => {
    const socket = await KafkaSocket.open(leader.kafka);
    socket.send(KEY.apiVersions, 3, Buffer.from([3, 0x2d, 0x2d, 2, 0x31, 0]), true);
    expect((await socket.readResponse("ApiVersions v3")).readInt16BE(0)).toBe(42);
    socket.send(KEY.apiVersions, 0, Buffer.alloc(0));
    expect((await socket.readResponse("ApiVersions v0")).readInt16BE(0)).toBe(0);
    socket.destroy();
  });

  test("an eleven-byte varint and a tag count beyond the frame are rejected", async () => {
    // Metadata v9: no topics, three flags, no tags. Each rejected request differs from the valid one in one field.
    const metadata = (topicCount: number[], tagCount: number[]) => Buffer.from([...topicCount, 0, 0, 0, ...tagCount]);
    expect((await responseTo(leader.kafka, KEY.metadata, 9, metadata([1], [0]), true)).includes("127.0.0.1")).toBe(
      true,
    );
    const oneInElevenBytes = [0x81, ...Buffer.alloc(9, 0x80), 0];
    await expectRejected(leader.kafka, KEY.metadata, 9, metadata(oneInElevenBytes, [0]), true);
    await expectRejected(leader.kafka, KEY.metadata, 9, metadata([1], [0xff, 0xff, 0xff, 0xff, 0x0f]), true);
  });
});

describe("record batches", () => {
  const corrupt = (change: (batch: Buffer) => void, reseal = true) => {
    const batch = Buffer.from(batchOf("hostile"));
    change(batch);
    if (reseal) sealBatch(batch);
    return batch;
  };
  const CORRUPT_MESSAGE = 2;
  const UNKNOWN_TOPIC_OR_PARTITION = 3;
  const INVALID_TOPIC = 17;
  const UNSUPPORTED_COMPRESSION = 76;
  const INVALID_RECORD = 87;

  test.each([
    ["a wrong CRC", corrupt((batch) => batch.writeUInt32BE(1, BATCH_AT.crc), false), CORRUPT_MESSAGE],
    ["a flipped bit", corrupt((batch) => (batch[66]! ^= 1), false), CORRUPT_MESSAGE],
    [
      "2^31-1 records in 70 bytes",
      corrupt((batch) => batch.writeInt32BE(0x7fffffff, BATCH_AT.recordCount)),
      INVALID_RECORD,
    ],
    ["a negative number of records", corrupt((batch) => batch.writeInt32BE(-1, BATCH_AT.recordCount)), INVALID_RECORD],
    [
      "a last offset far away",
      corrupt((batch) => batch.writeInt32BE(1_000_000, BATCH_AT.lastOffsetDelta)),
      INVALID_RECORD,
    ],
    ["a negative last offset", corrupt((batch) => batch.writeInt32BE(-5, BATCH_AT.lastOffsetDelta)), INVALID_RECORD],
    ["a base offset of 2^63-1", corrupt((batch) => batch.writeBigInt64BE(2n ** 63n - 1n, 0)), INVALID_RECORD],
    [
      "a batch longer than its bytes",
      corrupt((batch) => batch.writeInt32BE(100_000, BATCH_AT.batchLength)),
      INVALID_RECORD,
    ],
    ["a batch of negative length", corrupt((batch) => batch.writeInt32BE(-1, BATCH_AT.batchLength)), CORRUPT_MESSAGE],
    ["bytes behind the batch", Buffer.concat([batchOf("hostile"), Buffer.alloc(9)]), INVALID_RECORD],
    ["two batches", Buffer.concat([batchOf("hostile"), batchOf("hostile")]), INVALID_RECORD],
    [
      "a control batch",
      buildBatch([{ key: Buffer.alloc(4), value: null, timestampMs: 1 }], { isControl: true }),
      INVALID_RECORD,
    ],
    ["an unknown codec", corrupt((batch) => batch.writeInt16BE(6, BATCH_AT.attributes)), UNSUPPORTED_COMPRESSION],
    ["format 0 of before Kafka 0.11", corrupt((batch) => batch.writeInt8(0, BATCH_AT.magic), false), INVALID_RECORD],
    ["format 1 of before Kafka 0.11", corrupt((batch) => batch.writeInt8(1, BATCH_AT.magic), false), INVALID_RECORD],
    ["format 3", corrupt((batch) => batch.writeInt8(3, BATCH_AT.magic), false), CORRUPT_MESSAGE],
    ["no bytes at all", Buffer.alloc(0), INVALID_RECORD],
    ["noise", Buffer.from(Array.from({ length: 200 }, (_, i) => (i * 73) % 256)), CORRUPT_MESSAGE],
  ])("%s is rejected, and nothing is appended", async (_what, records, code) => {
    const before = await valuesOf(cluster, "victim");
    expect(await produceCode(records)).toBe(code);
    expect(await produceCode(batchOf("good"))).toBe(0);
    expect(await valuesOf(cluster, "victim")).toEqual([...before, "good"]);
    const [partition] = (await describeTopic(cluster, "victim")).partitions;
    expect(partition!.high_watermark).toBe(before.length + 1);
  });

  test("a direct write to an internal topic is denied", async () => {
    // The topics are created by their first use; before that, any write fails because they are unknown.
    const transaction = { records: [{ topic: "victim", value: 1 }], offsets: { readers: { victim: { 0: 1 } } } };
    expect(await cluster.json("/transactions:run", json("POST", transaction))).toMatchObject({ committed: true });
    for (const topic of ["__consumer_offsets", "__transaction_state"]) {
      const { leader: id } = (await describeTopic(cluster, topic)).partitions[0]!;
      const { kafka } = cluster.ready.brokers.find((broker) => broker.id === id)!;
      expect(await produceCode(batchOf("x"), topic, kafka), topic).toBe(INVALID_TOPIC);
    }
    // The metadata log is not a topic that clients can address.
    expect(await produceCode(batchOf("x"), "__cluster_metadata")).toBe(UNKNOWN_TOPIC_OR_PARTITION);
  });
});

describe("decompression bombs", () => {
  const MESSAGE_TOO_LARGE = 10;

  test.each(["gzip", "snappy", "lz4", "zstd"] as const)(
    "a %s batch that expands to 256 MB is rejected with bounded memory, and other writes are unaffected",
    async (compression) => {
      const topic = `bomb-${compression}`;
      await createTopic(cluster, topic, { config: { "max.message.bytes": "20000000" } });
      const { leader: id } = (await describeTopic(cluster, topic)).partitions[0]!;
      const broker = cluster.ready.brokers.find((each) => each.id === id)!;
      const growths = await Promise.all([broker.http, cluster.url].map(watchMemoryGrowth));
      const bomb = buildBatch([{ key: null, value: Buffer.alloc(256 << 20), timestampMs: Date.now() }], {
        compression,
      });
      // Version 7 has the layout of version 3, and is the first that allows zstd.
      const response = await responseTo(broker.kafka, KEY.produce, 7, produceV3(topic, 0, bomb));
      expect(produceErrorOf(response)).toBe(MESSAGE_TOO_LARGE);
      expect(
        (await cluster.fetch(`/topics/${topic}/values?partition=0`, { method: "POST", body: "neighbour" })).status,
      ).toBe(201);
      const neighbour = await cluster.fetch(`/topics/${topic}/partitions/0/records/0/value`);
      expect(await neighbour.text()).toBe("neighbour");
      for (const growth of growths) expect(await growth()).toBeLessThan(200 << 20);
    },
  );
});

describe("peers", () => {
  /** The request is well-formed, so only the listener's rules can be the reason to close the connection. */
  async function expectNotServed(address: string, apiKey: number, apiVersion: number, body: object): Promise<void> {
    const socket = await KafkaSocket.open(address);
    socket.raw.write(encodeRequest({ apiKey, apiVersion, correlationId: 0, clientId: "e2e" }, body));
    expect(await socket.readResponseOrClose(`API key ${apiKey}`)).toBeNull();
    expect(socket.raw.received).toHaveLength(0);
  }

  test("a client that claims to be a replica gets CLUSTER_AUTHORIZATION_FAILED and no records", async () => {
    expect(await produceCode(batchOf("good"))).toBe(0);
    const fetchAs = (replicaId: number) => responseTo(leader.kafka, KEY.fetch, 4, fetchV4(replicaId, "victim", 0));
    const asReplica = await fetchAs(1);
    // The topic, one partition, its index and its error code.
    expect(asReplica.includes(Buffer.concat([string("victim"), int32(1), int32(0), int16(31)]))).toBe(true);
    expect(asReplica.includes("good")).toBe(false);
    expect((await fetchAs(-1)).includes("good")).toBe(true);
  });

  test.each([
    ["Vote", KEY.vote, 0, newVoteRequest()],
    ["AlterPartition", KEY.alterPartition, 2, newAlterPartitionRequest()],
    ["BrokerRegistration", KEY.brokerRegistration, 0, newBrokerRegistrationRequest()],
    ["BrokerHeartbeat", KEY.brokerHeartbeat, 0, newBrokerHeartbeatRequest()],
  ])("%s on the client listener is rejected and changes nothing", async (_name, key, version, request) => {
    const before = JSON.stringify((await describeTopic(cluster, "victim")).partitions);
    await expectNotServed(leader.kafka, key, version, request);
    expect(JSON.stringify((await describeTopic(cluster, "victim")).partitions)).toBe(before);
  });

  test("the peer listener serves nothing before authentication with the cluster secret", async () => {
    await expectNotServed(leader.controller, KEY.fetch, 4, newFetchRequest());
    await expectNotServed(leader.controller, KEY.metadata, 1, newMetadataRequest());
    await expectNotServed(leader.controller, KEY.vote, 0, newVoteRequest());
  });
});
