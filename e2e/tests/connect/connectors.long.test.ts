/**
 * Tests connectors against real servers for the common requirements: they resume from their last position and lose
 * nothing while the server is down. If a server is not installed and cannot be downloaded, its tests are skipped with
 * the reason.
 */
import { describeSinkContract, describeSourceContract } from "@vitrine/connectors/contract";
import { documented } from "@vitrine/connectors/documented";
import { startSink } from "@vitrine/connect/testing";
import { CreateBucketCommand, GetObjectCommand, ListObjectsV2Command, S3Client } from "@aws-sdk/client-s3";
import { createClient } from "@redis/client";
import mqtt from "mqtt";
import { expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { outageOf, sink, source, withProgram } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, S3_KEY, startMosquitto, startRedis, startS3 } from "../../fixtures/connect/other-servers.ts";

withProgram("redis-server", (path) => {
  const urlOf = (server: OtherServer) => `redis://127.0.0.1:${server.port}`;
  async function opened(server: OtherServer) {
    const client = createClient({ url: urlOf(server) });
    await client.connect();
    return client;
  }
  type Client = Awaited<ReturnType<typeof opened>>;
  async function withClient<T>(server: OtherServer, use: (client: Client) => Promise<T>): Promise<T> {
    const client = await opened(server);
    try {
      return await use(client);
    } finally {
      client.destroy();
    }
  }

  describeSourceContract(
    "Redis",
    source("RedisStreamSource"),
    async () => {
      const server = await startRedis(path);
      let count = 0;
      return {
        settings: async () =>
          documented("RedisStreamSource", {
            "redis.uri": urlOf(server),
            "redis.stream.name": `numbers-${(count += 1)}`,
          }),
        write: (numbers) =>
          withClient(server, async (client) => {
            for (const number of numbers) await client.xAdd(`numbers-${count}`, "*", { number: String(number) });
          }),
        read: ({ value }) => Number((value.value as { number: string }).number),
        outage: outageOf(server),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
    { hasServer: true },
  );

  describeSinkContract(
    "Redis",
    sink("RedisSink"),
    async () => {
      const server = await startRedis(path);
      let count = 0;
      return {
        isIdempotent: true,
        settings: async () =>
          documented("RedisSink", { "redis.uri": urlOf(server), "redis.key": `numbers-${(count += 1)}` }),
        record: (number) => ({ key: { value: number }, value: { value: { number } } }),
        stored: () =>
          withClient(server, async (client) => {
            const values = await client.mGet(await client.keys(`numbers-${count}:*`));
            return values.map((value) => (JSON.parse(value!) as { number: number }).number);
          }),
        outage: outageOf(server),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
    { hasServer: true },
  );

  test("IO61 a hash has its record's fields, and records that Redis rejects are reported", async () => {
    await using server = await startRedis(path);
    const settings = documented("RedisSink", { "redis.uri": urlOf(server), "redis.command": "HSET", "redis.key": "h" });
    const tested = await startSink(sink("RedisSink"), settings);
    await withClient(server, (client) => client.set("list", "text"));
    const row = (key: string, value: Record<string, string | number> | null) => ({
      key: { value: key },
      value: { value },
    });
    await tested.put([row("a", { x: 1, y: "two\r\n" }), row("b", { x: 1 }), row("a", { z: 3 }), row("b", null)]);
    expect(
      await withClient(server, async (client) => [await client.hGetAll("h:a"), await client.exists("h:b")]),
    ).toEqual([{ z: "3" }, 0]);
    await tested.stop();
    const list = await startSink(sink("RedisSink"), { ...settings, "redis.command": "RPUSH", "redis.key": "list" });
    await list.put([row("a", { x: 1 })]);
    expect(list.reported[0]?.error.message).toMatch(/^Redis at 127\.0\.0\.1:\d+: WRONGTYPE/);
    await list.stop();
  });
});

withProgram("mosquitto", (path) => {
  const urlOf = (server: OtherServer) => `mqtt://127.0.0.1:${server.port}`;

  describeSourceContract(
    "MQTT",
    source("MqttSource"),
    async () => {
      const server = await startMosquitto(path);
      let count = 0;
      return {
        settings: async () => {
          const name = `numbers-${(count += 1)}`;
          return documented("MqttSource", {
            "mqtt.server.uri": urlOf(server),
            "mqtt.topics": `${name}/+`,
            "mqtt.client.id": name,
          });
        },
        async write(numbers) {
          const client = await mqtt.connectAsync(urlOf(server));
          for (const number of numbers) await client.publishAsync(`numbers-${count}/x`, String(number), { qos: 1 });
          await client.endAsync();
        },
        read: ({ value }) => Number(Buffer.from(value.value as Uint8Array).toString()),
        // Mosquitto persists its sessions on SIGTERM.
        outage: outageOf(server, "SIGTERM"),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
    { hasServer: true },
  );

  describeSinkContract(
    "MQTT",
    sink("MqttSink"),
    async () => {
      const server = await startMosquitto(path);
      let received: number[] = [];
      let count = 0;
      // The client reconnects automatically, and the broker queues the messages that it misses.
      const client = await mqtt.connectAsync(urlOf(server), { clean: false, clientId: "reader", reconnectPeriod: 20 });
      client.on("message", (topic, payload) => {
        if (topic === `n${count}/7/commands`) received.push(Number(payload.toString()));
      });
      client.on("error", () => undefined);
      await client.subscribeAsync("#", { qos: 1 });
      return {
        isIdempotent: false,
        async settings() {
          received = [];
          return documented("MqttSink", {
            "mqtt.server.uri": urlOf(server),
            "mqtt.topic": `n${(count += 1)}/\${key}/commands`,
          });
        },
        record: (number) => ({ key: { value: "7" }, value: { value: String(number) } }),
        async stored() {
          // A sentinel: once it arrives, all earlier messages have arrived.
          const last = Promise.withResolvers<void>();
          client.on("message", (topic) => {
            if (topic === "last") last.resolve();
          });
          const other = await mqtt.connectAsync(urlOf(server));
          await other.publishAsync("last", "", { qos: 1 });
          await last.promise;
          await other.endAsync();
          return received;
        },
        // Mosquitto persists its sessions on SIGTERM.
        outage: outageOf(server, "SIGTERM"),
        async [Symbol.asyncDispose]() {
          await client.endAsync(true);
          await server[Symbol.asyncDispose]();
        },
      };
    },
    { hasServer: true },
  );

  test("IO71 a record with an invalid MQTT topic is reported", async () => {
    await using server = await startMosquitto(path);
    const tested = await startSink(sink("MqttSink"), documented("MqttSink", { "mqtt.server.uri": urlOf(server) }));
    await tested.put([{ key: { value: "#" }, value: { value: "x" } }]);
    expect(tested.reported[0]?.error.message).toBe('"devices/#/commands" is not a valid MQTT topic to publish to');
    await tested.stop();
  });
});

withProgram("weed", (path) => {
  const clientOf = (server: OtherServer) =>
    new S3Client({
      endpoint: `http://127.0.0.1:${server.port}`,
      region: "us-west-2",
      forcePathStyle: true,
      credentials: S3_KEY,
    });

  const Bucket = "lake";

  /** The contents of all objects in a folder. */
  async function objectsIn(server: OtherServer, folder: string): Promise<string[]> {
    const client = clientOf(server);
    const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket, Prefix: `${folder}/` }));
    return Promise.all(
      Contents.map(async ({ Key }) => {
        const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: Key! }));
        return Body!.transformToString();
      }),
    );
  }

  describeSinkContract(
    "S3",
    sink("S3Sink"),
    async () => {
      const server = await startS3(path);
      // The store accepts connections before it is ready.
      await waitFor(() => clientOf(server).send(new CreateBucketCommand({ Bucket })), {
        what: "a bucket",
        timeoutMs: 60_000,
      });
      let count = 0;
      return {
        isIdempotent: true,
        settings: async () =>
          documented("S3Sink", {
            "store.url": `http://127.0.0.1:${server.port}`,
            "topics.dir": `numbers-${(count += 1)}`,
            "format.class": "JsonFormat",
            "flush.size": "1",
          }),
        record: (number) => ({ value: { value: { number } } }),
        stored: async () =>
          (await objectsIn(server, `numbers-${count}`)).map((text) => (JSON.parse(text) as { number: number }).number),
        outage: outageOf(server, "SIGTERM"),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
    { hasServer: true },
  );
});
