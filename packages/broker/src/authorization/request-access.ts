/** The permissions of one request's principal. */
import {
  ACL_OPERATION_CODES,
  type AclOperation,
  type AclResourceType,
  CLUSTER_RESOURCE,
  type Principal,
  principalText,
} from "@vitrine/core";
import { apiName } from "@vitrine/protocol/types";
import { type Authorizer, type Decision, type DeniedOperation, OPERATIONS_OF } from "@vitrine/security";

/** A request can name a million resources, and each new denial is a line in the log. */
const RECORDED_DENIALS_MAX = 20;

interface AccessSource {
  readonly authorizer: Authorizer;
  queueOfHiddenGroup(groupId: string): string | null;
  recordDenial(denied: DeniedOperation, request: string): void;
}

export class RequestAccess {
  readonly #source: AccessSource;
  readonly #principal: Principal;
  readonly #apiKey: number;
  #recordedCount = 0;
  #readable: { readonly authorizer: Authorizer; readonly byTopic: Map<string, boolean> } | null = null;

  constructor(source: AccessSource, principal: Principal, apiKey: number) {
    this.#source = source;
    this.#principal = principal;
    this.#apiKey = apiKey;
  }

  get principal(): Principal {
    return this.#principal;
  }

  get principalText(): string {
    return principalText(this.#principal);
  }

  /** For a check that filters a list, fills a field or has an alternative. It records no denial (BA4). */
  allows(operation: AclOperation, type: AclResourceType, name = CLUSTER_RESOURCE): boolean {
    return this.#decide(operation, type, name).isAllowed;
  }

  allowsAny(operation: AclOperation, type: AclResourceType): boolean {
    return this.#source.authorizer.allowsAny(this.#principal, operation, type);
  }

  /** For a check that rejects the request or one of its items. It records the denial (BA4). */
  check(operation: AclOperation, type: AclResourceType, name = CLUSTER_RESOURCE): boolean {
    const decision = this.#decide(operation, type, name);
    if (!decision.isAllowed) this.#record(operation, type, name, decision);
    return decision.isAllowed;
  }

  /** A fetch checks its partitions each time it wakes, so the result is cached until the ACLs change. */
  checkTopicRead(name: string): boolean {
    const { authorizer } = this.#source;
    if (this.#readable?.authorizer !== authorizer) this.#readable = { authorizer, byTopic: new Map() };
    const { byTopic } = this.#readable;
    return byTopic.getOrInsertComputed(name, () => this.check("READ", "TOPIC", name));
  }

  /** Only a super user may change the password of a super user, and not with a limited token (BA9). */
  checkPasswordChange(user: string): boolean {
    const { authorizer } = this.#source;
    if (!authorizer.isSuperUser({ type: "User", name: user })) return true;
    if (authorizer.isSuperUser(this.#principal) && this.#principal.scope === undefined) return true;
    this.#record("ALTER", "USER", `User:${user}`, { isAllowed: false, reason: "super-user", acl: null });
    return false;
  }

  /** The value of an authorized-operations field: one bit per operation code. */
  operations(type: AclResourceType, name = CLUSTER_RESOURCE): number {
    let bits = 0;
    for (const operation of OPERATIONS_OF[type])
      if (this.allows(operation, type, name)) bits |= 1 << ACL_OPERATION_CODES[operation];
    return bits;
  }

  /** The error message of a denial. It omits the resource's name, which the principal may know only by its id. */
  message(operation: AclOperation, type: AclResourceType): string {
    const resource = type === "CLUSTER" ? "the cluster" : `this ${type.toLowerCase().replace("_", " ")}`;
    return `${this.principalText} is not authorized: this needs the ${operation} permission on ${resource}`;
  }

  #decide(operation: AclOperation, type: AclResourceType, name: string): Decision {
    const { authorizer } = this.#source;
    const own = authorizer.decide(this.#principal, operation, type, name);
    if (type !== "GROUP" || (own.reason !== "no-acl" && own.reason !== "token-scope")) return own;
    const queue = this.#source.queueOfHiddenGroup(name);
    if (queue === null) return own;
    // BA15. A token's scope is checked first, and would mask a DENY for its owner.
    const { scope: _scope, ...owner } = this.#principal;
    const unscoped = authorizer.decide(owner, operation, type, name);
    if (!unscoped.isAllowed && unscoped.reason !== "no-acl") return unscoped;
    return authorizer.decide(this.#principal, operation, type, queue);
  }

  #record(operation: AclOperation, resourceType: AclResourceType, resourceName: string, decision: Decision): void {
    if (this.#recordedCount++ >= RECORDED_DENIALS_MAX) return;
    const denied = { principal: this.#principal, operation, resourceType, resourceName, decision };
    this.#source.recordDenial(denied, apiName(this.#apiKey));
  }
}
