/** Kafka's StandardAuthorizer, extended by subjects, token scopes and reserved resources. See SPEC.md. */
import {
  type Acl,
  type AclOperation,
  type AclResourceType,
  CLUSTER_RESOURCE,
  type Grant,
  isNode,
  type Principal,
  principalText,
  userNames,
} from "@vitrine/core";
import { AclIndex, type IndexedAcl } from "./acl-index.ts";
import { covers, coversAll, includesOperation, isInScope, topicOfSubject } from "./patterns.ts";
import { aclsOfRole, hasRole, type Role, ROLES } from "./roles.ts";

export type Resource = Pick<Grant, "resourceType" | "resourceName">;

export interface AuthorizerSettings {
  /** `super.users`, such as `User:admin`. */
  readonly superUsers: ReadonlySet<string>;
  /** `allow.everyone.if.no.acl.found`. */
  readonly allowIfNoAcl: boolean;
  /** `vitrine.admin.resources` (AC16). A name that ends with `*` is a prefix. */
  readonly reserved?: readonly Resource[] | undefined;
  /** The roles of an identity provider's groups (AC17). */
  readonly groupRoles?: ReadonlyMap<string, Role>;
  /** The names of disabled and deleted users, who are denied everything, even as super users. */
  readonly blockedUsers?: ReadonlySet<string>;
}

export interface Decision {
  readonly isAllowed: boolean;
  /**
   * "no-acl": no ACL matched, so the default applied. "token-scope": the operation is outside the token's scope.
   * "reserved": no ACL names the reserved resource. "disabled": the user is disabled or deleted.
   */
  readonly reason: "super-user" | "acl" | "no-acl" | "token-scope" | "reserved" | "disabled";
  /** The deciding ACL. */
  readonly acl: Acl | null;
}

/** Everything that decides one principal's requests, so that another process can evaluate them (AC12). */
export interface PermissionRules extends Pick<AuthorizerSettings, "reserved"> {
  readonly isSuperUser: boolean;
  readonly allowIfNoAcl: boolean;
  readonly acls: readonly Acl[];
}

const ALL_USERS = "User:*";
const SUPER_USER: Decision = { isAllowed: true, reason: "super-user", acl: null };
const OUT_OF_SCOPE: Decision = { isAllowed: false, reason: "token-scope", acl: null };
const RESERVED: Decision = { isAllowed: false, reason: "reserved", acl: null };
const DISABLED: Decision = { isAllowed: false, reason: "disabled", acl: null };
const DENIED_BY_DEFAULT: Decision = { isAllowed: false, reason: "no-acl", acl: null };
const ALLOWED_BY_DEFAULT: Decision = { isAllowed: true, reason: "no-acl", acl: null };
/** Kafka checks a resource with this name before it searches the ACLs (AC7). */
const PROBE_NAME = "hardcode";

export function reservedPattern({ resourceType, resourceName }: Resource): Omit<Grant, "operation"> {
  return resourceName.endsWith("*")
    ? { resourceType, resourceName: resourceName.slice(0, -1), patternType: "PREFIXED" }
    : { resourceType, resourceName, patternType: "LITERAL" };
}

/** Immutable: a change of ACLs creates a new one. */
export class Authorizer {
  readonly #index: AclIndex;
  readonly #settings: AuthorizerSettings;
  readonly #reserved: readonly Omit<Grant, "operation">[];
  /** The roles that groups have, highest first. */
  readonly #roles: readonly { readonly role: Role; readonly index: AclIndex }[];
  /** Only principals that have ACLs are cached, which bounds it. */
  readonly #hasAdminAcls = new Map<string, boolean>();

  constructor(acls: Iterable<Acl>, settings: AuthorizerSettings) {
    this.#index = new AclIndex(acls);
    this.#settings = settings;
    this.#reserved = settings.reserved?.map(reservedPattern) ?? [];
    const roles = settings.groupRoles?.size ? ROLES.toReversed() : [];
    this.#roles = roles.map((role) => ({ role, index: new AclIndex(aclsOfRole(role, ALL_USERS)) }));
  }

