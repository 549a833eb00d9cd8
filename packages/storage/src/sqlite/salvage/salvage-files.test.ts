/** How long logs wait for a lost file, across starts (DF20, DF21). */
import { copyFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { LogOp, Ticket } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { dataFile, execute, METADATA } from "../../../test/sqlite/damaged-directory.ts";
import { batchesAt, LocalStorage, LOG } from "../../../test/sqlite/local-storage.ts";
import { openHere } from "../../../test/sqlite/open-here.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import {
  crashedCopy,
  epochsOf,
  startOn,
  stoppedCopy,
  threeFiles,
  zeroPages,
} from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn, systemError, throwing } from "../../../test/sqlite/system-calls.ts";
import { MARKER_FILE, missingFileName } from "../files/file-names.ts";
import { ShardFile } from "../files/shard-file.ts";
import { resolveOptions } from "../options.ts";
import type { OpenOptions } from "../recovery/examine.ts";
import { EntryWriter, type StagedOp } from "../staging/entry-writer.ts";
import { StagingFile } from "../staging/staging-file.ts";
import { postedFrom } from "../transfer/posted-writes.ts";
import { Slabs } from "../transfer/slabs.ts";
import { SalvageSource } from "./salvage-source.ts";

const { key } = LOG;
const NEW = descriptor(1);
const FILE = dataFile(3);

/** File 3 has the offsets 4 to 6 of `LOG` and all of `NEW`. Its outdated copy has only 4 and 5. */
function withoutFile3() {
  const local = threeFiles().commit({ type: "create", descriptor: METADATA });
  const outdated = stoppedCopy(local);
  local
    .append(batchesAt([6]))
    .commit({ type: "create", descriptor: NEW })
    .append(batchesAt([0, 1]), NEW);
  const [dir, current] = [stoppedCopy(local), stoppedCopy(local)];
  rmSync(join(dir, FILE));
  const putBack = (name = FILE, from = current, sql = "") => {
    copyFileSync(join(from, FILE), join(dir, name));
    execute(join(dir, name), sql);
  };
  const start = (options: Partial<OpenOptions> = {}) => {
    const { logs, ...rest } = startOn(dir, options);
    expect(openFilesIn(dir)).toEqual([]);
    return {
      ...rest,
      ends: [LOG, NEW].map((log) => logs.find((it) => it.descriptor.key === log.key)?.logEndOffset ?? null),
    };
  };
  const commit = (...ops: LogOp[]) =>
    openHere(dir, ({ storage }) =>
      storage.commit([postedFrom([{ ticket: 1 as Ticket, ops, bytes: 200 }], new Slabs())]),
    );
  return { dir, current, outdated, putBack, start, commit };
}

test("each start warns about a missing file, until its loss is accepted", () => {
  const { start } = withoutFile3();
  const setAside = [{ fileNo: 3, name: missingFileName(3), logs: [[key, "4 -1"]], settled: [], isUnexamined: false }];
  expect([start(), start()]).toMatchObject([{ setAside }, { setAside, ends: [4, null], levels: ["warn"] }]);
  expect(start({ acceptsLoss: true })).toMatchObject({ setAside: [], levels: [] });
});

test("every copy is tried until one is complete", () => {
  const { dir, outdated, putBack, start } = withoutFile3();
  start();
  writeFileSync(join(dir, `${FILE}.orphan`), "junk".repeat(500));
  putBack(`${FILE}.2.orphan`, outdated);
  putBack(`${FILE}.orphan.bak`);
  expect(start()).toMatchObject({ ends: [6, null], setAside: [{ name: missingFileName(3), settled: [] }] });
  putBack(`${FILE}.10.orphan`);
  writeFileSync(join(dir, `${FILE}.11.orphan`), "junk".repeat(500));
  // One warning is about the first corrupt copy, and one about the salvaged records.
  expect(start()).toMatchObject({ ends: [7, 2], setAside: [], levels: ["warn", "warn"] });
});

test.each([
  ["was set aside", false, [], 0],
  ["was missing", true, [], 1],
  ["has another copy", false, [`${FILE}.2.orphan`], 1],
])(
  "without a commit count, only the one file that was set aside is current: it %s",
  (_, wasMissing, others, waiting) => {
    const { current, putBack, start } = withoutFile3();
    if (wasMissing) start();
    for (const name of [FILE, ...others]) putBack(name, current, "UPDATE meta SET checksum = 5");
    expect(start()).toMatchObject({ ends: [7, 2], setAside: { length: waiting } });
  },
);

