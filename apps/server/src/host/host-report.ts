import type { GatewayLaunch } from "../gateway/gateway-plan.ts";
import { objectOf } from "@vitrine/core";
import { hostPort } from "../layout/layout.ts";
import type { NodeConfig } from "../node/config.ts";
import { httpSchemeOf, protectsHttp } from "../secure/secure-settings.ts";
import { ADMIN_USERNAME, securityFiles } from "../secure/security-files.ts";
import type { ReadyReport } from "../up/ready-file.ts";
import type { HostSupervisor } from "./host-supervisor.ts";

/** The addresses of one host, for its lock file. They use the advertised name, which its certificates contain. */
export function hostReport(
  { node, services, adminPassword }: HostSupervisor,
  { advertised: { clients, peer, http } }: NodeConfig,
  { start }: GatewayLaunch,
  dataDir: string,
): ReadyReport {
  const urlOf = (port: number) => `${httpSchemeOf(start.security)}://${hostPort((http ?? peer).host, port)}`;
  const files = securityFiles(dataDir);
  const security = {
    ca_file: files.trust,
    username: ADMIN_USERNAME,
    ...(adminPassword !== null && { password: adminPassword }),
    client_properties: files.clientProperties,
  };
  const own = { id: node.spec.id, pid: node.pid ?? 0 };
  const controller = hostPort(peer.host, peer.port);
  return {
    pid: process.pid,
    gateway: urlOf(start.spec.port),
    token: start.token ?? "",
    ...(protectsHttp(start.security) && { security }),
    ...objectOf(Object.entries(services).map(([name, url]) => [name, url && urlOf(Number(/\d+$/.exec(url)))])),
    controllers: node.spec.kind === "controller" ? [own] : [],
    brokers: clients
      .slice(0, 1)
      .map(({ host, port }) => ({ ...own, kafka: hostPort(host, port), http: urlOf(http?.port ?? 0), controller })),
  };
}
