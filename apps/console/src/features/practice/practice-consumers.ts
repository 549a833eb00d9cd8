/** Runs a page's practice consumers: real members of a group of their own, each with its own connection. */
import { type GroupHandle, joinGroup, type LiveSocket } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { openSocket } from "../../live/open-socket.ts";
import { problemText } from "../../rest/problem-error.ts";

export const CONSUMERS_MAX = 6;
const PROCESSING_MS = 40;
const SLOW_PROCESSING_MS = 1_500;
/**
 * A rebalance waits until each member has processed what it has received. With this few records in hand, a slow member
 * delays it by seconds at most, and a busy topic cannot flood the page.
 */
const CREDIT = { records: 2, bytes: 1_048_576 };

export interface Consumer {
  readonly number: number;
  readonly memberId: string | null;
  /** Null until it is assigned partitions, and again during a rebalance. */
  readonly partitions: readonly number[] | null;
  readonly isSlow: boolean;
}

export interface ConsumersState {
  readonly consumers: readonly Consumer[];
  /** Why the latest consumer that failed has stopped. */
  readonly error: string | null;
}

export class PracticeConsumers {
  readonly store = createStore<ConsumersState>(() => ({ consumers: [], error: null }));
  /** Random, so that it is neither an application's group nor that of another page. */
  readonly group = `console-practice-${crypto.getRandomValues(new Uint32Array(2)).reduce(appendBase36, "")}`;
  readonly #topic: string;
  readonly #running = new Map<number, { readonly socket: LiveSocket; readonly member: GroupHandle }>();

  constructor(topic: string) {
    this.#topic = topic;
  }

  add(): void {
    if (this.#running.size >= CONSUMERS_MAX) return;
    const number = Math.max(0, ...this.#running.keys()) + 1;
    const socket = openSocket("vitrine-console/practice");
    const member = joinGroup(
      socket,
      {
        group: this.group,
        topics: [this.#topic],
        from: "latest",
        credit: CREDIT,
        preview: 16,
        // The server ends the member and the group when the connection closes, so even a crashed page leaves nothing.
        graceMs: 0,
        temporary: true,
      },
      {
        records: async ({ records }) => {
          for (let left = records.length; left > 0; left--) await this.#process(number);
        },
        assigned: ({ partitions, memberId }) =>
          this.#update(number, { memberId, partitions: Object.values(partitions).flat() }),
        revoked: () => this.#update(number, { partitions: null }),
        failed: (problem) => {
          this.remove(number);
          this.store.setState({ error: `Consumer ${number} stopped. ${problemText(problem)}` });
        },
      },
    );
    this.#running.set(number, { socket, member });
    const consumer = { number, memberId: null, partitions: null, isSlow: false };
    this.store.setState(({ consumers }) => ({ consumers: [...consumers, consumer], error: null }));
    socket.start();
  }

  setSlow(number: number, isSlow: boolean): void {
    this.#update(number, { isSlow });
  }

  remove(number: number): void {
    const running = this.#running.get(number);
    this.#running.delete(number);
    running?.member.close();
    running?.socket.stop();
    this.store.setState(({ consumers }) => ({ consumers: consumers.filter((one) => one.number !== number) }));
  }

  stop(): void {
    for (const number of this.#running.keys()) this.remove(number);
  }

  #process(number: number): Promise<void> {
    const isSlow = this.store.getState().consumers.some((one) => one.number === number && one.isSlow);
    return new Promise((done) => setTimeout(done, isSlow ? SLOW_PROCESSING_MS : PROCESSING_MS));
  }

  #update(number: number, change: Partial<Consumer>): void {
    this.store.setState(({ consumers }) => ({
      consumers: consumers.map((one) => (one.number === number ? { ...one, ...change } : one)),
    }));
  }
}

function appendBase36(text: string, value: number): string {
  return text + value.toString(36);
}
