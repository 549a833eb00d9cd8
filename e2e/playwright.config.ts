import { defineConfig } from "@playwright/test";
import { findChromiumForTests } from "./tools/chromium.ts";

const browser = await findChromiumForTests();
if (process.env["TEST_WORKER_INDEX"] === undefined) console.log(`browser tests use ${browser.origin} Chromium`);

/**
 * Only these get one retry, which the summary reports. A test that can notice a lost or duplicated record gets none.
 */
const WITHOUT_RECORD_CHECKS =
  /\/(?:accessibility|clients|clusters|gateway|limits|past|silence|traffic)\.long\.spec\.ts$/;

/** Runs two files at a time, each with its own cluster, because the tests spend most of their time waiting. */
export default defineConfig({
  testDir: "./tests/console",
  globalSetup: "./tools/runner/build-console.ts",
  // Node loads the product's sources itself, which is cheaper than Playwright's Babel.
  build: { external: ["**/packages/*/src/**", "**/apps/*/src/**"] },
  workers: 2,
  timeout: 180_000,
  projects: [
    { name: "records", testMatch: "*.spec.ts", testIgnore: WITHOUT_RECORD_CHECKS },
    { name: "pages", testMatch: WITHOUT_RECORD_CHECKS, retries: 1 },
  ],
  expect: { timeout: 30_000 },
  reporter: "list",
  outputDir: "../.cache/playwright",
  use: {
    locale: "en-US",
    timezoneId: "UTC",
    viewport: { width: 1280, height: 800 },
    // Tracing doubles the CPU time, so it is off. `pnpm e2e --trace on` enables it.
    screenshot: "only-on-failure",
    launchOptions: { executablePath: browser.executablePath, args: [...browser.args] },
  },
});
