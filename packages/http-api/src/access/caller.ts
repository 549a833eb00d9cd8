/** Gives each request the handles that are bound to its principal. Routes reach the cluster only through these. */
import { type Actor, principalText } from "@vitrine/core";
import type { Cluster, Engine } from "@vitrine/engine";
import { isFromOwnPage } from "@vitrine/http-server";
import { Admin } from "@vitrine/kafka-client";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { HttpContext, RequestContext } from "../options.ts";
import type { PrincipalServices, Services } from "./principal-services.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** Sends requests as the principal, shows only what it may see, and names the caller in the audit log. */
    readonly engine: Engine;
    readonly admin: Admin;
    readonly services: Services;
    /** For helpers that need both the server's context and the caller's handles. */
    readonly context: RequestContext;
  }
}

const SOFTWARE_CHARACTERS_MAX = 200;

export function bindCallers(
  app: FastifyInstance,
  cluster: Cluster,
  context: HttpContext,
  services: PrincipalServices,
): void {
  /** Defines a request property that is created on first use. */
  const lazy = (name: string, create: (request: FastifyRequest) => object) => {
    const slot = Symbol(name);
    app.decorateRequest(slot, null);
    app.decorateRequest(name, {
      getter(this: FastifyRequest) {
        return ((this as unknown as Record<symbol, object | null>)[slot] ??= create(this));
      },
    });
  };
  lazy("engine", (request) => cluster.engineFor({ principal: request.principal, actor: actorOf(request) }));
  lazy("admin", ({ engine }) => new Admin(engine));
  lazy("services", ({ principal }) => services.of(principal));
  lazy("context", (request): RequestContext => ({
    ...context,
    engine: request.engine,
    schemas: request.services.schemas,
  }));
}

export function actorOf({ principal, headers, socket }: FastifyRequest): Actor {
  return {
    principal: principalText(principal),
    via: isFromOwnPage(headers) ? "console" : "http",
    address: socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "") ?? null,
    software: headers["user-agent"]?.slice(0, SOFTWARE_CHARACTERS_MAX) ?? null,
  };
}
