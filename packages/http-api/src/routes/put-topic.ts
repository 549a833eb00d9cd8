/**
 * PUT /topics/{topic}: creates a topic, or verifies that the existing one matches the request. Effective values are
 * compared, not their spelling.
 */
import { kafkaProblem } from "@vitrine/api";
import type { CreateTopicBody } from "@vitrine/api";
import { objectOf, parseConfigValue } from "@vitrine/core";
import type { ConfigDef } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { createTopic } from "@vitrine/kafka-client";
import { alterConfig, describeConfig } from "./config.ts";
import { refuse } from "../problem-error.ts";

const TOPIC = 2;
/** In a request: what the cluster has for new topics. */
const DEFAULT = -1;

/** True: created; false: it was there, and as described. Fails with 409 when it is there and different. */
export async function putTopic(
  engine: Engine,
  name: string,
  body: CreateTopicBody,
  validateOnly: boolean,
): Promise<boolean> {
  if (body.partitions === 0) refuse(kafkaProblem("INVALID_PARTITIONS", "a topic must have at least one partition"));
  if (body.replication === 0)
    refuse(kafkaProblem("INVALID_REPLICATION_FACTOR", "a partition must have at least one replica"));
  const there = engine.topic(name);
  if (there !== undefined) return ensureSame(engine, there, body);
  const { partitions = DEFAULT, replication = DEFAULT, assignments = {} } = body;
  const configs = objectOf(settingsOf(body));
  const spec = { name, partitions, replicationFactor: replication, assignments, configs };
  if (await createTopic(engine, spec, validateOnly)) return true;
  const now = engine.topic(name);
  if (now !== undefined) return ensureSame(engine, now, body);
  return refuse(kafkaProblem("TOPIC_ALREADY_EXISTS", `${name} already exists`, { topic: name }));
}

/** As text, which Kafka's settings are. */
function settingsOf({ config = {} }: CreateTopicBody): (readonly [string, string])[] {
  return Object.entries(config).map(([name, value]) => [name, String(value)]);
}

async function ensureSame(engine: Engine, topic: TopicInfo, body: CreateTopicBody): Promise<false> {
  const { partitions = DEFAULT, replication = DEFAULT, assignments = {} } = body;
  const differs: string[] = [];
  const replicas = topic.partitions[0]?.replicas.length ?? 0;
  if (partitions !== DEFAULT && partitions !== topic.partitions.length)
    differs.push(`it has ${topic.partitions.length} partitions, not ${partitions}`);
  if (replication !== DEFAULT && replication !== replicas)
    differs.push(`its replication factor is ${replicas}, not ${replication}`);
  for (const [partition, ids] of Object.entries(assignments)) {
    const has = topic.partitions[Number(partition)]?.replicas.join();
    if (has !== ids.join())
      differs.push(`the replicas of partition ${partition} are [${has ?? ""}], not [${ids.join()}]`);
  }
  differs.push(...(await settingsThatDiffer(engine, topic, settingsOf(body))));
  if (differs.length > 0)
    refuse(
      kafkaProblem(
        "TOPIC_ALREADY_EXISTS",
        `${topic.name} already exists with different settings: ${differs.join(", ")}`,
        {
          topic: topic.name,
          hint: "PATCH the topic to add partitions, or PATCH its /config to change settings",
        },
      ),
    );
  return false;
}

async function settingsThatDiffer(
  engine: Engine,
  topic: TopicInfo,
  wanted: readonly (readonly [name: string, value: string])[],
): Promise<string[]> {
  if (wanted.every(([name, value]) => topic.config.get(name) === value)) return [];
  const inEffect = new Map((await describeConfig(engine, TOPIC, topic.name)).map((row) => [row.name, row]));
  const others = wanted.filter(([name, value]) => {
    const row = inEffect.get(name);
    return row === undefined || meaningOf(row, value) !== meaningOf(row, row.value ?? "");
  });
  if (others.length === 0) return [];
  // What no topic can have is no difference but a mistake, and the controller says which.
  await alterConfig(engine, topic.name, others, true);
  return others.map(([name, value]) => {
    const row = inEffect.get(name);
    const source = row?.default === true ? " (the default)" : "";
    return `its ${name} is ${JSON.stringify(row?.value ?? "")}${source}, not ${JSON.stringify(value)}`;
  });
}

/** One text for all spellings of a value; topics have no list whose order says anything. null: no value of that type. */
function meaningOf({ name, type }: { name: string; type: ConfigDef["type"] }, text: string): string | null {
  const parsed = parseConfigValue({ name, type, default: null, doc: "" }, text);
  if (!parsed.ok) return null;
  return type === "list" ? parsed.value.split(",").toSorted().join() : parsed.value;
}
