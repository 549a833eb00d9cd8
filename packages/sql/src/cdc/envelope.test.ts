/**
 * Change events as Debezium documents them, through the topology of a table with an ENVELOPE. The expected rows are the
 * values that the source table would have.
 */
import { TYPE_HEADERS } from "@vitrine/core";
import { serdes, TopologyTestDriver } from "@vitrine/streams";
import { expect, test } from "vitest";
import { formatType } from "../language/types.ts";
import type { StepOf } from "../planner/plan.ts";
import { SqlTestDriver } from "../testing/index.ts";
import { buildPersistent } from "../topology/build.ts";
import { inferColumns } from "./columns.ts";
import { differenceInConnectors, differenceOf } from "./differences.ts";
import { envelopeDecoder } from "./envelope.ts";
import { isPlaceholder, PLACEHOLDER, plainValue } from "./field-values.ts";
import type { Flaw } from "./table-state.ts";
import { KEYLESS_TOTAL, OTHER_KEY_TOTAL } from "./totals.ts";

const TOPIC = "shop.public.orders";

function planOf(columns: string, more: Partial<StepOf<"changes">> = {}, isStrict = true) {
  const { catalog } = new SqlTestDriver(`CREATE TABLE t (${columns}) WITH (KAFKA_TOPIC='t', FORMAT='JSON');
    CREATE STREAM events (v INT) WITH (KAFKA_TOPIC='${TOPIC}', FORMAT='JSON');`);
  const [sink, source] = [catalog.source("T")!, catalog.source("EVENTS")!];
  const [keys, values] = ["key", "value"].map((role) => sink.columns.filter((column) => column.role === role));
  const noKey = { columns: [], format: { name: "NONE", isWrapped: false }, window: null } as const;
  const root: StepOf<"changes"> = {
    id: "changes",
    kind: "changes",
    produces: "TABLE",
    key: { columns: keys!, format: sink.keyFormat, window: null },
    rowTypes: values!.map(({ type }) => type),
    table: "T",
    values: values!,
    columnOrigin: "schema",
    ...(isStrict && { revision: 0 }),
    input: { id: "source", kind: "source", produces: "STREAM", key: noKey, rowTypes: [], source, columns: [] },
    ...more,
  };
  return isStrict
    ? ({ version: 5, isStandard: true, isStrict, root, sink } as const)
    : ({ version: 1, root, sink } as const);
}

function start(columns: string, more: Partial<StepOf<"changes">> = {}, isStrict = true) {
  const flaws: [Flaw, string][] = [];
  const problems: string[] = [];
  const topology = buildPersistent(planOf(columns, more, isStrict), {
    registry: null,
    onProblem: ({ message }) => problems.push(message),
    onFlaw: (...flaw) => flaws.push(flaw),
  });
  const driver = new TopologyTestDriver(topology);
  const json = { key: serdes.json(), value: serdes.json() };
  const [input, output] = [driver.createInputTopic(TOPIC, json), driver.createOutputTopic("t", json)];
  let lsn = 0;
  /** Event number N is sent at N + 0.5 s, and was committed at N s. */
  const send = (op: string, key: object | null, row: object | null, types: string | null = null) => {
    const after = row && { ...key, ...row };
    const value = { op, after, source: { lsn: ++lsn, ts_ms: lsn * 1_000 }, ts_ms: lsn * 1_000 + 500 };
    const headers =
      types === null ? [] : Object.values(TYPE_HEADERS).map((name) => ({ key: name, value: Buffer.from(types) }));
    input.pipeRecord({ key, value, headers, timestampMs: 1 });
    return output.readRecords().map((record) => [record.key, record.value, record.timestampMs]);
  };
  return { send, flaws, problems };
}

