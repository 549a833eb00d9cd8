/** The Playwright example of "Kafka in your tests", as printed. standalone.long.test.ts runs the other languages. */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { BROWSER_CONFIG, playwrightProject } from "../../fixtures/manual/playwright-project.ts";

const TIMEOUT_MS = 600_000;
const dir = mkdtempSync(join(tmpdir(), "vitrine-testing-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test("Playwright", { timeout: TIMEOUT_MS }, async () => {
  const { project: user, gateway } = await playwrightProject(join(dir, "playwright"));
  const temporary = mkdtempSync(join(dir, "tmp-"));
  user.env["TMPDIR"] = temporary;
  const run = printedCommands("testing.md", "playwright test").trim().split("\n").at(-1);
  expect((await user.run(`${run} --config ${BROWSER_CONFIG}`)).stdout).toContain("2 passed");
  await expect(fetch(gateway)).rejects.toThrow("fetch failed");
  expect(readdirSync(temporary).filter((name) => name.startsWith("vitrine-ephemeral-"))).toEqual([]);
});
