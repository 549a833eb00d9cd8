/** Assigns a port to each listener of each process and checks that the ports are free. */
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import { HTTP_LISTENER, isReservedListener, PEER_LISTENER } from "@vitrine/core";
import { INTERNAL_HOST, type ListenerPlan } from "./listener-plan.ts";
import { type Outcome, errorCodeOf, failure } from "../outcome.ts";

export interface BrokerPorts {
  readonly kafka: number;
  readonly peer: number;
  readonly http: number;
  /** The loopback listener for the gateway and services, if the client listeners are customized or secured. */
  readonly internal?: number;
}

export interface ClusterPorts {
  readonly gateway: number;
  /** By broker ID, counted from the first, so that a broker keeps its ports when another is removed. */
  readonly brokers: readonly BrokerPorts[];
  /** Peer ports of dedicated controllers. */
  readonly controllers: readonly number[];
}

/** Offsets from the gateway's port: 8080 gives 8092, 8392, 9092, 9192 and, for controllers, 9292. */
const HTTP_OFFSET = 12;
const INTERNAL_OFFSET = 312;
const KAFKA_OFFSET = 1_012;
const PEER_OFFSET = 1_112;
const CONTROLLER_OFFSET = 1_212;

const PORT_MAX = 65_535;

/** Parses `--port`, which must be at least `min`. */
export function parsePort(text: string, min: 0 | 1): Outcome<number> {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : Infinity;
  return port >= min && port <= PORT_MAX
    ? { ok: true, value: port }
    : failure(`--port must be an integer from ${min} to ${PORT_MAX}, not ${text}.`);
}

/** The block that begins at `port`. Pure. */
export function portBlock(port: number, brokers: number, controllers: number, hasInternal = false): ClusterPorts {
  return {
    gateway: port,
    brokers: Array.from({ length: brokers }, (_, at) => ({
      kafka: port + KAFKA_OFFSET + at,
      peer: port + PEER_OFFSET + at,
      http: port + HTTP_OFFSET + at,
      ...(hasInternal ? { internal: port + INTERNAL_OFFSET + at } : {}),
    })),
    controllers: Array.from({ length: controllers }, (_, at) => port + CONTROLLER_OFFSET + at),
  };
}

/** The port block at `port`, or free ports for 0. Fails with a message that names the first unavailable port. */
export async function choosePorts(request: {
  readonly port: number;
  readonly brokers: number;
  readonly controllers: number;
  readonly host: string;
  /** The broker and the gateway run in one process and share the gateway's HTTP port. */
  readonly sharesHttp?: boolean;
  readonly listeners?: ListenerPlan | null;
  readonly isSecured?: boolean;
  /** With port 0, each of these is used again if it is free. */
  readonly preferred?: ClusterPorts | undefined;
}): Promise<Outcome<ClusterPorts>> {
  const { listeners = null, isSecured = false, preferred } = request;
  const fullBlock = portBlock(request.port, request.brokers, request.controllers, listeners !== null || isSecured);
  const block = request.sharesHttp
    ? withPorts(fullBlock, (port, kind) => (kind === "http" ? fullBlock.gateway : port))
    : fullBlock;
  const explicit = listeners?.explicit ?? [];
  const named = namesOf(block, request.host, explicit);
  const fixed = block.brokers.flatMap((_, at) =>
    explicit.map(({ name, host, port }) => ({ name: `broker ${at + 1}, listener ${name}`, host, port: port + at })),
  );
  const rangeStart = request.port === 0 ? await reservePortRange(request.host, preferred?.gateway) : null;
  for (const listener of rangeStart === null ? fixed : []) {
    const other = named.find(({ port }) => port === listener.port);
    if (other === undefined) continue;
    return failure(
      `Port ${other.port} (${listener.name}) is also one of Vitrine's own ports (${other.name}); ` +
        "change it in the listeners setting, or move Vitrine's ports with --port P.",
    );
  }
  // Every port stays open until all are chosen, so that no port is chosen twice.
  const held = await Promise.all(fixed.map(({ port, host }) => tryListen(port, host)));
  const earlier = new Map(preferred && namesOf(preferred, "", explicit).map(({ name, port }) => [name, port]));
  const opened = await Promise.all(
    named.map(async ({ name, port, host }) => {
      if (rangeStart === null) return tryListen(port, host);
      // A port that an explicit listener replaced was never picked.
      const same = (earlier.get(name) ?? 0) >= FREE_PORTS.from ? await tryListen(earlier.get(name)!, host) : null;
      return same?.error === null ? same : listenAnywhere(host, rangeStart, [...earlier.values()]);
    }),
  );
  await Promise.all([...held, ...opened].map((result) => result.release()));
  const heldAt = held.findIndex((result) => result.error !== null);
  if (heldAt !== -1) return failure(listenerMessage(fixed[heldAt]!, held[heldAt]!.error!));
  const at = opened.findIndex((result) => result.error !== null);
  if (at !== -1) return failure(portErrorMessage(named[at]!, named[at]!.host, opened[at]!.error!));
  if (request.port !== 0) return { ok: true, value: block };
  const free = new Map(named.map(({ port }, index) => [port, opened[index]!.port]));
  return { ok: true, value: withPorts(block, (port) => free.get(port) ?? port) };
}

