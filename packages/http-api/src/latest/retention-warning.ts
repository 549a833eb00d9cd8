/** Warns a caller that reads a topic as state if retention will delete that state (LV8). */
import { durationText } from "@vitrine/api";
import { Admin } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

const NAMES = ["cleanup.policy", "retention.ms", "retention.bytes"];
const CACHE_MS = 10_000;
/** A slow broker must not hold up a read for a warning. */
const WAIT_MS = 1_000;

type Configs = readonly { readonly name: string; readonly value: string | null }[];

const cache = new WeakMap<TopicInfo, { readonly configs: Promise<Configs>; readonly readMs: number }>();

/** Undefined if the state is safe, or the configs cannot be read. Never rejects. */
export async function retentionWarning(engine: Engine, name: string): Promise<string | undefined> {
  const topic = engine.topic(name);
  if (topic === undefined || topic.config.get("cleanup.policy") === "compact") return undefined;
  const configs = await effectiveConfigs(engine, topic);
  const [policy, ms, bytes] = NAMES.map(
    (key) => topic.config.get(key) ?? configs.find((one) => one.name === key)?.value ?? "-1",
  );
  const limits = [
    ...(Number(ms) >= 0 ? [`after ${durationText(Number(ms))}`] : []),
    ...(Number(bytes) >= 0 ? [`beyond ${bytes} bytes per partition`] : []),
  ];
  if (!policy!.includes("delete") || limits.length === 0) return undefined;
  return (
    `the topic ${name} deletes records ${limits.join(" or ")}, so a key that is not written again will disappear. ` +
    "To keep only the latest record of each key, permanently, run " +
    `\`npx vitrine topics alter ${name} --config cleanup.policy=compact\`, with --url for another server than ` +
    "the default one. Every new record then needs a key"
  );
}

/** A topic's metadata has only its overrides. */
function effectiveConfigs(engine: Engine, topic: TopicInfo): Promise<Configs> {
  const [cached, readMs] = [cache.get(topic), performance.now()];
  if (cached !== undefined && readMs - cached.readMs < CACHE_MS) return cached.configs;
  const configs = Promise.race([
    new Admin(engine).describeConfigs({ type: "topic", name: topic.name }, { names: NAMES }).catch(() => []),
    new Promise<Configs>((resolve) => setTimeout(resolve, WAIT_MS, []).unref()),
  ]);
  cache.set(topic, { configs, readMs });
  return configs;
}
