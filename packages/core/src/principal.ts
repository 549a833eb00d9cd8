import type { Grant, SsoClaims } from "./acl.ts";

/** The identity of a requester, in Kafka's format: `User:alice`. */
export interface Principal {
  /** `User` for people and programs. */
  readonly type: string;
  readonly name: string;
  /** The requester's IP address, as `canonicalAddress` writes it. Without it, only ACLs for the host `*` apply. */
  readonly host?: string;
  /** Set by a limited token: an operation must be in the scope, and the ACLs must allow it too. */
  readonly scope?: readonly Grant[];
  /** Adds the ACLs of a role or a former name. */
  readonly sso?: SsoClaims;
  /** Names the requester's own connections to an attached cluster, which that cluster has authenticated. */
  readonly loginId?: string;
  /** Distinguishes the holders of one user's key-limited page tokens. It has no effect on ACLs or `principalKey`. */
  readonly visitorId?: string;
  /** The requester's API token, whose revocation ends what runs in its name. It has no effect on `principalKey`. */
  readonly tokenId?: string;
}

/** The principal of an unauthenticated requester. */
export const ANONYMOUS: Principal = { type: "User", name: "ANONYMOUS" };

/** The cluster's own processes, which may do everything. Clients cannot claim it, because they get the type `User`. */
export const NODE_PRINCIPAL: Principal = { type: "Node", name: "vitrine" };

export function isNode(principal: Principal): boolean {
  return principal.type === NODE_PRINCIPAL.type;
}

/** The namespace of a caller's idempotency keys and producer names. The id is first, so no user name can imitate it. */
export function producerOwner(principal: Principal): string {
  const text = principalText(principal);
  return principal.visitorId === undefined ? text : `${principal.visitorId} ${text}`;
}

/** Equal for principals that have the same permissions. Use it to key anything that is shared between requests. */
export function principalKey(principal: Principal): string {
  const { host, scope, loginId, sso } = principal;
  const text = principalText(principal);
  if (sso !== undefined) return JSON.stringify([text, host, scope, loginId, sso.groups, sso.formerName]);
  if (loginId !== undefined) return JSON.stringify([text, host, scope, loginId]);
  return host === undefined && scope === undefined ? text : JSON.stringify([text, host, scope]);
}

/** Formats a principal as in ACLs, logs and the console: `User:alice`. */
export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`;
}

/** Parses `User:alice`; null if the type prefix is missing. The name may contain further colons. */
export function readPrincipal(text: string): Principal | null {
  const colon = text.indexOf(":");
  return colon < 1 ? null : { type: text.slice(0, colon), name: text.slice(colon + 1) };
}

/** Every name whose ACLs apply to a user. */
export function userNames(name: string, sso: SsoClaims | undefined): string[] {
  return sso?.formerName === undefined ? [name] : [name, sso.formerName];
}
