import type { TailStart } from "@vitrine/kafka-client";
import type { QuotaState } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, test, vi } from "vitest";
import { failCalls, holdCalls } from "../../../test/engine-calls.ts";
import { append, logRecord, offsetsOf, positionsAt } from "../../../test/log-records.ts";
import { advance, finish, settle, stopClock, timed } from "../../../test/stopped-clock.ts";
import { TailGateway } from "../../../test/tail-gateway.ts";
import { TOPIC, type TransactionalEngine } from "../../../test/transactional-engine.ts";
import { cursorAt } from "../reader/reader-state.ts";
import { SharedRecord } from "./state/shared-record.ts";
import { type MemberOptions, TailMember } from "./tail-member.ts";
import { ATTACHED } from "../../../../kafka-client/test/fake-engine.ts";

const RECORD_BYTES = new SharedRecord(logRecord()).sizeBytes;
const EARLIEST = { from: "earliest" } as const;
const QUOTA = {} as QuotaState;

/** Three partitions with records at the times 10, 20 and 30, and one member that is not attached. */
function start(limits?: ConstructorParameters<typeof TailGateway>[1]) {
  stopClock();
  const gateway = new TailGateway(3, limits);
  const { engine, tails } = gateway;
  for (const partition of [0, 1, 2])
    for (const timestampMs of [10, 20, 30]) append(engine, [{ timestampMs }], partition);
  const join = (options: Partial<MemberOptions> = {}) => {
    const context = gateway.contextOf("ann");
    const owner = { notify: () => {}, close: () => member.close() };
    const member: TailMember = new TailMember(context, { topic: TOPIC, isolation: "committed", ...options }, owner);
    /** The offsets at which it was admitted, or null. */
    const attach = async (from: TailStart = { from: "latest" }) =>
      (await member.attach(engine.topic(TOPIC)!, from)) && offsetsOf(member.positions());
    return { member, attach, context };
  };
  return { gateway, engine, tails, join, first: join(), tail: () => tails.tailOf("", TOPIC, "committed") };
}

describe("admission", () => {
  test("a feed starts with the second reader, and the tail is forgotten when both are gone (TL1)", async () => {
    const { first, join, tail } = start();
    const used = tail();
    expect(await first.attach()).toBeNull();
    join().member.close();
    const second = join();
    expect([await second.attach(), first.member.isDone, first.member.poll()]).toEqual([[3, 3, 3], true, null]);
    second.member.close();
    expect(await first.attach()).toEqual([3, 3, 3]);
    first.member.close();
    expect(tail()).toBe(used);
    await advance(6_000, 6_000);
    const next = tail();
    join().member.close();
    expect([next === used, next === tail()]).toEqual([false, false]);
  });

  test.each<[TailStart, number[], isForCompacted: boolean]>([
    [EARLIEST, [0, 0, 0], false],
    [{ from: "last", count: 1 }, [2, 2, 2], false],
    [{ from: "timestamp", timestampMs: 20 }, [1, 1, 1], false],
    [{ from: "latest" }, [3, 3, 3], true],
    [cursorAt(positionsAt(1)), [1, 0, 0], true],
    [{ ...cursorAt(positionsAt(1)), otherwise: "latest" }, [1, 3, 3], true],
  ])("%j attaches at %j, and in a compacted topic: %s", async (from, offsets, isForCompacted) => {
    const { join, engine } = start();
    expect(await join().attach(from)).toEqual(offsets);
    engine.byName.get(TOPIC)!.config = new Map([["cleanup.policy", "compact,delete"]]);
    expect(await join().attach(from)).toEqual(isForCompacted ? offsets : null);
  });

  test("a round lists and reads only its readers' partitions, which need a leader (TL1 TL4)", async () => {
    const { join, engine, tail } = start();
    engine.setLeader(TOPIC, 2, -1);
    const attach = (...all: Partial<MemberOptions>[]) => Promise.all(all.map((options) => join(options).attach()));
    expect(await attach({ partitions: [0] }, { partitions: [0, 1] }, {}, { partitions: [9] })).toEqual([
      [3],
      [3, 3],
      null,
      null,
    ]);
    expect([[...tail().feed!.state.buffers.keys()], engine.count(ApiKey.ListOffsets)]).toEqual([[0, 1], 4]);
    engine.setLeader(TOPIC, 2, 1);
    expect(await attach({ partitions: [0] }, {})).toEqual([[3], [3, 3, 3]]);
  });

  test.each([
    [50, 3_000],
    [700, 15_000],
  ])("%i readers wait %i ms for a feed that gets no response", async (count, waitMs) => {
    const { first, join, engine } = start();
    for (let others = 1; others < count; others++) join();
    holdCalls(engine, ApiKey.Fetch);
    expect(await timed(first.attach(), 500)).toEqual([null, waitMs]);
  });

  test.each<[string, (engine: TransactionalEngine, members: TailMember[]) => unknown]>([
    ["the bounds are denied", (engine) => failCalls(engine, ApiKey.ListOffsets, "TOPIC_AUTHORIZATION_FAILED")],
    ["the topic is recreated", (engine) => engine.create(TOPIC, 3)],
    ["all readers leave", (_engine, members) => members.map((member) => member.close())],
  ])("no feed starts if %s during the round", async (_name, change) => {
    const { first, join, engine, tail } = start();
    const [second, used] = [join(), tail()];
    const attached = second.attach();
    change(engine, [first.member, second.member]);
    expect(tail()).toBe(used);
    expect([await finish(attached, 500), engine.count(ApiKey.Fetch)]).toEqual([null, 0]);
    expect(tail() === used).toBe(used.members.size > 0);
  });

  test("a reader of the previous topic, or one that has left, stays out of a round", async () => {
    const { join, engine, tails } = start();
    const outdated = join().attach();
    engine.create(TOPIC, 1);
    const leaving = join();
    const attached = [outdated, join().attach(), leaving.attach()];
    leaving.member.close();
    expect((await Promise.all(attached)).slice(0, 2)).toEqual([null, [0]]);
    expect([await leaving.attach(), tails.sharedReaders, tails.privateReaders]).toEqual([null, 1, 2]);
  });

  test("a round restarts a feed that has not noticed a truncation (TL8)", async () => {
    const { first, join, engine } = start();
    const second = join();
    await first.attach();
    await settle();
    engine.log(1).batches.pop();
    engine.log(1).end = 2;
    expect([await second.attach(), first.member.isDone]).toEqual([[3, 2, 3], true]);
  });

  test.each([
    [8, false],
    [9, true],
  ])("a feed that is held back %i records, with room for 8, is restarted: %s (TL7)", async (lag, isRestarted) => {
    const { first, join, engine } = start({ partitionBytes: 8 * RECORD_BYTES });
    const second = join({ partitions: [0] });
    await first.attach();
    append(engine, 3);
    await settle();
    append(engine, lag);
    expect([await second.attach(), first.member.isDone]).toEqual([[6 + lag], isRestarted]);
  });

  test("the buffer is not extended for a reader that the key index serves (TL18)", async () => {
    const { join, engine } = start();
    engine.log(0).end = 10_000;
    append(engine, 1);
    const { attach } = join({ filter: { key: "a" } });
    expect(await attach(EARLIEST)).toBeNull();
    Object.assign(engine, ATTACHED);
    expect(await attach(EARLIEST)).toEqual([0, 0, 0]);
  });
});

