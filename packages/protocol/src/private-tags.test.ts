/** What one node writes into a private tag, another reads back unchanged. A malformed tag reads as null. */
import { type Uuid, uuidFromBytes, uuidToBytes } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { COMPACTION_TAG, compactionQueryOf } from "./compaction-tags.ts";
import * as conditions from "./condition-tags.ts";
import * as keySearch from "./key-search-tags.ts";
import { missingProducersOf, producerFilterOf, withMissingProducers, withProducerFilter } from "./producer-tags.ts";
import { readUuid, uuidBytes } from "./recent-uuids.ts";
import { shareStateOf, shareStateReadResult, shareStateWrite } from "./share-state-messages.ts";
import type { ShareState } from "./share-state.ts";
import { jsonTag, numbersTag, tagJson, tagNumbers, type UnknownTag } from "./tags.ts";

const tagged = (...unknownTags: UnknownTag[]) => ({
  unknownTags: [{ tag: 1, data: new Uint8Array(8) }, ...unknownTags],
});
const offset = fc.maxSafeNat();
/** Ranges that ascend and do not touch. */
const ranges = fc.uniqueArray(offset, { minLength: 2 }).map((values) => {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted.flatMap((upTo, at) => (at % 2 === 1 ? [{ from: sorted[at - 1]!, upTo }] : []));
});
const topic = { topicId: fc.string(), partitionCount: fc.nat() };

function expectRoundTrip<Value>(values: fc.Arbitrary<Value>, roundTrip: (value: Value) => unknown): Promise<void> {
  return fc.assert(
    fc.property(values, (value) => {
      expect(roundTrip(value)).toEqual(value);
    }),
    { numRuns: 30 },
  );
}

test("numbers are big-endian 64-bit integers, and JSON survives in any script and length", async () => {
  expect(Buffer.from(numbersTag(7, [-2, 2 ** 40 + 3]).data).toString("hex")).toBe("fffffffffffffffe0000010000000003");
  await expectRoundTrip(fc.array(fc.maxSafeInteger()), (values) => tagNumbers(tagged(numbersTag(7, values)), 7));
  const texts = fc.string({ unit: "binary" }).map((text) => [text, "long".repeat(3_000)]);
  await expectRoundTrip(texts, (value) => tagJson(tagged(jsonTag(7, value)), 7));
});

test("conditions and key lookups", async () => {
  const version = fc.option(fc.record({ offset, leaderEpoch: fc.nat() }));
  const list = fc.array(version).map((all) => all.map((expected, at) => ({ index: 2 * at, expected })));
  const write = (value: conditions.BatchConditions) =>
    conditions.conditionsOf(tagged(...conditions.conditionalBatchTags(new Uint8Array(3), value)));
  await expectRoundTrip(fc.record({ ...topic, conditions: list }), write);
  const repeated = [0, 4, 4].map((index) => ({ index, expected: null }));
  expect(write({ topicId: "t", partitionCount: 1, conditions: repeated })).toBeNull();
  await expectRoundTrip(fc.record({ ...topic, keys: fc.array(fc.uint8Array()) }), (query) =>
    conditions.latestQueryOf(tagged(...conditions.latestQueryTags(query))),
  );
  const [ends] = conditions.latestQueryTags({
    topicId: "t",
    partitionCount: 1,
    keys: [new Uint8Array(1), new Uint8Array(2)],
  });
  const short = { tag: conditions.CONDITION_BYTES_TAG, data: new Uint8Array(2) };
  expect(conditions.latestQueryOf(tagged(ends!, short))).toBeNull();
});

