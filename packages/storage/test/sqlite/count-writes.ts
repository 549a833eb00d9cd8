/**
 * Commits one batch at a time and prints the bytes and calls of write system calls per commit, as JSON. It runs as a
 * separate process, so that the operating system counts only its writes. Arguments: directory, batch size, commits.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { QueuedStore } from "@vitrine/storage/log";
import { openSqliteDisk } from "../../src/sqlite/index.ts";
import { makeBatch } from "./batches.ts";
import { descriptor } from "./open-store.ts";

const PARTITIONS = 6;
/** The first commits decide which page size the files have. */
const UNCOUNTED = 10;

const dir = process.argv[2]!;
const [sizeBytes = 0, commits = 0] = process.argv.slice(3).map(Number);
const committed = new EventTarget();
// Indexing is triggered by size only, so that the counts do not depend on the machine's speed.
const staging = { staging: "always", indexIntervalMs: 3_600_000 } as const;
const disk = await openSqliteDisk({ dir, durability: "fsync", ballastBytes: 0, freeBytesMin: 0, ...staging });
const store = new QueuedStore(disk);
store.onEvent((event) => {
  if (event.type !== "committed") throw new Error(JSON.stringify(event));
  committed.dispatchEvent(new Event("committed"));
});

async function append(count: number): Promise<void> {
  for (let done = 0; done < count; done++) {
    const log = store.create(descriptor(done % PARTITIONS));
    const { logEndOffset } = log;
    log.setHighWatermark(logEndOffset);
    log.append(makeBatch({ baseOffset: logEndOffset, sizeBytes, producerId: 1, baseSequence: logEndOffset }));
    store.submitWrites();
    await once(committed, "committed");
  }
}

function counter(name: string): number {
  return Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(readFileSync("/proc/self/io", "utf8"))![1]);
}

await append(UNCOUNTED);
const before = { bytes: counter("wchar"), calls: counter("syscw") };
await append(commits);
const bytes = (counter("wchar") - before.bytes) / commits;
console.log(JSON.stringify({ bytes, calls: (counter("syscw") - before.calls) / commits }));
await store.close(-1);
