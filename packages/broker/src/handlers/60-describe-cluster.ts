/** DescribeCluster, versions 0 to 2: cluster id, brokers with their client addresses, a broker that forwards to the controller. v1: brokers only, as nobody else answers here (KIP-919). v2: fenced brokers on request. */
import { errorCode, type ErrorName } from "@vitrine/core";
import { clientEndpointOf } from "@vitrine/metadata";
import { newDescribeClusterResponse, type DescribeClusterRequest } from "@vitrine/protocol/types";
import type { Handler } from "../request.ts";
import { CLUSTER_OPERATIONS } from "./authorized-operations.ts";
import { aliveBrokers, controllerFor } from "./03-metadata.ts";

export const describeCluster: Handler = (parts, request, from, reply) => {
  const body = request.body as DescribeClusterRequest;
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
    }),
  );
};

const BROKERS = 1;
const CONTROLLERS = 2;

function otherEndpoints(endpointType: number): object {
  const error: ErrorName = endpointType === CONTROLLERS ? "MISMATCHED_ENDPOINT_TYPE" : "UNSUPPORTED_ENDPOINT_TYPE";
  const errorMessage =
    endpointType === CONTROLLERS
      ? "this is a broker: controllers are told of by DescribeQuorum"
      : `there are no endpoints of type ${endpointType}: 1 stands for brokers, 2 for controllers`;
  return newDescribeClusterResponse({ errorCode: errorCode(error), errorMessage });
}