test("XD1 XD6 XD9 each event changes its own row, at the time of its commit", () => {
  const { send, flaws, problems } = start(
    "shop INT PRIMARY KEY, id STRING PRIMARY KEY, note STRING, total DECIMAL(6, 2)",
  );
  const types = "id=string&shop=int32&total=Decimal:2&note=string";
  const [a, b] = [
    { id: "a", shop: 1 },
    { id: "a", shop: 2 },
  ];
  const [A, B] = [
    { SHOP: 1, ID: "a" },
    { SHOP: 2, ID: "a" },
  ];
  expect(send("c", a, { total: "BOI=", note: "first" }, types)).toEqual([[A, { NOTE: "first", TOTAL: 12.5 }, 1_000]]);
  expect(send("c", b, { total: "/w==", note: "other" }, types)).toEqual([[B, { NOTE: "other", TOTAL: -0.01 }, 2_000]]);
  expect(send("u", a, { total: null, note: PLACEHOLDER }, types)).toEqual([[A, { NOTE: "first", TOTAL: null }, 3_000]]);
  expect(send("d", b, null, types)).toEqual([[B, null, 4_000]]);
  expect([send("c", null, { note: "no key" }), send("c", { id: "c" }, {}), send("x", a, {})]).toEqual([[], [], []]);
  expect(send("t", null, null)).toEqual([[A, null, 8_000]]);
  expect([flaws, problems]).toEqual([[], [expect.stringContaining("not a change event")]]);
});

test.each([true, false])("XD10 XD12 a flaw names its column, and withholds its row if isStrict is %s", (isStrict) => {
  const newestEvent = { sentMs: 1_500, fields: ["id", "b"] };
  const { send, flaws } = start("id INT PRIMARY KEY, a INT, b STRING", { newestEvent }, isStrict);
  const rows = [{ a: 1, old: 0 }, { b: "x" }, { a: "one", b: "y", c: 3 }, { a: 4, b: PLACEHOLDER }];
  const withNulls = [
    { A: 1, B: null },
    { A: null, B: "x" },
    { A: null, B: "y" },
    { A: 4, B: null },
  ];
  const written = rows.flatMap((row, id) => send("u", { id }, row, "id=int32").map(([, value]) => value));
  expect(written).toEqual(isStrict ? [] : withNulls);
  expect(flaws).toEqual([
    ["absent", "B"],
    ["dropped", "A"],
    ["unfit", expect.stringMatching(/^A: /)],
    ["extra", "c"],
    ["unknown", "B"],
  ]);
});

test.each([
  ["DECIMAL(6, 1)", "BOI=", 125],
  ["DECIMAL(6, 3)", { scale: 2, value: "BOI=" }, 12.5],
  ["TIME", 61_000_000, 61_000],
  ["ARRAY<TIMESTAMP>", [1_700_000_000_123, 1_700_000_000_456_000], [1_700_000_000_123, 1_700_000_000_456]],
])("XD12 without a schema, a %s column of release 0.6.0 still reads %j", (type, v, V) => {
  expect(start(`id INT PRIMARY KEY, v ${type}`, {}, false).send("c", { id: 1 }, { v })[0]![1]).toEqual({ V });
});

test.each([
  ["DECIMAL(6, 2)", "1500", "text", 1500],
  ["DECIMAL(7, 2)", "1500", "base64(2)", -26467.32],
  ["DECIMAL(6, 3)", "BOI=", "base64(2)", 12.5],
  ["DOUBLE", "BOI=", "base64(1)", 125],
  ["TIME", 34_200_000, "millis", 34_200_000],
  ["TIME", 34_200_000, "micros", 34_200],
  ["ARRAY<TIMESTAMP>", [43_286_400_000_000], "micros", [43_286_400_000]],
  ["TIMESTAMP", 1_000_000, "nanos", 1],
])("XD3 without a schema, a %s column reads %j only if it is stated to be %s", (type, v, encoding, V) => {
  const columns = `id INT PRIMARY KEY, v ${type}`;
  expect(start(columns, { encodings: [["V", encoding]] }).send("c", { id: 1 }, { v })[0]![1]).toEqual({ V });
  const { send, flaws } = start(columns);
  expect([send("c", { id: 1 }, { v }), flaws]).toEqual([[], [["unfit", expect.stringContaining("ENCODING = 'V=")]]]);
});

