/** Records through the default converters and a chain of transforms. Kafka's own results are compared in e2e/tests. */
import { expect, test } from "vitest";
import { jsonConverter } from "../converters/json.ts";
import { type ConnectRecord, DATE, DECIMAL, type SchemaAndValue } from "../plugin/index.ts";
import { openTransforms } from "./open-transforms.ts";

type Step = readonly [name: string, settings?: Record<string, string>];

const json = jsonConverter.create(new Map([["schemas.enable", "false"]]), "value");

async function apply(value: string | SchemaAndValue | null, ...steps: readonly Step[]) {
  const transforms = await openTransforms(
    steps.map(([name, settings = {}]) => ({
      plugin: { name, module: null },
      settings: new Map(Object.entries(settings)),
      within: "transforms.a",
      predicate: null,
    })),
  );
  let record: ConnectRecord | null = {
    topic: "shop",
    partition: 0,
    key: { value: "k" },
    value: typeof value === "string" ? await json.toConnect("shop", Buffer.from(value)) : (value ?? { value: null }),
    headers: [],
    timestampMs: 0,
  };
  for (const transform of transforms) record &&= transform.apply(record);
  if (record === null) return null;
  const bytes = await json.fromConnect("shop", record.value);
  return { ...record, text: bytes && Buffer.from(bytes).toString() };
}

const LONG = "1234567890.123456789012";

test("CN51 a long fraction keeps its digits through every transform that moves it", async () => {
  const moved = await apply(
    `{"a":{"b":${LONG},"c":[${LONG}]},"secret":${LONG}}`,
    ["Flatten$Value"],
    ["MaskField$Value", { fields: "secret" }],
    ["ReplaceField$Value", { renames: "a.b:x" }],
    ["InsertField$Value", { "topic.field": "t" }],
  );
  expect(moved?.text).toBe(`{"x":${LONG},"a.c":[${LONG}],"secret":0,"t":"shop"}`);
  expect((await apply(LONG, ["HoistField$Value", { field: "a" }], ["ExtractField$Value", { field: "a" }]))?.text).toBe(
    LONG,
  );
  expect((await apply(`{"a":${LONG}}`, ["Cast$Value", { spec: "a:string" }]))?.text).toBe(`{"a":"${LONG}"}`);
});

test("CN51 a number that a plugin has overwritten does not get its old digits back", async () => {
  const data = await json.toConnect("shop", Buffer.from(`{"a":${LONG}}`));
  Object.assign(data.value as object, { a: 0 });
  expect((await apply(data))?.text).toBe('{"a":0}');
});

test("CN54 Cast converts decimals and dates, and rejects what does not fit", async () => {
  const price = {
    schema: { type: "bytes", name: DECIMAL, parameters: { scale: "2" } },
    value: Buffer.from([4, 226]),
  } as const;
  const cast = async (value: string | SchemaAndValue, spec: string) =>
    (await apply(value, ["Cast$Value", { spec }]))?.text;
  expect([await cast(price, "string"), await cast(price, "float64")]).toEqual(['"12.50"', "12.5"]);
  expect(await cast({ schema: { type: "int32", name: DATE }, value: 19_000 }, "string")).toBe('"2022-01-08"');
  await expect(cast('{"n":3000000000}', "n:int32")).rejects.toThrow("Cast of n: 3000000000 is not a valid int32");
});

test("a timestamp without a format or an offset is in UTC", async () => {
  const step: Step = ["TimestampConverter$Value", { "target.type": "unix", "unix.precision": "nanoseconds" }];
  expect((await apply('"2024-03-15 10:30:00.123"', step))?.text).toBe("1710498600123000000");
  await expect(apply('"2024-02-30"', step)).rejects.toThrow("is not a valid date");
});

