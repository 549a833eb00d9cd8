import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { exitReason } from "./exit-reason.ts";

test.each([
  ['import "missing-package"', /^Error \[ERR_MODULE_NOT_FOUND\]: Cannot find package 'missing-package'/],
  ["await unknown syntax", /^SyntaxError: /],
  ["process.exit(3)", /^exit code 3$/],
])("the reason for `%s` comes from its own run", (source, reason) => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-exit-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const { status, signal, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", source]);
  const earlier = "Error: from an earlier run\n";
  const file = join(dir, "broker.out");
  writeFileSync(file, earlier + stderr.toString());
  expect(exitReason({ file, startByte: earlier.length }, status, signal)).toMatch(reason);
});

test("a signal is named, and a native crash also names the Node version", () => {
  expect(exitReason(null, null, "SIGKILL")).toBe("signal SIGKILL");
  expect(exitReason(null, null, "SIGSEGV")).toContain(`SIGSEGV in native code, on Node ${process.versions.node}`);
});
