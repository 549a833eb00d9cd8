/** Wires the gateway: an observer of the metadata log, the engine on top of it, the HTTP API and the console. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { Broker } from "@vitrine/broker";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { openNodeConnection } from "@vitrine/live-client";
import { type ContainedErrors, GATEWAY_NODE_ID, type Logger, type UnexpectedExits, VERSION } from "@vitrine/core";
import { awaitKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { embeddedEngine } from "@vitrine/broker/embedded-engine";
import { StateFile } from "@vitrine/monitoring";
import { GatewayMerge, MetricHistory, LiveCluster } from "@vitrine/monitoring/live-state";
import {
  type ApiSecurity,
  createHttpServer,
  type HealthCheck,
  type HttpApiOptions,
  listenHttp,
  liveEndpoints,
  nodeSocket,
} from "@vitrine/http-api";
import { schemaValuesOnDemand } from "@vitrine/schema-registry/on-demand";
import { TcpPeerNetwork } from "@vitrine/kafka-connections";
import { MemoryLogStore } from "@vitrine/storage/log";
import { GATEWAY_VERSIONS } from "@vitrine/protocol/types";
import type { ProcessControl } from "@vitrine/operations";
import { ROLE_GROUP_SETTINGS } from "@vitrine/security";
import { openHttpSecurity } from "../node/security/http-security.ts";
import { openLogger } from "../node/logger.ts";
import { realClock, realRandom, realScheduler, uniqueUuid } from "../node/real-time.ts";
import { openNodeSecurity } from "../node/security/node-security.ts";
import { fitnessChecks, followClockFault } from "../node/own-fitness.ts";
import { syncChecker } from "../node/sync-checks.ts";
import { type AttachedCluster, engineOptions, serveAttached } from "../attach/attached-cluster.ts";
import { OWN_COLOUR, OWN_NAME } from "../attach/attached-specs.ts";
import type { GatewayStart } from "../supervisor/control-messages.ts";
import type { ClientHold } from "../init/client-hold.ts";
import { resetHook } from "../init/init-hooks.ts";
import type { SetHold } from "../init/startup-hold.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { ClusterList } from "./served-clusters.ts";
import { gatewayHttpOptions } from "../server-options.ts";

export interface RunningGateway {
  readonly url: string;
  /** Resolves once the gateway sees a quorum and an unfenced broker. Until then `/readyz` fails and writes wait. */
  readonly following: Promise<void>;
  close(): Promise<void>;
}

const AUTHORIZER_SETTINGS = new Set([
  "authorizer.class.name",
  "super.users",
  "allow.everyone.if.no.acl.found",
  "vitrine.admin.resources",
]);

export interface GatewayParts extends Pick<HttpApiOptions, "serviceReports"> {
  readonly start: GatewayStart;
  readonly processControl: ProcessControl | null;
  readonly hold?: ClientHold;
  readonly exits?: () => readonly UnexpectedExits[];
  /** For a reset: the supervisor stops its Connect worker and SQL server, and holds the clients of all processes. */
  readonly forReset?: { readonly stopWorkers: () => Promise<void>; readonly setHold: SetHold };
  /** Receives the password in the administrator file, or null once it has been changed. */
  readonly onAdminPassword?: (password: string | null) => void;
  /** Called on a fatal error; the process must exit. */
  readonly onFatal: (reason: string) => void;
}

