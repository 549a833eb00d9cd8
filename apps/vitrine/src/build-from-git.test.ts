import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { ROOT } from "./root.ts";

test("without a terminal, the build from git reports its steps and its failure on standard error", async () => {
  const clone = mkdtempSync(join(tmpdir(), "vitrine-clone-"));
  onTestFinished(() => rmSync(clone, { recursive: true }));
  const script = "apps/vitrine/scripts/build-from-git.js";
  for (const file of [script, "package.json"]) cpSync(join(ROOT, file), join(clone, file));
  // A pnpm installation that lacks its Node.
  mkdirSync(join(clone, "node_modules"));
  writeFileSync(join(clone, "node_modules/.modules.yaml"), "");
  const build = spawn(process.execPath, [script, "prepack"], { cwd: clone, detached: true });
  const [stdout, stderr, [code]] = await Promise.all([text(build.stdout), text(build.stderr), once(build, "exit")]);
  expect([code, stdout]).toEqual([1, ""]);
  expect(stderr).toMatch(/^vitrine: building from source.*\nvitrine: building the programs.*\n.* failed at .*ENOENT/);
});
