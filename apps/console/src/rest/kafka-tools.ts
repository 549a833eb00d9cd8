/**
 * Builds the Kafka CLI commands that are equivalent to the console's dialogs. `servers` is the value of
 * `--bootstrap-server`.
 */
import { shellWord } from "@vitrine/core";
import { currentUser } from "../access/session.ts";

/** A config resource. Without `name`, it is the default for all entities of the type. */
interface Entity {
  readonly type: "topics" | "brokers" | "groups";
  readonly name?: string;
}

function tool(name: string, servers: string, options: readonly string[]): string {
  return [`kafka-${name}.sh`, connectionOptions(servers), ...options].join(" ");
}

/** On a secured cluster, the tools read the CA and the user's credentials from a file. */
export function connectionOptions(servers: string): string {
  const credentials = currentUser() === null ? "" : " --command-config client.properties";
  return `--bootstrap-server ${servers || "localhost:9092"}${credentials}`;
}

/** `kafka-configs.sh --alter`; a null value deletes the config. */
export function kafkaConfigs(
  servers: string,
  { type, name }: Entity,
  changes: Readonly<Record<string, string | null>>,
): string {
  const set: string[] = [];
  const deleted: string[] = [];
  for (const [setting, value] of Object.entries(changes))
    if (value === null) deleted.push(setting);
    // A comma would begin the next setting.
    else set.push(`${setting}=${value.includes(",") ? `[${value}]` : value}`);
  return tool("configs", servers, [
    `--alter --entity-type ${type}`,
    name === undefined ? "--entity-default" : `--entity-name ${shellWord(name)}`,
    ...(set.length === 0 ? [] : [`--add-config ${shellWord(set.join(","))}`]),
    ...(deleted.length === 0 ? [] : [`--delete-config ${deleted.join(",")}`]),
  ]);
}

/** The tool takes a regular expression, so the names are escaped. */
export function kafkaDeleteTopics(servers: string, topics: readonly string[]): string {
  return tool("topics", servers, ["--delete", "--topic", shellWord(topicPattern(topics))]);
}

export function kafkaAddPartitions(servers: string, topics: readonly string[], partitions: number): string {
  return tool("topics", servers, ["--alter", "--topic", shellWord(topicPattern(topics)), `--partitions ${partitions}`]);
}

function topicPattern(topics: readonly string[]): string {
  return topics.map((topic) => topic.replaceAll(".", "\\.")).join("|");
}

export function kafkaCreateTopic(
  servers: string,
  topic: string,
  body: { partitions?: number; replication?: number; config?: Readonly<Record<string, string>> },
): string {
  return tool("topics", servers, [
    `--create --topic ${shellWord(topic)}`,
    ...(body.partitions === undefined ? [] : [`--partitions ${body.partitions}`]),
    ...(body.replication === undefined ? [] : [`--replication-factor ${body.replication}`]),
    ...Object.entries(body.config ?? {}).map(([name, value]) => `--config ${shellWord(`${name}=${value}`)}`),
  ]);
}

/** A `before` of -1 means the high watermark. The tool needs a file, which bash's process substitution provides. */
export function kafkaDeleteRecords(
  servers: string,
  records: readonly { readonly topic: string; readonly partition: number; readonly before: number }[],
): string {
  const partitions = records.map(({ topic, partition, before: offset }) => ({ topic, partition, offset }));
  const json = JSON.stringify({ version: 1, partitions });
  return tool("delete-records", servers, [`--offset-json-file <(echo '${json}')`]);
}

export function kafkaDeleteGroup(servers: string, group: string): string {
  return tool("consumer-groups", servers, ["--delete", "--group", shellWord(group)]);
}
