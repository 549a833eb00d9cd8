/** Defines `vitrine clear` and `vitrine reset`. */
import type { Command } from "commander";
import { dataCommand, run } from "./data-command.ts";

/** The server waits up to 90 s for stopped brokers to return. */
const TIMEOUT_MS = 120_000;

export function defineTestClusterCommands(program: Command): void {
  for (const [name, description, done] of [
    ["clear", "empty an ephemeral cluster's topics; clients keep running", "Cleared the cluster."],
    ["reset", "return an ephemeral cluster to its initial state", "Reset the cluster."],
  ] as const)
    dataCommand(program, name, description).action((options) =>
      run(options, async (api) => {
        const { print, warn } = await import("../commands/run-command.ts");
        await api.text("POST", `/${name}`, { timeoutMs: TIMEOUT_MS });
        if (api.warning !== null) warn(api.warning);
        await print(options, { warning: api.warning }, done);
      }),
    );
}
