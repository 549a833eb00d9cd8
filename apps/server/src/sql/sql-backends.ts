/** How the SQL server reaches Schema Registry and Kafka Connect. */
import { nodeAuthorization } from "@vitrine/security/authentication";
import type { SqlServerOptions } from "@vitrine/sql";
import type { SecuredCluster } from "../services/service-access.ts";
import { CONNECT_SETTING, REGISTRY_LOGIN_SETTING, REGISTRY_SETTING } from "./sql-properties.ts";

/** The URLs of the cluster's own services; null for one that it lacks. */
export interface OwnServices {
  readonly schemaRegistry: string | null;
  readonly connect: string | null;
}

type Backends = Pick<SqlServerOptions, "registry" | "connect">;

/** A URL in the settings replaces the cluster's own service, and never receives the cluster's credentials. */
export function sqlBackends(
  settings: ReadonlyMap<string, string>,
  own: OwnServices,
  cluster: SecuredCluster | undefined,
  security: SqlServerOptions["security"],
): Backends {
  const [registryUrl, connectUrl] = [urlSetting(settings, REGISTRY_SETTING), urlSetting(settings, CONNECT_SETTING)];
  if (connectUrl !== null && cluster !== undefined)
    throw new Error(`${CONNECT_SETTING} would bypass the callers' permissions on a secured cluster; remove it`);
  const login = settings.get(REGISTRY_LOGIN_SETTING);
  const basic = login === undefined ? undefined : () => `Basic ${Buffer.from(login).toString("base64")}`;
  const external = { authorization: basic, permissionsOf: security?.permissionsOf };
  return {
    registry: registryUrl === null ? ownRegistry(own.schemaRegistry, cluster) : { url: registryUrl, ...external },
    connect: connectAt(connectUrl ?? own.connect, cluster),
  };
}

function ownRegistry(url: string | null, cluster: SecuredCluster | undefined): Backends["registry"] {
  if (url === null) return null;
  if (cluster === undefined) return { url };
  const { secret, tls } = cluster;
  return {
    url,
    tls,
    authorization: () => nodeAuthorization(secret),
    authorizationFor: (principal) => nodeAuthorization(secret, principal),
  };
}

function connectAt(url: string | null, cluster: SecuredCluster | undefined): Backends["connect"] {
  if (url === null) return null;
  if (cluster === undefined) return (_principal, path, init) => fetch(url + path, init);
  return (principal, path, init) => {
    const headers = new Headers(init.headers);
    headers.set("authorization", nodeAuthorization(cluster.secret, principal));
    return cluster.fetch(url + path, { ...init, headers });
  };
}

function urlSetting(settings: ReadonlyMap<string, string>, name: string): string | null {
  const text = settings.get(name)?.trim();
  if (text === undefined) return null;
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.username !== "" || url.search !== "")
    throw new Error(`${name} must be one http:// or https:// URL without a user or a query`);
  return text.replace(/\/+$/, "");
}
