/** GET /acls/check and /denials: why a request is allowed or denied. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  AccessCheckReply,
  aclRow,
  DenialList,
  type DenialRow,
  OperationSchema,
  rejectAs,
  ResourceTypeSchema,
} from "@vitrine/api";
import {
  type AclOperation,
  type AclResourceType,
  aclText,
  canonicalAddress,
  CLUSTER_RESOURCE,
  isNode,
  type NodeId,
  type Principal,
  readPrincipal,
} from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, DENIALS_TAG, jsonTag, newDescribeAclsRequest, tagJson } from "@vitrine/protocol/types";
import { type Decision, type Denial, mergeDenials } from "@vitrine/security";
import Type from "typebox";
import { requireCapability } from "../../access/attached.ts";
import { querySchema, rejectParameter } from "../../http/query.ts";
import { ListQuery, pageOf } from "../page.ts";
import { replies } from "../schemas.ts";
import type { LocalAuthorizer } from "../../accounts/api-security.ts";
import {
  DESCRIBE_CLUSTER,
  NameParameter,
  OperationParameter,
  ResourceTypeParameter,
  withPrincipalType,
} from "./acls.ts";

const DENIALS_TIMEOUT_MS = 2_000;

const CheckQuery = Type.Object(
  {
    principal: NameParameter("billing or User:billing"),
    operation: OperationParameter,
    resource_type: ResourceTypeParameter,
    resource_name: Type.Optional(NameParameter("required except for CLUSTER")),
    host: Type.Optional(NameParameter("the client's IP address; without it, only ACLs for all hosts apply")),
  },
  { additionalProperties: false },
);

const ReportedDenial = Type.Object({
  principal: Type.Object({ type: Type.String(), name: Type.String() }),
  operation: OperationSchema,
  resource_type: ResourceTypeSchema,
  resource_name: Type.String(),
  request: Type.String({ maxLength: 200 }),
});

interface AccessCheck {
  readonly principal: string;
  readonly operation: AclOperation;
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
}

export const decisionRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const local = context.security?.local;
  const authorizerOf = (engine: Engine): LocalAuthorizer => {
    requireCapability(
      engine.extensions.has("authorization-decisions"),
      "Kafka does not report its authorization decisions",
    );
    if (local?.isEnabled !== true)
      rejectAs("SECURITY_DISABLED", "no authorizer is configured: all operations are allowed");
    return local;
  };
  app.get("/acls/check", {
    schema: {
      tags: ["security"],
      operationId: "checkAccess",
      summary: "Check whether a principal may perform an operation, and return the deciding ACL",
      querystring: CheckQuery,
      response: replies({ 200: AccessCheckReply }, [409, 422, 501]),
    },
    config: { permission: DESCRIBE_CLUSTER, describesCluster: true },
    handler({ engine, query }, reply) {
      const { authorizer } = authorizerOf(engine);
      const resourceType = query.resource_type as AclResourceType;
      const resourceName = resourceType === "CLUSTER" ? CLUSTER_RESOURCE : query.resource_name;
      if (!resourceName) rejectParameter("?resource_name", `is required for ${resourceType}`);
      const operation = query.operation as AclOperation;
      if (operation === "ALL") rejectParameter("?operation", "must be a single operation such as READ, not ALL");
      const check = { principal: withPrincipalType(query.principal), operation, resourceType, resourceName };
      const decision = authorizer.decide(
        principalOf(check.principal, query.host),
        operation,
        resourceType,
        resourceName,
      );
      const body: AccessCheckReply = {
        allowed: decision.isAllowed,
        reason: decision.reason,
        acl: decision.acl && aclRow(decision.acl),
        explanation: explain(check, decision),
        suggested_acl: decision.isAllowed ? null : suggestedAcl(check, decision.reason),
      };
      return reply.header("cache-control", "no-store").send(body);
    },
  });
  app.get("/denials", {
    schema: {
      tags: ["security"],
      operationId: "listDenials",
      summary: "List recent denials, newest first, each with the ACL that would allow it",
      description:
        "Each process keeps its last 500 distinct denials in memory. Only the gateway's list includes its own. " +
        "The reason super-user means that only a super user may change the named user's password.",
      querystring: querySchema(ListQuery.properties),
      response: replies({ 200: DenialList }, [409, 422, 501]),
    },
    config: { permission: DESCRIBE_CLUSTER, describesCluster: true },
    async handler({ engine, query }, reply) {
      const own = authorizerOf(engine).denials.list();
      const running = engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
      const nodes = [...new Set([...running, engine.controllerId()])].filter((id) => id >= 0 && id !== engine.selfId);
      const lists = await Promise.all(nodes.map((node) => denialsOf(engine, node)));
      const merged = mergeDenials([...own, ...lists.flatMap((list) => list ?? [])]);
      const { data, next } = pageOf([...merged.entries()], ([index]) => String(index).padStart(8, "0"), query);
      const fenced = engine.brokers().flatMap((broker) => (broker.fenced ? [broker.id] : []));
      const missing = new Set([...fenced, ...nodes.filter((_, index) => lists[index] === null)]);
      const body: DenialList = {
        data: data.map(([, denial]) => denialRow(denial)),
        next,
        missing_brokers: [...missing],
      };
      return reply.header("cache-control", "no-store").send(body);
    },
  });
  app.post("/denials", {
    schema: {
      hide: true,
      body: ReportedDenial,
    },
    config: { permission: [{ operation: "CLUSTER_ACTION", on: "CLUSTER" }], audit: "none" },
    async handler({ engine, principal: caller, body }, reply) {
      const access = authorizerOf(engine);
      if (!isNode(caller)) rejectAs("CLUSTER_AUTHORIZATION_FAILED", "only the cluster's own services report denials");
      const { principal, operation, resource_type: resourceType, resource_name: resourceName } = body;
      const decision = access.authorizer.decide(principal, operation, resourceType, resourceName);
      if (!decision.isAllowed)
        access.recordDenial({ principal, operation, resourceType, resourceName, decision }, body.request);
      return reply.code(204).send();
    },
  });
};

/** null if the node did not respond. */
async function denialsOf(engine: Engine, node: NodeId): Promise<readonly Denial[] | null> {
  const request = newDescribeAclsRequest({ unknownTags: [jsonTag(DENIALS_TAG, true)] });
  const result = await engine.call(ApiKey.DescribeAcls, request, { to: { node }, timeoutMs: DENIALS_TIMEOUT_MS });
  return result.ok ? (tagJson(result.body, DENIALS_TAG) as Denial[] | null) : null;
}

