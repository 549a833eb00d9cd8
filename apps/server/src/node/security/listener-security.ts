/** Builds the security of a node's Kafka listeners from its settings. */
import type { StoredPassword } from "@vitrine/security/authentication";
import { authorizerSettings, type NamedEndpoint } from "@vitrine/broker";
import {
  INTERNAL_LISTENER,
  isLoopback,
  type Logger,
  NODE_PRINCIPAL,
  PEER_LISTENER,
  type UserStates,
} from "@vitrine/core";
import { clientSecurity, clusterSecurity, userAuthenticator } from "@vitrine/broker/listener";
import type { ListenerSecurity, ListenerTls, LoginGuard, SaslAuthenticator } from "@vitrine/broker/listener";
import { parsePrincipalMapping, SASL_SERVER_MECHANISMS, type SaslMechanismName } from "@vitrine/security";
import type { NodeConfig } from "../config.ts";
import { jaasOptions } from "./jaas-options.ts";
import type { NodeSecurity } from "./node-security.ts";
import { hasAuthorizer, isSecured, itemsOf, ListenerSettingError, listenerSettings } from "./protocols.ts";
import { configuredName, overrideOf, protocolOf, usesSasl } from "./protocols.ts";

export interface SecurityParts {
  readonly config: NodeConfig;
  readonly secret: string;
  readonly nodeSecurity: NodeSecurity;
  readonly credentialsOf: (user: string) => readonly StoredPassword[];
  readonly stateOf: UserStates;
  readonly logger: Logger;
  readonly peerGuard: LoginGuard;
}

export interface SecuredListeners {
  readonly peer: ListenerSecurity;
  readonly clients: readonly (NamedEndpoint & { readonly security: ListenerSecurity })[];
}

/** Throws ListenerSettingError. */
export function secureListeners(parts: SecurityParts): SecuredListeners {
  const { config, secret, nodeSecurity, logger } = parts;
  const { properties, listen } = config;
  const tls = nodeSecurity.tlsOf(PEER_LISTENER);
  const usesNodePrincipal = tls !== undefined || hasAuthorizer(properties);
  const peer = clusterSecurity({
    secret,
    tls,
    guard: parts.peerGuard,
    ...(usesNodePrincipal && { principal: NODE_PRINCIPAL }),
  });
  const clients = listen.clients.map((endpoint) => {
    if (endpoint.name !== INTERNAL_LISTENER) return { ...endpoint, security: secureClients(endpoint, parts) };
    return { ...endpoint, security: isSecured(properties) ? peer : clientSecurity() };
  });
  if (tls === undefined && !isLoopback(listen.peer.host) && clients.some(({ security }) => security.tls !== null)) {
    const name = configuredName(properties, PEER_LISTENER);
    logger("warn", `clients use TLS, but replication uses the plaintext listener ${name}; map it to SSL`);
  }
  return { peer, clients };
}

function secureClients(endpoint: NamedEndpoint, parts: SecurityParts): ListenerSecurity {
  const { properties } = parts.config;
  const { name } = endpoint;
  const hasSasl = usesSasl(protocolOf(properties, name));
  const tls = readTls(name, hasSasl, parts);
  if (hasSasl) return clientSecurity({ tls, sasl: readSasl(endpoint, tls !== null, parts) });
  if (tls === null) return clientSecurity();
  const rules = parsePrincipalMapping(listenerSettings(properties, name)("ssl.principal.mapping.rules") ?? "");
  if (!rules.ok) throw invalid(name, `ssl.principal.mapping.rules is invalid: ${rules.message}`);
  return clientSecurity({ tls, mapping: rules.mapping, stateOf: parts.stateOf });
}

