/** GET, POST and DELETE /acls. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { hash } from "node:crypto";
import { AclList, aclOfRow, aclRow, AclsReply, CreateAclsBody, rejectRequest } from "@vitrine/api";
import {
  ACL_OPERATION_CODES,
  ACL_PERMISSION_CODES,
  ACL_RESOURCE_CODES,
  type AclFilter,
  aclKey,
  aclNames,
} from "@vitrine/core";
import { ADMINISTRATOR_ONLY, type RoutePermission } from "@vitrine/http-server";
import { aclMistake } from "@vitrine/security";
import Type, { type Static } from "typebox";
import { querySchema } from "../../http/query.ts";
import { ListQuery, page } from "../page.ts";
import { replies } from "../schemas.ts";
import { deleteAcls, listAcls, rejectUnsupportedSubjects } from "../../accounts/admin/all-acls.ts";
import { awaitVisible } from "../../accounts/admin/propagation.ts";

export const DESCRIBE_CLUSTER: RoutePermission = [{ operation: "DESCRIBE", on: "CLUSTER" }];

const BODY_BYTES_MAX = 8 * 1024 * 1024;

export const NameParameter = (description: string) => Type.String({ maxLength: 1_000, description });
export const ResourceTypeParameter = Type.String({ enum: aclNames(ACL_RESOURCE_CODES) });
export const OperationParameter = Type.String({ enum: aclNames(ACL_OPERATION_CODES) });

const FILTER = {
  principal: NameParameter("such as User:billing"),
  resource_type: ResourceTypeParameter,
  resource_name: NameParameter("compared exactly, unless pattern_type is MATCH"),
  pattern_type: Type.String({
    enum: ["LITERAL", "PREFIXED", "MATCH"],
    description: "MATCH selects all ACLs that apply to resource_name",
  }),
  operation: OperationParameter,
  permission: Type.String({ enum: aclNames(ACL_PERMISSION_CODES) }),
  host: NameParameter("an IP address, or *"),
};
const FilterQuery = querySchema(FILTER);

export const aclRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/acls", {
    schema: {
      tags: ["security"],
      operationId: "listAcls",
      summary: "List ACLs",
      querystring: querySchema({ ...ListQuery.properties, ...FILTER }),
      response: replies({ 200: AclList }, [409, 422, 503]),
    },
    config: { permission: DESCRIBE_CLUSTER, describesCluster: true },
    async handler(request, reply) {
      const acls = await listAcls(request.admin, filterOf(request.query));
      return page(request, reply, acls.map(aclRow), (row) => cursorKey(aclKey(aclOfRow(row))));
    },
  });
  app.post("/acls", {
    schema: {
      tags: ["security"],
      operationId: "createAcls",
      summary: "Create ACLs; those that already exist are left as they are",
      body: CreateAclsBody,
      response: replies({ 201: AclsReply }, [400, 409, 415, 422, 503]),
    },
    config: { permission: ADMINISTRATOR_ONLY, audit: "detailed" },
    bodyLimit: BODY_BYTES_MAX,
    async handler({ body, admin }, reply) {
      const acls = body.acls.map(aclOfRow);
      for (const [index, acl] of acls.entries()) {
        const detail = aclMistake(acl);
        const errors = [{ pointer: `/acls/${index}`, detail: detail ?? "" }];
        if (detail !== null) rejectRequest("invalid-acl", detail, { errors });
      }
      rejectUnsupportedSubjects(admin, acls);
      await admin.createAcls(acls);
      await awaitVisible(admin, async () => (await admin.describeAcls(acls.at(-1))).length > 0);
      return reply.code(201).send({ acls: acls.map(aclRow) });
    },
  });
  app.delete("/acls", {
    schema: {
      tags: ["security"],
      operationId: "deleteAcls",
      summary: "Delete the ACLs that match all given parameters, and return them",
      querystring: FilterQuery,
      response: replies({ 200: AclsReply }, [409, 422, 503]),
    },
    config: { permission: ADMINISTRATOR_ONLY, audit: "detailed" },
    async handler({ query, admin }) {
      if (query.principal === undefined && query.resource_name === undefined)
        rejectRequest(
          "filter-required",
          "deleting ACLs requires principal or resource_name, so that a mistake cannot delete all of them",
        );
      const deleted = await deleteAcls(admin, filterOf(query));
      await awaitVisible(admin, async () => (await admin.describeAcls(filterOf(query))).length === 0);
      return { acls: deleted.map(aclRow) };
    },
  });
};

/** `billing` is short for `User:billing`. */
export function withPrincipalType(principal: string): string {
  return principal.includes(":") ? principal : `User:${principal}`;
}

function filterOf(query: Static<typeof FilterQuery>): AclFilter {
  const fields = Object.entries({
    principal: query.principal && withPrincipalType(query.principal),
    resourceType: query.resource_type,
    resourceName: query.resource_name,
    patternType: query.pattern_type,
    operation: query.operation,
    permission: query.permission,
    host: query.host,
  });
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** A cursor contains its row's key and has a length limit, so a long key ends in its hash. */
export function cursorKey(key: string): string {
  return key.length <= 200 ? key : key.slice(0, 200).toWellFormed() + hash("sha256", key, "base64url");
}
