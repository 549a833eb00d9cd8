/** Records of Confluent's Python serializer keep their value and message type through HTTP and through Connect. */
import { type ConnectValue, DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { afterAll, beforeAll, expect, test } from "vitest";
import converters from "../../../packages/connectors/src/registry-converters/index.ts";
import { findPython } from "../../references/clients/python.ts";
import { runPython } from "../../references/comparisons/protobuf/python.ts";
import { VALUE_SCHEMAS } from "../../references/comparisons/protobuf/value-schemas.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);

interface Case {
  readonly type: string;
  readonly text?: string;
  readonly hex?: string;
  /** Why Connect rejects it. */
  readonly rejected?: RegExp;
}

const RANDOM: readonly Case[] = [
  ..."Scalars Optionals Lists Maps Choice Known Order Names Event Event.Paid Event.Sent Event.Sent.Late"
    .split(" ")
    .map((name) => `three.${name}`),
  "two.Old",
  "two.Old.One",
  "edition.New",
].flatMap((type) => Array.from({ length: 30 }, () => ({ type })));

const UNKNOWN = /has unknown fields.*ignore\.unknown\.fields/;
const WRITTEN: readonly Case[] = [
  { type: "three.Scalars", text: "" },
  { type: "three.Order", text: `${"next {".repeat(95)}${"}".repeat(95)}` },
  { type: "two.Extended", text: '[two.note]: "" [two.marks]: [1, -1]', rejected: /the extension \[two\.note\]/ },
  // Unknown fields of every wire type, one in a nested message, and a known number with another wire type.
  { type: "three.Order", hex: "a00607a9060102030405060708b2060141bb060801bc06c50601020304", rejected: UNKNOWN },
  { type: "three.Order", hex: "0a0408027801", rejected: UNKNOWN },
  { type: "three.Scalars", hex: "1a0141", rejected: UNKNOWN },
  // A number that a closed enum lacks, alone and packed.
  { type: "two.Old", hex: "800109a00101b20103050906", rejected: UNKNOWN },
  { type: "three.Known", text: 'f_1 { type_url: "example.org/Other" value: "\\377\\001" }' },
  { type: "three.Known", text: 'f_1 { type_url: "type.googleapis.com/common.Money" value: "\\377" }' },
  { type: "three.Known", text: 'f_1 { value: "a" } f_30 {}' },
  { type: "three.Known", text: "f_2 { seconds: 253402300800 }", rejected: /not a valid google\.protobuf\.Timestamp/ },
  { type: "three.Known", text: "f_3 { seconds: 1 nanos: -1 }", rejected: /not a valid google\.protobuf\.Duration/ },
  {
    type: "three.Known",
    text: 'f_4 { paths: ["fooBar", "a,b", ""] }',
    rejected: /not a valid google\.protobuf\.Field/,
  },
  { type: "three.Known", text: "f_6 { number_value: nan } f_35 {} f_35 { number_value: -inf }" },
  { type: "three.Known", text: 'f_5 { fields { key: "@unknown" value { string_value: "AA==" } } }' },
  { type: "three.Known", text: 'f_6 { struct_value { fields { key: "@unknown" value { bool_value: true } } } }' },
  { type: "three.Known", text: "f_6 { null_value: 3 } f_9: 3" },
];
const CASES = [...WRITTEN, ...RANDOM];

interface Described {
  readonly type: string;
  readonly text: string;
}

/** Keeps each number as it was written. */
function parseVerbatim(text: string): unknown {
  const revive = (_name: string, value: unknown, context?: { source: string }) =>
    typeof value === "number" ? JSON.rawJSON(context!.source) : value;
  return JSON.parse(text, revive);
}

describeWith(findPython(), "Protobuf values with Confluent's Python client", ({ program }) => {
  let cluster: RunningCluster;
  let records: readonly string[];
  let expected: readonly Described[];

  const python = <Output>(request: object) =>
    runPython<readonly Output[]>(program, "values.py", {
      registry: cluster.ready.schema_registry,
      schemas: VALUE_SCHEMAS,
      ...request,
    });
  const read = (items: readonly unknown[]) => python<Described>({ items });
  const open = (settings: Readonly<Record<string, string>> = {}) =>
    converters
      .find(({ aliases }) => aliases?.includes("Protobuf"))!
      .create(new Map(Object.entries({ "schema.registry.url": cluster.ready.schema_registry, ...settings })), "value");
  const idOf = (record: string) => Buffer.from(record, "base64").readUInt32BE(1);

  async function post(path: string, items: readonly object[]): Promise<void> {
    const body = items.map((item) => JSON.stringify(item)).join("\n");
    const response = await cluster.fetch(path, {
      method: "POST",
      headers: { "content-type": "application/x-ndjson" },
      body,
    });
    expect(response.ok, await response.text()).toBe(true);
  }

  async function get<Item>(path: string): Promise<readonly Item[]> {
    return (parseVerbatim(await (await cluster.fetch(path)).text()) as { records: Item[] }).records;
  }

  beforeAll(async () => {
    cluster = await startCluster({ args: ["--brokers", "1"] });
    records = await python<string>({ seed: SEED, cases: CASES });
    expected = await read(records);
    expect(expected.map(({ type }) => type)).toEqual(CASES.map(({ type }) => type));
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("a record that is read as JSON and written again is the same", async () => {
    await post(
      "/topics/first/records",
      records.map((record) => ({ key: "k", value_b64: record })),
    );
    type Decoded = { value: unknown; schema: { name: string } };
    const decoded = await get<Decoded>(`/topics/first/records?value_format=schema&limit=${CASES.length}`);
    expect(decoded.map(({ schema }) => schema.name)).toEqual(CASES.map(({ type }) => type));
    for (let start = 0, end = 1; start < decoded.length; end++) {
      const { name } = decoded[start]!.schema;
      if (decoded[end]?.schema.name === name) continue;
      const values = decoded.slice(start, end).map(({ value }) => ({ key: "k", value }));
      await post(`/topics/second/records?schema=${idOf(records[start]!)}&message=${name}`, values);
      start = end;
    }
    const again = await get<{ value: string }>(`/topics/second/records?value_format=base64&limit=${CASES.length}`);
    // Python's JSON parser takes `fooBar` for `foo_bar`.
    const standard = [...decoded.keys()].filter((at) => at >= WRITTEN.length && CASES[at]!.type !== "two.Old");
    const results = await read([
      ...again.map(({ value }) => value),
      ...standard.map((at) => ({ type: CASES[at]!.type, json: JSON.stringify(decoded[at]!.value) })),
    ]);
    expect(results).toEqual([...expected, ...standard.map((at) => expected[at])]);
  });

  test("a record that Connect reads and writes again is the same, or is rejected with the reason", async () => {
    const reader = open({ "uint64.handling.mode": "decimal", "timestamp.handling.mode": "string" });
    const writers = new Map([...new Set(records.map(idOf))].map((id) => [id, open({ "use.schema.id": String(id) })]));
    const again: string[] = [];
    for (const [at, record] of records.entries()) {
      const convert = async () => reader.toConnect("t", Buffer.from(record, "base64"));
      const { rejected } = CASES[at]!;
      if (rejected !== undefined) await expect(convert()).rejects.toThrow(rejected);
      else
        again.push(
          Buffer.from((await writers.get(idOf(record))!.fromConnect("t", await convert()))!).toString("base64"),
        );
    }
    expect(await read(again)).toEqual(expected.filter((_, at) => CASES[at]!.rejected === undefined));
  });

  test("Python reads Connect's types as Confluent's converter writes them", async () => {
    const price: Schema = { type: "bytes", name: DECIMAL, version: 1, parameters: { scale: "2" } };
    const day: Schema = { type: "int32", name: DATE, version: 1 };
    const time: Schema = { type: "int32", name: TIME, version: 1 };
    const instant: Schema = { type: "int64", name: TIMESTAMP, version: 1 };
    const cases: readonly (readonly [Schema, ConnectValue, string, Record<string, string>?])[] = [
      [price, Buffer.from([0xfb, 0x2e]), String.raw`v { value: "\373." precision: 4 scale: 2 }`],
      [{ type: "array", items: price }, [Buffer.from([1])], String.raw`v { value: "\001" precision: 1 scale: 2 }`],
      [day, 19_782, "v { year: 2024 month: 2 day: 29 }"],
      [day, -719_162, "v { year: 1 month: 1 day: 1 }"],
      [time, 86_399_999, "v { hours: 23 minutes: 59 seconds: 59 nanos: 999000000 }"],
      [instant, -1, "v { seconds: -1 nanos: 999000000 }"],
      [{ type: "int64" }, -(2n ** 63n), "v: -9223372036854775808"],
      [{ type: "float64" }, -0, "v: -0.0"],
      [{ type: "float32" }, Number.NaN, "v: nan"],
      [{ type: "int32", optional: true }, 0, "v: 0"],
      [{ type: "int32", optional: true, default: 7 }, null, ""],
      [{ type: "int32", optional: true }, 0, "v { }", { "wrapper.for.nullables": "true" }],
      [
        { type: "map", keys: { type: "int32" }, values: day },
        { "-1": 0 },
        "v { key: -1 value { year: 1970 month: 1 day: 1 } }",
      ],
    ];
    const written: string[] = [];
    for (const [at, [schema, v, , settings]] of cases.entries()) {
      const converter = open(settings);
      const data = {
        schema: { type: "struct", name: "io.confluent.Row", fields: [{ field: "v", schema }] },
        value: { v },
      } as const;
      const bytes = (await converter.fromConnect(`connect-${at}`, data))!;
      expect((await converter.toConnect("t", bytes)).value).toEqual(data.value);
      written.push(Buffer.from(bytes).toString("base64"));
    }
    expect((await read(written)).map(({ text }) => text)).toEqual(cases.map(([, , text]) => text));
  });
});
