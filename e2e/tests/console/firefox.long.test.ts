import { expect, test } from "vitest";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { runCommand } from "../../tools/run-command.ts";

test("the README's page and the browser client work in Firefox", { timeout: 900_000 }, async ({ skip }) => {
  skip(...unlessInstalled("firefox"));
  const { exitCode, output } = await runCommand("playwright", ["test", "--config", "e2e/playwright.firefox.config.ts"]);
  expect(exitCode, output).toBe(0);
  expect(output).not.toMatch(/\d+ skipped/);
});
