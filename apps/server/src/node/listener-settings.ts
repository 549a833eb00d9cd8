/**
 * Parses and validates Kafka's listener settings, apart from the rules that depend on a node's roles. Shared by nodes
 * and by `vitrine up`. No I/O.
 */
import { isIPv4, isIPv6 } from "node:net";
import type { HostPort, NamedEndpoint } from "@vitrine/broker";
import { bracketed, DEFAULT_CLIENT_LISTENER, isReservedListener, PEER_LISTENER } from "@vitrine/core";
import { ListenerSettingError, listOf, type Properties, protocolOf, readProtocolMap } from "./security/protocols.ts";

export { ListenerSettingError };

export interface ListenerSettings {
  /** Empty if `listeners` is not set. An empty host means every interface. */
  readonly listeners: readonly NamedEndpoint[];
  /** Empty if `advertised.listeners` is not set. An empty host means this machine's host name. */
  readonly advertised: readonly NamedEndpoint[];
  /** `controller.listener.names`. */
  readonly controllerNames: readonly string[];
  /** `inter.broker.listener.name`. */
  readonly interBrokerName: string | null;
  /**
   * Only Vitrine's own names (CLIENT, PEER, HTTP) are used. That form predates Kafka's rules and is exempt from them.
   */
  readonly usesOwnNamesOnly: boolean;
}

const ENDPOINT = /^([^\s:/]+):\/\/(?:\[([\w.:%]+)\]|([\w.:%-]*)):(\d{1,5})$/;
const PORT_MAX = 65_535;

/** Throws ListenerSettingError. */
export function readListenerSettings(properties: Properties): ListenerSettings {
  const listeners = readEndpoints(properties, "listeners");
  const advertised = readEndpoints(properties, "advertised.listeners");
  readProtocolMap(properties);
  const endpoints = [...listeners, ...advertised];
  const usesOwnNamesOnly =
    endpoints.every(({ name }) => isOwnName(name)) &&
    (listeners.length === 0 || listeners.some(({ name }) => name === PEER_LISTENER));
  const controllerNames = usesOwnNamesOnly ? [] : listOf(properties, "controller.listener.names").map(upperCase);
  for (const name of [...endpoints.map((endpoint) => endpoint.name), ...controllerNames]) protocolOf(properties, name);
  if (usesOwnNamesOnly) return { listeners, advertised, controllerNames, interBrokerName: null, usesOwnNamesOnly };

  checkPorts(listeners);
  for (const endpoint of advertised) checkAdvertised(endpoint, listeners, controllerNames);
  const settings = { listeners, advertised, controllerNames, usesOwnNamesOnly };
  return { ...settings, interBrokerName: readInterBrokerName(properties, settings) };
}

export function isClientListener(settings: Pick<ListenerSettings, "controllerNames">, name: string): boolean {
  return !isReservedListener(name) && !settings.controllerNames.includes(name);
}

/** Whether binding to this host accepts connections on every interface. */
export function isWildcard(host: string): boolean {
  return host === "" || host === "0.0.0.0" || host === "::";
}

/** The address that a client listener advertises. `hostname` replaces a host that is not routable. */
export function advertisedAddress(settings: ListenerSettings, bound: NamedEndpoint, hostname: string): HostPort {
  const given = settings.advertised.find(({ name }) => name === bound.name);
  if (given) return { host: given.host || hostname, port: given.port };
  if (bound.host === "0.0.0.0" && settings.advertised.length === 0 && !settings.usesOwnNamesOnly) {
    throw new ListenerSettingError(
      `listener ${formatEndpoint(bound)} cannot be advertised because clients cannot connect to 0.0.0.0; ` +
        `set advertised.listeners, for example to ${bound.name}://localhost:${bound.port}`,
    );
  }
  return { host: isWildcard(bound.host) ? hostname : bound.host, port: bound.port };
}

/** `PLAINTEXT://host:9092`, as in `listeners`. */
export function formatEndpoint({ name, host, port }: NamedEndpoint): string {
  return `${name}://${bracketed(host)}:${port}`;
}

