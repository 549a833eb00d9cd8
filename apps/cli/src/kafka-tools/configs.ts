/** `kafka-configs`. Users and clients are in `client-configs.ts`. */
import { compareText } from "@vitrine/core";
import type { Admin, Config, ConfigChanges } from "@vitrine/kafka-client";
import { CommandError } from "@vitrine/app-server/command-error";
import { alterClientConfigs, describeClientConfigs } from "./client-configs.ts";
import { entitiesOf, type Entity, parseConfigList } from "./config-arguments.ts";
import { CONNECTION_OPTIONS, readProperties } from "./connection.ts";
import type { Tool, ToolContext } from "./tool.ts";
import { allTopics } from "./topic-selection.ts";

const DYNAMIC_SOURCES = {
  topic: "DYNAMIC_TOPIC_CONFIG",
  broker: "DYNAMIC_BROKER_CONFIG",
  group: "DYNAMIC_GROUP_CONFIG",
} as const;
type ResourceType = keyof typeof DYNAMIC_SOURCES;

export const configsTool: Tool = {
  options: [
    ...CONNECTION_OPTIONS,
    "describe",
    "alter",
    "all",
    "entity-type topics|brokers|groups|users|clients",
    "entity-name NAME",
    "entity-default",
    "topic NAME",
    "broker ID",
    "group ID",
    "user NAME",
    "client ID",
    "broker-defaults",
    "user-defaults",
    "client-defaults",
    "add-config KEY=VALUE,KEY=[A,B]",
    "add-config-file FILE",
    "delete-config KEY,...",
  ],
  async run(context) {
    const { args, connect, print } = context;
    args.onlyWith(["alter"], ["add-config", "add-config-file", "delete-config"]);
    if (args.exactlyOne("describe", "alter") === "alter") return alter(context);
    const entities = entitiesOf(args);
    const [{ type, name }] = entities;
    if (type === "user" || type === "client") await print(await describeClientConfigs(await connect(), entities));
    else await describe(context, type, name);
  },
};

async function alter({ args, connect, print }: ToolContext): Promise<void> {
  const entities = entitiesOf(args);
  if (entities.some(({ name }) => name === undefined))
    throw new CommandError("--alter needs --entity-name or --entity-default.");
  const deleted = args.all("delete-config").flatMap((list) => list.split(","));
  const changes: ConfigChanges = [
    ...new Map<string, string | null>([
      ...deleted.map((key) => [key.trim(), null] as const),
      ...readProperties(args, "add-config-file"),
      ...args.all("add-config").flatMap(parseConfigList),
    ]),
  ];
  if (changes.length === 0) throw new CommandError("--alter needs --add-config, --add-config-file or --delete-config.");
  const admin = await connect();
  const [{ type, name = null }] = entities;
  const errorPrefix = `the configuration of ${type} ${name ?? "defaults"} cannot be changed`;
  if (type === "user" || type === "client") await alterClientConfigs(admin, entities, changes);
  else if (type === "topic") await admin.alterTopicConfigs(name!, changes);
  else if (type === "group" || name === null)
    await admin.alterConfigs([{ type, name: name ?? "", changes, errorPrefix }]);
  else if (!(await admin.alterBrokerConfigs(Number(name), changes, errorPrefix)))
    throw new CommandError(`Broker ${name} did not respond; check that it exists and is running.`);
  const subject = name === null ? `default config for ${type}s in the cluster` : `config for ${type} ${name}`;
  await print([`Completed updating ${subject}.`]);
}

async function describe({ args, connect, print }: ToolContext, type: ResourceType, wanted: Entity["name"]) {
  const admin = await connect();
  const isAll = args.has("all");
  const existing = await namesOf(admin, type);
  if (wanted !== undefined && !existing.includes(wanted) && !(isAll && type === "group"))
    return print([`The ${type} '${wanted}' doesn't exist and doesn't have dynamic config.`]);
  for (const name of wanted === undefined ? existing : [wanted]) {
    const ownSource = name === null ? "DYNAMIC_DEFAULT_BROKER_CONFIG" : DYNAMIC_SOURCES[type];
    const configs = (await admin.describeConfigs({ type, name: name ?? "" }, { includeSynonyms: true }))
      .filter(({ source }) => isAll || source === ownSource)
      .toSorted((a, b) => compareText(a.name, b.name));
    const title =
      name === null
        ? "Default configs for brokers in the cluster"
        : `${isAll ? "All" : "Dynamic"} configs for ${type} ${name}`;
    await print([`${title} are:`, ...configs.map(configLine)]);
  }
}

/** Null stands for the brokers' defaults. */
async function namesOf(admin: Admin, type: ResourceType): Promise<(string | null)[]> {
  if (type === "topic") return (await allTopics(admin)).map(({ name }) => name);
  if (type === "broker")
    return [...admin.engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : String(id))), null];
  const [{ groups }, configured] = await Promise.all([admin.listGroups(), admin.listConfigResources(["group"])]);
  return [...new Set([...groups.map(({ group }) => group), ...configured.map(({ name }) => name)])].toSorted(
    compareText,
  );
}

function configLine({ name, value, isSensitive, synonyms }: Config): string {
  const sources = synonyms.map((synonym) => `${synonym.source}:${synonym.name}=${synonym.value}`);
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${sources.join(", ")}}`;
}
