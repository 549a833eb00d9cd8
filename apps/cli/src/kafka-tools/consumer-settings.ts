/** The console consumer's options and client properties, validated. */
import type { ConsumerOptions } from "@vitrine/kafka-client";
import { CommandError } from "@vitrine/app-server/command-error";
import { type Arguments, parseChoice, parseInteger } from "./arguments.ts";
import { integerProperty, readProperties } from "./connection.ts";
import { FormatProperties } from "./format-properties.ts";
import { topicPattern } from "./topic-selection.ts";

export const CONSUMER_OPTIONS = [
  "bootstrap-server HOST:PORT,...",
  "command-config|consumer.config FILE",
  "command-property|consumer-property KEY=VALUE",
  "topic NAME",
  "include|whitelist PATTERN",
  "group ID",
  "partition NUMBER",
  "offset earliest|latest|OFFSET",
  "from-beginning",
  "max-messages COUNT",
  "timeout-ms MS",
  "isolation-level read_uncommitted|read_committed",
  "formatter DefaultMessageFormatter",
  "formatter-config FILE",
  "formatter-property|property KEY=VALUE",
  "key-deserializer CLASS",
  "value-deserializer CLASS",
];

export type ConsumerSettings = ReturnType<typeof consumerSettings>;

export function consumerSettings(args: Arguments) {
  args.exactlyOne("topic", "include");
  args.onlyWith(["topic"], ["partition"]);
  args.onlyWith(["partition"], ["offset"]);
  args.atMostOne("from-beginning", "offset");
  args.atMostOne("group", "partition");
  const properties = readProperties(args);
  const merged = (name: string, option: string, value: string | undefined) => {
    const configured = properties.get(name)?.trim();
    if (value === undefined || configured === undefined || value === configured) return value ?? configured;
    throw new CommandError(`--${option} conflicts with the property ${name}=${configured}; remove one of them.`);
  };
  const isEnabled = (name: string) => properties.get(name)?.trim().toLowerCase() !== "false";
  const limit = (name: string) => {
    const value = args.integer(name, -1) ?? -1;
    return value === -1 ? Infinity : value;
  };
  const partition = args.integer("partition", 0);
  const groupId = partition === undefined ? merged("group.id", "group", args.get("group")) : undefined;
  const reset = merged("auto.offset.reset", "from-beginning", args.has("from-beginning") ? "earliest" : undefined);
  const isolation = args.get("isolation-level") ?? properties.get("isolation.level") ?? "read_uncommitted";
  const isCommitted =
    parseChoice("The isolation level", isolation, ["read_uncommitted", "read_committed"]) === "read_committed";
  const sessionTimeoutMs = integerProperty(properties, "session.timeout.ms");
  const options: ConsumerOptions = {
    ...(groupId !== undefined && { groupId }),
    ...(sessionTimeoutMs !== undefined && { sessionTimeoutMs }),
    instanceId: properties.get("group.instance.id") ?? null,
    groupProtocol: parseChoice("group.protocol", properties.get("group.protocol") ?? "classic", [
      "classic",
      "consumer",
    ]),
    offsetReset: parseChoice("auto.offset.reset", reset ?? "latest", ["earliest", "latest", "none"]),
    isolation: isCommitted ? "committed" : "uncommitted",
  };
  return {
    properties,
    options,
    format: formatProperties(args),
    topics: args.get("topic") ?? topicPattern(args.required("include")),
    partition,
    offset: parseOffset(args.get("offset")?.toLowerCase()),
    maxMessages: limit("max-messages"),
    timeoutMs: limit("timeout-ms"),
    commits: groupId !== undefined && isEnabled("enable.auto.commit"),
    createsTopic: isEnabled("allow.auto.create.topics"),
    excludesInternal: isEnabled("exclude.internal.topics"),
  } as const;
}

function parseOffset(text: string | undefined): "earliest" | "latest" | number | undefined {
  if (text === undefined || text === "earliest" || text === "latest") return text;
  return parseInteger("--offset", text, 0, Number.MAX_SAFE_INTEGER);
}

function formatProperties(args: Arguments): FormatProperties {
  // The class has moved between packages.
  for (const name of args.all("formatter"))
    parseChoice("--formatter", name.split(".").at(-1)!, ["DefaultMessageFormatter"]);
  const values = readProperties(args, "formatter-config", "formatter-property");
  for (const part of ["key", "value"])
    for (const name of args.all(`${part}-deserializer`)) values.set(`${part}.deserializer`, name);
  return new FormatProperties(values);
}
