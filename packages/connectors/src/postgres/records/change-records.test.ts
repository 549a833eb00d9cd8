import type { Schema, SourceRecord } from "@vitrine/connect/plugin";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { EARLIER, type Settings, changeOf, contextOf, eventOf, naming, shapeOf } from "../../../test/cdc-samples.ts";
import { type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";
import { READ_START } from "./change-records.ts";
import { tableRecords } from "./replica-records.ts";

const OFFSET = { lsn: "1/A", change: 17 };
const HEADER = { key: "common", value: "x" };
const EXTENDED = { "extended.envelope.enabled": "true", "skipped.operations": "none" };
const NUMERIC = { "interval.handling.mode": "numeric" };
const REQUIRED = { "required.fields.enabled": "true" };
const [ID, NOTE] = [
  { field: "id", schema: { type: "int32" } },
  { field: "note", schema: { type: "string", optional: true } },
];

function formatOf(settings: Settings = {}, columns = ["id int4 NOT NULL", "note text"], key = ["id"]) {
  const { context, warnings } = contextOf(settings);
  const records = tableRecords(shapeOf(columns, settings, key), { ...context, headers: [HEADER] });
  const of = (op: RowChange["op"], before: Tuple | null, after: Tuple | null) =>
    records.of(changeOf({ op, before, after }), OFFSET);
  const read = (row: Tuple) => records.read(row, { lsn: 9n, timeUs: 0, transaction: null, snapshot: "last" }, OFFSET);
  return { records, of, read, warnings };
}

/** `name:type`, with `?` if it is optional. */
const fieldsOf = ({ fields }: Schema) =>
  fields!.map(({ field, schema }) => `${field}:${schema.type}${schema.optional ? "?" : ""}`).join(" ");
const partOf = ({ value }: SourceRecord, name: string) =>
  value.schema!.fields!.find(({ field }) => field === name)!.schema;
const brief = (record: SourceRecord) =>
  `${record.value.value === null ? "tombstone" : eventOf(record).op} ${JSON.stringify(record.key!.value)}`;

describe("envelopes", () => {
  const SOURCE = {
    version: "1.0",
    connector: "postgresql",
    name: "shop",
    ts_ms: 5_000,
    snapshot: "false",
    db: "postgres",
    schema: "public",
    table: "t",
    txId: 7,
    lsn: 24,
  };
  const HEAD = "version:string connector:string name:string ts_ms:int64 snapshot:string? db:string";
  const TAIL = "schema:string table:string txId:int64? lsn:int64?";
  beforeEach(() => void vi.useFakeTimers({ now: 6_000, toFake: ["Date"] }));
  afterEach(() => void vi.useRealTimers());

  test("a change has Debezium's key and envelope", () => {
    const { of, read } = formatOf();
    const record = of("u", ["1", null], ["1", "a"])[0]!;
    expect(record).toEqual({
      topic: "shop.public.t",
      key: { schema: { type: "struct", name: "shop.public.t.Key", fields: [ID] }, value: { id: 1 } },
      value: {
        schema: { type: "struct", name: "shop.public.t.Envelope", version: 2, fields: expect.any(Array) },
        value: { before: { id: 1, note: null }, after: { id: 1, note: "a" }, source: SOURCE, op: "u", ts_ms: 6_000 },
      },
      headers: [HEADER],
      timestampMs: 5_000,
      sourcePartition: { server: "shop" },
      sourceOffset: OFFSET,
    });
    expect(fieldsOf(record.value.schema!)).toBe("before:struct? after:struct? source:struct op:string ts_ms:int64?");
    expect(partOf(record, "after")).toEqual({
      type: "struct",
      name: "shop.public.t.Value",
      optional: true,
      fields: [ID, NOTE],
    });
    expect(fieldsOf(partOf(record, "source"))).toBe(`${HEAD} ${TAIL}`);
    expect(read(["1", "a"])).toMatchObject({
      key: record.key,
      value: { value: { op: "r", source: { snapshot: "true", txId: null } } },
    });
  });

  test("the extended envelope adds precise times, the sequence and the origin", () => {
    const { records, read } = formatOf(EXTENDED);
    const record = records.of(
      changeOf({ op: "t" }, { previousLsn: 8n, origin: { name: "east", lsn: 3n } }),
      OFFSET,
    )[0]!;
    const source = {
      ...SOURCE,
      sequence: '["8","24"]',
      ts_us: 5_000_999,
      ts_ns: 5_000_999_000n,
      xmin: null,
      origin: "east",
      origin_lsn: 3,
    };
    const times = { ts_ms: 6_000, ts_us: 6_000_000, ts_ns: 6_000_000_000n };
    expect(eventOf(record)).toEqual({ before: null, after: null, source, transaction: null, op: "t", ...times });
    expect(fieldsOf(record.value.schema!)).toContain(
      "source:struct transaction:struct? op:string ts_ms:int64? ts_us:int64? ts_ns:int64?",
    );
    const [from, block] = [partOf(record, "source"), partOf(record, "transaction")];
    expect([from.name, block.name]).toEqual(["io.debezium.connector.postgresql.Source", "event.block"]);
    expect(fieldsOf(from)).toBe(
      `${HEAD} sequence:string? ts_us:int64? ts_ns:int64? ${TAIL} xmin:int64? origin:string? origin_lsn:int64?`,
    );
    expect(fieldsOf(block)).toBe("id:string total_order:int64 data_collection_order:int64");
    const allowed = "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental";
    expect(from.fields![4]!.schema).toMatchObject({
      name: "io.debezium.data.Enum",
      default: "false",
      parameters: { allowed },
    });
    expect(eventOf(read(["1"])).source).toMatchObject({ snapshot: "last", txId: null, origin: null, origin_lsn: null });
    expect(eventOf(records.of(changeOf(), OFFSET)[0]!).source["sequence"]).toBe('[null,"24"]');
  });
});

describe("operations (IO53)", () => {
  const skipping = (ops: string) => ({ "skipped.operations": ops });
  const CHANGED = { "skip.messages.without.change": "true" };
  const [DELETE, TOMBSTONE, UPDATE, CREATE] = ['d {"id":1}', 'tombstone {"id":1}', 'u {"id":1}', 'c {"id":2}'];

  test.each<[RowChange["op"], Tuple | null, Tuple | null, Settings, string[]]>([
    ["c", null, ["2"], {}, [CREATE]],
    ["d", ["1"], null, {}, [DELETE, TOMBSTONE]],
    ["d", ["1"], null, { "tombstones.on.delete": "false" }, [DELETE]],
    ["t", null, null, {}, ["t null"]],
    ["t", null, null, EARLIER, []],
    ["t", null, null, skipping("t"), []],
    ["t", null, null, skipping("none"), ["t null"]],
    ["u", ["1"], ["2"], skipping("u"), [DELETE, TOMBSTONE, CREATE]],
    ["u", ["1"], ["2"], skipping("c"), [DELETE, TOMBSTONE]],
    ["u", ["1"], ["2"], skipping("d"), [CREATE]],
    ["u", ["1", "a"], ["1", "a"], {}, [UPDATE]],
    ["u", ["1", "a"], ["1", "b"], CHANGED, [UPDATE]],
    ["u", ["1", "a"], ["1", "b"], { ...CHANGED, "column.exclude.list": ".*note" }, []],
    ["u", ["1", undefined], ["1", null], CHANGED, [UPDATE]],
    ["u", null, ["1", "a"], CHANGED, [UPDATE]],
  ])("%s from %j to %j with %j sends %j", (op, before, after, settings, expected) => {
    const { of, warnings } = formatOf(settings);
    expect([of(op, before, after).map(brief), warnings]).toEqual([expected, []]);
  });

  test("a truncate goes to every partition with an id of its own, except for a stored connector", () => {
    const { of, read } = formatOf({ "skipped.operations": "none" });
    const truncates = [of("t", null, null)[0]!, of("t", null, null)[0]!, read(READ_START)];
    const header = {
      key: "__vitrine.truncate",
      value: expect.stringMatching(/^table=public\.t&id=[\w-]+$/) as unknown,
    };
    for (const record of truncates)
      expect(record).toMatchObject({
        toEveryPartition: true,
        headers: [HEADER, header],
        value: { value: { op: "t" } },
      });
    expect(new Set(truncates.map(({ headers }) => headers![1]!.value)).size).toBe(3);
    const [earlier] = formatOf({ ...EARLIER, "skipped.operations": "none" }).of("t", null, null);
    expect([earlier!.toEveryPartition, earlier!.headers]).toEqual([undefined, [HEADER]]);
  });

  test("a column that was not logged is null in `before`, and has no default to take its place (IO54)", () => {
    const columns = ["id int4 NOT NULL", "n int4 NOT NULL DEFAULT 7", "card text NOT NULL"];
    const { of } = formatOf({ "column.mask.with.2.chars": "public.t.card" }, columns);
    const [deleted, keyless] = [of("d", ["1"], null)[0]!, of("d", [undefined, "2"], null)[0]!];
    expect([deleted, keyless].map((record) => eventOf(record).before)).toEqual([
      { id: 1, n: null, card: null },
      { id: null, n: 2, card: null },
    ]);
    expect(fieldsOf(partOf(deleted, "before"))).toBe("id:int32 n:int32? card:string?");
    expect(partOf(deleted, "before").fields![1]!.schema).not.toHaveProperty("default");
    expect(fieldsOf(partOf(keyless, "before"))).toBe("id:int32? n:int32? card:string?");
  });

  test("each record of a key change names the other key", () => {
    const [deleted, , created] = formatOf().of("u", ["1"], ["2"]);
    expect(deleted!.headers).toEqual([{ key: "__debezium.newkey", ...created!.key }, HEADER]);
    expect(created!.headers).toEqual([{ key: "__debezium.oldkey", ...deleted!.key }, HEADER]);
  });

  test.each<[RowChange["op"], Tuple | null, Tuple | null]>([
    ["d", ["1", undefined], null],
    ["u", null, ["1", UNCHANGED]],
  ])("%s has no key if part of it was not logged, with one warning", (op, before, after) => {
    const { of, warnings } = formatOf({}, undefined, ["id", "note"]);
    expect([...of(op, before, after), ...of(op, before, after)].map(brief)).toEqual([`${op} null`, `${op} null`]);
    expect(warnings).toEqual([naming("public.t")]);
    expect(formatOf({}, undefined, []).of(op, before, after)[0]!.key).toEqual({ value: null });
  });

  test("an altered value is exact in a header and in the key, and counts as a change (IO144)", () => {
    const { of, read, warnings } = formatOf({ ...CHANGED, ...NUMERIC }, ["id interval", "span interval", "n int4"]);
    const exact = (...values: string[]) => [HEADER, { key: "__vitrine.value.exact", value: naming(...values) }];
    expect(of("u", ["PT1S", "PT24H"], ["PT1S", "P1D"])).toMatchObject([
      { key: { value: { id: 1e6 } }, headers: exact("span=", "P1D") },
    ]);
    expect(of("u", ["PT1S", "P1D"], ["PT1S", "P1D"])).toEqual([]);
    expect([read(["PT1S", "P2D", "1"]).headers, warnings]).toMatchObject([exact("P2D"), []]);
    expect(read(["P1D"])).toMatchObject({
      key: { value: { id: "P1D" } },
      value: { value: { after: { id: 86_400e6 } } },
    });
    const asText = (field: string) => [HEADER, { key: "__vitrine.value.columns", value: `${field}=MicroDuration` }];
    for (const span of ["PT1H", null]) expect(read(["PT1S", span]).headers).toEqual([HEADER]);
    for (const span of ["infinity", UNCHANGED] as const) expect(read(["PT1S", span]).headers).toEqual(asText("span"));
    const lenient = formatOf({ "event.converting.failure.handling.mode": "skip", ...NUMERIC }, ["id interval"]);
    expect([lenient.read(["infinity"]).headers, lenient.of("t", null, null)[0]!.headers!.slice(0, -1)]).toEqual([
      asText("id"),
      [HEADER],
    ]);
  });
});

describe("values that do not fit their schema (IO55)", () => {
  const COLUMNS = ["id int4 NOT NULL", "span interval NOT NULL", "note text"];
  const onFailure = (mode: string) => ({ "event.converting.failure.handling.mode": mode });

  test.each<[Settings, string, unknown[], unknown[]]>([
    [{}, "string?", ["PT1S", "infinity"], [naming("infinity", "public.t.span", "text")]],
    [onFailure("warn"), "int64?", [1e6, null], [naming("infinity", "public.t.span", "null")]],
    [onFailure("skip"), "int64?", [1e6, null], []],
  ])("with %j the field is %s in that record only", (settings, type, values, expected) => {
    const { of, read, warnings } = formatOf({ ...NUMERIC, ...REQUIRED, ...settings }, COLUMNS);
    const record = of("u", ["1", "PT1S", null], ["1", "infinity", UNCHANGED])[0]!;
    expect([eventOf(record).before!["span"], eventOf(record).after!["span"]]).toEqual(values);
    expect(fieldsOf(partOf(record, "after"))).toBe(`id:int32 span:${type} note:string?`);
    expect(fieldsOf(partOf(read(["1", "PT1S"]), "after"))).toBe("id:int32 span:int64 note:string?");
    read([null, "PT1S"]);
    expect(read(["1", "-infinity", "a"]).value.schema).toBe(record.value.schema);
    expect(warnings).toEqual(expected);
  });

  test("fail names the start of the value", () => {
    expect(() => formatOf({ ...NUMERIC, ...onFailure("fail") }, COLUMNS).read(["1", "x".repeat(200)])).toThrow(
      / x{100} .*public\.t\.span/,
    );
  });

  test.each<[Tuple[number], unknown, object]>([
    [undefined, 7, { type: "int32", default: 7 }],
    [null, null, { type: "int32", optional: true }],
    [UNCHANGED, "__debezium_unavailable_value", { type: "string", optional: true }],
  ])("a NOT NULL column that is logged as %s is %s (IO54 IO57)", (logged, n, schema) => {
    const record = formatOf(EARLIER, ["n int4 NOT NULL DEFAULT 7"], []).read([logged]);
    expect([eventOf(record).after, partOf(record, "after").fields]).toEqual([{ n }, [{ field: "n", schema }]]);
  });
});

describe("replicas (IO160)", () => {
  const REPLICA = { "snapshot.mode": "replica" };
  const source = {
    schema: "public",
    table: "t",
    slot: "debezium",
    position: "000000010000000a-0000000011",
    read: null,
  };

  test.each<[RowChange["op"], Tuple | null, Tuple | null, object]>([
    ["c", null, ["1", null], { after: { id: "1", note: null } }],
    ["u", null, ["1", "a"], { before: { id: "1" }, after: { id: "1", note: "a" }, key: ["id"] }],
    ["u", [undefined, "a"], [UNCHANGED, "b"], { before: { note: "a" }, after: { note: "b" }, key: ["note"] }],
    ["d", ["1", "a"], null, { before: { id: "1", note: "a" }, key: ["id"] }],
    ["t", null, null, {}],
  ])("%s from %j has the logged text and the indexed columns", (op, before, after, body) => {
    const value = { value: { op, before: null, after: null, key: [], ...body, source } };
    const records = formatOf(REPLICA).of(op, before, after);
    expect(records).toEqual([
      { topic: "shop", partition: 0, value, sourcePartition: { server: "shop" }, sourceOffset: OFFSET },
    ]);
    expect(Object.values(eventOf(records[0]!).before ?? {})).not.toContain(undefined);
  });

  test("a read starts with a truncate, and numbers its rows", () => {
    const id: unknown = expect.stringMatching(/^[\da-f]{16}$/);
    expect([READ_START, ["1"]].map(formatOf(REPLICA).read).map(eventOf)).toMatchObject([
      { op: "t", after: null, key: [], source: { read: { id, index: 0 } } },
      { op: "r", after: { id: "1" }, key: [], source: { read: { id, index: 1 } } },
    ]);
  });
});