/** Kafka's rule: ports are unique, except that one IPv4 and one IPv6 address may share a port. */
export function sharePort(a: HostPort, b: HostPort): boolean {
  return a.port === b.port && !(isIPv4(a.host) && isIPv6(b.host)) && !(isIPv6(a.host) && isIPv4(b.host));
}

function readEndpoints(properties: Properties, setting: string): NamedEndpoint[] {
  const endpoints: NamedEndpoint[] = [];
  for (const item of listOf(properties, setting)) {
    const match = ENDPOINT.exec(item);
    if (match === null || Number(match[4]) > PORT_MAX) {
      throw new ListenerSettingError(
        `${setting} has the invalid entry ${item}; use NAME://host:port, for example PLAINTEXT://localhost:9092`,
      );
    }
    const name = upperCase(match[1]!);
    if (endpoints.some((endpoint) => endpoint.name === name))
      throw new ListenerSettingError(`${setting} lists ${name} twice; each listener needs a different name`);
    endpoints.push({ name, host: match[2] ?? match[3]!, port: Number(match[4]) });
  }
  return endpoints;
}

function checkPorts(listeners: readonly NamedEndpoint[]): void {
  for (const [index, listener] of listeners.entries()) {
    if (listener.port === 0)
      throw new ListenerSettingError(
        `listeners has ${formatEndpoint(listener)}; port 0 is not supported, choose a port`,
      );
    const other = listeners.slice(0, index).find((earlier) => sharePort(earlier, listener));
    if (other) {
      throw new ListenerSettingError(
        `listeners ${other.name} and ${listener.name} both use port ${listener.port}; each needs a different port`,
      );
    }
  }
}

function checkAdvertised(
  endpoint: NamedEndpoint,
  listeners: readonly NamedEndpoint[],
  controllerNames: readonly string[],
): void {
  const { name, host, port } = endpoint;
  if (host === "0.0.0.0" || port === 0) {
    throw new ListenerSettingError(
      `advertised.listeners has ${formatEndpoint(endpoint)}, which clients cannot connect to; ` +
        "use the host name and port that clients reach this broker at",
    );
  }
  if (listeners.length > 0 && !controllerNames.includes(name) && !listeners.some((bound) => bound.name === name)) {
    const names = listeners.map((bound) => bound.name).join(", ");
    throw new ListenerSettingError(`advertised.listeners has ${name}, which is not in listeners (${names})`);
  }
}

function readInterBrokerName(properties: Properties, settings: Omit<ListenerSettings, "interBrokerName">) {
  const given = upperCase(properties.get("inter.broker.listener.name")?.trim() ?? "");
  const protocol = properties.get("security.inter.broker.protocol")?.trim();
  if (given !== "" && protocol !== undefined)
    throw new ListenerSettingError("set only one of inter.broker.listener.name and security.inter.broker.protocol");
  // As in Kafka, a protocol selects the listener of that name.
  const name = given || (upperCase(protocol ?? "PLAINTEXT") === "PLAINTEXT" ? "" : upperCase(protocol!));
  if (name === "") return null;
  if (settings.controllerNames.includes(name))
    throw new ListenerSettingError(`inter.broker.listener.name is ${name}, which is a controller listener`);
  const { advertised, listeners } = settings;
  const endpoints = advertised.length > 0 ? advertised : listeners;
  const hasClients = [...listeners, ...advertised].some((endpoint) => isClientListener(settings, endpoint.name));
  // A controller without the broker role has no inter-broker listener, and ignores the setting.
  if (hasClients && !endpoints.some((endpoint) => endpoint.name === name)) {
    const names = endpoints.map((endpoint) => endpoint.name).join(", ");
    throw new ListenerSettingError(
      `${given ? "inter.broker.listener.name" : "security.inter.broker.protocol"} is ${name}, which is not an ` +
        `advertised listener (${names})`,
    );
  }
  return name;
}

const isOwnName = (name: string) => name === DEFAULT_CLIENT_LISTENER || isReservedListener(name);
const upperCase = (text: string) => text.toUpperCase();
