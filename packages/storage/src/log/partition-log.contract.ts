/** The contract suite that every LogStore must pass, whatever its backend. Rule numbers refer to SPEC.md. */
import { Offset, Uuid } from "@vitrine/core";
import { afterEach, describe, expect, test } from "vitest";
import { appendAll, testBatch } from "../../test/log/batches.ts";
import { testSearches } from "../../test/log/searches-contract.ts";
import { descriptorOf, metadataDescriptor, type OpenStore, StoreDriver } from "../../test/log/store-driver.ts";
import { checkAgainstModel } from "../../test/log/store-model.ts";
import { testTransactions } from "../../test/log/transactions-contract.ts";
import type { PartitionLog } from "./partition-log.ts";

export { testBatch } from "../../test/log/batches.ts";
export {
  descriptorOf,
  metadataDescriptor,
  type LogStoreHarness,
  type OpenStore,
  StoreDriver,
} from "../../test/log/store-driver.ts";

export interface ContractOptions {
  /** Random histories to compare with the model. Default 100; fewer where opening a store takes time. */
  readonly runs?: number;
}

/** Small enough that all but the newest batches must be read cold. */
const SMALL_TAIL = 200;

const offsets = (log: PartitionLog) => ({
  start: log.logStartOffset,
  highWatermark: log.highWatermark,
  durable: log.durableEndOffset,
  end: log.logEndOffset,
});

