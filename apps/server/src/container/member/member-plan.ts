/** Decides whether a container is a member of a larger cluster, and computes its configuration (SPEC.md). No I/O. */
import { join } from "node:path";
import { objectOf } from "@vitrine/core";
import { hostPort, LEADER_RETURN, type NodeKind, reachable, upProfile } from "../../layout/layout.ts";
import { formatEndpoint, ListenerSettingError } from "../../node/listener-settings.ts";
import type { Properties } from "../../node/security/protocols.ts";
import { type Outcome, failure } from "../../outcome.ts";
import { securityNamesIn } from "../../secure/required-settings.ts";
import { securesAnything, securitySettingsIn, type Settings } from "../../secure/secure-settings.ts";
import { parseUpOptions, type RawUpOptions, type UpOptions } from "../../up/up-options.ts";
import type { NodePlan, QuorumPlan } from "../node-plan.ts";
import { type MemberListeners, memberListeners, sharesNetwork } from "./member-listeners.ts";
import { memberSecurity, USE_BUNDLE } from "./member-security.ts";

/** What a member's volume belongs to. */
export interface MemberIdentity {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly roles: readonly NodeKind[];
  readonly voters: readonly number[];
}

export interface MemberRequest extends NodePlan {
  readonly properties: Properties;
  readonly raw: RawUpOptions;
  readonly secret: string | null;
  readonly hostname: string;
  readonly volume: MemberIdentity | "empty" | "single";
}

export interface MemberPlan {
  readonly identity: MemberIdentity;
  readonly voters: QuorumPlan["voters"];
  readonly options: UpOptions;
  readonly secret: string;
  readonly listeners: MemberListeners;
  /** The node's configuration file. */
  readonly node: Settings;
  /** The gateway's configuration file; null on a dedicated controller. */
  readonly gateway: Settings | null;
  readonly warnings: readonly string[];
  /** The security settings among the container's variables, and whether they turn any protection on. */
  readonly securityNames: readonly string[];
  readonly isSecuredByVariables: boolean;
}

/** The default of the apache/kafka image, so that containers without CLUSTER_ID agree. */
const DEFAULT_CLUSTER_ID = "5L6g3nShT-eMCtK--x86sw";
const DEFAULT_PORT = 8080;
/** Leaves room for the services' ports, which follow the gateway's. */
const PORTS_PER_NODE = 10;
const REPLICAS_MAX = 3;
const DEFAULT_REPLICAS = "default.replication.factor";
const OFFSETS_REPLICAS = "offsets.topic.replication.factor";

/** CM1. null: the container runs a cluster of its own. */
export function planMember(request: MemberRequest): Outcome<MemberPlan | null> {
  const { quorum, volume, secret, dataDir } = request;
  const single = { ok: true, value: null } as const;
  if (quorum === undefined) {
    if (typeof volume === "string") return single;
    return failure(
      `The data in ${dataDir} belongs to node ${volume.nodeId} of a cluster of containers; set ` +
        "KAFKA_CONTROLLER_QUORUM_VOTERS as before, or use an empty volume.",
    );
  }
  if (quorum.voters.length > 1 || quorum.roles.length === 1 || secret !== null || typeof volume === "object")
    return checkedPlan(request, quorum);
  return single;
}

function checkedPlan(request: MemberRequest, quorum: QuorumPlan): Outcome<MemberPlan> {
  const { volume } = request;
  const clusterId = request.clusterId ?? (typeof volume === "object" ? volume.clusterId : DEFAULT_CLUSTER_ID);
  const identity = {
    ...quorum,
    clusterId,
    voters: quorum.voters.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b),
  };
  const problem = volumeProblem(request, identity);
  if (problem !== null) return failure(problem);
  const options = memberOptions(request, quorum);
  if (!options.ok) return options;
  try {
    return configure(request, quorum, identity, options.value);
  } catch (error) {
    if (!(error instanceof ListenerSettingError)) throw error;
    return failure(`Invalid listener configuration: ${error.message}.`);
  }
}

/** A volume starts only with the identity that it recorded, because its logs and votes belong to that node (CM2). */
function volumeProblem({ volume, dataDir }: MemberRequest, identity: MemberIdentity): string | null {
  if (volume === "empty") return null;
  if (volume === "single") {
    return (
      `The data in ${dataDir} is a cluster of its own, and cannot join other containers. Restore the previous ` +
      "settings, or use an empty volume and copy the topics with `vitrine move`."
    );
  }
  const fields = [
    ["clusterId", "cluster ID"],
    ["nodeId", "node ID"],
    ["roles", "roles"],
    ["voters", "voters"],
  ] as const;
  for (const [field, name] of fields) {
    const [stored, given] = [String(volume[field]), String(identity[field])];
    if (stored !== given)
      return `The data in ${dataDir} has ${name} ${stored}, not ${given}; restore that setting, or use an empty volume.`;
  }
  return null;
}

