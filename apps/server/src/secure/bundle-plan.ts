/** The configuration files of `vitrine bundle`: one broker and one gateway per host, on the same ports. No I/O. */
import {
  DEFAULT_CLIENT_LISTENER,
  HTTP_LISTENER,
  INTERNAL_LISTENER,
  isLoopback,
  objectOf,
  PEER_LISTENER,
} from "@vitrine/core";
import { CONFIG_DIR } from "../node/config.ts";
import { hostPort, upProfile } from "../layout/layout.ts";
import { portBlock } from "../layout/ports.ts";
import { fileSettings, type Settings } from "./secure-settings.ts";
import { GATEWAY_NAME, securityFiles } from "./security-files.ts";

export const SECRET_FILE = "cluster-secret";

/** `bundle.json` in the operator's directory. Node IDs count the hosts from 1. */
export interface Bundle {
  readonly clusterId: string;
  readonly secret: string;
  /** In a backup, "" stands for a removed host, so that the later ones keep their IDs. */
  readonly hosts: readonly string[];
  readonly voters: readonly number[];
  /** The gateway's port; the others follow from it as in `vitrine up`. */
  readonly port: number;
  /** More names for the certificates and the HTTP ports, such as a load balancer's. */
  readonly allowedHosts: readonly string[];
  /** Earlier `allowedHosts`. The settings of a running host may still have them. */
  readonly removedAllowedHosts?: readonly string[];
}

/** Windows does not allow the colons of an IPv6 address. */
export const directoryOf = (host: string) => host.replaceAll(":", "-");

export const hostsOf = ({ hosts }: Pick<Bundle, "hosts">) =>
  hosts.flatMap((name, at) => (name === "" ? [] : [{ id: at + 1, name }]));

export const portsOf = ({ port }: Bundle) => portBlock(port, 1, 0, true).brokers[0]!;

export function hostConfigs(bundle: Bundle, id: number, security: Settings): { broker: Settings; gateway: Settings } {
  const { hosts, clusterId } = bundle;
  const host = hosts[id - 1]!;
  const ports = portsOf(bundle);
  // Behind NAT a host cannot bind its public address. Loopback addresses let one machine simulate several hosts.
  const bound = isLoopback(host) ? host : host.includes(":") ? "::" : "0.0.0.0";
  const listeners = (at: string) =>
    Object.entries({
      [DEFAULT_CLIENT_LISTENER]: ports.kafka,
      [INTERNAL_LISTENER]: ports.internal!,
      [PEER_LISTENER]: ports.peer,
      [HTTP_LISTENER]: ports.http,
    })
      .map(([name, port]) => `${name}://${hostPort(at, port)}`)
      .join(",");
  // A host derives node IDs from the positions in its bootstrap list.
  const bootstrap = hosts.includes("") ? hosts.slice(0, hosts.indexOf("")) : hosts;
  const profile = upProfile(hosts.length);
  const common = (commonName: string) => ({
    "cluster.id": clusterId,
    "controller.quorum.voters": bundle.voters.map((one) => `${one}@${hostPort(hosts[one - 1]!, ports.peer)}`).join(","),
    "vitrine.cluster.secret.file": `${CONFIG_DIR}/${SECRET_FILE}`,
    "vitrine.http.allowed.hosts": [host, ...bundle.allowedHosts].join(","),
    ...security,
    ...fileSettings(securityFiles(CONFIG_DIR), commonName, []),
  });
  return {
    broker: {
      "node.id": String(id),
      "process.roles": bundle.voters.includes(id) ? "broker,controller" : "broker",
      listeners: listeners(bound),
      "advertised.listeners": listeners(host),
      "log.dirs": `${CONFIG_DIR}/data`,
      ...profile,
      ...common(`node-${id}`),
    },
    gateway: {
      listeners: `${HTTP_LISTENER}://${hostPort(bound, bundle.port)}`,
      "bootstrap.servers": bootstrap.map((one) => hostPort(one, ports.internal!)).join(","),
      "min.insync.replicas": profile["min.insync.replicas"]!,
      ...common(GATEWAY_NAME),
    },
  };
}

const OWN_SETTING =
  /^(?:node\.id|process\.roles|(?:advertised\.)?listeners|bootstrap\.servers|ssl\.keystore\.location)$/;

/** An added host must agree with the others on defaults and security, so it starts from the first host's settings. */
export function inheritSettings({ "broker.rack": _rack, ...first }: Settings, generated: Settings): Settings {
  const isOwn = (name: string) => OWN_SETTING.test(name) || name === "vitrine.http.allowed.hosts";
  return { ...first, ...objectOf(Object.entries(generated).filter(([name]) => isOwn(name))) };
}