/** Resolves when the gateway is listening. Rejects with the system error if the port is unavailable. */
export async function openGateway({
  start,
  processControl,
  hold,
  exits,
  forReset,
  serviceReports,
  onAdminPassword,
  onFatal,
}: GatewayParts): Promise<RunningGateway> {
  const { spec, options } = start;
  const { pathPrefix } = options.httpAccess;
  const { write: logger } = openLogger({ file: start.logFile, level: "info", node: "gateway" });
  const properties = new Map(Object.entries(start.security ?? {}));
  const nodeSecurity = openNodeSecurity(properties, logger);
  const auth = { user: "gateway", secret: start.secret };
  const software = { name: "vitrine-gateway", version: VERSION };
  const peers = new TcpPeerNetwork({ clientId: "gateway", auth, software, tls: nodeSecurity.peerTls, logger });
  // Only the peer listener accepts requests on behalf of a principal.
  const clients = start.security === undefined ? anonymousClients(logger) : null;
  const unusedAddress = { host: spec.host, port: 0 };
  const broker = new Broker({
    config: {
      nodeId: GATEWAY_NODE_ID,
      clusterId: spec.clusterId,
      roles: { broker: false, controller: false },
      voters: spec.voters,
      advertised: { clients: [], peer: unusedAddress, http: null },
      rack: null,
      incarnationId: uniqueUuid(),
      properties: new Map([
        ["min.insync.replicas", String(spec.minInsyncReplicas)],
        ...[...properties].filter(([name]) => AUTHORIZER_SETTINGS.has(name) || ROLE_GROUP_SETTINGS.includes(name)),
      ]),
    },
    clock: realClock,
    scheduler: realScheduler(),
    network: peers,
    store: new MemoryLogStore(uniqueUuid(), { auto: (run) => void setImmediate(run) }),
    random: realRandom(),
    logger,
    onFatal,
  });
  hold?.follow(broker);
  if (start.hostNodeId !== undefined) followClockFault(broker, start.hostNodeId);
  const engine = embeddedEngine({ broker, logger, peers, ...(clients && { clients }), nowMs: () => realClock.nowMs() });
  const cluster = sharedCluster(engine);
  const security = await openHttpSecurity({
    port: "gateway",
    properties,
    nodeSecurity,
    broker,
    cluster,
    clusterId: spec.clusterId,
    secret: start.secret,
    host: spec.host,
    pathPrefix,
    ticket: start.ticket,
    logger,
  });
  const scheme = security?.tls === undefined ? "http" : "https";
  const live = new LiveCluster({
    engine: cluster.internal,
    version: VERSION,
    run: randomBytes(4).toString("hex"),
    // Other nodes can be removed, so only the metadata and the supervisor list them.
    nodes: spec.nodes.filter(({ roles }) => roles.includes("controller")),
    processControl: processControl !== null,
    exits,
    minutes: new MetricHistory({
      file: start.chartsFile,
      onError: (error) => logger("warn", `cannot save chart data to ${start.chartsFile}: ${String(error)}`),
    }),
    errors: broker.errors,
  });
  live.followFaults(broker.faults);
  const merge = new GatewayMerge({
    cluster: live,
    engine: cluster.internal,
    openConnection: (baseUrl, handlers) =>
      openNodeConnection(baseUrl, handlers, (url, protocols) => nodeSocket(security?.nodeCalls, url, protocols)),
  });
  if (processControl) {
    live.applyProcesses(processControl.rows());
    processControl.onChange(() => live.applyProcesses(processControl.rows()));
  }
  const labCredentials = () => (start.security === undefined ? {} : { auth, tls: nodeSecurity.peerTls() });
  const clusters = start.attached.length === 0 ? null : new ClusterList();
  const ownUrl = `${scheme}://${hostPort(reachable(spec.host), spec.port)}`;
  const app = await createHttpServer({
    cluster,
    security,
    ...(clusters === null ? {} : { clusters }),
    ...gatewayHttpOptions(options, spec.clusterId, start),
    version: VERSION,
    ...(processControl
      ? {
          processControl,
          async lab() {
            const { ClusterLab } = await import("@vitrine/operations/lab");
            return new ClusterLab(processControl, (listener) => live.followEvents(listener), labCredentials);
          },
        }
      : {}),
    faults: broker.faults,
    pollConnections: () => (clients ?? peers).pollConnections(),
    topicRates: () => live.topicRates(),
    live: liveEndpoints(live, {
      certificateExpiryMs: nodeSecurity.certificateExpiryMs,
      hasRejectedCertificate: nodeSecurity.hasRejectedCertificate,
      problemsFile: problemsFileOf(start, OWN_NAME, logger),
    }),
    schemas: schemaValuesOnDemand(() => engine),
    compactionOf: (topic) => live.compactionOf(topic),
    longestWaitS: (topic, partition, offset) => live.appendTimes.longestWaitS(topic, partition, offset, Date.now()),
    startOffsetOf: (group, at) => live.fetches.of(group, at)?.start ?? null,
    lastWriteOf: (topic) => live.lastWriteOf(topic),
    damageOf: (topic) => live.damageOf(topic),
    errors: broker.errors,
    ephemeral: start.ephemeral,
    ...(forReset && {
      aroundReset: resetHook(start.declared ?? null, ownUrl, forReset.stopWorkers, start, forReset.setHold),
    }),
    hold,
    services: () => start.services,
    serviceReports,
    health: () => healthOf(broker, start),
    syncChecks: syncChecker(cluster.internal),
  });
  const attached =
    clusters === null ? [] : await serveAttachedClusters(start, clusters, { errors: broker.errors, logger, security });
  clusters?.add(OWN_NAME, { engine, instance: app, path: `${pathPrefix}/`, colour: OWN_COLOUR });
  const adminFile = onAdminPassword && properties.get("vitrine.admin.file");
  const watchAdmin = adminFile ? (await import("../node/security/first-admin.ts")).prepareFirstAdmin(adminFile) : null;
  const adminApplied = watchAdmin?.({ broker, logger, applies: false, onPassword: onAdminPassword });
  await listenHttp(app, spec, (message) => logger("warn", message));
  broker.start();
  merge.start();
  live.start();
  // Errors in the turn are fatal and handled there, so these come from timers or sockets.
  process.on("uncaughtException", (error) => broker.errors.take("callback", "a timer or a socket", error));
  return {
    url: `${scheme}://${spec.host}:${spec.port}`,
    following: untilClusterReady(broker).then(() => adminApplied),
    async close() {
      merge.stop();
      live.stop();
      await Promise.all(attached.map((one) => one.close()));
      await app.close();
      peers.close();
      clients?.close();
      nodeSecurity.close();
    },
  };
}