/** Runs the suite over one implementation. */
export function describeLogStoreContract(name: string, openStore: OpenStore, options: ContractOptions = {}): void {
  describe(`log store contract: ${name}`, () => {
    let driver: StoreDriver | null = null;
    const open = async (tailBytesMax?: number) => {
      driver = await StoreDriver.open(openStore, tailBytesMax);
      return { driver, store: driver.store, log: driver.store.create(descriptorOf(0)) };
    };
    afterEach(async () => {
      await driver?.dispose();
      driver = null;
    });

    test("L1 an appended batch is readable immediately, byte for byte", async () => {
      const { driver: broker, log } = await open();
      const batch = testBatch({ baseOffset: 0, records: 3 });
      const sent = { meta: batch.meta, bytes: batch.bytes.slice() };
      log.append(sent);
      sent.bytes.fill(0);
      expect(await broker.readAll(log, 0, 3)).toEqual([batch]);
      expect(offsets(log)).toEqual({ start: 0, highWatermark: 0, durable: 0, end: 3 });
      await broker.commit();
      await broker.restart();
      const [read] = await broker.readAll(broker.log(log.descriptor.key), 0, 3);
      expect(read!.meta).toEqual(batch.meta);
      expect(Buffer.compare(read!.bytes, batch.bytes)).toBe(0);
    });

    test("L2 offsets and epochs of appended batches never decrease, and gaps are preserved", async () => {
      const { driver: broker, log } = await open();
      appendAll(log, { baseOffset: 0, records: 2, epoch: 3 }, { baseOffset: 7, epoch: 3 });
      expect(() => appendAll(log, { baseOffset: 7, epoch: 3 })).toThrow(/InvariantViolation|below/);
      expect(() => appendAll(log, { baseOffset: 8, epoch: 2 })).toThrow(/InvariantViolation|below/);
      expect(log.logEndOffset).toBe(8);
      const inHole = await broker.readAll(log, 3, 8);
      expect(inHole.map(({ meta }) => meta.baseOffset)).toEqual([7]);
    });

    test("L3 only a committed event moves the durable end, in ticket order, and nothing queued means no ticket", async () => {
      const { driver: broker, store, log } = await open();
      appendAll(log, { baseOffset: 0 });
      expect(store.nextTicket).toBe(1);
      expect([broker.submitWrites(), broker.submitWrites()]).toEqual([1, 1]);
      appendAll(log, { baseOffset: 1 });
      expect(broker.submitWrites()).toBe(2);
      expect(log.durableEndOffset).toBe(0);
      appendAll(log, { baseOffset: 2 });
      await broker.commit();
      expect(log.durableEndOffset).toBe(3);
      const tickets = broker.events.flatMap((event) => (event.type === "committed" ? [event.ticket] : []));
      expect(tickets).toEqual(tickets.toSorted((a, b) => a - b));
      expect(tickets.at(-1)).toBe(3);
      expect(store.committedTicket).toBe(3);
    });

    test("L4 the commit of a truncated batch never makes its replacement count as durable (T7)", async () => {
      const { driver: broker, log } = await open();
      appendAll(log, { baseOffset: 0 });
      await broker.commit();
      appendAll(log, { baseOffset: 1, payload: "first" });
      const first = broker.submitWrites();
      log.truncateTo(Offset(1));
      appendAll(log, { baseOffset: 1, epoch: 1, payload: "second" });
      const second = broker.submitWrites();
      while (broker.store.committedTicket < second) {
        expect(log.durableEndOffset).toBe(1);
        expect(log.durableEndOffset).toBeLessThanOrEqual(log.logEndOffset);
        await broker.step();
      }
      expect(first).toBeLessThan(second);
      expect(log.durableEndOffset).toBe(2);
      await broker.crash();
      const [, read] = await broker.readAll(broker.log(log.descriptor.key), 0, 2);
      expect(new TextDecoder().decode(read!.bytes.subarray(61))).toBe("second");
    });

    test("L4 truncation also rolls back the epoch cache and producer state", async () => {
      const { driver: broker, log } = await open();
      appendAll(
        log,
        { baseOffset: 0, epoch: 1, producerId: 7, baseSequence: 0 },
        { baseOffset: 1, epoch: 2, producerId: 7, baseSequence: 1 },
      );
      await broker.commit();
      log.truncateTo(Offset(1));
      expect(log.epochs.latestEpoch).toBe(1);
      const again = testBatch({ baseOffset: 1, epoch: 3, producerId: 7, baseSequence: 1 });
      expect(log.producers.check(again.meta)).toEqual({ kind: "ok" });
      await broker.restart();
      expect(broker.log(log.descriptor.key).producers.check(again.meta)).toEqual({ kind: "ok" });
      expect(broker.log(log.descriptor.key).epochs.entries).toEqual([{ epoch: 1, startOffset: 0 }]);
    });

    test("L5 a log is not truncated below its high watermark, unless the election was unclean", async () => {
      const { driver: broker, log } = await open();
      appendAll(log, { baseOffset: 0 }, { baseOffset: 1 }, { baseOffset: 2 });
      await broker.commit();
      log.setHighWatermark(Offset(2));
      expect(() => log.truncateTo(Offset(1))).toThrow(/high watermark/);
      log.truncateTo(Offset(1), { unclean: true });
      expect(offsets(log)).toEqual({ start: 0, highWatermark: 1, durable: 1, end: 1 });
    });

    test.each([SMALL_TAIL, 1 << 20])(
      "L9 a bound inside a batch leaves the batch out (tail of %i bytes)",
      async (tailBytesMax) => {
        const { driver: broker, log } = await open(tailBytesMax);
        appendAll(log, ...[0, 5, 10, 15].map((baseOffset) => ({ baseOffset, records: 5, payload: "x".repeat(50) })));
        await broker.commit();
        expect(await broker.readAll(log, 0, 7)).toHaveLength(1);
        expect(await broker.readAll(log, 16, 18)).toHaveLength(0);
      },
    );

    test.each([0, 4])(
      "L6 a truncation %i beyond the log end still removes epochs that start there (KAFKA-10706)",
      async (beyond) => {
        const { log } = await open();
        appendAll(log, { baseOffset: 0, epoch: 1 });
        log.assignEpochStart(2, Offset(1));
        log.truncateTo(Offset(1 + beyond));
        expect(log.epochs.entries).toEqual([{ epoch: 1, startOffset: 0 }]);
        expect(log.logEndOffset).toBe(1);
      },
    );

    test("L7 a full truncation durably resets the start, high watermark and end offsets (KAFKA-9491)", async () => {
      const { driver: broker, log } = await open();
      appendAll(log, { baseOffset: 0, epoch: 1 }, { baseOffset: 1, epoch: 1 });
      await broker.commit();
      log.truncateFullyAndStartAt(Offset(40));
      const reopened = { start: 40, highWatermark: 40, durable: 40, end: 40 };
      expect(offsets(log)).toEqual(reopened);
      expect([log.sizeBytes, log.epochs.latestEpoch]).toEqual([0, -1]);
      await broker.restart();
      const again = broker.log(log.descriptor.key);
      expect(offsets(again)).toEqual(reopened);
      appendAll(again, { baseOffset: 40, epoch: 2 });
      expect(await broker.readAll(again, 40, 41)).toHaveLength(1);
    });

    test("L8 the log start moves at once, exactly, and never above the high watermark", async () => {
      const { driver: broker, log } = await open();
      appendAll(log, { baseOffset: 0, records: 5, epoch: 1 }, { baseOffset: 5, records: 5, epoch: 2 });
      await broker.commit();
      log.setHighWatermark(Offset(10));
      expect(() => log.setLogStartOffset(Offset(11))).toThrow(/high watermark/);
      log.setLogStartOffset(Offset(7));
      log.setLogStartOffset(Offset(3));
      expect(log.logStartOffset).toBe(7);
      expect(log.epochs.entries).toEqual([{ epoch: 2, startOffset: 7 }]);
      const spec = { upTo: Offset(10), maxBytes: 1000 };
      expect(log.readTail({ ...spec, from: Offset(6) })).toEqual({
        kind: "out-of-range",
        logStartOffset: 7,
        logEndOffset: 10,
      });
      expect(log.readTail({ ...spec, from: Offset(11) })).toMatchObject({ kind: "out-of-range" });
      expect(await broker.readAll(log, 7, 10)).toHaveLength(1);
      await broker.restart();
      expect(broker.log(log.descriptor.key).logStartOffset).toBe(7);
    });

    test("L9 evicted batches are read from disk: at least one, then as many as fit below the end offset", async () => {
      const { driver: broker, log } = await open(SMALL_TAIL);
      const batches = Array.from({ length: 20 }, (_, i) =>
        testBatch({ baseOffset: i * 2, records: 2, payload: "x".repeat(i * 5) }),
      );
      for (const batch of batches) log.append(batch);
      await broker.commit();
      expect(log.readTail({ from: Offset(1), upTo: Offset(40), maxBytes: 1 }).kind).toBe("cold");
      const one = await broker.read(log, { from: Offset(1), upTo: Offset(40), maxBytes: 1 });
      expect(one).toEqual([batches[0]]);
      const fitting = await broker.read(log, { from: Offset(0), upTo: Offset(40), maxBytes: 61 + 66 });
      expect(fitting).toEqual(batches.slice(0, 2));
      const bounded = await broker.read(log, { from: Offset(2), upTo: Offset(5), maxBytes: 1000 });
      expect(bounded).toEqual([batches[1]]);
      expect(await broker.readAll(log, 0, 40)).toEqual(batches);
    });

    test("L62 replacing a range is atomic and durable, and updates the size and max timestamp exactly", async () => {
      const { driver: broker, log } = await open(SMALL_TAIL);
      const batches = Array.from({ length: 8 }, (_, i) => testBatch({ baseOffset: i * 2, records: 2, timestampMs: i }));
      for (const batch of batches) log.append(batch);
      await broker.commit();
      log.setHighWatermark(Offset(16));
      const changed = testBatch({ baseOffset: 6, records: 2, payload: "less", timestampMs: 2 });
      log.replace(Offset(2), Offset(8), [changed]);
      log.replace(Offset(12), Offset(16), [batches[6]!]);
      log.setCleanedTo(Offset(16), true);
      await broker.commit();
      const left = [batches[0]!, changed, batches[4]!, batches[5]!, batches[6]!];
      const check = async (it: PartitionLog) => {
        expect(await broker.readAll(it, 0, 16)).toEqual(left);
        expect(await broker.read(it, { from: Offset(3), upTo: Offset(16), maxBytes: 1 })).toEqual([changed]);
        expect(it.sizeBytes).toBe(left.reduce((sum, { bytes }) => sum + bytes.byteLength, 0));
        expect([it.maxTimestampMs, it.cleanedTo, it.cleanings]).toEqual([6, 16, 1]);
        expect((await broker.findTimestamp(it, 3, 16))?.meta.baseOffset).toBe(8);
        expect(offsets(it)).toEqual({ start: 0, highWatermark: 16, durable: 16, end: 16 });
      };
      await check(log);
      await broker.restart();
      await check(broker.log(log.descriptor.key));
      await broker.crash();
      await check(broker.log(log.descriptor.key));
    });

    test("L62 a replacement must be ordered and within a committed, durable range", async () => {
      const { driver: broker, log } = await open();
      const batches = [0, 1, 2].map((baseOffset) => testBatch({ baseOffset }));
      for (const batch of batches) log.append(batch);
      expect(() => log.replace(Offset(0), Offset(1), [])).toThrow(/are committed and durable/);
      await broker.commit();
      expect(() => log.replace(Offset(0), Offset(1), [])).toThrow(/are committed and durable/);
      log.setHighWatermark(Offset(2));
      expect(() => log.replace(Offset(0), Offset(3), [])).toThrow(/are committed and durable/);
      expect(() => log.replace(Offset(0), Offset(1), [batches[1]!])).toThrow(/order/);
      expect(() => log.replace(Offset(0), Offset(2), batches.slice(0, 2).reverse())).toThrow(/order/);
    });

    test("L12 a crash preserves committed writes and loses unsubmitted ones", async () => {
      const { driver: broker, log } = await open();
      appendAll(log, { baseOffset: 0 });
      await broker.commit();
      appendAll(log, { baseOffset: 1 });
      await broker.crash();
      const again = broker.log(log.descriptor.key);
      expect([again.logEndOffset, again.durableEndOffset]).toEqual([1, 1]);
      expect(await broker.readAll(again, 0, 1)).toHaveLength(1);
    });

    test("L13 epochs, producers, high watermark, vote and snapshot are restored together with their batches", async () => {
      const { driver: broker, store, log } = await open();
      const metadata = store.create(metadataDescriptor);
      const vote = { leaderEpoch: 4, leaderId: -1, votedId: 2, votedDirectoryId: Uuid("d0000000000000000000aA") };
      const snapshot = { endOffset: Offset(9), epoch: 3, bytes: new Uint8Array([1, 2, 3]) };
      appendAll(
        log,
        { baseOffset: 0, epoch: 1, producerId: 7, baseSequence: 0 },
        { baseOffset: 1, epoch: 3, producerId: 7, baseSequence: 1 },
      );
      appendAll(metadata, { baseOffset: 0, epoch: 4 });
      await broker.commit();
      log.setHighWatermark(Offset(2));
      log.assignEpochStart(5, Offset(2));
      store.saveQuorumState(vote);
      store.saveSnapshot(snapshot);
      const producers = log.producers.entries;
      await broker.commit();
      await broker.crash();
      const again = broker.log(log.descriptor.key);
      expect(again.epochs.entries).toEqual(log.epochs.entries);
      expect(again.producers.entries.map((entry) => entry.batches)).toEqual(producers.map((entry) => entry.batches));
      expect(again.producers.check(testBatch({ baseOffset: 2, producerId: 7, baseSequence: 1 }).meta).kind).toBe(
        "duplicate",
      );
      expect(again.highWatermark).toBe(2);
      expect(broker.store.quorumState).toEqual(vote);
      const loaded = broker.store.latestSnapshot()!;
      expect({ ...loaded, bytes: [...loaded.bytes] }).toEqual({ ...snapshot, bytes: [1, 2, 3] });
      expect(broker.log(metadataDescriptor.key).logEndOffset).toBe(1);
    });

    test("L14 a removed log is gone, and a new log with the same key starts empty", async () => {
      const { driver: broker, store, log } = await open(SMALL_TAIL);
      appendAll(log, ...Array.from({ length: 10 }, (_, i) => ({ baseOffset: i })));
      await broker.commit();
      store.remove(log.descriptor.key);
      expect(store.logs.has(log.descriptor.key)).toBe(false);
      const reopened = store.create(descriptorOf(0));
      expect(offsets(reopened)).toEqual({ start: 0, highWatermark: 0, durable: 0, end: 0 });
      appendAll(reopened, { baseOffset: 0, payload: "new" });
      await broker.commit();
      await broker.crash();
      const again = broker.log(log.descriptor.key);
      const [read] = await broker.readAll(again, 0, 10);
      expect(new TextDecoder().decode(read!.bytes.subarray(61))).toBe("new");
      broker.store.remove(log.descriptor.key);
      await broker.commit();
      await broker.restart();
      expect(broker.store.logs.has(log.descriptor.key)).toBe(false);
    });

    test("L15 changing a log's retention class preserves its contents", async () => {
      const { driver: broker, store, log } = await open(SMALL_TAIL);
      appendAll(log, { baseOffset: 0 }, { baseOffset: 1 }, { baseOffset: 2 });
      await broker.commit();
      expect(store.create(descriptorOf(0, "delete:1000:-1"))).toBe(log);
      appendAll(log, { baseOffset: 3 }, { baseOffset: 4 });
      await broker.commit();
      await broker.crash();
      const again = broker.log(log.descriptor.key);
      expect(again.descriptor.retentionClass).toBe("delete:1000:-1");
      expect(await broker.readAll(again, 0, 5)).toHaveLength(5);
    });

    test("L16 submitted bytes count as uncommitted until their commit", async () => {
      const { driver: broker, store, log } = await open();
      const batch = testBatch({ baseOffset: 0 });
      log.append(batch);
      expect(store.health.uncommittedBytes).toBe(batch.bytes.byteLength);
      broker.submitWrites();
      expect(store.health.uncommittedBytes).toBe(batch.bytes.byteLength);
      expect(store.health.uncommittedBytesMax).toBeGreaterThan(0);
      await broker.commit();
      expect(store.health).toMatchObject({ uncommittedBytes: 0, state: "online", nearlyFull: false });
    });

    testSearches(async () => open(SMALL_TAIL));
    testTransactions(async (tailBytesMax) => open(tailBytesMax));

    test(
      "L17 any history of appends, truncations, reads, commits, crashes and restarts matches an array model",
      { timeout: 60_000 },
      async () => {
        await checkAgainstModel(openStore, options.runs ?? 100);
      },
    );
  });
}