test("key searches and their results", async () => {
  const order = fc.constantFrom("newest", "oldest");
  await expectRoundTrip(fc.record({ hash: fc.nat(), from: offset, upTo: offset, order }), (query) =>
    keySearch.keyQueryOf(tagged(keySearch.keyQueryTag(query))),
  );
  await expectRoundTrip(fc.record({ spans: ranges, reached: offset, indexed: offset }), (result) =>
    keySearch.keyResultOf(tagged(keySearch.keyResultTag(result))),
  );
  const read = (query: keySearch.KeyReadQuery) => keySearch.keyReadOf(tagged(...keySearch.keyReadTags(query)));
  const hashes = fc.array(fc.nat(), { minLength: 1 });
  await expectRoundTrip(fc.record({ topicId: fc.string(), hashes, ranges, isCommitted: fc.boolean() }), read);
  const oneEmpty = [3, 2].map((upTo) => ({ from: 2, upTo }));
  expect(read({ topicId: "t", hashes: [1], ranges: oneEmpty, isCommitted: true })).toBeNull();
  expect(keySearch.keyBatchesOf(tagged(...keySearch.keyBatchesTags(Uint8Array.of(1, 2, 3, 4), [1, 1, 4])))).toEqual(
    [[1], [], [2, 3, 4]].map((bytes) => Uint8Array.from(bytes)),
  );
});

test("producer filters and compaction queries", async () => {
  await expectRoundTrip(fc.oneof(offset, fc.constantFrom<"open" | 0>("open", 0)), (filter) =>
    producerFilterOf(withProducerFilter({}, filter)),
  );
  expect(producerFilterOf(withProducerFilter({}))).toBeNull();
  await expectRoundTrip(fc.record({ omitted: fc.nat(2), mayHaveForgotten: fc.boolean() }), (missing) =>
    missingProducersOf(withMissingProducers({}, missing)),
  );
  const read = (query: unknown) => compactionQueryOf(tagged(jsonTag(COMPACTION_TAG, query)));
  const goals = fc.array(fc.tuple(fc.nat(), fc.option(offset)));
  await expectRoundTrip(
    fc.record({ id: fc.string(), start: fc.option(fc.record({ metadataOffset: offset, goals })) }),
    read,
  );
  for (const goal of [[-1, 2], [1, -2], [1], 1])
    expect(read({ id: "a", start: { metadataOffset: 1, goals: [[0, 1], goal] } })).toBeNull();
});

test("the state of a share partition, when it is written and when it is read", async () => {
  const fields = fc.record({
    state: fc.constantFrom("available", "complete", "archiving"),
    deliveryCount: fc.nat(100),
    availableAtMs: fc.oneof(fc.constant(0), offset),
    reason: fc.option(fc.string(), { freq: 2 }),
  });
  const states: fc.Arbitrary<ShareState> = fc.record({
    stateEpoch: fc.nat(),
    sequence: offset,
    startOffset: offset,
    ranges: fc
      .array(fields)
      .map((all) => all.map((one, at) => ({ ...one, firstOffset: 3 * at, lastOffset: 3 * at + 2 }))),
    totals: fc.record({ accepted: offset, failed: offset, lost: offset, failedAttempts: fc.integer({ min: 1 }) }),
  });
  await expectRoundTrip(states, (state) => shareStateOf(shareStateWrite(4, 9, state)));
  await expectRoundTrip(states, (state) => shareStateOf(shareStateReadResult(4, state)));
  const [state] = (await fc.sample(
    states.filter(({ ranges: all }) => all.length > 1),
    { numRuns: 1 },
  )) as [ShareState];
  expect(shareStateWrite(4, 9, state)).toMatchObject({ partition: 4, leaderEpoch: 9 });
  const overlapping = state.ranges.with(1, { ...state.ranges[1]!, firstOffset: 2 });
  expect(shareStateOf(shareStateWrite(4, 9, { ...state, ranges: overlapping }))).toBeNull();
});

test("cached UUIDs equal uncached ones, also if they differ in only one byte", () => {
  const all = Array.from({ length: 16 * 3 }, (_, index) => new Uint8Array(16).fill(7).with(index % 16, index >> 4));
  for (const bytes of [...all, ...all.toReversed()]) {
    const text: Uuid = uuidFromBytes(bytes, 0);
    expect(readUuid(Uint8Array.of(1, 2, 3, ...bytes), 3)).toBe(text);
    expect(uuidBytes(text)).toEqual(uuidToBytes(text));
  }
});