test("XD3 values that show their encoding need none, and a key that does not stops the query", () => {
  const { send } = start("id INT PRIMARY KEY, a DECIMAL(6, 2), b DECIMAL(6, 2), c TIMESTAMP, d DATE");
  const row = { a: "12.50", b: { scale: 2, value: "BOI=" }, c: "1970-01-01T00:00:01", d: 3 };
  expect(send("c", { id: 1 }, row)[0]![1]).toEqual({ A: 12.5, B: 12.5, C: 1_000, D: 3 });
  expect(() => start("id TIMESTAMP PRIMARY KEY, v INT").send("c", { id: 1 }, { v: 1 })).toThrow("ENCODING = 'ID=");
});

test.each([
  ["Date", -1, "1969-12-31"],
  ["Time", 61_001, "00:01:01.001"],
  ["MicroTime", 86_400_000_000, "24:00:00"],
  ["NanoTime", 1_000_000_010, "00:00:01.00000001"],
  ["MicroTimestamp", -1, "1969-12-31T23:59:59.999999"],
  ["Timestamp", 9e15, "infinity"],
  ["Timestamp", -9e15, "-infinity"],
  ["ZonedTime", "10:00:00Z", "10:00:00"],
  ["Decimal", ["BOI=", null], ["1.25", null]],
  ["VariableScaleDecimal", { scale: 1, value: "BOI=" }, "125"],
  ["Decimal", [1.25, 1e-7], ["1.25", "0.0000001"]],
  ["VariableScaleDecimal", 125, "125"],
  ["Date", "-infinity", "-infinity"],
  ["Time", "00:01:01", "00:01:01.000"],
  ["MicroTimestamp", "1969-12-31T23:59:59.5", "1969-12-31T23:59:59.500"],
  ["float32", Math.fround(0.1), 0.1],
  ["int64", 2n ** 60n, "1152921504606846976"],
])("XD1 the %s %s is stored as %j", (name, json, expected) => {
  expect(plainValue(json, { name, scale: 3 })).toEqual(expected);
});

test("XD9 a placeholder is recognized in every encoding, and only as a whole value", () => {
  const bytes = Buffer.from(PLACEHOLDER);
  const encoded = [[PLACEHOLDER], [...bytes], bytes.toString("hex"), { scale: 0, value: bytes.toString("base64") }];
  expect(encoded.filter(isPlaceholder)).toEqual(encoded);
  expect([[PLACEHOLDER, "a"], [...bytes].with(9, 0), { value: PLACEHOLDER }, null].filter(isPlaceholder)).toEqual([]);
});

test("XD2 the newest event has the columns, and the embedded schemas of all events decide their types", () => {
  const decimal = { type: "bytes", name: "org.apache.kafka.connect.data.Decimal", parameters: { scale: "3" } };
  const time = { type: "int64", name: "io.debezium.time.MicroTimestamp" };
  const variable = { type: "struct", name: "io.debezium.data.VariableScaleDecimal" };
  const eventOf = (cells: Record<string, readonly [schema: object, value: unknown]>) => {
    const fields = Object.entries(cells).map(([field, [schema]]) => ({ ...schema, field }));
    const schema = {
      fields: [
        { field: "before", fields: [] },
        { field: "after", fields },
      ],
    };
    const after = Object.fromEntries(Object.entries(cells).map(([name, [, value]]) => [name, value]));
    const { members, types } = envelopeDecoder(null, "value")(
      Buffer.from(JSON.stringify({ schema, payload: { after } })),
      [],
    );
    return { members: members!["after"] as Record<string, unknown>, types: types! };
  };
  const newest = eventOf({
    id: [time, 1_000],
    seen: [time, 1],
    total: [{ type: "string" }, "NaN"],
    rates: [{ type: "array", items: variable }, [{ scale: 2, value: "AQ==" }]],
    weight: [{ type: "float" }, 1],
  });
  const older = eventOf({
    id: [time, 1],
    total: [decimal, "AQ=="],
    rates: [{ type: "array", items: variable }, [{ scale: 12, value: "AQ==" }]],
    dropped: [time, 1],
  });
  expect(
    inferColumns([newest, older], ["id"], Object.keys(newest.members)).map(
      ({ name, type }) => `${name} ${formatType(type)}`,
    ),
  ).toEqual(["ID STRING", "SEEN TIMESTAMP", "TOTAL DECIMAL(41, 3)", "RATES ARRAY<DECIMAL(50, 12)>", "WEIGHT DOUBLE"]);
});

