/** Where a pull query keeps a documented result that is not standard SQL's, an affected row gives a notice (XE37). */
import { DoubtfulValue, reportWithoutFailing } from "./reporting.ts";
import { preventFolding } from "./work.ts";

export const DIFFERENCES = {
  negativeTie:
    "ROUND rounded a negative tie up: -12.5 is -12, and in standard SQL -13. For that, write " +
    "SIGN(x) * ROUND(ABS(x)), with your scale if you have one.",
  truncatingCast:
    "CAST to an integer dropped a fraction that PostgreSQL and DuckDB round: 114.9 is 114. To round, write " +
    "CAST(ROUND(x) AS BIGINT); to drop it, TRUNC(x).",
  binaryFraction:
    "The rounding error of a DOUBLE affected the result: 1.15 * 100 is 114.99999999999999. For exact amounts, write " +
    "CAST(x AS DECIMAL(18, 4)) for each column with fractions, or declare it as a DECIMAL.",
  integerQuotient:
    "A division dropped its remainder, because SUM, ROUND, EXTRACT or a subquery gave an integer: 7 / 2 is 3. For " +
    "the fraction, write CAST(x AS DOUBLE) / y; to drop it, TRUNC(x / y).",
  undeclaredQuotient:
    "A division dropped its remainder, because a field of an undeclared topic has only integers: 7 / 2 is 3. For " +
    "the fraction, write CAST(x AS DOUBLE) / y; to drop it, TRUNC(x / y).",
  unknownBoolean:
    "CAST to BOOLEAN made FALSE of text that is not false, f, no, n, off or 0. To choose the texts that are TRUE, " +
    "write LCASE(TRIM(x)) IN ('true', 'on').",
  shortQuotient:
    "A DECIMAL quotient was rounded to its scale: 1 / 3.0 is 0.333333. For more digits, write CAST(x AS DOUBLE) / y.",
  datesAsText:
    "The difference of two dates is in milliseconds, because one is a STRING. For days, write " +
    "CAST(x AS DATE) - CAST(y AS DATE).",
  timeSpellings:
    "GROUP BY or DISTINCT kept two spellings of one time apart. To combine them, write CAST(x AS TIMESTAMP).",
  localTime:
    "AT TIME ZONE took a time without a zone as UTC; standard SQL takes it as local to the zone. For that, write " +
    "CONVERT_TZ(x, zone, 'UTC'); for this result, CONVERT_TZ(x, 'UTC', zone).",
  timestampText:
    "A time became text such as 2026-03-01T10:00:00.000. For standard SQL's form, write " +
    "FORMAT_TIMESTAMP(x, 'yyyy-MM-dd HH:mm:ss').",
  durationText:
    "The difference of two times became text in milliseconds. For one below a day, write " +
    "FORMAT_TIMESTAMP(FROM_UNIXTIME(x), 'HH:mm:ss').",
  doubleText:
    "A DOUBLE became text without a fixed scale, such as 12.5 or 1.0E7. For two decimal places, write " +
    "CAST(CAST(x AS DECIMAL(18, 2)) AS STRING).",
  codeUnits:
    "LENGTH counted an emoji or another character beyond U+FFFF as two. To count characters, write " +
    "CARDINALITY(REGEXP_EXTRACT_ALL('(?s).', x)).",
  controlCharacters:
    "TRIM removed a tab, a line break or another control character. To remove only spaces, as standard SQL does, " +
    "write REGEXP_REPLACE(x, '^ +| +$', '', 'g').",
  allMatches:
    "REGEXP_REPLACE replaced several matches; PostgreSQL and DuckDB replace the first. For that, write " +
    "REGEXP_REPLACE(x, pattern, replacement, ''); for all, pass the flag 'g'.",
  dollarGroup:
    "REGEXP_REPLACE took $ and a digit for a group; in PostgreSQL and DuckDB they are text. For that, write \\$1; " +
    "for the group, \\1.",
  microseconds:
    "A time lost its digits below a millisecond. Compare or order its text, which has them all; to drop them, " +
    String.raw`write REGEXP_REPLACE(x, '(\.\d{3})\d+', '\1').`,
  numberAsTime:
    "EXTRACT took a number for a time since 1970. If it is a computed duration, write TRUNC(EPOCH(x) / 86400) for " +
    "its days, or divide by 3600 for hours; if it is a time, write FROM_UNIXTIME(x).",
} as const;

export const SETTING_ADVICE =
  "For that result, put SET 'sql.semantics' = 'standard'; before a new query, in the same request.";

/** For a push or persistent query whose result was not the pull query's (XE39). */
export const differsFromPull = (behaviour: string): string =>
  `In push and persistent queries, as in ksqlDB, ${behaviour}, so a result differed from the pull query's. ` +
  SETTING_ADVICE;

export const hasMicroseconds = (text: unknown): boolean => typeof text === "string" && /:\d\d\.\d{3}0*[1-9]/.test(text);

/** Reports the first call that `differs`. The result stays as it is. */
export function noting<Args extends unknown[], Result>(
  message: string,
  apply: (...args: Args) => Result,
  differs: (result: Result, ...args: Args) => boolean,
): (...args: Args) => Result {
  let isReported = false;
  return (...args) => {
    const result = apply(...args);
    if (isReported || !differs(result, ...args)) return result;
    // There is no query to report to while it is planned.
    preventFolding();
    isReported = reportWithoutFailing(new DoubtfulValue("nonstandard", message));
    return result;
  };
}

/** Whether a DOUBLE is no more than the error of a few operations on numbers of this size. */
export function isRoundingError(error: number, size: number): boolean {
  return Math.abs(error) < Math.abs(size) * 1e-14 && !Number.isInteger(error);
}

/** The short decimal number that a DOUBLE misses by a rounding error, or else the DOUBLE. */
export function intendedDecimal(value: number): number {
  const short = Number(value.toPrecision(12));
  return isRoundingError(short - value, value) ? short : value;
}

/** For a DOUBLE that is looked up, so that the values that it narrowly misses are unknown. */
export function hasRoundingError(value: unknown): boolean {
  return typeof value === "number" && isRoundingError(intendedDecimal(value) - value, value);
}

export function areAlmostEqual(a: number, b: number): boolean {
  return isRoundingError(a - b, a) && intendedDecimal(a) === intendedDecimal(b);
}
