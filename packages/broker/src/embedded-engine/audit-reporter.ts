/** Sends audit log entries to the controller for actions that it did not perform itself. */
import type { AuditEntry } from "@vitrine/protocol/types";
import type { Logger } from "@vitrine/core";
import { auditEntryRequest, type Broker, type ChannelResult } from "@vitrine/broker";
import type { Caller } from "@vitrine/kafka-client/engine";

const INCREMENTAL_ALTER_CONFIGS = 44;
const TIMEOUT_MS = 5_000;
const PAUSE_MS = 500;
/** Long enough for a new controller to record that the previous one was stopped. */
const ATTEMPTS = 20;
/** The most entries that wait for a controller; further entries go to the process's log. */
const WAITING_MAX = 1_000;
/** The controller stores this many changes of an entry. */
const LOGGED_CHANGES_MAX = 100;

export class AuditReporter {
  readonly #broker: Pick<Broker, "callController">;
  readonly #logger: Logger | undefined;
  #waiting = 0;
  #dropped = 0;

  constructor(broker: Pick<Broker, "callController">, logger: Logger | undefined) {
    this.#broker = broker;
    this.#logger = logger;
  }

  add(caller: Caller, entry: AuditEntry): void {
    if (caller.actor === undefined) return;
    if (this.#waiting >= WAITING_MAX) return this.#drop(caller, entry, `${WAITING_MAX} entries are already waiting`);
    this.#waiting++;
    this.#send(caller, entry, ATTEMPTS);
  }

  #send(caller: Caller, entry: AuditEntry, attempts: number): void {
    const onResult = (result: ChannelResult) => {
      const failure = failureOf(result);
      // After any other failure the entry may have been written, so it is not retried.
      if ((failure === "no-controller" || failure === "refused") && attempts > 1)
        return void setTimeout(() => this.#send(caller, entry, attempts - 1), PAUSE_MS).unref();
      this.#waiting--;
      if (failure !== null) this.#drop(caller, entry, failure);
    };
    this.#broker.callController(INCREMENTAL_ALTER_CONFIGS, auditEntryRequest(entry), TIMEOUT_MS, onResult, caller);
  }

  #drop({ actor }: Caller, { action, changes }: AuditEntry, reason: string): void {
    const entry = JSON.stringify({ actor, action, changes: changes.slice(0, LOGGED_CHANGES_MAX) });
    this.#logger?.("warn", `an audit log entry was not confirmed (${++this.#dropped} so far): ${reason}: ${entry}`);
  }
}

function failureOf(result: ChannelResult) {
  if (!result.ok) return result.reason;
  // Only a node that is not the active controller responds with a row.
  return (result.body as { readonly responses: readonly unknown[] }).responses.length > 0 ? "no-controller" : null;
}
