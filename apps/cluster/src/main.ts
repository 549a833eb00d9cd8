/** The command `vitrine`. */
import { enableCompileCache } from "node:module";
import { Command } from "commander";
import { commandFor } from "./command-name.ts";
import { INSTALLATION } from "./installation.ts";

// Before the heavier imports below, which are loaded when a command asks for them.
enableCompileCache(INSTALLATION.compileCacheDir);

const ALLOWED_HOST =
  "a name besides localhost by which browsers and programs may call it, for example that of a reverse proxy; may be given several times";
const ALLOW_ORIGIN =
  "an origin besides its own whose pages may call it, for example http://localhost:5173; may be given several times";
const PATH_PREFIX =
  "the path below which a reverse proxy serves the gateway, for example /kafka; the proxy may pass it on or take it off";
const COMMAND_CONFIG =
  "Kafka's own file of client settings (security.protocol, sasl.*, ssl.*), or prod=FILE for one of several clusters";
const COLOUR = "a cluster's colour on every page, as prod=red; without it each gets one";
const CONNECT_CONFIG =
  "Kafka's own file of settings for a worker of Kafka Connect: plugin.path, group.id, key.converter ...";
const collect = (name: string, before: readonly string[] = []) => [...before, name];

const program = new Command("vitrine")
  .description("Apache Kafka's semantics and protocol, stored in SQLite, spoken over HTTP, and visible.")
  .version("0.1.0");

program
  .command("up", { isDefault: true })
  .alias("start")
  .description("start a whole cluster on this machine: brokers, gateway, console")
  .option("--brokers <n>", "brokers, one process each (default: what the data directory has, 3 in a new one)")
  .option(
    "--controllers <n>",
    "controllers as processes of their own; 0: brokers are the controllers (default: what the data directory has)",
  )
  .option("--port <p>", "port of the gateway; the other ports keep their distance to it; 0: any free ones", "8080")
  .option("--data-dir <dir>", 'where everything is kept (default: "data")')
  .option("--ephemeral", "keep everything in a temporary directory, without waiting for the disk; gone at the end")
  .option("--host <h>", "address to listen on", "127.0.0.1")
  .option(
    "--rack-per-broker [prefix]",
    "give each broker a rack of its own: the prefix (rack- unless given) and its id",
  )
  .option("--restart <when>", "never, or on-crash: start processes again that died without being asked to", "never")
  .option("--ready-file <file>", "write addresses, pids and the token there when everything serves")
  .option("--allowed-host <name>", ALLOWED_HOST, collect)
  .option("--allow-origin <origin>", ALLOW_ORIGIN, collect)
  .option("--path-prefix <path>", PATH_PREFIX)
  .option(
    "--attach <name=servers>",
    "serve an Apache Kafka beside it, as prod=host:9092; several times for several",
    collect,
  )
  .option("--command-config <file>", COMMAND_CONFIG, collect)
  .option("--colour <name=colour>", COLOUR, collect)
  .option("--connect-config <file>", CONNECT_CONFIG)
  .option("--insecure", "allow a --host that other machines can reach, without TLS and accounts")
  .option("--detach", "return as soon as everything serves; the cluster goes on until `vitrine down`")
  .option("--json", "print progress as JSON, one object a line")
  .addHelpText(
    "after",
    "\nCtrl-C stops everything in order. Data stays and is there at the next start, unless it is ephemeral.",
  )
  // A word that is no command comes here too.
  .allowExcessArguments()
  .action(async ({ detach, ...options }, command) => {
    if (command.args.length > 0) return refuseWord(command, command.args[0]!);
    if (detach) {
      const { upDetached } = await import("./detach.ts");
      return upDetached(options, process.argv.slice(2));
    }
    const { up } = await import("./up.ts");
    return up(options);
  });

program
  .command("status")
  .description("say whether a cluster runs, and where; exit code 0 when it serves, 1 when not")
  .option("--data-dir <dir>", "the cluster's data directory", "data")
  .option("--json", "as one JSON object")
  .action(async (options) => {
    const { status } = await import("./status.ts");
    status(options);
  });

program
  .command("down")
  .alias("stop")
  .description("stop a cluster in order, and wait until all of it is stopped; its data stays")
  .option("--data-dir <dir>", "the cluster's data directory", "data")
  .action(async (options) => {
    const { down } = await import("./status.ts");
    await down(options);
  });

program
  .command("exec")
  .description("run one command with a fresh cluster, which goes with its data when the command ends")
  .usage("[options] -- <command...>")
  .argument(
    "<command...>",
    "finds the cluster by KAFKA_BOOTSTRAP_SERVERS, VITRINE_URL, SCHEMA_REGISTRY_URL and CONNECT_URL; its exit code is passed on",
  )
  .option("--brokers <n>", "brokers; 1 starts quickest, 3 replicate", "1")
  .option("--port <p>", "port of the gateway; the other ports keep their distance to it; 0: any free ones", "0")
  .action(async (command, options) => {
    const { exec } = await import("./exec.ts");
    await exec(command, options);
  });

