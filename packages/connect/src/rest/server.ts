/** The HTTP server of a worker: path and body parsing, and errors as `{"error_code":...,"message":...}`. */
import { objectOf } from "@vitrine/core";
import { actingFor } from "@vitrine/kafka-client/engine";
import {
  allowedMethods,
  auditRoutes,
  createServiceServer,
  isBodyTooLarge,
  jsonExpansion,
  requestPath,
  type ServiceAccess,
} from "@vitrine/http-server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { type ConnectValue, jsonOf, parseJson } from "../plugin/index.ts";
import { RestError } from "./rest-error.ts";
import { connectRoutes, type ConnectRoutesOptions } from "./routes.ts";

const BODY_BYTES_MAX = 4 * 1024 * 1024;

export interface ConnectServerOptions extends ConnectRoutesOptions, ServiceAccess {
  /** Receives unexpected errors. The client gets status 500 with the error's message. */
  readonly onError: (error: unknown) => void;
}

/** The server is not listening yet. */
export function createConnectServer(options: ConnectServerOptions): FastifyInstance {
  const { access, security, onError, worker, levels } = options;
  const app = createServiceServer({
    access,
    security,
    bodyBytesMax: BODY_BYTES_MAX,
    // A body with a long number is parsed again, with a second tree for the text of its numbers.
    expansionOf: (body) => jsonExpansion(body, { factor: /\d{8}|\d[eE]/.test(body) ? 3 : 1 }),
    contentType: "application/json",
    // Source offsets may contain integers of any length.
    serialize: (body) => `${jsonOf(body as ConnectValue)}\n`,
    // Empty segments are ignored. Parameters stay encoded for `decodeSegment`, which names an invalid one in its error.
    routedPath: (path) => `/${path.split("/").filter(Boolean).join("/")}`.replaceAll("%", "%25"),
    parseRequest(request) {
      const segments = Object.entries(request.params as Record<string, string>);
      request.params = objectOf(segments.map(([name, segment]) => [name, decodeSegment(segment)]));
      request.body = parseBody(request.body, security !== undefined);
    },
  });
  auditRoutes(app, (actor) => actingFor(worker.engine, actor));
  app.setNotFoundHandler(sendNoRoute);
  app.setErrorHandler((error, request, reply) => {
    if (request.is404) return sendNoRoute(request, reply);
    if (error instanceof RestError) return sendError(reply, error.status, error.message);
    if (isBodyTooLarge(error)) return sendError(reply, 413, `the body is larger than ${BODY_BYTES_MAX} bytes`);
    onError(error);
    sendError(reply, 500, worker.secrets.redact(error instanceof Error ? error.message : String(error)));
  });
  void app.register(connectRoutes, { worker, levels });
  return app;
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new RestError(400, `the path segment ${segment} is not valid percent-encoded UTF-8`);
  }
}

function parseBody(text: unknown, isSecured: boolean): unknown {
  if (typeof text !== "string" || text.trim() === "") return undefined;
  try {
    return parseJson(text);
  } catch (error) {
    const { message } = error as Error;
    // The parser quotes the text around the error, which may be a secret.
    throw new RestError(
      400,
      `the body is not valid JSON: ${isSecured && message.includes('"') ? "unexpected token" : message}`,
    );
  }
}

function sendNoRoute(request: FastifyRequest, reply: FastifyReply): void {
  const path = requestPath(request);
  const allow = allowedMethods(request).join(", ");
  if (allow === "") sendError(reply, 404, `path ${path} not found`);
  else sendError(reply.header("allow", allow), 405, `${path} supports ${allow}, not ${request.method}`);
}

function sendError(reply: FastifyReply, status: number, message: string): void {
  void reply.code(status).send({ error_code: status, message });
}