/** Checks that a block can be opened once the cluster with the ports `running` has stopped. */
export async function checkPorts(
  block: ClusterPorts,
  host: string,
  listeners: ListenerPlan | null,
  running: ClusterPorts | null,
): Promise<Outcome<void>> {
  const own = new Set(running && namesOf(running, host, []).map(({ port }) => port));
  return checkNamedPorts(
    namesOf(block, host, listeners?.explicit ?? []),
    (port) => block.gateway === 0 || own.has(port),
  );
}

/** For a port that `willBeFree`, only the address is checked. */
export async function checkNamedPorts(
  ports: readonly NamedPort[],
  willBeFree: (port: number) => boolean,
): Promise<Outcome<void>> {
  for (const named of ports) {
    const held = await tryListen(willBeFree(named.port) ? 0 : named.port, named.host);
    await held.release();
    if (held.error !== null) return failure(portErrorMessage(named, named.host, held.error));
  }
  return { ok: true, value: undefined };
}

/** Gives the broker at `index` free ports, beside those of a running cluster that was started with `--port port`. */
export async function withBrokerPorts(
  running: ClusterPorts,
  index: number,
  { port, host }: { readonly port: number; readonly host: string },
): Promise<Outcome<ClusterPorts>> {
  const own = { ...portBlock(port, index + 1, 0, running.brokers[0]!.internal !== undefined).brokers[index]! };
  // The ports of a node that is down look free.
  const taken = namesOf(running, host, []).map((named) => named.port);
  const rangeStart = running.gateway - (running.gateway % RANGE_SIZE);
  for (const kind of ["kafka", "peer", "http", "internal"] as const) {
    if (own[kind] === undefined) continue;
    const at = kind === "internal" ? INTERNAL_HOST : host;
    const held = await (port === 0 ? listenAnywhere(at, rangeStart, taken) : tryListen(own[kind], at));
    await held.release();
    if (held.error !== null) return failure(portErrorMessage({ ...held, name: "the new broker" }, at, held.error));
    taken.push((own[kind] = held.port));
  }
  return { ok: true, value: { ...running, brokers: running.brokers.toSpliced(index, 1, own) } };
}

