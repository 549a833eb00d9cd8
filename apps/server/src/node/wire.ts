/** Wires a node: log store, network, state machines, Kafka listeners and HTTP. */
import { LAB_DAMAGED_TOPIC } from "@vitrine/api";
import { waitAtMost } from "@vitrine/kafka-client";
import { scramKeys } from "@vitrine/security/authentication";
import { Broker, type BrokerConfig } from "@vitrine/broker";
import type { UnexpectedExits, Uuid } from "@vitrine/core";
import type { SharedEngine } from "@vitrine/kafka-client/engine";
import { embeddedEngine } from "@vitrine/broker/embedded-engine";
import { processHeapBytes } from "@vitrine/http-server/process-limits";
import type { TcpPeerNetwork } from "@vitrine/kafka-connections";
import { listen, type Listener, type LoginGuard } from "@vitrine/broker/listener";
import { LOG_FILE_GLOBS, openSqliteLogStore } from "@vitrine/storage/sqlite";
import { addonWarnings } from "@vitrine/protocol";
import { ownCpuWait } from "../cpu-meter.ts";
import { watchInstallation } from "../installation-watch.ts";
import type { ClientHold } from "../init/client-hold.ts";
import { CheckThreads } from "./batch-checks/check-threads.ts";
import { checkSchemaIds } from "./batch-checks/registered-schemas.ts";
import { schemaValuesOnDemand } from "@vitrine/schema-registry/on-demand";
import { type ClientListener, listenOnceRegistered } from "./client-listener.ts";
import type { NodeConfig } from "./config.ts";
import { DescriptorBudget } from "./descriptor-budget.ts";
import { checkDirectory, recordMembership } from "./directory-checks.ts";
import { ignoreInGit } from "./git-ignore.ts";
import { GuardedNetwork, nodeUser } from "./guarded-network.ts";
import { HeldRequests } from "./held-requests.ts";
import type { EmbeddedGateway, HttpListenerParts } from "./http-listener.ts";
import { type NodeLogger, openLogger } from "./logger.ts";
import { realClock, realRandom, realScheduler, uniqueUuid } from "./real-time.ts";
import type { SecuredListeners } from "./security/listener-security.ts";
import type { NodeSecurity } from "./security/node-security.ts";
import { followDynamicStores, followPasswordChanges, openSecurity } from "./security/open-security.ts";
import { ListenerSettingError } from "./security/protocols.ts";
import { compileTopicRegex } from "./topic-regex.ts";
import { checkPeerReleases } from "./peer-releases.ts";

export interface NodeOptions {
  readonly config: NodeConfig;
  readonly secret: string;
  readonly recoverCommand?: string;
  /** Where a supervisor records that the cluster has run (ND5). */
  readonly establishedFile?: string | undefined;
  /** Absent without a supervisor, which is what creates declared state. */
  readonly hold?: ClientHold | undefined;
  /** What the supervisor has recorded about the processes of this host. */
  readonly exits?: (() => readonly UnexpectedExits[]) | undefined;
  /** Set if the process has listeners of its own. */
  readonly descriptors?: DescriptorBudget;
  /** Set if this node also acts as the gateway. */
  readonly embeddedGateway?: EmbeddedGateway;
  /** Receives the password in the administrator file, or null once it has been changed. */
  readonly onAdminPassword?: (password: string | null) => void;
  /** Called once, when the node is ready. */
  onReady(): void;
  /** Called if the node turns out to run on a copy of another's directory. */
  readonly onStandby?: (message: string) => void;
  /** Called on a fatal error; the process must exit. */
  onFatal(reason: string): void;
}

export interface RunningNode {
  stop(options: { transferLeadership: boolean; withinMs: number }): Promise<void>;
  /** Silently drops all peer traffic in both directions; clients can still connect. */
  isolate(on: boolean): void;
  /** Simulates a full disk for the given time; 0 ends the simulation. */
  playFullDisk(forMs: number): void;
  /** Flips a stored bit of the lab's topic, if other replicas are in sync (LB8). */
  damageLabReplica(): void;
}

export type NodeStart =
  | { readonly ok: true; readonly node: RunningNode }
  | { readonly ok: false; readonly message: string };

type LogStore = Awaited<ReturnType<typeof openSqliteLogStore>>;

/** The check loads the compression libraries, which a start does not need. */
const ADDON_CHECK_AFTER_MS = 10_000;
const READY_CHECK_MS = 5;

