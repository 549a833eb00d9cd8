import { expect, test } from "vitest";
import { logRecord } from "../../../test/log-records.ts";
import { csvRow } from "./csv-row.ts";

const TIME = "1970-01-01T00:00:00.009Z";
const WINDOW_START = "1970-01-01T00:00:00.001Z";

test.each([
  [{ value: "" }, `${TIME},,"",`],
  [{ key: "k", value: null, timestampMs: 9e15 }, '9000000000000000,"k",,'],
  [{ value: Uint8Array.of(0xff), headers: { a: "b" } }, `${TIME},,"data:;base64,/w==","[[""a"",""b""]]"`],
])("%j is one row", (spec, cells) => {
  expect(csvRow(logRecord({ offset: 7, ...spec }), 2)).toBe(`2,7,${cells}\r\n`);
});

test.each([
  [{ fault: "unknown schema" }, "stored"],
  [{ json: "5" }, "5"],
  [{ json: '"k"', window: { start: 1 } }, `k@${WINDOW_START}`],
  [{ json: '"k"', window: { start: 1, end: 2 } }, `k@${WINDOW_START}/1970-01-01T00:00:00.002Z`],
])("the decoded key %j appears as %s", (decodedKey, cell) => {
  expect(csvRow({ ...logRecord({ key: "stored" }), decodedKey }, 0)).toBe(`0,0,${TIME},"${cell}","1",\r\n`);
});
