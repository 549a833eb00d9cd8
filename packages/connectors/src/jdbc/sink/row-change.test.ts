import { type ConnectValue, DATE, type Schema, type SinkRecord, parseJson } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import { type RecordOptions, event, movedFrom, movedTo, record, struct, typed } from "../../../test/jdbc.ts";
import { exactHeader } from "../exact-values.ts";
import { type Cell, excerpt, kindOf } from "./cell.ts";
import { rowChange } from "./row-change.ts";
import { RecordError, type SinkOptions } from "./sink-options.ts";

type Options = Partial<SinkOptions>;

const OPTIONS: Options = {
  tableFormat: "${topic}",
  topicInName: (topic) => topic,
  insertMode: "upsert",
  keyMode: "record_key",
  keyFields: [],
  isWanted: (_, field) => field !== "unwanted",
  isUnavailable: (value) => value === "?",
  deletes: "apply",
  truncates: true,
  names: { keyMode: "pk.mode", keyFields: "pk.fields" } as SinkOptions["names"],
};
const DAY: Schema = { type: "int32", name: DATE };
const STRING: Schema = { type: "string" };
const ID = { id: 1 };
const CREATE = { op: "c", source: { schema: "s", table: "u", lsn: "0/1" }, after: ID };

const changeOf = (given: SinkRecord, options: Options = {}) =>
  rowChange(given, { ...OPTIONS, ...options } as SinkOptions)!;
/** `name:kind=value`, without the kind if the cell has no type. */
const textOf = (cells: readonly Cell[] | null) =>
  cells?.map(({ name, type, value }) => `${name}${type ? `:${type.kind}` : ""}=${excerpt(value)}`).join(" ");

function expectRejection(given: SinkRecord, options: Options, mention: string): void {
  expect(() => changeOf(given, options)).toThrow(RecordError);
  expect(() => changeOf(given, options)).toThrow(mention);
}

test.each(["c", "u", "r"])("the operation %s writes the wanted fields of its new row (IO42)", (op) => {
  expect(changeOf(event(op, 1, { n: 2, large: "?", unwanted: 3 }, { lsn: 7 }))).toEqual({
    type: "write",
    table: "t",
    givenTable: "t",
    insertMode: "upsert",
    keyMode: "record_key",
    isAmbiguous: false,
    isHistory: false,
    event: { isChange: true, op, table: null, sentMs: 0, truncateId: null },
    keys: [{ name: "id", type: null, value: 1 }],
    keyText: null,
    others: [{ name: "n", type: null, value: 2 }],
    unavailable: [{ name: "large", type: null, value: "?" }],
    otherKey: null,
    origin: "envelope",
    lsn: 7,
  });
});

test("deletes and truncates follow the settings, and messages change nothing", () => {
  const records = [event("c", 1), event("d", 1), record(ID, null), event("t", null), event("m", 1)];
  const typesWith = (options: Options) => records.map((one) => changeOf(one, options)?.type ?? null);
  expect(typesWith({})).toEqual(["write", "delete", "delete", "truncate", null]);
  expect(typesWith({ deletes: "skip" })).toEqual(["write", null, null, "truncate", null]);
  expect(typesWith({ truncates: false })).toEqual(["write", "delete", "delete", null, null]);
  expect(changeOf(event("t", null), { deletes: "reject" })).toMatchObject({ keys: [], others: [] });
  expectRejection(record(ID, null), { deletes: "reject" }, "delete.enabled");
});

test("a delete needs the record's key, and rows that have it", () => {
  const byValue: Options = { keyMode: "record_value", keyFields: ["id"] };
  expect(textOf(changeOf(event("d", 1), byValue).keys)).toBe("id=1");
  expectRejection(record("a", null), byValue, "pk.mode=record_key");
  expectRejection(event("d", 1), { keyMode: "kafka" }, "pk.mode=record_key");
  expectRejection(record(null, { ...CREATE, op: "d" }), { insertMode: null, keyMode: null }, "primary key");
});

