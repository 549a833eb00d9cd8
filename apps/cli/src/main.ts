/** Entry point of the `vitrine` command. Each command is defined in `definitions/`. */
import { enableCompileCache } from "node:module";
import { VERSION } from "@vitrine/core";
import { Command } from "commander";
import { commandFor } from "@vitrine/app-server/command-name";
import { INSTALLATION } from "@vitrine/app-server/installation";
import { defineBrokerCommands } from "./definitions/brokers.ts";
import { defineClusterCommands, warnOfStrayCluster } from "./definitions/cluster.ts";
import { defineComponentCommands } from "./definitions/components.ts";
import { defineContainerCommand } from "./definitions/container.ts";
import { defineDataCommands } from "./definitions/data.ts";
import { defineFaultCommands } from "./definitions/faults.ts";
import { defineKafkaToolCommand, shieldToolArguments } from "./definitions/kafka-tool.ts";
import { defineOperationCommands } from "./definitions/operations.ts";
import { arrangeOverview } from "./definitions/overview.ts";
import { defineSecurityCommands } from "./definitions/security.ts";
import { defineSqlCommands } from "./definitions/sql.ts";
import { defineTestClusterCommands } from "./definitions/test-cluster.ts";
import { bypassProxyForLoopback } from "./loopback-proxy.ts";

// Must run before a command imports its implementation, which is the code worth caching.
enableCompileCache(INSTALLATION.compileCacheDir);

const program = new Command("vitrine")
  .description("A Kafka-compatible cluster with an HTTP API, a web console, a schema registry, Kafka Connect and SQL.")
  .version(VERSION, "-V, --version", "print the version")
  .helpOption("-h, --help", "print help");

// Defining every option takes a noticeable part of a short command, and scripts call these ones in loops.
if (["topics", "produce", "consume", "groups"].includes(process.argv[2]!)) defineDataCommands(program);
else defineAllCommands();

// One line only: the full help would push the error off the screen.
program.showHelpAfterError(`Run \`${commandFor("--help", "data")}\` for usage.`);
for (const command of program.commands) pointToHelp(command, command.name());

program.hook("preAction", (_program, command) => warnOfStrayCluster(command));
// `exec` sends no requests, and its command must get the user's proxy settings unchanged.
program.hook("preAction", (_program, command) => {
  if (command.name() !== "exec") bypassProxyForLoopback();
});

// A command that can never finish must not exit with 0. Node has this code for an unsettled top-level await.
const failUnfinished = () => void (process.exitCode ??= 13);
process.once("beforeExit", failUnfinished);
void program.parseAsync(shieldToolArguments(process.argv)).then(() => process.off("beforeExit", failUnfinished));

function defineAllCommands(): void {
  defineClusterCommands(program.commandsGroup("Run a local cluster:"));
  defineContainerCommand(program);
  defineDataCommands(program.commandsGroup("Work with topics, records and groups:"));
  defineSqlCommands(program);
  defineKafkaToolCommand(program);
  defineSecurityCommands(program.commandsGroup("Manage access to a secured cluster:"));
  defineOperationCommands(program.commandsGroup("Operate clusters:"));
  defineBrokerCommands(program);
  defineFaultCommands(program);
  defineTestClusterCommands(program);
  defineComponentCommands(program.commandsGroup("Run a single component:"));
  program.commandsGroup("Help:").helpCommand("help [command]", "print help for a command");
  arrangeOverview(program);
}

function pointToHelp(command: Command, path: string): void {
  const note = path === "exec" ? "; put the command to run and its options after --" : "";
  command.showHelpAfterError(`Run \`${commandFor(`${path} --help`, "data")}\` for usage${note}.`);
  for (const child of command.commands) pointToHelp(child, `${path} ${child.name()}`);
}
