import {
  type DescribeConfigsRequest,
  type DescribeConfigsResponse,
  newDescribeConfigsRequest,
} from "@vitrine/protocol/types";
import type { TopicConfig } from "./metadata-cache.ts";

const TOPIC = 2;
/** Set on the topic itself. */
const DYNAMIC_TOPIC_CONFIG = 1;
const MIN_ISR = "min.insync.replicas";
/** Topics per request; each has about forty configs. */
const TOPICS_PER_REQUEST = 100;

/** Reads topic configs in batches. Omits topics that are deleted or not authorized. */
export async function* readConfigs(
  topics: readonly string[],
  describe: (request: DescribeConfigsRequest) => Promise<DescribeConfigsResponse | null>,
): AsyncGenerator<readonly [name: string, config: TopicConfig]> {
  for (let at = 0; at < topics.length; at += TOPICS_PER_REQUEST) {
    const resources = topics
      .slice(at, at + TOPICS_PER_REQUEST)
      .map((resourceName) => ({ resourceType: TOPIC, resourceName, configurationKeys: null }));
    const reply = await describe(newDescribeConfigsRequest({ resources }));
    for (const { errorCode, resourceName, configs } of reply?.results ?? []) {
      if (errorCode !== 0) continue;
      const own = configs.flatMap(({ name, value, configSource }) =>
        configSource === DYNAMIC_TOPIC_CONFIG && value !== null ? [[name, value] as const] : [],
      );
      const minIsr = Number(configs.find(({ name }) => name === MIN_ISR)?.value ?? 1);
      const [maxMessageBytes, timestampAfterMaxMs] = ["max.message.bytes", "message.timestamp.after.max.ms"]
        .map((limit) => configs.find(({ name }) => name === limit)?.value ?? null)
        .map((value) => (value === null ? undefined : Number(value)));
      yield [resourceName, { own: new Map(own), minInsyncReplicas: minIsr, maxMessageBytes, timestampAfterMaxMs }];
    }
  }
}