function principalOf(text: string, address: string | undefined): Principal {
  const principal = readPrincipal(text) ?? rejectParameter("?principal", `must look like User:billing, not ${text}`);
  if (address === undefined || address === "*") return principal;
  return {
    ...principal,
    host: canonicalAddress(address) ?? rejectParameter("?host", `must be an IP address, not ${address}`),
  };
}

function explain({ principal, operation, resourceType, resourceName }: AccessCheck, decision: Decision): string {
  const resource = resourceType === "CLUSTER" ? "the cluster" : `${resourceType} ${resourceName}`;
  const outcome = `${principal} ${decision.isAllowed ? "may" : "may not"} ${operation} ${resource}`;
  if (decision.acl !== null) return `${outcome}, because of the ACL "${aclText(decision.acl)}".`;
  if (decision.reason === "super-user") return `${outcome}, because it is in super.users.`;
  if (decision.reason === "disabled") return `${outcome}, because it is disabled or deleted.`;
  if (decision.reason === "reserved")
    return `${outcome}, because it is reserved for administrators, and wildcard or prefixed ACLs do not apply to it.`;
  if (!decision.isAllowed) return `${outcome}, because no ACL allows it.`;
  return `${outcome}, because the resource has no ACLs and allow.everyone.if.no.acl.found is set.`;
}

/**
 * No ALLOW overrides a DENY or a token's scope, and access to a reserved resource should not be one click away. An ACL
 * for a resource named `*` would cover all resources.
 */
function suggestedAcl(check: AccessCheck, reason: Decision["reason"]) {
  const { principal, operation, resourceType, resourceName } = check;
  if (reason !== "no-acl" || resourceName === "" || resourceName === "*" || principal === "User:*") return null;
  return aclRow({
    principal,
    operation,
    resourceType,
    resourceName,
    patternType: "LITERAL",
    permission: "ALLOW",
    host: "*",
  });
}

function denialRow(denial: Denial): DenialRow {
  const { principal, host, operation, reason, request, count } = denial;
  return {
    principal,
    host,
    operation,
    resource_type: denial.resourceType,
    resource_name: denial.resourceName,
    reason,
    acl: denial.acl && aclRow(denial.acl),
    suggested_acl: suggestedAcl(denial, reason),
    request,
    count,
    first_ms: denial.firstMs,
    last_ms: denial.lastMs,
  };
}
