/** Checks a route's declared permission, and describes a denial. */
import { kafkaProblem, type Problem } from "@vitrine/api";
import {
  type AclOperation,
  type AclResourceType,
  aclText,
  CLUSTER_RESOURCE,
  type ErrorName,
  isHiddenGroup,
  ownValue,
  principalText,
} from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { notForOrigin } from "./page-tokens.ts";
import type { Identity, RequiredOperation } from "./security.ts";

const ERRORS: Readonly<Partial<Record<AclResourceType, ErrorName>>> = {
  TOPIC: "TOPIC_AUTHORIZATION_FAILED",
  GROUP: "GROUP_AUTHORIZATION_FAILED",
  TRANSACTIONAL_ID: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
};

/** HS11: a record in one of the services' topics can create a connector, run SQL or reveal a password. */
function isServiceResource(type: AclResourceType, name: string): boolean {
  if (type === "GROUP" && (isHiddenGroup(name) || name.startsWith("connect-"))) return true;
  return /^_|connect-(?:configs|offsets|status)$/.test(name);
}

/** Returns the 403 problem and records the denial, or returns null if the operation is allowed. */
export function denialOf(
  { principal, permissions, isRecordsOnly }: Identity,
  operation: AclOperation,
  type: AclResourceType,
  name: string,
): Problem | null {
  if (isRecordsOnly && isServiceResource(type, name))
    return notForOrigin(`${name}, which is named like an internal resource`);
  const { isAllowed, reason, acl } = permissions.authorize(operation, type, name);
  if (isAllowed) return null;
  const resource = type === "CLUSTER" ? "the cluster" : `${type.toLowerCase().replace("_", " ")} ${name}`;
  const hint =
    reason === "token-scope"
      ? "the token is limited to other resources or operations; request one that includes this operation"
      : reason === "reserved"
        ? "it is reserved for administrators (vitrine.admin.resources); other users need an ACL with its exact name"
        : acl === null
          ? "no ACL allows it; an administrator can add one in the console or with vitrine acls add"
          : `denied by this ACL: ${aclText(acl)}`;
  const caller = `${reason === "token-scope" ? "this token of " : ""}${principalText(principal)}`;
  const detail = `${caller} is not authorized to ${operation} ${resource}`;
  const required = { operation, resource_type: type, resource_name: name };
  return kafkaProblem(ERRORS[type] ?? "CLUSTER_AUTHORIZATION_FAILED", detail, {
    title: "Not authorized",
    hint,
    required,
  });
}

/** The first of the operations that is denied. */
export function firstDenial(request: FastifyRequest, operations: readonly RequiredOperation[]): Problem | null {
  for (const required of operations) {
    const params = request.params as Readonly<Record<string, string>>;
    const name = required.on === "CLUSTER" ? CLUSTER_RESOURCE : ownValue(params, required.param);
    if (name === undefined)
      throw new TypeError(`the permission of ${request.routeOptions.url} names an unknown parameter`);
    const problem = denialOf(request.identity, required.operation, required.on, name);
    if (problem !== null) return problem;
  }
  return null;
}
