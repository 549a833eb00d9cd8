/** Adapts a Vitrine node's metadata log history to the engine's types. */
import type { Broker, MetadataStep, PastState } from "@vitrine/broker";
import { configOf, describeConfigs } from "@vitrine/metadata";
import type { DescribeConfigsRequest } from "@vitrine/protocol/types";
import {
  type CallResult,
  type ChangedSetting,
  type ClusterHistory,
  type ClusterStep,
  type Engine,
  LocalEngine,
  type PastCluster,
} from "@vitrine/kafka-client/engine";
import { ImageReader } from "./image-reader.ts";

/** The one request that metadata alone can serve. */
const DESCRIBE_CONFIGS = 32;

export function embeddedHistory(broker: Broker): ClusterHistory {
  const { history, config } = broker;
  const past = (found: PastState | null): PastCluster | null => {
    if (found === null) return null;
    const { offset, timestampMs, image, hasQuorum } = found;
    // An epoch has one controller, so the current one is known even if its election record is no longer stored.
    const isCurrentEpoch = hasQuorum !== false && found.controllerId < 0 && image.epoch === broker.image.epoch;
    const controllerId = isCurrentEpoch ? broker.quorumLeader.leaderId : found.controllerId;
    return { offset, timestampMs, hasQuorum, engine: pastEngine({ ...found, controllerId }, config.properties) };
  };
  return {
    first: () => history.first,
    last: () => history.last,
    atOffset: (offset) => past(history.atOffset(offset)),
    atTime: (timestampMs) => past(history.atTime(timestampMs)),
    quorumLosses: () => history.quorumLosses,
    steps: (before, limit) => history.steps(before, limit).map((step) => stepOf(step, config.properties)),
  };
}

function pastEngine({ image, controllerId, hasQuorum }: PastState, properties: ReadonlyMap<string, string>): Engine {
  const reader = new ImageReader(() => image, properties);
  const own: Omit<Engine, keyof LocalEngine> = {
    selfId: null,
    clusterId: image.clusterId,
    topic: (name) => reader.topic(name),
    topicById: (id) => reader.topicById(id),
    topics: () => reader.topics(),
    broker: (id) => reader.broker(id),
    brokers: () => reader.brokers(),
    controllerId: () => controllerId,
    hasQuorum: () => hasQuorum !== false,
    metadataPosition: () => reader.metadataPosition(),
    onMetadata: () => () => {},
    noteAction: () => {},
    clusterSetting: (name) => configOf(image, "broker", "").get(name) ?? null,
    quota: () => null,
    call: <Body>(apiKey: number, body: unknown): Promise<CallResult<Body>> => {
      if (apiKey !== DESCRIBE_CONFIGS) return Promise.resolve({ ok: false, reason: "not-sent" });
      const node = { brokerId: null, staticConfigs: properties };
      const settings = describeConfigs(image, body as DescribeConfigsRequest, node) as Body;
      return Promise.resolve({ ok: true, body: settings, servedBy: controllerId });
    },
    ages: () => new Map(),
  };
  return Object.assign(new LocalEngine(), own);
}

function stepOf(step: MetadataStep, properties: ReadonlyMap<string, string>): ClusterStep {
  const { offset, timestampMs, image, delta, controllerBefore, controllerId } = step;
  const point = { offset, timestampMs, epoch: image.epoch, controllerBefore, controllerId };
  if (delta === null) return { ...point, brokers: [], topics: [], settings: [] };
  const before = new ImageReader(() => delta.before, properties);
  const after = new ImageReader(() => delta.after, properties);
  const topics = new Set(delta.partitions.map(({ topicId }) => topicId));
  for (const { resourceType, resourceName } of delta.configs) {
    const id = resourceType === "topic" ? delta.after.topicsByName.get(resourceName)?.id : undefined;
    if (id !== undefined) topics.add(id);
  }
  return {
    ...point,
    brokers: delta.brokers.map(({ id }) => ({ before: before.broker(id), after: after.broker(id) })),
    topics: [...topics].map((id) => ({ before: before.topicById(id), after: after.topicById(id) })),
    settings: delta.configs.flatMap(({ resourceType, resourceName, ...setting }): ChangedSetting[] =>
      resourceType === "broker"
        ? [
            {
              broker: resourceName === "" ? null : resourceName,
              name: setting.name,
              before: setting.before,
              after: setting.after,
            },
          ]
        : [],
    ),
  };
}
