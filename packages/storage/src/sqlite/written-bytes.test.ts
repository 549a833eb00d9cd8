import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { freshDir, removeDir } from "../../test/sqlite/open-store.ts";

function writesPerCommit(batchBytes: number, commits: number): { readonly bytes: number; readonly calls: number } {
  const dir = freshDir();
  try {
    const program = fileURLToPath(new URL("../../test/sqlite/count-writes.ts", import.meta.url));
    const output = execFileSync(process.execPath, [program, dir, String(batchBytes), String(commits)]);
    return JSON.parse(String(output)) as { bytes: number; calls: number };
  } finally {
    removeDir(dir);
  }
}

test("a batch of 1 MB is written to the WAL and then to the file, with little overhead", ({ skip }) => {
  skip(process.platform !== "linux", "counting written bytes needs Linux");
  const writtenPerByte = writesPerCommit(1_000_000, 40).bytes / 1_000_000;
  expect(writtenPerByte).toBeGreaterThan(1);
  expect(writtenPerByte).toBeLessThan(2.6);
});

test("a staged commit of a small batch writes about two pages of 2 KB, including its indexing", ({ skip }) => {
  skip(process.platform !== "linux", "counting written bytes needs Linux");
  const { bytes, calls } = writesPerCommit(170, 3000);
  expect(bytes).toBeGreaterThan(2048);
  expect(bytes).toBeLessThan(4600);
  // A WAL frame takes two calls, the durable marker one, and waking the broker's thread one.
  expect(calls).toBeLessThan(6);
});
