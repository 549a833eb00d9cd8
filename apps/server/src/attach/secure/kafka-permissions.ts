/**
 * One user's permissions on an attached cluster. `allows` guards cached state, so it needs Kafka's confirmation.
 * `authorize` guards requests that Kafka checks again, so it rejects only what Kafka is known to deny.
 */
import {
  type AclOperation,
  type AclResourceType,
  isInternalTopic,
  LruMap,
  type Principal,
  principalText,
} from "@vitrine/core";
import { authorizerOfRules, type Decision, type PermissionRules, type Permissions } from "@vitrine/security";
import {
  type Access,
  aclsOfAccess,
  decideAccess,
  HIDDEN,
  isNamedType,
  isSameAccess,
  NAMED_TYPES,
  type NamedType,
  NO_ACCESS,
} from "./kafka-access.ts";
import type { AccessReader } from "./read-access.ts";

const TRACKED_MAX = 1_000;
const TRACKED_MS = 5 * 60_000;
/** Each probe of a denied name adds a line to the broker's authorizer log. */
const DENIED_TRACKED_MS = 10_000;
const NAME_CHARACTERS_MAX = 1_000;
const TOPIC_NAME = /^[\w.-]{1,249}$/;
/** Names may be added while a refresh is probing. */
const PROBE_ROUNDS_MAX = 3;

interface Batch {
  readonly names: Set<string>;
  readonly done: Promise<void>;
}

export class KafkaPermissions implements Permissions {
  readonly #principal: Principal;
  readonly #reader: AccessReader;
  readonly #nowMs: () => number;
  /** Names that are in use but may not be listed, with their last use. */
  readonly #tracked: Readonly<Record<NamedType, Map<string, number>>> = {
    TOPIC: new LruMap(TRACKED_MAX),
    GROUP: new LruMap(TRACKED_MAX),
    TRANSACTIONAL_ID: new LruMap(TRACKED_MAX),
  };
  readonly #batches = new Map<NamedType, Batch>();
  #access = NO_ACCESS;
  #derived: { readonly rules: PermissionRules; readonly authorizer: ReturnType<typeof authorizerOfRules> } | null =
    null;

  constructor(principal: Principal, reader: AccessReader, nowMs = () => performance.now()) {
    this.#principal = principal;
    this.#reader = reader;
    this.#nowMs = nowMs;
  }

  get version(): Access {
    return this.#access;
  }

  allows(operation: AclOperation, type: AclResourceType, name: string): boolean {
    if (type === "SUBJECT") return this.#derive().authorizer.allows(this.#principal, operation, type, name);
    return decideAccess(this.#access, operation, type, name) === "allowed";
  }

  /** Kafka does not report whether a resource is missing from a listing. */
  allowsAll(): boolean {
    return false;
  }

  authorize(operation: AclOperation, type: AclResourceType, name: string): Decision {
    if (isNamedType(type)) void this.resolve(type, name);
    const isAllowed =
      type === "SUBJECT"
        ? this.allows(operation, type, name)
        : decideAccess(this.#access, operation, type, name) !== "denied";
    return { isAllowed, reason: isAllowed ? "acl" : "no-acl", acl: null };
  }

  rules(): PermissionRules {
    return this.#derive().rules;
  }

  /** Queries Kafka about a name that it has not reported on. Returns null if there is nothing to wait for. */
  resolve(type: NamedType, name: string): Promise<void> | null {
    if (!this.#track(type, name) || this.#access[type].has(name)) return null;
    const batch = this.#batches.get(type) ?? this.#beginBatch(type);
    if (batch.names.size < TRACKED_MAX) batch.names.add(name);
    return batch.done;
  }

  /** Returns false if no broker responded. Calls must not overlap. */
  async refresh(): Promise<boolean> {
    const listed = await this.#reader.list();
    if (listed === null) return false;
    const next = { ...listed };
    await Promise.all(NAMED_TYPES.map(async (type) => (next[type] = await this.#withTracked(type, listed[type]))));
    this.#publish(next);
    return true;
  }

  /** The names of one request share a probe. */
  #beginBatch(type: NamedType): Batch {
    const names = new Set<string>();
    const done = Promise.resolve().then(async () => {
      this.#batches.delete(type);
      const found = await this.#reader.probe(type, [...names]);
      this.#publish({ ...this.#access, [type]: new Map([...found, ...this.#access[type]]) });
    });
    this.#batches.set(type, { names, done });
    return { names, done };
  }

  async #withTracked(type: NamedType, listed: ReadonlyMap<string, number>): Promise<ReadonlyMap<string, number>> {
    const tracked = this.#tracked[type];
    const before = this.#access[type];
    // Only a probe distinguishes a deleted resource, whose last events stay visible, from one that is now denied.
    for (const name of before.keys()) if (!listed.has(name) && !tracked.has(name)) this.#track(type, name);
    for (const [name, usedMs] of tracked)
      if (this.#nowMs() - usedMs > (before.get(name) === HIDDEN ? DENIED_TRACKED_MS : TRACKED_MS)) tracked.delete(name);
    const all = new Map(listed);
    const probed = new Set<string>();
    for (let round = 0; round < PROBE_ROUNDS_MAX; round++) {
      const names = [...tracked.keys()].filter((name) => !listed.has(name) && !probed.has(name));
      if (names.length === 0) break;
      for (const name of names) probed.add(name);
      for (const [name, operations] of await this.#reader.probe(type, names)) all.set(name, operations);
    }
    return all;
  }

  /** Returns false for a name that must not be probed. Before Kafka 2.8, naming an internal topic creates it. */
  #track(type: NamedType, name: string): boolean {
    const isValid = type === "TOPIC" ? TOPIC_NAME.test(name) && !isInternalTopic(name) : name !== "";
    if (!isValid || name.length > NAME_CHARACTERS_MAX) return false;
    this.#tracked[type].set(name, this.#nowMs());
    return true;
  }

  #publish(access: Access): void {
    if (isSameAccess(access, this.#access)) return;
    this.#access = access;
    this.#derived = null;
  }

  #derive() {
    if (this.#derived !== null) return this.#derived;
    const acls = aclsOfAccess(this.#access, principalText(this.#principal));
    const rules = { isSuperUser: false, allowIfNoAcl: false, acls };
    return (this.#derived = { rules, authorizer: authorizerOfRules(this.#principal, rules) });
  }
}