function anonymousClients(logger: Logger): TcpPeerNetwork {
  const software = { name: "vitrine-http", version: VERSION };
  return new TcpPeerNetwork({ clientId: "gateway", auth: null, software, advertised: GATEWAY_VERSIONS, logger });
}

/** Serves each attached cluster at `/clusters/NAME`. One that is down becomes available once it responds. */
async function serveAttachedClusters(
  start: GatewayStart,
  clusters: ClusterList,
  { errors, logger, security: own }: { errors: ContainedErrors; logger: Logger; security: ApiSecurity | undefined },
): Promise<readonly AttachedCluster[]> {
  const { options, attached } = start;
  const security = own && (await import("@vitrine/http-api/security")).administratorsOnly(own);
  return Promise.all(
    attached.map(async (one) => {
      const engine = awaitKafkaEngine(engineOptions(one, { errors, warn: (message) => logger("warn", message) }));
      const path = `/clusters/${one.name}`;
      const parts = { engine, options, path, clusters, errors, security, services: () => ({}) };
      const served = await serveAttached({ ...parts, problemsFile: problemsFileOf(start, one.name!, logger) });
      clusters.add(one.name!, { engine, instance: served.instance, path: `${options.httpAccess.pathPrefix}${path}/` });
      return served;
    }),
  );
}

function problemsFileOf({ problemsDirectory }: GatewayStart, name: string, logger: Logger) {
  if (problemsDirectory === null) return undefined;
  const path = join(problemsDirectory, `${name}.json`);
  const onError = (error: unknown) => logger("warn", `cannot use the problem state in ${path}: ${String(error)}`);
  return new StateFile({ path, onError });
}

function untilClusterReady(broker: Broker): Promise<void> {
  const isReady = () =>
    broker.hasCaughtUp && broker.hasQuorum() && [...broker.image.brokers.values()].some(({ fenced }) => !fenced);
  return new Promise((resolve) => {
    const check = () => {
      if (!isReady()) return;
      for (const stop of stops) stop();
      resolve();
    };
    const stops = [broker.onDelta(check), broker.onQuorumChange(check)];
    check();
  });
}

function healthOf(broker: Broker, { hostNodeId }: GatewayStart): HealthCheck[] {
  const hasQuorum = broker.hasQuorum();
  return [
    {
      name: "quorum",
      ok: hasQuorum,
      detail: hasQuorum ? "a majority of the controllers is reachable" : "a majority of the controllers is unreachable",
    },
    ...(hostNodeId === undefined ? [] : fitnessChecks(broker.image, hostNodeId)),
  ];
}
