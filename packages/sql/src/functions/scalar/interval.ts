/** The arithmetic of INTERVAL, in UTC. It uses `Date`, because `Temporal` takes several times as long for each row. */
import type { Long } from "../../values/bigint.ts";
import { DAY_MS, parseTimestamp, timeOfTimestamp } from "../../values/time.ts";
import { checkInstant } from "../time-zone.ts";
import { declare, fixed } from "./declare.ts";

/** A time in an undeclared topic is inferred as a BIGINT or a STRING. */
const INSTANTS: readonly (readonly [type: string, toMs: (value: never) => number])[] = [
  ["TIMESTAMP", checkInstant],
  ["DATE", (days: number) => checkInstant(days * DAY_MS)],
  ["BIGINT", checkInstant],
  ["STRING", (text: string) => parseTimestamp(text)],
];

function addInterval(timeMs: number, months: Long, ms: Long): number {
  const date = new Date(timeMs);
  const day = date.getUTCDate();
  date.setUTCMonth(date.getUTCMonth() + Number(months));
  // The month is too short for that day, so its last one is used.
  if (date.getUTCDate() !== day) date.setUTCDate(0);
  return checkInstant(date.getTime() + Number(ms));
}

export const INTERVAL_FUNCTIONS = declare("Dates and times", [
  [
    "ADD_INTERVAL",
    "Adds months and then milliseconds. It is usually written as `value + INTERVAL '1' MONTH`.",
    ["ADD_INTERVAL(DATE '2024-01-31', 1, 0)", '"2024-02-29T00:00:00.000"'],
    ...INSTANTS.map(([type, toMs]) =>
      fixed(
        `value ${type}, months BIGINT, milliseconds BIGINT`,
        type === "BIGINT" ? type : "TIMESTAMP",
        (value: never, months: Long, ms: Long) => addInterval(toMs(value), months, ms),
      ),
    ),
    fixed("value TIME, months BIGINT, milliseconds BIGINT", "TIME", (time: number, months: Long, ms: Long) =>
      timeOfTimestamp(addInterval(time, months, ms)),
    ),
  ],
]);
