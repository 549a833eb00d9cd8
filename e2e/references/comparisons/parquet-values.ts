/** Seeded Connect schemas and values, each with the type and the text that DuckDB must give for it. */
import { type ConnectValue, DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { type Random, randomBelow } from "@vitrine/core";

export type Shown = null | string | readonly Shown[] | { readonly [name: string]: Shown };
type Sample = readonly [value: ConnectValue, shown: Shown];

export interface Kind {
  readonly schema: Schema;
  /** DuckDB's name of the type. */
  readonly type: string;
  readonly sample: (random: Random) => Sample;
}

export const pick = <Item>(random: Random, items: readonly Item[]): Item => items[randomBelow(random, items.length)]!;

function leaf(type: string, schema: Schema, ...samples: readonly Sample[]): Kind {
  return { type, schema, sample: (random) => pick(random, samples) };
}

const printed = (...values: readonly (number | bigint | boolean | string)[]) =>
  values.map((value): Sample => [value, String(value)]);

function twosComplement(digits: string): Uint8Array {
  const unscaled = BigInt(digits.replace(".", ""));
  let bits = 8;
  while (BigInt.asIntN(bits, unscaled) !== unscaled) bits += 8;
  return Buffer.from(
    BigInt.asUintN(bits, unscaled)
      .toString(16)
      .padStart(bits / 4, "0"),
    "hex",
  );
}

function decimal(type: string, precision: number | null, scale: number, ...texts: readonly string[]): Kind {
  const parameters = {
    scale: String(scale),
    ...(precision === null ? {} : { "connect.decimal.precision": String(precision) }),
  };
  return leaf(
    type,
    { type: "bytes", name: DECIMAL, parameters },
    ...texts.map((text): Sample => [twosComplement(text), text]),
  );
}

const debezium = (type: Schema["type"], name: string): Schema => ({ type, name: `io.debezium.${name}` });
const DAYS: readonly Sample[] = [
  [19_797, "2024-03-15"],
  [-1, "1969-12-31"],
  [-719_162, "0001-01-01"],
  [2_932_896, "9999-12-31"],
];
const MILLIS_OF_DAY: readonly Sample[] = [
  [0, "00:00:00"],
  [86_399_999, "23:59:59.999"],
];
const ZONED = "TIMESTAMP WITH TIME ZONE";

const KEYS = [
  leaf(
    "VARCHAR",
    { type: "string" },
    ...printed("", "a", "__proto__", "12", "ü😀", "\uFEFFx", 'say "hi"\n', "x".repeat(300)),
  ),
  leaf("INTEGER", { type: "int32" }, ...printed(0, -(2 ** 31), 2 ** 31 - 1)),
  leaf("BIGINT", { type: "int64" }, ...printed(0, -1, 9_007_199_254_740_993n, 2n ** 63n - 1n, -(2n ** 63n))),
  leaf("BOOLEAN", { type: "boolean" }, ...printed(true, false)),
];

export const LEAVES: readonly Kind[] = [
  ...KEYS,
  leaf("TINYINT", { type: "int8" }, ...printed(-128, 127)),
  leaf("SMALLINT", { type: "int16" }, ...printed(-32_768, 32_767)),
  leaf("FLOAT", { type: "float32" }, [Math.fround(0.1), "0.1"], [3, "3.0"], [Infinity, "inf"]),
  leaf(
    "DOUBLE",
    { type: "float64" },
    [3, "3.0"],
    [0, "0.0"],
    [-0, "-0.0"],
    [NaN, "nan"],
    [-Infinity, "-inf"],
    ...printed(0.1 + 0.2, 5e-324),
  ),
  leaf("BLOB", { type: "bytes" }, [new Uint8Array(), ""], [Uint8Array.of(0, 0xff, 0xc8), String.raw`\x00\xFF\xC8`]),
  decimal("DECIMAL(9,2)", 9, 2, "12.50", "0.00", "-0.01", "9999999.99"),
  decimal("DECIMAL(18,0)", 18, 0, "-999999999999999999", "128"),
  decimal("DECIMAL(20,4)", 20, 4, "-9999999999999999.9999", "1.0000"),
  decimal("DECIMAL(38,10)", null, 10, `${"9".repeat(28)}.${"9".repeat(10)}`, "-0.0000000001", "0.0000000000"),
  // Deliberate differences: no DECIMAL column of a query engine holds these two, so they are digits in a string.
  decimal("VARCHAR", 60, 2, `-${"7".repeat(58)}.01`, "0.10"),
  leaf(
    "VARCHAR",
    debezium("struct", "data.VariableScaleDecimal"),
    [{ scale: 3, value: twosComplement("-1.500") }, "-1.500"],
    [{ scale: 0, value: twosComplement("1".repeat(50)) }, "1".repeat(50)],
  ),
  leaf("DATE", { type: "int32", name: DATE }, ...DAYS),
  leaf("DATE", debezium("int32", "time.Date"), ...DAYS),
  leaf("TIME", { type: "int32", name: TIME }, ...MILLIS_OF_DAY),
  leaf("TIME", debezium("int32", "time.Time"), ...MILLIS_OF_DAY),
  leaf("TIME", debezium("int64", "time.MicroTime"), [1, "00:00:00.000001"], [86_400_000_000, "24:00:00"]),
  leaf("TIME_NS", debezium("int64", "time.NanoTime"), [86_399_999_999_999, "23:59:59.999999999"]),
  leaf(ZONED, { type: "int64", name: TIMESTAMP }, [-1, "1969-12-31 23:59:59.999+00"], [0, "1970-01-01 00:00:00+00"]),
  leaf(
    "TIMESTAMP",
    debezium("int64", "time.Timestamp"),
    [1_710_498_600_123, "2024-03-15 10:30:00.123"],
    [9_223_372_036_825_200_000n, "infinity"],
  ),
  leaf(
    "TIMESTAMP",
    debezium("int64", "time.MicroTimestamp"),
    [253_402_300_799_999_999n, "9999-12-31 23:59:59.999999"],
    [-9_223_372_036_832_400_000n, "-infinity"],
  ),
  leaf("TIMESTAMP_NS", debezium("int64", "time.NanoTimestamp"), [
    1_710_498_600_123_456_789n,
    "2024-03-15 10:30:00.123456789",
  ]),
  leaf(
    ZONED,
    debezium("string", "time.ZonedTimestamp"),
    ["2024-03-15T10:30:00.123456+05:30", "2024-03-15 05:00:00.123456+00"],
    ["0001-01-01T00:00:00Z", "0001-01-01 00:00:00+00"],
    ["infinity", "infinity"],
  ),
  leaf("VARCHAR", debezium("string", "data.Json"), ...printed('{"id": 9007199254740993}')),
  leaf("JSON", { type: "struct", fields: [] }, [{}, "{}"]),
];

const orNull = (random: Random, kind: Kind): Sample =>
  randomBelow(random, 4) === 0 ? [null, null] : kind.sample(random);
const several = <Item>(random: Random, make: () => Item) => Array.from({ length: randomBelow(random, 4) }, make);

export function structOf(members: readonly Kind[]): Kind {
  const named = <Item>(items: readonly Item[]) => Object.fromEntries(items.map((item, at) => [`f${at}`, item]));
  return {
    type: `STRUCT(${members.map(({ type }, at) => `f${at} ${type}`).join(", ")})`,
    schema: {
      type: "struct",
      fields: members.map(({ schema }, at) => ({ field: `f${at}`, schema: { ...schema, optional: true } })),
    },
    sample(random) {
      const samples = members.map((member) => orNull(random, member));
      return [named(samples.map(([value]) => value)), named(samples.map(([, shown]) => shown))];
    },
  };
}

export function anyKind(random: Random, depth: number): Kind {
  const choice = depth === 0 ? 3 : randomBelow(random, 4);
  if (choice === 3) return pick(random, LEAVES);
  if (choice === 2)
    return structOf(Array.from({ length: 1 + randomBelow(random, 3) }, () => anyKind(random, depth - 1)));
  const inner = anyKind(random, depth - 1);
  const items = { ...inner.schema, optional: true };
  if (choice === 1)
    return {
      type: `${inner.type}[]`,
      schema: { type: "array", items },
      sample(own) {
        const samples = several(own, () => orNull(own, inner));
        return [samples.map(([value]) => value), samples.map(([, shown]) => shown)];
      },
    };
  const keys = pick(random, KEYS);
  return {
    type: `MAP(${keys.type}, ${inner.type})`,
    schema: { type: "map", keys: keys.schema, values: items },
    sample(own) {
      const entries = several(own, () => [keys.sample(own)[1] as string, orNull(own, inner)] as const);
      return [
        Object.fromEntries(entries.map(([key, [value]]) => [key, value])),
        Object.fromEntries(entries.map(([key, [, shown]]) => [key, shown])),
      ];
    },
  };
}
