/** How a worker validates and changes connector configurations. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { create, startWorker, type TestWorker } from "./harness.ts";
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

test("CN28 unused settings produce warnings, not errors", async () => {
  const config = new Map([
    ["connector.class", "Appending"],
    ["file", "/tmp/out"],
    ["topics", "orders"],
    ["task.max", "2"],
    ["value.converter", "Json"],
    ["value.converter.schema.enable", "false"],
    ["key.converter.schemas.enable", "false"],
    ["transforms", "hide"],
    ["transforms.hide.type", "MaskField$Value"],
    ["transforms.hide.fields", "phone"],
    ["transforms.hide.feilds", "name"],
    ["transforms.hide.predicate", "old"],
    ["transforms.keep.type", "Filter"],
    ["predicates", "old"],
    ["predicates.old.type", "RecordIsTombstone"],
  ]);
  const options = { mustBeNew: true, initialState: "STOPPED" } as const;
  expect(await one.connectors.configure("misspelt", config, options)).toMatchObject({
    ok: true,
    value: {
      warnings: [
        "task.max has no effect: unknown setting; did you mean tasks.max?",
        "value.converter.schema.enable has no effect: unknown setting; did you mean value.converter.schemas.enable?",
        "key.converter.schemas.enable has no effect without key.converter: the worker's default converter uses the worker's settings",
        "transforms.hide.feilds has no effect: unknown setting",
        "transforms.keep.type has no effect: unknown setting",
      ],
    },
  });
  await one.connectors.remove("misspelt");
  const validated = await one.connectors.validate("Appending", config);
  const row = validated.ok ? validated.value.settings.find(({ definition }) => definition.name === "task.max") : null;
  expect(row).toMatchObject({ value: "2", errors: [], definition: { doc: expect.stringContaining("tasks.max?") } });
  config.delete("file");
  config.set("flie", "/tmp/out");
  expect(await one.connectors.configure("misspelt", config, options)).toMatchObject({
    kind: "invalid",
    message: expect.stringMatching(/file is required.*flie has no effect.*did you mean file\?/),
  });
});
