import { expect, test } from "vitest";
import { logRecord } from "../../../test/log-records.ts";
import { wireRecord } from "./wire-record.ts";

test.each([
  ["1234", 4, "auto", { v: 1234 }],
  ["1234", 3, "auto", { v: "123", enc: "text", size: 4 }],
  ["1234", 3, "base64", { v: btoa("123"), enc: "base64", size: 4 }],
  ["abc𝄞d", 6, "auto", { v: "abc", enc: "text", size: 8 }],
  ["abc𝄞d", 7, "auto", { v: "abc𝄞", enc: "text", size: 8 }],
  [Buffer.alloc(9, 0x80), 7, "auto", { v: btoa("\x80\x80\x80"), enc: "base64", size: 9 }],
  [Buffer.alloc(9, 0x80), 2, "auto", { v: "", enc: "text", size: 9 }],
  [null, 0, "auto", { v: null, tomb: true }],
] as const)("a preview ends at a character boundary, at most four bytes early (%#)", (value, bytes, format, fields) => {
  expect(JSON.parse(wireRecord(logRecord({ value }), bytes, { format }))).toEqual({ o: 0, ts: 9, k: null, ...fields });
});
