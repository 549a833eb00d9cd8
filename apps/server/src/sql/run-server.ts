/** `vitrine sql server`: runs a SQL server in its own process. Servers with the same service id share the work. */
import type { AddressInfo } from "node:net";
import { errorMessageOf } from "@vitrine/core";
import { clientPropertiesOf } from "@vitrine/kafka-client/network-engine";
import { parseServers } from "@vitrine/kafka-client/network-engine/client-properties";
import { hostPort, reachable } from "../layout/layout.ts";
import { parsePort, portErrorMessage } from "../layout/ports.ts";
import { errorCodeOf, failCommand, type Outcome, failure } from "../outcome.ts";
import { readPropertiesFile, readSqlProperties } from "../properties-file.ts";
import { readSecret } from "../secure/secret-file.ts";
import type { SecuredCluster } from "../services/service-access.ts";
import { AUTHENTICATION_SETTING, type ClusterApi, openStandaloneSecurity } from "../services/standalone-security.ts";
import { onShutdown } from "../up/shutdown-triggers.ts";
import { openSql, type SqlStart } from "./open-sql.ts";
import { REGISTRY_SETTING, SERVICE_ID_SETTING, STATE_DIR_SETTING } from "./sql-properties.ts";
import { accessOf, parseServerOptions, type RawServerOptions } from "../server-options.ts";

const SECRET_SETTING = "vitrine.authentication.secret.file";
/** If the brokers are down, the queries can neither commit nor leave their groups. */
const STOP_WITHIN_MS = 10_000;

export interface RawSqlServerOptions extends RawServerOptions {
  readonly bootstrapServer?: string;
  readonly serviceId?: string;
  readonly stateDir?: string;
  readonly schemaRegistry?: string;
  readonly commandConfig?: string;
  readonly config?: string;
  readonly port: string;
  readonly host: string;
}

export async function runSqlServer(raw: RawSqlServerOptions): Promise<void> {
  const { host } = raw;
  const port = parsePort(raw.port, 0);
  if (!port.ok) return failCommand(port.message);
  const start = await planServer(raw, port.value);
  if (!start.ok) return failCommand(start.message);
  try {
    const server = await openSql(start.value);
    await server.listen({ port: port.value, host }).catch((error: unknown) => {
      failCommand(portErrorMessage({ name: "SQL", port: port.value }, host, errorCodeOf(error)));
      process.exit(1);
    });
    onShutdown(async () => {
      setTimeout(() => process.exit(1), STOP_WITHIN_MS).unref();
      await server.close();
    });
    const address = hostPort(reachable(host), (server.server.address() as AddressInfo).port);
    process.stdout.write(`SQL server listening at ${start.value.tls?.tls ? "https" : "http"}://${address}\n`);
  } catch (error) {
    failCommand(`The SQL server cannot start: ${errorMessageOf(error)}`);
    process.exit(1);
  }
}

async function planServer(raw: RawSqlServerOptions, port: number): Promise<Outcome<SqlStart>> {
  const options = parseServerOptions(raw, raw.host, port);
  if (!options.ok) return options;
  const own = readSqlProperties(raw.config ?? null);
  if (!own.ok) return own;
  const ofClient = readPropertiesFile(raw.commandConfig ?? null, "the client properties");
  if (!ofClient.ok) return ofClient;
  const flags = [
    [SERVICE_ID_SETTING, raw.serviceId],
    [STATE_DIR_SETTING, raw.stateDir],
    [REGISTRY_SETTING, raw.schemaRegistry],
  ] as const;
  const settings = new Map(own.value);
  for (const [name, value] of flags) if (value !== undefined) settings.set(name, value);
  const connection = new Map([...own.value, ...ofClient.value]);
  const servers = raw.bootstrapServer ?? connection.get("bootstrap.servers");
  if (servers === undefined)
    return failure(
      "No brokers specified. Use --bootstrap-server host:9092, or set bootstrap.servers in the --config file.",
    );
  const bootstrap = parseServers(servers);
  if (bootstrap === null) return failure(`Invalid broker list ${servers}; use the form host:9092,host:9093.`);
  const client = clientPropertiesOf(connection);
  if (!client.ok) return client;
  const security = await openStandaloneSecurity(connection, raw);
  if (!security.ok) return security;
  const { tls, api } = security.value;
  const cluster = securedCluster(api, settings.get(SECRET_SETTING)?.trim());
  if (!cluster.ok) return cluster;
  const serviceAt = (name: string) => (api === undefined ? null : `${api.apiUrls[0]}/services/${name}`);
  const access = accessOf(options.value);
  const ownServices = { schemaRegistry: serviceAt("schema_registry"), connect: serviceAt("connect") };
  const connections = { bootstrap, client: client.value, ownServices, cluster: cluster.value };
  return { ok: true, value: { ...connections, settings, stateDir: "sql-state", access, tls: { tls } } };
}

/** Without the secret, the server could not look up the permissions of a query's creator. */
function securedCluster(api: ClusterApi | undefined, file: string | undefined): Outcome<SecuredCluster | undefined> {
  if (api === undefined && file === undefined) return { ok: true, value: undefined };
  if (api === undefined || file === undefined)
    return failure(`Set both ${AUTHENTICATION_SETTING} and ${SECRET_SETTING}, which names the cluster's cluster.json.`);
  const secret = readSecret(file, true);
  if (secret === null) return failure(`Cannot read the cluster secret from ${file}; check ${SECRET_SETTING}.`);
  const { apiUrls, fetch, ca } = api;
  const tls = ca === undefined ? undefined : { ca };
  return { ok: true, value: { service: "SQL", apiUrls, fetch, secret, tls, isAttached: false } };
}
