/** Selects the topics to replicate, and assigns them to tasks. */
import type { PlanContext, TaskConfig } from "@vitrine/connect/plugin";
import type { Engine } from "@vitrine/kafka-client/engine";
import { matcher } from "../name-patterns.ts";
import { RetriableError } from "../retriable-error.ts";
import { namesOf, openCluster } from "./clusters.ts";
import { ensureRemoteTopic } from "./remote-topic.ts";
import type { MirrorSourceConfig } from "./source-settings.ts";
import { remoteTopic, topicChooser } from "./topic-names.ts";

/** A partition assigned to a task. The task configuration lists them as `orders:0,orders:1`. */
export interface SharePart {
  readonly topic: string;
  readonly partition: number;
}

export function readShare(text: string): SharePart[] {
  if (text === "") return [];
  return text.split(",").map((part) => {
    const at = part.lastIndexOf(":");
    return { topic: part.slice(0, at), partition: Number(part.slice(at + 1)) };
  });
}

export async function planMirror(
  config: MirrorSourceConfig,
  maxTasks: number,
  context: PlanContext,
): Promise<TaskConfig[]> {
  if (config["refresh.topics.enabled"]) context.planAgainAfter(config["refresh.topics.interval.seconds"] * 1000);
  const source = await openCluster("source", config);
  try {
    const target = await openCluster("target", config);
    try {
      return await assignPartitions(source, target, config, maxTasks);
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}

async function assignPartitions(
  source: Engine,
  target: Engine,
  config: MirrorSourceConfig,
  maxTasks: number,
): Promise<TaskConfig[]> {
  const names = namesOf(config);
  const isWanted = topicChooser(config, names);
  const isExcluded = matcher(config["config.properties.blacklist"] ?? config["config.properties.exclude"]);
  const isCopied = (setting: string) => config["sync.topic.configs.enabled"] && !isExcluded(setting);
  await source.loadTopics(null);
  const wanted = [...source.topics()].flatMap(({ name, internal }) => (!internal && isWanted(name) ? [name] : []));
  await target.loadTopics(wanted.map((name) => remoteTopic(name, names)));
  const outage = source.outage();
  if (outage !== null) throw new RetriableError(`the source cluster: ${outage.reason}`);
  const topics = wanted.toSorted().flatMap((name) => source.topic(name) ?? []);
  const parts: string[] = [];
  for (const topic of topics) {
    await ensureRemoteTopic(target, remoteTopic(topic.name, names), topic, config["replication.factor"], isCopied);
    parts.push(...topic.partitions.map(({ partition }) => `${topic.name}:${partition}`));
  }
  // Round-robin, to spread a large topic's partitions over the tasks.
  const tasks = Math.max(1, Math.min(maxTasks, parts.length));
  return Array.from({ length: tasks }, (_, task) => ({
    partitions: parts.filter((_part, i) => i % tasks === task).join(),
  }));
}
