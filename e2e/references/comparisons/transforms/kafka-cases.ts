/** Cases for Kafka's converters, transforms and predicates. */
import { type Case, json, type Plugin, TYPED } from "./run-case.ts";
import { envelope, makeCase, object, type Picker, SAMPLES, SCHEMALESS, struct } from "./samples.ts";

const KAFKA = "org.apache.kafka.connect";
const BOOLEANS = ["true", "false"];
const NULL_SETTING = { "replace.null.with.default": BOOLEANS };
const CAST_TYPES = ["int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string"];
const smt = (name: string, settings: Plugin["settings"]): Plugin => ({ name: `${KAFKA}.transforms.${name}`, settings });
const times = (count: number, make: () => Case) => Array.from({ length: count }, make);
const TYPED_AND_SCHEMALESS = [...SAMPLES, ...SCHEMALESS.map((text) => ({ type: "schemaless", schema: null, text }))];

export function kafkaCases(pick: Picker): Case[] {
  return [
    ...jsonCases(pick),
    ...plainConverterCases(),
    ...castCases(),
    ...fieldCases(pick),
    ...timeCases(pick),
    ...routingCases(),
  ];
}

function jsonCases(pick: Picker): Case[] {
  const converter = () => json(pick.settings({ ...NULL_SETTING, "decimal.format": ["NUMERIC", "base64"] }));
  const seeded = times(600, () => {
    const [a, b] = [pick.field(), pick.field()];
    const write = pick.one([converter(), json({ ...converter().settings, "schemas.enable": "false" })]);
    const [schema, payload] = [struct({ a: a.schema, b: b.schema }), object({ a: a.text, b: b.text })];
    if (pick.below(8) > 0)
      return makeCase("JsonConverter", { read: converter(), write, value: envelope(schema, payload) });
    return makeCase("JsonConverter", {
      read: json({ "schema.content": JSON.stringify(schema) }),
      write,
      value: payload,
    });
  });
  const plain = json({ "schemas.enable": "false" });
  const schemaless = [...SCHEMALESS, "1e400", "", "{", '{"a":1} x', '{"a":1,"a":2}', '"\\ud800"', "\ufeff1"].map(
    (text) => makeCase("JsonConverter", { read: plain, write: plain, value: text, type: "schemaless", text }),
  );
  const schemas = [...new Map(SAMPLES.map((sample) => [sample.type, sample])).values()];
  const mistyped = schemas.flatMap(({ type, schema }) =>
    ["null", "true", "300", "1200", "1.5", "5000000000", '"12.34"', '"NaN"', "[1]", '{"x":1}'].map((text) =>
      makeCase("JsonConverter, any value for any type", { value: envelope(schema, text), type, text }),
    ),
  );
  const decimal = SAMPLES.find(({ type }) => type === "Decimal")!.schema;
  const numeric = ["12.50", "-0.01", "123456789012345678901234.56", "12.5", "12", "12.345"].map((text) =>
    makeCase("JsonConverter", { value: envelope(struct({ a: decimal }), object({ a: text })), type: "Decimal", text }),
  );
  const invalid = [
    {},
    { type: "uuid" },
    { type: "array" },
    { type: "map", keys: { type: "string" } },
    { type: "struct" },
  ]
    .map((schema) => envelope(schema, "null"))
    .concat('{"payload":1}', '{"schema":null,"payload":1,"more":2}', '{"schema":5,"payload":1}')
    .map((value) => makeCase("JsonConverter", { value }));
  const nulls = [plain, TYPED].flatMap((write) =>
    [null, envelope({ type: "string", optional: true }, "null")].map((value) =>
      makeCase("JsonConverter", { write, value, text: "null" }),
    ),
  );
  return [...seeded, ...schemaless, ...mistyped, ...numeric, ...invalid, ...nulls];
}

