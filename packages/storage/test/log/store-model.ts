import { Offset, Uuid } from "@vitrine/core";
import * as fc from "fast-check";
import { expect } from "vitest";
import type { LogKey, PartitionLog, QuorumStateRecord } from "../../src/log/partition-log.ts";
import type { Batch } from "../../src/log/types.ts";
import { testBatch } from "./batches.ts";
import { EMPTY, identityOf, keptFrom, matches, producersOf, sizeOf, type Aborted, type ModelLog } from "./model-log.ts";
import { commands, DESCRIPTORS, type Command } from "./store-commands.ts";
import { type OpenStore, StoreDriver } from "./store-driver.ts";

/** The expected state if this ticket is the last one committed. */
interface Snapshot {
  readonly ticket: number;
  readonly logs: ReadonlyMap<LogKey, ModelLog>;
  readonly quorumState: QuorumStateRecord | null;
}

/**
 * Runs random histories over three logs with a tiny tail. The store must match the array model, and a crash must
 * preserve a prefix of the write batches.
 */
export async function checkAgainstModel(openStore: OpenStore, runs: number): Promise<void> {
  await fc.assert(
    fc.property(commands, async (history) => {
      const driver = await StoreDriver.open(openStore, 300);
      try {
        const model = new StoreModel(driver);
        for (const command of history) {
          await model.run(command);
          model.checkNow();
        }
        await model.checkAtRest();
      } finally {
        await driver.dispose();
      }
    }),
    { numRuns: runs },
  );
}

class StoreModel {
  readonly #driver: StoreDriver;
  #logs = new Map<LogKey, ModelLog>();
  #quorumState: QuorumStateRecord | null = null;
  #snapshots: Snapshot[] = [{ ticket: 0, logs: new Map(), quorumState: null }];
  #serial = 0;
  /** The original of each compacted batch, which the disk holds until the compaction is committed. */
  readonly #originOf = new Map<string, string>();
  /** The ticket of each log's last compaction. */
  readonly #compactedIn = new Map<LogKey, number>();

  constructor(driver: StoreDriver) {
    this.#driver = driver;
  }

