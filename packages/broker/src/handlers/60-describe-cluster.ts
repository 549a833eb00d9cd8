/**
 * DescribeCluster, versions 0 to 2: the cluster id, the brokers with their client addresses, and a broker that forwards
 * to the controller. v1: only the broker endpoint type is supported (KIP-919). v2: fenced brokers on request.
 * With `FITNESS_TAG`, it is a probe from another node.
 */
import {
  errorCode,
  type ErrorName,
  type ProcessRelease,
  type ReleaseReport,
  VERSION,
  VITRINE_VERSION,
} from "@vitrine/core";
import { clientEndpointOf } from "@vitrine/metadata";
import {
  ApiKey,
  carries,
  type DescribeClusterRequest,
  FITNESS_TAG,
  INTERNAL_OPERATIONS,
  jsonTag,
  newDescribeClusterResponse,
  RELEASES_TAG,
} from "@vitrine/protocol/types";
import { probeIn } from "../fitness/probe.ts";
import type { RequestContext } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { CLUSTER_OPERATIONS } from "./authorized-operations.ts";
import { aliveBrokers, controllerFor } from "./03-metadata.ts";

export const describeCluster: Handler = (parts, request, from, reply) => {
  const body = request.body as DescribeClusterRequest;
  const probe = from.listener === "peer" ? probeIn(body) : null;
  if (probe !== null) {
    const response = parts.fitness.onProbe(probe, from.remote);
    reply(newDescribeClusterResponse({ unknownTags: [jsonTag(FITNESS_TAG, response)] }));
    return;
  }
  if (body.endpointType !== BROKERS) {
    reply(otherEndpoints(body.endpointType));
    return;
  }
  const image = parts.image();
  const alive = aliveBrokers(image, from.listenerName);
  const brokers = alive.map((broker) => ({
    brokerId: broker.nodeId,
    host: broker.host,
    port: broker.port,
    rack: broker.rack,
    isFenced: false,
  }));
  if (body.includeFencedBrokers)
    for (const broker of image.brokers.values()) {
      const at = clientEndpointOf(broker, from.listenerName);
      if (broker.fenced && at)
        brokers.push({ brokerId: broker.id, host: at.host, port: at.port, rack: broker.rack, isFenced: true });
    }
  reply(
    newDescribeClusterResponse({
      clusterId: image.clusterId,
      controllerId: controllerFor(parts, alive),
      brokers,
      ...(body.includeClusterAuthorizedOperations ? { clusterAuthorizedOperations: CLUSTER_OPERATIONS } : {}),
      ...(carries(body, INTERNAL_OPERATIONS.reportReleases) && {
        unknownTags: [jsonTag(RELEASES_TAG, releaseReport(parts, from))],
      }),
    }),
  );
};

function releaseReport(parts: BrokerParts, from: RequestContext): ReleaseReport {
  const { features } = parts.image();
  const allows = ({ principal }: RequestContext, operation: "DESCRIBE" | "CLUSTER_ACTION") =>
    parts.access.of(principal, ApiKey.DescribeCluster)?.allows(operation, "CLUSTER") !== false;
  // Otherwise any user could hold features back by naming its software after an old service.
  const isTrusted = (via: RequestContext) => allows(via, "CLUSTER_ACTION");
  const visible = (all: ProcessRelease[]) =>
    allows(from, "DESCRIBE") ? all : all.map((one) => ({ ...one, name: "" }));
  const { processes } = parts.traffic;
  const { restoredMs } = parts.runtime.clockGuard;
  return {
    ...(restoredMs > 0 && { restoredMs }),
    release: VERSION,
    level: features.get(VITRINE_VERSION) ?? 0,
    voters: parts.runtime.config.voters.map(({ nodeId }) => nodeId),
    unreported: [],
    connected: visible(processes.list(isTrusted)),
    rejected: visible(processes.listRejected(isTrusted, parts.runtime.clock.nowMs())),
  };
}

const BROKERS = 1;
const CONTROLLERS = 2;

function otherEndpoints(endpointType: number): object {
  const error: ErrorName = endpointType === CONTROLLERS ? "MISMATCHED_ENDPOINT_TYPE" : "UNSUPPORTED_ENDPOINT_TYPE";
  const errorMessage =
    endpointType === CONTROLLERS
      ? "this endpoint is a broker: use DescribeQuorum to list the controllers"
      : `unsupported endpoint type ${endpointType}: use 1 for brokers or 2 for controllers`;
  return newDescribeClusterResponse({ errorCode: errorCode(error), errorMessage });
}
