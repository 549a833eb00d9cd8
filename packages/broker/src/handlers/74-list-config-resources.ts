/**
 * ListConfigResources, versions 0 and 1 (KIP-1142): lists the resources that have configs. v0 lists only client metrics
 * subscriptions. v1 also lists topics, groups, brokers and broker loggers, optionally filtered by type.
 */
import { errorCode } from "@vitrine/core";
import { newListConfigResourcesResponse, type ListConfigResourcesRequest } from "@vitrine/protocol/types";
import { resourceOf } from "@vitrine/metadata";
import type { Handler } from "../requests/request.ts";
import { aliveBrokers } from "./03-metadata.ts";

/** The ids of Kafka's `ConfigResource.Type`. */
const TOPIC = 2;
const BROKER = 4;
const BROKER_LOGGER = 8;
const CLIENT_METRICS = 16;
const GROUP = 32;
const ALL_TYPES: readonly number[] = [TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP];

export const listConfigResources: Handler = (parts, request, _from, reply) => {
  const { resourceTypes } = request.body as ListConfigResourcesRequest;
  const requested =
    request.apiVersion === 0 ? [CLIENT_METRICS] : resourceTypes.length === 0 ? ALL_TYPES : resourceTypes;
  if (requested.some((type) => !ALL_TYPES.includes(type))) {
    reply(newListConfigResourcesResponse({ errorCode: errorCode("UNSUPPORTED_VERSION") }));
    return;
  }
  const image = parts.image();
  const brokers = () => aliveBrokers(image).map(({ nodeId }) => String(nodeId));
  const named = (type: "group" | "client-metrics") => {
    const resources = [...image.configs.keys()].map(resourceOf);
    return resources.filter((one) => one.resourceType === type).map((one) => one.resourceName);
  };
  const configResources = [...new Set(requested)].flatMap((resourceType) => {
    const names =
      resourceType === TOPIC
        ? [...image.topicsByName.keys()]
        : resourceType === BROKER || resourceType === BROKER_LOGGER
          ? brokers()
          : resourceType === GROUP
            ? named("group")
            : named("client-metrics");
    return names.map((resourceName) => ({ resourceName, resourceType }));
  });
  reply(newListConfigResourcesResponse({ configResources }));
};
