/** A broker's HTTP listener: the engine over the in-process broker, and live views of its partitions. Loaded lazily. */
import { randomBytes } from "node:crypto";
import { dirname } from "node:path";
import { bracketed, type ConnectedClient, type UnexpectedExits, VERSION } from "@vitrine/core";
import type { Broker, HostPort } from "@vitrine/broker";
import { type SharedEngine, sharedCluster } from "@vitrine/kafka-client/engine";
import { BrokerPositionFeed, MetricHistory, LiveCluster, type NodePositions } from "@vitrine/monitoring/live-state";
import { createHttpServer, type HealthCheck, type HttpApiOptions, listenHttp, liveEndpoints } from "@vitrine/http-api";
import type { SchemaValues } from "@vitrine/schema-registry/on-demand";
import type { openSqliteLogStore } from "@vitrine/storage/sqlite";
import { INSTALLATION } from "../installation.ts";
import { replacementMessage } from "../replaced-installation.ts";
import { HostSnapshots } from "../backup/host-snapshots.ts";
import type { ClientHold } from "../init/client-hold.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { securityFiles } from "../secure/security-files.ts";
import type { NodeConfig } from "./config.ts";
import type { DescriptorBudget } from "./descriptor-budget.ts";
import type { NodeLogger } from "./logger.ts";
import { brokerReading, nodeMetricsReader } from "./node-metrics.ts";
import { fitnessChecks, followClockFault } from "./own-fitness.ts";
import { openHttpSecurity } from "./security/http-security.ts";
import type { NodeSecurity } from "./security/node-security.ts";
import { syncChecker } from "./sync-checks.ts";

type LogStore = Awaited<ReturnType<typeof openSqliteLogStore>>;

/** Makes a broker's HTTP listener act as the gateway, in a cluster that has no gateway process. */
export type EmbeddedGateway = Pick<HttpApiOptions, "role" | "guard"> & Partial<HttpApiOptions>;

export interface HttpListenerParts {
  readonly config: NodeConfig;
  /** The cluster secret. */
  readonly secret: string;
  readonly nodeSecurity: NodeSecurity;
  readonly logger: NodeLogger;
  readonly broker: Broker;
  readonly engine: () => SharedEngine;
  readonly schemas: () => Promise<SchemaValues>;
  readonly store: LogStore;
  readonly address: HostPort;
  readonly descriptors: DescriptorBudget;
  readonly hold: ClientHold | undefined;
  readonly exits: (() => readonly UnexpectedExits[]) | undefined;
  /** null if the cluster has a gateway process. */
  readonly embeddedGateway: EmbeddedGateway | null;
  /** The current number of Kafka protocol connections. */
  readonly connections: () => number;
  /** Connected and recently rejected Kafka clients. */
  readonly clients: () => readonly ConnectedClient[];
}

/**
 * Opens the listener and returns a function that closes it. Rejects with the system error if the port is unavailable.
 */
