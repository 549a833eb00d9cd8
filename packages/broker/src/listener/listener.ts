import { canonicalAddress, type ConnectedClient, type ErrorCounts, type Logger, type OutageMode } from "@vitrine/core";
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import type { FrameMemory } from "@vitrine/kafka-connections";
import { PortOutage } from "@vitrine/kafka-connections/port-outage";
import { ApiKey, CLIENT_ADVERTISED, PEER_ADVERTISED, type Advertised } from "@vitrine/protocol/types";
import { AcceptQueue } from "./accept-queue.ts";
import { closingError, hostOf, RejectedClients, rejectedConnection, remoteOf } from "./connected-client.ts";
import { Connection, type ConnectionSettings } from "./connection.ts";
import { SharedReadBuffer } from "./shared-read-buffer.ts";
import { IncomingRequests } from "./incoming-requests.ts";
import { RejectionLog } from "./rejection-log.ts";
import { RequestMemory } from "./request-memory.ts";
import { clientSecurity } from "./security/client-security.ts";
import { clusterSecurity } from "./security/cluster-security.ts";
import { type ListenerSecurity, protocolName } from "./security/listener-security.ts";
import { TlsAcceptor } from "./security/tls-acceptor.ts";
import {
  type Admission,
  CLIENT_IN_FLIGHT_BYTES_MAX,
  DEFAULT_LIMITS,
  type ListenerLimits,
  type RequestHandler,
} from "./types.ts";

export interface ListenerAddress {
  /** The Kafka listener name. Requests carry it, so that responses contain that listener's advertised addresses. */
  readonly name?: string;
  /** Empty for every interface. */
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** TLS and SASL. Default: none for clients, and the cluster secret without TLS for peers. */
  readonly security?: ListenerSecurity;
}

export interface ListenerOptions extends ListenerAddress {
  /** "client" (909x) serves the client APIs. "peer" (919x) accepts only nodes that send the cluster secret first. */
  readonly listener: "client" | "peer";
  /** Further named listeners. All share the connection quotas, the accept queue and the memory limits. */
  readonly otherAddresses?: readonly ListenerAddress[];
  readonly handler: RequestHandler;
  /** The cluster secret, required for a peer listener without `security`. */
  readonly secret?: string;
  readonly logger?: Logger;
  /** Counts the connections that are rejected. The handler counts the errors in its responses. */
  readonly errorCounts?: ErrorCounts;
  readonly limits?: Partial<ListenerLimits>;
  /** Allocates the log's memory. Produce requests are read into it, which saves a copy of their batches. */
  readonly allocate?: (sizeBytes: number) => Uint8Array;
  /** Whether produce requests must wait because the disk is behind (T12). Polled while a request waits. */
  readonly shouldPauseProduce?: () => boolean;
  /** Connection quotas. Without them, only the connection limit applies. */
  readonly admission?: Admission;
  /** Receives the server of each address before it listens, to apply a limit that the whole process shares. */
  readonly guardServer?: (server: Server) => void;
  /** The supported API versions. Defaults to the table for the listener's kind. */
  readonly advertised?: Advertised;
}

/** How long the total size of unread responses is cached. */
const OUTPUT_CHECK_MS = 20;
/** How often a connection that waits for the disk is retried. */
const PAUSE_CHECK_MS = 5;
/** How often connections are checked for deleted users and changed passwords (SA43). */
const REVOCATION_CHECK_MS = 1_000;
const REFUSAL_LOG_INTERVAL_MS = 60_000;
const BACKLOG = 1024;

/** A TCP server for the Kafka protocol. `host` and `port` are those of its first address. */
export interface Listener {
  readonly host: string;
  readonly port: number;
  readonly connectionCount: number;
  /** Connected clients, oldest first, followed by up to 100 recently rejected ones. */
  clients(): readonly ConnectedClient[];
  /** Bytes of responses that clients have not read yet. */
  outputBytes(): number;
  /**
   * On: existing and new connections go silent, without RST or FIN. Off: the silenced connections are closed because
   * their streams have a gap, and the other side reconnects.
   */
  isolate(on: boolean): void;
  /** Closes the connections whose login is no longer valid. A client listener does so by itself. */
  endRevoked(reason: string): void;
  /** Starts or changes an injected outage; null ends it (FO1). */
  setOutage(mode: OutageMode | null): void;
  /** Stops accepting, sends pending responses and closes all connections. Resolves when they are closed. */
  close(): Promise<void>;
}

