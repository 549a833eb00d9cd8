/** Users with changeable ACLs, for a server whose callers name themselves: `Authorization: User bob`. */
import type { Acl, AclOperation, AclResourceType } from "@vitrine/core";
import type { Identity } from "@vitrine/http-server";
import { Authorizer, permissionsOf } from "@vitrine/security";
import type { ApiSecurity } from "../src/index.ts";

/** `READ TOPIC orders`, or `DENY ALL TOPIC secret*` for a denied prefix. */
function aclOf(user: string, rule: string): Acl {
  const [operation, resourceType, name = "kafka-cluster"] = rule.replace("DENY ", "").split(" ");
  const isPrefix = name.length > 1 && name.endsWith("*");
  return {
    principal: `User:${user}`,
    host: "*",
    permission: rule.startsWith("DENY") ? "DENY" : "ALLOW",
    operation: operation as AclOperation,
    resourceType: resourceType as AclResourceType,
    resourceName: isPrefix ? name.slice(0, -1) : name,
    patternType: isPrefix ? "PREFIXED" : "LITERAL",
  };
}

const SETTINGS = { superUsers: new Set(["User:alice", "User:ANONYMOUS"]), allowIfNoAcl: false };

/** Alice is a super user. A credential is a user's name with an optional suffix: `bob` or `bob.2`. */
export class Users {
  readonly revoked = new Set<string>();
  readonly security: ApiSecurity = {
    authenticate: ({ headers }) => this.#identityOf(/^User (.+)/.exec(headers.authorization ?? "")?.[1] ?? "ANONYMOUS"),
    authenticateToken: (token) => this.#identityOf(token),
  };
  readonly #acls = new Map<string, Acl[]>();
  #authorizer = new Authorizer([], SETTINGS);

  /** Replaces the user's ACLs. */
  set(user: string, ...rules: string[]): void {
    this.#acls.set(
      user,
      rules.map((rule) => aclOf(user, rule)),
    );
    this.#authorizer = new Authorizer([...this.#acls.values()].flat(), SETTINGS);
  }

  #identityOf(credential: string): Identity {
    const principal = { type: "User", name: credential.split(".")[0]! };
    const permissions = permissionsOf(principal, () => this.#authorizer);
    return {
      principal,
      permissions,
      method: "password",
      expiresMs: null,
      isValid: () => !this.revoked.has(credential),
    };
  }
}
