import { type Discard, Offset, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { Disk } from "../test/disk.ts";
import { makeBatch } from "../test/test-batch.ts";
import { LOG_KEY, TOPIC_ID } from "../test/test-node.ts";
import {
  CALM_MS,
  LeaderWrites,
  MARKS_MAX,
  STORED_CHANGES_MAX,
  STORED_MARKS_MAX,
  UNREPORTED_MAX,
} from "./leader-writes.ts";

/** A log with its own books: how the record at each offset got there. */
class Replica {
  readonly #disk = new Disk(1);
  readonly books: { epoch: number; how: "leader" | "all" | "copied" }[] = [];
  log = this.#open();
  writes = new LeaderWrites(this.log);
  nowMs = 0;

  #open() {
    return this.#disk
      .open()
      .create({ topicId: TOPIC_ID, topicName: "t", key: LOG_KEY, partition: 0, retentionClass: "d" });
  }

  append(epoch: number, how: "leader" | "all" | "copied", records = 1): this {
    if (how !== "copied") this.writes.beforeAppend(epoch, how, this.nowMs);
    this.log.append(makeBatch({ value: 1, records, baseOffset: this.log.logEndOffset, leaderEpoch: epoch }));
    for (let count = 0; count < records; count++) this.books.push({ epoch, how });
    return this;
  }

  alternate(epoch: number, batches: number): this {
    for (let at = 0; at < batches; at++) this.append(epoch, at % 2 === 0 ? "leader" : "all");
    return this;
  }

  crash(): this {
    this.#disk.submitWrites();
    this.#disk.commit();
    this.#disk.crash(0);
    this.log = this.#open();
    this.writes = new LeaderWrites(this.log);
    return this;
  }

  truncate(offset: number, unclean = false): readonly Discard[] {
    const discards = this.writes.truncateTo(Offset(offset), 2, { unclean });
    this.books.length = this.log.logEndOffset;
    return discards;
  }
}

test("DW1 DW4 a truncation reports each epoch that the replica led, and nothing that it copied", () => {
  const replica = new Replica().append(1, "all", 2).append(1, "leader", 3).append(2, "copied", 4).crash();
  replica.append(3, "leader").append(3, "all", 2).append(4, "copied");
  const common = { isExact: true, newLeaderId: 2 };
  expect(replica.truncate(0)).toEqual([
    { ...common, leaderEpoch: 1, fromOffset: 0, toOffset: 5, acknowledged: 3, cause: "restart", isExact: false },
    { ...common, leaderEpoch: 3, fromOffset: 9, toOffset: 12, acknowledged: 1, cause: "leader-change" },
  ]);
});

test("DW4 after a crash, the count is an upper bound, because the last responses may not have been sent", () => {
  const written = () => new Replica().append(1, "leader", 2);
  expect(written().truncate(0)).toMatchObject([{ acknowledged: 2, isExact: true }]);
  expect(written().crash().truncate(0)).toMatchObject([{ acknowledged: 2, isExact: false }]);
});

test("DW4 a truncation below the high watermark is attributed to an unclean election", () => {
  const replica = new Replica().append(1, "all").append(1, "all");
  replica.log.setHighWatermark(Offset(1));
  expect(replica.truncate(0, true)).toMatchObject([{ cause: "unclean-election", acknowledged: 0 }]);
});

test("DW2 constant acks store one mark, and alternating acks soon store no more", () => {
  const replica = new Replica().append(1, "leader");
  const first = replica.log.leaderWrites;
  replica.nowMs += 2 * CALM_MS;
  expect(replica.append(1, "leader").log.leaderWrites).toBe(first);
  const mixed = replica.alternate(1, STORED_CHANGES_MAX + 2).log.leaderWrites;
  for (let round = 0; round < 10; round++) {
    replica.nowMs += CALM_MS / 2;
    expect(replica.alternate(1, 4).log.leaderWrites).toBe(mixed);
  }
});

test("DW2 DW3 the count of mixed acks is exact in the same process, and an upper bound after a crash", () => {
  expect(new Replica().alternate(1, 40).truncate(0)).toMatchObject([{ acknowledged: 20, isExact: true }]);
  const bound = 40 - STORED_CHANGES_MAX / 2;
  expect(new Replica().alternate(1, 40).crash().truncate(0)).toMatchObject([{ acknowledged: bound, isExact: false }]);
});

