/** Sends audit log entries to the controller for actions that it did not perform itself. */
import { actionNote, type ActionNote, type Broker, type ChannelResult } from "@vitrine/broker";
import type { Caller } from "@vitrine/engine";

const INCREMENTAL_ALTER_CONFIGS = 44;
const TIMEOUT_MS = 5_000;
const PAUSE_MS = 500;
/** Long enough for a new controller to record that the previous one was stopped. */
const ATTEMPTS = 20;
/** The most entries that wait for a controller; further entries are dropped. */
const WAITING_MAX = 100;

export class NotedActions {
  readonly #broker: Broker;
  #waiting = 0;

  constructor(broker: Broker) {
    this.#broker = broker;
  }

  add(caller: Caller, note: ActionNote): void {
    if (caller.actor === undefined || this.#waiting >= WAITING_MAX) return;
    this.#waiting++;
    this.#send(caller, note, ATTEMPTS);
  }

  #send(caller: Caller, note: ActionNote, attempts: number): void {
    const onResult = (result: ChannelResult) => {
      // After any other failure it may have been written.
      const again = !result.ok && (result.reason === "no-controller" || result.reason === "refused") && attempts > 1;
      if (again) setTimeout(() => this.#send(caller, note, attempts - 1), PAUSE_MS).unref();
      else this.#waiting--;
    };
    this.#broker.callController(INCREMENTAL_ALTER_CONFIGS, actionNote(note), TIMEOUT_MS, onResult, caller);
  }
}