  /** AC1. A token's scope still limits a super user. */
  isSuperUser(principal: Principal): boolean {
    return isNode(principal) || principalStringsOf(principal).some((text) => this.#settings.superUsers.has(text));
  }

  decide(principal: Principal, operation: AclOperation, type: AclResourceType, name: string): Decision {
    if (this.#isBlocked(principal)) return DISABLED;
    if (principal.scope && !isInScope(principal.scope, operation, type, name)) return OUT_OF_SCOPE;
    const decision = this.isSuperUser(principal) ? SUPER_USER : this.#decideByAcls(principal, operation, type, name);
    if (!decision.isAllowed || !this.#isReserved(type, name)) return decision;
    return this.#reservationDenial(principal, operation, type, name) ?? decision;
  }

  allows(principal: Principal, operation: AclOperation, type: AclResourceType, name: string): boolean {
    return this.decide(principal, operation, type, name).isAllowed;
  }

  /** Whether the operation is allowed on at least one resource of the type (AC7). */
  allowsAny(principal: Principal, operation: AclOperation, type: AclResourceType): boolean {
    if (this.#isBlocked(principal)) return false;
    const { scope } = principal;
    if (scope?.some((grant) => grant.resourceType === type && includesOperation(grant.operation, operation)) === false)
      return false;
    if (this.isSuperUser(principal) || this.#decideByAcls(principal, operation, type, PROBE_NAME).isAllowed)
      return true;
    const acls = this.#aclsOf(principal).filter((acl) => acl.resourceType === type && namesOperation(acl, operation));
    const denials = acls.filter((acl) => acl.permission === "DENY");
    const cancels = (deny: Acl, allow: Acl) => {
      if (coversAll(deny)) return true;
      if (coversAll(allow)) return false;
      return covers(deny, allow.resourceName) && (deny.patternType === "PREFIXED" || allow.patternType === "LITERAL");
    };
    return acls.some((acl) => acl.permission === "ALLOW" && !denials.some((deny) => cancels(deny, acl)));
  }

  /** True only if the operation is allowed on every resource of the type, so that a list needs no filtering. */
  allowsAll(principal: Principal, operation: AclOperation, type: AclResourceType): boolean {
    if (this.#isBlocked(principal)) return false;
    const isWildcard = (grant: Grant) =>
      grant.resourceType === type && coversAll(grant) && includesOperation(grant.operation, operation);
    if (principal.scope?.some(isWildcard) === false) return false;
    for (const { resourceType, resourceName, patternType } of this.#reserved) {
      if (resourceType !== type) continue;
      if (!this.allows(principal, operation, type, resourceName)) return false;
      if (patternType === "PREFIXED" && !this.allows(principal, "ALTER", "CLUSTER", CLUSTER_RESOURCE)) return false;
    }
    if (this.isSuperUser(principal)) return true;
    const acls = this.#aclsOf(principal);
    if (acls.some((acl) => acl.permission === "DENY" && acl.resourceType === type && namesOperation(acl, operation)))
      return false;
    return acls.some((acl) => acl.permission === "ALLOW" && isWildcard(acl));
  }

  rulesFor(principal: Principal): PermissionRules {
    const { allowIfNoAcl, reserved } = this.#settings;
    if (this.#isBlocked(principal)) return { isSuperUser: false, allowIfNoAcl: false, reserved, acls: [] };
    if (this.isSuperUser(principal)) return { isSuperUser: true, allowIfNoAcl, reserved, acls: [] };
    // Any ACL turns the default off for its resources, so the patterns of other principals matter too.
    const others = allowIfNoAcl ? Array.from(this.#index.patterns(), anonymized) : [];
    return { isSuperUser: false, allowIfNoAcl, reserved, acls: [...this.#aclsOf(principal), ...others] };
  }

  #isBlocked({ type, name, sso }: Principal): boolean {
    const blocked = this.#settings.blockedUsers;
    if (!blocked?.size || type !== "User") return false;
    return userNames(name, sso).some((one) => blocked.has(one));
  }

  #isReserved(type: AclResourceType, name: string): boolean {
    return this.#reserved.some((one) => one.resourceType === type && covers(one, name));
  }

  /** AC16, for an operation that the other rules allow. */
  #reservationDenial(
    principal: Principal,
    operation: AclOperation,
    type: AclResourceType,
    name: string,
  ): Decision | null {
    const isWithinReservations = (prefix: string) =>
      this.#reserved.every(
        (one) =>
          one.resourceType !== type || !covers(one, name) || (one.patternType === "PREFIXED" && covers(one, prefix)),
      );
    const namesIt = (grant: Grant) =>
      grant.resourceType === type &&
      includesOperation(grant.operation, operation) &&
      (grant.patternType === "LITERAL"
        ? grant.resourceName === name
        : covers(grant, name) && isWithinReservations(grant.resourceName));
    const { scope, ...owner } = principal;
    if (scope && !scope.some(namesIt) && !isInScope(scope, "ALTER", "CLUSTER", CLUSTER_RESOURCE)) return OUT_OF_SCOPE;
    if (this.isSuperUser(owner) || this.#decideByAcls(owner, "ALTER", "CLUSTER", CLUSTER_RESOURCE).isAllowed)
      return null;
    return this.#aclsOf(owner).some((acl) => acl.permission === "ALLOW" && namesIt(acl)) ? null : RESERVED;
  }

  #decideByAcls(principal: Principal, operation: AclOperation, type: AclResourceType, name: string): Decision {
    const patterns = this.#index.covering(type, name);
    const role = this.#groupRoleOf(principal);
    if (role !== undefined) patterns.push(...role.covering(type, name));
    const texts = [...principalStringsOf(principal), ALL_USERS];
    let allowing: Acl | null = null;
    for (const pattern of patterns)
      for (const text of texts)
        for (const entry of pattern.get(text) ?? []) {
          if (!isForHost(entry, principal)) continue;
          const acl = role?.ofPrincipal(ALL_USERS).includes(entry) ? assignedTo(principal, entry.acl) : entry.acl;
          if (acl.permission === "ALLOW") allowing ??= includesOperation(acl.operation, operation) ? acl : null;
          else if (namesOperation(acl, operation)) return { isAllowed: false, reason: "acl", acl };
        }
    if (allowing !== null) return { isAllowed: true, reason: "acl", acl: allowing };
    const topic = type === "SUBJECT" ? topicOfSubject(name) : null;
    const inherited = topic === null ? null : this.#decideByAcls(principal, operation, "TOPIC", topic);
    if (inherited !== null && inherited !== ALLOWED_BY_DEFAULT) return inherited;
    return this.#settings.allowIfNoAcl && patterns.length === 0 ? ALLOWED_BY_DEFAULT : DENIED_BY_DEFAULT;
  }

  /**
   * The ACLs of a group or a former name become the principal's own, so that evaluating the rules needs no settings.
   */
  #aclsOf(principal: Principal): Acl[] {
    const applying = (index: AclIndex | undefined, text: string) =>
      (index?.ofPrincipal(text) ?? []).filter((entry) => isForHost(entry, principal)).map(({ acl }) => acl);
    const [own = [], former = []] = principalStringsOf(principal).map((text) => applying(this.#index, text));
    const inherited = [...former, ...applying(this.#groupRoleOf(principal), ALL_USERS)];
    return [...own, ...inherited.map((acl) => assignedTo(principal, acl)), ...applying(this.#index, ALL_USERS)];
  }

  /** AC17. The DENYs of a lower role must not restrict a user who was assigned the admin role. */
  #groupRoleOf(principal: Principal): AclIndex | undefined {
    const groups = principal.sso?.groups;
    if (groups === undefined || principalStringsOf(principal).some((text) => this.#isAssignedAdmin(text)))
      return undefined;
    return this.#roles.find(({ role }) => groups.some((group) => this.#settings.groupRoles?.get(group) === role))
      ?.index;
  }

  #isAssignedAdmin(text: string): boolean {
    const entries = this.#index.ofPrincipal(text);
    if (entries.length > 0 && !this.#hasAdminAcls.has(text)) {
      const acls = entries.map(({ acl }) => acl);
      this.#hasAdminAcls.set(text, hasRole(acls, text, "admin"));
    }
    return this.#hasAdminAcls.get(text) === true;
  }
}

/** The principal strings that ACLs can match, including an SSO user's former name (AC18). */
function principalStringsOf({ type, name, sso }: Principal): string[] {
  return userNames(name, sso).map((one) => principalText({ type, name: one }));
}

function assignedTo(principal: Principal, acl: Acl): Acl {
  return { ...acl, principal: principalText(principal) };
}

function isForHost({ host }: IndexedAcl, principal: Principal): boolean {
  return host === "*" || host === principal.host;
}

function namesOperation(acl: Acl, operation: AclOperation): boolean {
  return acl.operation === operation || acl.operation === "ALL";
}

/** Keeps only the resource pattern; the result matches no principal. */
function anonymized(acl: Acl): Acl {
  return { ...acl, principal: "Other:", host: "*", operation: "ALL", permission: "ALLOW" };
}
