/** Lists, creates and deletes ACLs. */
import { type Acl, aclCodes, type AclFilter, aclFilterCodes, aclOfCodes, aclText } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import { anyBroker, brokerCall, check, controllerCall } from "../requests/admin-call.ts";

/** ACLs with a resource type or operation from a newer Kafka are left out. */
export async function describeAcls(engine: Engine, filter: AclFilter): Promise<Acl[]> {
  const response = await brokerCall(engine, ApiKey.DescribeAcls, filterFields(filter), anyBroker(engine));
  check(response.errorCode, response.errorMessage, "the ACLs cannot be listed");
  return response.resources.flatMap((resource) =>
    resource.acls.flatMap((acl) => aclOfCodes({ ...resource, ...acl }) ?? []),
  );
}

/** Throws the first error; the other ACLs are created regardless. */
export async function createAcls(engine: Engine, acls: readonly Acl[]): Promise<void> {
  if (acls.length === 0) return;
  const creations = acls
    .map(aclCodes)
    .map(({ patternType, ...rest }) => ({ ...rest, resourcePatternType: patternType }));
  const { results } = await controllerCall(engine, ApiKey.CreateAcls, { creations }, (body) => body.results[0]);
  for (const [index, { errorCode, errorMessage }] of results.entries())
    check(errorCode, errorMessage, `${aclText(acls[index]!)} cannot be created`);
}

export async function deleteAcls(engine: Engine, filters: readonly AclFilter[]): Promise<Acl[]> {
  if (filters.length === 0) return [];
  const request = { filters: filters.map(filterFields) };
  const { filterResults } = await controllerCall(engine, ApiKey.DeleteAcls, request, (body) => body.filterResults[0]);
  return filterResults.flatMap((result) => {
    for (const { errorCode, errorMessage } of [result, ...result.matchingAcls])
      check(errorCode, errorMessage, "the ACLs cannot be deleted");
    return result.matchingAcls.flatMap((acl) => aclOfCodes(acl) ?? []);
  });
}

function filterFields(filter: AclFilter) {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } =
    aclFilterCodes(filter);
  return {
    resourceTypeFilter: resourceType,
    resourceNameFilter: resourceName,
    patternTypeFilter: patternType,
    principalFilter: principal,
    hostFilter: host,
    operation,
    permissionType,
  };
}