  async run(command: Command): Promise<void> {
    const descriptor = DESCRIPTORS[command.log]!;
    const { key } = descriptor;
    const log = this.#driver.store.create(descriptor);
    const before = this.#logs.getOrInsertComputed(key, () => EMPTY);
    switch (command.do) {
      case "append":
        return this.#append(key, log, command);
      case "truncate": {
        const cuts = [...before.batches.map(({ meta }) => meta.baseOffset as number), before.logEnd, before.logEnd + 3];
        const cut = pickOf(
          cuts.filter((offset) => offset >= before.highWatermark && offset >= before.logStart),
          command.pick,
        );
        log.truncateTo(Offset(cut));
        return this.#cut(key, log, cut);
      }
      case "truncate-unclean": {
        const cut = pickOf(
          [...before.batches.map(({ meta }) => meta.baseOffset as number), before.logEnd],
          command.pick,
        );
        log.truncateTo(Offset(cut), { unclean: true });
        return this.#cut(key, log, cut);
      }
      case "begin-anew": {
        const at = command.pick % (before.logEnd + 10);
        log.truncateFullyAndStartAt(Offset(at));
        const cleanedTo = Math.min(before.cleanedTo, at);
        return this.#set(key, log, {
          batches: [],
          aborted: [],
          logStart: at,
          logEnd: at,
          highWatermark: at,
          cleanedTo,
        });
      }
      case "recreate":
        this.#driver.store.remove(key);
        this.#driver.store.create(descriptor);
        this.#logs.set(key, EMPTY);
        return;
      case "high-watermark": {
        const ends = [log.durableEndOffset as number, ...before.batches.map(({ meta }) => meta.lastOffset + 1)];
        const offset = pickOf(
          ends.filter((end) => end >= before.highWatermark && end <= log.durableEndOffset),
          command.pick,
        );
        if (offset === undefined) return;
        log.setHighWatermark(Offset(offset));
        return this.#set(key, log, { highWatermark: offset });
      }
      case "log-start": {
        const offset = before.logStart + (command.pick % (before.highWatermark - before.logStart + 1));
        log.setLogStartOffset(Offset(offset));
        return this.#set(key, log, {
          logStart: offset,
          batches: before.batches.filter(({ meta }) => meta.lastOffset >= offset),
        });
      }
      case "compact":
        return this.#compact(key, log, command);
      case "epoch-start":
        log.assignEpochStart(log.epochs.latestEpoch + 1, log.logEndOffset);
        return this.#set(key, log, {});
      case "vote": {
        const directory = Uuid("e0000000000000000000aA");
        this.#quorumState = { leaderEpoch: command.pick, leaderId: -1, votedId: 1, votedDirectoryId: directory };
        this.#driver.store.saveQuorumState(this.#quorumState);
        return;
      }
      case "writes":
        this.#submitWrites();
        return;
      case "step":
        return this.#driver.step();
      case "read":
        this.#submitWrites();
        return this.#read(key, log, command.pick);
      case "find":
        // As in a turn, queued writes are submitted before any result is delivered.
        this.#submitWrites();
        return this.#find(key, log, command.pick);
      case "commit":
        this.#submitWrites();
        return this.#driver.commit();
      case "crash":
        await this.#driver.crash();
        return this.#adoptAfterCrash();
      case "restart":
        this.#submitWrites();
        await this.#driver.restart();
        this.#snapshots = [
          { ticket: this.#driver.store.committedTicket, logs: new Map(this.#logs), quorumState: this.#quorumState },
        ];
        for (const [logKey, expected] of this.#logs)
          this.#checkLoaded(this.#driver.log(logKey), expected, expected.highWatermark);
        expect(this.#driver.store.quorumState).toEqual(this.#quorumState);
    }
  }

  /**
   * Checks the offset invariants (T8), the model's values, and that all records below the durable end are on disk (T7).
   */
  checkNow(): void {
    const { store } = this.#driver;
    const onDisk = this.#snapshots.findLast((snapshot) => snapshot.ticket <= store.committedTicket)!;
    for (const [key, expected] of this.#logs) {
      const log = this.#driver.log(key);
      const { logStart, highWatermark, logEnd } = expected;
      expect([log.logStartOffset, log.highWatermark, log.logEndOffset]).toEqual([logStart, highWatermark, logEnd]);
      expect([log.cleanedTo, log.cleanings]).toEqual([expected.cleanedTo, expected.cleanings]);
      expect(log.logStartOffset).toBeLessThanOrEqual(log.highWatermark);
      expect(log.highWatermark).toBeLessThanOrEqual(log.durableEndOffset);
      expect(log.durableEndOffset).toBeLessThanOrEqual(log.logEndOffset);
      const disk = new Set((onDisk.logs.get(key)?.batches ?? []).map(identityOf));
      for (const batch of expected.batches)
        if (batch.meta.lastOffset < log.durableEndOffset)
          expect(
            this.#identitiesOf(batch).some((identity) => disk.has(identity)),
            `durable batch at ${batch.meta.baseOffset} of ${key}`,
          ).toBe(true);
    }
  }

  async checkAtRest(): Promise<void> {
    this.#submitWrites();
    await this.#driver.commit();
    for (const [key, expected] of this.#logs) {
      const log = this.#driver.log(key);
      expect(log.durableEndOffset).toBe(expected.logEnd);
      expect(log.sizeBytes).toBe(sizeOf(expected));
      await this.#read(key, log, 0);
      const keepBytes = Math.floor(sizeOf(expected) / 2);
      if (keepBytes > 0)
        expect(await this.#driver.findSizeRetentionOffset(log, keepBytes)).toBe(keptFrom(expected, keepBytes));
    }
    expect(this.#driver.store.health.uncommittedBytes).toBe(0);
  }

  #append(
    key: LogKey,
    log: PartitionLog,
    { records, hole, newEpoch, pick }: Command & { readonly do: "append" },
  ): void {
    const before = this.#logs.get(key)!;
    const epoch = Math.max(0, log.epochs.latestEpoch) + (newEpoch === 0 ? 1 : 0);
    const baseOffset = before.logEnd + (hole === 0 ? 2 : 0);
    const entry = log.producers.get(pick % 3);
    const open = entry?.transactionFirstOffset ?? null;
    if (open !== null && pick % 7 < 3) return this.#end(key, log, { producerId: pick % 3, firstOffset: open }, pick);
    const known = entry?.batches.at(-1);
    const producer =
      pick % 4 === 3
        ? {}
        : {
            producerId: pick % 3,
            producerEpoch: 0,
            baseSequence: known ? known.lastSequence + 1 : 0,
            isTransactional: open !== null || pick % 16 < 8,
          };
    const payload = `${this.#serial++}`.padEnd(pick % 90, ".");
    const batch = testBatch({ baseOffset, records, epoch, payload, timestampMs: 1000 + (pick % 50), ...producer });
    log.append(batch);
    this.#set(key, log, { batches: [...before.batches, batch], logEnd: baseOffset + records });
  }

  /** Ends a transaction, half of them with an abort. */
  #end(key: LogKey, log: PartitionLog, begun: Pick<Aborted, "producerId" | "firstOffset">, pick: number): void {
    const before = this.#logs.get(key)!;
    const { producerId } = begun;
    const marker = { commits: pick % 2 === 0, coordinatorEpoch: pick % 100 };
    const epoch = Math.max(0, log.epochs.latestEpoch);
    const batch = testBatch({ baseOffset: before.logEnd, epoch, producerId, marker });
    log.append(batch);
    const aborted = marker.commits ? [] : [{ ...begun, lastOffset: batch.meta.lastOffset }];
    this.#set(key, log, {
      batches: [...before.batches, batch],
      aborted: [...before.aborted, ...aborted],
      logEnd: before.logEnd + 1,
    });
  }

  /**
   * Removes, changes or retains the batches of a committed range, as the bits of `fates` specify. Offsets never change.
   */
  #compact(key: LogKey, log: PartitionLog, { pick, fates, last }: Command & { readonly do: "compact" }): void {
    const before = this.#logs.get(key)!;
    const end = Math.min(log.highWatermark, log.durableEndOffset);
    const settled = before.batches.filter(({ meta }) => meta.lastOffset < end);
    if (settled.length === 0) return;
    const first = pick % settled.length;
    const range = settled.slice(first, first + 1 + (last % (settled.length - first)));
    const from = Offset(Math.max(before.logStart, range[0]!.meta.baseOffset));
    const upTo = Offset(range.at(-1)!.meta.lastOffset + 1);
    const survivors = range.flatMap((batch, at) => {
      const fate = (fates >> (at % 16)) & 3;
      if (fate === 0) return [];
      return [fate === 1 ? this.#changed(batch) : batch];
    });
    log.replace(from, upTo, survivors);
    log.setCleanedTo(upTo, true);
    const others = (isBefore: boolean) =>
      before.batches.filter(({ meta }) => (isBefore ? meta.lastOffset < from : meta.lastOffset >= upTo));
    const batches = [...others(true), ...survivors, ...others(false)];
    const left = new Set(batches.map(({ meta }) => meta.lastOffset));
    const aborted = before.aborted.filter(({ lastOffset }) => left.has(lastOffset));
    this.#set(key, log, { batches, aborted, cleanedTo: upTo, cleanings: before.cleanings + 1 });
    this.#compactedIn.set(key, this.#driver.store.nextTicket);
  }

  #changed(batch: Batch): Batch {
    const { baseOffset, lastOffset, leaderEpoch, maxTimestampMs } = batch.meta;
    const changed = testBatch({
      baseOffset,
      records: lastOffset - baseOffset + 1,
      epoch: leaderEpoch,
      payload: `${this.#serial++}`,
      timestampMs: maxTimestampMs,
    });
    this.#originOf.set(identityOf(changed), identityOf(batch));
    return changed;
  }

  #identitiesOf(batch: Batch): string[] {
    const identities: string[] = [];
    for (let name: string | undefined = identityOf(batch); name !== undefined; name = this.#originOf.get(name))
      identities.push(name);
    return identities;
  }

  /** Reads may return old or new batches until a compaction is committed, so comparisons wait for that. */
  async #whenCompacted(key: LogKey): Promise<void> {
    if ((this.#compactedIn.get(key) ?? 0) > this.#driver.store.committedTicket) await this.#driver.commit();
  }

  #cut(key: LogKey, log: PartitionLog, cut: number): void {
    const before = this.#logs.get(key)!;
    const logEnd = Math.min(before.logEnd, cut);
    this.#set(key, log, {
      batches: before.batches.filter(({ meta }) => meta.lastOffset < cut),
      aborted: before.aborted.filter(({ lastOffset }) => lastOffset < cut),
      logEnd,
      logStart: Math.min(before.logStart, logEnd),
      highWatermark: Math.min(before.highWatermark, logEnd),
      cleanedTo: Math.min(before.cleanedTo, logEnd),
    });
  }

  #set(key: LogKey, log: PartitionLog, change: Partial<ModelLog>): void {
    const epochs = [...log.epochs.entries];
    this.#logs.set(key, { ...this.#logs.get(key)!, ...change, epochs, producers: log.producers.entries });
  }

  #submitWrites(): void {
    const before = this.#driver.lastTicket;
    const ticket = this.#driver.submitWrites();
    const snapshot = { ticket, logs: new Map(this.#logs), quorumState: this.#quorumState };
    if (ticket > before) this.#snapshots.push(snapshot);
  }

  async #read(key: LogKey, log: PartitionLog, pick: number): Promise<void> {
    await this.#whenCompacted(key);
    const expected = this.#logs.get(key)!;
    const from = expected.logStart + (pick % (expected.logEnd - expected.logStart + 1));
    const wanted = expected.batches.filter(({ meta }) => meta.lastOffset >= from);
    expect((await this.#driver.readAll(log, from, expected.logEnd, 20 + pick)).map(identityOf)).toEqual(
      wanted.map(identityOf),
    );
    if (wanted.length === 0) return;
    const spec = { from: Offset(from), upTo: Offset(expected.logEnd), maxBytes: 20 + pick };
    const { batches, aborted } = await this.#driver.readCommitted(log, spec);
    const end = batches.at(-1)!.meta.lastOffset;
    expect(aborted.map(({ producerId, firstOffset }) => [firstOffset, producerId])).toEqual(
      expected.aborted
        .filter(({ firstOffset, lastOffset }) => lastOffset >= from && firstOffset <= end)
        .map(({ producerId, firstOffset }) => [firstOffset, producerId])
        .toSorted(([a = 0], [b = 0]) => a - b),
    );
  }

  async #find(key: LogKey, log: PartitionLog, pick: number): Promise<void> {
    await this.#whenCompacted(key);
    const expected = this.#logs.get(key)!;
    const timestampMs = 1000 + (pick % 60);
    const wanted = expected.batches.find(
      ({ meta }) => meta.maxTimestampMs >= timestampMs && meta.lastOffset < expected.logEnd,
    );
    const found = await this.#driver.findTimestamp(log, timestampMs, expected.logEnd);
    expect(found && identityOf(found)).toEqual((wanted && identityOf(wanted)) ?? null);
  }

  /** Each log and the vote must match the state at the last reported ticket or a later one. */
  #adoptAfterCrash(): void {
    const { store } = this.#driver;
    const reported = this.#snapshots.findLastIndex((snapshot) => snapshot.ticket <= this.#reportedBeforeCrash());
    const candidates = this.#snapshots.slice(reported);
    const logs = new Map<LogKey, ModelLog>();
    for (const { key } of DESCRIPTORS) {
      const log = store.logs.get(key);
      const match = candidates.find((snapshot) => matches(snapshot.logs.get(key), log));
      expect(
        match,
        `${key} after a crash is at no write batch's end: [${log?.logStartOffset}, ${log?.logEndOffset})`,
      ).toBeDefined();
      const expected = match!.logs.get(key);
      if (!log || !expected) continue;
      expect(log.highWatermark).toBeLessThanOrEqual(
        Math.max(...candidates.map((snapshot) => snapshot.logs.get(key)?.highWatermark ?? 0)),
      );
      this.#checkLoaded(log, expected, log.highWatermark);
      logs.set(key, { ...expected, highWatermark: log.highWatermark });
    }
    const votes = candidates.map((snapshot) => JSON.stringify(snapshot.quorumState));
    expect(votes).toContain(JSON.stringify(store.quorumState));
    this.#logs = logs;
    this.#compactedIn.clear();
    this.#quorumState = store.quorumState;
    this.#snapshots = [{ ticket: store.committedTicket, logs: new Map(logs), quorumState: this.#quorumState }];
  }

  #reportedBeforeCrash(): number {
    return this.#driver.committedBeforeCrash;
  }

  #checkLoaded(log: PartitionLog, expected: ModelLog, highWatermark: number): void {
    expect([log.logStartOffset, log.highWatermark, log.logEndOffset]).toEqual([
      expected.logStart,
      highWatermark,
      expected.logEnd,
    ]);
    expect([log.cleanedTo, log.cleanings]).toEqual([expected.cleanedTo, expected.cleanings]);
    expect(log.epochs.entries).toEqual(expected.epochs);
    expect(producersOf(log.producers.entries)).toEqual(producersOf(expected.producers));
    expect(log.sizeBytes).toBe(sizeOf(expected));
  }
}

function pickOf(choices: readonly number[], pick: number): number {
  return choices[pick % choices.length]!;
}
