/** The registry's HTTP server, with errors in Confluent's format. */
import {
  allowedMethods,
  type AuditLog,
  auditRoutes,
  createServiceServer,
  isBodyTooLarge,
  jsonExpansion,
  requestPath,
  type ServiceAccess,
} from "@vitrine/http-server";
import { KafkaError } from "@vitrine/kafka-client";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { RegistryError, registryErrors } from "../registry-error.ts";
import { parsePath } from "./path.ts";
import { registryRoutes, type RegistryRoutesOptions, sendError } from "./routes.ts";

const BODY_BYTES_MAX = 8 * 1024 * 1024;
/** Confluent's codes for failed authentication and rate limits. */
const GUARD_ERROR_CODES: ReadonlyMap<number, number> = new Map([
  [401, 40101],
  [429, 42901],
]);

export interface RegistryServerOptions extends RegistryRoutesOptions, ServiceAccess {
  /** Requests that would write to `_schemas` are rejected with 403. */
  readonly isReadOnly?: boolean;
  /** Absent for a registry without a cluster. */
  readonly auditLog?: AuditLog;
}

/** The server is not listening yet. */
export function createRegistryServer(options: RegistryServerOptions): FastifyInstance {
  const { access, security, isReadOnly = false, registry, clusterId } = options;
  const app = createServiceServer({
    access,
    security,
    rejectWrite: isReadOnly ? rejectWrite : undefined,
    errorCodes: GUARD_ERROR_CODES,
    bodyBytesMax: BODY_BYTES_MAX,
    expansionOf: (body) => jsonExpansion(body, { hasNestedJson: true }),
    // Older clients reject a response whose type is plain application/json.
    contentType: "application/vnd.schemaregistry.v1+json",
    serialize: (body) => JSON.stringify(body),
    routedPath: (path) => parsePath(path).route,
    rootOf(request) {
      const { context } = parsePath(requestPath(request));
      return context === "." ? "" : `/contexts/${encodeURIComponent(context)}`;
    },
  });
  if (options.auditLog !== undefined) auditRoutes(app, options.auditLog);
  app.setNotFoundHandler(sendNoRoute);
  app.setErrorHandler((error, request, reply) => {
    if (isBodyTooLarge(error))
      return sendError(reply, registryErrors.tooLarge(`the body is larger than ${BODY_BYTES_MAX} bytes`), 413);
    if (request.is404) return sendNoRoute(request, reply);
    if (error instanceof KafkaError) return sendError(reply, registryErrors.storeFailed(error.message));
    // Any other error is a bug, unless the client disconnected while sending the body.
    if (error !== request.raw.errored)
      process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
    sendError(reply, registryErrors.storeFailed("internal error in the schema registry; see its log"));
  });
  void app.register(registryRoutes, { registry, clusterId });
  return app;
}

function rejectWrite(request: FastifyRequest, reply: FastifyReply): void {
  const action = `${request.method} ${requestPath(request)}`;
  sendError(reply, registryErrors.forbidden(`${action} is not allowed: the cluster is attached with --read-only`));
}

function sendNoRoute(request: FastifyRequest, reply: FastifyReply): void {
  const path = requestPath(request);
  const allowed = allowedMethods(request).join(", ");
  if (allowed === "") sendError(reply, new RegistryError(404, `path ${path} not found`));
  else sendError(reply, new RegistryError(405, `${path} supports only ${allowed}`));
}
