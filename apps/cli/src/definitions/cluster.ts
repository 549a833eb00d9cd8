/** Defines the commands that run a local cluster. Implementations are imported when a command runs. */
import { objectOf } from "@vitrine/core";
import { type Command, Help, Option } from "commander";
import { integer } from "./data-command.ts";
import { rejectCommand } from "./overview.ts";
import {
  ADMIN_PASSWORD_FILE,
  ALLOW_ORIGIN,
  collect,
  COLOUR,
  COMMAND_CONFIG,
  HOST,
  JSON_PROGRESS,
  withClusterOptions,
  withGatewayOptions,
  withServiceOptions,
} from "./shared-options.ts";

const PORT = "HTTP port; the Kafka and other ports shift by the same amount; 0 picks free ports";
const TOPIC = "create this topic if it is missing, as NAME[:PARTITIONS[:REPLICATION]]; repeatable";
const FORGET = "return a stored option or setting to its default, such as allow-origin or log.retention.ms; repeatable";
const INIT =
  "YAML or JSON file of topics, schemas, records, SQL, queues, connectors, users and ACLs (default: $VITRINE_INIT)";

export function defineClusterCommands(program: Command): void {
  const up = program
    .command("up", { isDefault: true })
    .alias("start")
    .summary("start a cluster (the default command)")
    .description("Start a cluster on this machine: brokers, HTTP gateway and console.")
    .option("--brokers <n>", "number of brokers, one process each (default: as in the data directory, or 3)")
    .option(
      "--controllers <n>",
      "number of dedicated controllers; with 0 the brokers are also controllers (default: as in the data " +
        "directory, or 0)",
    )
    .option("--data-dir <dir>", 'data directory (default: "data")')
    .option("--ephemeral", "use a temporary data directory without fsync, and delete it on exit")
    .option("--rack-per-broker [prefix]", "put each broker in its own rack, named prefix + broker ID (default: rack-)")
    .option("--restart <when>", "restart policy for crashed brokers and controllers: never or on-crash", "never")
    .option("--topic <topic>", TOPIC, collect)
    .option("--init <file>", INIT);
  withServiceOptions(up)
    .option("--forget <name>", FORGET, collect)
    .option("--ready-file <file>", "write addresses, process IDs and the token to this file once the cluster is ready")
    .option("--detach", "run in the background and return once the cluster is ready; `vitrine down` stops it")
    .option("--json", JSON_PROGRESS)
    .optionsGroup("Network options:")
    .option("--port <p>", PORT, "8080")
    .option("--host <h>", HOST, "127.0.0.1")
    .option(
      "--advertised-host <name>",
      "host that Kafka clients are told to connect to (default: --host; for 0.0.0.0, the host name)",
    );
  withGatewayOptions(up)
    .optionsGroup("Security options:")
    .option("--secure", "turn on TLS, authentication and ACLs on every port; the data directory stays secured")
    .option("--no-secure", "turn security off in a secured data directory")
    .option("--admin-password-file <file>", ADMIN_PASSWORD_FILE)
    .option("--tls-cert <file>", "your own PEM or PKCS #12 chain for client and HTTP ports; remembered and reloaded")
    .option("--tls-key <file>", "the private key of --tls-cert, unless that file contains it")
    .option("--tls-password-file <file>", "the password of a PKCS #12 file or an encrypted key")
    .option("--tls-ca <file>", "the CA of --tls-cert, unless it is a public one")
    .option("--no-tls-cert", "return to the certificates of the cluster's own CA")
    .optionsGroup("Attached clusters:")
    .option(
      "--attach <name=servers>",
      "also serve an Apache Kafka cluster, such as prod=host:9092; repeatable",
      collect,
    )
    .option("--read-only", "reject every change to the clusters given by --attach; the local cluster stays writable")
    .option("--command-config <file>", COMMAND_CONFIG, collect)
    .option("--colour <name=colour>", COLOUR, collect)
    .addHelpText("after", "\nCtrl-C shuts down cleanly. Data is kept for the next start, unless --ephemeral is set.")
    .allowExcessArguments()
    .action(async (_options, command: Command) => {
      if (command.args.length > 0) command.error(`error: up takes options only, not '${command.args[0]}'`);
      const { detach, ...options } = givenOptions(command);
      if (detach) {
        const { upDetached } = await import("@vitrine/app-server/detach");
        return upDetached(options, process.argv.slice(2));
      }
      const { up } = await import("@vitrine/app-server/up");
      return up(options);
    });
  // As the default command, `up` also receives unknown command names, and would complain about their options first.
  program.hook("preSubcommand", ({ args: [word = "up"] }, command) => {
    if (command === up && !/^(?:up$|start$|-)/.test(word)) rejectCommand(program, word);
  });
  defineRestart(program, up);

  program
    .command("status")
    .summary("show whether a cluster is running, its addresses and problems")
    .description(
      "Show whether a cluster is running, its addresses and problems. Exits with 0 if it is ready, otherwise 1.",
    )
    .option("--url <url>", "HTTP address of the cluster (default: $VITRINE_URL, unless a cluster runs in ./data)")
    .option(
      "--data-dir <dir>",
      `the cluster's data directory, or a bundle's operator or host directory (default: "data")`,
    )
    .option("--json", "print one JSON object")
    .action(async (options) => (await import("../commands/status.ts")).status(options));

  withClusterOptions(program.command("wait"))
    .summary("wait until the next node can be stopped")
    .description(
      "Wait until all brokers, voters and replicas are in sync. With a bundle's directory as --data-dir, every " +
        "host's gateway must be ready too. Exits with 0 if one node can be stopped, 3 if nothing responds, otherwise 1.",
    )
    .option("--timeout <seconds>", "how long to wait", integer(0), 600)
    .option("--allow-downtime", "succeed even if a partition or the quorum cannot spare a node")
    .action(async (options) => (await import("../commands/wait.ts")).wait(options));

  program
    .command("down")
    .alias("stop")
    .summary("stop a cluster and keep its data")
    .description("Shut a cluster down cleanly and wait until all its processes have exited. Its data is kept.")
    .option("--data-dir <dir>", "the cluster's data directory, or a host's", "data")
    .action(async (options) => (await import("../commands/status.ts")).down(options));

  program
    .command("logs")
    .summary("print the logs of a cluster's processes")
    .description("Print the logs of a running or stopped cluster on this machine, merged by time.")
    .argument(
      "[processes...]",
      "broker, broker-ID, controller, controller-ID, gateway, schema-registry, connect, ksql or up (default: all)",
    )
    .option("--data-dir <dir>", "the cluster's data directory, or a host's (default: \"data\", or the container's)")
    .option("-f, --follow", "keep printing new lines, across rotations and restarts")
    .option("-n, --tail <n>", "start with the last n lines (default: all)", integer(0))
    .option("--json", "print one JSON object per line: process, time, level, message and fields")
    .addHelpText("after", "\nExit codes: 0 success, 1 failure, 2 no logs or unknown process, 130 Ctrl-C.")
    .action(async (names, options) => (await import("../commands/logs/logs.ts")).logs(names, options));

  program
    .command("reset-password")
    .summary("set a new administrator password in a secured data directory")
    .description("Set a new password for the user admin and rewrite the client files. The cluster may be running.")
    .option("--data-dir <dir>", "the cluster's data directory, or a host's directory from `vitrine bundle`", "data")
    .option("--password-file <file>", ADMIN_PASSWORD_FILE)
    .action(async (options) => (await import("@vitrine/app-server/reset-password")).resetPassword(options));

  program
    .command("exec")
    .summary("run a command against a temporary cluster")
    .description("Start a temporary cluster, run a command, then delete the cluster. Exits with the command's code.")
    .usage("[options] -- <command...>")
    .argument(
      "<command...>",
      "the command to run; it receives KAFKA_BOOTSTRAP_SERVERS, VITRINE_URL, VITRINE_TOKEN, " +
        "SCHEMA_REGISTRY_URL, CONNECT_URL and KSQL_URL",
    )
    .option("--brokers <n>", "number of brokers; 1 starts fastest, 3 allow replication", "1")
    .option("--port <p>", PORT, "0")
    .option(
      "--secure",
      "turn on TLS, authentication and ACLs; the command also receives VITRINE_USERNAME, VITRINE_PASSWORD, " +
        "VITRINE_CA_FILE, VITRINE_CLIENT_PROPERTIES and NODE_EXTRA_CA_CERTS",
    )
    .option("--topic <topic>", TOPIC, collect)
    .option("--init <file>", INIT)
    .option("--allow-origin <origin>", ALLOW_ORIGIN, collect)
    .addHelpText("after", "\nWith VITRINE_KEEP=1, the cluster of a failed command is kept for an hour.")
    .action(async (command, options) => (await import("../commands/exec.ts")).exec(command, options));

  program
    .command("report")
    .summary("print problems, client errors and the end of the log")
    .description("Print the problems, client errors and last log lines of a cluster on this machine.")
    .option("--data-dir <dir>", "the cluster's data directory", "data")
    .option("--since <ms>", "omit client errors that last occurred before this Unix time in milliseconds", integer(0))
    .option("--keep", "keep a test's temporary cluster for an hour after the test process exits")
    .action(async (options) => (await import("../commands/report.ts")).report(options));
}

