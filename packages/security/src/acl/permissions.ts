/** One principal's view of the authorizer. */
import {
  type AclOperation,
  type AclResourceType,
  CLUSTER_RESOURCE,
  type Principal,
  principalText,
} from "@vitrine/core";
import { Authorizer, type Decision, type PermissionRules } from "./authorizer.ts";
import type { DenialReporter } from "./denial-log.ts";

/** Every call uses the current ACLs, so a stream can keep its `Permissions`. */
export interface Permissions {
  /** Replaced whenever the ACLs change. Compare by identity to find out whether cached results are still valid. */
  readonly version: object;
  /** Records nothing: use it to filter lists and to enable controls. */
  allows(operation: AclOperation, type: AclResourceType, name: string): boolean;
  /** True only if `allows` is true for every name. */
  allowsAll(operation: AclOperation, type: AclResourceType): boolean;
  /** Records a denial: use it when the request is rejected as a result. */
  authorize(operation: AclOperation, type: AclResourceType, name: string): Decision;
  rules(): PermissionRules;
}

export function permissionsOf(principal: Principal, current: () => Authorizer, onDenied?: DenialReporter): Permissions {
  return {
    get version() {
      return current();
    },
    allows: (operation, type, name) => current().allows(principal, operation, type, name),
    allowsAll: (operation, type) => current().allowsAll(principal, operation, type),
    authorize(operation, resourceType, resourceName) {
      const decision = current().decide(principal, operation, resourceType, resourceName);
      if (!decision.isAllowed) onDenied?.({ principal, operation, resourceType, resourceName, decision });
      return decision;
    },
    rules: () => current().rulesFor(principal),
  };
}

/** An authorizer that decides like the one that produced the rules, for this principal (AC12). */
export function authorizerOfRules(
  principal: Principal,
  { isSuperUser, acls, ...settings }: PermissionRules,
): Authorizer {
  return new Authorizer(acls, { ...settings, superUsers: new Set(isSuperUser ? [principalText(principal)] : []) });
}

/** ALTER on the cluster includes changing ACLs, so it leads to every other permission. */
export function isAdministrator(permissions: Pick<Permissions, "allows">): boolean {
  return permissions.allows("ALTER", "CLUSTER", CLUSTER_RESOURCE);
}

const EVERYTHING: Decision = { isAllowed: true, reason: "no-acl", acl: null };

/** The permissions of every caller on a cluster without an authorizer. */
export const UNRESTRICTED: Permissions = {
  version: EVERYTHING,
  allows: () => true,
  allowsAll: () => true,
  authorize: () => EVERYTHING,
  rules: () => ({ isSuperUser: false, allowIfNoAcl: true, acls: [] }),
};
