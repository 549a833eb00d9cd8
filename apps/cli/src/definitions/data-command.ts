/** Shared by the definitions of all commands that call a cluster's HTTP API. */
import { type Command, InvalidArgumentError } from "commander";
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import type { CommonOptions } from "../commands/run-command.ts";
import { withClusterOptions } from "./shared-options.ts";

const EXIT_CODES = "\nExit codes: 0 success, 1 failure, 2 not found, 3 cluster not reachable.";

export function dataCommand(parent: Command, usage: string, description: string, json = "print JSON"): Command {
  const command = parent.command(usage).description(description).option("--json", json);
  return withClusterOptions(command).addHelpText("after", EXIT_CODES);
}

export async function run(options: CommonOptions, command: (api: ClusterApi) => Promise<void>): Promise<void> {
  const { runCommand } = await import("../commands/run-command.ts");
  await runCommand(options, command);
}

export function integer(min: number): (text: string) => number {
  return (text) => {
    if (/^[-+]?\d+$/.test(text) && Number.isSafeInteger(Number(text)) && Number(text) >= min) return Number(text);
    throw new InvalidArgumentError(min < 0 ? "Expected an integer." : `Expected an integer of at least ${min}.`);
  };
}
