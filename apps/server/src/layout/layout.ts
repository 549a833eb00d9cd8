/**
 * Computes the configuration of every process, as Kafka properties, from the cluster file, ports and options. No I/O.
 */
import { join } from "node:path";
import type { HostPort, NamedEndpoint } from "@vitrine/broker";
import { bracketed } from "@vitrine/core";
import { type BrokerListeners, brokerListeners } from "./broker-listeners.ts";
import type { ClusterFile } from "../data-directory/cluster-file.ts";
import type { ListenerPlan } from "./listener-plan.ts";
import type { ClusterPorts } from "./ports.ts";

export type NodeKind = "broker" | "controller";

/** One process that the supervisor runs, except the gateway. */
export interface NodeSpec {
  readonly kind: NodeKind;
  readonly id: number;
  readonly roles: readonly NodeKind[];
  /** The node's subdirectory of the data directory. */
  readonly dir: string;
  readonly host: string;
  /** null: the node has no such listener. */
  readonly ports: { readonly kafka: number | null; readonly peer: number; readonly http: number | null };
  /** null on a node without the broker role. */
  readonly listeners: BrokerListeners | null;
  /** The content of `broker.json`. */
  readonly properties: Readonly<Record<string, string>>;
}

export interface GatewaySpec {
  readonly host: string;
  readonly port: number;
  readonly clusterId: string;
  /** The quorum, whose log the gateway follows. */
  readonly voters: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];
  /** Every configured node. This is the only source of information about dedicated controllers. */
  readonly nodes: readonly {
    readonly id: number;
    readonly roles: readonly NodeKind[];
    readonly host: string;
    readonly peerPort: number;
  }[];
  /** Default of `min.insync.replicas` for topics that do not set it. */
  readonly minInsyncReplicas: number;
}

export interface Layout {
  readonly clusterId: string;
  readonly nodes: readonly NodeSpec[];
  /** Bootstrap servers for Schema Registry and Connect. They never lead to an advertised client address. */
  readonly internalBootstrap: readonly HostPort[];
  readonly gateway: GatewaySpec;
}

export interface LayoutRequest {
  readonly cluster: ClusterFile;
  readonly ports: ClusterPorts;
  readonly dataDir: string;
  readonly host: string;
  /** Absent or null: one client listener on `host`, advertised as it is bound. */
  readonly listeners?: ListenerPlan | null;
  /** Each broker's rack is this prefix plus its ID. null: no racks. */
  readonly rackPrefix: string | null;
  /** Host names, besides loopback, that the HTTP listeners accept. */
  readonly allowedHosts?: readonly string[];
  /** The data is deleted on exit, so it is never synced. */
  readonly ephemeral?: boolean;
  /** Other origins whose pages may call the HTTP listeners. */
  readonly allowedOrigins?: readonly string[];
  /** The broker count that the default settings follow, if it has changed since the start. */
  readonly brokersAtStart?: number;
  /** A node's security settings. */
  readonly securityOf?: ((id: number) => Readonly<Record<string, string>>) | undefined;
}

export function planLayout(request: LayoutRequest): Layout {
  const { cluster, ports, host } = request;
  const quorum = cluster.voters.map((nodeId) => ({ nodeId, ...peerAddressOf(request, nodeId) }));
  const voters = quorum.map((voter) => `${voter.nodeId}@${hostPort(voter.host, voter.port)}`).join(",");
  const brokers = cluster.brokers.map((id) => brokerSpec(request, voters, id));
  const controllers = cluster.controllers.map((id, at) => controllerSpec(request, voters, id, ports.controllers[at]!));
  const nodes = [...controllers, ...brokers];
  return {
    clusterId: cluster.clusterId,
    nodes,
    internalBootstrap: brokers.map(({ listeners }) => {
      const { host: internalHost, port } = listeners!.internal ?? listeners!.clients[0]!.bound;
      return { host: internalHost, port };
    }),
    gateway: {
      host,
      port: ports.gateway,
      clusterId: cluster.clusterId,
      voters: quorum,
      nodes: nodes.map((node) => ({
        id: node.id,
        roles: node.roles,
        host: peerAddressOf(request, node.id).host,
        peerPort: node.ports.peer,
      })),
      minInsyncReplicas: Number(upProfile(cluster.brokers.length)["min.insync.replicas"]),
    },
  };
}

/** The settings in which `vitrine up` differs from Kafka's defaults. */
export function upProfile(brokerCount: number): Record<string, string> {
  return {
    "default.replication.factor": String(Math.min(3, brokerCount)),
    "min.insync.replicas": brokerCount >= 3 ? "2" : "1",
    "broker.heartbeat.interval.ms": "250",
    "broker.session.timeout.ms": "3000",
    // As in Kafka's sample server.properties: a group's first consumer does not wait for more members.
    "group.initial.rebalance.delay.ms": "0",
  };
}

