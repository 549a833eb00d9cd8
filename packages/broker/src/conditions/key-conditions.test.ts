/** The latest record of each key, against a Map, and the conditions that such records fail (CW1 to CW3). */
import { randomBelow, seededRandom } from "@vitrine/core";
import { keyDigest } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { failedConditions } from "./decide.ts";
import { KeyTable } from "./key-table.ts";

test("merged tables have each key's record with the highest offset, in whatever order they were added", () => {
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const digests = Array.from({ length: 600 }, (_, index) => keyDigest(Buffer.from(`key ${index}`)));
  const records = Array.from({ length: 1_200 }, (_, offset) => ({
    digest: digests[randomBelow(random, digests.length)]!,
    record: { offset, isTombstone: randomBelow(random, 3) === 0, timestampMs: 5_000 - offset },
    rank: random.nextUint32(),
  }));
  const tables = [new KeyTable(), new KeyTable()] as const;
  for (const { digest, record, rank } of records.toSorted((a, b) => a.rank - b.rank))
    tables[rank % 2]!.add(digest, record);
  tables[0].addAll(tables[1]);
  const latest = new Map(records.map(({ digest, record }) => [digest, record]));
  expect(digests.map((digest) => tables[0].get(digest))).toEqual(digests.map((digest) => latest.get(digest) ?? null));
  expect(tables[0].size).toBe(latest.size);
});

test("each condition is checked against its own key's state, and against the earlier records of the batch", () => {
  const version = { offset: 7, leaderEpoch: 2 };
  const stored = { ...version, timestampMs: 1, isTombstone: false };
  const rows = [
    { key: "plain" },
    { key: "matches", expected: version, state: stored },
    {
      key: "older",
      expected: { ...version, offset: 6 },
      state: stored,
      failure: { reason: "mismatch", current: version },
    },
    {
      key: "epoch",
      expected: { ...version, leaderEpoch: 1 },
      state: stored,
      failure: { reason: "mismatch", current: version },
    },
    { key: "absent", expected: version, state: null, failure: { reason: "mismatch", current: null } },
    { key: "deleted", expected: null, state: { ...stored, isTombstone: true } },
    { key: "open", expected: null, state: "transaction" as const, failure: { reason: "transaction" } },
    { key: "plain", expected: null, state: null, failure: { reason: "repeated" } },
    // The earlier record of this key has failed, so it will not be written.
    { key: "older", expected: version, state: stored },
  ].map((row, index) => ({ ...row, index }));
  const conditional = rows.slice(1);
  expect(
    failedConditions(
      rows.map(({ key }) => key),
      conditional.map(({ index, expected = null }) => ({ index, expected })),
      conditional.map(({ state = null }) => state),
    ),
  ).toEqual(rows.flatMap(({ index, failure }) => (failure ? { index, ...failure } : [])));
});
