/** The security of a node's or the gateway's HTTP port. Its implementation is loaded only if something is secured. */
import { readFile } from "node:fs/promises";
import type { Broker } from "@vitrine/broker";
import { HTTP_LISTENER, isLoopback, type Logger, PEER_LISTENER } from "@vitrine/core";
import type { Cluster } from "@vitrine/kafka-client/engine";
import type { ApiSecurity } from "@vitrine/http-api";
import type { NodeSecurity } from "./node-security.ts";
import { authenticatesAnywhere, ListenerSettingError, type Properties } from "./protocols.ts";

export interface HttpSecurityParts {
  /** `shared`: the port of the only broker, which is the gateway too. */
  readonly port: "broker" | "gateway" | "shared";
  /** A gateway has only the security settings, and none if nothing is secured. */
  readonly properties: Properties;
  readonly nodeSecurity: NodeSecurity;
  readonly broker: Broker;
  readonly cluster: Cluster;
  readonly clusterId: string;
  readonly secret: string;
  /** The address that the port is bound to. */
  readonly host: string;
  readonly pathPrefix: string;
  /** The ticket in the URL that is printed at start-up. */
  readonly ticket: string | null;
  readonly logger: Logger;
}

const ENABLE = "vitrine.http.authentication.enable";
const SECRET_CHARACTERS_MIN = 16;

/** undefined without TLS, authentication and ACLs. Throws ListenerSettingError. */
export async function openHttpSecurity(parts: HttpSecurityParts): Promise<ApiSecurity | undefined> {
  const { properties, nodeSecurity, broker, cluster, host, ticket, logger } = parts;
  const requiresAuthentication = isEnabled(properties, ENABLE);
  // Otherwise this port would serve without credentials what the Kafka ports protect.
  const servesNodesOnly = parts.port === "broker" && !requiresAuthentication && authenticatesAnywhere(properties);
  // Such brokers accept only a gateway that identifies itself.
  const identifiesNodes = servesNodesOnly || (parts.port === "gateway" && properties.size > 0);
  const tls = nodeSecurity.tlsOf(HTTP_LISTENER);
  if (!requiresAuthentication && !identifiesNodes && tls === undefined && !broker.access.isEnabled) return undefined;
  // Any holder of a page token can test guesses offline, and the secret lets an HTTP caller act as a node.
  if (parts.secret.length < SECRET_CHARACTERS_MIN) {
    throw new ListenerSettingError(
      `a secured cluster needs a cluster secret of at least ${SECRET_CHARACTERS_MIN} characters; create one with ` +
        "openssl rand -base64 32, and put it in every node's vitrine.cluster.secret.file",
    );
  }
  const [{ createApiSecurity }, { nodeAccounts }] = await Promise.all([
    import("@vitrine/http-api/security"),
    import("./node-accounts.ts"),
  ]);
  if (requiresAuthentication && tls === undefined && !isLoopback(host)) {
    throw new ListenerSettingError(
      `${ENABLE} on ${host || "every interface"} would send passwords unencrypted; ` +
        "add HTTP:SSL to listener.security.protocol.map, or bind the HTTP listener to 127.0.0.1",
    );
  }
  const user = ticket === null ? null : await firstAdministrator(properties.get("vitrine.admin.file"));
  return createApiSecurity({
    requiresAuthentication,
    servesNodesOnly,
    accounts: nodeAccounts(broker, cluster),
    local: broker.access,
    tls,
    nodeTls: nodeSecurity.tlsOf(PEER_LISTENER),
    limiter: nodeSecurity.limiter,
    jwt: requiresAuthentication ? nodeSecurity.provider.jwtOf() : null,
    oidc: nodeSecurity.provider.signIn(),
    startupTicket: ticket === null || user === null ? undefined : { ticket, user },
    clusterId: parts.clusterId,
    secret: parts.secret,
    pathPrefix: parts.pathPrefix,
    logger,
  });
}

function isEnabled(properties: Properties, name: string): boolean {
  const value = properties.get(name) ?? "false";
  if (value !== "true" && value !== "false")
    throw new ListenerSettingError(`${name} must be true or false, not ${value}`);
  return value === "true";
}

/** null if the file is missing or invalid. The start-up ticket then signs no one in. */
async function firstAdministrator(file: string | undefined): Promise<string | null> {
  if (file === undefined) return null;
  try {
    const { username } = JSON.parse(await readFile(file, "utf8")) as { readonly username?: unknown };
    return typeof username === "string" ? username : null;
  } catch {
    return null;
  }
}
