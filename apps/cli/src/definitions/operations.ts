/** Defines the commands that operate on existing clusters. Implementations are imported when a command runs. */
import type { Command } from "commander";
import { dataCommand, run } from "./data-command.ts";
import {
  collect,
  COLOUR,
  COMMAND_CONFIG,
  HOST,
  JSON_PROGRESS,
  withClusterOptions,
  withGatewayOptions,
  withServiceOptions,
} from "./shared-options.ts";

export function defineOperationCommands(program: Command): void {
  const attach = program
    .command("attach")
    .summary("serve the console and HTTP API for an Apache Kafka cluster")
    .description(
      "Serve the console, HTTP API and WebSocket API for an existing Apache Kafka cluster. Nothing is " +
        "installed on its brokers.",
    )
    .argument(
      "<clusters...>",
      "bootstrap servers, such as host:9092,host:9093; name several clusters as prod=host:9092 staging=host:9092",
    )
    .option("--read-only", "reject every change and create nothing in the attached clusters; disables Kafka Connect")
    .option("--command-config <file>", COMMAND_CONFIG, collect)
    .option("--colour <name=colour>", COLOUR, collect);
  withServiceOptions(attach)
    .option("--ready-file <file>", "write the addresses to this file once the server is ready")
    .option("--json", JSON_PROGRESS)
    .optionsGroup("Security options:")
    .option("--secure", "serve HTTPS; users sign in with their own Kafka credentials, and the cluster's ACLs apply")
    .option("--tls-dir <dir>", 'directory for the generated CA and certificate (default: ".vitrine-attach")')
    .option("--tls-cert <file>", "PEM or PKCS #12 certificate chain to use instead of a generated one")
    .option("--tls-key <file>", "private key of --tls-cert, unless that file contains it")
    .option("--tls-password-file <file>", "the password of a PKCS #12 file or an encrypted key")
    .option("--tls-ca <file>", "root certificate of --tls-cert, unless it is a public CA")
    .optionsGroup("Network options:")
    .option("--port <p>", "port to listen on; 0 picks a free port", "8080")
    .option("--host <h>", HOST, "127.0.0.1");
  withGatewayOptions(attach).action(async (clusters, options) =>
    (await import("@vitrine/app-server/attach")).attach(clusters, options),
  );

  dataCommand(
    program,
    "dismiss <ids...>",
    "dismiss problems that report a past loss; `status` prints their ids",
  ).action((ids, options) =>
    run(options, async (api) => (await import("../commands/dismiss.ts")).dismissProblems(api, ids, options)),
  );

  program
    .command("backup")
    .summary("copy a running cluster's data to a new data directory")
    .description(
      "Copy a local cluster's data, consistently and while it runs. The copy holds everything acknowledged before the " +
        "command began. To restore it, run `vitrine up --data-dir <dir>`. For a bundle, it copies the " +
        "running hosts over the network into a new bundle.",
    )
    .argument("<dir>", "new or empty directory for the backup")
    .option(
      "--data-dir <dir>",
      "data directory of a running or stopped cluster, or a bundle's operator or host directory",
      "data",
    )
    .option("--json", JSON_PROGRESS)
    .addHelpText("after", "\nExit codes: 0 the backup is complete, 1 it failed and its files were removed.")
    .action(async (dir, options) => (await import("@vitrine/app-server/backup")).backup(dir, options));

  program
    .command("verify")
    .summary("check a stopped data directory or a backup for damage")
    .description(
      "Verify the checksums of a stopped cluster, one of its nodes or a backup, without changing its data. Lists the " +
        "damage by file, partition and offsets, with the replicas that have a good copy.",
    )
    .argument("[dir]", "directory of a cluster, host or node, or a backup (default: --data-dir)")
    .option("--data-dir <dir>", "the same as the argument", "data")
    .option("--accept-loss", "first give up what one node has lost or cannot read, so that it can start again")
    .option("--json", JSON_PROGRESS)
    .addHelpText("after", "\nExit codes: 0 no damage, 1 the check failed, 2 damage was found.")
    .action(async (dir, options) =>
      (await import("@vitrine/app-server/verify")).verify(dir ?? options.dataDir, options),
    );

  program
    .command("recover")
    .summary("rebuild a cluster from a surviving node")
    .description(
      "Rebuild a stopped cluster that has lost a majority of its voters' directories. Lists what may be lost, and " +
        "then waits for confirmation.",
    )
    .argument("[path]", "data directory, host directory, volume or node configuration file (default: --data-dir)")
    .option("--data-dir <dir>", "the same as the argument", "data")
    .option("--dry-run", "only list what may be lost")
    .option("--yes", "accept the losses without a prompt")
    .option("--rejoin", "instead, let a node with a conflicting history join the running voters")
    .option("--accept-loss", "give up records that still exist: a newer voter's, or with --rejoin this node's")
    .option("--json", JSON_PROGRESS)
    .action(async (path, options) =>
      (await import("@vitrine/app-server/recover")).recover(path ?? options.dataDir, options),
    );

  program
    .command("move")
    .summary("copy topics and group offsets to another cluster, or restore them from a backup")
    .description(
      "Copy topics, their configs and consumer group offsets to another Vitrine or Apache Kafka cluster. With " +
        "--from-backup, restore topics into a running cluster.",
    )
    .option("--from <servers>", "bootstrap servers of the source")
    .option("--from-backup <dir>", "instead of --from: a backup, from which to restore each --topic")
    .requiredOption("--to <servers>", "bootstrap servers of the target")
    .option("--from-config <file>", "Kafka client properties file for the source")
    .option("--to-config <file>", "Kafka client properties file for the target")
    .option("--topic <name>", "only this topic; repeatable (default: all except internal and Connect topics)", collect)
    .option("--as <name>", "with --from-backup and one --topic: restore it under this name")
    .option("--replication <n>", "replication factor of new topics (default: the source's, at most the broker count)")
    .option("--json", JSON_PROGRESS)
    .addHelpText(
      "after",
      "\nEach run continues the previous one. Exit codes: 0 the target matches the source, 1 it differs or the run\n" +
        "failed, 2 the source has newer records (stop its producers and run again).",
    )
    .action(async (options, command: Command) => {
      if (options.from === undefined && options.fromBackup === undefined)
        command.error("error: required option '--from <servers>' not specified");
      await (await import("../commands/move-command.ts")).move(options);
    });

  withClusterOptions(
    program
      .command("lab")
      .summary("run a failure scenario against a cluster")
      .description("Run a failure scenario against a running cluster, report what happens, and restore the cluster.")
      .argument("[scenario]", "scenario to run; omit it to list the scenarios")
      .option("--disturb", "run even if other clients are producing to the cluster")
      .option("--keep", "keep the scenario's topics and groups for inspection")
      .option("--json", JSON_PROGRESS),
  )
    .addHelpText(
      "after",
      "\nCtrl-C stops the scenario and restores the cluster.\nExit code 0 means that the scenario " +
        "completed and all replicas are in sync.",
    )
    .action(async (scenario, options) => (await import("../commands/lab.ts")).lab(scenario, options));
}
