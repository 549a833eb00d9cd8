import { expect, test } from "vitest";
import { ProtocolError } from "../src/protocol-error.ts";
import { murmur2 } from "../src/murmur2.ts";
import { keyResultOf, keyResultTag, keyQueryOf, keyQueryTag } from "../src/key-search-tags.ts";
import { buildBatch } from "../src/records/build.ts";
import { buildControlBatch } from "../src/records/control.ts";
import { eachKeyHash, hashOfKeyText } from "../src/records/key-hashes.ts";

const hashesOf = (batch: Uint8Array) => {
  const hashes: number[] = [];
  eachKeyHash(batch, (hash) => hashes.push(hash) > 0);
  return hashes;
};

test.each(["none", "gzip", "zstd", "lz4", "snappy"] as const)(
  "keys are hashed by their unquoted text: %s",
  (compression) => {
    const keys = ["a", null, '"a"', "", '"', '"caf\\u00e9"', '{"a":1}', "x".repeat(300)];
    const records = keys.map((key, at) => ({
      key: key === null ? null : Buffer.from(key),
      value: Buffer.alloc(at * 50),
      timestampMs: 10 ** 12 + at * 10 ** 6,
      headers: [{ key: "h", value: Buffer.from("v") }],
    }));
    const texts = ["a", "a", "", '"', "café", '{"a":1}', "x".repeat(300)];
    expect(hashesOf(buildBatch(records, { compression }))).toEqual(texts.map(hashOfKeyText));
  },
);

test("hashing a range equals hashing its slice", () => {
  const bytes = Buffer.from("xxabcdefgxx");
  for (let until = 2; until < 9; until++) expect(murmur2(bytes, 2, until)).toBe(murmur2(bytes.subarray(2, until)));
});

test("control records have no key hashes, and malformed records throw", () => {
  expect(hashesOf(buildControlBatch([{ type: "COMMIT", coordinatorEpoch: 0 }], 1))).toEqual([]);
  const batch = buildBatch([{ key: Buffer.from("a"), value: null, timestampMs: 1 }]);
  batch[61] = 0x7e;
  expect(() => hashesOf(batch)).toThrow(ProtocolError);
});

test("a key search query and its result round-trip through tags", () => {
  const query = { hash: 0xffff_ffff, from: 5, upTo: 2 ** 40, order: "newest" } as const;
  expect(keyQueryOf({ unknownTags: [keyQueryTag(query)] })).toEqual(query);
  const result = { spans: [{ from: 7, upTo: 2 ** 40 }], reached: 6, indexed: 3 };
  expect(keyResultOf({ unknownTags: [keyResultTag(result)] })).toEqual(result);
  expect([keyQueryOf({}), keyResultOf({})]).toEqual([null, null]);
});
