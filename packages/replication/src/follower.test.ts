import { describe, expect, test } from "vitest";
import { ScriptedPartition } from "../test/scripted-partition.ts";
import { type BatchSpec, makeBatch } from "../test/test-batch.ts";

const batch = (baseOffset: number, spec: Partial<BatchSpec> = {}) =>
  makeBatch({ value: 1, baseOffset, leaderEpoch: 1, ...spec }).bytes;
const joined = (...parts: Uint8Array[]) => Uint8Array.from(parts.flatMap((part) => [...part]));
const range = ({ log }: ScriptedPartition) => [log.logStartOffset, log.logEndOffset];
const CORRUPT = { kind: "retry", error: "CORRUPT_MESSAGE" };

/** A follower in epoch 2 with two records of epoch 1, of which one is committed. */
function following(uncleanLeaderElection = false) {
  const replica = new ScriptedPartition().assign({ leader: 2 });
  replica.receive({ records: joined(batch(0), batch(1)), highWatermark: 1 });
  replica.commit().assign({ leader: 3, leaderEpoch: 2 }, { uncleanLeaderElection });
  replica.effects.length = 0;
  return replica;
}

test.each([
  ["a partial last batch", joined(batch(2), batch(3).subarray(0, 30)), { kind: "applied", advanced: true }, 3],
  ["only a known batch", batch(1), { kind: "applied", advanced: false }, 2],
  ["an unknown magic byte", joined(batch(2), batch(3).with(16, 9)), CORRUPT, 3],
  ["a wrong checksum", batch(2).with(-1, 9), CORRUPT, 2],
  ["a future epoch", batch(2, { leaderEpoch: 3 }), CORRUPT, 2],
  ["a past epoch", batch(2, { leaderEpoch: 0 }), CORRUPT, 2],
  ["a batch across the log end", batch(1, { records: 2 }), CORRUPT, 2],
])("a response with %s is applied as far as it is valid", (_what, records, outcome, end) => {
  const replica = following();
  expect(replica.receive({ records, divergingEpoch: { epoch: -1, endOffset: -1 } })).toEqual(outcome);
  expect([range(replica), replica.effects.length]).toEqual([[0, end], 0]);
});

test("the leader's offsets are adopted once the records are durable, and never move back", () => {
  const replica = following();
  replica.receive({ records: batch(2), highWatermark: 9, logStartOffset: 3 });
  replica.receive();
  expect(replica.commit().effects).toMatchObject(
    [2, 3].flatMap((offset) => [
      { type: "highWatermark", highWatermark: offset },
      { type: "logStart", logStartOffset: offset },
    ]),
  );
});

describe("OFFSET_OUT_OF_RANGE", () => {
  const error = "OFFSET_OUT_OF_RANGE";

  test.each([
    [3, false],
    [0, true],
  ])("restarts the log at the leader's start %i (unclean: %s)", (logStartOffset, unclean) => {
    const replica = following(unclean);
    expect(replica.receive({ error, logStartOffset })).toEqual({ kind: "truncated" });
    expect(range(replica)).toEqual([logStartOffset, logStartOffset]);
    expect(replica.effects).toMatchObject([
      { type: "truncated", from: 2, to: logStartOffset },
      { type: "logStart", logStartOffset },
    ]);
  });

  test("never discards records that a clean leader lacks", () => {
    const replica = following();
    expect(replica.receive({ error, logStartOffset: -1 })).toEqual({ kind: "retry", error });
    expect(replica.receive({ error, logStartOffset: 2, highWatermark: 2 }).kind).toBe("failed");
    expect(replica.effects).toMatchObject([{ type: "failed", fromOffset: 2 }]);
    expect([range(replica), replica.partition.nextFetch()]).toEqual([[0, 2], null]);
  });

  test("moves an empty log back, also to the start of a batch", () => {
    const replica = following();
    for (const logStartOffset of [9, 5]) replica.receive({ error, logStartOffset });
    replica.receive({ records: batch(4, { records: 3 }) });
    expect(range(replica)).toEqual([4, 7]);
  });
});

describe("a leader that has purged records (F22, F23)", () => {
  const purged = (upTo: number, cleanedTo = upTo, isLeaderDamaged = false) => ({
    purged: { upTo, cleanedTo, isLeaderDamaged },
  });

  test("makes a replica below that offset copy the log again, once, unless the leader is damaged", () => {
    const replica = following();
    expect(replica.receive(purged(2)).kind).toBe("applied");
    expect(replica.receive(purged(3, 3, true))).toEqual(CORRUPT);
    expect(replica.receive(purged(3)).kind).toBe("truncated");
    expect(replica.effects[0]).toMatchObject({ type: "outdated", logEndOffset: 2, purgedTo: 3 });
    for (const offset of [0, 1]) replica.receive({ ...purged(3 + offset), records: batch(offset) });
    expect(range(replica)).toEqual([0, 2]);
  });

  test.each([
    ["continues", 5, null, false, "applied", 2],
    ["restarts if more was purged than its sources had compacted", 6, null, false, "truncated", 0],
    ["restarts after an unclean election", 5, null, true, "truncated", 0],
    ["returns to the start of an open transaction", 5, 1, false, "truncated", 1],
    ["restarts if a transaction was open all along", 5, 0, false, "truncated", 0],
  ])("takes over a copy, which %s", (_what, upTo, openAt, uncleanLeaderElection, kind, end) => {
    const replica = new ScriptedPartition().assign({ leader: 2 });
    const open = { producerId: 1, baseSequence: 0, isTransactional: true };
    for (const at of [0, 1])
      replica.receive({ ...purged(4, 5 + at), records: batch(at, at === openAt ? open : {}), highWatermark: 9 });
    replica.commit().assign({ leader: 3, leaderEpoch: 2 }, { uncleanLeaderElection });
    expect([replica.receive(purged(upTo, 9)).kind, range(replica)]).toEqual([kind, [0, end]]);
    expect(replica.effects.some(({ type }) => type === "outdated")).toBe(end === 0);
    expect(replica.receive(purged(9)).kind).toBe("applied");
  });
});