function plainConverterCases(): Case[] {
  const string = (settings = {}) => ({ name: `${KAFKA}.storage.StringConverter`, settings });
  const header = { name: `${KAFKA}.storage.SimpleHeaderConverter`, settings: {} };
  const binary = ["ByteArray", "Boolean", "Short", "Integer", "Long", "Float", "Double"].map((word) => ({
    name: `${KAFKA}.converters.${word}Converter`,
    settings: {},
  }));
  const group = ({ name }: Plugin) => name.split(".").at(-1)!;
  const written = [string(), header, ...binary].flatMap((write) =>
    TYPED_AND_SCHEMALESS.map(({ type, schema, text }) =>
      makeCase(`${group(write)}, writing`, { write, value: envelope(schema, text), type, text }),
    ),
  );
  const hex = ["", "00", "01", "02", "fffe", "c3a9", "efbbbf41", "000000c8", "3dcccccd", "7fc00000", "ff800000"];
  const bytes = [null, ...hex, "7fffffffffffffff", "3fb999999999999a", "8000000000000000"];
  const read = [string(), ...binary].flatMap((plugin) =>
    bytes.map((text) =>
      makeCase(`${group(plugin)}, reading`, {
        read: plugin,
        value: text === null ? null : Buffer.from(text, "hex"),
        text: String(text),
      }),
    ),
  );
  const encoded = ["ISO-8859-1", "US-ASCII", "UTF-16", "UTF-16LE", "UTF-16BE", "utf8"].flatMap((name) => {
    const plugin = string({ "converter.encoding": name });
    return [
      ...["", "a", "é", "😀"].map((text) =>
        makeCase("StringConverter, writing", { write: plugin, value: envelope(null, `"${text}"`), text }),
      ),
      ...["0041", "00e9", "fffe4100"].map((text) =>
        makeCase("StringConverter, reading", { read: plugin, value: Buffer.from(text, "hex"), text }),
      ),
    ];
  });
  const texts = [
    "",
    "plain",
    "true",
    "null",
    "0",
    "-128",
    "300",
    "70000",
    "9007199254740993",
    "007",
    "+5",
    "1.10",
    "1.5",
    "1e3",
  ];
  const headers = [
    ...texts,
    "TRUE",
    "2024-03-15",
    "12 monkeys",
    '"quoted"',
    "[1,2]",
    '{"a":"b"}',
    "{broken",
    " 1",
  ].flatMap((text) => [
    makeCase("SimpleHeaderConverter, reading", { read: header, value: text, text }),
    makeCase("SimpleHeaderConverter, reading and writing", { read: header, write: header, value: text, text }),
  ]);
  const binaryHeader = makeCase("SimpleHeaderConverter, reading", {
    read: header,
    value: Buffer.from([0xc8]),
    text: "binary",
  });
  return [...written, ...read, ...encoded, ...headers, binaryHeader];
}

function castCases(): Case[] {
  return CAST_TYPES.flatMap((target) =>
    TYPED_AND_SCHEMALESS.flatMap(({ type, schema, text }) => [
      makeCase("Cast", {
        step: smt("Cast$Value", { spec: `a:${target}` }),
        value: envelope(schema && struct({ a: schema }), object({ a: text })),
        type,
        text,
      }),
      makeCase("Cast", { step: smt("Cast$Value", { spec: target }), value: envelope(schema, text), type, text }),
    ]),
  );
}

