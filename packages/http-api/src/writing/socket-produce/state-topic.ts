/** The topic of a `state` frame, in which each key's latest value must stay until it is replaced or deleted (WP9). */
import { durationText, rejectRequest } from "@vitrine/api";
import { Admin, KafkaError } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

/** The configs with which such a topic is created. */
export const STATE_CONFIGS = { "cleanup.policy": "compact" };

const NAMES = ["cleanup.policy", "retention.ms", "retention.bytes"];
const CACHE_MS = 10_000;

type Configs = readonly { readonly name: string; readonly value: string | null }[];

const cache = new WeakMap<TopicInfo, { readonly configs: Configs; readonly readMs: number }>();

/** Rejects if retention would delete a value. `settings` reads the configs, which a page may not describe. */
export async function requireRetainedState(settings: Engine, topic: TopicInfo): Promise<void> {
  if (topic.config.get("cleanup.policy") === "compact") return;
  const configs = await effectiveConfigs(settings, topic);
  const [policy, ms, bytes] = NAMES.map(
    (key) => topic.config.get(key) ?? configs.find((one) => one.name === key)?.value ?? "-1",
  );
  const limits = [
    ...(Number(ms) >= 0 ? [`after ${durationText(Number(ms))}`] : []),
    ...(Number(bytes) >= 0 ? [`beyond ${bytes} bytes per partition`] : []),
  ];
  if (!policy!.includes("delete") || limits.length === 0) return;
  const detail =
    `the retention of topic ${topic.name} deletes records ${limits.join(" or ")}, so the value would disappear; ` +
    `run \`npx vitrine topics alter ${topic.name} --config retention.ms=-1 --config retention.bytes=-1\` to keep ` +
    "all of its records, or use a new topic, which is created compacted";
  rejectRequest("topic-not-compacted", detail);
}

/** A topic's metadata has only its overrides. They are all that is known if an attached cluster denies the rest. */
async function effectiveConfigs(engine: Engine, topic: TopicInfo): Promise<Configs> {
  const [cached, readMs] = [cache.get(topic), performance.now()];
  if (cached !== undefined && readMs - cached.readMs < CACHE_MS) return cached.configs;
  const configs = await new Admin(engine)
    .describeConfigs({ type: "topic", name: topic.name }, { names: NAMES })
    .catch((error: unknown) => {
      if (error instanceof KafkaError && error.failure.error.endsWith("_AUTHORIZATION_FAILED")) return [];
      throw error;
    });
  cache.set(topic, { configs, readMs });
  return configs;
}
