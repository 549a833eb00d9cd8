import { INTERNAL_LISTENER, isReservedListener, PEER_LISTENER } from "@vitrine/core";
import { type BrokerRegistration, type Endpoint, endpointOf } from "./image.ts";

/** The address that a broker advertises on a client listener. Without a name, the broker's first client listener. */
export function clientEndpointOf(broker: BrokerRegistration, listenerName?: string): Endpoint | undefined {
  if (listenerName !== undefined) return endpointOf(broker, listenerName);
  return broker.endpoints.find((endpoint) => !isReservedListener(endpoint.name));
}

/** The client listener that Vitrine's own clients connect to; undefined if they must use the peer listener. */
export function internalEndpointOf(broker: BrokerRegistration): Endpoint | undefined {
  const internal = endpointOf(broker, INTERNAL_LISTENER);
  if (internal === undefined) return clientEndpointOf(broker);
  const peer = endpointOf(broker, PEER_LISTENER);
  return internal.host === peer?.host && internal.port === peer.port ? undefined : internal;
}
