/** Static checks of the pytest plugin. They are not in `pnpm check`, which needs only Node. */
import { expect, test } from "vitest";
import { PLUGIN_DIR, PLUGIN_REQUIREMENTS } from "../../fixtures/manual/standalone.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";
import { runCommand } from "../../tools/run-command.ts";

describeWith(findPython(PLUGIN_REQUIREMENTS), "the Python sources", ({ program }) => {
  test.each(["ruff check", "ruff format --diff", "mypy"])("pass %s", { timeout: 300_000 }, async (command) => {
    const { exitCode, output } = await runCommand(program, ["-m", ...command.split(" ")], { cwd: PLUGIN_DIR });
    expect(exitCode, output).toBe(0);
  });
});
