import { join } from "node:path";
import { defineConfig } from "@playwright/test";
import { installed } from "./fixtures/manual/installed.ts";

const firefox = installed("firefox");
if (!firefox.ok) throw new Error(`${firefox.reason}; run .ci/install`);

const RELAY = join(import.meta.dirname, "tools/firefox-relay.ts");

/** The tests of the README's page and of the browser client, in the system's Firefox over WebDriver BiDi. */
export default defineConfig({
  testDir: "./tests/console",
  testMatch: ["own-page.spec.ts", "chat.spec.ts"],
  build: { external: ["**/packages/*/src/**", "**/apps/*/src/**"] },
  workers: 1,
  timeout: 180_000,
  expect: { timeout: 30_000 },
  reporter: "list",
  outputDir: "../.cache/playwright-firefox",
  use: { browserName: "firefox", channel: "moz-firefox", launchOptions: { executablePath: RELAY } },
});
