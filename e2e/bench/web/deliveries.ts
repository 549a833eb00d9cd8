/** Checks that each record reaches each of its subscribers exactly once, and records the latencies. */
import { build } from "hdr-histogram-js";

export const RECORD_BYTES = 100;
const MARK = "N=";

export const recordText = (record: number) => `${MARK}${record};`.padEnd(RECORD_BYTES, "x");

export interface Audience {
  readonly subscribers: number;
  /** Record n goes only to subscriber n modulo their number. */
  readonly isKeyed: boolean;
}

export class Deliveries {
  readonly #audience: Audience;
  readonly #records: { readonly sentMs: number; readonly arrived: Uint8Array }[] = [];
  readonly #latencyUs = build();
  #missing = 0;
  #unexpected = 0;

  constructor(audience: Audience) {
    this.#audience = audience;
  }

  get missing(): number {
    return this.#missing;
  }

  /** Missing, duplicate and misdirected deliveries. */
  get wrong(): number {
    return this.#missing + this.#unexpected;
  }

  /** Registers the next record and returns its number. */
  add(sentMs: number): number {
    const arrived = new Uint8Array(this.#audience.isKeyed ? 1 : this.#audience.subscribers);
    this.#missing += arrived.length;
    return this.#records.push({ sentMs, arrived }) - 1;
  }

  /** Finds the records in a message of any protocol, so that every system costs the load generator the same. */
  receive(subscriber: number, message: string, nowMs: number): void {
    const { isKeyed, subscribers } = this.#audience;
    const slot = isKeyed ? 0 : subscriber;
    for (let at = message.indexOf(MARK); at !== -1; at = message.indexOf(MARK, at + 1)) {
      const number = Number(message.slice(at + MARK.length, message.indexOf(";", at)));
      const record = this.#records[number];
      if (record?.arrived[slot] !== 0 || (isKeyed && number % subscribers !== subscriber)) {
        this.#unexpected++;
        continue;
      }
      record.arrived[slot] = 1;
      this.#missing--;
      this.#latencyUs.recordValue(Math.max(0, Math.round((nowMs - record.sentMs) * 1000)));
    }
  }

  resetLatencies(): void {
    this.#latencyUs.reset();
  }

  latencyMs(percentile: number): number {
    return this.#latencyUs.getValueAtPercentile(percentile) / 1000;
  }
}