export async function openHttpListener(parts: HttpListenerParts): Promise<() => Promise<void>> {
  const { config, broker, schemas, store, address, connections, descriptors, embeddedGateway } = parts;
  const engine = parts.engine();
  const cluster = sharedCluster(engine);
  const security = await openHttpSecurity({
    port: embeddedGateway === null ? "broker" : "shared",
    properties: config.properties,
    nodeSecurity: parts.nodeSecurity,
    broker,
    cluster,
    clusterId: config.clusterId,
    secret: parts.secret,
    host: address.host,
    pathPrefix: config.pathPrefix,
    ticket: embeddedGateway?.guard.tickets?.[0] ?? null,
    logger: parts.logger.write,
  });
  const live = new LiveCluster({
    engine: cluster.internal,
    version: VERSION,
    run: randomBytes(4).toString("hex"),
    errors: broker.errors,
    minutes: embeddedGateway === null ? null : new MetricHistory({ file: null }),
    exits: parts.exits,
    isLazy: embeddedGateway === null,
  });
  live.followFaults(broker.faults);
  const metrics = nodeMetricsReader({ broker, store, connections, stats: () => store.stats() });
  const positions: NodePositions = {
    partitions: () => broker.observer.partitions(),
    drainDirty: () => broker.observer.drainDirty(),
    node: () => ({
      ...metrics(),
      refusedConnections: descriptors.recentlyRefused,
      openFilesMax: descriptors.openFilesMax,
      certificateExpiryMs: parts.nodeSecurity.certificateExpiryMs(),
      hasRejectedCertificate: parts.nodeSecurity.hasRejectedCertificate(),
    }),
    quorum: () => broker.observer.quorum(),
    clients: parts.clients,
    clientMetrics: () => broker.clientMetrics(),
    writers: () => broker.observer.writers(),
    fetchers: () => broker.observer.fetchers(),
    compactions: () => broker.compactions(),
    producers: (topic, partition, limit) => broker.observer.producers(topic, partition, limit),
    ...(config.roles.broker ? { groups: broker.groups, repairs: broker.repairs } : {}),
  };
  live.setFeed(new BrokerPositionFeed(live, config.nodeId, positions));
  live.clientErrors.sources.set("kafka", () => broker.traffic.errors.report(Date.now()));
  broker.observer.onDirty = () => live.markChanged();
  live.start();
  const auth = { user: `node-${config.nodeId}`, secret: parts.secret };
  const labCredentials = () => ({ auth, tls: parts.nodeSecurity.peerTls() });
  const processControl = embeddedGateway?.processControl;
  const hostDir = [config.secretFile, config.dataDir].map(dirname).find((dir) => recognizeDirectory(dir).reachesHosts);
  const app = await createHttpServer({
    cluster,
    security,
    ...(embeddedGateway ?? brokerRoutes(config, address, hostDir)),
    ...(processControl && {
      async lab() {
        const { ClusterLab } = await import("@vitrine/operations/lab");
        return new ClusterLab(processControl, (listener) => live.followEvents(listener), labCredentials);
      },
    }),
    pathPrefix: config.pathPrefix,
    clientFile: INSTALLATION.clientFile,
    installationFailure: replacementMessage,
    version: VERSION,
    faults: broker.faults,
    live: liveEndpoints(live),
    schemas,
    compactionOf: (topic) => live.compactionOf(topic),
    longestWaitS: (topic, partition, offset) => live.appendTimes.longestWaitS(topic, partition, offset, Date.now()),
    startOffsetOf: (group, at) => live.fetches.of(group, at)?.start ?? null,
    lastWriteOf: (topic) => live.lastWriteOf(topic),
    damageOf: (topic) => live.damageOf(topic),
    errors: broker.errors,
    ...(config.roles.broker ? { followRecords: broker.observer, ownReplicas: broker.observer.replicas } : {}),
    ...(hostDir !== undefined && { backups: new HostSnapshots(config.dataDir, hostDir) }),
    hold: parts.hold,
    health: () => healthOf(broker),
    syncChecks: syncChecker(cluster.internal),
    brokerMetrics: () => ({
      ...brokerReading({ broker, engine, store, connections, stats: () => store.stats() }),
      refusedConnections: descriptors.refusedTotals,
      scrub: store.scrubStats(),
      certificates: parts.nodeSecurity.certificates(),
    }),
  });
  descriptors.guard(app.server, "http");
  followClockFault(broker, config.nodeId);
  await listenHttp(app, address, (message) => parts.logger.write("warn", message));
  return async () => {
    live.stop();
    await app.close();
  };
}

function brokerRoutes(
  { clusterId, advertised, allowedHosts, allowedOrigins }: NodeConfig,
  { host }: HostPort,
  hostDir: string | undefined,
): Pick<HttpApiOptions, "role" | "guard"> {
  return {
    role: "broker",
    guard: {
      clusterId,
      token: null,
      allowedHosts: [host || "0.0.0.0", advertised.http?.host ?? host, ...allowedHosts].map(bracketed),
      allowedHostsFile: hostDir && securityFiles(hostDir).allowedHosts,
      allowedOrigins,
    },
  };
}

function healthOf(broker: Broker): HealthCheck[] {
  return [
    {
      name: "registered",
      ok: broker.isReady,
      detail: broker.isReady ? "unfenced and serving" : "not registered, fenced or stopping",
    },
    { name: "disk", ...broker.disk.readiness() },
    ...fitnessChecks(broker.image, broker.config.nodeId),
  ];
}
