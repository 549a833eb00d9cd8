/**
 * DescribeAcls, CreateAcls and DeleteAcls, versions 1 to 3. Without an authorizer they return SECURITY_DISABLED, as in
 * Kafka. Changes go to the controller.
 */
import { aclCodes, aclFilterOfCodes, errorCode } from "@vitrine/core";
import {
  APPLIED_OFFSET_TAG,
  DENIALS_TAG,
  type DescribeAclsRequest,
  type DescribeAclsResponse,
  jsonTag,
  newDescribeAclsResponse,
  tagData,
} from "@vitrine/protocol/types";
import { matchesFilter } from "@vitrine/security";
import type { Handler } from "../requests/request.ts";
import { NO_AUTHORIZER, securityDisabled } from "./controller-errors.ts";
import { controllerRequest } from "./controller-requests.ts";

type Resource = DescribeAclsResponse["resources"][number];

export const describeAcls: Handler = (parts, request, _from, reply) => {
  const body = request.body as DescribeAclsRequest;
  if (tagData(body, APPLIED_OFFSET_TAG) !== null)
    return reply(newDescribeAclsResponse({ unknownTags: [jsonTag(APPLIED_OFFSET_TAG, parts.image().offset)] }));
  if (!parts.access.isEnabled)
    return reply(newDescribeAclsResponse({ errorCode: errorCode("SECURITY_DISABLED"), errorMessage: NO_AUTHORIZER }));
  if (tagData(body, DENIALS_TAG) !== null)
    return reply(newDescribeAclsResponse({ unknownTags: [jsonTag(DENIALS_TAG, parts.access.denials.list())] }));
  const filter = aclFilterOfCodes({
    ...body,
    resourceType: body.resourceTypeFilter,
    resourceName: body.resourceNameFilter,
    patternType: body.patternTypeFilter,
    principal: body.principalFilter,
    host: body.hostFilter,
  });
  if (filter === null) {
    const errorMessage = "The filter has an unknown resource type, pattern, operation or permission.";
    return reply(newDescribeAclsResponse({ errorCode: errorCode("INVALID_REQUEST"), errorMessage }));
  }
  const resources = new Map<string, Resource & { acls: Resource["acls"][number][] }>();
  for (const acl of parts.image().acls.values()) {
    if (!matchesFilter(acl, filter)) continue;
    const { resourceType, resourceName, patternType, ...entry } = aclCodes(acl);
    const key = `${resourceType} ${patternType} ${resourceName}`;
    if (!resources.has(key)) resources.set(key, { resourceType, resourceName, patternType, acls: [] });
    resources.get(key)!.acls.push(entry);
  }
  reply(newDescribeAclsResponse({ resources: [...resources.values()] }));
};

/** CreateAcls and DeleteAcls. */
export const alterAcls: Handler = (parts, request, from, reply) => {
  if (parts.access.isEnabled) controllerRequest(parts, request, from, reply);
  else reply(securityDisabled(request.apiKey, request.body));
};
