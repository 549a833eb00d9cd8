/** Sessions, positions, binary data and errors of the MQTT and Redis connectors, against Mosquitto and Redis. */
import { createClient, RESP_TYPES } from "@redis/client";
import type { Position, SourceConnector } from "@vitrine/connect/plugin";
import { startSink, startSource, type TestedSource } from "@vitrine/connect/testing";
import mqtt from "mqtt";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { LONG_FRACTION, PRICE, RATE, TYPED_JSON, TYPED_ROW } from "@vitrine/connectors/typed-row";
import { sink, source, withProgram } from "../../fixtures/connect/connector-servers.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { type OtherServer, startMosquitto, startRedis } from "../../fixtures/connect/other-servers.ts";

type Settings = Record<string, string>;
type Offsets = TestedSource["offsets"];

const BINARY = Buffer.of(0xff, 0, 0xc3, 0x28);
const keys = async (task: TestedSource, count: number) => (await task.next(count)).map(({ key }) => key!.value);
const stored = (partition: Position, offset: Position): Offsets => new Map([[JSON.stringify(partition), offset]]);

withProgram("redis-server", (path) => {
  let server: OtherServer;
  let client: ReturnType<typeof createClient>;
  const send = (...command: (string | Buffer)[]) =>
    client.sendCommand<unknown>(command, { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer } });
  const uri = () => `redis://127.0.0.1:${server.port}`;
  beforeAll(async () => {
    server = await startRedis(path);
    client = createClient({ url: uri() });
    await client.connect();
  });
  afterAll(async () => {
    client.destroy();
    await server[Symbol.asyncDispose]();
  });
  beforeEach(async () => {
    await send("FLUSHALL");
  });

  const add = async (ids: readonly number[], value = "old") => {
    for (const id of ids) await send("XADD", "s", `${id}-0`, "f", value);
  };
  const read = (offsets: Offsets = new Map(), more: Settings = {}) =>
    startSource(source("RedisStreamSource"), { "redis.uri": uri(), "redis.stream.name": "s", ...more }, { offsets });
  const write = (more: Settings = {}) => startSink(sink("RedisSink"), { "redis.uri": uri(), ...more });

  /** The offsets after the entries 10, 20 and 30. */
  async function readThree(): Promise<Offsets> {
    await add([10, 20, 30]);
    const task = await read();
    await task.next(3);
    await task.stop();
    return task.offsets;
  }

  async function resumed(offsets: Offsets, count: number, more: Settings = {}) {
    const task = await read(offsets, more);
    return keys(task, count).finally(() => task.stop());
  }

  test.each([[[1, 2]], [[10, 20, 30, 40]], [[5, 15, 25, 35]], [[40, 50, 60, 70]]])(
    "IO62 a stream recreated with the ids %j is read from its beginning",
    async (ids) => {
      const offsets = await readThree();
      await send("DEL", "s");
      await add(ids, "new");
      expect(await resumed(offsets, 1)).toEqual(ids.map((id) => `${id}-0`));
    },
  );

  test("IO62 a stream that is recreated while the task runs is read from its beginning", async () => {
    const task = await read(await readThree());
    const next = keys(task, 1);
    await send("DEL", "s");
    await add([1]);
    expect(await next).toEqual(["1-0"]);
    await task.stop();
  });

  test("IO62 trimming past the position fails the task; trimming up to it, or deleting entries, does not", async () => {
    const offsets = await readThree();
    await add([40, 50, 60]);
    await send("XDEL", "s", "30-0");
    expect(await resumed(offsets, 1)).toEqual(["40-0", "50-0", "60-0"]);
    await send("XTRIM", "s", "MAXLEN", "3");
    expect(await resumed(offsets, 1)).toEqual(["40-0", "50-0", "60-0"]);
    await send("XTRIM", "s", "MAXLEN", "1");
    await expect(resumed(offsets, 1)).rejects.toThrow("2 entries of the stream s after 30-0 were trimmed");
    expect(await resumed(offsets, 1, { "fail.on.data.loss": "false" })).toEqual(["60-0"]);
  });

  test("IO60 an offset of the previous release resumes, also for a user who may only read", async () => {
    await add([10, 20]);
    await send("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+xread");
    const user = { "redis.username": "reader", "redis.password": "secret" };
    for (const more of [{}, user])
      expect(await resumed(stored({ stream: "s" }, { id: "10-0" }), 1, more)).toEqual(["20-0"]);
  });

  test("IO63 binary keys, names and values, and repeated names, are preserved", async () => {
    await send("XADD", "s", "1-0", "text", "é", "data", BINARY);
    await send("XADD", "s", "2-0", BINARY, "a", "n", "1", "n", "2");
    const task = await read();
    expect((await task.next(2)).map(({ value }) => value.value)).toEqual([
      { text: "é", data: BINARY },
      [
        [BINARY, "a"],
        ["n", "1"],
        ["n", "2"],
      ],
    ]);
    await task.stop();
    const writer = await write({ "redis.key.ttl": "1000" });
    await writer.put([{ key: { value: BINARY }, value: { value: BINARY } }]);
    const key = Buffer.concat([Buffer.from("test:"), BINARY]);
    expect(await send("GET", key)).toEqual(BINARY);
    expect(await send("TTL", key)).toBeGreaterThan(0);
    await writer.stop();
  });

  test("IO8 keys, values and fields have the digits of a Decimal or a long fraction", async () => {
    for (const command of ["SET", "HSET", "XADD"]) {
      const writer = await write({ "redis.command": command, "redis.key": command });
      await writer.put([
        { key: PRICE, value: TYPED_ROW },
        ...(command === "HSET" ? [] : [{ key: RATE, value: PRICE }]),
      ]);
      await writer.stop();
    }
    const texts = (reply: unknown) => (reply as Buffer[]).map((bytes) => bytes.toString("latin1"));
    expect(texts(await send("MGET", "SET:12.50", `SET:${LONG_FRACTION}`))).toEqual([TYPED_JSON.READABLE, "12.50"]);
    const fields = Object.entries({
      price: "12.50",
      tiny: "-0.000000001",
      prices: "[12.50]",
      day: "2024-03-15",
      time: "00:00:00.001",
      at: "1969-12-31T23:59:59.999Z",
      raw: "\u0000\u00FF",
      id: "9007199254740993",
      rate: LONG_FRACTION,
    }).flat();
    const [names, values] = [texts(await send("HKEYS", "HSET:12.50")), texts(await send("HVALS", "HSET:12.50"))];
    expect(names.flatMap((name, at) => [name, values[at]])).toEqual(fields);
    const entries = (await send("XRANGE", "XADD", "-", "+")) as [Buffer, Buffer[]][];
    expect(entries.map(([, entry]) => texts(entry))).toEqual([fields, [LONG_FRACTION, "12.50"]]);
  });

  test("IO64 a consumer group that exists is rejected for a new connector, and an unused name is not", async () => {
    const group = { "redis.stream.consumer.group": "g" };
    const offsets = await readThree();
    expect(await resumed(new Map(), 3, group)).toEqual(["10-0", "20-0", "30-0"]);
    await add([40]);
    await send("XGROUP", "CREATE", "s", "g", "20-0");
    await expect(resumed(new Map(), 1, group)).rejects.toThrow("redis.stream.offset=20-0");
    expect(await resumed(offsets, 1, group)).toEqual(["40-0"]);
  });

  test("IO4 the database in the URI is used, and other parameters are rejected", async () => {
    const writer = await write({ "redis.uri": `${uri()}?db=3`, "redis.type": "hash" });
    await writer.put([{ key: { value: "k" }, value: { value: { a: 1 } } }]);
    await writer.stop();
    expect(String(await send("INFO", "keyspace"))).toMatch(/^# Keyspace\s+db3:keys=1,[^\n]*\s*$/);
    await expect(write({ "redis.uri": `${uri()}?ssl=true` })).rejects.toThrow("the parameter ssl is not supported");
    await expect(write({ "redis.uri": `${uri()}/1?db=2` })).rejects.toThrow("not 1 and 2");
  });

  const row = { key: { value: "k" }, value: { value: { a: 1 } } };

  test.each(["SET", "HSET", "XADD"])("IO61 server conditions are not errors of a record for %s", async (command) => {
    const [unused] = await freePorts(1);
    const writer = await write({ "redis.command": command });
    for (const [code, begin, end] of [
      ["OOM", "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0"],
      ["NOREPLICAS", "CONFIG SET min-replicas-to-write 1", "CONFIG SET min-replicas-to-write 0"],
      ["READONLY", `REPLICAOF 127.0.0.1 ${unused}`, "REPLICAOF NO ONE"],
    ] as const) {
      await send(...begin.split(" "));
      const error: unknown = await writer.put([row]).catch((thrown: unknown) => thrown);
      await send(...end.split(" "));
      expect(error).toMatchObject({ retriable: true, message: expect.stringContaining(code) as string });
      await writer.put([row]);
    }
    await writer.stop();
    await send("ACL", "SETUSER", "limited", "on", ">secret", "~*", "+multi", "+exec");
    const limited = await write({ "redis.command": command, "redis.username": "limited", "redis.password": "secret" });
    await expect(limited.put([row])).rejects.toThrow("NOPERM");
    await limited.stop();
    expect([...writer.reported, ...limited.reported]).toEqual([]);
  });

  test("IO61 a server that is busy with a script is retried", async () => {
    const writer = await write({ "redis.command": "HSET" });
    await send("CONFIG", "SET", "lua-time-limit", "1");
    const runner = await client.duplicate().connect();
    const script = runner.sendCommand(["EVAL", "while true do end", "0"]).catch(() => undefined);
    const outcome = () => writer.put([row]).catch((error: unknown) => error);
    await expect.poll(outcome).toMatchObject({ retriable: true, message: expect.stringContaining("BUSY") as string });
    await send("SCRIPT", "KILL");
    await script;
    runner.destroy();
    await writer.put([row]);
    await writer.stop();
    expect(writer.reported).toEqual([]);
  });
});