function memberOptions({ raw, dataDir }: MemberRequest, quorum: QuorumPlan): Outcome<UpOptions> {
  if (raw.secure) return failure(`VITRINE_SECURE and --secure apply only to a single container; ${USE_BUNDLE}.`);
  if (raw.attach?.length) return failure("--attach applies only to a single container; run `vitrine attach` instead.");
  const options = parseUpOptions({ ...raw, dataDir });
  if (!options.ok) return options;
  const { port } = options.value;
  if (port === 0) return failure("--port 0 applies only to a single container; choose a port.");
  const shift = port === DEFAULT_PORT && sharesNetwork(quorum) ? (quorum.nodeId % 10) * PORTS_PER_NODE : 0;
  return { ok: true, value: { ...options.value, port: port + shift } };
}

/** Throws ListenerSettingError. */
function configure(
  request: MemberRequest,
  quorum: QuorumPlan,
  identity: MemberIdentity,
  options: UpOptions,
): Outcome<MemberPlan> {
  const { dataDir, hostname } = request;
  const { clusterId, nodeId, roles } = identity;
  const given = withControllerName(request.properties);
  // Files often share these between all services. A dedicated controller has no listener that they could name.
  if (!roles.includes("broker"))
    for (const name of ["advertised.listeners", "inter.broker.listener.name", "security.inter.broker.protocol"])
      given.delete(name);
  const listeners = memberListeners(given, quorum, { ...options, hostname });
  const security = memberSecurity(given, listeners, { clusterId, secret: request.secret });
  if (!security.ok) return security;
  given.delete("controller.listener.names");
  const { peer, broker } = listeners;
  const all = broker === null ? [peer] : [...broker.clients, broker.internal, peer, broker.http];
  const common = {
    "cluster.id": clusterId,
    "controller.quorum.voters": quorum.voters.map((one) => `${one.nodeId}@${hostPort(one.host, one.port)}`).join(),
    "vitrine.cluster.secret.file": join(dataDir, "cluster.json"),
    ...security.value.settings,
  };
  const node: Settings = {
    ...defaultsFor(given, quorum),
    [LEADER_RETURN.name]: LEADER_RETURN.value,
    "vitrine.log.file": join(dataDir, "logs", `${roles[0]}-${nodeId}.log`),
    ...objectOf(given),
    ...common,
    // CM5: users sign in at the gateway.
    "vitrine.http.authentication.enable": "false",
    "node.id": String(nodeId),
    "process.roles": roles.join(),
    listeners: all.map(({ bound }) => formatEndpoint(bound)).join(),
    "advertised.listeners": all.map(({ advertised }) => formatEndpoint(advertised)).join(),
    "log.dirs": join(dataDir, `${roles[0]}-${nodeId}`),
  };
  const gateway = broker && {
    ...securitySettingsIn(given),
    ...common,
    "bootstrap.servers": hostPort(reachable(broker.internal.bound.host), broker.internal.bound.port),
    "min.insync.replicas": node["min.insync.replicas"]!,
  };
  const { secret } = security.value;
  const warnings = [...listeners.warnings, ...security.value.warnings];
  const variables = { securityNames: securityNamesIn(given), isSecuredByVariables: securesAnything(given) };
  const plan = { identity, voters: quorum.voters, options, secret, listeners, node, gateway, warnings };
  return { ok: true, value: { ...plan, ...variables } };
}

/** The images' own server.properties names the controller listener, so Compose files may leave that out. */
function withControllerName(properties: Properties): Map<string, string> {
  const isUsed = ["listeners", "listener.security.protocol.map"].some((name) =>
    /(?:^|,)\s*CONTROLLER\s*:/i.test(properties.get(name) ?? ""),
  );
  return new Map([...(isUsed ? [["controller.listener.names", "CONTROLLER"] as const] : []), ...properties]);
}

/** Replicates to every broker, up to three. A node with both roles assumes that every voter is a broker (CM7). */
function defaultsFor(given: Properties, { roles, voters }: QuorumPlan): Settings {
  const brokers = roles.length === 2 ? voters.length : Number(given.get(OFFSETS_REPLICAS) ?? 1);
  const { [DEFAULT_REPLICAS]: replicas, ...profile } = upProfile(Number(given.get(DEFAULT_REPLICAS) ?? brokers));
  return {
    ...profile,
    // With two replicas, a minimum of two would stop offset commits whenever a broker is down.
    ...(given.get(OFFSETS_REPLICAS) === "2" && { "min.insync.replicas": "1" }),
    ...(brokers > 1 && { [DEFAULT_REPLICAS]: replicas! }),
    ...(!given.has(DEFAULT_REPLICAS) && { "vitrine.default.replication.factor.max": String(REPLICAS_MAX) }),
  };
}
