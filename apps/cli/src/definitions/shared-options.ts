/** Options and help texts that several commands share. */
import type { Command } from "commander";

const ALLOWED_HOST = "additional host name to accept in HTTP requests, such as a reverse proxy's; repeatable";
export const ALLOW_ORIGIN =
  "origin whose pages may use records (CORS), such as https://*.example.org; admin:ORIGIN allows all; repeatable";
const PATH_PREFIX =
  "path under which a reverse proxy serves the gateway, such as /kafka; the proxy may keep or strip it";
export const COMMAND_CONFIG =
  "Kafka client properties file (security.protocol, sasl.*, ssl.*); use prod=FILE for one of several clusters";
export const COLOUR = "colour that marks a cluster in the console, such as prod=red (default: chosen automatically)";
export const CONNECT_CONFIG = "Kafka Connect worker properties file (plugin.path, group.id, key.converter, ...)";
export const SQL_CONFIG = "SQL server properties file (ksql.service.id, ksql.streams.processing.guarantee, ...)";
export const ADMIN_PASSWORD_FILE =
  "file with the administrator's password (default: $VITRINE_ADMIN_PASSWORD, or a random one)";
export const HOST = "address to listen on";
const INSECURE =
  "allow HTTP without TLS or authentication on a --host that other machines can reach, or beside a SASL listener";
export const JSON_PROGRESS = "print progress as JSON, one object per line";

/** Option parser for a repeatable option. */
export const collect = (value: string, before: readonly string[] = []): string[] => [...before, value];

/** Adds the server options for the services of `up`, `attach` and `gateway`. */
export function withServiceOptions(command: Command): Command {
  return command.option("--connect-config <file>", CONNECT_CONFIG).option("--sql-config <file>", SQL_CONFIG);
}

/** Adds the server options for the gateway of `up`, `attach` and `gateway`. */
export function withGatewayOptions(command: Command): Command {
  return withAccessOptions(command).option("--path-prefix <path>", PATH_PREFIX);
}

/** Adds the server options for every HTTP port, including those of `connect` and `sql server`. */
export function withAccessOptions(command: Command): Command {
  return command
    .option("--insecure", INSECURE)
    .option("--allowed-host <name>", ALLOWED_HOST, collect)
    .option("--allow-origin <origin>", ALLOW_ORIGIN, collect);
}

/** Adds the options that `locateCluster` reads. */
export function withClusterOptions(command: Command): Command {
  return command
    .optionsGroup("Cluster options:")
    .option("--url <url>", "HTTP address of the cluster (default: $VITRINE_URL, else the cluster in --data-dir)")
    .option("--data-dir <dir>", 'data directory of a running local cluster (default: "data")')
    .option(
      "--token <token>",
      "an API token or the start-up token (default: $VITRINE_TOKEN, or from the data directory)",
    )
    .option(
      "-u, --user <name>",
      "sign in as this user, with $VITRINE_PASSWORD or a prompt (default: $VITRINE_USERNAME)",
    )
    .option("--ca-file <file>", "CA certificate of the cluster (default: $VITRINE_CA_FILE, or from the data directory)")
    .optionsGroup("Options:");
}