withProgram("mosquitto", (path) => {
  let server: OtherServer;
  let client: mqtt.MqttClient;
  const uri = () => `tcp://127.0.0.1:${server.port}`;
  beforeAll(async () => {
    server = await startMosquitto(path);
    client = await mqtt.connectAsync(uri());
  });
  afterAll(async () => {
    await client.endAsync();
    await server[Symbol.asyncDispose]();
  });

  const publish = async (...topics: string[]) => {
    for (const topic of topics) await client.publishAsync(topic, "x", { qos: 1 });
  };
  /** The test harness names a connector after its plugin. */
  const read = (name: string, topics: string, offsets: Offsets = new Map(), more: Settings = {}) => {
    const named: SourceConnector = { ...source("MqttSource"), name };
    return startSource(named, { "mqtt.server.uri": uri(), "mqtt.topics": topics, ...more }, { offsets });
  };

  /** What the broker delivers to the stored session when `topics` are published; the last of them must arrive. */
  async function deliveredTo(clientId: string, ...topics: string[]): Promise<string[]> {
    const delivered: string[] = [];
    const session = mqtt.connect(uri(), { clientId, clean: false });
    session.on("message", (topic) => void delivered.push(topic));
    await publish(...topics);
    await expect.poll(() => delivered, { timeout: 30_000 }).toContain(topics.at(-1));
    await session.endAsync();
    return delivered;
  }

  test.each(["stored", "unknown"])("IO72 a %s filter that left mqtt.topics is removed on the broker", async (name) => {
    const first = await read(name, `${name}/+/a/#,${name}/kept`);
    await publish(`${name}/kept`);
    await first.next(1);
    await first.stop();
    // Only a message shows a filter that no offset lists.
    await publish(...(name === "unknown" ? [`${name}/1/a/queued`] : []), `${name}/kept`);
    const second = await read(name, `${name}/kept,${name}/new`, name === "stored" ? first.offsets : new Map());
    await publish(`${name}/new`);
    expect(await keys(second, 2)).toEqual([`${name}/kept`, `${name}/new`]);
    await second.stop();
    expect(await deliveredTo(`vitrine-${name}-0`, `${name}/2/a/x`, `${name}/kept`)).toEqual([`${name}/kept`]);
  });

  test("IO73 connectors have their own sessions", async () => {
    const [one, two] = [await read("one", "one"), await read("two", "two")];
    const writer = await startSink(sink("MqttSink"), { "mqtt.server.uri": uri(), "mqtt.qos": "2" });
    await writer.put(
      Array.from({ length: 100 }, (_, i) => ({ topic: i % 2 ? "one" : "two", value: { value: BINARY } })),
    );
    for (const [task, topic] of [
      [one, "one"],
      [two, "two"],
    ] as const) {
      const records = await task.next(50);
      expect(records.map(({ key, value }) => [key!.value, value.value])).toEqual(
        Array.from({ length: 50 }, () => [topic, BINARY]),
      );
      await task.stop();
    }
    await writer.stop();
  });

  test.each([
    ["plant", true],
    ["quiet", false],
  ])("IO73 the previous release's session %s is resumed with its queued messages", async (id, hasOffset) => {
    const previous = await mqtt.connectAsync(uri(), { clientId: `${id}-0`, clean: false });
    await previous.subscribeAsync(`${id}/#`, { qos: 1 });
    await previous.endAsync();
    await publish(`${id}/queued`);
    const offsets = hasOffset ? stored({ server: `127.0.0.1:${server.port}` }, { session: id }) : new Map();
    const task = await read("upgraded", `${id}/#`, offsets, { "mqtt.client.id": id });
    expect(await keys(task, 1)).toEqual([`${id}/queued`]);
    await task.stop();
  });

  test("IO71 keys that cannot be a topic are rejected, and the others are published", async () => {
    const task = await read("keys", "valid");
    const writer = await startSink(sink("MqttSink"), { "mqtt.server.uri": uri(), "mqtt.topic": "${key}" });
    await writer.put(
      [BINARY, "a\nb", "$SYS/x", Buffer.from("valid")].map((value) => ({ key: { value }, value: { value: "x" } })),
    );
    expect(writer.reported).toHaveLength(3);
    expect(await keys(task, 1)).toEqual(["valid"]);
    await Promise.all([task.stop(), writer.stop()]);
  });

  test("IO8 topics and payloads have the digits of a Decimal or a long fraction", async () => {
    const task = await read("typed", "typed/+");
    const writer = await startSink(sink("MqttSink"), { "mqtt.server.uri": uri(), "mqtt.topic": "typed/${key}" });
    await writer.put([PRICE, RATE, TYPED_ROW].map((value) => ({ key: PRICE, value })));
    expect((await task.next(3)).map(({ key, value }) => [key!.value, value.value])).toEqual(
      ["12.50", LONG_FRACTION, TYPED_JSON.READABLE].map((text) => ["typed/12.50", Buffer.from(text)]),
    );
    await Promise.all([task.stop(), writer.stop()]);
  });

  test("IO5 an unreachable broker shows in the status, and URI parameters are rejected", async () => {
    const [port] = await freePorts(1);
    const task = await read("unreachable", "a", new Map(), { "mqtt.server.uri": `tcp://127.0.0.1:${port}` });
    expect(task.connectionProblem).toContain("ECONNREFUSED");
    await task.stop();
    await expect(read("x", "a", new Map(), { "mqtt.server.uri": `${uri()}?clientId=a` })).rejects.toThrow(
      "?clientId=a is not supported",
    );
    await expect(read("x", "a/#/b")).rejects.toThrow('"a/#/b" is not a topic filter');
  });
});
