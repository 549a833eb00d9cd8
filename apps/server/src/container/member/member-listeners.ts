/** CM6: adds the listeners that Vitrine's nodes need among themselves to those of a Kafka configuration. No I/O. */
import type { HostPort, NamedEndpoint } from "@vitrine/broker";
import { HTTP_LISTENER, INTERNAL_LISTENER, isLoopback, PEER_LISTENER } from "@vitrine/core";
import { hostPort } from "../../layout/layout.ts";
import { portBlock } from "../../layout/ports.ts";
import { advertisedAddress, isClientListener, isWildcard, readListenerSettings } from "../../node/listener-settings.ts";
import { ListenerSettingError, type Properties } from "../../node/security/protocols.ts";
import type { QuorumPlan } from "../node-plan.ts";

export interface MemberListener {
  readonly bound: NamedEndpoint;
  readonly advertised: NamedEndpoint;
}

export interface MemberListeners {
  readonly peer: MemberListener;
  /** null on a dedicated controller. */
  readonly broker: {
    readonly clients: readonly MemberListener[];
    /** The client listener that Kafka would replicate through. */
    readonly interBrokerName: string;
    readonly internal: MemberListener;
    readonly http: MemberListener;
  } | null;
  readonly warnings: readonly string[];
}

interface Network {
  readonly hostname: string;
  readonly advertisedHost: string | null;
  /** The gateway's port, from which the others follow. */
  readonly port: number;
}

const isServiceName = (name: string) => !/[.:]/.test(name);

/** Throws ListenerSettingError. */
export function memberListeners(properties: Properties, quorum: QuorumPlan, network: Network): MemberListeners {
  const { hostname, advertisedHost } = network;
  const settings = readListenerSettings(properties);
  const voter = quorum.voters.find(({ nodeId }) => nodeId === quorum.nodeId);
  const controller = settings.listeners.find(({ name }) => name === settings.controllerNames[0]);
  const warnings: string[] = [];
  const controllerPeer = voter && {
    bound: {
      name: PEER_LISTENER,
      host: controller?.host ?? "",
      port: controllerPort(voter, controller, settings.listeners, warnings),
    },
    advertised: { name: PEER_LISTENER, host: directHost(voter.host, quorum, hostname), port: voter.port },
  };
  if (controllerPeer && !quorum.roles.includes("broker")) return { peer: controllerPeer, broker: null, warnings };

  const clients = settings.listeners
    .filter(({ name }) => isClientListener(settings, name))
    .map((bound) => {
      const unlisted = advertisedHost === null ? bound : { ...bound, host: advertisedHost };
      return { bound, advertised: { ...bound, ...advertisedAddress(settings, unlisted, advertisedHost ?? hostname) } };
    });
  const interBroker =
    clients.find(({ bound }) => bound.name === (settings.interBrokerName ?? "PLAINTEXT")) ?? clients[0];
  if (interBroker === undefined)
    throw new ListenerSettingError("a broker needs a client listener; add PLAINTEXT://:9092 to listeners");
  const { host } = interBroker.bound;
  const ownName = controllerPeer?.advertised.host ?? directHost(interBroker.advertised.host, quorum, hostname);
  const taken = new Set([...settings.listeners.map(({ port }) => port), controllerPeer?.bound.port]);
  const own = (name: string, usualPort: number): MemberListener => {
    let port = usualPort;
    while (taken.has(port)) port++;
    const bound = settings.listeners.find((listener) => listener.name === name) ?? { name, host, port };
    const advertised = settings.advertised.find((listener) => listener.name === name) ?? bound;
    return { bound, advertised: isWildcard(advertised.host) ? { ...advertised, host: ownName } : advertised };
  };
  const ports = portBlock(network.port, 1, 0, true).brokers[0]!;
  return {
    peer: controllerPeer ?? own(PEER_LISTENER, ports.peer),
    broker: {
      clients,
      interBrokerName: interBroker.bound.name,
      internal: own(INTERNAL_LISTENER, ports.internal!),
      http: own(HTTP_LISTENER, ports.http),
    },
    warnings,
  };
}

/** Kafka tolerates a voter entry with the wrong port, but here followers replicate through it too. */
function controllerPort(
  voter: HostPort,
  controller: NamedEndpoint | undefined,
  listeners: readonly NamedEndpoint[],
  warnings: string[],
): number {
  if (controller === undefined || controller.port === voter.port) return voter.port;
  const entry = hostPort(voter.host, voter.port);
  const mismatch = `${controller.name} has port ${controller.port}, but this node's voter address is ${entry}`;
  if (!isServiceName(voter.host) && !isLoopback(voter.host) && voter.host !== controller.host) {
    warnings.push(`Listener ${mismatch}. Replication stalls unless that address is forwarded to the listener.`);
    return controller.port;
  }
  if (listeners.some(({ port }) => port === voter.port))
    throw new ListenerSettingError(`listener ${mismatch}; use port ${controller.port} in controller.quorum.voters`);
  warnings.push(`Listener ${mismatch}, so it uses port ${voter.port}.`);
  return voter.port;
}

/** Whether the containers use the host's network, and therefore need different ports. */
export function sharesNetwork({ voters }: QuorumPlan): boolean {
  return voters.every(({ host }) => isLoopback(host));
}

/**
 * Where the voters have Compose service names, any other address may be that of the Docker host, which forwards only
 * the published ports. The container's host name resolves on such a network.
 */
function directHost(host: string, quorum: QuorumPlan, hostname: string): string {
  if (sharesNetwork(quorum)) return host;
  const isIndirect = !isServiceName(host) && quorum.voters.every((voter) => isServiceName(voter.host));
  return isLoopback(host) || isWildcard(host) || isIndirect ? hostname : host;
}
