/** The recent denials of one process, for the console. */
import { type Acl, type AclOperation, type AclResourceType, type Principal, principalText } from "@vitrine/core";
import type { Decision } from "./authorizer.ts";

export interface DeniedOperation {
  readonly principal: Principal;
  readonly operation: AclOperation;
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly decision: Decision;
}

export type DenialReporter = (denied: DeniedOperation) => void;

export interface Denial {
  readonly principal: string;
  readonly host: string | null;
  readonly operation: AclOperation;
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly reason: Decision["reason"];
  /** The DENY ACL, if one decided. */
  readonly acl: Acl | null;
  /** The most recent request: a Kafka API such as `Produce`, or an interface such as `HTTP`. */
  readonly request: string;
  readonly count: number;
  /** Wall clock, milliseconds since 1970. */
  readonly firstMs: number;
  readonly lastMs: number;
}

const DENIALS_MAX = 500;
/** Longer than any topic name; group names and subjects are chosen freely. */
const NAME_CHARACTERS_MAX = 500;

/** A bounded log that counts repeated denials (AC13). */
export class DenialLog {
  /** Least recent first. */
  readonly #denials = new Map<string, Denial>();

  /** Returns the entry. Its count is 1 unless the same denial is already in the log. */
  add(
    { principal, operation, resourceType, resourceName, decision }: DeniedOperation,
    request: string,
    wallMs: number,
  ): Denial {
    const fields = {
      principal: principalText(principal).slice(0, NAME_CHARACTERS_MAX),
      host: principal.host ?? null,
      operation,
      resourceType,
      resourceName: resourceName.slice(0, NAME_CHARACTERS_MAX),
      reason: decision.reason,
    };
    const key = denialKey(fields);
    const { count = 0, firstMs = wallMs } = this.#denials.get(key) ?? {};
    const denial = { ...fields, acl: decision.acl, request, count: count + 1, firstMs, lastMs: wallMs };
    this.#denials.delete(key);
    this.#denials.set(key, denial);
    if (this.#denials.size > DENIALS_MAX) this.#evictFor(fields.principal);
    return denial;
  }

  /** A principal with more than half of the log replaces its own entries, so that it cannot displace all others. */
  #evictFor(principal: string): void {
    const own: string[] = [];
    this.#denials.forEach((denial, key) => denial.principal === principal && own.push(key));
    this.#denials.delete(own.length > DENIALS_MAX / 2 ? own[0]! : this.#denials.keys().next().value!);
  }

  list(): Denial[] {
    return [...this.#denials.values()];
  }
}

/** Combines the logs of several processes, most recent first. */
export function mergeDenials(denials: readonly Denial[]): Denial[] {
  const merged = new Map<string, Denial>();
  for (const denial of denials.toSorted((a, b) => b.lastMs - a.lastMs)) {
    const key = denialKey(denial);
    const later = merged.get(key);
    const firstMs = Math.min(denial.firstMs, later?.firstMs ?? Infinity);
    merged.set(key, { ...(later ?? denial), count: denial.count + (later?.count ?? 0), firstMs });
  }
  return [...merged.values()];
}

function denialKey(denial: Omit<Denial, "acl" | "request" | "count" | "firstMs" | "lastMs">): string {
  const { principal, host, operation, resourceType, resourceName, reason } = denial;
  return JSON.stringify([principal, host, operation, resourceType, resourceName, reason]);
}
