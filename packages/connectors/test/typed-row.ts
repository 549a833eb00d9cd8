/** A struct with the values that a sink most easily changes when it writes text. */
import { DATE, DECIMAL, keepDigits, type Schema, type SchemaAndValue, TIME, TIMESTAMP } from "@vitrine/connect/plugin";

const decimal = (scale: number): Schema => ({ type: "bytes", name: DECIMAL, parameters: { scale: String(scale) } });

export const PRICE = { schema: decimal(2), value: Uint8Array.of(4, 0xe2) } as const;
export const LONG_FRACTION = "0.1234567890123456789012";

const FIELDS = {
  price: PRICE,
  tiny: { schema: decimal(9), value: Uint8Array.of(0xff) },
  prices: { schema: { type: "array", items: PRICE.schema }, value: [PRICE.value] },
  day: { schema: { type: "int32", name: DATE }, value: 19_797 },
  time: { schema: { type: "int32", name: TIME }, value: 1 },
  at: { schema: { type: "int64", name: TIMESTAMP }, value: -1 },
  raw: { schema: { type: "bytes" }, value: Uint8Array.of(0, 0xff) },
  id: { schema: { type: "int64" }, value: 9_007_199_254_740_993n },
  rate: { schema: { type: "float64" }, value: Number(LONG_FRACTION) },
} satisfies Record<string, SchemaAndValue>;

export const TYPED_ROW: SchemaAndValue = {
  schema: { type: "struct", fields: Object.entries(FIELDS).map(([field, { schema }]) => ({ field, schema })) },
  value: keepDigits(
    Object.fromEntries(Object.entries(FIELDS).map(([field, { value }]) => [field, value])),
    "rate",
    LONG_FRACTION,
  ),
};

/** A value that is itself a number. */
export const RATE: SchemaAndValue = keepDigits({ value: Number(LONG_FRACTION) }, "value", LONG_FRACTION);

const COUNTS = '"day":19797,"time":1,"at":-1';
const TEXTS = '"day":"2024-03-15","time":"00:00:00.001","at":"1969-12-31T23:59:59.999Z"';
const REST = `"raw":"AP8=","id":9007199254740993,"rate":${LONG_FRACTION}}`;

/** By default, and as Kafka's JsonConverter writes it with each `decimal.format`. */
export const TYPED_JSON = {
  READABLE: `{"price":12.50,"tiny":-0.000000001,"prices":[12.50],${TEXTS},${REST}`,
  BASE64: `{"price":"BOI=","tiny":"/w==","prices":["BOI="],${COUNTS},${REST}`,
  NUMERIC: `{"price":12.50,"tiny":-1E-9,"prices":[12.50],${COUNTS},${REST}`,
};
