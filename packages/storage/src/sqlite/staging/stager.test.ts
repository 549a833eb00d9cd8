import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { LogOp, Ticket, WriteBatch } from "@vitrine/storage/log";
import { expect, onTestFinished, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { KIB, LocalStorage, LOG, MIB, numbers, useFakeClock } from "../../../test/sqlite/local-storage.ts";
import { EntryReader } from "./entry-reader.ts";
import { Ring } from "./ring.ts";
import { Stager, type StagerPorts } from "./stager.ts";
import type { HeldQuery } from "./unindexed-logs.ts";

const FILES = [{ shard: "a", fileNo: 1, commits: 2 }];
const TIMES = { beganMs: 1, endedMs: 2 };

/** The real commit thread waits on a ring of its own, so that the test decides when entries are staged. */
function staging(mode: "auto" | "always" | "never") {
  useFakeClock();
  const [ring, threadRing] = [new Ring(), new Ring()];
  const ports = {
    logger: vi.fn<StagerPorts["logger"]>(),
    requestIndexing: vi.fn<StagerPorts["requestIndexing"]>(),
    onCommitted: vi.fn<StagerPorts["onCommitted"]>(),
    onFailed: vi.fn<StagerPorts["onFailed"]>(),
  };
  const { options } = new LocalStorage({ staging: mode }).shards;
  const diverted = Object.assign(new Ring(ring.memory), { memory: threadRing.memory });
  const stager = new Stager(options, diverted, { sequence: 0, files: FILES }, ports);
  onTestFinished(() => stager.abandon());
  const start = async () => {
    const [[worker]] = await Promise.all([once(process, "worker"), stager.start()]);
    return worker as Worker;
  };
  /** The tests give each staged entry its sequence number as its ticket. */
  const write = (ticket: number, bytes = 100, ...others: LogOp[]) => {
    const batch = makeBatch({ baseOffset: ticket, sizeBytes: bytes });
    const writeBatch: WriteBatch = {
      ticket: ticket as Ticket,
      ops: [{ type: "append", key: LOG.key, batch }, ...others],
      bytes,
    };
    stager.record(writeBatch);
    return stager.tryStage(writeBatch);
  };
  const index = (sequence: number) => stager.onIndexed({ sequence, files: FILES }, { ...TIMES, bytes: 0 });
  const requests = () => ports.requestIndexing.mock.calls.length;
  return { stager, ring, ports, start, write, index, requests };
}

test.each([
  ["auto", 33],
  ["always", 1],
  ["never", undefined],
] as const)("%s starts the thread at write %s (L90)", (mode, count) => {
  const { stager, write } = staging(mode);
  const start = vi.spyOn(stager, "start").mockResolvedValue();
  stager.record({ ticket: 0 as Ticket, ops: [], bytes: 0 });
  expect(numbers(1, 40).find((ticket) => write(ticket) || start.mock.calls.length > 0)).toBe(count);
});

test("entries are acknowledged once, when staged or indexed, and each new baseline is written once", async () => {
  const { ring, ports, start, write, index, requests } = staging("always");
  await start();
  const ends = [1, 2, 3, 4].map((ticket) => Number(write(ticket) && ring.written));
  for (const end of ends.slice(1, 3))
    await new Promise((resolve) => {
      ports.onCommitted.mockImplementationOnce(resolve);
      ring.markStaged(end, 1, 2);
    });
  for (const sequence of [3, 4]) index(sequence);
  expect(ports.onCommitted.mock.calls).toEqual(
    [
      [2, 200],
      [3, 100],
      [4, 100],
    ].map(([ticket, bytes]) => [ticket, { ...TIMES, bytes }]),
  );
  write(5);
  const baselines = [0, ...ends].map((at) => new EntryReader(ring.memory).read(at, at + 1).baseline?.sequence);
  expect([baselines, requests()]).toEqual([[0, undefined, undefined, undefined, 4], 0]);
  expect([write(6, 255 * KIB), requests(), write(7, KIB), requests()]).toEqual([true, 0, true, 1]);
  expect(
    numbers(8, 16)
      .map((ticket) => write(ticket, 511 * KIB))
      .indexOf(false),
  ).toBe(7);
});

test("large, bulk and removing writes are direct, as are all during a backup or after a failure (L90)", async () => {
  const { stager, ring, ports, start, write } = staging("auto");
  const worker = await start();
  expect([write(1, 512 * KIB), write(1, 100, { type: "remove", key: LOG.key }), write(1)]).toEqual([
    false,
    false,
    true,
  ]);
  expect([write(2, 2 * MIB, { type: "remove", key: LOG.key }), write(2)]).toEqual([false, false]);
  vi.advanceTimersByTime(200);
  for (const isSuspended of [true, false]) {
    ring.isSuspended = isSuspended;
    expect(write(2)).toBe(!isSuspended);
  }
  const query = vi.fn<HeldQuery>();
  stager.whenIndexed(LOG.key, 9, query);
  worker.emit("message", { type: "failed", reason: "EIO" });
  stager.onDirectoryFailed();
  expect([ports.onFailed.mock.calls, query.mock.calls, write(3)]).toEqual([[["EIO"]], [[false]], false]);
});

test.each([0, 30_000])(
  "after an exit, staging waits for 30 s and for the indexing, which takes %d ms (L95)",
  async (indexMs) => {
    const { stager, ring, ports, start, write, index, requests } = staging("always");
    const worker = await start();
    const restart = vi.spyOn(stager, "start").mockResolvedValue();
    const restartsAfter = (ms: number) => {
      vi.advanceTimersByTime(ms);
      return write(3) || restart.mock.calls.length > 0;
    };
    for (const ticket of [1, 2]) write(ticket);
    worker.emit("error", new Error("SQLITE_FULL"));
    await Promise.all([ring.whenStagedAfter(0), worker.terminate()]);
    expect(ports.logger.mock.calls).toEqual([["warn", expect.stringContaining("SQLITE_FULL")]]);
    expect([ports.onCommitted.mock.calls, requests(), ring.staged]).toEqual([[], 1, ring.written]);
    expect(restartsAfter(indexMs)).toBe(false);
    for (const sequence of [1, 2]) index(sequence);
    expect([ports.onCommitted.mock.calls.length, requests()]).toEqual([2, 2]);
    expect([29_999, 1].map(restartsAfter)).toEqual([indexMs > 0, true]);
  },
);

test("a held query requests indexing once, and an abandoned stager runs and reports nothing more", async () => {
  const { stager, ports, start, write, index, requests } = staging("always");
  await start();
  write(1);
  const query = vi.fn<HeldQuery>();
  for (const upTo of [1, 2, 2]) {
    stager.whenIndexed(LOG.key, upTo, query);
    expect(requests()).toBe(upTo - 1);
  }
  const abandoned = stager.abandon();
  expect(write(2)).toBe(false);
  await abandoned;
  index(1);
  expect([query.mock.calls, ports.onCommitted.mock.calls]).toEqual([[[true]], []]);
});
