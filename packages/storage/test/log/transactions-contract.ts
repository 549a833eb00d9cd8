/** The part of the LogStore contract that covers transactions. Rule numbers refer to SPEC.md. */
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import type { PartitionLog } from "../../src/log/partition-log.ts";
import { testBatch } from "./batches.ts";
import type { StoreDriver } from "./store-driver.ts";

/** What a producer wrote at an offset: a record of a transaction, or how it ended. */
type Written = readonly [producerId: number, what: "record" | "commit" | "abort"];

/** Appends the batches in order, with a new epoch for each transaction (KIP-890). */
function write(log: PartitionLog, written: readonly Written[]): void {
  for (const [producerId, what] of written) {
    const { producerEpoch, batches = [] } = log.producers.get(producerId) ?? { producerEpoch: 0 };
    const by = { baseOffset: log.logEndOffset, producerId };
    const inEpoch = batches.filter((batch) => batch.producerEpoch === producerEpoch).length;
    const batch =
      what === "record"
        ? testBatch({ ...by, producerEpoch, baseSequence: inEpoch, isTransactional: true })
        : testBatch({
            ...by,
            producerEpoch: producerEpoch + 1,
            marker: { commits: what === "commit", coordinatorEpoch: 5 },
          });
    log.append(batch);
  }
}

export function testTransactions(open: (tailBytesMax: number) => Promise<{ driver: StoreDriver; log: PartitionLog }>) {
  const abortedFrom = async (driver: StoreDriver, log: PartitionLog, from: number, upTo: number) => {
    const found = new Set<string>();
    for (let at = from; at < upTo;) {
      const read = await driver.readCommitted(log, { from: Offset(at), upTo: Offset(upTo), maxBytes: 1 << 20 });
      for (const { producerId, firstOffset } of read.aborted) found.add(`${producerId}@${firstOffset}`);
      at = (read.batches.at(-1)?.meta.lastOffset ?? upTo) + 1;
    }
    return [...found].join(" ");
  };

  test.each([200, 1 << 20])(
    "L74 reads return the overlapping aborted transactions from memory, disk and after a restart (tail of %i bytes)",
    async (tailBytesMax) => {
      const { driver, log } = await open(tailBytesMax);
      write(log, [
        [1, "record"],
        [2, "record"],
        [3, "record"],
        [2, "abort"],
      ]);
      await driver.commit();
      write(log, [
        [1, "record"],
        [3, "commit"],
        [1, "abort"],
        [2, "record"],
      ]);
      await driver.commit();
      write(log, [
        [2, "abort"],
        [3, "record"],
      ]);
      await driver.commit();
      const check = async (it: PartitionLog) => {
        expect(await abortedFrom(driver, it, 0, 9)).toBe("1@0 2@1 2@7");
        expect(await abortedFrom(driver, it, 0, 1)).toBe("1@0");
        expect(await abortedFrom(driver, it, 4, 6)).toBe("1@0");
        expect(await abortedFrom(driver, it, 7, 9)).toBe("2@7");
        expect(await abortedFrom(driver, it, 9, 9)).toBe("");
      };
      await check(log);
      await driver.crash();
      await check(driver.log(log.descriptor.key));
    },
  );

  test("L71 L73 the last stable offset survives a crash, and moves back when a marker is truncated", async () => {
    const { driver, log } = await open(200);
    write(log, [
      [1, "record"],
      [2, "record"],
      [1, "abort"],
    ]);
    await driver.commit();
    log.setHighWatermark(Offset(2));
    expect(log.lastStableOffset).toBe(0);
    log.setHighWatermark(Offset(3));
    expect(log.lastStableOffset).toBe(1);
    write(log, [[2, "commit"]]);
    await driver.commit();
    await driver.crash();
    const again = driver.log(log.descriptor.key);
    expect(again.producers.get(2)).toMatchObject({ transactionFirstOffset: null, coordinatorEpoch: 5 });
    expect([again.highWatermark, again.lastStableOffset]).toEqual([3, 1]);
    again.truncateTo(Offset(3));
    expect(again.producers.get(2)).toMatchObject({ transactionFirstOffset: 1, coordinatorEpoch: -1, producerEpoch: 0 });
    again.truncateTo(Offset(2), { unclean: true });
    expect(again.producers.get(1)).toMatchObject({ transactionFirstOffset: 0 });
    expect(again.lastStableOffset).toBe(0);
    expect(await abortedFrom(driver, again, 0, 2)).toBe("");
    write(again, [
      [1, "commit"],
      [2, "abort"],
    ]);
    await driver.commit();
    again.setHighWatermark(Offset(4));
    expect(again.lastStableOffset).toBe(4);
    await driver.restart();
    expect(await abortedFrom(driver, driver.log(log.descriptor.key), 0, 4)).toBe("2@1");
  });

  test("L75 an aborted transaction stays known for as long as its marker has a record", async () => {
    const { driver, log } = await open(200);
    write(log, [
      [1, "record"],
      [1, "abort"],
      [2, "record"],
      [2, "abort"],
      [3, "record"],
      [3, "abort"],
    ]);
    await driver.commit();
    log.setHighWatermark(Offset(6));
    const [, first, , second] = await driver.readAll(log, 0, 6);
    const emptied = { ...second!, meta: { ...second!.meta, recordCount: 0 } };
    log.replace(Offset(0), Offset(4), [first!, emptied]);
    await driver.commit();
    expect(await abortedFrom(driver, log, 0, 6)).toBe("1@0 3@4");
    await driver.restart();
    expect(await abortedFrom(driver, driver.log(log.descriptor.key), 0, 6)).toBe("1@0 3@4");
  });
}
