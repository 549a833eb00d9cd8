import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { exitReason } from "./exit-reason.ts";
import { forkChild } from "./fork-child.ts";
import { OUTPUT_BYTES_MAX } from "./output-rotation.ts";

test("a full output file is rotated under a running child, whose later output still explains its exit", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-output-"));
  const [entry, file] = [join(dir, "child.mjs"), join(dir, "child.out")];
  writeFileSync(entry, `process.once("message", (line) => console.log(line));`);
  writeFileSync(file, Buffer.alloc(OUTPUT_BYTES_MAX));
  const { child, output } = forkChild(entry, [], {}, file);
  onTestFinished(() => {
    child.kill();
    rmSync(dir, { recursive: true });
  });
  await expect.poll(() => output?.startByte, { timeout: 10_000 }).toBe(0);
  child.send("Error: the end");
  await once(child, "exit");
  expect(statSync(`${file}.1`).size).toBe(OUTPUT_BYTES_MAX);
  expect(readFileSync(file, "utf8")).toBe("Error: the end\n");
  expect(exitReason(output, 1, null)).toBe("Error: the end");
});
