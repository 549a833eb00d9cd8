import { errorFromCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import { newTxnOffsetCommitRequest, type TxnOffsetCommitRequest } from "@vitrine/protocol/types";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { ReplyOf } from "../../src/group/coordinator-types.ts";
import { errorOf, TestGroup } from "./test-group.ts";

function commitInTransaction(
  group: TestGroup,
  producerId: number,
  offset: number,
  by: Partial<Pick<TxnOffsetCommitRequest, "memberId" | "generationId" | "groupInstanceId">> = {},
): ErrorName | null {
  const partitions = [{ partitionIndex: 0, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: "" }];
  const topics = [{ name: "t", partitions }];
  const request = newTxnOffsetCommitRequest({ groupId: "g", producerId, producerEpoch: 0, topics, ...by });
  const token = group.send({ type: "commitTransactionOffsets", request, topicIds: new Map() });
  const reply = group.responseTo<ReplyOf<"commitTransactionOffsets">>(token);
  return reply && errorOf(reply.topics[0]!.partitions[0]!);
}

function end(group: TestGroup, producerId: number, commits: boolean): ErrorName | null {
  const marker = { producerId, producerEpoch: 0, coordinatorEpoch: 1, commits, transactionVersion: 2 };
  return group.responseTo(group.send({ type: "endTransaction", marker }));
}

/** The result of OffsetFetch with `requireStable`. */
function stable(group: TestGroup): number | ErrorName {
  const reply = group.responseTo<ReplyOf<"fetchOffsets">>(group.sendFetch("t", true))!;
  const { errorCode, committedOffset } = reply.topics[0]!.partitions[0]!;
  return errorCode === 0 ? committedOffset : errorFromCode(errorCode).name;
}

describe("offsets in transactions", () => {
  test.each([
    ["commit", true, 5],
    ["abort", false, 1],
  ])("GC55 GC56 are invisible before the %s", (_end, commits, seen) => {
    const group = new TestGroup();
    group.commit(1);
    expect(commitInTransaction(group, 7, 5)).toBe("NONE");
    expect([group.fetch(), stable(group)]).toEqual([1, "UNSTABLE_OFFSET_COMMIT"]);
    group.failOver();
    expect([group.fetch(), stable(group)]).toEqual([1, "UNSTABLE_OFFSET_COMMIT"]);
    expect(end(group, 7, commits)).toBe("NONE");
    expect([group.fetch(), stable(group)]).toEqual([seen, seen]);
    group.failOver();
    expect(group.fetch()).toBe(seen);
  });

  test("GC55 take effect when the marker is committed", () => {
    const group = new TestGroup();
    commitInTransaction(group, 7, 5);
    group.commitsAtOnce = false;
    expect(end(group, 7, true)).toBeNull();
    expect(group.fetch()).toBe(-1);
    group.failOver();
    expect(stable(group)).toBe("UNSTABLE_OFFSET_COMMIT");
  });

  test("GC55 are validated by member and generation if the producer sends them", () => {
    const { test: group, ids } = TestGroup.stable(1);
    const memberId = ids[0]!;
    expect(commitInTransaction(group, 7, 5, { memberId, generationId: 1 })).toBe("NONE");
    expect(commitInTransaction(group, 7, 5, { memberId, generationId: 0 })).toBe("ILLEGAL_GENERATION");
    expect(commitInTransaction(group, 7, 5, { memberId: "?", generationId: 1 })).toBe("UNKNOWN_MEMBER_ID");
    expect(commitInTransaction(group, 7, 6)).toBe("NONE");
    expect(commitInTransaction(new TestGroup(), 7, 5, { memberId, generationId: 1 })).toBe("ILLEGAL_GENERATION");
  });

  test("GC57 a later non-transactional commit wins", () => {
    const group = new TestGroup();
    commitInTransaction(group, 7, 5);
    group.commit(2);
    end(group, 7, true);
    expect(group.fetch()).toBe(2);
  });

  test("GC58 a deleted offset stays deleted", () => {
    const group = new TestGroup();
    commitInTransaction(group, 7, 5);
    group.forget({ id: null, name: "t" });
    expect(stable(group)).toBe(-1);
    end(group, 7, true);
    expect([group.fetch(), stable(group)]).toEqual([-1, -1]);
  });

  test("GC58 offsets with a pending transaction do not expire", () => {
    const group = new TestGroup({ offsetsRetentionMs: 1_000, offsetsRetentionCheckIntervalMs: 500 });
    group.commit(1);
    commitInTransaction(group, 7, 5);
    group.pass(10_000);
    expect([group.fetch(), group.line]).toEqual([1, "Empty 0 (0)"]);
    end(group, 7, false);
    group.pass(10_000);
    expect([group.fetch(), group.line]).toEqual([-1, "none"]);
  });

  test("GC59 an offset that an open transaction may change is not rewritten", () => {
    const group = new TestGroup();
    group.commit(1);
    const [record] = group.coordinator.records();
    expect(group.coordinator.newest(record!)).toEqual(record);
    commitInTransaction(group, 7, 5);
    expect(group.coordinator.newest(record!)).toBe("unsettled");
    end(group, 7, true);
    expect(group.coordinator.newest(record!)).toMatchObject({ value: { offset: 5, topicId: ZERO_UUID } });
  });

  test("random histories agree with a plain list (GC55 GC57 GC61)", async () => {
    const producer = fc.nat(2);
    const step = fc.oneof(
      fc.record({ do: fc.constant("commit" as const) }),
      fc.record({ do: fc.constant("transaction" as const), producer }),
      fc.record({ do: fc.constant("end" as const), producer, commits: fc.boolean() }),
      fc.record({ do: fc.constant("failOver" as const) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const group = new TestGroup();
        const open = new Map<number, number>();
        let latest = -1;
        steps.forEach((each, offset) => {
          if (each.do === "failOver") group.failOver();
          else if (each.do === "commit") {
            group.commit(offset);
            latest = offset;
          } else if (each.do === "transaction") {
            commitInTransaction(group, each.producer, offset);
            open.set(each.producer, offset);
          } else {
            end(group, each.producer, each.commits);
            if (each.commits) latest = Math.max(latest, open.get(each.producer) ?? -1);
            open.delete(each.producer);
          }
          expect([group.fetch(), stable(group)]).toEqual([latest, open.size > 0 ? "UNSTABLE_OFFSET_COMMIT" : latest]);
        });
      }),
      { numRuns: 100 },
    );
  });
});
