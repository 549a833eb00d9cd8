/** Decides which addresses a node binds and advertises, from its listener settings and roles. No I/O. */
import type { BrokerConfig, HostPort, NamedEndpoint, Roles } from "@vitrine/broker";
import { HTTP_LISTENER, INTERNAL_LISTENER, PEER_LISTENER } from "@vitrine/core";
import {
  advertisedAddress,
  isClientListener,
  isWildcard,
  ListenerSettingError,
  type ListenerSettings,
  readListenerSettings,
} from "./listener-settings.ts";
import { isSecured, protocolOf, SECURITY_PROTOCOLS } from "./security/protocols.ts";

export interface NodeListeners {
  /** The addresses to bind. `clients` is empty and `http` is null on a node without the broker role. */
  readonly listen: {
    readonly clients: readonly NamedEndpoint[];
    readonly peer: HostPort;
    readonly http: HostPort | null;
  };
  readonly advertised: BrokerConfig["advertised"];
}

interface Node {
  readonly roles: Roles;
  /** This node's entry in `controller.quorum.voters`. */
  readonly voter: HostPort | undefined;
  readonly hostname: string;
}

/** Throws ListenerSettingError. */
export function nodeListeners(properties: ReadonlyMap<string, string>, node: Node): NodeListeners {
  const settings = readListenerSettings(properties);
  const bound = (name: string) => settings.listeners.find((listener) => listener.name === name);
  const peer = bound(PEER_LISTENER) ?? controllerListener(settings, node.roles);
  const clients = settings.listeners.filter(({ name }) => isClientListener(settings, name));
  if (!node.roles.broker) {
    if (clients.length > 0 && !settings.usesOwnNamesOnly) {
      throw new ListenerSettingError(
        `listeners has the client listener ${clients[0]!.name}, but this node is only a controller; remove it`,
      );
    }
    return {
      listen: { clients: [], peer: addressOf(peer), http: null },
      advertised: { clients: [], peer: internalAddress(settings, peer, node.voter?.host ?? node.hostname), http: null },
    };
  }
  if (clients.length === 0)
    throw new ListenerSettingError("a broker needs a client listener; add PLAINTEXT://host:port to listeners");

  const advertised = clients.map((one) => ({ name: one.name, ...advertisedAddress(settings, one, node.hostname) }));
  const interBroker = advertised.find(({ name }) => name === settings.interBrokerName);
  const advertisedPeer = internalAddress(settings, peer, node.voter?.host ?? interBroker?.host ?? node.hostname);
  const http = bound(HTTP_LISTENER);
  const internal = bound(INTERNAL_LISTENER);
  // Only an address that this broker has bound is known to lead to it. Otherwise gateways use the peer listener.
  // They do so on a secured broker too, because they have no user's credentials.
  const isDirect = advertised[0]!.host === clients[0]!.host && advertised[0]!.port === clients[0]!.port;
  const forGateways = internal ? internalAddress(settings, internal, advertisedPeer.host) : advertisedPeer;
  const isSecure = isSecured(properties);
  const names = [...clients.map(({ name }) => name), PEER_LISTENER, HTTP_LISTENER, INTERNAL_LISTENER];
  const protocolId = (name: string) => SECURITY_PROTOCOLS.indexOf(protocolOf(properties, name));
  return {
    listen: {
      clients: internal ? [...clients, internal] : clients,
      peer: addressOf(peer),
      http: http ? addressOf(http) : null,
    },
    advertised: {
      clients: advertised,
      peer: advertisedPeer,
      http: http ? internalAddress(settings, http, advertisedPeer.host) : null,
      ...(internal || !isDirect || isSecure ? { internal: forGateways } : {}),
      ...(isSecure && { securityProtocols: new Map(names.map((name) => [name, protocolId(name)])) }),
    },
  };
}

/** In Kafka's form, the first controller listener carries all peer traffic, including replication. */
function controllerListener({ listeners, controllerNames }: ListenerSettings, roles: Roles): NamedEndpoint {
  const controllers = controllerNames.flatMap((name) => listeners.filter((listener) => listener.name === name));
  if (!roles.controller && controllers.length > 0) {
    throw new ListenerSettingError(
      `listeners has the controller listener ${controllers[0]!.name}, but this node is only a broker; ` +
        "name that listener PEER instead",
    );
  }
  if (controllers.length > 1) {
    throw new ListenerSettingError(
      `controller.listener.names lists ${controllerNames.join(", ")}; Vitrine supports one controller listener`,
    );
  }
  if (controllers[0] && controllers[0].name === controllerNames[0]) return controllers[0];
  throw new ListenerSettingError(
    roles.controller
      ? "listeners must include PEER://host:port, or the first listener in controller.listener.names"
      : "listeners must include PEER://host:port, the port on which brokers replicate from each other",
  );
}

/** Where other Vitrine processes reach a listener. `nodeHost` replaces a wildcard. */
function internalAddress(settings: ListenerSettings, bound: NamedEndpoint, nodeHost: string): HostPort {
  const { host, port } = settings.advertised.find(({ name }) => name === bound.name) ?? bound;
  return { host: isWildcard(host) ? nodeHost : host, port };
}

const addressOf = ({ host, port }: HostPort): HostPort => ({ host, port });
