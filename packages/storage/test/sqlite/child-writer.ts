/**
 * A process for tests to kill. It appends to two partitions indefinitely and prints each committed ticket. Arguments:
 * directory, durability, batch size.
 */
import { writeSync } from "node:fs";
import { openSqliteLogStore } from "../../src/sqlite/index.ts";
import { makeBatch } from "./batches.ts";
import { descriptor } from "./open-store.ts";

const [dir = "", durability, sizeBytes] = process.argv.slice(2);
const store = await openSqliteLogStore({
  dir,
  durability: durability === "os" ? "os" : "fsync",
  ballastBytes: 0,
  freeBytesMin: 0,
  segmentBytes: 40_000_000,
});
const append = () => {
  for (const partition of [0, 1]) {
    const log = store.create(descriptor(partition));
    const { logEndOffset } = log;
    log.append(
      makeBatch({
        baseOffset: logEndOffset,
        sizeBytes: Number(sizeBytes),
        producerId: partition,
        baseSequence: logEndOffset,
      }),
    );
  }
  store.submitWrites();
};
store.onEvent((event) => {
  if (event.type !== "committed") throw new Error(JSON.stringify(event));
  writeSync(1, `${event.ticket}\n`);
  append();
});
// Three writes are always in flight, so that the kill interrupts a commit.
for (let i = 0; i < 3; i++) append();
