/** Works out the scope of a new token from the request and from its creator's permissions (HA11). */
import {
  type CreateApiTokenBody,
  type CreatePageTokenBody,
  grantOfRow,
  type PageGrant,
  rejectRequest,
  throwProblem,
} from "@vitrine/api";
import { packScope } from "@vitrine/security/authentication";
import type { AclOperation, AclResourceType, Grant } from "@vitrine/core";
import { denialOf, type Identity, type KeyLimit, type RecordLimit } from "@vitrine/http-server";
import { covers, coversAll, includesOperation } from "@vitrine/security";
import { soleKeyLimit } from "./tokens.ts";

/** A scope travels in one header, and proxies commonly limit a header to 8 KiB. Base64 adds a third. */
const PACKED_BYTES_MAX = 5_000;
const READ_ONLY = ["READ"] as const;

/** Rejects the request with 403 if the creator lacks a requested permission. */
export function pageTokenScope(creator: Identity, body: CreatePageTokenBody): Grant[] {
  const requested = [
    ...pageGrantsOf(body).flatMap(({ topics, operations = READ_ONLY }) =>
      topics.flatMap((topic) => operations.map((operation) => grantOf("TOPIC", topic, operation))),
    ),
    ...(body.groups ?? []).map((group) => grantOf("GROUP", group, "READ")),
  ];
  for (const grant of requested) {
    const denial = allowsPartOf(creator, grant)
      ? null
      : denialOf(creator, grant.operation, grant.resourceType, grant.resourceName);
    if (denial !== null) throwProblem(denial);
  }
  const limit = creator.principal.scope;
  return checkedScope(limit === undefined ? requested : intersectScopes(requested, limit));
}

/** null: all of the owner's permissions. */
export function apiTokenScope(creator: Identity, { scope, url }: CreateApiTokenBody): Grant[] | null {
  if (url === undefined) return scope === undefined ? null : checkedScope(scope.map(grantOfRow));
  if (scope !== undefined || url.topic.includes("*")) reject("a URL token writes to one topic; omit scope and *");
  return pageTokenScope(creator, { topics: [url.topic], operations: ["WRITE"] });
}

/** Removes duplicates, and rejects the request with 422 if the scope is invalid or too large. */
function checkedScope(grants: readonly Grant[]): Grant[] {
  const scope = [...new Map(grants.map((grant) => [JSON.stringify(packScope([grant])), grant])).values()];
  const unnamed = scope.find(({ resourceName }) => resourceName === "");
  if (unnamed) reject(`the ${unnamed.resourceType} entry has no resource_name; use * for every resource`);
  checkSize(packScope(scope));
  return scope;
}

function pageGrantsOf({ grants, topics, ...body }: CreatePageTokenBody): readonly PageGrant[] {
  if (grants === undefined) return [{ ...body, topics: topics ?? reject("the body must have topics or grants") }];
  // It would be unclear whether outer keys limit the grants.
  if ((topics ?? body.operations ?? body.keys ?? body.key_prefixes) !== undefined)
    reject("grants cannot be combined with topics, operations, keys or key_prefixes; move those into a grant");
  return grants;
}

/** HA18: undefined if the body has neither keys nor a subject. */
export function pageTokenLimit(body: CreatePageTokenBody, scope: readonly Grant[]): RecordLimit | undefined {
  const { subject, groups = [] } = body;
  const grants = pageGrantsOf(body).map(({ topics, operations = READ_ONLY, ...grant }) => {
    const keyLimit = keysOf(grant);
    return { topics, operations, ...(keyLimit && { keyLimit }) };
  });
  if (subject === undefined && grants.every(({ keyLimit }) => keyLimit === undefined)) return undefined;
  if (groups.length > 0)
    reject("groups cannot be combined with keys, key_prefixes or subject; create a separate token for the groups");
  if (subject?.isWellFormed() === false) reject("the subject has an unpaired surrogate; use valid Unicode");
  const limit = { grants, ...(subject !== undefined && { subject }) };
  checkSize([packScope(scope), soleKeyLimit(limit) ?? limit]);
  return limit;
}