describe("modes that are not set (IO42a)", () => {
  const UNSET: Options = { insertMode: null, keyMode: null };
  const unwrapped = (op: string): RecordOptions => ({ headers: { "__vitrine.change": `${op}:5:public.t` } });
  const window = { topic: "t", types: "", key: { K: "a" } };
  const derived = { headers: { ...unwrapped("u").headers, "__vitrine.times": "t?" } };

  test.each<[string, SinkRecord, Options, string]>([
    ["a change event", event("u", 1), {}, "upsert record_key"],
    ["an unwrapped one", record(ID, ID, unwrapped("u")), {}, "upsert record_key"],
    ["one that Debezium has unwrapped", record('{"id":1}', ID, typed("id=int32")), {}, "upsert record_key"],
    ["one with a schema", record(ID, ID, { schema: struct({}, { name: "t.Value" }) }), {}, "upsert record_key"],
    ["a window", record("a", {}, { headers: { "__vitrine.window": window } }), {}, "upsert record_key"],
    ["an insert into a table without a key", record(null, CREATE), {}, "insert none"],
    ["a keyed event", record(ID, ID), {}, "insert none"],
    ["an outbox event", record("a", ID, typed("id=int32")), {}, "insert none"],
    ["a SQL stream of change events", record(ID, ID, derived), {}, "insert none"],
    ["a keyed event", record("a", ID), { keyFields: ["k"] }, "upsert record_key"],
    ["a keyed event", record(ID, ID), { insertMode: "update" }, "update record_key"],
    ["a keyed event", record(ID, ID), { keyMode: "record_key" }, "insert record_key"],
    ["a change event", event("u", 1), { keyMode: "record_value" }, "upsert record_value"],
    ["a change event", event("u", 1), { keyMode: "kafka" }, "insert kafka"],
    ["a change event", event("u", 1), { insertMode: "insert" }, "insert none"],
  ])("%s, case %#", (_, given, options, modes) => {
    const { insertMode, keyMode } = changeOf(given, { ...UNSET, ...options });
    expect(`${insertMode} ${keyMode}`).toBe(modes);
  });

  test("an update without a key is rejected", () => {
    for (const given of [record(null, { ...CREATE, op: "u" }), record(null, ID, unwrapped("u"))])
      expectRejection(given, UNSET, "insert.mode=insert");
  });
});

test.each<[string, ConnectValue, RecordOptions]>([
  ["envelope", CREATE, {}],
  ["envelope", { op: "c", after: ID }, { schema: struct({ after: struct({}) }, { name: "t.Envelope" }) }],
  ["json", { ...CREATE, op: 1 }, {}],
  ["json", { ...CREATE, source: "web" }, {}],
  ["json", { op: "c", source: {} }, {}],
  ["json", ID, { schema: { type: "map" }, headers: { trace: "1" } }],
  ["typed", ID, { schema: struct({ id: DAY }) }],
  ["typed", ID, typed("id=int32")],
])("the origin is %s for %j with %j", (origin, value, options) => {
  expect(changeOf(record(ID, value, options))).toMatchObject({ origin, lsn: null });
});

test("the table is named by the topic or by the source", () => {
  const tableOf = (value: ConnectValue, options: Options) =>
    changeOf(record(ID, value, { topic: "a.b" }), options)?.table;
  const bySource = { tableFormat: "${source.schema}.copy_${source.table}" };
  expect(tableOf(ID, { tableFormat: "fixed" })).toBe("fixed");
  expect(tableOf(null, {})).toBe("a.b");
  expect(tableOf(ID, { tableFormat: "s.${topic}", topicInName: () => "a_b" })).toBe("s.a_b");
  expect(tableOf(CREATE, bySource)).toBe("s.copy_u");
  expect(changeOf(record(ID, null), bySource)).toBeNull();
  expectRejection(record(ID, ID), bySource, "${source.schema}");
});

