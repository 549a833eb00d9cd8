/** Integers that count time in other units than SQL's milliseconds (XF24). */
import { DATE, type SqlType, TIME, TIMESTAMP } from "../../language/types.ts";
import { type Long, multiplyLongs, toLong } from "../../values/bigint.ts";
import { integerReaderFor } from "../scalars.ts";
import { type ScalarShape, scalarShape, type Shape } from "../shape.ts";

const DEBEZIUM_TIMES: ReadonlyMap<unknown, readonly [type: SqlType, unitsPerMs: number]> = new Map([
  ["io.debezium.time.Date", [DATE, 1]],
  ["io.debezium.time.Time", [TIME, 1]],
  ["io.debezium.time.MicroTime", [TIME, 1e3]],
  ["io.debezium.time.NanoTime", [TIME, 1e6]],
  ["io.debezium.time.Timestamp", [TIMESTAMP, 1]],
  ["io.debezium.time.MicroTimestamp", [TIMESTAMP, 1e3]],
  ["io.debezium.time.NanoTimestamp", [TIMESTAMP, 1e6]],
]);
const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);

export function timeShape(type: SqlType, unitsPerMs: number): ScalarShape {
  const [check, units] = [integerReaderFor(type), BigInt(unitsPerMs)];
  const read = (data: Long) => {
    // Division rounds toward zero, but a time belongs to the millisecond that precedes it.
    const ms = (BigInt(data) - (data < 0 ? units - 1n : 0n)) / units;
    // PostgreSQL's infinities become the first and last TIMESTAMP, as in JSON.
    return check(toLong(unitsPerMs === 1 ? ms : ms > SAFE_MAX ? SAFE_MAX : ms < -SAFE_MAX ? -SAFE_MAX : ms));
  };
  return scalarShape(type, read, (ms: number) => multiplyLongs(ms, unitsPerMs));
}

/** `name` is that of the field's schema in Connect. `wrap` converts a count into the format's data. */
export function withDatabaseTime(integer: Shape, name: unknown, wrap = (count: unknown) => count): Shape {
  const known = DEBEZIUM_TIMES.get(name);
  if (known === undefined || integer.kind !== "scalar" || !/^(?:INTEGER|BIGINT)$/.test(integer.type.kind))
    return integer;
  const time = timeShape(...known);
  const read = (data: never) => time.read(integer.read(data) as never);
  return { ...integer, isDatabaseTime: true, alternative: scalarShape(time.type, read, (ms) => wrap(time.write(ms))) };
}