export interface NamedPort {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

function listenerMessage({ name, host, port }: NamedPort, code: string): string {
  const isForeign = ["EADDRNOTAVAIL", "ENOTFOUND", "EAI_AGAIN"].includes(code);
  const cause = isForeign
    ? `${host} is not an address of this machine. Bind to 0.0.0.0, and put the name in advertised.listeners`
    : code === "EADDRINUSE"
      ? "the port is in use by another process. Stop that process, or change the listeners setting"
      : code;
  return `Cannot listen on ${host}:${port} (${name}): ${cause}.`;
}

/** The error message for an unavailable port. Also used when a port is taken between the check and a child's start. */
export function portErrorMessage(
  listener: { readonly name: string; readonly port: number },
  host: string,
  code: string,
): string {
  switch (code) {
    case "EADDRINUSE":
      return (
        `Port ${listener.port} (${listener.name}) on ${host} is in use by another process; ` +
        `stop that process${MOVE_PORTS_ADVICE}.`
      );
    case "EADDRNOTAVAIL":
    case "ENOTFOUND":
      return `${host} is not an address of this machine; choose another one with --host.`;
    case "EACCES":
      return (
        `Port ${listener.port} (${listener.name}) requires privileges that this user does not have; choose a port above ` +
        "1023 with --port P."
      );
    default:
      return `Port ${listener.port} (${listener.name}) on ${host} cannot be opened (${code}).`;
  }
}

/** Whether a start failed because a port was in use, by the message of the gateway (above) or of a node. */
export function isPortTaken(message: string): boolean {
  return /is in use by another process|EADDRINUSE/.test(message);
}

interface Held {
  readonly port: number;
  readonly error: string | null;
  release(): Promise<void>;
  /** Holds the port until the process exits, without keeping the process alive. */
  keep(): void;
}

/** Below the OS's ephemeral range, where an outgoing connection could take a port before the broker binds it. */
const FREE_PORTS = { from: 16_384, count: 16_384 };
/** Each cluster picks its ports from one range of this size. */
const RANGE_SIZE = 256;
const TRIES_MAX = 50;

/**
 * Reserves a port range by holding its first port until this process exits. A cluster's ports are unbound before a
 * broker starts and while it is down, so other clusters must not pick from the same range.
 */
async function reservePortRange(host: string, around = 0): Promise<number> {
  const ranges = FREE_PORTS.count / RANGE_SIZE;
  const first = around < FREE_PORTS.from ? randomInt(ranges) : Math.floor((around - FREE_PORTS.from) / RANGE_SIZE);
  for (let at = 0; at < ranges; at++) {
    const from = FREE_PORTS.from + ((first + at) % ranges) * RANGE_SIZE;
    const held = await tryListen(from, host);
    held.keep();
    if (held.error !== "EADDRINUSE") return from;
  }
  return FREE_PORTS.from;
}

async function listenAnywhere(host: string, rangeStart: number, taken: readonly number[] = []): Promise<Held> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const isOwn = tries < TRIES_MAX / 2;
    const port = isOwn ? rangeStart + randomInt(1, RANGE_SIZE) : FREE_PORTS.from + randomInt(FREE_PORTS.count);
    if (taken.includes(port)) continue;
    const held = await tryListen(port, host);
    if (held.error === null || (held.error !== "EADDRINUSE" && held.error !== "EACCES")) return held;
  }
  return tryListen(0, host);
}

function tryListen(port: number, host: string): Promise<Held> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error) =>
      resolve({ port, error: errorCodeOf(error) || error.message, release: async () => {}, keep: () => {} }),
    );
    server.listen({ port, host, exclusive: true }, () => {
      const address = server.address();
      resolve({
        port: address !== null && typeof address === "object" ? address.port : port,
        error: null,
        release: () => new Promise((done) => server.close(() => done())),
        keep: () => void server.unref(),
      });
    });
  });
}

/** The ports of the block that are used: an explicit listener replaces the port of its kind. */
function namesOf(ports: ClusterPorts, host: string, explicit: ListenerPlan["explicit"]): NamedPort[] {
  const names = explicit.map(({ name }) => name);
  const hasKafka = names.every(isReservedListener);
  return [
    { name: "gateway", host, port: ports.gateway },
    ...ports.brokers.flatMap(({ kafka, peer, http, internal }, at) => {
      const broker = `broker ${at + 1}`;
      return [
        ...(hasKafka ? [{ name: `${broker}, Kafka clients`, host, port: kafka }] : []),
        ...(names.includes(PEER_LISTENER) ? [] : [{ name: `${broker}, peers`, host, port: peer }]),
        ...(http === ports.gateway || names.includes(HTTP_LISTENER)
          ? []
          : [{ name: `${broker}, HTTP`, host, port: http }]),
        ...(internal === undefined
          ? []
          : [{ name: `${broker}, internal clients`, host: INTERNAL_HOST, port: internal }]),
      ];
    }),
    ...ports.controllers.map((port, at) => ({ name: `controller ${at + 101}, peers`, host, port })),
  ];
}

/** The same block with other ports. */
function withPorts(block: ClusterPorts, portOf: (port: number, kind: string) => number): ClusterPorts {
  return {
    gateway: portOf(block.gateway, "gateway"),
    brokers: block.brokers.map(({ kafka, peer, http, internal }) => ({
      kafka: portOf(kafka, "kafka"),
      peer: portOf(peer, "peer"),
      http: portOf(http, "http"),
      ...(internal === undefined ? {} : { internal: portOf(internal, "internal") }),
    })),
    controllers: block.controllers.map((port) => portOf(port, "controller")),
  };
}

const MOVE_PORTS_ADVICE = ", or move all ports with --port P (--port 0 picks free ports)";

/** For a command whose ports are fixed. */
export const withoutPortAdvice = (message: string): string => message.replace(MOVE_PORTS_ADVICE, "");
