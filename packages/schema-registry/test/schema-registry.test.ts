/**
 * Registries on a real broker, including delayed metadata and a new leader that does not know its high watermark yet.
 */
import { SCHEMAS_TOPIC } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, Consumer } from "@vitrine/kafka-client";
import { ApiKey, type FetchResponse } from "@vitrine/protocol/types";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { withNewLeader } from "../../connect/test/new-leader.ts";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { RegistryError } from "../src/registry-error.ts";
import { createRegistryServer } from "../src/rest/server.ts";
import { SchemaRegistry } from "../src/schema-registry.ts";
import { register } from "../src/state/register.ts";

let broker: OneBroker;
beforeEach(async () => {
  broker = await startBroker();
});
afterEach(() => broker.stop());

function newSchema(registry: SchemaRegistry, subject: string, text: string) {
  const content = { type: "AVRO", text, references: [], metadata: null, ruleSet: null } as const;
  return registry.change((known) =>
    register(known, { subject, content, normalize: undefined, id: null, version: null }),
  );
}

const subjects = (registry: SchemaRegistry) => registry.read(({ state }) => [...state.subjects()]);

/** The engine with the members of `own` overridden. */
function like(engine: Engine, own: Partial<Engine>): Engine {
  return new Proxy(engine, {
    get(target, name) {
      const value: unknown = Reflect.get(own, name) ?? Reflect.get(target, name);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}

/** An engine with stale metadata, refreshed only when a caller waits for an update. */
function withStaleMetadata(engine: Engine): Engine {
  let isRefreshed = false;
  return like(engine, {
    topic: (name) => (isRefreshed ? engine.topic(name) : undefined),
    onMetadata(listener) {
      setImmediate(() => {
        isRefreshed = true;
        listener();
      });
      return engine.onMetadata(listener);
    },
  });
}

/** The first Fetch responses are empty, as from a leader that does not know its high watermark yet. */
function readingLate(engine: Engine, responseCount: number): Engine {
  let left = responseCount;
  return like(engine, {
    async call(apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) {
      const result = await engine.call<FetchResponse>(apiKey, body, options);
      if (apiKey !== ApiKey.Fetch || !result.ok || left-- <= 0) return result;
      for (const { partitions } of result.body.responses)
        for (const row of partitions) Object.assign(row, { records: null, highWatermark: 0, lastStableOffset: 0 });
      return result;
    },
  } as Partial<Engine>);
}

/** The same engine, and how many requests of a kind went through it. */
function counted(engine: Engine) {
  const calls = new Map<number, number>();
  const counting = like(engine, {
    call(apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) {
      calls.set(apiKey, (calls.get(apiKey) ?? 0) + 1);
      return engine.call(apiKey, body, options);
    },
  } as Partial<Engine>);
  return { engine: counting, callsOf: (apiKey: number) => calls.get(apiKey) ?? 0 };
}

test("SR20 a registry finds schemas in a topic that is missing from its metadata", async () => {
  await newSchema(new SchemaRegistry(broker.engine), "a", '"int"');
  expect(await subjects(new SchemaRegistry(withStaleMetadata(broker.engine)))).toEqual(["a"]);
});

test("SR20 a leader that was just elected hides no schema", async () => {
  await newSchema(new SchemaRegistry(broker.engine), "a", '"int"');
  expect(await subjects(new SchemaRegistry(withNewLeader(broker.engine, 3)))).toEqual(["a"]);
});

test("SR21 a decision based on stale state is repeated", async () => {
  expect(await newSchema(new SchemaRegistry(broker.engine), "a", '"int"')).toMatchObject({ id: 1 });
  const late = new SchemaRegistry(readingLate(broker.engine, 2));
  expect(await newSchema(late, "b", '"string"')).toMatchObject({ id: 2 });
  expect(await newSchema(new SchemaRegistry(broker.engine), "c", '"string"')).toMatchObject({ id: 2 });
});

test("SR21 registries that write at once wait for each other: each schema has one id, and most are written together", async () => {
  const { engine, callsOf } = counted(broker.engine);
  const registries = [new SchemaRegistry(engine), new SchemaRegistry(engine)];
  const schemas = Array.from({ length: 10 }, (_, at) => `{"type":"fixed","name":"F${at}","size":1}`);
  // Every schema comes to both at the same moment, in subjects of their own.
  const writes = registries.flatMap((registry, of) =>
    schemas.map(async (text, at) => [text, await newSchema(registry, `subject${of}-${at}`, text)] as const),
  );
  const ids = new Map<string, Set<unknown>>(schemas.map((text) => [text, new Set()]));
  for (const [text, registered] of await Promise.all(writes)) ids.get(text)!.add(Reflect.get(registered, "id"));
  const given = [...ids.values()].flatMap((of) => [...of]);
  expect(given.toSorted((a, b) => Number(a) - Number(b))).toEqual(schemas.map((_, at) => at + 1));
  expect(callsOf(ApiKey.Produce)).toBeLessThan(writes.length);
});

test("SR1 an idle registry drops a subject whose tombstone compaction has removed meanwhile", async () => {
  await broker.stop();
  broker = await startBroker({ "log.cleaner.backoff.ms": "5" });
  const eager = { "segment.ms": "1", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "0" };
  const configs = { "cleanup.policy": "compact", ...eager };
  await new Admin(broker.engine).ensureTopic({ name: SCHEMAS_TOPIC, partitions: 1, replicationFactor: 1, configs });
  const idle = new SchemaRegistry(broker.engine);
  for (const subject of ["deleted", "kept"]) await newSchema(idle, subject, '"int"');
  const storedKeys = async () => {
    await broker.write(SCHEMAS_TOPIC, [{ key: "filler", value: "" }]);
    const consumer = new Consumer(broker.engine);
    consumer.assign([{ topic: SCHEMAS_TOPIC, partition: 0 }]);
    const batches = await consumer.poll({ timeoutMs: Infinity });
    await consumer.close();
    return batches.flatMap(({ records }) => records.map(({ key }) => Buffer.from(key!).toString()));
  };
  const key = (await storedKeys()).find((text) => text.includes('"deleted"'))!;
  await broker.write(SCHEMAS_TOPIC, [{ key, value: null }]);
  await expect.poll(storedKeys).not.toContain(key);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 120_000);
  onTestFinished(() => clock.mockRestore());
  expect(await subjects(idle)).toEqual(["kept"]);
});

test("SR21 another registry's abandoned transaction is aborted, and writes resume", async () => {
  const left = like(broker.engine, {
    async call(apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) {
      // It dies before it can commit.
      if (apiKey === ApiKey.EndTxn) return new Promise(() => undefined);
      return broker.engine.call(apiKey, body, options);
    },
  } as Partial<Engine>);
  await newSchema(new SchemaRegistry(broker.engine), "a", '"int"');
  const produced = Promise.withResolvers<void>();
  const dying = like(left, {
    async call(apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) {
      const result = await left.call(apiKey, body, options);
      if (apiKey === ApiKey.Produce) produced.resolve();
      return result;
    },
  } as Partial<Engine>);
  void newSchema(new SchemaRegistry(dying), "b", '"string"');
  await produced.promise;
  expect(await newSchema(new SchemaRegistry(broker.engine), "c", '"long"')).toMatchObject({ id: 2 });
  expect(await subjects(new SchemaRegistry(broker.engine))).toEqual(["a", "c"]);
});

test("SR21 a change that was committed succeeds although the coordinator confirms nothing afterwards", async () => {
  let isCommitted = false;
  const unconfirmed = like(broker.engine, {
    async call(apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) {
      const isOfCoordinator = apiKey === ApiKey.EndTxn || apiKey === ApiKey.InitProducerId;
      if (isCommitted && isOfCoordinator) return { ok: false, reason: "unserved" };
      const result = await broker.engine.call(apiKey, body, options);
      isCommitted ||= apiKey === ApiKey.EndTxn;
      return apiKey === ApiKey.EndTxn ? { ok: false, reason: "disconnected" } : result;
    },
  } as Partial<Engine>);
  expect(await newSchema(new SchemaRegistry(unconfirmed), "a", '"int"')).toMatchObject({ id: 1 });
});

test("SR20 schemas are read once, and a cached schema needs no request", async () => {
  const schemas = 2_000;
  const records = Array.from({ length: schemas }, (_, at) => ({
    key: JSON.stringify({ keytype: "SCHEMA", subject: `topic${at}-value`, version: 1, magic: 1 }),
    value: {
      subject: `topic${at}-value`,
      version: 1,
      id: at + 1,
      schema: `{"type":"fixed","name":"F${at}","size":1}`,
      deleted: false,
    },
  }));
  await broker.write(SCHEMAS_TOPIC, records);
  const { engine, callsOf } = counted(broker.engine);
  const registry = new SchemaRegistry(engine);
  expect(await subjects(registry)).toHaveLength(schemas);
  const fetches = callsOf(ApiKey.Fetch);
  expect(fetches).toBeLessThanOrEqual(2);
  const server = createRegistryServer({ registry, clusterId: "cluster", access: {} });
  for (let id = 1; id <= schemas; id++) expect((await server.inject(`/schemas/ids/${id}`)).statusCode).toBe(200);
  expect(callsOf(ApiKey.Fetch)).toBe(fetches);
  await server.inject("/subjects/topic7-value/versions/latest");
  expect(callsOf(ApiKey.Fetch)).toBe(fetches + 1);
});

test("SR20 a failed read does not affect later callers", async () => {
  let fails = true;
  const registry = new SchemaRegistry(
    like(broker.engine, {
      brokers() {
        if (fails) throw new Error("a mistake");
        return broker.engine.brokers();
      },
    }),
  );
  const request = [subjects(registry), subjects(registry)];
  await Promise.allSettled(request);
  const later = Promise.allSettled([subjects(registry), Promise.resolve().then(() => subjects(registry))]);
  expect((await later).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  fails = false;
  expect(await Promise.all([subjects(registry), Promise.resolve().then(() => subjects(registry))])).toEqual([[], []]);
});

test("SR25 a topic with time-based retention rejects schemas", async () => {
  await new Admin(broker.engine).ensureTopic({ name: SCHEMAS_TOPIC, partitions: 1, replicationFactor: 1, configs: {} });
  await expect(newSchema(new SchemaRegistry(broker.engine), "a", '"int"')).rejects.toThrow(
    /_schemas has cleanup\.policy=delete.*compact/,
  );
});

test("SR25 a schema above the topic's size limit is rejected as too large", async () => {
  const text = JSON.stringify({ type: "fixed", name: "F", size: 1, doc: "x".repeat(1_100_000) });
  const rejected = await newSchema(new SchemaRegistry(broker.engine), "a", text);
  expect(rejected).toBeInstanceOf(RegistryError);
  // Other changes in its batch are still written.
  const registry = new SchemaRegistry(broker.engine);
  const both = await Promise.all([newSchema(registry, "b", '"int"'), newSchema(registry, "a", text)]);
  expect(both).toMatchObject([{ id: 1 }, { code: 42209 }]);
  expect(rejected).toMatchObject({ code: 42209, message: expect.stringContaining("max.message.bytes") as string });
});

async function deleteSchemasTopic(): Promise<void> {
  const { engine } = broker;
  await new Admin(engine).deleteTopicsById([engine.topic(SCHEMAS_TOPIC)!.topicId], { force: true });
}

test("after the topic is deleted, a schema gets its former id, and no other schema does (SR4)", async () => {
  const registry = new SchemaRegistry(broker.engine);
  for (const ids of [{ int: 1, long: 2 }, { string: 3 }, { int: 1 }, { bytes: 4, long: 2, string: 3, float: 5 }]) {
    for (const [type, id] of Object.entries(ids))
      expect(await newSchema(registry, type, `"${type}"`)).toMatchObject({ id, version: 1 });
    expect(await subjects(registry)).toEqual(Object.keys(ids));
    await deleteSchemasTopic();
  }
});

test("after the topic is deleted, the same text gets a new id if it refers to another schema (SR4)", async () => {
  const registry = new SchemaRegistry(broker.engine);
  const references = [{ name: "Code", subject: "code", version: 1 }];
  const content = { type: "AVRO", text: '["null","Code"]', references, metadata: null, ruleSet: null } as const;
  const request = { subject: "optional", content, normalize: undefined, id: null, version: null };
  const replies = [];
  for (const size of [4, 8, 4]) {
    await newSchema(registry, "code", JSON.stringify({ type: "fixed", name: "Code", size }));
    replies.push(await registry.change((known) => register(known, request)));
    await deleteSchemasTopic();
  }
  expect(replies).toMatchObject([{ id: 2 }, { id: 4 }, { id: 2 }]);
});
