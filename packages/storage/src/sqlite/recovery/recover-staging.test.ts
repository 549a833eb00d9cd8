/** Which entries of staging.db a start applies, also after damage to their data file (L92, DF18). */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { LogOp, Ticket } from "@vitrine/storage/log";
import { describe, expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { dataFile, execute } from "../../../test/sqlite/damaged-directory.ts";
import { KIB, LOG } from "../../../test/sqlite/local-storage.ts";
import { startOn, stoppedCopy, threeFiles, zeroPages } from "../../../test/sqlite/stopped-copy.ts";
import { STAGING_FILE } from "../files/file-names.ts";
import { resolveOptions } from "../options.ts";
import { EntryWriter } from "../staging/entry-writer.ts";
import { StagingFile } from "../staging/staging-file.ts";
import { postedFrom } from "../transfer/posted-writes.ts";
import { Slabs } from "../transfer/slabs.ts";

/** File 3 has the offsets 4 and 5. Entries 1 to 3 have 5 to 7, and the file or the baseline says that 1 is indexed. */
function stagedDirectory(indexedBy: "file" | "baseline", ahead = { files: 0, commits: 0 }): string {
  const local = threeFiles();
  if (indexedBy === "file") {
    const ops: LogOp[] = [{ type: "high-watermark", key: LOG.key, offset: Offset(1) }];
    local.storage.replay({
      sequence: 1,
      writeBatch: postedFrom([{ ticket: 0 as Ticket, ops, bytes: 0 }], new Slabs()),
    });
  }
  const dir = stoppedCopy(local);
  const { shard, commits } = local.activeFile();
  const files = [{ shard, fileNo: 3 + ahead.files, commits: commits + ahead.commits }];
  const staging = new StagingFile(resolveOptions({ dir, durability: "os" }));
  for (const sequence of [1, 2, 3]) {
    const bytes = Buffer.alloc(KIB);
    const ops = [{ type: "append", key: LOG.key, batch: makeBatch({ baseOffset: 4 + sequence }) }] as const;
    const entry = { sequence, indexedSequence: indexedBy === "baseline" && sequence > 1 ? 1 : 0, files, ops };
    staging.append(sequence, bytes.subarray(0, new EntryWriter(bytes).write(0, entry)), 0);
  }
  staging.close();
  return dir;
}

const endingAt = (end: number) => ({ logs: [{ logEndOffset: end, sizeBytes: 200 * end }], baseline: { sequence: 3 } });

describe.each([
  ["intact", []],
  ["salvaged", ["producers"]],
])("a file that is %s", (_, zeroed) => {
  test.each([
    ["file", { files: 0, commits: 0 }, 8],
    ["baseline", { files: -1, commits: 9 }, 8],
    ["baseline", { files: 0, commits: 1 }, 6],
    ["baseline", { files: 1, commits: -1 }, 6],
  ] as const)("gets the entries after those that its %s has, unless the baseline is ahead: %j", (by, ahead, end) => {
    const dir = stagedDirectory(by, ahead);
    zeroPages(join(dir, dataFile(3)), ...zeroed);
    const cleanShutdown = end === 8 && zeroed.length === 0;
    expect(startOn(dir)).toMatchObject({ ...endingAt(end), cleanShutdown });
    expect(readdirSync(dir).filter((name) => name.startsWith(STAGING_FILE))).toEqual(
      cleanShutdown ? [] : ["staging.db.orphan"],
    );
  });
});

test.each([
  ["UPDATE meta SET created_ms = created_ms + 1", 8, true],
  ["UPDATE meta SET checksum = 5", 6, false],
  ["UPDATE segments SET checksum = 5; DELETE FROM batches WHERE base_offset = 5", 5, false],
])("after %s, the log ends at %i", (sql, end, cleanShutdown) => {
  const dir = stagedDirectory("file");
  execute(join(dir, dataFile(3)), sql);
  expect(startOn(dir)).toMatchObject({ ...endingAt(end), cleanShutdown });
});