/** Every transform on records with the fields a, b and n, where a is the one that it usually changes. */
function fieldCases(pick: Picker): Case[] {
  const primitives = SAMPLES.filter(({ text }) => !/^[[{]/.test(text));
  const settings: Record<string, () => Plugin["settings"]> = {
    Cast: () => ({ spec: pick.one(["a:string", "a:STRING, missing:int8", "missing:int8", "string,a:string"]) }),
    ExtractField: () => ({
      field: pick.one(["a", "n", "missing", "n.c", "n.missing", "a.x", "n.`d.e`", "`n`.c", "`n"]),
      ...pick.settings({ "field.syntax.version": ["V1", "V2", "v2", "V2"] }),
    }),
    Flatten: () => pick.settings({ delimiter: ["_", "."] }),
    HeaderFrom: () => ({
      fields: pick.one(["a,n", "a,a", "missing,a", "a"]),
      headers: "x,y",
      operation: pick.one(["move", "copy"]),
    }),
    HoistField: () => ({ field: "whole" }),
    InsertField: () => ({
      "static.field": pick.one(["s", "s!", "s?", "a"]),
      "static.value": "v",
      ...pick.settings({
        "topic.field": ["t", "t!"],
        "partition.field": ["p"],
        "offset.field": ["o!"],
        "timestamp.field": ["ts", "ts!"],
      }),
    }),
    MaskField: () => ({
      fields: pick.one(["a", "a,missing"]),
      ...pick.settings({ replacement: ["5", "***", "12.50"] }),
    }),
    ReplaceField: () =>
      pick.settings({ exclude: ["a", "b,missing"], include: ["a,n", "b,a"], renames: ["a:z", "a:b,b:a", "n:a"] }),
    SetSchemaMetadata: () => ({ "schema.version": "7", ...pick.settings({ "schema.name": ["Renamed"] }) }),
    ValueToKey: () => ({ fields: pick.one(["a", "b,a", "n", "a,missing"]) }),
  };
  return Object.entries(settings).flatMap(([name, make]) =>
    times(250, () => {
      const [b, c] = [pick.field(primitives), pick.field(primitives)];
      const isTyped = pick.below(3) > 0;
      const a = isTyped ? pick.field() : { type: "schemaless", schema: {}, text: pick.one([...SCHEMALESS, undefined]) };
      const nested = struct({ c: c.schema, "d.e": { type: "string" } }, { optional: true, name: "Nested" });
      const schema = struct(
        { a: a.schema, b: b.schema, n: nested },
        { name: "Row", version: 2, doc: "A row", optional: pick.below(2) === 0 },
      );
      const row = object({ a: a.text, b: b.text, n: pick.one(["null", object({ c: c.text, "d.e": '"dotted"' })]) });
      const isTombstone = pick.below(15) === 0;
      const data = isTombstone
        ? pick.one([null, envelope({ ...schema, optional: true }, "null")])
        : envelope(isTyped ? schema : null, row);
      const side = name === "ValueToKey" ? "" : pick.one(["$Key", "$Value", "$Value"]);
      return makeCase(name, {
        step: smt(name + side, {
          ...make(),
          ...(!["Flatten", "HoistField"].includes(name) && pick.settings(NULL_SETTING)),
        }),
        ...(side === "$Key" ? { key: data } : { value: data }),
        timestampMs: pick.one([1_710_498_600_123, 0, null]),
        type: isTombstone ? "tombstone" : a.type,
        text: a.text ?? "null",
      });
    }),
  );
}

const PATTERNS = [
  "yyyyMMdd",
  "yyyyMMddHHmmss",
  "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
  "yyyy-MM-dd HH:mm:ssZ",
  "d/M/y H:m:s",
  "HH:mm:ss",
  "yyyy-MM-dd hh:mm a",
  "EEE, dd MMM yyyy HH:mm:ss z",
  "EEEE MMMM d, yyyy G",
  "yyyy-DDD kk 'o''clock'",
  "yyyy.LL K a",
];

function timeCases(pick: Picker): Case[] {
  const convert = (
    settings: Plugin["settings"],
    schema: Record<string, unknown> | null,
    text: string | undefined,
    type: string,
  ) => {
    const isWhole = text !== undefined && text !== "null" && pick.below(3) === 0;
    const value = isWhole ? envelope(schema, text) : envelope(schema && struct({ a: schema }), object({ a: text }));
    const step = smt("TimestampConverter$Value", { ...settings, ...(!isWhole && { field: "a" }) });
    return makeCase("TimestampConverter", { step, value, type, text: text ?? "null" });
  };
  const samples = SAMPLES.filter(({ type, text }) => /^(?:Date|Time|int64|boolean)/.test(type) && text.length < 15);
  const seeded = times(500, () => {
    const { type, schema, text } = pick.field(samples);
    const settings = {
      "target.type": pick.one(["string", "unix", "Date", "Time", "Timestamp"]),
      format: pick.one(PATTERNS),
      ...pick.settings({
        ...NULL_SETTING,
        "unix.precision": ["seconds", "milliseconds", "microseconds", "nanoseconds"],
      }),
    };
    return pick.below(5) === 0 ? convert(settings, null, text, "schemaless") : convert(settings, schema, text, type);
  });
  const formatted = [
    ...PATTERNS,
    "dd/MM/yy",
    "YYYY-'W'ww-u",
    "YY w",
    "X XX zzzz",
    "ss.S",
    "ss.SSSSSS",
    "yyyyy MMMMM",
    "b",
  ].flatMap((format) =>
    times(12, () => {
      const timestampMs = pick.one([Date.UTC(2024, 11, 30), 0, pick.below(2 ** 32) * 1_000 + pick.below(1_000)]);
      return makeCase("TimestampRouter", {
        step: smt("TimestampRouter", { "timestamp.format": format, "topic.format": "${timestamp}.$1.${topic}" }),
        timestampMs,
      });
    }),
  );
  const parsed = Object.entries({
    yyyyMMdd: ["20240315", "2024031", "20240230", "00010101", "x"],
    yyyyMMddHHmmss: ["20240315103000", "19691231235959"],
    "dd/MM/yy": ["15/03/85", "15/03/05", "15/03/1985", "1/3/05"],
    "yyyy-MM-dd": [
      "2024-3-5",
      "1900-01-01",
      "9999-12-31",
      "2024-13-01",
      "2024-03-15T10:30:00+02:00",
      " 2024-03-15",
      "",
    ],
    "yyyy-MM-dd hh:mm a": ["2024-03-15 10:30 PM", "2024-03-15 12:00 AM", "2024-03-15 12:00 pm"],
    "yyyy-MM-dd hh:mm": ["2024-03-15 12:30", "2024-03-15 15:30"],
    "yyyy-MM-dd'T'HH:mm:ss.SSSXXX": [
      "2024-03-15T10:30:00.007Z",
      "2024-03-15T10:30:00.123-03:30",
      "2024-03-15T10:30:00.5Z",
    ],
    "yyyy-MM-dd HH:mm:ss.SSSSSS": ["2024-03-15 10:30:00.123456"],
    "yyyy-MM-dd HH:mmZ": ["2024-03-15 10:30+0530", "2024-03-15 10:30GMT-08:00", "2024-03-15 10:30+05:30"],
    "EEE, dd MMM yyyy HH:mm:ss z": [
      "Fri, 15 Mar 2024 10:30:00 GMT",
      "Monday, 15 march 2024 10:30:00 PST",
      "Fri, 15 Mar 2024 10:30:00 CEST",
    ],
    "HH:mm:ss": ["10:30:00", "24:00:00"],
    "yyyy-DDD kk": ["2024-366 24", "2023-001 01"],
    "MMM yyyy": ["Sep 2024", "Foo 2024"],
    "YYYY-'W'ww-u": ["2024-W11-5", "2025-W01-1"],
    "YYYY-MM-dd": ["2024-03-15"],
    "": ["2024-03-15T10:30:00Z", "March"],
  }).flatMap(([format, texts]) =>
    texts.map((text) =>
      convert({ "target.type": "unix", format }, pick.one([null, { type: "string" }]), `"${text}"`, "string"),
    ),
  );
  return [
    ...seeded,
    ...formatted,
    ...parsed,
    makeCase("TimestampRouter", { step: smt("TimestampRouter", {}), timestampMs: null }),
  ];
}

function routingCases(): Case[] {
  const patterns = [
    ".*",
    "(.*)",
    "(.*?)",
    "orders",
    String.raw`(?<db>[^.]+)\.([^.]+)\.(.*)`,
    String.raw`(?i)ORDERS\-(\p{Alpha}+)`,
    "(?!shop)(.*)",
    String.raw`\Qshop.\E(.*)(?<!dlq)`,
    String.raw`(\w+)\_\1`,
    "([a-f[m-t]]+)(x)?",
    "(o|orders)",
    "(",
    "(.*+)",
    "([a-z&&[^b]]+)",
  ];
  const topics = ["orders", "orders-eu", "shop.public.orders", "shop.dlq", "a_a"];
  const routed = patterns.flatMap((regex) =>
    topics.flatMap((topic) => [
      makeCase("TopicNameMatches", {
        step: smt("predicates.TopicNameMatches", { pattern: regex }),
        topic,
        text: regex,
      }),
      ...["new", "$0-copy", "$1", "$10", "x$2", "${db}_$3", String.raw`\$1\_`, "a$"].map((replacement) =>
        makeCase("RegexRouter", { step: smt("RegexRouter", { regex, replacement }), topic, text: regex }),
      ),
    ]),
  );
  const header = (name: string) => [name, envelope({ type: "int8" }, "1")] as const;
  const steps = [
    smt("DropHeaders", { headers: "a,c" }),
    smt("Filter", {}),
    smt("predicates.HasHeaderKey", { name: "a" }),
    smt("predicates.RecordIsTombstone", {}),
    ...["text", "12", "true", "70000", "007"].map((text) =>
      smt("InsertHeader", { header: "a", "value.literal": text }),
    ),
  ];
  const others = steps.flatMap((step) =>
    [[], [header("a"), header("b"), header("a")]].flatMap((headers) =>
      [null, envelope(null, "1")].map((value) =>
        makeCase(step.name.split(".").at(-1)!, { step, headers, value, text: step.settings["value.literal"] ?? "" }),
      ),
    ),
  );
  const collision = makeCase("Flatten", {
    step: smt("Flatten$Value", {}),
    value: envelope(null, '{"a.b":1,"a":{"b":2}}'),
  });
  return [...routed, ...others, collision];
}
