/** Creates a topic, or verifies that the existing one matches. Effective values are compared, not their spelling. */
import { rejectAs, replicationFactorOf } from "@vitrine/api";
import type { CreateTopicBody } from "@vitrine/api";
import { objectOf, parseConfigValue } from "@vitrine/core";
import type { ConfigDef } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { Admin } from "@vitrine/kafka-client";
import { alterTopicConfig } from "./topic-config.ts";

/** Selects the cluster's default. */
const DEFAULT = -1;

/** Returns whether the topic was created. Fails with 409 if it exists and differs. */
export async function putTopic(
  admin: Admin,
  name: string,
  body: CreateTopicBody,
  validateOnly: boolean,
): Promise<boolean> {
  if (body.partitions === 0) rejectAs("INVALID_PARTITIONS", "a topic must have at least one partition");
  if (body.replication === 0) rejectAs("INVALID_REPLICATION_FACTOR", "a partition must have at least one replica");
  const { partitions = DEFAULT, replication = DEFAULT, assignments = {} } = body;
  const configs = objectOf(settingsOf(body));
  const spec = { name, partitions, replicationFactor: replication, assignments, configs };
  if (await admin.createTopicIfMissing(spec, { validateOnly })) return true;
  const now = admin.engine.topic(name);
  if (now !== undefined) return ensureSame(admin, now, body);
  return rejectAs("TOPIC_ALREADY_EXISTS", `${name} already exists`, { topic: name });
}

function settingsOf({ config = {} }: CreateTopicBody): (readonly [string, string])[] {
  return Object.entries(config).map(([name, value]) => [name, String(value)]);
}

async function ensureSame(admin: Admin, topic: TopicInfo, body: CreateTopicBody): Promise<false> {
  const { partitions = DEFAULT, replication = DEFAULT, assignments = {} } = body;
  const differs: string[] = [];
  const replicas = replicationFactorOf(topic.partitions[0]);
  if (partitions !== DEFAULT && partitions !== topic.partitions.length)
    differs.push(`it has ${topic.partitions.length} partitions, not ${partitions}`);
  if (replication !== DEFAULT && replication !== replicas)
    differs.push(`its replication factor is ${replicas}, not ${replication}`);
  for (const [partition, ids] of Object.entries(assignments)) {
    const has = topic.partitions[Number(partition)]?.replicas.join();
    if (has !== ids.join())
      differs.push(`the replicas of partition ${partition} are [${has ?? ""}], not [${ids.join()}]`);
  }
  differs.push(...(await settingsThatDiffer(admin, topic, settingsOf(body))));
  if (differs.length > 0)
    rejectAs("TOPIC_ALREADY_EXISTS", `${topic.name} already exists with different settings: ${differs.join(", ")}`, {
      topic: topic.name,
      hint: "PATCH the topic to add partitions, or PATCH its /config to change settings",
    });
  return false;
}

async function settingsThatDiffer(
  admin: Admin,
  topic: TopicInfo,
  wanted: readonly (readonly [name: string, value: string])[],
): Promise<string[]> {
  if (wanted.every(([name, value]) => topic.config.get(name) === value)) return [];
  const inEffect = new Map(
    (await admin.describeConfigs({ type: "topic", name: topic.name })).map((row) => [row.name, row]),
  );
  const others = wanted.filter(([name, value]) => {
    const row = inEffect.get(name);
    return row === undefined || canonical(row, value) !== canonical(row, row.value ?? "");
  });
  if (others.length === 0) return [];
  // An invalid config is reported with the controller's message, not as a difference.
  await alterTopicConfig(admin, topic.name, others, true);
  return others.map(([name, value]) => {
    const row = inEffect.get(name);
    const source = row?.source === "DEFAULT_CONFIG" ? " (the default)" : "";
    return `its ${name} is ${JSON.stringify(row?.value ?? "")}${source}, not ${JSON.stringify(value)}`;
  });
}

/** The canonical spelling of a value; null if it is invalid. No topic config depends on the order of a list. */
function canonical({ name, type }: { name: string; type: ConfigDef["type"] }, text: string): string | null {
  const parsed = parseConfigValue({ name, type, default: null, doc: "" }, text);
  if (!parsed.ok) return null;
  return type === "list" ? parsed.value.split(",").toSorted().join() : parsed.value;
}
