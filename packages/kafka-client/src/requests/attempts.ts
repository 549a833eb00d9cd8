/**
 * Tracks the outcome of one operation across its attempts. A failed retry does not show whether an earlier attempt was
 * applied, so once any attempt has an unknown outcome, every failure of the operation has an unknown outcome too.
 */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { CallFailure } from "@vitrine/kafka-client/engine";
import { fail, type Failure, failureOf } from "../failure.ts";

/**
 * Results after which a change may still take effect. Controllers, coordinators and leaders return the same error if
 * they lack their role before appending a change, and if they lose it while the change is being replicated.
 */
const UNKNOWN_OUTCOME: ReadonlySet<ErrorName | CallFailure> = new Set<ErrorName | CallFailure>([
  "disconnected",
  "timeout",
  "REQUEST_TIMED_OUT",
  "NETWORK_EXCEPTION",
  "UNKNOWN_SERVER_ERROR",
  "KAFKA_STORAGE_ERROR",
  "NOT_CONTROLLER",
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_LEADER_OR_FOLLOWER",
  // InitProducerId returns it after it has started to abort the open transaction.
  "CONCURRENT_TRANSACTIONS",
]);

export class Attempts {
  #mayBeApplied = false;

  get mayBeApplied(): boolean {
    return this.#mayBeApplied;
  }

  /** Records how a request that carried the change ended. */
  record(result: ErrorName | CallFailure): void {
    this.#mayBeApplied ||= UNKNOWN_OUTCOME.has(result);
  }

  /** The failure of the whole operation, given that of its last attempt. */
  failure(last: Failure): Failure {
    if (!this.#mayBeApplied || last.sideEffects !== "none") return last;
    const caveat = "an unconfirmed attempt may have been applied, so check before retrying";
    return { ...last, message: `${last.message.replace(/\.$/, "")}; ${caveat}`, sideEffects: "possible" };
  }

  /** Fails if the response reports any error although an earlier attempt may have been applied. */
  checkResponse(response: unknown, errorPrefix: string): void {
    const found = this.#mayBeApplied ? firstErrorIn(response) : null;
    if (found !== null) fail(this.failure(failureOf(found.error, `${errorPrefix}: ${found.message}`)));
  }
}

/** Kafka's responses report errors at any depth, in fields called `errorCode`. */
function firstErrorIn(value: unknown): { readonly error: ErrorName; readonly message: string } | null {
  if (typeof value !== "object" || value === null) return null;
  const { errorCode = 0, errorMessage } = value as { errorCode?: number; errorMessage?: string | null };
  if (errorCode !== 0) {
    const { name, message } = errorFromCode(errorCode);
    return { error: name, message: errorMessage || message };
  }
  for (const member of Object.values(value)) {
    const found = firstErrorIn(member);
    if (found !== null) return found;
  }
  return null;
}
