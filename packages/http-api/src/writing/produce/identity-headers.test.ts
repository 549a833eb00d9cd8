import { ANONYMOUS } from "@vitrine/core";
import { expect, test } from "vitest";
import { problemFrom } from "../../../test/write-fixtures.ts";
import { writeIdentity, WriteIdentityHeaders } from "./identity-headers.ts";

const KEY = { "idempotency-key": "a" };
const PRODUCER = { "producer-id": "a", "producer-epoch": "32767", "producer-seq": "2147483647" };

test("the headers name a key or a producer, whose id differs by kind, name and user", () => {
  expect(Object.keys(WriteIdentityHeaders.properties)).toEqual(Object.keys({ ...KEY, ...PRODUCER }));
  expect(writeIdentity({}, ANONYMOUS)).toBeNull();
  expect(writeIdentity(PRODUCER, ANONYMOUS)).toMatchObject({
    kind: "producer",
    name: "a",
    epoch: 2 ** 15 - 1,
    sequence: 2 ** 31 - 1,
  });
  const ids = [KEY, KEY, PRODUCER, { "idempotency-key": "b" }, { ...PRODUCER, "producer-id": "b" }].flatMap((headers) =>
    ["ann", "bob"].map((name) => writeIdentity(headers, { type: "User", name })!.producerId),
  );
  expect(new Set(ids).size).toBe(8);
});

test.each(["ab", 'a"b"', '"a"b', "x".repeat(255)])("a key is the same with and without quotes (%#)", (name) => {
  for (const key of [name, `"${name}"`])
    expect(writeIdentity({ "idempotency-key": key }, ANONYMOUS)).toMatchObject({ kind: "key", name });
});

test.each([
  ["Idempotency-Key", { "idempotency-key": '""' }],
  ["Idempotency-Key", { "idempotency-key": "x".repeat(256) }],
  ["Producer-Id", { ...KEY, "producer-seq": "0" }],
  ["Producer-Id", { ...PRODUCER, "producer-id": "" }],
  ["Producer-Id", { ...PRODUCER, "producer-id": undefined }],
  ["Producer-Id", { ...PRODUCER, "producer-epoch": undefined }],
  ["Producer-Id", { ...PRODUCER, "producer-seq": undefined }],
  ["Producer-Epoch", { ...PRODUCER, "producer-epoch": "32768" }],
  ["Producer-Epoch", { ...PRODUCER, "producer-epoch": "-1" }],
  ["Producer-Seq", { ...PRODUCER, "producer-seq": "2147483648" }],
  ["Producer-Seq", { ...PRODUCER, "producer-seq": "1e3" }],
])("an invalid %s is rejected (%#)", async (pointer, headers) => {
  const problem = await problemFrom(() => writeIdentity(headers, ANONYMOUS));
  expect(problem).toMatchObject({ status: 422, errors: [{ pointer }] });
});
