/** Detects a comparison of seconds since 1970 with milliseconds (XE32). */
import { DoubtfulValue, reportWithoutFailing } from "../values/reporting.ts";
import type { Value } from "../values/value.ts";

/** The years 2004 to 2036. It excludes the limits that users often write: 10^9, 2^30 and 2^31. */
const SECONDS = { min: 1.1e9, max: 2.1e9 };

type Test = (a: Value, b: Value) => boolean;

export function isEpochSeconds(value: Value): boolean {
  return typeof value === "number" && value > SECONDS.min && value < SECONDS.max;
}

function isEpochMs(value: Value): boolean {
  return typeof value === "number" && value > SECONDS.min * 1_000 && value < SECONDS.max * 1_000;
}

export function epochUnitMessage(seconds: number, other: string): string {
  return (
    `${seconds} looks like seconds since 1970, but is compared with ${other}. Times in SQL are milliseconds, ` +
    "so multiply the seconds by 1000, as in CAST(seconds AS BIGINT) * 1000."
  );
}

/** Reports the first such pair. The result of the test stays as it is. */
export function checkingEpochUnits(test: Test): Test {
  let isReported = false;
  const report = (seconds: Value, ms: Value) => {
    const message = epochUnitMessage(seconds as number, `${ms as number}, which looks like milliseconds`);
    isReported = reportWithoutFailing(new DoubtfulValue("epoch_unit", message));
  };
  return (a, b) => {
    if (isReported) return test(a, b);
    if (isEpochSeconds(a) && isEpochMs(b)) report(a, b);
    else if (isEpochSeconds(b) && isEpochMs(a)) report(b, a);
    return test(a, b);
  };
}
