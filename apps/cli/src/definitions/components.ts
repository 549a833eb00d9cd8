/** Defines the commands that run one component alone. Implementations are imported when a command runs. */
import type { Command } from "commander";
import {
  ADMIN_PASSWORD_FILE,
  collect,
  CONNECT_CONFIG,
  HOST,
  JSON_PROGRESS,
  withAccessOptions,
  withGatewayOptions,
  withServiceOptions,
} from "./shared-options.ts";

export function defineComponentCommands(program: Command): void {
  const connect = program
    .command("connect")
    .summary("run an additional Kafka Connect worker")
    .description("Run a Kafka Connect worker on any machine. It shares tasks with the other workers in its group.")
    .argument("[servers]", "bootstrap servers (default: bootstrap.servers in the --config file)")
    .option("--config <file>", CONNECT_CONFIG)
    .option("--port <p>", "port of the worker's REST API; 0 picks a free port", "8083")
    .option("--host <h>", HOST, "127.0.0.1");
  withAccessOptions(connect).action(async (servers, options) =>
    (await import("@vitrine/app-server/run-worker")).runWorker(servers, options),
  );

  program
    .command("bundle")
    .helpGroup("Operate clusters:")
    .summary("write the configuration and certificates of a secured cluster on several hosts")
    .description(
      "Write one directory per host for `vitrine host`, and one for the operator. Run it " +
        "again with the same --out to renew the certificates, or to add or remove a load balancer's name.",
    )
    .option(
      "--host <name>",
      "name or IP address at which clients and the other hosts reach a host; repeatable",
      collect,
    )
    .option("--add-host <name>", "add a host that is not a voter to the bundle in --out; repeatable", collect)
    .requiredOption("--out <dir>", "a new directory, or an earlier bundle")
    .option("--port <p>", "the gateway's port on every host; the other ports shift with it (default: 8080)")
    .option(
      "--allowed-host <name>",
      "add a name or address to all hosts, such as a load balancer's; repeatable",
      collect,
    )
    .option("--remove-allowed-host <name>", "remove a name that --allowed-host added; repeatable", collect)
    .option("--backdate", "start and end the certificates 30 days earlier, for hosts whose clocks are behind")
    .option("--admin-password-file <file>", ADMIN_PASSWORD_FILE)
    .action(async (options) => (await import("@vitrine/app-server/bundle")).bundle(options));

  const host = program
    .command("host")
    .summary("run one host of a bundle")
    .description("Run a host's broker, gateway, Schema Registry, Connect and SQL, and restart them if they crash.")
    .argument("<dir>", "the host's directory from `vitrine bundle`")
    .option("--json", JSON_PROGRESS);
  withGatewayOptions(withServiceOptions(host)).action(async (dir, options) =>
    (await import("@vitrine/app-server/run-host")).runHost(dir, options),
  );

  program
    .command("broker")
    .summary("run one broker or controller")
    .description("Run one node as a broker, a controller or both, according to its configuration file.")
    .requiredOption("--config <file>", "JSON file of settings, using Kafka's setting names")
    .action(async (options) => (await import("@vitrine/app-server/run-node")).runNode(options.config));

  const gateway = program
    .command("gateway")
    .summary("run the HTTP gateway for a remote Vitrine cluster")
    .description("Serve the console, HTTP API and WebSocket API for a Vitrine cluster that runs elsewhere.")
    .option(
      "--config <file>",
      "a host's gateway.json from `vitrine bundle`; also starts Schema Registry, Connect and SQL",
    );
  withServiceOptions(gateway)
    .option("--controllers <voters>", "controller quorum voters, as id@host:port,id@host:port")
    .option("--cluster-id <id>", "cluster ID, from cluster.json")
    .option("--secret-file <file>", "cluster.json, or a file that contains the cluster's secret")
    .option("--port <p>", "port to listen on (default: as in --config, or 8080)")
    .option("--host <h>", `${HOST} (default: as in --config, or 127.0.0.1)`);
  withGatewayOptions(gateway).action(async (options) =>
    (await import("@vitrine/app-server/run-gateway")).startGateway(options),
  );
}