describe("values", () => {
  const othersOf = (value: ConnectValue, options: RecordOptions) => changeOf(record(ID, value, options)).others;

  test("a schema takes precedence over the type header, which leaves the encoded form available (IO44)", () => {
    const schema = struct({ after: struct({ day: DAY }) }, { name: "t.Envelope" });
    expect(othersOf({ op: "c", after: { day: 1 } }, { schema, ...typed("day=Time") })).toMatchObject([
      { value: "1970-01-02", encoded: undefined },
    ]);
    expect(othersOf({ day: 1 }, typed("day=Date"))).toMatchObject([{ value: "1970-01-02", encoded: 1 }]);
    expectRejection(record(ID, { total: "12.50" }, typed("total=Decimal:2")), {}, '"12.50" in the field total');
  });

  test("a transform may add or drop fields, and rename those that are not encoded", () => {
    const header = typed("n=int32&day=Date");
    expect(textOf(othersOf({ n: 1 }, header))).toBe("n:integer=1");
    expect(textOf(othersOf({ m: 1, day: 1 }, header))).toBe('m=1 day:date="1970-01-02"');
    expect(textOf(othersOf({ hoisted: 1 }, typed("=Date")))).toBe("hoisted=1");
    expectRejection(record(ID, { n: 1, born: 1 }, header), {}, "born");
  });

  test("a number that a double would round is a decimal", () => {
    expect(othersOf(parseJson('{"n":0.12345678901234567891}'), {})).toMatchObject([
      { type: { kind: "decimal", isArray: false }, value: "0.12345678901234567891" },
    ]);
  });

  test.each<[string, ConnectValue, Partial<Cell>]>([
    ["v=MicroDuration", 5, { value: "exact", encoded: 5 }],
    ["v=bytes[]", ["AA=="], { value: "exact" }],
    ["v=ZonedTime", "08:00:00Z", { value: "exact" }],
    ["", "08:00:00Z", { value: "exact", type: null }],
    ["v=int64", 5, { value: 5 }],
    ["", 2n ** 60n, { value: 2n ** 60n }],
  ])("the exact text replaces any value but a plain number: %s %o (IO144)", (types, v, cell) => {
    const given = record(ID, { v, other: "a" }, typed(types));
    const { others } = changeOf({ ...given, headers: [...given.headers, exactHeader({ v }, [["v", "exact"]])] });
    expect(others).toMatchObject([cell, { value: "a" }]);
    expect(others[0]!.type?.kind === undefined).toBe(types === "");
  });

  test.each<[ConnectValue, string | null, string | null]>([
    [null, null, null],
    [Buffer.of(1), "bytes", "bytes"],
    [[1], "json", "json"],
    [true, "boolean", "boolean"],
    ["1", "text", "text"],
    [1, "number", "integer"],
    [1n, "number", "integer"],
    [1.5, "number", "number"],
  ])("without a type, %o needs a %s column, or a %s key column (IO43)", (value, ...kinds) => {
    expect([false, true].map((isKey) => kindOf({ name: "v", type: null, value }, isKey))).toEqual(kinds);
  });

  test("a message shows at most 60 characters of a value", () => {
    const text = "x".repeat(58);
    expect([excerpt(text), excerpt(`${text}yz`)]).toEqual([`"${text}"`, `"${text}y...`]);
  });
});

