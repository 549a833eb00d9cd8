import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { FILE_BYTES_MAX, openLogger } from "./logger.ts";

test("the log is rotated at its size limit, and one old file is retained", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-journal-"));
  const file = join(dir, "logs", "broker-1.log");
  try {
    const first = openLogger({ file, level: "info", node: 1 });
    first.write("info", "begins");
    await expect.poll(() => existsSync(file) && readFileSync(file, "utf8")).toContain("begins");
    truncateSync(file, FILE_BYTES_MAX);
    writeFileSync(`${file}.1`, "older");

    const logger = openLogger({ file, level: "info", node: 1 });
    logger.write("warn", "the last of the old file");
    await expect.poll(() => statSync(`${file}.1`).size).toBeGreaterThan(FILE_BYTES_MAX);
    logger.write("info", "the first of the new one");
    await expect
      .poll(() => existsSync(file) && readFileSync(file, "utf8"))
      .toMatch(/^\{.*"the first of the new one"\}\n$/);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
});
