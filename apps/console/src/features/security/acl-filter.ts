import type { AclRow } from "@vitrine/api";
import { covers } from "@vitrine/security/acl";
import { userPrincipal } from "../../format/principal.ts";

/** An empty field matches every ACL. */
export interface AclListFilter {
  /** Part of a principal, resource name, operation or host. */
  readonly text: string;
  /** A user's exact name. */
  readonly user: string;
  readonly type: string;
  readonly permission: string;
}

/** The text also finds the prefix ACLs that cover it, so a topic's name finds the ACLs for its prefixes. */
export function filterAcls(acls: readonly AclRow[], { text, user, type, permission }: AclListFilter): AclRow[] {
  const wanted = text.trim();
  const lowerCase = wanted.toLowerCase();
  const principal = userPrincipal(user);
  const hasText = (acl: AclRow) =>
    `${acl.principal}\n${acl.resource_name}\n${acl.operation}\n${acl.host}`.toLowerCase().includes(lowerCase) ||
    (acl.pattern_type === "PREFIXED" && covers({ patternType: "PREFIXED", resourceName: acl.resource_name }, wanted));
  return acls.filter(
    (acl) =>
      (user === "" || acl.principal === principal) &&
      (type === "" || acl.resource_type === type) &&
      (permission === "" || acl.permission === permission) &&
      (wanted === "" || hasText(acl)),
  );
}
