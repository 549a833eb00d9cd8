/**
 * Applies `listeners`, `advertised.listeners` and `--advertised-host` to the brokers of `vitrine up`. The settings
 * describe the first broker; each further broker adds one to every port. Loaded only when one of them is used. No I/O.
 */
import type { NamedEndpoint } from "@vitrine/broker";
import { DEFAULT_CLIENT_LISTENER, HTTP_LISTENER, INTERNAL_LISTENER, isLoopback, PEER_LISTENER } from "@vitrine/core";
import {
  advertisedAddress,
  formatEndpoint,
  isClientListener,
  isWildcard,
  ListenerSettingError,
  type ListenerSettings,
  readListenerSettings,
  sharePort,
} from "../node/listener-settings.ts";
import { type Outcome, failure } from "../outcome.ts";
import { isPlaintext } from "../secure/secure-settings.ts";

/** A client listener of the first broker. */
export interface PlannedListener {
  readonly name: string;
  /** Empty for every interface. */
  readonly host: string;
  /** null: the broker's Kafka port in the port block. */
  readonly port: number | null;
  readonly advertisedHost: string;
  /** null: the bound port. */
  readonly advertisedPort: number | null;
}

export interface ListenerPlan {
  readonly clients: readonly PlannedListener[];
  /** The entries of `listeners` that the first broker binds: client listeners, PEER and HTTP. */
  readonly explicit: readonly NamedEndpoint[];
  /** Lines to print at start-up. */
  readonly notes: readonly string[];
}

export interface ListenerRequest {
  /** Broker settings, by Kafka's names. */
  readonly properties: ReadonlyMap<string, string>;
  readonly host: string;
  readonly advertisedHost: string | null;
  readonly hostname: string;
  readonly brokerCount: number;
}

const PORT_MAX = 65_535;

export function planListeners(request: ListenerRequest): Outcome<ListenerPlan> {
  try {
    const settings = readListenerSettings(request.properties);
    const explicit = settings.listeners.filter(({ name }) => !settings.controllerNames.includes(name));
    if (explicit.some(({ name }) => name === INTERNAL_LISTENER))
      throw new ListenerSettingError(`the listener name ${INTERNAL_LISTENER} is reserved; choose another name`);
    checkPortRanges(explicit, settings.advertised, request.brokerCount);
    const clients =
      settings.listeners.length === 0 ? [defaultListener(settings, request)] : explicitListeners(settings, request);
    return { ok: true, value: { clients, explicit, notes: notesOn(settings, clients, request) } };
  } catch (error) {
    if (!(error instanceof ListenerSettingError)) throw error;
    return failure(`Invalid listener configuration: ${error.message}.`);
  }
}

/**
 * Like `planListeners`, but advertises loopback in place of a host name that does not resolve, so that local clients
 * can still connect. `resolves` is called only if the host name would be advertised by default.
 */
export async function planResolvableListeners(
  request: ListenerRequest,
  resolves: (hostname: string) => Promise<boolean>,
): Promise<Outcome<ListenerPlan>> {
  const plan = planListeners(request);
  const { hostname } = request;
  if (!plan.ok || !plan.value.notes.includes(hostnameNote(hostname)) || (await resolves(hostname))) return plan;
  const local = planListeners({ ...request, advertisedHost: INTERNAL_HOST });
  if (!local.ok) return local;
  const note =
    `This machine's host name, ${hostname}, does not resolve, so brokers advertise ${INTERNAL_HOST} to Kafka clients. ` +
    "For clients on other hosts, set --advertised-host NAME.";
  return { ok: true, value: { ...local.value, notes: [note, ...local.value.notes] } };
}

/** Without `listeners`, the usual Kafka port takes the name that `advertised.listeners` uses. */
function defaultListener(settings: ListenerSettings, request: ListenerRequest): PlannedListener {
  const { host, advertisedHost, hostname } = request;
  const [given, ...others] = settings.advertised.filter(({ name }) => isClientListener(settings, name));
  if (others.length > 0) {
    const names = [given!, ...others].map(({ name }) => name).join(", ");
    throw new ListenerSettingError(`advertised.listeners has ${names}; set listeners to give each of them a port`);
  }
  return {
    name: given?.name ?? DEFAULT_CLIENT_LISTENER,
    host,
    port: null,
    advertisedHost: given?.host || (advertisedHost ?? (given || isWildcard(host) ? hostname : host)),
    advertisedPort: given?.port ?? null,
  };
}

function explicitListeners(settings: ListenerSettings, request: ListenerRequest): PlannedListener[] {
  const clients = settings.listeners.filter(({ name }) => isClientListener(settings, name));
  if (clients.length === 0)
    throw new ListenerSettingError("a broker needs a client listener; add PLAINTEXT://host:port to listeners");
  return clients.map((bound) => {
    const { advertisedHost, hostname } = request;
    const usesFlag = advertisedHost !== null && !settings.advertised.some(({ name }) => name === bound.name);
    const { host, port } = usesFlag
      ? { host: advertisedHost, port: bound.port }
      : advertisedAddress(settings, bound, advertisedHost ?? hostname);
    return { ...bound, advertisedHost: host, advertisedPort: port };
  });
}

function checkPortRanges(bound: readonly NamedEndpoint[], advertised: readonly NamedEndpoint[], brokers: number): void {
  const rule = `each of the ${brokers} brokers uses the next port`;
  const tooHigh = [...bound, ...advertised].find(({ port }) => port + brokers - 1 > PORT_MAX);
  if (tooHigh) throw new ListenerSettingError(`the port of ${formatEndpoint(tooHigh)} is too high, because ${rule}`);
  for (const low of bound) {
    const isInRange = (other: NamedEndpoint) => other.port > low.port && other.port < low.port + brokers;
    const high = bound.find((other) => isInRange(other) && sharePort(low, { ...other, port: low.port }));
    if (high) {
      throw new ListenerSettingError(
        `listeners ${low.name} (port ${low.port}) and ${high.name} (port ${high.port}) overlap, because ${rule}; ` +
          `choose ports at least ${brokers} apart, or use --brokers 1`,
      );
    }
  }
}

function notesOn(settings: ListenerSettings, clients: readonly PlannedListener[], request: ListenerRequest): string[] {
  const notes: string[] = [];
  const isGiven = (name: string) => settings.advertised.some((given) => given.name === name && given.host !== "");
  if (request.advertisedHost === null && clients.some(({ name, host }) => isWildcard(host) && !isGiven(name)))
    notes.push(hostnameNote(request.hostname));
  const open = clients
    .filter(({ name, host, port }) => port !== null && !isLoopback(host) && isPlaintext(request.properties, name))
    .map(({ name }) => name);
  if (open.length > 0)
    notes.push(`Open to the network without encryption or authentication: Kafka listener ${open.join(", ")}.`);
  const controllers = settings.listeners.filter(({ name }) => settings.controllerNames.includes(name));
  const unused = [
    ...controllers.map((listener) => `listener ${formatEndpoint(listener)}`),
    ...settings.advertised
      .filter(({ name }) => name === PEER_LISTENER || name === HTTP_LISTENER)
      .map((listener) => `advertised listener ${formatEndpoint(listener)}`),
  ];
  if (unused.length > 0) notes.push(`Not used, because all nodes run on this machine: ${unused.join(", ")}.`);
  return notes;
}

function hostnameNote(hostname: string): string {
  return (
    `Brokers advertise this machine's host name, ${hostname}, to Kafka clients. ` +
    "If clients use another name, set it with --advertised-host NAME."
  );
}

export const INTERNAL_HOST = "127.0.0.1";
