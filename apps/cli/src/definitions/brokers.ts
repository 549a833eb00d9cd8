/** Defines `vitrine brokers`. Its implementation is imported when a command runs. */
import { type Command, Option } from "commander";
import { dataCommand, integer, run } from "./data-command.ts";

const THROTTLE = ["--throttle <bytes>", "bytes per second that each broker may copy (default: no limit)"] as const;
const FORCE = ["--force", "even if records would be lost or writes would start to fail"] as const;

export function defineBrokerCommands(program: Command): void {
  const load = () => import("../commands/brokers.ts");
  const brokers = program.command("brokers").description("list, add, balance, drain and remove brokers");
  const drainCommand = (name: string, description: string) =>
    dataCommand(brokers, name, description)
      .argument("<id>", "the broker, which may be down", integer(0))
      .option(...THROTTLE, integer(1))
      .option("--fewer-replicas", "lower replication factors if too few brokers remain")
      .option(...FORCE)
      .option("--dry-run", "print the plan and change nothing");

  dataCommand(brokers, "list", "list the brokers with their replica and leader counts")
    .alias("ls")
    .action((options) => run(options, async (api) => (await load()).listBrokers(api, options)));

  dataCommand(brokers, "add", "start another broker in a running vitrine up").action((options) =>
    run(options, async (api) => (await load()).addBroker(api, options)),
  );

  dataCommand(brokers, "balance", "preview an even spread of replicas and leaders, such as onto a new broker")
    .option("--execute", "move the replicas, and wait for them")
    .option("--accept-replication", "keep the replication factors that a drain has lowered, instead of restoring them")
    .option("--cancel", "cancel all moves in progress")
    .option(...FORCE)
    .option(...THROTTLE, integer(1))
    .action((options) => run(options, async (api) => (await load()).balance(api, options)));

  drainCommand("drain", "move all replicas off a broker, and keep new ones away from it")
    .addOption(new Option("--cancel", "stop the drain, and accept replicas again").conflicts("dryRun"))
    .action((id, options) => run(options, async (api) => (await load()).drain(api, id, options, false)));

  drainCommand("remove", "drain a broker and unregister it").action((id, options) =>
    run(options, async (api) => (await load()).drain(api, id, options, true)),
  );
}
