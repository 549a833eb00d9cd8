import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import type { ArrivalMark } from "../types.ts";
import { IMPORT_MARKS_MAX, withImport } from "./import-marks.ts";

const RETENTION_MS = 1_000_000;

test.for([1, 2, 3])("L140 an import is retained for the whole period, and not much longer (seed %i)", (seed) => {
  const random = seededRandom(seed);
  const arrivals: number[] = [];
  let marks: readonly ArrivalMark[] = [];
  let [wallMs, logStart] = [0, 0];
  for (let offset = 0; offset < 3_000; offset++) {
    arrivals.push((wallMs += random.nextUint32() % (offset % 500 === 0 ? 300_000 : 3_000)));
    marks = withImport(marks, offset, wallMs, logStart);
    logStart = marks.find(([, arrivedMs]) => arrivedMs >= wallMs - RETENTION_MS)![0];
    const firstSince = (ageMs: number) => arrivals.findIndex((arrivedMs) => arrivedMs >= wallMs - ageMs);
    if (logStart > firstSince(RETENTION_MS)) expect.fail(`offset ${logStart - 1} expired early`);
    if (logStart < firstSince(1.4 * RETENTION_MS)) expect.fail(`offset ${logStart} is still retained`);
    if (marks.length > IMPORT_MARKS_MAX) expect.fail(`${marks.length} marks`);
  }
});

test("L140 a running import adds one mark a second, and leaves the other marks alone", () => {
  const marks = withImport([[9, 50]], 7, 100, 0);
  expect(marks).toEqual([
    [7, 1_100, "import"],
    [9, 50],
  ]);
  expect(withImport(marks, 12, 1_100, 0)).toBe(marks);
  expect(withImport(marks, 12, 1_101, 0)).toEqual([...marks, [12, 2_101, "import"]]);
});
