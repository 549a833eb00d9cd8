/** Listener names with a fixed meaning in a broker's registration. Every other name is a client listener. */

/** Replication and controller traffic, authenticated by the cluster secret. */
export const PEER_LISTENER = "PEER";
export const HTTP_LISTENER = "HTTP";
/** Where Vitrine's own clients connect when they cannot rely on an advertised client address. */
export const INTERNAL_LISTENER = "VITRINE_INTERNAL";
/** The name of a broker's client listener unless the configuration gives another. */
export const DEFAULT_CLIENT_LISTENER = "CLIENT";

export function isReservedListener(name: string): boolean {
  return name === PEER_LISTENER || name === HTTP_LISTENER || name === INTERNAL_LISTENER;
}

/**
 * A name in every node certificate. The cluster's own processes send it (SNI) to get that certificate on HTTP ports.
 */
export const INTERNAL_SERVER_NAME = "node.vitrine.internal";

/** The id under which the gateway observes the metadata log. No node has it. */
export const GATEWAY_NODE_ID = 2_000_000_000;
