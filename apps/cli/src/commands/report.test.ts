import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readReport } from "./report.ts";

test("the report of a dead cluster has the end of its log, and does not claim that it is healthy or kept", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-report-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  mkdirSync(join(dataDir, "logs"));
  const lines = Array.from({ length: 100 }, (_, index) => `line ${index}`);
  writeFileSync(join(dataDir, "logs/broker-1.out"), lines.join("\n"));
  const { text, hasFindings } = await readReport({ dataDir, keep: true });
  expect(text).toMatch(/^Problems are unknown.*Client errors are unknown.*The cluster was not kept/s);
  expect(text.match(/line \d+/g)).toEqual(lines.slice(-30));
  expect([hasFindings, readdirSync(dataDir)]).toEqual([true, ["logs"]]);
});
