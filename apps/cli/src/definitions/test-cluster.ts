/** Defines `vitrine clear` and `vitrine reset`. */
import type { Command } from "commander";
import type { CommonOptions } from "../commands/run-command.ts";
import { dataCommand, run } from "./data-command.ts";

/** The server waits up to 90 s for stopped brokers to return. */
const TIMEOUT_MS = 120_000;

export function defineTestClusterCommands(program: Command): void {
  dataCommand(program, "clear", "empty an ephemeral cluster's topics; clients keep running").action((options) =>
    post(options, "/clear", "Cleared the cluster."),
  );
  dataCommand(program, "reset", "return an ephemeral cluster to its initial state").action((options) =>
    post(options, "/reset", "Reset the cluster."),
  );
}

function post(options: CommonOptions, path: string, done: string): Promise<void> {
  return run(options, async (api) => {
    const { print, warn } = await import("../commands/run-command.ts");
    await api.text("POST", path, { timeoutMs: TIMEOUT_MS });
    if (api.warning !== null) warn(api.warning);
    await print(options, { warning: api.warning }, done);
  });
}
