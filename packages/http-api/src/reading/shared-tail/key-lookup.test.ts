import { buildBatch, hashOfKey } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { logRecord, offsetsOf, positionsAt, repeated } from "../../../test/log-records.ts";
import { keyLookup, prefersKeyIndex } from "./key-lookup.ts";
import { selectKeys } from "./state/key-index.ts";

test.each([
  [1, [], true],
  [32, [], true],
  [33, [], false],
  [0, [], false],
  [1, ["p"], false],
])("%i keys and the prefixes %j use the index from 10,000 offsets: %s (TL18)", (count, prefixes, isUsed) => {
  const keys = { keys: repeated(count, "k"), prefixes };
  const prefers = (end: number) => prefersKeyIndex(keys, positionsAt(10, 20), positionsAt(5_010, end));
  expect([prefers(5_019), prefers(5_020), keyLookup(keys).keyHashes !== null]).toEqual([false, isUsed, isUsed]);
});

test("a lookup decodes only the records with the hash of the stored key", () => {
  const hash = hashOfKey(Buffer.from("é"));
  const batch = buildBatch(["e", "é"].map((key) => logRecord({ key })));
  for (const { keyHashes, readMatches } of [hash, selectKeys(undefined, { key: "é" })].map(keyLookup))
    expect([keyHashes, offsetsOf(readMatches!(batch))]).toEqual([[hash], [1]]);
});
