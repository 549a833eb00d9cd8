import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { freshDir, removeDir } from "../test/open-store.ts";

test("a batch of 1 MB is written to the WAL and from there to the file, with little beside it", ({ skip }) => {
  skip(process.platform !== "linux", "counting written bytes needs Linux");
  const dir = freshDir();
  try {
    const program = fileURLToPath(new URL("../test/count-writes.ts", import.meta.url));
    const output = execFileSync(process.execPath, [program, dir], { encoding: "utf8" });
    const writtenPerByte = Number(output);
    expect(writtenPerByte).toBeGreaterThan(1);
    expect(writtenPerByte).toBeLessThan(2.6);
  } finally {
    removeDir(dir);
  }
});