program
  .command("attach")
  .description("HTTP, WebSocket and the console for an Apache Kafka that runs elsewhere; nothing is installed there")
  .argument(
    "<clusters...>",
    "brokers to begin with, as bootstrap.servers has them: host:9092,host:9093; several clusters with names: prod=host:9092 staging=host:9092",
  )
  .option("--command-config <file>", COMMAND_CONFIG, collect)
  .option("--colour <name=colour>", COLOUR, collect)
  .option("--connect-config <file>", CONNECT_CONFIG)
  .option("--port <p>", "port to listen on; 0: any free one", "8080")
  .option("--host <h>", "address to listen on", "127.0.0.1")
  .option("--ready-file <file>", "write the addresses there when it serves")
  .option("--allowed-host <name>", ALLOWED_HOST, collect)
  .option("--allow-origin <origin>", ALLOW_ORIGIN, collect)
  .option("--path-prefix <path>", PATH_PREFIX)
  .option("--insecure", "allow a --host that other machines can reach, without TLS and accounts")
  .option("--json", "print progress as JSON, one object a line")
  .action(async (clusters, options) => {
    const { attach } = await import("./attach.ts");
    await attach(clusters, options);
  });

program
  .command("connect")
  .description(
    "one more worker of Kafka Connect, on this machine or another; it shares the work with those that are there",
  )
  .argument("[servers]", "brokers to begin with; by default bootstrap.servers of the file")
  .option("--config <file>", CONNECT_CONFIG)
  .option("--port <p>", "port of its REST API; 0: any free one", "8083")
  .option("--host <h>", "address to listen on", "127.0.0.1")
  .option("--allowed-host <name>", ALLOWED_HOST, collect)
  .option("--allow-origin <origin>", ALLOW_ORIGIN, collect)
  .option("--insecure", "allow a --host that other machines can reach, without TLS and accounts")
  .action(async (servers, options) => {
    const { runWorker } = await import("./connect/run-worker.ts");
    await runWorker(servers, options);
  });

program
  .command("lab")
  .description("break the cluster on purpose, look at what happens, and have it whole again")
  .argument("[scenario]", "which one; without it they are listed")
  .option("--data-dir <dir>", "the cluster's data directory", "data")
  .option("--url <gateway>", "the gateway of a cluster elsewhere, with --token")
  .option("--token <token>", "its start-up token")
  .option("--disturb", "also when topics of others are written to")
  .option("--keep", "leave the scenario's topics and groups, to look at them")
  .option("--json", "print what happens as JSON, one object a line")
  .addHelpText(
    "after",
    "\nCtrl-C ends the scenario; the cluster is made whole first.\nExit code 0: played to its end, and every replica is in sync.",
  )
  .action(async (scenario, options) => {
    const { lab } = await import("./lab.ts");
    await lab(scenario, options);
  });

program
  .command("move")
  .description("copy topics, their settings and consumer group offsets to another Vitrine or Apache Kafka cluster")
  .requiredOption("--from <servers>", "bootstrap servers of the source")
  .requiredOption("--to <servers>", "bootstrap servers of the target")
  .option("--from-config <file>", "Kafka client properties file for the source")
  .option("--to-config <file>", "Kafka client properties file for the target")
  .option("--topic <name>", "only this topic; repeatable (default: all except internal and Connect topics)", collect)
  .option("--replication <n>", "replication factor of new topics (default: the source's, at most the broker count)")
  .option("--json", "print progress as JSON, one object per line")
  .addHelpText(
    "after",
    "\nEach run continues the previous one. Exit codes: 0 the target matches the source, 1 it differs or the run\n" +
      "failed, 2 the source has newer records (stop its producers and run again).",
  )
  .action(async (options) => {
    const { move } = await import("./move/move.ts");
    await move(options);
  });

program
  .command("broker")
  .description("one node by itself: broker, controller or both, as its configuration says")
  .requiredOption("--config <file>", "JSON file of settings by Kafka's names")
  .action(async (options) => {
    const { startNode } = await import("./single-node.ts");
    await startNode(options.config);
  });

program
  .command("gateway")
  .description("HTTP, WebSocket and the console for a cluster that runs elsewhere")
  .requiredOption("--controllers <voters>", "the quorum, as id@host:port,id@host:port")
  .requiredOption("--cluster-id <id>", "id of the cluster, as cluster.json says")
  .requiredOption("--secret-file <file>", "cluster.json, or a file that holds the cluster's secret")
  .option("--port <p>", "port to listen on", "8080")
  .option("--host <h>", "address to listen on", "127.0.0.1")
  .option("--allowed-host <name>", ALLOWED_HOST, collect)
  .option("--allow-origin <origin>", ALLOW_ORIGIN, collect)
  .option("--path-prefix <path>", PATH_PREFIX)
  .option("--insecure", "allow a --host that other machines can reach, without TLS and accounts")
  .action(async (options) => {
    const { startGateway } = await import("./single-gateway.ts");
    await startGateway(options);
  });

function refuseWord(up: Command, word: string): void {
  if (program.args[0] !== word) return up.error(`error: ${up.name()} takes options only, not '${word}'`);
  const names = program.commands.map((command) => command.name());
  program.error(`error: there is no command '${word}'; there are ${names.join(", ")}`);
}

// One line: the whole help would push the error off the screen.
program.showHelpAfterError(`\`${commandFor("--help", "data")}\` says what they do.`);
for (const command of program.commands) {
  const others = command.name() === "exec" ? "; options of the command that it runs go behind --" : "";
  command.showHelpAfterError(`\`${commandFor(`${command.name()} --help`, "data")}\` says what it takes${others}.`);
}

await program.parseAsync();
