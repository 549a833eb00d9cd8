/**
 * Appends 1 MB batches and prints the write amplification. It runs as a separate process, so that the operating system
 * counts only its writes. Argument: directory.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { QueuedStore } from "@vitrine/log";
import { openSqliteDisk } from "../src/index.ts";
import { makeBatch } from "./batches.ts";
import { descriptor } from "./open-store.ts";

const BATCH_BYTES = 1_000_000;
const COUNTED = 40;
/** The first ones decide which pages the files have. */
const UNCOUNTED = 10;

const committed = new EventTarget();
const disk = await openSqliteDisk({ dir: process.argv[2]!, durability: "fsync", ballastBytes: 0, freeBytesMin: 0 });
const store = new QueuedStore(disk);
store.onEvent((event) => {
  if (event.type !== "committed") throw new Error(JSON.stringify(event));
  committed.dispatchEvent(new Event("committed"));
});

async function append(from: number, until: number): Promise<void> {
  const log = store.create(descriptor());
  for (let baseOffset = from; baseOffset < until; baseOffset++) {
    log.append(makeBatch({ baseOffset, sizeBytes: BATCH_BYTES }));
    store.handOver();
    await once(committed, "committed");
  }
}

function writtenBytes(): number {
  return Number(/^wchar: (\d+)$/m.exec(readFileSync("/proc/self/io", "utf8"))![1]);
}

await append(0, UNCOUNTED);
const beforeBytes = writtenBytes();
await append(UNCOUNTED, UNCOUNTED + COUNTED);
console.log((writtenBytes() - beforeBytes) / (COUNTED * BATCH_BYTES));
await store.close(-1);
