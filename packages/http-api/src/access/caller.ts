/** Gives each request the handles that are bound to its principal. Routes reach the cluster only through these. */
import { ANONYMOUS, NODE_PRINCIPAL, principalText } from "@vitrine/core";
import { type Caller, type Cluster, type Engine, settingsEngine } from "@vitrine/kafka-client/engine";
import { actorOf, type Identity, isFromOwnPage } from "@vitrine/http-server";
import { Admin } from "@vitrine/kafka-client";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { HttpContext, RequestContext } from "../options.ts";
import { authorizedSchemas } from "../schemas/authorized-schemas.ts";
import { schemasOfTopic } from "../schemas/topic-schemas.ts";
import { SqlCatalogs } from "../reading/serdes/sql-catalogs.ts";
import type { SharedTails } from "../reading/shared-tail/shared-tails.ts";
import type { CallerTails } from "../reading/shared-tail/tail-member.ts";
import { aclVisibility, type VisibilityCache } from "./acl-visibility.ts";
import type { PrincipalServices, Services } from "./principal-services.ts";
import { writerNameOf } from "./writer-name.ts";
import { isExempt } from "../faults/injected-fault.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** Sends requests as the principal, shows only what it may see, and names the caller in the audit log. */
    readonly engine: Engine;
    readonly admin: Admin;
    readonly services: Services;
    readonly writerName: string;
    /** For a WebSocket, which may stay open after idle services have been evicted. */
    readonly currentServices: () => Services;
    /** For helpers that need both the server's context and the caller's handles. */
    readonly context: RequestContext;
  }

  interface FastifyContextConfig {
    /**
     * Only for administrators' routes that would go wrong on a partial view of the cluster. On a cluster with ACLs,
     * their requests are sent as the node. The audit log still names the caller.
     */
    readonly runsAsNode?: true;
  }
}

export { actorOf };

/** An application's page may share the server's origin through a proxy, but does not opt out of fault rules. */
function isFromConsole(request: FastifyRequest): boolean {
  return isExempt(request) && isFromOwnPage(request.headers);
}

export function bindCallers(
  app: FastifyInstance,
  cluster: Cluster,
  context: HttpContext,
  services: PrincipalServices,
  tails: SharedTails,
  cache: VisibilityCache,
): void {
  const hasAcls = context.security?.local?.isEnabled === true;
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
  const runsAsNode = (request: FastifyRequest) => hasAcls && request.routeOptions.config.runsAsNode === true;
  const callerOf = (request: FastifyRequest): Caller =>
    runsAsNode(request)
      ? { principal: NODE_PRINCIPAL }
      : { principal: request.principal, visibility: aclVisibility(request.identity, cache) };
  // TL12: only a process that has the cluster's ACLs can authorize one user's read of what another's request fetched.
  const tailsOf = (identity: Identity, isConsole: boolean, name = ""): CallerTails => {
    const { principal } = identity;
    const scope = hasAcls ? "" : (principal.loginId ?? principalText(principal));
    const engine =
      hasAcls && !isConsole
        ? cluster.internal
        : cluster.engineFor({ principal: hasAcls ? NODE_PRINCIPAL : principal, isConsole });
    if (!isConsole) return { all: tails, identity, scope, engine, name };
    // Each group of a demo fetches for itself, like the application that it stands for.
    const asGroupMember = (group: string) => ({
      engine: cluster.engineFor({ principal, visibility: aclVisibility(identity, cache) }),
      tails: { ...tailsOf(identity, false), scope: JSON.stringify([scope, group]) },
    });
    // Consoles share a feed of their own, because only the applications' feed counts as outgoing traffic.
    return { all: tails, identity, scope: `console/${scope}`, engine, asGroupMember };
  };
  lazy("engine", (request) => {
    const { principal, visibility } = callerOf(request);
    return cluster.engineFor({ principal, visibility, actor: actorOf(request), isConsole: isFromConsole(request) });
  });
  app.decorateRequest("writerName", {
    getter(this: FastifyRequest) {
      // Brokers know a user's name already, and Apache Kafka tracks no writers.
      if (this.principal.name !== ANONYMOUS.name || !cluster.internal.extensions.has("writer-names")) return "";
      return isFromConsole(this) ? "Console" : writerNameOf(this.headers);
    },
  });
  lazy("admin", ({ engine }) => new Admin(engine));
  lazy("services", (request) => services.of(callerOf(request)));
  lazy("currentServices", (request) => {
    const caller = callerOf(request);
    return () => services.of(caller);
  });
  const catalogs = new SqlCatalogs();
  // Overwriting a property of a copy is much faster than adding one.
  const template = {
    ...context,
    engine: null,
    tails: null,
    schemas: null,
    schemasOf: null,
    declaredSerdes: null,
    recordLimit: null,
  };
  // It does not use `request.services`, which each subscriber's address would otherwise create and retain.
  lazy("context", (request): RequestContext => {
    const { engine, identity } = request;
    const { schemas } = services;
    const principal = runsAsNode(request) ? NODE_PRINCIPAL : identity.principal;
    return {
      ...template,
      faults: isExempt(request) ? null : context.faults,
      engine,
      tails: tailsOf(
        identity,
        isFromConsole(request),
        principal.name === ANONYMOUS.name ? writerNameOf(request.headers) : principal.name,
      ),
      schemas: schemas ? async () => authorizedSchemas(await schemas(principal), identity) : null,
      schemasOf: schemasOfTopic(settingsEngine(cluster, engine), schemas, principal),
      // A topic's readers need no access to the command topic.
      declaredSerdes: (topic) => catalogs.serdesOf(settingsEngine(cluster, engine), topic),
      recordLimit: identity.recordLimit,
    };
  });
}
