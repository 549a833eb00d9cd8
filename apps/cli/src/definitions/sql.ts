/** Defines the SQL commands. Implementations are imported when a command runs. */
import { type Command, Option } from "commander";
import { dataCommand, run } from "./data-command.ts";
import { collect, HOST, SQL_CONFIG, withAccessOptions } from "./shared-options.ts";

const EXAMPLES = `
Examples:
  vitrine sql
  vitrine sql "SELECT * FROM orders LIMIT 10"
  vitrine sql --from earliest --json "SELECT * FROM orders EMIT CHANGES"
  vitrine sql --file setup.sql --define region=EU
  vitrine sql --duckdb "SELECT item, rank() OVER (ORDER BY total) FROM orders"`;

export function defineSqlCommands(program: Command): void {
  const description =
    "Run SQL statements from the argument, from files or from standard input, and stop at the first error. " +
    "On a terminal without any of them, open a prompt.";
  const sql = dataCommand(program, "sql", description, "print one JSON object per row or statement result")
    .summary("run SQL statements and queries, or open a SQL prompt")
    .argument("[statements]", "statements separated by semicolons")
    .option("-f, --file <file>", "run this script; - is standard input; repeatable", collect)
    .option("-d, --define <name=value>", "define a variable, used as ${name}; repeatable", collect)
    .addOption(
      new Option("--from <position>", "where queries start; sets auto.offset.reset").choices(["earliest", "latest"]),
    )
    .addOption(
      new Option("--duckdb", "export the sources of one SELECT, and run it in DuckDB (pip install duckdb)").conflicts(
        "from",
      ),
    )
    .addHelpText("after", EXAMPLES)
    .action((statements, options) =>
      run(options, async (api) => (await import("../commands/sql/sql.ts")).sql(api, statements, options)),
    )
    // Commander accepts a command's options after its subcommand too, where they would have no effect.
    .hook("preSubcommand", (command, server) => {
      const given = command.options.find((option) => command.getOptionValue(option.attributeName()) !== undefined);
      if (given !== undefined) server.error(`error: sql server does not take ${given.long}`);
    });

  const sqlServer = sql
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
    .option("--host <h>", HOST, "127.0.0.1");
  withAccessOptions(sqlServer).action(async (options) =>
    (await import("@vitrine/app-server/run-server")).runSqlServer(options),
  );
}
