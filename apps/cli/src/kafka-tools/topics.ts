/** `kafka-topics`. */
import { isUnderReplicated, replicationFactorOf } from "@vitrine/api";
import { compareText, objectOf } from "@vitrine/core";
import type { Admin, Reassignment, TopicSpec } from "@vitrine/kafka-client";
import type { PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { CommandError } from "@vitrine/app-server/command-error";
import { type Arguments, parseInteger } from "./arguments.ts";
import { CONNECTION_OPTIONS } from "./connection.ts";
import type { Tool, ToolContext } from "./tool.ts";
import { allTopics, topicPattern } from "./topic-selection.ts";

const PARTITION_FILTERS = new Map<string, (partition: PartitionInfo, minIsr: number) => boolean>([
  ["under-replicated-partitions", isUnderReplicated],
  ["unavailable-partitions", ({ leader }) => leader === -1],
  ["under-min-isr-partitions", ({ leader, isr }, minIsr) => leader === -1 || isr.length < minIsr],
  ["at-min-isr-partitions", ({ isr }, minIsr) => isr.length === minIsr],
]);
const ACTIONS = ["list", "create", "describe", "alter", "delete"] as const;
const REPLICATION_FACTOR_MAX = 32_767;

export const topicsTool: Tool = {
  options: [
    ...CONNECTION_OPTIONS,
    ...ACTIONS,
    "topic NAME_OR_PATTERN",
    "partitions COUNT",
    "replication-factor COUNT",
    "replica-assignment ID:ID,...",
    "config KEY=VALUE",
    "if-exists",
    "if-not-exists",
    "exclude-internal",
    "topics-with-overrides",
    ...PARTITION_FILTERS.keys(),
  ],
  async run(context) {
    const { args, print } = context;
    const action = args.exactlyOne(...ACTIONS);
    args.onlyWith(["create"], ["config", "replication-factor", "replica-assignment", "if-not-exists"]);
    args.onlyWith(["create", "alter"], ["partitions"]);
    args.onlyWith(["describe"], ["topics-with-overrides", ...PARTITION_FILTERS.keys()]);
    args.onlyWith(["describe", "alter", "delete"], ["if-exists"]);
    for (const name of ["partitions", "replication-factor"]) args.atMostOne("replica-assignment", name);
    if (action !== "list" && action !== "describe" && !args.has("topic")) args.required("topic");
    if (action === "alter") args.required("partitions");
    try {
      await (action === "create" ? create(context) : applyToMatches(context, action));
    } catch (error) {
      // Scripts search standard output for this line.
      if (error instanceof Error) await print([`Error while executing topic command : ${error.message}`]);
      throw error;
    }
  },
};

async function create({ args, connect, print }: ToolContext): Promise<void> {
  const name = args.required("topic");
  const replicas = (args.get("replica-assignment")?.split(",") ?? []).map((ids) =>
    ids.split(":").map((id) => parseInteger("A broker id in --replica-assignment", id, 0)),
  );
  const spec: TopicSpec = {
    name,
    partitions: args.integer("partitions", 1) ?? -1,
    replicationFactor: args.integer("replication-factor", 1, REPLICATION_FACTOR_MAX) ?? -1,
    assignments: objectOf(replicas.map((ids, partition) => [String(partition), ids])),
    configs: objectOf(Array.from(args.pairs("config"), ([key, value]) => [key, value.trim()])),
  };
  if (await (await connect()).createTopic(spec)) await print([`Created topic ${name}.`]);
  else if (!args.has("if-not-exists")) throw new CommandError(`Topic '${name}' already exists.`);
}

async function applyToMatches({ args, connect, print }: ToolContext, action: (typeof ACTIONS)[number]): Promise<void> {
  const wanted = args.get("topic");
  // Kafka reads commas as alternatives, and drops spaces and surrounding quotes.
  const pattern = topicPattern(wanted?.replaceAll(",", "|").replaceAll(/ |^["']+|["']+$/g, "") ?? ".*");
  const count = args.integer("partitions", 1);
  const admin = await connect();
  const topics = (await allTopics(admin)).filter(
    ({ name, internal }) => pattern.test(name) && !(internal && args.has("exclude-internal")),
  );
  if (action === "list") return print([topics.map(({ name }) => name).join("\n")]);
  if (topics.length === 0 && wanted !== undefined && !args.has("if-exists"))
    throw new CommandError(`Topic '${wanted}' does not exist as expected`);
  const mayBeMoving = action === "describe" && topics.some(({ partitions }) => partitions.some(isUnderReplicated));
  // Metadata does not name the adding replicas. Listing them needs a controller and a permission, so it is optional.
  const moves = mayBeMoving ? await admin.listReassignments().catch(() => []) : [];
  for (const topic of topics) {
    if (action === "describe") await print(await describe(admin, topic, moves, args));
    else if (action === "alter") await admin.createPartitions(topic.name, count!);
    else await admin.deleteTopic(topic.name);
  }
}

async function describe(admin: Admin, topic: TopicInfo, moves: Reassignment[], args: Arguments): Promise<string[]> {
  const { name } = topic;
  const adding = new Map(moves.filter((move) => move.topic === name).map((move) => [move.partition, move.adding]));
  const partitions = topic.partitions.map((row) => ({ ...row, adding: adding.get(row.partition) ?? [] }));
  const configs = (await admin.describeConfigs({ type: "topic", name }))
    .filter(({ source }) => source !== "DEFAULT_CONFIG")
    .map((config) => `${config.name}=${config.value}`)
    .toSorted(compareText);
  const summary =
    `Topic: ${name}${topic.hasSubstituteId ? "" : `\tTopicId: ${topic.topicId}`}\tPartitionCount: ${partitions.length}` +
    `\tReplicationFactor: ${replicationFactorOf(partitions[0])}\tConfigs: ${configs.join()}`;
  if (args.has("topics-with-overrides")) return configs.length > 0 ? [summary] : [];
  const filters = [...PARTITION_FILTERS].filter(([option]) => args.has(option));
  const eligible = await admin.eligibleLeaders(name);
  const lines = partitions
    .filter((row) => filters.length === 0 || filters.some(([, matches]) => matches(row, topic.minInsyncReplicas)))
    .map(({ partition, leader, replicas, isr }) => {
      const { elr, lastKnownElr } = eligible.get(partition) ?? {};
      return (
        `\tTopic: ${name}\tPartition: ${partition}\tLeader: ${leader === -1 ? "none" : leader}` +
        `\tReplicas: ${replicas.join()}\tIsr: ${isr.join()}` +
        `\tElr: ${elr?.join() ?? "N/A"}\tLastKnownElr: ${lastKnownElr?.join() ?? "N/A"}`
      );
    });
  return filters.length > 0 ? lines : [summary, ...lines];
}
