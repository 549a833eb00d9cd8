import { Offset, Uuid } from "@vitrine/core";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { descriptorOf, type LogStoreHarness, type OpenStore } from "../../../test/log/store-driver.ts";
import type { DurableState } from "./memory-disk.ts";
import { MemoryLogStore } from "./memory-log.ts";
import { describeLogStoreContract } from "../partition-log.contract.ts";
import type { LogEvent } from "../partition-log.ts";

const DIRECTORY = Uuid("a0000000000000000000aA");

/** Alternates commits and reads. Successive crashes preserve different numbers of pending writes. */
function harnessOf(from: Uuid | DurableState, options: { tailBytesMax: number }, incarnation = 0): LogStoreHarness {
  const store = new MemoryLogStore(from, options);
  let steps = 0;
  return {
    store,
    step: async () => {
      if (steps++ % 2 === 0)
        if (!store.disk.completeRead()) store.disk.commitNext();
        else if (!store.disk.commitNext()) store.disk.completeRead();
    },
    crash: async () =>
      harnessOf(store.disk.crash(incarnation % (store.disk.pendingTickets.length + 1)), options, incarnation + 1),
    reopen: async () => harnessOf(store.disk.crash(), options, incarnation),
    dispose: async () => {},
  };
}

/** Commits before completing reads, so that the requested batches are evicted while a read is in flight. */
function lateReads(from: Uuid | DurableState, options: { tailBytesMax: number }): LogStoreHarness {
  const store = new MemoryLogStore(from, options);
  return {
    store,
    step: async () => {
      if (!store.disk.commitNext()) store.disk.completeRead();
    },
    crash: async () => lateReads(store.disk.crash(store.disk.pendingTickets.length), options),
    reopen: async () => lateReads(store.disk.crash(), options),
    dispose: async () => {},
  };
}

const openWith =
  (make: (from: Uuid, options: { tailBytesMax: number }) => LogStoreHarness): OpenStore =>
  async (options) =>
    make(DIRECTORY, options);

describeLogStoreContract(
  "memory",
  openWith((from, options) => harnessOf(from, options)),
  { runs: 80 },
);
describeLogStoreContract("memory, reads late", openWith(lateReads), { runs: 80 });

test("L40 after a failure, nothing is committed and the store reports it", () => {
  const events: LogEvent[] = [];
  const store = new MemoryLogStore(DIRECTORY);
  store.onEvent((event) => events.push(event));
  const log = store.create(descriptorOf(0));
  log.append(testBatch({ baseOffset: 0 }));
  store.submitWrites();
  store.disk.failNow("fsync failed");
  log.append(testBatch({ baseOffset: 1 }));
  store.submitWrites();
  store.disk.settle();
  expect(events).toEqual([{ type: "failed", reason: "fsync failed" }]);
  expect(store.health.state).toBe("offline");
  expect([log.durableEndOffset, store.committedTicket]).toEqual([0, 0]);
});

test("L41 with `auto`, the disk commits and completes reads asynchronously", () => {
  const due: (() => void)[] = [];
  const events: string[] = [];
  const store = new MemoryLogStore(DIRECTORY, { auto: (run) => due.push(run) });
  store.onEvent((event) => events.push(event.type));
  const log = store.create(descriptorOf(0));
  log.append(testBatch({ baseOffset: 0 }));
  store.submitWrites();
  log.findTimestamp(1, 0, Offset(1));
  expect(events).toEqual([]);
  for (const run of due) run();
  expect(events).toEqual(["committed", "found"]);
  expect(log.durableEndOffset).toBe(1);
});