export async function startNode(options: NodeOptions): Promise<NodeStart> {
  const { config, secret, hold } = options;
  const logger = openLogger({ file: config.logFile, level: config.logLevel, node: config.nodeId });
  setTimeout(() => {
    for (const warning of addonWarnings()) logger.write("warn", warning);
  }, ADDON_CHECK_AFTER_MS).unref();
  const checked = await checkDirectory(config, options.establishedFile, logger.write);
  if (!checked.ok) {
    logger.write("error", checked.message);
    logger.flush();
    return checked;
  }
  const adminFile = config.properties.get("vitrine.admin.file");
  const admin = adminFile ? await loadFirstAdmin(adminFile) : null;
  if (admin?.ok === false) return admin;
  const peerGuard: LoginGuard = {
    onLogin: (user) => network.onLogin(user),
    rejectionOf: (user) => network.rejectionOf(user),
  };
  const secured = openSecurity({ config, secret, logger: logger.write, image: () => broker.image, peerGuard });
  if (!secured.ok) return secured;
  const { nodeSecurity, kafkaListeners } = secured;
  const peerAccess = { auth: { user: nodeUser(config.nodeId), secret }, tls: nodeSecurity.peerTls };
  const conflict = await checkPeerReleases(config, peerAccess);
  if (conflict !== null) {
    nodeSecurity.close();
    return { ok: false, message: conflict };
  }
  // The HTTP API is most of a node's code, so it loads while the storage thread opens the files.
  const httpListener = config.listen.http ? import("./http-listener.ts") : null;
  const incarnationId = uniqueUuid();
  const opened = await openStore(config, logger, incarnationId);
  if (!opened.ok) {
    nodeSecurity.close();
    return opened;
  }
  const { store } = opened;
  let peerListener: Listener | null = null;
  const network: GuardedNetwork = new GuardedNetwork({
    ...peerAccess,
    clientId: `node-${config.nodeId}`,
    allocate: (sizeBytes) => store.allocate(sizeBytes),
    logger: logger.write,
    onRejected(releases) {
      broker.traffic.processes.rejectedNodes = Array.from(releases, ([id, release]) => ({
        role: broker.image.brokers.has(id) ? "broker" : "controller",
        name: String(id),
        release,
      }));
      peerListener?.endRevoked("its release is too old");
    },
  });
  const random = realRandom();
  let ownEngine: SharedEngine | null = null;
  /** Needed for the HTTP API and for schema validation; most controllers have neither. */
  const engine = () =>
    (ownEngine ??= embeddedEngine({ broker, logger: logger.write, peers: network, nowMs: () => realClock.nowMs() }));
  const schemas = schemaValuesOnDemand(engine);
  const batchChecks = new CheckThreads({
    allocate: (sizeBytes) => store.allocate(sizeBytes),
    logger: logger.write,
    checkSchemaIds: async (rules, ids) => checkSchemaIds(await schemas(), rules, ids),
  });
  const scheduler = realScheduler();
  const installation = watchInstallation();
  const broker: Broker = new Broker({
    config: brokerConfig(config, incarnationId),
    clock: { ...realClock, cpuWaitedMs: ownCpuWait() },
    scheduler,
    network,
    store,
    random,
    logger: logger.write,
    scramKeys,
    compileTopicRegex,
    tlsStoreError: nodeSecurity.storeError,
    batchChecks,
    recoverCommand: options.recoverCommand,
    onStandby: options.onStandby,
    canLoadCode: () => !installation.isReplaced(),
    onFatal(reason) {
      logger.flush();
      options.onFatal(reason);
    },
  });
  followDynamicStores(broker, nodeSecurity);
  followPasswordChanges(broker, nodeSecurity);
  hold?.follow(broker);
  const openHttpListener = (await httpListener)?.openHttpListener ?? null;
  const { embeddedGateway = null } = options;
  // A gateway process connects to a broker's HTTP port as soon as the broker registers. Without one, the election and
  // registration can overlap with opening that port.
  const startsEarly = embeddedGateway !== null;
  const beforeHttp = () => (startsEarly ? broker.start() : undefined);
  const { descriptors = new DescriptorBudget() } = options;
  descriptors.logger = logger.write;
  const parts = {
    descriptors,
    config,
    secret,
    nodeSecurity,
    kafkaListeners,
    broker,
    engine,
    schemas,
    store,
    logger,
    hold,
    exits: options.exits,
    embeddedGateway,
    openHttpListener,
    beforeHttp,
  };
  const listeners = await openListeners(parts);
  if (!listeners.ok) {
    nodeSecurity.close();
    network.close();
    // A running broker would treat a closed store as a disk failure.
    scheduler.halt();
    await Promise.all([batchChecks.close(), store.close(-1)]);
    return listeners;
  }
  peerListener = listeners.listeners.peer;
  if (!startsEarly) broker.start();
  const onReady = () => {
    recordMembership(config, options.establishedFile, logger.write);
    logger.write("info", "ready");
    options.onReady();
  };
  const adminApplied = admin?.watch({
    broker,
    logger: logger.write,
    applies: true,
    onPassword: options.onAdminPassword,
  });
  void Promise.all([listeners.listeners.client?.opened, adminApplied]).then(
    () => whenReady(broker, onReady),
    (error: unknown) => options.onFatal(reportListenError(config, logger, error)),
  );
  // Errors in the turn or the log directory are fatal and handled there, so these come from timers or sockets (B59).
  process.on("uncaughtException", (error) => broker.errors.take("callback", "a timer or a socket", error));
  return {
    ok: true,
    node: runningNode({ broker, nodeSecurity, batchChecks, network, store, logger, listeners: listeners.listeners }),
  };
}

