/** `pnpm e2e`: runs only the browser tests. Further arguments are passed to Playwright. */
import { runCommand } from "./run-command.ts";

const result = await runCommand(
  "playwright",
  ["test", "--config", "e2e/playwright.config.ts", ...process.argv.slice(2)],
  {
    echo: true,
    // Each test has its own timeout. The default for commands would end a run of many seeds without a result.
    timeoutMs: 24 * 3_600_000,
  },
);
process.exitCode = result.exitCode;
