import { fetch, fetchOutcome } from "./client-requests.ts";
import type { ClientPorts, Target } from "./client-ports.ts";

/** A simulated consumer that reads one partition from the beginning. */
export class Reader {
  readonly #ports: ClientPorts;
  readonly #name: string;
  readonly #target: Target;
  readonly #onEnd: (() => void) | null;
  #offset = 0;

  constructor(ports: ClientPorts, name: string, target: Target, onEnd: (() => void) | null = null) {
    this.#ports = ports;
    this.#name = name;
    this.#target = target;
    this.#onEnd = onEnd;
    ports.history.push({ f: "assign", process: name, key: `${target.topic}-${target.partition}`, offset: 0 });
  }

  next(): void {
    const { cluster, time, rng } = this.#ports;
    if (!this.#onEnd && !this.#ports.isReading()) return;
    const leader = this.#ports.believedLeader(this.#target);
    const at = this.#offset;
    cluster.call(leader, fetch(this.#target, at, this.#onEnd ? 0 : 150), 1200, (result) => {
      if (!result.ok) return void time.after(rng.between(5, 80), () => this.next());
      const { error, highWatermark, records } = fetchOutcome(result.body, at);
      this.#recordPoll(records);
      const isAtEnd = this.#onEnd && error === "NONE" && records.length === 0 && this.#offset >= highWatermark;
      if (isAtEnd) this.#onEnd?.();
      else time.after(records.length > 0 ? rng.between(0, 5) : rng.between(5, 60), () => this.next());
    });
  }

  #recordPoll(records: readonly { readonly offset: number; readonly value: string }[]): void {
    const last = records.at(-1);
    if (!last) return;
    const key = `${this.#target.topic}-${this.#target.partition}`;
    this.#ports.history.push({
      f: "poll",
      process: this.#name,
      records: records.map((record) => ({ key, ...record })),
    });
    this.#offset = last.offset + 1;
  }
}