test("ReplaceField honours the old names of exclude and include", async () => {
  expect((await apply('{"a":1,"b":2,"c":3}', ["ReplaceField$Value", { blacklist: "a", whitelist: "a,b" }]))?.text).toBe(
    '{"b":2}',
  );
});

const event = (op: string, row: string) =>
  `{"before":${op === "d" ? row : null},"after":${op === "d" ? null : row},"source":{"table":"t"},"transaction":null,"op":"${op}","ts_ms":5}`;

test("CN56 ExtractNewRecordState unwraps a schemaless change event, and passes other records", async () => {
  const step: Step = ["ExtractNewRecordState", { "add.fields": "op,table,id,unknown", "add.headers": "ts_ms" }];
  expect(await apply(event("c", `{"id":${LONG}}`), step)).toMatchObject({
    text: `{"id":${LONG},"__op":"c","__table":"t","__id":null}`,
    headers: [{ key: "__vitrine.change" }, { key: "__ts_ms", value: 5 }],
  });
  expect((await apply('{"op":"c","after":1}', step))?.text).toBe('{"op":"c","after":1}');
});

test.each([
  [{}, null, undefined],
  [{ "drop.tombstones": "false" }, undefined, null],
  [{ "delete.handling.mode": "none" }, null, undefined],
  [{ "delete.handling.mode": "rewrite", "drop.tombstones": "false" }, '{"id":1,"__deleted":"true"}', null],
  [{ "delete.handling.mode": "rewrite", "delete.tombstone.handling.mode": "drop" }, undefined, undefined],
])(
  "ExtractNewRecordState with %j turns a delete into %s and a tombstone into %s",
  async (settings, deleted, tombstone) => {
    const step: Step = ["ExtractNewRecordState", settings];
    const results = [await apply(event("d", '{"id":1}'), step), await apply(null, step)];
    expect(results.map((record) => record?.text)).toEqual([deleted, tombstone]);
  },
);

test("CN56 EventRouter routes a schemaless change event", async () => {
  const row = JSON.stringify({
    id: "e1",
    aggregatetype: "order",
    aggregateid: "7",
    type: "Paid",
    payload: '{"n":[1,"a"]}',
  });
  const settings = {
    "table.expand.json.payload": "true",
    "table.fields.additional.placement": "type:header:eventType",
  };
  expect(await apply(event("c", row), ["EventRouter", settings])).toMatchObject({
    topic: "outbox.event.order",
    key: { value: "7" },
    text: '{"n":[1,"a"]}',
    headers: [
      { key: "id", value: "e1" },
      { key: "eventType", value: "Paid" },
    ],
    timestampMs: 5,
  });
});

const change = (op: string, after: string) =>
  `{"before":null,"after":${after},"source":{"schema":"public","table":"t"},"op":"${op}","ts_ms":5}`;

test("CN56a an unwrapped event names its change, and a truncate has only headers", async () => {
  const unwrap: Step = ["ExtractNewRecordState"];
  expect((await apply(change("u", "{}"), unwrap))?.headers).toMatchObject([
    { key: "__vitrine.change", value: "u:5:public.t" },
  ]);
  expect(await apply(change("t", "null"), unwrap)).toMatchObject({
    key: { value: null },
    text: null,
    headers: [{ value: "t:5:public.t" }, { key: "__vitrine.truncate", value: "table=public.t" }],
  });
  const routed = apply(change("t", "null"), ["ExtractNewRecordState", { "route.by.field": "region" }]);
  await expect(routed).rejects.toMatchObject({ fatal: true, message: expect.stringContaining("drop.truncates") });
});

test.each([{ "drop.truncates": "true" }, { "vitrine.defaults": "0.6" }])(
  "CN56a with %j, the output is Debezium's",
  async (settings) => {
    const unwrap: Step = ["ExtractNewRecordState", settings];
    expect(await apply(change("t", "null"), unwrap)).toBeNull();
    expect((await apply(change("u", "{}"), unwrap))?.headers).toEqual([]);
  },
);
