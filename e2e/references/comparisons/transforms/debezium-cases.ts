/** Cases for Debezium's ExtractNewRecordState and outbox EventRouter. */
import type { Case } from "./run-case.ts";
import { envelope, type JsonSchema, makeCase, object, type Picker, struct } from "./samples.ts";

const BOOLEANS = ["true", "false"];
const STRING = { type: "string" };
const TEXT = { type: "string", optional: true };
const LONG = { type: "int64", optional: true };
const INT = { type: "int32", optional: true };
const KEY = envelope(
  struct({ id: { type: "int32" }, region: TEXT }, { name: "shop.public.t.Key" }),
  '{"id":1,"region":"eu"}',
);

export function debeziumCases(pick: Picker): Case[] {
  return [
    ...Array.from({ length: 700 }, () => unwrapCase(pick)),
    ...Array.from({ length: 700 }, () => outboxCase(pick)),
  ];
}

/** A change event of any operation, a tombstone, or a record that is not a change event. */
function changeEvent(pick: Picker, fields: Record<string, JsonSchema>, row: () => string, operations: string) {
  const op = pick.one([...operations.split(""), "tombstone", "heartbeat"]);
  if (op === "tombstone") return { type: op, value: null };
  if (op === "heartbeat")
    return {
      type: op,
      value: envelope(struct({ ts_ms: LONG }, { name: "io.debezium.connector.common.Heartbeat" }), '{"ts_ms":1}'),
    };
  const value = struct(fields, { optional: true, name: "shop.public.t.Value" });
  const source = struct({
    connector: STRING,
    table: STRING,
    ts_ms: { type: "int64" },
    lsn: LONG,
    snapshot: { ...TEXT, default: "false" },
  });
  const transaction = struct({ id: STRING, total_order: { type: "int64" } }, { optional: true });
  const schema = struct(
    { before: value, after: value, source, transaction, op: STRING, ts_ms: LONG, ts_ns: LONG },
    { name: "shop.public.t.Envelope", version: 2 },
  );
  const payload = object({
    before: op === "d" || (op === "u" && pick.below(2) === 0) ? row() : "null",
    after: "cru".includes(op) ? row() : "null",
    source: '{"connector":"postgresql","table":"t","ts_ms":1710498600000,"lsn":9007199254740993,"snapshot":null}',
    transaction: pick.one(["null", '{"id":"571:53195832","total_order":2}']),
    op: `"${op}"`,
    ts_ms: "1710498600999",
    ts_ns: "1710498600999123456",
  });
  return { type: op, value: envelope(schema, payload) };
}

function unwrapCase(pick: Picker): Case {
  const [a, b] = [pick.field(), pick.field()];
  const row = () =>
    object({ id: String(pick.below(9)), region: pick.one(['"eu"', '" "', "null"]), a: a.text, b: b.text });
  const references = [
    "op",
    "op,table,lsn,source.ts_ms",
    "ts_ms:at, ts_ns,snapshot",
    "id,transaction.total_order:n",
    "unknown,after.region",
  ];
  const settings = pick.settings({
    "delete.tombstone.handling.mode": ["drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"],
    "add.fields": references,
    "add.fields.prefix": ["", "cdc_"],
    "add.headers": references,
    "add.headers.prefix": ["", "cdc."],
    "route.by.field": ["region", "region", "region", "id", "missing"],
    "drop.fields.header.name": ["unchanged"],
    "drop.fields.from.key": BOOLEANS,
    "drop.fields.keep.schema.compatible": BOOLEANS,
    "replace.null.with.default": BOOLEANS,
  });
  const dropped = envelope({ type: "array", items: STRING }, pick.one(["[]", '["region"]', '["id","a","missing"]']));
  return makeCase("ExtractNewRecordState", {
    step: { name: "io.debezium.transforms.ExtractNewRecordState", settings: { ...settings, "drop.truncates": "true" } },
    key: KEY,
    headers: pick.one([[], [["unchanged", dropped]]]),
    ...changeEvent(pick, { id: { type: "int32" }, region: TEXT, a: a.schema, b: b.schema }, row, "ccruuddt"),
  });
}

const PAYLOADS = [
  '{"id":1,"big":9007199254740993,"price":12.5,"ok":true,"name":"é","none":null}',
  '{"a":{"b":{"c":[1,2]}},"m":[[1],[2]]}',
  '{"lines":[{"sku":"a","n":1},{"sku":"b","n":2}]}',
  '{"tags":["a",null]}',
  '{"mixed":[1,"a"]}',
  "{}",
  "{broken",
  "plain",
  "",
  " ",
  '{"tags":[]}',
  '{"prices":[1,2.5]}',
  '[{"a":1}]',
  '{"exact":0.1234567890123456789012}',
  null,
];

function outboxCase(pick: Picker): Case {
  const payload = pick.one(PAYLOADS);
  const time = (type: string, name: string) => ({ type, optional: true, name: `io.debezium.time.${name}`, version: 1 });
  const fields = {
    id: { type: "string", name: "io.debezium.data.Uuid", version: 1 },
    aggregatetype: STRING,
    aggregateid: TEXT,
    type: { ...TEXT, default: "Unknown" },
    payload: { ...TEXT, name: "io.debezium.data.Json", version: 1 },
    binary: { type: "bytes" },
    shard: INT,
    ms: time("int64", "Timestamp"),
    us: time("int64", "MicroTimestamp"),
    zoned: time("string", "ZonedTimestamp"),
    count: LONG,
  };
  const row = () =>
    object({
      id: '"4d47e190-0402-4048-bc2c-89dd54343cdc"',
      aggregatetype: pick.one(['"Order"', '"customer.v2"']),
      aggregateid: pick.one(['"17"', "null"]),
      type: pick.one(['"Created"', "null"]),
      payload: JSON.stringify(payload),
      binary: '"AAAAyA=="',
      shard: pick.one(["2", "2", "null"]),
      ms: pick.one(["1700000000123", "null"]),
      us: "1700000000123456",
      zoned: '"2023-11-14T22:13:20.123456Z"',
      count: "5",
    });
  const rarely = (choices: Record<string, string[]>) => (pick.below(3) === 0 ? pick.settings(choices) : {});
  const settings = {
    ...pick.settings({
      "table.expand.json.payload": ["true"],
      "table.json.payload.null.behavior": ["ignore", "optional_bytes"],
      "table.fields.additional.placement": [
        "type:header:eventType",
        "type:envelope,count:envelope:n",
        "shard:partition, id:header",
        "missing:header,type:envelope",
      ],
      "table.field.additional.missing": ["error", "ignore"],
      "table.op.invalid.behavior": ["warn", "error", "fatal"],
      "route.tombstone.on.empty.payload": BOOLEANS,
      "route.topic.replacement": ["${routedByValue}.events", "events"],
    }),
    ...rarely({
      "table.field.event.id": ["count", "missing"],
      "table.field.event.key": ["id", "shard"],
      "table.field.event.payload": ["binary"],
      "table.field.event.timestamp": ["ms", "us", "zoned", "count"],
      "table.field.event.schema.version": ["shard"],
      "route.by.field": ["type", "aggregateid"],
      "route.topic.regex": [String.raw`(?<routedByValue>\w+)\.v\d`],
    }),
  };
  return makeCase("EventRouter", {
    step: { name: "io.debezium.transforms.outbox.EventRouter", settings },
    key: KEY,
    text: String(payload),
    ...changeEvent(pick, fields, row, "ccccccccrrudt"),
  });
}