/** Sorted, so that equal limits identify the same visitor. */
function keysOf({ keys, key_prefixes: prefixes }: Pick<PageGrant, "keys" | "key_prefixes">): KeyLimit | undefined {
  if (keys === undefined && prefixes === undefined) return undefined;
  const limit = { keys: [...new Set(keys)].toSorted(), prefixes: [...new Set(prefixes)].toSorted() };
  // All unpaired surrogates have the same UTF-8 encoding, so two visitors would share a key.
  const invalid = [...limit.keys, ...limit.prefixes].find((text) => !text.isWellFormed());
  if (invalid !== undefined) reject(`the key ${JSON.stringify(invalid)} has an unpaired surrogate; use valid Unicode`);
  return limit;
}

function checkSize(packed: unknown): void {
  const sizeBytes = Buffer.byteLength(JSON.stringify(packed));
  if (sizeBytes > PACKED_BYTES_MAX)
    reject(`the scope takes ${sizeBytes} bytes, but at most ${PACKED_BYTES_MAX} fit in a header; use prefixes`);
}

function reject(detail: string): never {
  return rejectRequest("invalid-scope", detail);
}

/** Includes nothing that either scope excludes. */
export function intersectScopes(first: readonly Grant[], second: readonly Grant[]): Grant[] {
  return first.flatMap((a) =>
    second.flatMap((b) => {
      const pattern = isWithin(a, b) ? a : isWithin(b, a) ? b : null;
      const narrower = [a, b].find(({ operation }) => [a, b].every((c) => includesOperation(c.operation, operation)));
      return a.resourceType === b.resourceType && pattern && narrower
        ? [{ ...pattern, operation: narrower.operation }]
        : [];
    }),
  );
}

function isWithin(inner: Grant, outer: Grant): boolean {
  if (coversAll(outer)) return true;
  if (coversAll(inner) || !covers(outer, inner.resourceName)) return false;
  return outer.patternType === "PREFIXED" || inner.patternType === "LITERAL";
}

function grantOf(resourceType: AclResourceType, name: string, operation: AclOperation): Grant {
  return name.length > 1 && name.endsWith("*")
    ? { resourceType, resourceName: name.slice(0, -1), patternType: "PREFIXED", operation }
    : { resourceType, resourceName: name, patternType: "LITERAL", operation };
}

/** A prefix may cover more than the creator's ACLs do, because those are checked again whenever the token is used. */
function allowsPartOf({ principal, permissions }: Identity, grant: Grant): boolean {
  const allows = ({ resourceName }: Grant) => permissions.allows(grant.operation, grant.resourceType, resourceName);
  if (allows(grant)) return true;
  const known = [...permissions.rules().acls, ...(principal.scope ?? [])];
  return known.some((other) => covers(grant, other.resourceName) && allows(other));
}

/** Whether an ACL can decide a request within the scope. A topic's ACLs and grants also apply to its subjects (AC8). */
export function affectsScope(acl: Grant, scope: readonly Grant[]): boolean {
  const overlaps = (a: Grant, b: Grant) => a.resourceType === b.resourceType && (isWithin(a, b) || isWithin(b, a));
  return scope.some((grant) => withSubjects(grant).some((a) => withSubjects(acl).some((b) => overlaps(a, b))));
}

function withSubjects(grant: Grant): Grant[] {
  if (grant.resourceType !== "TOPIC") return [grant];
  const { resourceName: name } = grant;
  const names = grant.patternType === "PREFIXED" || coversAll(grant) ? [name] : [`${name}-key`, `${name}-value`];
  return [grant, ...names.map((resourceName): Grant => ({ ...grant, resourceType: "SUBJECT", resourceName }))];
}