/** Checks the file before anything is opened. */
async function loadFirstAdmin(file: string) {
  const { prepareFirstAdmin } = await import("./security/first-admin.ts");
  try {
    return { ok: true as const, watch: prepareFirstAdmin(file) };
  } catch (error) {
    return { ok: false as const, message: messageOf(error) };
  }
}

function brokerConfig(config: NodeConfig, incarnationId: Uuid): BrokerConfig {
  const { nodeId, clusterId, roles, voters, advertised, rack, ephemeral, properties } = config;
  // A replaced disk looks like a new node, and two of them must not elect an empty log over the survivor's (R60).
  return {
    nodeId,
    clusterId,
    roles,
    voters,
    advertised,
    rack,
    incarnationId,
    ephemeral,
    properties,
    isEstablished: true,
  };
}

async function openStore(
  config: NodeConfig,
  logger: NodeLogger,
  incarnationId: Uuid,
): Promise<{ ok: true; store: LogStore } | { ok: false; message: string }> {
  try {
    const store = await openSqliteLogStore({
      identity: { clusterId: config.clusterId, nodeId: config.nodeId },
      dir: config.dataDir,
      durability: config.durability,
      incarnationId,
      ephemeral: config.ephemeral,
      hasPeers: config.voters.some(({ nodeId }) => nodeId !== config.nodeId),
      ...(config.scrubBytesPerSecond !== undefined && { scrubBytesPerSecond: config.scrubBytesPerSecond }),
      logger: logger.write,
    });
    const patterns = LOG_FILE_GLOBS.map((glob) => `/${glob}`);
    ignoreInGit(config.dataDir, patterns, (message) => logger.write("warn", message));
    return { ok: true, store };
  } catch (error) {
    const stack = error instanceof Error ? error.stack : undefined;
    logger.write("error", "the log directory cannot be opened", { error: String(error), stack });
    logger.flush();
    return {
      ok: false,
      message: `Cannot open the data of node ${config.nodeId} in ${config.dataDir}: ${messageOf(error)}`,
    };
  }
}

interface ListenerParts extends Omit<HttpListenerParts, "address" | "connections" | "clients"> {
  readonly kafkaListeners: SecuredListeners;
  /** Called when the peer listener is open. */
  readonly beforeHttp: () => void;
  /** null if the node has no HTTP listener. */
  readonly openHttpListener: ((parts: HttpListenerParts) => Promise<() => Promise<void>>) | null;
}

interface Listeners {
  readonly peer: Listener;
  readonly client: ClientListener | null;
  readonly closeHttp: () => Promise<void>;
}

