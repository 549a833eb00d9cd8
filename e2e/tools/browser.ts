/** `pnpm e2e`: runs only the browser tests. Further arguments are passed to Playwright. */
import { runCommand } from "./run-command.ts";

const result = await runCommand(
  "playwright",
  ["test", "--config", "e2e/playwright.config.ts", ...process.argv.slice(2)],
  {
    echo: true,
  },
);
process.exitCode = result.exitCode;
