/** The manual is the reference: every command line in its examples must be accepted. No command is run. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { expect, test } from "vitest";
import { defineBrokerCommands } from "./brokers.ts";
import { defineClusterCommands } from "./cluster.ts";
import { defineComponentCommands } from "./components.ts";
import { defineContainerCommand } from "./container.ts";
import { defineDataCommands } from "./data.ts";
import { defineFaultCommands } from "./faults.ts";
import { defineKafkaToolCommand, shieldToolArguments } from "./kafka-tool.ts";
import { defineOperationCommands } from "./operations.ts";
import { defineSecurityCommands } from "./security.ts";
import { withAccessOptions, withGatewayOptions, withServiceOptions } from "./shared-options.ts";
import { defineSqlCommands } from "./sql.ts";
import { defineTestClusterCommands } from "./test-cluster.ts";

const MANUAL = join(import.meta.dirname, "../../../docs");

function newProgram(): Command {
  const program = new Command("vitrine")
    .version("1")
    .exitOverride()
    .configureOutput({ writeOut() {}, writeErr() {} });
  for (const define of [
    defineClusterCommands,
    defineContainerCommand,
    defineDataCommands,
    defineSqlCommands,
    defineKafkaToolCommand,
    defineSecurityCommands,
    defineOperationCommands,
    defineBrokerCommands,
    defineFaultCommands,
    defineTestClusterCommands,
    defineComponentCommands,
  ])
    define(program);
  const disarm = (command: Command): void => command.action(() => undefined).commands.forEach(disarm);
  program.commands.forEach(disarm);
  return program;
}

/** The arguments of each `vitrine` command in a shell block, up to a pipe or a comment. Each variable is 1. */
function examples(): string[][] {
  const pages = readdirSync(MANUAL, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".md"));
  const blocks = pages.flatMap(
    (name) => readFileSync(join(MANUAL, name), "utf8").match(/^```(?:sh|bash)\n[^]*?^```/gm) ?? [],
  );
  const commands = blocks
    .join("")
    .replaceAll("\\\n", " ")
    .matchAll(/(?:^|npx |\| )vitrine ((?:"(?:\\.|[^"\\])*"|'[^']*'|[^\n"'|<>&#;)])*)/gm);
  return Array.from(commands, ([, line]) =>
    (line!.match(/(?:"(?:\\.|[^"\\])*"|'[^']*'|\S)+/g) ?? []).map((word) =>
      word.replaceAll(/["']/g, "").replace(/^\$\w+$/, "1"),
    ),
  );
}

test("every command line in the manual has valid commands, flags and values", async () => {
  const program = newProgram();
  const rejected: string[] = [];
  for (const words of examples())
    await program
      .parseAsync(shieldToolArguments(["node", "vitrine", ...words]))
      .catch((error: Error & { exitCode: number }) => {
        if (error.exitCode !== 0) rejected.push(`${words.join(" ")}: ${error.message}`);
      });
  expect(examples().length).toBeGreaterThan(100);
  expect(rejected).toEqual([]);
});

test("every server takes the access options, and every gateway also those of its path and its services", () => {
  const flagsOf = (command: Command) => command.options.map(({ long }) => long);
  const access = flagsOf(withAccessOptions(new Command()));
  const gateway = flagsOf(withGatewayOptions(withServiceOptions(new Command())));
  const all = newProgram().commands.flatMap((command) => [command, ...command.commands]);
  const takers = (flags: typeof access) =>
    all.filter((command) => flags.every((flag) => flagsOf(command).includes(flag))).map((command) => command.name());
  const gateways = ["up", "restart", "container", "attach", "host", "gateway"];
  expect(takers(gateway)).toEqual(gateways);
  expect(new Set(takers(access))).toEqual(new Set([...gateways, "server", "connect"]));
});

test.each([
  ["describe", "Did you mean topics describe or groups describe or streams describe"],
  ["statsu --json", "Did you mean status?"],
  ["sql --json server", "sql server does not take --json"],
  ["container --brokers 3", "unknown option"],
  ["restart --ephemeral", "unknown option"],
  ["faults add --delay 5", "a duration with a unit"],
])("vitrine %s is rejected", async (line, message) => {
  await expect(newProgram().parseAsync(line.split(" "), { from: "user" })).rejects.toThrow(message);
});