describe("limits", () => {
  test.each(["permission", "quota", "topic"])(
    "a change of its %s detaches a reader before the next event (TL13)",
    async (what) => {
      const { gateway, join, engine } = start();
      const { member, attach, context } = join();
      await attach(EARLIEST);
      expect(member.poll()).toMatchObject({ type: "records" });
      if (what === "quota") vi.spyOn(context.engine, "quota").mockReturnValue(QUOTA);
      if (what === "topic") vi.spyOn(context.engine, "topic").mockReturnValue(undefined);
      if (what === "permission") gateway.revoke("ann");
      else engine.changed();
      expect([member.poll(), member.isDone, member.mayAttach]).toEqual([null, true, false]);
      expect(offsetsOf(member.positions())).toEqual([3, 0, 0]);
    },
  );

  test("no reader attaches while the feed's user has a quota", () => {
    const { join, engine } = start();
    const { member, context } = join();
    engine.quotas.set("fetch", QUOTA);
    vi.spyOn(context.engine, "quota").mockReturnValue(null);
    expect(member.mayAttach).toBe(false);
  });

  test("a reader holds one private slot until it attaches or closes (TL14)", async () => {
    const { first, join, tails } = start();
    const second = join();
    for (const { member } of [first, first, second]) member.takePrivateSlot();
    await first.attach();
    expect(tails.privateStreams.open).toBe(1);
    second.member.close();
    expect(tails.privateStreams.open).toBe(0);
  });

  test("above the total limit, the largest buffers shrink to equal shares of three quarters (TL3)", async () => {
    const { join, engine, tails, tail } = start({ totalBytes: 16 * RECORD_BYTES });
    await join().attach();
    for (const [partition, count] of [8, 2, 6].entries()) append(engine, count, partition);
    await settle();
    const sizesAfter = (added: number) => {
      for (let count = 0; count < added; count++) tails.reserve([new SharedRecord(logRecord())]);
      return Array.from(tail().feed!.state.buffers.values(), ({ sizeBytes }) => sizeBytes / RECORD_BYTES);
    };
    expect([sizesAfter(1), sizesAfter(1), tails.sizeBytes]).toEqual([[8, 2, 6], [5, 2, 5], 12 * RECORD_BYTES]);
  });
});