describe("keys", () => {
  const keyTypes = (types: string, keySchema?: Schema): RecordOptions => ({
    headers: { "__vitrine.key.types": types },
    ...(keySchema && { keySchema }),
  });

  test.each<[SinkOptions["keyMode"], string[], string, string]>([
    ["none", [], "", "a=3 b=4"],
    ["kafka", [], '__connect_topic:text="t" __connect_partition:integer=5 __connect_offset:integer=6', "a=3 b=4"],
    ["kafka", ["x", "y", "z"], 'x:text="t" y:integer=5 z:integer=6', "a=3 b=4"],
    ["record_key", [], "a=1 k=2", "b=4"],
    ["record_key", ["k"], "k=2", "a=3 b=4"],
    ["record_value", ["b", "a"], "b=4 a=3", ""],
    ["record_header", [], 'x__vitrine.y=7 day:date="1970-01-02"', "a=3 b=4"],
  ])("the mode %s with the fields %j chooses %s", (keyMode, keyFields, keys, others) => {
    const headers = { "__vitrine.x": 0, "__debezium.x": 0, "x__vitrine.y": 7 };
    const given = record({ a: 1, k: 2 }, { a: 3, b: 4 }, { partition: 5, offset: 6, headers });
    const day = { key: "day", schema: DAY, value: 1 };
    const change = changeOf({ ...given, topic: "routed", headers: [...given.headers, day] }, { keyMode, keyFields });
    expect([textOf(change.keys), textOf(change.others)]).toEqual([keys, others]);
  });

  test.each<[ConnectValue, string, RecordOptions]>([
    [5, "id=5", {}],
    ['{"id":5,"b":6}', "id=5", {}],
    ['{"b":6}', String.raw`id="{\"b\":6}"`, {}],
    ["{id", 'id="{id"', {}],
    ['"EU"', 'id="EU"', { keySchema: STRING }],
    ['"EU"', String.raw`id="\"EU\""`, {}],
    ['"a" or "b"', String.raw`id:text="\"a\" or \"b\""`, { keySchema: STRING }],
    ['"AP8="', 'id:bytes="AP8="', keyTypes("=bytes", STRING)],
    ["Struct{id=1}", 'id="Struct{id=1}"', {}],
    [1, 'id:date="1970-01-02"', { keySchema: DAY }],
    [ID, 'id:date="1970-01-02"', { keySchema: struct({ id: DAY }) }],
    ['{"id":1}', 'id:date="1970-01-02"', keyTypes("id=Date", STRING)],
    ["-10", 'id:date="1969-12-22"', keyTypes("=Date", STRING)],
    ["1970-01-02", 'id:date="1970-01-02"', keyTypes("=Date", STRING)],
    ["1", 'id:timestamp="1970-01-01 00:00:00.001000"', keyTypes("=Timestamp", STRING)],
    ["1", 'id:timetz="1"', keyTypes("=ZonedTime", STRING)],
    ["12.50", 'id:decimal="12.50"', keyTypes("=Decimal:2", STRING)],
    ["BOI=", 'id:decimal="12.50"', keyTypes("=Decimal:2")],
    ["AP8=", 'id:bytes="AP8="', keyTypes("=bytes")],
    ["raw", 'id:text="raw"', keyTypes("=bytes", STRING)],
  ])("the key %j is read as %s", (key, cells, options) => {
    const { keys, keyText } = changeOf(record(key, {}, options), { keyFields: ["id"] });
    expect([textOf(keys), keyText]).toEqual([cells, typeof key === "string" ? key : null]);
  });

  test.each<[string, ConnectValue, string]>([
    ["=Date", { n: 7 }, 'id:date="1970-01-03"'],
    ["=Date", { id: 2 }, 'id="2"'],
    ["=Timestamp&id=Date", { id: 2 }, 'id:date="1970-01-03"'],
  ])("with SQL's times %s and the row %j, a single key is read as %s (IO145a)", (times, row, key) => {
    const given = record("2", row, { headers: { "__vitrine.times": `t?${times}` } });
    expect(textOf(changeOf(given, { keyFields: ["id"] }).keys)).toBe(key);
  });

  test.each([5, "a"])("a change event may have the single key %j", (key) => {
    expect(changeOf(record(key, CREATE), { keyFields: ["id"] }).keys).toMatchObject([{ value: key }]);
  });

  test.each<[ConnectValue, string[], ConnectValue, string]>([
    [null, ["id"], ID, "no key"],
    [{}, [], ID, "no fields"],
    [{}, ["id"], ID, "key field id"],
    [{ id: null }, [], ID, "key field id"],
    [ID, ["other"], ID, "key field other"],
    ["[1]", [], ID, "single value"],
    ['{"a":1}', ["a", "b"], ID, "single value"],
    ['{"schema":1,"payload":1}', [], ID, "single value"],
    ['{"schema":1,"payload":1}', ["id"], CREATE, "key.converter"],
    ["Struct{id=1}", ["id"], CREATE, "key.converter"],
  ])("the key %j is rejected for the fields %j", (key, keyFields, value, mention) => {
    expectRejection(record(key, value), { keyFields }, mention);
  });

  test("each half of a key change has the other key, if its header has every key field (IO46)", () => {
    const otherKeyOf = (given: SinkRecord, options?: Options) => textOf(changeOf(given, options).otherKey);
    const headers = { trace: "1", "__debezium.oldkey": '{"id":2}' };
    expect(otherKeyOf(movedTo(1, 2, { keySchema: struct({ id: DAY }) }))).toBe('id:date="1970-01-03"');
    expect(otherKeyOf(record(ID, CREATE, { headers }))).toBe("id=2");
    expect(otherKeyOf(record({ id: 1, b: 1 }, CREATE, { headers }))).toBeUndefined();
    expect(otherKeyOf(movedFrom(1, 2, {}), { keyMode: "record_value" })).toBeUndefined();
  });
});

