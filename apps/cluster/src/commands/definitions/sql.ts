/** Defines the SQL commands. Implementations are imported when a command runs. */
import type { Command } from "commander";
import { ALLOW_ORIGIN, ALLOWED_HOST, collect, HOST, INSECURE, SQL_CONFIG } from "./shared-options.ts";

export function defineSqlCommands(program: Command): void {
  const sql = program.command("sql").summary("work with streaming SQL").description("Work with streaming SQL.");

  sql
    .command("server")
    .summary("run an additional SQL server")
    .description("Run a SQL server on any machine. Servers with the same service id share their persistent queries.")
    .option("--bootstrap-server <servers>", "brokers, as host:port,host:port (default: bootstrap.servers in --config)")
    .option("--service-id <id>", 'name of the set of streams, tables and queries (default: "default_")')
    .option("--state-dir <dir>", 'directory for query state; each server needs its own (default: "sql-state")')
    .option("--schema-registry <url>", "Schema Registry for the formats AVRO, PROTOBUF and JSON_SR")
    .option("--command-config <file>", "Kafka client properties file (security.protocol, sasl.*, ssl.*)")
    .option("--config <file>", SQL_CONFIG)
    .option("--port <p>", "port of the REST API; 0 picks a free port", "8088")
    .option("--host <h>", HOST, "127.0.0.1")
    .option("--insecure", INSECURE)
    .option("--allowed-host <name>", ALLOWED_HOST, collect)
    .option("--allow-origin <origin>", ALLOW_ORIGIN, collect)
    .action(async (options) => (await import("../../sql/run-server.ts")).runSqlServer(options));
}