test("DW2 after a calm, acks=all writes are known as such across a crash", () => {
  const replica = new Replica().alternate(1, 40);
  replica.nowMs += CALM_MS;
  expect(replica.append(1, "all", 5).crash().truncate(40)).toMatchObject([{ acknowledged: 0, isExact: true }]);
});

test("DW3 the marks are bounded while the high watermark is stuck, and dropped when it advances", () => {
  const replica = new Replica();
  for (let at = 0; at < MARKS_MAX; at++) replica.alternate(1, 2).nowMs += CALM_MS;
  expect(replica.log.leaderWrites.marks).toHaveLength(STORED_MARKS_MAX);
  const [discard] = replica.truncate(2);
  expect([discard!.isExact, discard!.acknowledged >= MARKS_MAX - 1]).toEqual([false, true]);
  replica.log.setHighWatermark(replica.log.logEndOffset);
  expect(replica.append(2, "all").log.leaderWrites.marks).toEqual([[2, 2, "all"]]);
});

test("DW1 marks that an earlier release has left behind cover none of the records that it copied", () => {
  const replica = new Replica().append(1, "leader", 2).append(1, "all").append(1, "leader", 3);
  replica.log.truncateTo(Offset(2));
  expect(replica.append(2, "copied", 9).crash().truncate(2)).toEqual([]);
});

test("DW5 unreported discards survive a crash and a restart of the log, and the largest are kept", () => {
  const replica = new Replica();
  for (let epoch = 1; epoch <= UNREPORTED_MAX + 1; epoch++)
    replica.append(epoch, epoch === 3 ? "all" : "leader").truncate(0);
  replica.log.truncateFullyAndStartAt(Offset(50));
  const { unreported } = replica.crash().log.leaderWrites;
  expect(unreported.map(({ acknowledged }) => acknowledged)).toEqual(Array.from({ length: UNREPORTED_MAX }, () => 1));
});

test("DW1 to DW4 generated histories agree with the books", () => {
  const seen = { exact: 0, bounded: 0 };
  for (let seed = 1; seed <= 200; seed++) {
    const random = seededRandom(seed);
    const below = (limit: number) => random.nextUint32() % limit;
    const replica = new Replica();
    for (let epoch = 1; epoch <= 12; epoch++) {
      const kinds = ([["copied"], ["all"], ["leader"], ["all", "leader"]] as const)[below(4)]!;
      for (let batches = below(30); batches > 0; batches--) {
        replica.append(epoch, kinds[below(kinds.length)]!, 1 + below(3));
        replica.nowMs += below(20) === 0 ? CALM_MS : 1;
        if (below(25) === 0) replica.log.setHighWatermark(replica.log.logEndOffset);
      }
      if (below(3) === 0) replica.crash();
      if (below(2) === 0) continue;
      const { highWatermark, logEndOffset } = replica.log;
      const before = [...replica.books];
      const discards = replica.truncate(highWatermark + below(logEndOffset - highWatermark + 1));
      const removed = before.map((entry, offset) => ({ ...entry, offset })).slice(replica.books.length);
      const own = [
        ...Map.groupBy(
          removed.filter(({ how }) => how !== "copied"),
          (entry) => entry.epoch,
        ),
      ];
      expect(
        discards.map((one) => [one.leaderEpoch, one.fromOffset, one.toOffset]),
        `seed ${seed}`,
      ).toEqual(own.map(([led, entries]) => [led, entries[0]!.offset, entries.at(-1)!.offset + 1]));
      for (const [at, { acknowledged, isExact }] of discards.entries()) {
        const expected = own[at]![1].filter(({ how }) => how === "leader").length;
        expect(isExact ? acknowledged : Math.min(acknowledged, expected), `seed ${seed}`).toBe(expected);
        seen[isExact ? "exact" : "bounded"]++;
      }
    }
  }
  expect(Math.min(seen.exact, seen.bounded)).toBeGreaterThan(20);
});