function defineRestart(program: Command, up: Command): void {
  const restart = program
    .command("restart")
    .summary("start a cluster again with the options that it had")
    .description(
      "Stop a cluster if it is running, and start it in the background with the options that it had. Accepts the " +
        "options of `up`, except --ephemeral; each replaces the remembered option of that name. For a host, it " +
        "accepts those of `host`.",
    )
    .option("--data-dir <dir>", "the cluster's data directory, or a host's", "data")
    .option("--forget <name>", FORGET, collect)
    .option("--no-detach", "run in the foreground")
    .option("--json", JSON_PROGRESS)
    .allowExcessArguments()
    .action(async () => {
      if (restart.args.length > 0)
        restart.error(
          `error: unexpected argument '${restart.args[0]}'; this command restarts the whole cluster. For one broker, ` +
            "use the console's Brokers page, or POST /brokers/ID/restart.",
        );
      const { stopCluster } = await import("../commands/status.ts");
      return (await import("@vitrine/app-server/restart")).restart(givenOptions(restart), stopCluster);
    });
  for (const { flags, long, parseArg } of up.options)
    if (long !== "--ephemeral" && !restart.options.some((own) => own.long === long))
      restart.addOption(Object.assign(new Option(flags).hideHelp(), { parseArg }));
  // Commander suggests only the options that its help shows.
  restart.configureHelp({
    visibleOptions: () => [...restart.options],
    formatHelp: (command, { helpWidth }) => new Help().formatHelp(command, Object.assign(new Help(), { helpWidth })),
  });
}

/** Covers every command with a --data-dir. `verify` and `recover` also take the directory as their argument. */
export async function warnOfStrayCluster(command: Command): Promise<void> {
  if (!command.options.some(({ long }) => long === "--data-dir")) return;
  const argument = ["verify", "recover"].includes(command.name()) ? command.args[0] : undefined;
  const { recognizeDirectory } = await import("@vitrine/app-server/directory-kind");
  const directory = recognizeDirectory(argument ?? command.opts<{ dataDir?: string }>().dataDir ?? "data");
  if (!directory.hasStrayCluster) return;
  const { strayNotice } = await import("@vitrine/app-server/directory-advice");
  process.stderr.write(`${strayNotice(directory)}\n`);
}

/** A default must not hide a remembered option. */
function givenOptions(command: Command) {
  return objectOf(Object.entries(command.opts()).filter(([name]) => command.getOptionValueSource(name) === "cli"));
}
