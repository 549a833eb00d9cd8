/** Defines the commands for topics, records and groups. Implementations are imported when a command runs. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { CSV_HEADER_LINE_MAX, CSV_SEPARATORS } from "@vitrine/core";
import { dataCommand, integer, run } from "./data-command.ts";
import { timeoutOption } from "./faults.ts";
import { collect } from "./shared-options.ts";

const DECODE = "also decode with --json, and with the schemas of other subjects than the topic's";
const NO_DECODE = "print the stored bytes of records that have a schema";

export function defineDataCommands(program: Command): void {
  defineTopics(program.command("topics").alias("topic").description("list, describe, create, alter and delete topics"));
  defineProduce(program);
  defineConsume(program);
  defineGroups(
    program.command("groups").alias("group").description("list, describe, reset and delete consumer groups"),
  );
  defineStreams(program.command("streams").description("inspect and reset vitrine/streams applications"));
  dataCommand(program, "open", "print a console sign-in link and open it in a browser")
    .option("--no-browser", "only print the link")
    .action((options) => run(options, async (api) => (await import("../commands/open.ts")).openConsole(api, options)));
}

function defineTopics(topics: Command): void {
  const load = () => import("../commands/topics.ts");
  dataCommand(topics, "list", "list topics")
    .alias("ls")
    .option("-i, --internal", "include internal topics")
    .action((options) => run(options, async (api) => (await load()).listTopics(api, options)));
  dataCommand(topics, "describe <topic>", "show a topic's configs, partitions and offsets")
    .option("-a, --all-configs", "include configs that have their default value")
    .action((topic, options) => run(options, async (api) => (await load()).describeTopic(api, topic, options)));
  dataCommand(topics, "create <topics...>", "create topics; succeeds if a topic already exists with these settings")
    .option("-p, --partitions <n>", "number of partitions (default: the cluster's)", integer(1))
    .option("-r, --replication <n>", "replication factor (default: the cluster's)", integer(1))
    .option("-c, --config <name=value>", "topic config, such as cleanup.policy=compact; repeatable", pairs(/=/))
    .action((names, options) => run(options, async (api) => (await load()).createTopics(api, names, options)));
  dataCommand(topics, "alter <topic>", "add partitions to a topic, or change its configs")
    .option("-p, --partitions <n>", "new number of partitions; it cannot decrease", integer(1))
    .option("-c, --config <name=value>", "set a topic config; repeatable", pairs(/=/))
    .option("--delete-config <name>", "restore a config's default; repeatable", collect)
    .option("--dry-run", "only validate the changes, and count the records that retention would delete")
    .action((topic, options) =>
      run(options, async (api) => (await import("../commands/alter-topic.ts")).alterTopic(api, topic, options)),
    );
  dataCommand(topics, "delete <topics...>", "delete topics and their records")
    .option("--if-exists", "succeed if a topic does not exist")
    .option("--force", "delete _schemas even though it holds schemas")
    .action((names, options) => run(options, async (api) => (await load()).deleteTopics(api, names, options)));
  dataCommand(topics, "wait <topic>", "wait for records, and print them", "print one JSON envelope per record")
    .option("-n, --count <n>", "the least number of records", integer(0), 1)
    .option("--filter <filter>", "count and print only matching records, such as 'value.total > 100'")
    .option("--decode", DECODE)
    .option("--no-decode", NO_DECODE)
    .addOption(timeoutOption())
    .action((topic, options) =>
      run(options, async (api) => (await import("../commands/assertions.ts")).waitForRecords(api, topic, options)),
    );
  dataCommand(topics, "compact <topic>", "compact a topic now; exits with 1 if a replica could not be compacted")
    .option("-p, --partition <n>", "compact only this partition", integer(0))
    .action((topic, options) =>
      run(options, async (api) => (await import("../commands/compact-topic.ts")).compactTopic(api, topic, options)),
    );
  dataCommand(topics, "accept-loss <topic>", "permanently give up damaged offsets or files that have no good copy")
    .requiredOption("-p, --partition <n>", "the damaged partition", integer(0))
    .option("--force", "even if a stopped replica may have a copy, or aborted records may appear")
    .action((topic, options) => run(options, async (api) => (await load()).acceptLoss(api, topic, options)));
}

function defineProduce(program: Command): void {
  const format = new Option(
    "--format <format>",
    "lines: one value per line (default); bytes: the same for binary data, split at LF; ndjson: one JSON value per " +
      "line; envelopes: one JSON record per line, as from `consume --json`; " +
      "whole: one record; csv: one JSON object per row",
  ).choices(["lines", "bytes", "ndjson", "envelopes", "whole", "csv"]);
  dataCommand(program, "produce <topic>", "write records from standard input or a file", "print the result as JSON")
    .option("-f, --file <file>", "read this file instead of standard input")
    .addOption(format)
    .addOption(
      new Option("-k, --key <key>", "key of every record that has none; for CSV, the key column").conflicts(
        "keySeparator",
      ),
    )
    .addOption(
      new Option("--key-field <name>", "take each key from this top-level field or column of its value").conflicts([
        "key",
        "keySeparator",
      ]),
    )
    .option(
      "-K, --key-separator <text>",
      "split each line into key and value at the first occurrence of this text; \\t is a tab",
      separator,
    )
    .option("-H, --header <name=value>", "header to add to every record; repeatable", pairs(/[=:]/))
    .option("-p, --partition <n>", "write to this partition (default: by key, as the Java client does)", integer(0))
    .option("-Z, --tombstone", "write empty values as tombstones (null)")
    .option("--charset <name>", "encoding of input without a byte-order mark, such as windows-1252 (default: utf-8)")
    .addOption(
      new Option("--keep-partition", "write consumed records to their original partition").conflicts("partition"),
    )
    .optionsGroup("CSV options:")
    .option("--separator <name>", "comma, semicolon, tab or pipe, or that character (default: detected)", csvSeparator)
    .option("--header-line <n>", "line of the column names (default: the first that is not blank)", headerLine)
    .option("--header-absent", "there are no column names: rows become JSON arrays, and --key is a column number")
    .option("--types <types>", "text for strings only, or column types such as zip:text,price:decimal-comma")
    .optionsGroup("Schema options:")
    .option("--raw", "store keys and values as they are, without the topic's schemas")
    .option("--schema <schema>", "schema of the JSON values: an ID or SUBJECT:VERSION (default: the topic's latest)")
    .option("--message <name>", "Protobuf message of the values (default: the first in the schema)")
    .option("--key-schema <schema>", "like --schema, for keys")
    .option("--key-message <name>", "like --message, for keys")
    .action((topic, options) =>
      run(options, async (api) => (await import("../commands/produce/produce.ts")).produce(api, topic, options)),
    );
}

function defineConsume(program: Command): void {
  const option = (flags: string, text: string, ...conflicts: string[]) => new Option(flags, text).conflicts(conflicts);
  dataCommand(program, "consume <topic>", "print the records of a topic", "print one JSON envelope per record")
    .option("--from-beginning", "start at the earliest record (default: only new records)")
    .addOption(
      option(
        "-o, --offset <offset>",
        "start at an offset, or at the last N records per partition with -N",
        "fromBeginning",
      ).argParser(offset),
    )
    .addOption(option("--since <time>", "start at a time: 15m, 2h, or ISO 8601", "fromBeginning", "offset"))
    .option("-p, --partition <list>", "read only these partitions, such as 0,2", partitions)
    .addOption(
      option("-g, --group <group>", "join this consumer group and commit offsets", "offset", "since", "partition"),
    )
    .option("-n, --max-messages <n>", "exit after printing this many records", integer(1))
    .option("-e, --exit-at-end", "exit at the current end of the topic; starts at the beginning by default")
    .option("--filter <filter>", "print only matching records, such as 'value.total > 100 and headers.region = EU'")
    .option("-d, --decode", DECODE)
    .option("--no-decode", NO_DECODE)
    .addOption(
      option(
        "-K, --key-separator <text>",
        "print the key and this text before each value; \\t is a tab",
        "json",
      ).argParser(separator),
    )
    .addOption(option("-v, --verbose", "also print partition, offset, time, key and headers", "json", "keySeparator"))
    .addOption(option("--raw", "print no newline after each value", "json", "verbose"))
    .action((topic, options) =>
      run(options, async (api) => (await import("../commands/consume/consume.ts")).consume(api, topic, options)),
    );
}

function defineGroups(groups: Command): void {
  const load = () => import("../commands/groups.ts");
  dataCommand(groups, "list", "list consumer groups")
    .alias("ls")
    .action((options) => run(options, async (api) => (await load()).listGroups(api, options)));
  dataCommand(groups, "describe <group>", "show a group's members, committed offsets and lag").action(
    (group, options) => run(options, async (api) => (await load()).describeGroup(api, group, options)),
  );
  dataCommand(groups, "wait <group>", "wait until a group will miss no new record, or has committed all records")
    .addOption(new Option("--until <state>", "what to wait for").choices(["ready", "caught-up"]).default("ready"))
    .option("-t, --topic <topic>", "repeatable (default: the group's subscriptions)", collect)
    .addOption(timeoutOption())
    .action((group, options) =>
      run(options, async (api) => (await import("../commands/assertions.ts")).waitForGroup(api, group, options)),
    );
  dataCommand(groups, "alter <queue>", "change the settings of a queue")
    .requiredOption("--set <name=value>", "a setting, such as max_deliveries=25; repeatable", pairs(/=/))
    .action((queue, options) =>
      run(options, async (api) => (await import("../commands/alter-queue.ts")).alterQueue(api, queue, options)),
    );
  dataCommand(groups, "reset <group>", "change the committed offsets of a group that has no active members")
    .option("--to <position>", "earliest, latest, an offset, an ISO 8601 time, or a duration before now such as 15m")
    .addOption(
      new Option("--shift-by <n>", "move by this many offsets; negative moves back")
        .argParser(integer(-Number.MAX_SAFE_INTEGER))
        .conflicts("to"),
    )
    .option("-t, --topic <topic>", "orders or orders:0,2; repeatable (default: all with committed offsets)", collect)
    .option("--dry-run", "show the new offsets without committing them")
    .action((group, options) => run(options, async (api) => (await load()).resetGroup(api, group, options)));
  dataCommand(groups, "skip <group>", "move a group past a record that its consumer fails on")
    .requiredOption("-t, --topic <topic>", "the record's topic")
    .requiredOption("-p, --partition <n>", "the record's partition", integer(0))
    .option("-o, --offset <n>", "the record's offset (default in a dry run: the group's next record)", integer(0))
    .option("--from <n>", "the group's next record; confirms that all from it to --offset are skipped", integer(0))
    .option("--remove-members", "remove the group's members first; they rejoin and repeat uncommitted work")
    .option("--dry-run", "show which records would be skipped")
    .action((group, options) =>
      run(options, async (api) => (await import("../commands/skip-record.ts")).skipRecord(api, group, options)),
    );
  dataCommand(groups, "delete <groups...>", "delete empty groups or queues, with their offsets; topics are kept")
    .option("--if-exists", "succeed if a group does not exist")
    .action((names, options) => run(options, async (api) => (await load()).deleteGroups(api, names, options)));
}

function defineStreams(streams: Command): void {
  const load = () => import("../commands/streams-status.ts");
  dataCommand(streams, "list", "list applications with their state, rate and lag")
    .alias("ls")
    .action((options) => run(options, async (api) => (await load()).listApplications(api, options)));
  dataCommand(streams, "describe <application>", "show an application's instances, tasks and operators").action(
    (id, options) => run(options, async (api) => (await load()).describeApplication(api, id, options)),
  );
  dataCommand(streams, "reset <application>", "delete a stopped application's state and rewind its input topics")
    .option("--to <position>", "earliest (default), latest, an ISO 8601 time, or a duration before now such as 15m")
    .option("--input-topic <topic>", "topic to rewind; repeatable (default: all with committed offsets)", collect)
    .option("--internal-topic <topic>", "delete this topic although its name is ambiguous; repeatable", collect)
    .option("--keep-topic <topic>", "do not delete this topic; repeatable", collect)
    .option("--force", "remove group members, such as killed instances whose sessions have not expired")
    .option("--dry-run", "show the changes without making them")
    .optionsGroup("Cluster options:")
    .addOption(
      new Option("--bootstrap-server <servers>", "brokers of any Kafka cluster, as host:9092,host:9093").conflicts([
        "url",
        "dataDir",
        "user",
        "token",
        "caFile",
      ]),
    )
    .option("--command-config <file>", "Kafka client properties file (security.protocol, sasl.*, ssl.*)")
    .action(async (id, options) => (await import("../commands/streams-reset.ts")).resetStreams(id, options));
}

function pairs(delimiter: RegExp) {
  return (text: string, before: readonly [string, string][] = []): [string, string][] => {
    const at = text.search(delimiter);
    if (at < 1) throw new InvalidArgumentError("Expected name=value.");
    return [...before, [text.slice(0, at), text.slice(at + 1)]];
  };
}

/** Control characters are hard to type in a shell, so their escapes are accepted, as in kcat. */
function separator(text: string): string {
  return text.replace(
    /\\(?:[tnr\\]|x[0-7][\da-fA-F])/g,
    (found) => JSON.parse(`"${found.replace("x", "u00")}"`) as string,
  );
}

function csvSeparator(text: string): string {
  const found = Object.entries(CSV_SEPARATORS).find((spellings) => spellings.includes(separator(text)));
  if (found === undefined) throw new InvalidArgumentError("Expected comma, semicolon, tab or pipe.");
  return found[1];
}

function headerLine(text: string): number {
  const line = integer(1)(text);
  if (line > CSV_HEADER_LINE_MAX)
    throw new InvalidArgumentError(`Expected an integer of at most ${CSV_HEADER_LINE_MAX}.`);
  return line;
}

function partitions(text: string, before: readonly number[] = []): number[] {
  return [...before, ...text.split(",").map(integer(0))];
}

function offset(text: string): string {
  if (/^(?:earliest|latest|-?\d{1,16})$/.test(text)) return text;
  throw new InvalidArgumentError("Expected an offset, -N, earliest or latest.");
}
