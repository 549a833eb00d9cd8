/** The addresses that one broker of `vitrine up` binds and advertises. No I/O. */
import type { HostPort, NamedEndpoint } from "@vitrine/broker";
import { DEFAULT_CLIENT_LISTENER, HTTP_LISTENER, INTERNAL_LISTENER, PEER_LISTENER } from "@vitrine/core";
import { INTERNAL_HOST, type ListenerPlan } from "./listener-plan.ts";
import type { BrokerPorts } from "./ports.ts";

export interface ClientListenerSpec {
  readonly name: string;
  readonly bound: HostPort;
  readonly advertised: HostPort;
}

export interface BrokerListeners {
  readonly clients: readonly ClientListenerSpec[];
  /** A loopback client listener for the gateway and services; null with the default listeners, which they can use. */
  readonly internal: NamedEndpoint | null;
  readonly peer: NamedEndpoint;
  readonly http: NamedEndpoint;
}

/** `index` counts brokers from 0. */
export function brokerListeners(
  plan: ListenerPlan | null,
  host: string,
  ports: BrokerPorts,
  index: number,
): BrokerListeners {
  const own = (name: string, port: number): NamedEndpoint => {
    const explicit = plan?.explicit.find((listener) => listener.name === name);
    return explicit ? { ...explicit, port: explicit.port + index } : { name, host, port };
  };
  const standard = { host, port: ports.kafka };
  const clients = plan?.clients.map((listener) => {
    const port = listener.port === null ? ports.kafka : listener.port + index;
    const advertisedPort = listener.advertisedPort === null ? port : listener.advertisedPort + index;
    return {
      name: listener.name,
      bound: { host: listener.host, port },
      advertised: { host: listener.advertisedHost, port: advertisedPort },
    };
  });
  return {
    clients: clients ?? [{ name: DEFAULT_CLIENT_LISTENER, bound: standard, advertised: standard }],
    internal:
      ports.internal === undefined ? null : { name: INTERNAL_LISTENER, host: INTERNAL_HOST, port: ports.internal },
    peer: own(PEER_LISTENER, ports.peer),
    http: own(HTTP_LISTENER, ports.http),
  };
}

/** `vitrine up` applies these to each broker's configuration file; inherited, they would override that file. */
export function isListenerVariable(name: string): boolean {
  return /^VITRINE_SET_(?:ADVERTISED_)?LISTENERS$/i.test(name);
}