function readTls(name: string, hasSasl: boolean, { config, nodeSecurity, logger }: SecurityParts): ListenerTls | null {
  const source = nodeSecurity.tlsOf(name);
  if (source === undefined) return null;
  const general = config.properties.get("ssl.client.auth") ?? "none";
  const own = overrideOf(config.properties, name, "ssl.client.auth");
  if (hasSasl && own === undefined && general !== "none") {
    const prefixed = `listener.name.${name.toLowerCase()}.ssl.client.auth`;
    logger("warn", `as in Kafka, ssl.client.auth does not apply to the SASL_SSL listener ${name}; set ${prefixed}`);
  }
  const clientAuth = (own ?? (hasSasl ? "none" : general)).toLowerCase();
  if (clientAuth !== "none" && clientAuth !== "requested" && clientAuth !== "required")
    throw invalid(name, `ssl.client.auth must be none, requested or required, not ${clientAuth}`);
  // Without a trust store, Node would accept client certificates from every public CA.
  if (clientAuth !== "none" && source.options.ca === undefined)
    throw invalid(name, `ssl.client.auth=${clientAuth} needs a trust store; set ssl.truststore.location`);
  return { source, clientAuth };
}

function readSasl({ name, host }: NamedEndpoint, isEncrypted: boolean, parts: SecurityParts): SaslAuthenticator {
  const { config, nodeSecurity, logger } = parts;
  const settings = (mechanism?: string) => listenerSettings(config.properties, name, mechanism);
  const integer = (setting: string, fallback: number, mechanism?: string) => {
    const value = Number(settings(mechanism)(setting) ?? fallback);
    if (Number.isInteger(value) && value >= 0) return value;
    throw invalid(name, `${setting} must be a non-negative integer, not ${settings(mechanism)(setting)}`);
  };
  const listed = itemsOf(settings()("sasl.enabled.mechanisms") ?? "GSSAPI");
  const enabled = listed.filter(isSupported);
  const supported = SASL_SERVER_MECHANISMS.join(", ");
  if (enabled.length === 0)
    throw invalid(name, `sasl.enabled.mechanisms is "${listed.join(",")}"; list at least one of ${supported}`);
  for (const mechanism of listed) {
    if (!isSupported(mechanism))
      logger("warn", `listener ${name} ignores the SASL mechanism ${mechanism}; Vitrine supports ${supported}`);
    else if (!isEncrypted && !mechanism.startsWith("SCRAM") && !isLoopback(host))
      logger("warn", `listener ${name} accepts ${mechanism} without TLS, which exposes credentials; use SASL_SSL`);
  }
  const jwt = enabled.includes("OAUTHBEARER") ? nodeSecurity.provider.jwtOf(name) : undefined;
  if (jwt === null)
    throw invalid(
      name,
      "OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url or vitrine.oidc.issuer.url, and an audience",
    );
  return userAuthenticator({
    mechanisms: new Map(enabled.map((mechanism) => [mechanism, integer("connections.max.reauth.ms", 0, mechanism)])),
    failureDelayMs: integer("connection.failed.authentication.delay.ms", 100),
    frameBytesMax: integer("sasl.server.max.receive.size", 524_288),
    credentialsOf: parts.credentialsOf,
    stateOf: parts.stateOf,
    plainUsers: jaasUsers(overrideOf(config.properties, `${name}.PLAIN`, "sasl.jaas.config") ?? ""),
    jwt: jwt ?? null,
    superUsers: authorizerSettings(config.properties).superUsers,
    limiter: nodeSecurity.limiter,
    clusterSecret: parts.secret,
  });
}

/** The `user_NAME="password"` options of a JAAS entry. */
export function jaasUsers(entry: string): Map<string, string> {
  const users = [...jaasOptions(entry)].filter(([key]) => key.startsWith("user_"));
  return new Map(users.map(([key, password]) => [key.slice("user_".length), password]));
}

function isSupported(mechanism: string): mechanism is SaslMechanismName {
  return SASL_SERVER_MECHANISMS.some((supported) => supported === mechanism);
}

function invalid(listenerName: string, message: string): ListenerSettingError {
  return new ListenerSettingError(`listener ${listenerName}: ${message}`);
}