test.each([
  [0, 7],
  [1, 6],
])("a salvaged log that is %i commits behind a staged record ends at %i", (behind, logEndOffset) => {
  const local = threeFiles();
  local.activeFile().checkpoint("TRUNCATE");
  const dir = crashedCopy(local);
  const files = local.storage.baseline.files.map((file) => ({ ...file, commits: file.commits + behind }));
  const ops: StagedOp[] = [{ type: "append", key, batch: makeBatch({ baseOffset: 6 }) }];
  const bytes = Buffer.alloc(1024);
  const end = new EntryWriter(bytes).write(0, { sequence: 1, indexedSequence: 0, files, ops });
  const staging = new StagingFile(resolveOptions({ dir, durability: "os" }));
  staging.append(1, bytes.subarray(0, end), 0);
  staging.close();
  zeroPages(join(dir, FILE), "producers");
  expect(startOn(dir)).toMatchObject({ logs: [{ logEndOffset }], orphans: expect.arrayContaining([`${FILE}.orphan`]) });
});

const create: LogOp = { type: "create", descriptor: NEW };

test.each<[string, LogOp[], (number | null)[]]>([
  ["is created empty", [create], [7, 2]],
  ["is created and written", [create, { type: "append", key: NEW.key, batch: makeBatch({ baseOffset: 0 }) }], [7, 1]],
  ["is created and led", [create, { type: "epochs", key: NEW.key, entries: epochsOf([1, 0]) }], [7, 0]],
  ["is created in another shard", [{ type: "create", descriptor: descriptor(1, "compact") }], [7, 0]],
  ["moves to another shard", [{ type: "create", descriptor: descriptor(LOG.partition, "compact") }], [7, 2]],
  ["gets a leader epoch", [{ type: "epochs", key, entries: epochsOf([0, 0]) }], [4, 2]],
  ["is removed", [{ type: "remove", key }], [null, 2]],
  ["is restarted at its end", [{ type: "restart", key, offset: Offset(4) }], [4, 2]],
])("a file that returns after a log %s extends only unchanged logs", (_, ops, ends) => {
  const { putBack, start, commit } = withoutFile3();
  commit(...ops);
  putBack();
  expect([start().ends, start().ends]).toEqual([ends, ends]);
});

test.each([
  [true, 2, 0],
  [false, 1, 1],
])("a shard's only file is simply used again (current: %s)", (isCurrent, logEndOffset, length) => {
  const local = new LocalStorage().append(batchesAt([0]));
  const outdated = stoppedCopy(local);
  const [dir, current] = [stoppedCopy(local.append(batchesAt([1]))), stoppedCopy(local)];
  rmSync(join(dir, dataFile(1)));
  startOn(dir);
  copyFileSync(join(isCurrent ? current : outdated, dataFile(1)), join(dir, dataFile(1)));
  expect(startOn(dir)).toMatchObject({ logs: [{ logEndOffset }], setAside: { length }, orphans: [] });
});

test("salvaged records are synced, and their partition id is not reused even without the marker", () => {
  const { dir, current, putBack, start } = withoutFile3();
  putBack(FILE, current, "UPDATE meta SET checksum = 5");
  rmSync(join(dir, MARKER_FILE));
  const sync = vi.spyOn(ShardFile.prototype, "sync");
  expect(start({ durability: "os" })).toMatchObject({ ends: [7, 2], nextPartitionId: 4 });
  expect(sync.mock.contexts).toContainEqual(expect.objectContaining({ fileNo: 4 }));
});

test.each([systemError("ESTALE"), systemError("ENOSPC"), new Database.SqliteError("locked", "SQLITE_BUSY")])(
  "a salvage that fails with %s is repeated at the next start",
  (error) => {
    const { putBack, start } = withoutFile3();
    start();
    putBack();
    vi.spyOn(SalvageSource.prototype, "segmentsOf").mockImplementationOnce(throwing(error));
    expect([start().ends, start().ends]).toEqual([
      [4, null],
      [7, 2],
    ]);
  },
);
