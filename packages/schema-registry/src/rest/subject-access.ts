/** What one caller may do with subjects and schemas (SR70 to SR76). Subjects are always in their qualified form. */
import { type AclOperation, type Principal, principalText } from "@vitrine/core";
import { topicsUsing } from "@vitrine/formats/subject-names";
import { denialOf, type Identity } from "@vitrine/http-server";
import { type Authorizer, authorizerOfRules, isAdministrator } from "@vitrine/security";
import { contextOf, nameOf, subjectIn } from "../qualified-subject.ts";
import { type RegistryError, registryErrors } from "../registry-error.ts";
import type { Registry } from "../state/registry.ts";
import type { IdentifiedSchema, SchemaVersion } from "../state/registry-state.ts";
import type { SchemaContent } from "../types.ts";

export class SubjectAccess {
  readonly #identity: Identity;
  #authorizer: Authorizer | undefined;

  constructor(identity: Identity) {
    this.#identity = identity;
  }

  /** For filtering: it records no denial. */
  allows(operation: AclOperation, subject: string): boolean {
    return this.#identity.permissions.allows(operation, "SUBJECT", subject);
  }

  get describesAll(): boolean {
    return this.#identity.permissions.allowsAll("DESCRIBE", "SUBJECT");
  }

  /** Returns the rejection and records the denial, or returns null. */
  require(operation: AclOperation, subject: string): RegistryError | null {
    const problem = denialOf(this.#identity, operation, "SUBJECT", subject);
    return problem && registryErrors.forbidden(`${problem.detail}: ${problem.hint}`);
  }

  /** SR72: an alias needs the permission on both names. */
  requireWithAlias(registry: Registry, operation: AclOperation, subject: string): RegistryError | null {
    return this.require(operation, subject) ?? this.require(operation, registry.resolveAlias(subject));
  }

  /** For changes that reach beyond one subject: the defaults, a context, and IMPORT mode (SR71). */
  requireAllSubjects(action: string): RegistryError | null {
    const { principal, permissions } = this.#identity;
    if (isAdministrator(permissions) || permissions.allowsAll("ALTER_CONFIGS", "SUBJECT")) return null;
    permissions.authorize("ALTER_CONFIGS", "SUBJECT", "*");
    return registryErrors.forbidden(
      `${principalText(principal)} is not authorized to ${action}: ` +
        "it requires an administrator, or ALTER_CONFIGS on all subjects",
    );
  }

  /** The error names no subject, because the caller may not know the schema's subjects. */
  rejectSchema(schema: IdentifiedSchema, label: string): RegistryError {
    const [row] = schema.versions;
    if (row !== undefined) this.require("DESCRIBE", row.subject);
    return registryErrors.forbidden(
      `${principalText(this.#identity.principal)} is not authorized to read the schema ${label}: ` +
        "it requires DESCRIBE on one of its subjects, or READ on a topic that uses it",
    );
  }

  /** SR75: otherwise a reference would make any schema readable. */
  requireReferences(registry: Registry, subject: string, { references }: SchemaContent): RegistryError | null {
    for (const { subject: name, version } of references) {
      const target = subjectIn(contextOf(subject), name);
      const row = registry.state.version(target, version);
      const denial = row !== undefined && this.readsVersion(registry, row) ? null : this.require("DESCRIBE", target);
      if (denial !== null) return denial;
    }
    return null;
  }

  /** SR73, SR74: whether the caller may fetch the schema of these versions by its id or GUID. */
  readsAny(registry: Registry, versions: Iterable<SchemaVersion>): boolean {
    return this.#reads(registry, versions, null);
  }

  /** SR73, SR74: whether the caller may fetch it by subject and version, which deserializers do only for references. */
  readsVersion(registry: Registry, row: SchemaVersion): boolean {
    return this.#reads(registry, [row], row);
  }

  /** Whether one of the versions is readable, or a schema that depends on one. `named` was requested by its subject. */
  #reads(registry: Registry, versions: Iterable<SchemaVersion>, named: SchemaVersion | null): boolean {
    if (this.describesAll) return true;
    // Iterating over a set also visits the items that are added meanwhile.
    const rows = new Set(versions);
    const seen = new Set<IdentifiedSchema>();
    for (const row of rows) {
      if (this.allows("DESCRIBE", row.subject)) return true;
      if (this.#isDenied(row.subject)) continue;
      const topics = topicsUsing(nameOf(row.subject), registry.contentOf(row));
      if (topics === "any" ? row !== named && this.#readsSomeTopic() : this.#readsOneOf(topics)) return true;
      for (const referrer of registry.state.referrers(row.subject, row.version)) {
        if (!seen.has(referrer)) for (const version of referrer.versions) rows.add(version);
        seen.add(referrer);
      }
    }
    return false;
  }

  #readsSomeTopic(): boolean {
    return this.#rules().allowsAny(this.#identity.principal, "READ", "TOPIC");
  }

  #readsOneOf(topics: readonly string[]): boolean {
    return topics.some((topic) => this.#identity.permissions.allows("READ", "TOPIC", topic));
  }

  /** A token's scope is checked before the ACLs, and would hide the DENY. */
  #isDenied(subject: string): boolean {
    const { scope: _scope, ...owner }: Principal = this.#identity.principal;
    const { isAllowed, reason } = this.#rules().decide(owner, "DESCRIBE", "SUBJECT", subject);
    return !isAllowed && reason === "acl";
  }

  #rules(): Authorizer {
    const { principal, permissions } = this.#identity;
    return (this.#authorizer ??= authorizerOfRules(principal, permissions.rules()));
  }
}
