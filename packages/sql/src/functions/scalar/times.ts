import { instantOf } from "@vitrine/formats/time-zone";
import { ValueError } from "../../language/errors.ts";
import { type Long, toInteger } from "../../values/bigint.ts";
import { abbreviate } from "../../values/invalid-value.ts";
import { dateOfTimestamp, DAY_MS, timeOfTimestamp } from "../../values/time.ts";
import { datePattern } from "../date-pattern.ts";
import { EPOCH_MS_PARAMETER, type Implementation, type ScalarOverload } from "../definition.ts";
import { checkInstant, timeZone } from "../time-zone.ts";
import { checkingLiteral, type Declaration, declare, fixed, volatile, withOptional } from "./declare.ts";

/** A pattern for one of these types must not have the fields of the other. */
const FOREIGN_LETTERS = { DATE: /[ahKkHmsSAnN]/, TIME: /[GuyDMLdQqYwWEecF]/, TIMESTAMP: null };
type TimeType = keyof typeof FOREIGN_LETTERS;

function patternFor(type: TimeType, pattern: string) {
  const letter = FOREIGN_LETTERS[type]?.exec(pattern.replaceAll(/'[^']*'/g, ""))?.[0];
  if (letter === undefined) return datePattern(pattern);
  throw new ValueError(
    `a ${type} has no field ${letter}, which the pattern '${abbreviate(pattern)}' uses; use a TIMESTAMP`,
  );
}

function withPattern(
  type: TimeType,
  first: string,
  returns: string,
  run: Implementation<string | number>,
): ScalarOverload[] {
  const overload = checkingLiteral(fixed(`${first}, pattern STRING`, returns, run), 1, (pattern) =>
    patternFor(type, pattern),
  );
  return type === "TIMESTAMP" ? withOptional(checkingLiteral(overload, 2, timeZone), "zone STRING") : [overload];
}

const formatDate = (days: number, pattern: string) => patternFor("DATE", pattern).format(days * DAY_MS);
const parseDate = (text: string, pattern: string) => dateOfTimestamp(patternFor("DATE", pattern).parsePrefix(text));
const formatTimestamp = (ms: Long, pattern: string, zone?: string) =>
  datePattern(pattern).format(checkInstant(ms), zone);
const parseTimestamp = (text: string, pattern: string, zone?: string) => datePattern(pattern).parse(text, zone);

function convertZone(ms: number, from: string, to: string): number {
  const instantMs = instantOf(ms, timeZone(from));
  return instantMs + timeZone(to).offsetMs(instantMs);
}

const ADDITIONS: readonly (readonly [
  TimeType,
  string,
  added: string,
  subtracted: string,
  (value: number, ms: number) => number,
])[] = [
  [
    "DATE",
    "DAYS, 1, '2024-02-29'",
    "2024-03-01",
    "2024-02-28",
    (days, ms) => toInteger(days + Math.floor(ms / DAY_MS)),
  ],
  ["TIME", "HOURS, 2, '23:00:00'", "01:00:00", "21:00:00", (time, ms) => timeOfTimestamp(time + (ms % DAY_MS))],
  [
    "TIMESTAMP",
    "MINUTES, 5, '2024-01-01T00:00'",
    "2024-01-01T00:05:00.000",
    "2023-12-31T23:55:00.000",
    (time, ms) => checkInstant(time + ms),
  ],
];

const arithmetic = ADDITIONS.flatMap(([type, args, added, subtracted, add]) =>
  (
    [
      ["ADD", "Adds", 1, added],
      ["SUB", "Subtracts", -1, subtracted],
    ] as const
  ).map(([suffix, verb, sign, result]): Declaration => [
    type + suffix,
    `${verb} a number of DAYS, HOURS, MINUTES, SECONDS or MILLISECONDS.`,
    [`${type}${suffix}(${args})`, `"${result}"`],
    fixed(`unit UNIT, amount INTEGER, value ${type}`, type, (unitMs: number, amount: number, value: number) =>
      add(value, sign * amount * unitMs),
    ),
  ]),
);

const CATEGORY = "Dates and times";

export const TIME_FUNCTIONS = [
  ...declare(CATEGORY, [
    ...arithmetic,
    [
      "CONVERT_TZ",
      "Converts a local time from one time zone to another.",
      ["CONVERT_TZ('2024-07-01T12:00', 'UTC', 'Europe/Paris')", '"2024-07-01T14:00:00.000"'],
      [1, 2].reduce(
        (overload, index) => checkingLiteral(overload, index, timeZone),
        fixed("value TIMESTAMP, from STRING, to STRING", "TIMESTAMP", convertZone),
      ),
    ],
    [
      "FORMAT_DATE",
      "Formats a date with a Java pattern.",
      ["FORMAT_DATE('2024-03-01', 'EEE, d MMM yyyy')", '"Fri, 1 Mar 2024"'],
      ...withPattern("DATE", "value DATE", "STRING", formatDate),
    ],
    [
      "FORMAT_TIME",
      "Formats a time with a Java pattern.",
      ["FORMAT_TIME('13:05:00', 'h:mm a')", '"1:05 PM"'],
      ...withPattern("TIME", "value TIME", "STRING", (ms: number, pattern: string) =>
        patternFor("TIME", pattern).format(ms),
      ),
    ],
    [
      "FORMAT_TIMESTAMP",
      "Formats a timestamp with a Java pattern, by default in UTC.",
      ["FORMAT_TIMESTAMP(FROM_UNIXTIME(0), 'HH:mm XXX', 'Asia/Kolkata')", '"05:30 +05:30"'],
      ...withPattern("TIMESTAMP", "value TIMESTAMP", "STRING", formatTimestamp),
    ],
    [
      "FROM_DAYS",
      "The date this many days after 1970-01-01.",
      ["FROM_DAYS(1)", '"1970-01-02"'],
      fixed("days INTEGER", "DATE", (days: number) => days),
    ],
    [
      "FROM_UNIXTIME",
      "The timestamp this many milliseconds after 1970.",
      ["FROM_UNIXTIME(1000)", '"1970-01-01T00:00:01.000"'],
      fixed(EPOCH_MS_PARAMETER, "TIMESTAMP", checkInstant),
    ],
    [
      "PARSE_DATE",
      "Parses a date with a Java pattern, and ignores the text after it.",
      ["PARSE_DATE('01/03/2024', 'dd/MM/yyyy')", '"2024-03-01"'],
      ...withPattern("DATE", "text STRING", "DATE", parseDate),
    ],
    [
      "PARSE_TIME",
      "Parses a time with a Java pattern.",
      ["PARSE_TIME('1:05 PM', 'h:mm a')", '"13:05:00"'],
      ...withPattern("TIME", "text STRING", "TIME", (text: string, pattern: string) =>
        timeOfTimestamp(patternFor("TIME", pattern).parse(text)),
      ),
    ],
    [
      "PARSE_TIMESTAMP",
      "Parses a timestamp with a Java pattern. Text without an offset is in `zone`, by default UTC.",
      ["PARSE_TIMESTAMP('2024-01-01 09:00', 'yyyy-MM-dd HH:mm', 'Asia/Tokyo')", '"2024-01-01T00:00:00.000"'],
      ...withPattern("TIMESTAMP", "text STRING", "TIMESTAMP", parseTimestamp),
    ],
    [
      "DATETOSTRING",
      "The older form of FORMAT_DATE, for days since 1970.",
      ["DATETOSTRING(1, 'yyyyMMdd')", '"19700102"'],
      ...withPattern("DATE", "days INTEGER", "STRING", formatDate),
    ],
    [
      "STRINGTODATE",
      "The older form of PARSE_DATE, giving days since 1970.",
      ["STRINGTODATE('19700102', 'yyyyMMdd')", "1"],
      ...withPattern("DATE", "text STRING", "INTEGER", parseDate),
    ],
    [
      "STRINGTOTIMESTAMP",
      "The older form of PARSE_TIMESTAMP, giving milliseconds since 1970.",
      ["STRINGTOTIMESTAMP('00:01', 'HH:mm')", "60000"],
      ...withPattern("TIMESTAMP", "text STRING", "BIGINT", parseTimestamp),
    ],
    [
      "TIMESTAMPTOSTRING",
      "The older form of FORMAT_TIMESTAMP, for milliseconds since 1970.",
      ["TIMESTAMPTOSTRING(60000, 'HH:mm')", '"00:01"'],
      ...withPattern("TIMESTAMP", EPOCH_MS_PARAMETER, "STRING", formatTimestamp),
    ],
  ]),
  ...declare(CATEGORY, [
    [
      "NOW",
      "The time at which the row is processed.",
      ["NOW() > '2020-01-01'", "true"],
      fixed("", "TIMESTAMP", () => Date.now()),
    ],
    [
      "CURRENT_DATE",
      "Today in UTC.",
      ["CURRENT_DATE() > '2020-01-01'", "true"],
      fixed("", "DATE", () => dateOfTimestamp(Date.now())),
    ],
    [
      "UNIX_DATE",
      "The days from 1970 to the date, by default today in UTC.",
      ["UNIX_DATE('1970-02-01')", "31"],
      fixed("", "INTEGER", () => dateOfTimestamp(Date.now())),
      fixed("value DATE", "INTEGER", (days: number) => days),
    ],
    [
      "UNIX_TIMESTAMP",
      "The milliseconds from 1970 to the timestamp, by default now.",
      ["UNIX_TIMESTAMP('1970-01-01T00:01')", "60000"],
      fixed("", "BIGINT", () => Date.now()),
      fixed("value TIMESTAMP", "BIGINT", (ms: number) => ms),
    ],
  ]).map(volatile),
];
