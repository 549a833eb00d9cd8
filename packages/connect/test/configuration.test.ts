/** How a worker validates and changes connector configurations. */
import { Admin } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { create, startWorker, type TestWorker, valuesOf } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;
let one: TestWorker;

beforeAll(async () => {
  cluster = await startBroker();
  one = await startWorker(cluster.engine);
});

afterAll(async () => {
  await one.worker.close();
  await cluster.stop();
});

test("CN22 concurrent patches are all applied", async () => {
  await create(one, "patched", { "connector.class": "Counting", topic: "patched", upTo: "1" });
  const patches = ["failAt", "tasks.max", "errors.retry.timeout"].map((name) => new Map([[name, "3"]]));
  await Promise.all(patches.map((patch) => one.connectors.patch("patched", patch)));
  const info = one.connectors.info("patched");
  expect(info.ok && Object.fromEntries(info.value.config)).toMatchObject({
    failAt: "3",
    "tasks.max": "3",
    "errors.retry.timeout": "3",
  });
  await one.connectors.remove("patched");
});

test("CN27 an invalid configuration is rejected with all its errors, and creates nothing", async () => {
  const wrong = new Map([
    ["connector.class", "Appending"],
    ["file", "relative"],
    ["topics", "orders"],
  ]);
  const options = { mustBeNew: true, initialState: null };
  expect(await one.connectors.configure("wrong", wrong, options)).toMatchObject({
    kind: "invalid",
    message: "the configuration of wrong is invalid: file must be a whole path",
  });
  expect(await one.connectors.configure("wrong", new Map(), options)).toMatchObject({
    message: 'connector class "" not found; available connectors: Counting, Appending, Holding',
  });
  const endless = new Map([
    ["connector.class", "Appending"],
    ["file", "/tmp/out"],
    ["topics.regex", "orders.*"],
    ["errors.deadletterqueue.topic.name", "orders-dead"],
  ]);
  expect(await one.connectors.configure("wrong", endless, options)).toMatchObject({
    kind: "invalid",
    message: expect.stringContaining("the sink consumes its own dead letter queue orders-dead"),
  });
  expect(await one.connectors.configure("wrong", new Map([...endless, ["topics.regex", "("]]), options)).toMatchObject({
    kind: "invalid",
    message: expect.stringContaining("topics.regex"),
  });
  const several = await one.connectors.validate(
    "Counting",
    new Map([
      ["tasks.max", "0"],
      ["transforms", "x"],
    ]),
  );
  expect(several.ok && several.value.settings.flatMap(({ errors }) => errors)).toEqual([
    "name is required: Name of the connector.",
    "connector.class is required: The name or alias of the connector class.",
    "Invalid value 0 for configuration tasks.max: must be at least 1",
    "topic is required: topic to write to",
    "transforms.x.type is required: it names the class to use",
  ]);
  const changing = (type: string) =>
    new Map([
      ["connector.class", "Counting"],
      ["topic", "numbers"],
      ["transforms", "x"],
      ["transforms.x.type", type],
      ["transforms.x.renames", "a=b"],
    ]);
  expect(await one.connectors.configure("wrong", changing("ReplaceField$Value"), options)).toMatchObject({
    message: expect.stringMatching(/is invalid: transforms\.x: Invalid value a=b .* renames: /),
  });
  expect(await one.connectors.configure("wrong", changing("ReplaceField"), options)).toMatchObject({
    message: expect.stringContaining(
      "ReplaceField not found; specify the part to transform: ReplaceField$Value or ReplaceField$Key",
    ),
  });
  expect(one.connectors.names).not.toContain("wrong");
});

const SINK = { "connector.class": "Appending", file: "/tmp/out", topics: "orders" };
const HIDE = { transforms: "hide", "transforms.hide.type": "MaskField$Value", "transforms.hide.fields": "phone" };
const STOPPED = { mustBeNew: true, initialState: "STOPPED" } as const;

test.each<[Record<string, string>, string]>([
  [{ "task.max": "2" }, "task.max is an unknown setting; did you mean tasks.max?"],
  [{ "max.queue.size": "2" }, "max.queue.size is an unknown setting; correct or remove it"],
  [{ "consumer.override.isolation.levle": "read_uncommitted" }, "did you mean consumer.override.isolation.level?"],
  [{ "value.converter": "Json", "value.converter.schema.enable": "false" }, "mean value.converter.schemas.enable?"],
  [
    { "connector.class": "Counting", "topic.creation.default.partition": "3" },
    "mean topic.creation.default.partitions?",
  ],
  [{ "value.converter.schemas.enable": "true" }, "value.converter.schemas.enable needs value.converter"],
  [{ "value.converter.schema.registry.url": "http://127.0.0.1:1" }, "needs value.converter"],
  [{ ...HIDE, "transforms.hide.feilds": "name" }, "transforms.hide.feilds is an unknown setting"],
  [{ ...HIDE, transforms: "" }, "transforms.hide.type is not used; add hide to transforms"],
  [{ ...HIDE, predicates: "old", "predicates.old.type": "RecordIsTombstone" }, "predicates.old.type is not used"],
])("CN28 a setting that nothing reads is rejected: %j", async (settings, message) => {
  const config = new Map(Object.entries({ ...SINK, ...settings }));
  expect(await one.connectors.configure("misspelt", config, STOPPED)).toMatchObject({
    kind: "invalid",
    message: expect.stringContaining(message),
  });
});

test("CN28 tuning settings, and converter settings that change nothing, are accepted", async () => {
  const settings = {
    "consumer.override.fetch.max.bytes": "1000",
    "consumer.override.exclude.internal.topics": "true",
    "errors.log.include.messages": "true",
    "confluent.license": "",
    "key.converter": "String",
    "key.converter.schemas.enable": "false",
    "value.converter.schemas.enable": "FALSE",
  };
  await create(one, "tuned", { ...SINK, ...settings }, "STOPPED");
  expect(one.connectors.names).toContain("tuned");
});

test("CN18 CN28 a stored connector keeps its defaults through changes, and runs with an unknown setting", async () => {
  const properties = { name: "stored", "connector.class": "Counting", topic: "stored", upTo: "1", note: "by hand" };
  await one.worker.state.writeConnectors([{ key: "connector-stored", value: { properties } }]);
  expect(await valuesOf(cluster.engine, "stored", 1)).toEqual([{ number: 1 }]);
  const defaultsAfter = async (setting: string, value: string | null) => {
    expect(await one.connectors.patch("stored", new Map([[setting, value]]))).toMatchObject({ ok: true });
    return one.worker.state.connectors.row("stored")?.defaults;
  };
  expect(await defaultsAfter("note", null)).toBe("0.6");
  expect(await defaultsAfter("vitrine.defaults", "0.7")).toBe("0.7");
  expect(await defaultsAfter("vitrine.defaults", null)).toBe("0.7");
});

test("CN18 CN37 only a source with the current defaults writes in transactions", async () => {
  for (const defaults of ["0.6", "0.7"]) {
    const name = `defaults-${defaults}`;
    await create(one, name, { "connector.class": "Counting", topic: name, upTo: "1", "vitrine.defaults": defaults });
    await valuesOf(cluster.engine, name, 1);
  }
  const listed = JSON.stringify(await new Admin(cluster.engine).listTransactions());
  expect(listed.match(/defaults-0\.\d/g)).toEqual(["defaults-0.7"]);
});
