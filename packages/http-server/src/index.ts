/** Limits, the guard and authentication, shared by all HTTP servers. */
export type { FastifyInstance as HttpInstance } from "fastify";
export { actorHeaders, actorOf } from "./actor.ts";
export { type AuditLog, auditRoutes, recordChanges } from "./audit.ts";
export { denialOf, firstDenial } from "./authorize-route.ts";
export { type Alternative, guardBodies, narrowerRoute, requestText } from "./body-guard.ts";
export * from "./body-memory.ts";
export { countError, countRejection, type ErrorCounter, errorCounterOf, markCounted } from "./count-errors.ts";
export { challengeFor, cookieValue, type Credentials, credentialsIn, urlTokenOf } from "./credentials.ts";
export { clientHeaders, clusterOptionsFor } from "./client-commands.ts";
export { matchesTag } from "./entity-tags.ts";
export { guardRequests, SIGNED_OUT } from "./guard.ts";
export * from "./security.ts";
export { type AccessOptions, isFromOwnPage, isSameOriginOrNoPage } from "./host-and-origin.ts";
export { jsonExpansion, parsedHeapBytes } from "./json-expansion.ts";
export { discardRest, lingerBeforeClose } from "./linger.ts";
export { acceptedType, acceptsGzip } from "./negotiation.ts";
export { KEY_LIMITED_PAGES, PAGES, pageTokenHeaders, pageTokenLiveDenial, URL_TOKEN_PAGES } from "./page-tokens.ts";
export { READ_METHODS } from "./route-name.ts";
export { CONNECTIONS_MAX, createServer } from "./server.ts";
export { guardTlsPort, HANDSHAKE_MS } from "./tls-port.ts";
export {
  allowedMethods,
  createServiceServer,
  isBodyTooLarge,
  requestPath,
  type ServiceAccess,
} from "./service-server.ts";