async function openListeners(
  parts: ListenerParts,
): Promise<{ ok: true; listeners: Listeners } | { ok: false; message: string }> {
  const { config, kafkaListeners, broker, store, logger, hold, descriptors } = parts;
  const requestBytesMax = config.properties.get("socket.request.max.bytes");
  const common = {
    handler: broker,
    logger: logger.write,
    shouldPauseProduce: () => broker.isOverloaded,
    allocate: (sizeBytes: number) => store.allocate(sizeBytes),
    limits: requestBytesMax === undefined ? {} : { frameBytesMax: Number(requestBytesMax) },
  };
  const opened: (Listener | ClientListener)[] = [];
  try {
    const peer = await listen({
      ...common,
      ...config.listen.peer,
      listener: "peer",
      security: kafkaListeners.peer,
      guardServer: (server) => descriptors.guard(server, "peer"),
    });
    opened.push(peer);
    const [first, ...otherAddresses] = kafkaListeners.clients;
    const saslListeners = kafkaListeners.clients.filter(({ security }) => security.sasl).map(({ name }) => name);
    const client = first
      ? await listenOnceRegistered(broker, {
          ...common,
          ...first,
          otherAddresses,
          listener: "client",
          handler: hold ? new HeldRequests(broker, hold, saslListeners) : broker,
          guardServer: (server) => descriptors.guard(server, "client"),
          limits: { ...common.limits, heapBytes: processHeapBytes() },
          admission: broker.connections,
          errorCounts: broker.traffic.errors,
        })
      : null;
    if (client) opened.push(client);
    const { openHttpListener, beforeHttp } = parts;
    beforeHttp();
    const { http: address } = config.listen;
    const connections = () => opened.reduce((sum, listener) => sum + listener.connectionCount, 0);
    const clients = () => client?.clients() ?? [];
    const closeHttp =
      address && openHttpListener
        ? await openHttpListener({ ...parts, address, connections, clients })
        : async () => {};
    return { ok: true, listeners: { peer, client, closeHttp } };
  } catch (error) {
    await Promise.all(opened.map((listener) => listener.close()));
    return { ok: false, message: reportListenError(config, logger, error) };
  }
}

/** Logs the error and returns its message. */
function reportListenError(config: NodeConfig, logger: NodeLogger, error: unknown): string {
  const message =
    error instanceof ListenerSettingError
      ? `Node ${config.nodeId} cannot start: ${error.message}.`
      : `Node ${config.nodeId} cannot listen: ${messageOf(error)}; stop the process that uses the port, ` +
        "or choose another port in the listeners setting, or with --port P of `vitrine up`.";
  logger.write("error", message);
  logger.flush();
  return message;
}

/** Polls, because the broker has no readiness event. */
function whenReady(broker: Broker, onReady: () => void): void {
  const timer = setInterval(() => {
    if (!broker.isReady) return;
    clearInterval(timer);
    onReady();
  }, READY_CHECK_MS);
}

function runningNode(parts: {
  broker: Broker;
  nodeSecurity: NodeSecurity;
  batchChecks: CheckThreads;
  network: TcpPeerNetwork;
  store: LogStore;
  logger: NodeLogger;
  listeners: Listeners;
}): RunningNode {
  const { broker, batchChecks, network, store, logger, listeners } = parts;
  return {
    async stop({ transferLeadership, withinMs }) {
      logger.write("info", transferLeadership ? "stopping: transferring leadership" : "stopping");
      if (transferLeadership) await new Promise<void>((resolve) => broker.stop(withinMs * 0.6, resolve));
      else broker.retire();
      // Open connections must not block the shutdown.
      await waitAtMost(
        withinMs * 0.2,
        Promise.all([listeners.closeHttp(), listeners.client?.close(), listeners.peer.close()]),
      );
      network.close();
      parts.nodeSecurity.close();
      await waitAtMost(withinMs * 0.2, batchChecks.close());
      await waitAtMost(withinMs * 0.8, store.close(broker.brokerEpoch));
      logger.write("info", "stopped");
      logger.flush();
    },
    isolate(on) {
      logger.write("warn", on ? "isolated: disconnected from its peers" : "rejoined: reconnecting to its peers");
      listeners.peer.isolate(on);
      network.isolate(on);
    },
    playFullDisk: (forMs) => store.playFullDisk(forMs),
    damageLabReplica() {
      const topic = broker.image.topicsByName.get(LAB_DAMAGED_TOPIC);
      if (!topic || (topic.partitions.get(0)?.isr.length ?? 0) < 2) return;
      for (const [key, { descriptor, highWatermark }] of store.logs)
        if (descriptor.topicId === topic.id && descriptor.partition === 0) store.flipBit(key, highWatermark);
    },
  };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