const { root: STEP } = planOf("id INT PRIMARY KEY, v INT", {
  newestEvent: { sentMs: 70, fields: [] },
  sourceTable: "public.orders",
});

test.each<[Record<string, number>, string | null]>([
  [{ "cdc:unfit": 3, "cdc:unfit_ended": 3, [`${KEYLESS_TOTAL}0`]: 50 }, null],
  [{ "cdc:unfit": 5, "cdc:unfit_ended": 2 }, "In 3 rows, a value does not fit"],
  [{ "cdc:unknown": 1 }, "In 1 row, the events have only a placeholder"],
  [
    { "cdc:extra": 4 },
    `4 rows, the source has another column; to add it, run \`CREATE OR REPLACE TABLE T WITH (KAFKA_TOPIC = '${TOPIC}'`,
  ],
  [{ "cdc:uncertain_ms": 51 }, null],
  [{ "cdc:uncertain_ms": 51, "cdc:placeholder_ms": 51 }, "a large value can be wrong"],
  [{ [`${KEYLESS_TOTAL}0`]: 9, [`${KEYLESS_TOTAL}1`]: 51 }, "Events without a key were skipped"],
  [{ [`${OTHER_KEY_TOTAL}1`]: 69 }, "whose key is not (ID), because they precede"],
  [{ [`${OTHER_KEY_TOTAL}0`]: 69, [`${OTHER_KEY_TOTAL}1`]: 70 }, "as after a change of the source's primary key"],
])("XD11 after a snapshot at the time 50, the totals %j mean: %s", (totals, expected) => {
  const difference = differenceOf(STEP, new Map(Object.entries({ "cdc:reset_ms": 50, ...totals })));
  expect(difference?.message ?? null).toEqual(expected && expect.stringContaining(expected));
});

const captured = (listedAtMs: number, emptyAtMs: Record<string, number>) => {
  return { captured: { listedAtMs, emptyAtMs: new Map(Object.entries(emptyAtMs)) } };
};

test.each<[object, object, string | null]>([
  [{ problems: ["copies of public.items lack rows"] }, {}, null],
  [
    {},
    { problems: ["copies of public.items lack rows", "copies of public.orders lack rows"] },
    "connector second lists",
  ],
  [{ problems: ["all captured tables may have wrong rows"] }, {}, "connector first lists"],
  [{ problems: ["copies of public.orders_old lack rows", "failover is not enabled for the slot"] }, {}, null],
  [{ halt: {} }, captured(0, { "public.items": 0, "public.orders": 61 }), "second has found public.orders empty"],
  [{ halt: {} }, captured(99, { "public.items": 99, "public.orders": 60 }), null],
  [captured(60, {}), captured(60, {}), null],
  [captured(61, {}), captured(61, {}), "connector first no longer captures public.orders"],
  [captured(61, {}), captured(61, { "public.orders": 0 }), null],
])("XD16 XD17 with a row of the time 60, the connectors %j and %j mean: %s", (first, second, expected) => {
  const healthy = { halt: null, problems: [], topics: ["shop.public.items", TOPIC], captured: null };
  const connectors = Object.entries({ first, second }).map(([name, own]) => ({ ...healthy, name, ...own }));
  const totals = new Map(Object.entries({ "cdc:fills": 1, "cdc:oldest_ms": 60 }));
  expect(differenceInConnectors(STEP, connectors, totals)).toEqual(expected && expect.stringContaining(expected));
});
