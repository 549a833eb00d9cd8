/** Detects other units since 1970 in the place of milliseconds (XE32). */
import { SECONDS } from "../values/epoch-unit.ts";
import { DoubtfulValue, reportWithoutFailing } from "../values/reporting.ts";
import type { Value } from "../values/value.ts";
import { type Compiled, deriveUnary } from "./compiled.ts";

const HOUR_MS = 3_600_000;

export function isEpochSeconds(value: Value): boolean {
  return typeof value === "number" && value > SECONDS.min && value < SECONDS.max;
}

function isEpochMs(value: Value): boolean {
  return typeof value === "number" && value > SECONDS.min * 1_000 && value < SECONDS.max * 1_000;
}

/** Microseconds, as in an Avro timestamp of a CDC topic, or nanoseconds. Null for any other value. */
function finerUnitOf(value: Value): { name: string; perMs: number } | null {
  if ((typeof value !== "number" && typeof value !== "bigint") || value <= SECONDS.min * 1e6) return null;
  if (value < SECONDS.max * 1e6) return { name: "microseconds", perMs: 1e3 };
  return value > SECONDS.min * 1e9 && value < SECONDS.max * 1e9 ? { name: "nanoseconds", perMs: 1e6 } : null;
}

function reportFinerUnit(value: Value, ms: Value, use: string): boolean {
  const unit = isEpochMs(ms) ? finerUnitOf(value) : null;
  if (unit === null) return false;
  const message =
    `${value as number} looks like ${unit.name} since 1970, but is ${use} ${ms as number}, which looks like ` +
    `milliseconds. Times in SQL are milliseconds, so divide it by ${unit.perMs}. Over a CDC topic, a table WITH ` +
    "(ENVELOPE = 'DEBEZIUM') has TIMESTAMP columns.";
  return reportWithoutFailing(new DoubtfulValue("epoch_unit", message));
}

export function epochUnitMessage(seconds: number, use: string): string {
  return (
    `${seconds} looks like seconds since 1970, but is ${use}. Times in SQL are milliseconds, ` +
    "so multiply the seconds by 1000, as in CAST(seconds AS BIGINT) * 1000."
  );
}

function report(seconds: Value, use: string): boolean {
  return reportWithoutFailing(new DoubtfulValue("epoch_unit", epochUnitMessage(seconds as number, use)));
}

/** Reports the first such pair. The result stays as it is. */
export function checkingEpochUnits<Operand extends Value, Result>(
  operation: (a: Operand, b: Operand) => Result,
  kind: "comparison" | "difference",
): (a: Operand, b: Operand) => Result {
  const use = kind === "comparison" ? "compared with" : "in a subtraction with";
  let isReported = false;
  const check = (seconds: Value, ms: Value) => {
    // Two or three weeks in milliseconds are as large as epoch seconds.
    if (kind === "difference" && (seconds as number) % HOUR_MS === 0) return;
    isReported = report(seconds, `${use} ${ms as number}, which looks like milliseconds`);
  };
  return (a, b) => {
    if (isReported) return operation(a, b);
    if (isEpochSeconds(a) && isEpochMs(b)) check(a, b);
    else if (isEpochSeconds(b) && isEpochMs(a)) check(b, a);
    else isReported = reportFinerUnit(a, b, use) || reportFinerUnit(b, a, use);
    return operation(a, b);
  };
}

/** Reports the first value in seconds of an argument that must be in milliseconds. */
export function expectingEpochMs(argument: Compiled, functionName: string): Compiled {
  let isReported = false;
  return deriveUnary(argument.type, argument, (value: Value) => {
    if (!isReported && isEpochSeconds(value)) isReported = report(value, `passed to ${functionName}`);
    return value;
  });
}