/** The data is deleted on exit, so writes do not wait for fsync. */
const EPHEMERAL_PROFILE = { "vitrine.durability": "os", "vitrine.ephemeral": "true" };

function brokerSpec(request: LayoutRequest, voters: string, id: number): NodeSpec {
  const { cluster, host } = request;
  const listeners = listenersOf(request, id);
  const { clients, internal, peer, http } = listeners;
  const roles: NodeKind[] = cluster.voters.includes(id) ? ["broker", "controller"] : ["broker"];
  const dir = join(request.dataDir, `broker-${id}`);
  const own = [...(internal ? [internal] : []), peer, http];
  const bound = endpointList([...clients.map(({ name, bound: address }) => ({ name, ...address })), ...own]);
  const advertised = endpointList([
    ...clients.map(({ name, advertised: address }) => ({ name, ...address })),
    ...own.map((listener) => ({ ...listener, host: reachable(listener.host) })),
  ]);
  const properties = {
    ...commonProperties(request, { voters, id, roles, dir, listeners: bound, advertised }),
    ...(request.rackPrefix === null ? {} : { "broker.rack": `${request.rackPrefix}${id}` }),
    ...(request.allowedHosts?.length ? { "vitrine.http.allowed.hosts": request.allowedHosts.join(",") } : {}),
    ...(request.allowedOrigins?.length ? { "vitrine.http.allowed.origins": request.allowedOrigins.join(",") } : {}),
  };
  const ports = { kafka: clients[0]!.bound.port, peer: peer.port, http: http.port };
  return { kind: "broker", id, roles, dir, host, ports, listeners, properties };
}

function listenersOf({ listeners = null, host, ports, cluster }: LayoutRequest, id: number): BrokerListeners {
  const index = id - cluster.brokers[0]!;
  return brokerListeners(listeners, host, ports.brokers[index]!, index);
}

function endpointList(endpoints: readonly NamedEndpoint[]): string {
  return endpoints.map(({ name, host, port }) => `${name}://${hostPort(host, port)}`).join(",");
}

function controllerSpec(request: LayoutRequest, voters: string, id: number, peer: number): NodeSpec {
  const { host } = request;
  const dir = join(request.dataDir, `controller-${id}`);
  const roles: NodeKind[] = ["controller"];
  const at = (address: string) => `PEER://${hostPort(address, peer)}`;
  const properties = commonProperties(request, {
    voters,
    id,
    roles,
    dir,
    listeners: at(host),
    advertised: at(reachable(host)),
  });
  return {
    kind: "controller",
    id,
    roles,
    dir,
    host,
    ports: { kafka: null, peer, http: null },
    listeners: null,
    properties,
  };
}

function commonProperties(
  request: LayoutRequest,
  node: { voters: string; id: number; roles: readonly NodeKind[]; dir: string; listeners: string; advertised: string },
): Record<string, string> {
  return {
    "cluster.id": request.cluster.clusterId,
    "node.id": String(node.id),
    "process.roles": node.roles.join(","),
    "controller.quorum.voters": node.voters,
    listeners: node.listeners,
    "advertised.listeners": node.advertised,
    "log.dirs": node.dir,
    "vitrine.log.file": join(
      request.dataDir,
      "logs",
      `${node.roles.includes("broker") ? "broker" : "controller"}-${node.id}.log`,
    ),
    "vitrine.cluster.secret.file": join(request.dataDir, "cluster.json"),
    ...(request.ephemeral ? EPHEMERAL_PROFILE : {}),
    ...upProfile(request.brokersAtStart ?? request.cluster.brokers.length),
    ...request.securityOf?.(node.id),
  };
}

function peerAddressOf(request: LayoutRequest, id: number): HostPort {
  const { cluster, ports } = request;
  const { host, port } = !cluster.brokers.includes(id)
    ? { host: request.host, port: ports.controllers[cluster.controllers.indexOf(id)]! }
    : listenersOf(request, id).peer;
  return { host: reachable(host), port };
}

/** The address at which other processes on this machine reach a listener that is bound to `host`. */
export function reachable(host: string): string {
  return host === "" || host === "0.0.0.0" || host === "::" ? "127.0.0.1" : host;
}

/** IPv6 addresses in brackets. */
export function hostPort(host: string, port: number): string {
  return `${bracketed(host)}:${port}`;
}

/** For hosts and containers. With Kafka's five minutes, a rolling restart would end with the last broker idle. */
export const LEADER_RETURN = { name: "leader.imbalance.check.interval.seconds", value: "15" } as const;
