/** The bounded waits for locks and failed reads (DF14, DF16, DF17), on a fake clock. */
import fs, { writeFileSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { failing, testDir } from "../../../test/sqlite/local-storage.ts";
import {
  blockingClock,
  failReadsAt,
  imported,
  openFilesIn,
  systemError,
  throwing,
} from "../../../test/sqlite/system-calls.ts";
import { resolveOptions } from "../options.ts";
import { DirectoryOpenError, openDirectory } from "../recovery/open-directory.ts";
import { awaitReadableIdentity } from "../recovery/readable-identity.ts";
import { CorruptData } from "./disk-errors.ts";
import { locking, LockWait } from "./foreign-locks.ts";
import { acceptLossCommand, BLOCK_BYTES, confirmed, retryingReads, UnreadableFile } from "./read-errors.ts";

test.each([
  [2_000, 200],
  [60_000, 1_000],
])("a lock wait of %i ms warns once, after %i ms", (lockWaitMs, warnedMs) => {
  const clock = blockingClock();
  const warnings: number[] = [];
  const wait = new LockWait({ dir: "/data", lockWaitMs }, () => warnings.push(clock.elapsedMs));
  expect(() => wait.run(failing("SQLITE_FULL"))).toThrow(Database.SqliteError);
  expect(() => wait.run(() => locking("/data/a.db", failing("SQLITE_BUSY")))).toThrow("/data/a.db");
  expect(() => wait.run(failing("SQLITE_BUSY"))).toThrow(new RegExp(`/data .* ${lockWaitMs / 1000} s`));
  expect([warnings, clock.elapsedMs]).toEqual([[warnedMs], lockWaitMs]);
});

test.each([
  [new CorruptData("damage"), 200],
  [new UnreadableFile("a.db", systemError("EIO")), 200],
  [systemError("EACCES"), 0],
])("a read that fails with %s is retried for %i ms", (error, ms) => {
  const clock = blockingClock();
  expect(() => retryingReads(200, throwing(error))).toThrow(error);
  expect(clock.elapsedMs).toBe(ms);
});

/** Each letter is the finding of one inspection, and `-` is none. Returns the number of inspections. */
function inspections(findings: string, path = join(testDir(), "a.db")): number {
  let count = 0;
  return confirmed(
    () => ++count,
    (no) => new Map(findings[no - 1] === "-" ? [] : [[path, findings[no - 1]!]]),
  );
}

test.each(["-", "aa-", "aaa", "aabbb", "abababaccc"])(
  "damage counts when found three times in a row: %s",
  (findings) => {
    expect(inspections(findings)).toBe(findings.length);
  },
);

test("ten inspections that do not agree are a failed read", () => {
  expect(() => inspections("ababababccc")).toThrow(UnreadableFile);
});

test.each(["", "-wal", "-journal"])("damage does not count if the last block of a.db%s is unreadable", (suffix) => {
  const path = join(testDir(), "a.db");
  writeFileSync(path, "a");
  writeFileSync(path + suffix, Buffer.alloc(3 * BLOCK_BYTES));
  expect(inspections("aaa", path)).toBe(3);
  failReadsAt(2 * BLOCK_BYTES);
  expect(() => inspections("aaa", path)).toThrow(expect.objectContaining({ path: path + suffix }));
  expect(openFilesIn(path)).toEqual([]);
});

test.each([
  [100, 100],
  [30_000, 5_000],
])("a start with a limit of %i ms retries a small file for %i ms", (readRetryMs, ms) => {
  const clock = blockingClock();
  const options = resolveOptions({ dir: testDir(), durability: "os", readRetryMs });
  const read = imported(vi.spyOn(fs, "readFileSync")).mockImplementation(throwing(systemError("EIO")));
  expect(() => awaitReadableIdentity(options)).toThrow(`--data-dir ${options.dir}`);
  expect(() => openDirectory(options, () => {})).toThrow(DirectoryOpenError);
  read.mockReset();
  expect([clock.elapsedMs, openFilesIn(options.dir)]).toEqual([2 * ms, []]);
});

test("the command that accepts a loss quotes a path with a space", () => {
  expect(acceptLossCommand("/my data")).toContain('--data-dir "/my data"');
});
