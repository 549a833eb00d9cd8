/** A node's authorizer, which follows the ACLs in its metadata image, and its log of denials. */
import { aclText, ANONYMOUS, isBlocked, isNode, NODE_PRINCIPAL, type Principal, principalText } from "@vitrine/core";
import { configOf, DEAD_LETTER_TOPIC, type MetadataImage, storedUserStates, userStateOf } from "@vitrine/metadata";
import { Authorizer, type AuthorizerSettings, DenialLog, type DeniedOperation } from "@vitrine/security";
import type { Runtime } from "../runtime/runtime.ts";
import { authorizerSettings, hasAuthorizer } from "./authorizer-settings.ts";
import { RequestAccess } from "./request-access.ts";

/** A user without any permission can cause denials, which must not displace the rest of the log. */
const LOG_WINDOW_MS = 10_000;
const LINES_PER_WINDOW_MAX = 100;

export class AccessControl {
  /** Whether `authorizer.class.name` is set. If not, everything is allowed and `authorizer` must not be used. */
  readonly isEnabled: boolean;
  readonly denials = new DenialLog();
  readonly #runtime: Runtime;
  readonly #image: () => MetadataImage;
  readonly #settings: AuthorizerSettings;
  #indexed: { readonly acls: MetadataImage["acls"]; readonly states: object; readonly authorizer: Authorizer } | null =
    null;
  #checkedImage: MetadataImage | null = null;
  #logWindow = { endMs: -Infinity, lines: 0 };
  #suppressedLines = 0;
  #hasWarnedAboutMismatch = false;

  constructor(runtime: Runtime, image: () => MetadataImage) {
    this.#runtime = runtime;
    this.#image = image;
    this.isEnabled = hasAuthorizer(runtime.config.properties);
    this.#settings = authorizerSettings(runtime.config.properties);
  }

  /** The principal of this process's background work. Without an authorizer it is anonymous, like every client. */
  get ownPrincipal(): Principal {
    return this.isEnabled ? NODE_PRINCIPAL : ANONYMOUS;
  }

  /** null: nothing needs to be checked, because there is no authorizer or the request is the cluster's own. */
  of(principal: Principal, apiKey: number): RequestAccess | null {
    if (!this.isEnabled || (isNode(principal) && principal.scope === undefined)) return null;
    return new RequestAccess(this, principal, apiKey);
  }

  /** The queue whose redrives use this group (BA15); null for any other group. */
  queueOfHiddenGroup(groupId: string): string | null {
    const queue = groupId.replace(/\.redrive(?:\.lock)?$/, "");
    return queue !== groupId && configOf(this.#image(), "group", queue).get(DEAD_LETTER_TOPIC) ? queue : null;
  }

  warnAboutSettings(): void {
    if (!this.isEnabled || !this.#settings.superUsers.has(principalText(ANONYMOUS))) return;
    this.#runtime.logger("warn", "super.users contains User:ANONYMOUS: every unauthenticated client may do everything");
  }

  /** Logs once that other nodes have an authorizer and this one has none (BA12). */
  warnAboutMismatch(message: string): void {
    if (!this.#hasWarnedAboutMismatch) this.#runtime.logger("error", message);
    this.#hasWarnedAboutMismatch = true;
  }

  /** The same object until an ACL or a user's state changes. */
  get authorizer(): Authorizer {
    const image = this.#image();
    if (image === this.#checkedImage && this.#indexed !== null) return this.#indexed.authorizer;
    this.#checkedImage = image;
    const { acls } = image;
    const states = storedUserStates(image);
    if (this.#indexed?.acls !== acls || this.#indexed.states !== states) {
      const blockedUsers = new Set(states.keys().filter((name) => isBlocked(userStateOf(image, name))));
      this.#indexed = { acls, states, authorizer: new Authorizer(acls.values(), { ...this.#settings, blockedUsers }) };
    }
    return this.#indexed.authorizer;
  }

  /** `request` is a Kafka API's name or `HTTP`. A repeated denial is logged when its count reaches a power of ten. */
  recordDenial(denied: DeniedOperation, request: string): void {
    const denial = this.denials.add(denied, request, this.#runtime.clock.wallMs());
    if (!/^10*$/.test(String(denial.count))) return;
    const nowMs = this.#runtime.clock.nowMs();
    if (nowMs >= this.#logWindow.endMs) this.#logWindow = { endMs: nowMs + LOG_WINDOW_MS, lines: 0 };
    if (++this.#logWindow.lines > LINES_PER_WINDOW_MAX) {
      this.#suppressedLines++;
      return;
    }
    const suppressed = this.#suppressedLines;
    this.#suppressedLines = 0;
    const { principal, operation, resourceType, resourceName, host, count, acl, reason } = denial;
    const fields = {
      host,
      request,
      count,
      rule: acl === null ? reason : aclText(acl),
      ...(suppressed > 0 && { suppressed }),
    };
    this.#runtime.logger("info", `denied ${principal} ${operation} on ${resourceType} ${resourceName}`, fields);
  }
}
