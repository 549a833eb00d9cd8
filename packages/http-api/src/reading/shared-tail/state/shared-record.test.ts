import { expect, test } from "vitest";
import { logRecord } from "../../../../test/log-records.ts";
import { encodeOnce, isShared, SharedRecord } from "./shared-record.ts";

test("the size counts three copies of the bytes, and 450 for the record and each header", () => {
  const specs = [{ value: null }, { key: "ab", value: "cde" }, { value: null, headers: { ab: "cde", f: null } }];
  expect(specs.map((spec) => new SharedRecord(logRecord(spec)).sizeBytes)).toEqual([450, 465, 1_368]);
});

test("a shared record keeps its last four encodings, and another record none (TL2)", () => {
  const records = [new SharedRecord(logRecord()), logRecord()];
  const texts = records.map((record) =>
    Array.from("abcdaeba", (variant, at) => encodeOnce(record, variant, () => `${at}`)),
  );
  expect(texts.map((all) => all.join(""))).toEqual(["01230517", "01234567"]);
  expect([[], records.slice(0, 1), records.slice(1)].map(isShared)).toEqual([true, true, false]);
});
