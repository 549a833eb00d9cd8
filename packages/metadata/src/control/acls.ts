/** CreateAcls and DeleteAcls. */
import {
  type Acl,
  aclCodes,
  aclFilterOfCodes,
  aclKey,
  aclOfCodes,
  randomUuid,
  type Rejection,
  type Uuid,
} from "@vitrine/core";
import { aclError, matchesFilter } from "@vitrine/security";
import type { Command, ReplyOf } from "../controller-types.ts";
import { aclRecord, removeAclRecord } from "../image/records.ts";
import { type Control, type Draft, errorFields, reject } from "./draft.ts";

/** Every node holds all ACLs in memory, and indexes them again after a change. */
const ACLS_MAX = 100_000;
/** Each filter is compared with every ACL, inside one turn of the controller. */
const COMPARISONS_MAX = 20_000_000;

/** An ACL that already exists succeeds and writes nothing. */
export function createAcls(control: Control, draft: Draft, { request }: Command<"createAcls">): ReplyOf<"createAcls"> {
  const principals = new Set(request.creations.map(({ principal }) => principal));
  const existing = new Set([...draft.image.acls.values()].filter((acl) => principals.has(acl.principal)).map(aclKey));
  const create = (acl: Acl | null): Rejection | null => {
    if (acl === null)
      return reject(
        "INVALID_REQUEST",
        "An ACL needs a specific resource type, pattern type, operation and permission.",
      );
    const error = aclError(acl);
    if (error !== null) return reject("INVALID_REQUEST", error);
    if (existing.has(aclKey(acl))) return null;
    if (draft.image.acls.size >= ACLS_MAX)
      return reject("POLICY_VIOLATION", `The cluster has ${ACLS_MAX} ACLs, which is the limit; use prefixed ACLs.`);
    existing.add(aclKey(acl));
    draft.add([aclRecord(randomUuid(control.random), acl)]);
    return null;
  };
  const results = request.creations.map((creation) =>
    errorFields(create(aclOfCodes({ ...creation, patternType: creation.resourcePatternType }))),
  );
  return { throttleTimeMs: 0, results };
}

/** All filters see the ACLs from before the request, so an ACL is listed under every filter that matches it. */
export function deleteAcls(_control: Control, draft: Draft, { request }: Command<"deleteAcls">): ReplyOf<"deleteAcls"> {
  const acls = [...draft.image.acls];
  const filtersMax = Math.floor(COMPARISONS_MAX / Math.max(1, acls.length));
  const removed = new Set<Uuid>();
  let listed = 0;
  const rejected = (message: string) => ({ ...errorFields(reject("INVALID_REQUEST", message)), matchingAcls: [] });
  const filterResults = request.filters.map((codes, index) => {
    if (index >= filtersMax || listed >= ACLS_MAX)
      return rejected(`The request has too many filters (${request.filters.length}); send this one in another.`);
    const filter = aclFilterOfCodes({
      ...codes,
      resourceType: codes.resourceTypeFilter,
      resourceName: codes.resourceNameFilter,
      patternType: codes.patternTypeFilter,
      principal: codes.principalFilter,
      host: codes.hostFilter,
    });
    if (filter === null) return rejected("The filter has an unknown resource type, pattern, operation or permission.");
    const matching = acls.filter(([, acl]) => matchesFilter(acl, filter));
    for (const [id] of matching) removed.add(id);
    listed += matching.length;
    return {
      ...errorFields(null),
      matchingAcls: matching.map(([, acl]) => ({ ...errorFields(null), ...aclCodes(acl) })),
    };
  });
  draft.add([...removed].map(removeAclRecord));
  return { throttleTimeMs: 0, filterResults };
}