describe("windows (IO145)", () => {
  const WINDOW = { topic: "t", types: "K=string&N=int64", key: { K: "a", WINDOWSTART: 1, WINDOWEND: 2 } };
  const WHOLE_KEY = 'K:text="a" WINDOWSTART=1 WINDOWEND=2';
  const windowed = (key: ConnectValue, value: ConnectValue, window: ConnectValue = WINDOW, more: RecordOptions = {}) =>
    record(key, value, { ...more, headers: { "__vitrine.window": window, "__vitrine.value.types": "N=Date" } });

  test.each<[ConnectValue, Options, string]>([
    ["raw", {}, WHOLE_KEY],
    ["raw", { keyFields: ["K", "WINDOWSTART"] }, 'K:text="a" WINDOWSTART=1'],
    ["raw", { keyFields: ["WINDOWEND"] }, "WINDOWEND=2"],
    ["raw", { keyFields: ["bytes"] }, 'bytes="raw"'],
    [ID, {}, "id=1"],
  ])("the key %j with %j is %s", (key, options, keys) => {
    const change = changeOf(windowed(key, null), options);
    expect([textOf(change.keys), change.others]).toEqual([keys, []]);
  });

  test.each(["k", "x,y"])("the key fields %s are rejected, because windows would overwrite each other", (fields) => {
    expectRejection(windowed("raw", {}), { keyFields: fields.split(",") }, "K,WINDOWSTART,WINDOWEND");
  });

  test("key columns that the row lacks are optional, and only a schema overrides the window's types", () => {
    const asBytes = Buffer.from(JSON.stringify(WINDOW));
    const { others } = changeOf(windowed("raw", { k: "b", N: 3 }, asBytes), { keyMode: "none" });
    expect(textOf(others)).toBe('WINDOWSTART=1 WINDOWEND=2 k="b" N:integer=3');
    expect(textOf(others.filter(({ isOptional }) => isOptional))).toBe("WINDOWSTART=1 WINDOWEND=2");
    const withSchema = windowed("raw", { N: "3" }, WINDOW, { schema: struct({ N: STRING }) });
    expect(textOf(changeOf(withSchema).others)).toBe('N:text="3"');
  });

  test.each<ConnectValue>(["{", { ...WINDOW, topic: "input" }, { ...WINDOW, types: 1 }, { ...WINDOW, key: "a" }])(
    "the header %j is ignored",
    (window) => expect(textOf(changeOf(windowed(ID, { N: 1 }, window)).others)).toBe('N:date="1970-01-02"'),
  );
});
