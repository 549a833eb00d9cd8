/** A node's authorizer, which follows the ACLs in its metadata image, and its log of denials. */
import { aclText } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { Authorizer, type AuthorizerSettings, DenialLog, type DeniedOperation } from "@vitrine/security";
import type { Runtime } from "../runtime/runtime.ts";

export class AccessControl {
  /** Whether `authorizer.class.name` is set. Otherwise everything is allowed, and `authorizer` must not be asked. */
  readonly isEnabled: boolean;
  readonly denials = new DenialLog();
  readonly #runtime: Runtime;
  readonly #image: () => MetadataImage;
  readonly #settings: AuthorizerSettings;
  #indexed: { readonly acls: MetadataImage["acls"]; readonly authorizer: Authorizer } | null = null;

  constructor(runtime: Runtime, image: () => MetadataImage) {
    const setting = (name: string) => runtime.config.properties.get(name)?.trim() ?? "";
    this.#runtime = runtime;
    this.#image = image;
    this.isEnabled = setting("authorizer.class.name") !== "";
    const superUsers = setting("super.users").split(";");
    this.#settings = {
      superUsers: new Set(superUsers.map((user) => user.trim()).filter((user) => user !== "")),
      allowIfNoAcl: setting("allow.everyone.if.no.acl.found").toLowerCase() === "true",
    };
  }

  /** The same object until an ACL changes. */
  get authorizer(): Authorizer {
    const { acls } = this.#image();
    if (this.#indexed?.acls !== acls)
      this.#indexed = { acls, authorizer: new Authorizer(acls.values(), this.#settings) };
    return this.#indexed.authorizer;
  }

  /** `request` is a Kafka API's name or `HTTP`. A repeated denial is logged at every tenfold count. */
  recordDenial(denied: DeniedOperation, request: string): void {
    const denial = this.denials.add(denied, request, this.#runtime.clock.wallMs());
    if (!/^10*$/.test(String(denial.count))) return;
    const { principal, operation, resourceType, resourceName, host, count, acl, reason } = denial;
    const fields = { host, request, count, rule: acl === null ? reason : aclText(acl) };
    this.#runtime.logger("info", `denied ${principal} ${operation} on ${resourceType} ${resourceName}`, fields);
  }
}