interface Endpoint {
  readonly address: ListenerAddress;
  readonly security: ListenerSecurity;
  readonly tls: TlsAcceptor | null;
}

/** Opens a listener. Rejects with the system error (EADDRINUSE, EACCES) if an address cannot be bound. */
export async function listen(options: ListenerOptions): Promise<Listener> {
  const inFlightBytesMax = options.listener === "client" ? CLIENT_IN_FLIGHT_BYTES_MAX : DEFAULT_LIMITS.inFlightBytesMax;
  const limits: ListenerLimits = { ...DEFAULT_LIMITS, inFlightBytesMax, ...options.limits };
  const logger = options.logger ?? (() => {});
  const connections = new Set<Connection>();
  const waiting = new Set<Connection>();
  const endpointOf = new WeakMap<Socket, Endpoint>();
  const rejected = new RejectedClients();
  let retryTimer: NodeJS.Timeout | null = null;
  let lastId = 0;
  let isolated = false;
  let outage: OutageMode | null = null;
  const { listener } = options;
  const endpoints = [options, ...(options.otherAddresses ?? [])].map((address): Endpoint => {
    const security = address.security ?? defaultSecurity(options);
    const tls = security.tls && new TlsAcceptor(security.tls, protocolName(security), limits.authTimeoutMs);
    return { address, security, tls };
  });

  const retry = () => {
    retryTimer = null;
    const again = [...waiting];
    waiting.clear();
    for (const connection of again) connection.run();
  };
  const outputBytes = () => {
    let sum = 0;
    for (const connection of connections) sum += connection.outputBytes;
    return sum;
  };
  let isOutputHigh = false;
  let outputCheckedMs = -Infinity;
  const settings: ConnectionSettings = {
    listener,
    advertised: options.advertised ?? (listener === "client" ? CLIENT_ADVERTISED : PEER_ADVERTISED),
    handler: options.handler,
    logger,
    limits,
    reads: new SharedReadBuffer(),
    frameMemory: memoryForRequests(options.allocate),
    requestMemory: new RequestMemory(limits.heapBytes),
    incoming: new IncomingRequests(limits),
    shouldPauseProduce: options.shouldPauseProduce ?? (() => false),
    retryLater: (connection) => {
      waiting.add(connection);
      retryTimer ??= setTimeout(retry, PAUSE_CHECK_MS);
    },
    isOutputHigh: () => {
      const nowMs = performance.now();
      if (nowMs - outputCheckedMs < OUTPUT_CHECK_MS) return isOutputHigh;
      outputCheckedMs = nowMs;
      isOutputHigh = outputBytes() > limits.outputTotalBytesMax;
      return isOutputHigh;
    },
    onRejected: (client) => options.errorCounts?.add(closingError(client), Date.now()),
    onClosed: (connection) => {
      connections.delete(connection);
      waiting.delete(connection);
      if (connection.client.wasRejected) rejected.add(connection.describe());
      acceptQueue?.onClosed(hostOf(connection.remote));
    },
  };
  const nextId = () => `${listener}-${(lastId += 1)}`;
  const rejectionLog = new RejectionLog(listener, logger);
  const recordRejected = (remote: string, reason: string) => {
    const client = rejectedConnection(nextId(), remote, reason);
    rejected.add(client);
    settings.onRejected(client);
    rejectionLog.add(remote, reason);
  };
  const accept = (transport: Socket) => {
    const { address, security, tls } = endpointOf.get(transport)!;
    const remote = remoteOf(transport);
    const host = canonicalAddress(hostOf(remote).split("%")[0]!) ?? undefined;
    const reject = (reason: string | null) => {
      transport.destroy();
      if (reason !== null) recordRejected(remote, reason);
      // Deferred, because the accept queue may be calling.
      queueMicrotask(() => acceptQueue?.onClosed(hostOf(remote)));
    };
    // The client has reset the connection. Without its address, its requests would escape the ACLs that deny a host.
    if (host === undefined) return reject(null);
    const open = (socket: Socket, subject: string | null) => {
      const caller = security.identify(host, subject);
      if ("rejection" in caller) return reject(caller.rejection);
      const accepted = { socket, id: nextId(), listenerName: address.name, remote, host, security, caller };
      const connection = new Connection(accepted, settings);
      connections.add(connection);
      if (isolated) connection.silence();
      if (outage !== null) connection.setOutage(outage);
    };
    if (tls === null) open(transport, null);
    else tls.accept(transport, (done) => (done.ok ? open(done.socket, done.subject) : reject(done.reason)));
  };
  const { admission } = options;
  const acceptQueue =
    admission === undefined
      ? null
      : new AcceptQueue(admission, {
          admitted: accept,
          rejected: (socket, reason) => recordRejected(remoteOf(socket), reason),
        });
  const endRevoked = (reason = "its password was changed, or its user was disabled or deleted") => {
    for (const connection of connections) connection.endIfRevoked(reason);
  };
  const hasUsers =
    listener === "client" && endpoints.some(({ security }) => security.sasl !== null || security.tls !== null);
  const revocationTimer = hasUsers ? setInterval(endRevoked, REVOCATION_CHECK_MS).unref() : undefined;
  /** Closes the longest idle connections after `max.connections` was lowered. */
  const endExcess = () => {
    const excess = admission?.excess ?? 0;
    if (excess === 0) return;
    const idleFirst = [...connections].toSorted((a, b) => a.client.lastActivityMs - b.client.lastActivityMs);
    for (const connection of idleFirst.slice(0, excess)) connection.evict("too many connections (max.connections)");
  };
  const stopWatching = admission?.onChange(endExcess);
  const refusals = { count: 0, loggedMs: -Infinity };
  const onRefused = () => {
    refusals.count++;
    if (performance.now() - refusals.loggedMs < REFUSAL_LOG_INTERVAL_MS) return;
    refusals.loggedMs = performance.now();
    const reason = `the ${listener} listener is at its limit of ${limits.connectionsMax}`;
    logger("warn", `a connection was refused: ${reason}`, { refused: refusals.count });
  };
  const servers = endpoints.map(() => {
    const server = createServer({
      pauseOnConnect: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: 60_000,
    });
    server.maxConnections = limits.connectionsMax;
    return server.on("drop", onRefused);
  });
  const ports = servers.map(
    (server, index) =>
      new PortOutage(server, (socket) => {
        endpointOf.set(socket, endpoints[index]!);
        if (acceptQueue === null) accept(socket);
        else acceptQueue.add(socket);
      }),
  );
  for (const server of servers) options.guardServer?.(server);
  const close = async () => {
    if (retryTimer) clearTimeout(retryTimer);
    stopWatching?.();
    clearInterval(revocationTimer);
    acceptQueue?.close();
    for (const { tls } of endpoints) tls?.close();
    rejectionLog.flush();
    const closed = ports.map((port) => port.close());
    for (const connection of connections) {
      if (isolated) connection.destroy();
      else connection.end();
    }
    await Promise.all(closed);
  };

  const bound = await Promise.allSettled(
    servers.map(async (server, index) => {
      const { host, port } = endpoints[index]!.address;
      await once(server.listen({ host, port, backlog: BACKLOG }), "listening");
      server.on("error", (error) => logger("error", `the ${listener} listener failed: ${error.message}`));
    }),
  );
  const failed = bound.find((result) => result.status === "rejected");
  if (failed) {
    await close();
    throw failed.reason;
  }
  return {
    host: options.host,
    port: (servers[0]!.address() as AddressInfo).port,
    get connectionCount() {
      return connections.size;
    },
    clients: () => [...[...connections].map((connection) => connection.describe()), ...rejected.list()],
    outputBytes,
    endRevoked,
    isolate(on) {
      isolated = on;
      for (const connection of connections) {
        if (on) connection.silence();
        else connection.destroy();
      }
    },
    setOutage(mode) {
      outage = mode;
      for (const port of ports) port.set(mode);
      for (const connection of connections) connection.setOutage(mode);
    },
    close,
  };
}

function defaultSecurity({ listener, secret }: ListenerOptions): ListenerSecurity {
  if (listener === "client") return clientSecurity();
  if (secret === undefined) throw new TypeError("a peer listener needs the cluster secret");
  return clusterSecurity({ secret });
}

function memoryForRequests(allocate: ListenerOptions["allocate"]): FrameMemory {
  return (sizeBytes, key) => (allocate && key === ApiKey.Produce ? allocate(sizeBytes) : Buffer.allocUnsafe(sizeBytes));
}
