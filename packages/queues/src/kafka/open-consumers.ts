/** The share consumers of all principals in this process. It bounds their number, and closes them for a purge. */
import { type OpenJob, throwProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { tooManyQueues } from "./problems.ts";

/** Each has one share session per leader, of the 2,000 that a broker allows by default. */
const CONSUMERS_MAX = 500;

export interface OpenConsumer {
  /** It is open, and has neither jobs nor receives. */
  readonly isIdle: boolean;
  /** False if its topics were deleted. */
  readonly hasTopic: boolean;
  inFlight(): OpenJob[];
  forgetSettings(): void;
  /** Makes its receipts stale. Resolves when it has left the group. */
  close(): Promise<void>;
}

class OpenConsumers {
  /** With the key of their queue, oldest first. */
  readonly #consumers = new Map<OpenConsumer, string>();
  readonly #changes = new Map<string, Promise<unknown>>();

  add(engine: Engine, queue: string, consumer: OpenConsumer): void {
    if (this.#consumers.size >= CONSUMERS_MAX)
      void (this.#consumers.keys().find(({ isIdle }) => isIdle) ?? throwProblem(tooManyQueues(CONSUMERS_MAX))).close();
    this.#consumers.set(consumer, keyOf(engine, queue));
  }

  remove(consumer: OpenConsumer): void {
    this.#consumers.delete(consumer);
  }

  of(engine: Engine, queue: string): OpenConsumer[] {
    const wanted = keyOf(engine, queue);
    return [...this.#consumers].filter(([, key]) => key === wanted).map(([consumer]) => consumer);
  }

  /** No consumer of the queue may open until this has resolved. */
  pendingChange(engine: Engine, queue: string): Promise<unknown> | undefined {
    return this.#changes.get(keyOf(engine, queue));
  }

  whileClosed<Result>(engine: Engine, queue: string, change: () => Promise<Result>): Promise<Result> {
    const key = keyOf(engine, queue);
    const closing = this.of(engine, queue).map((consumer) => consumer.close());
    const result = Promise.all([this.#changes.get(key) ?? Promise.resolve(), ...closing]).then(change);
    const end = () => this.#changes.get(key) === ended && this.#changes.delete(key);
    const ended: Promise<boolean> = result.then(end, end);
    this.#changes.set(key, ended);
    return result;
  }
}

function keyOf({ clusterId }: Engine, queue: string): string {
  return `${clusterId}/${queue}`;
}

export const openConsumers = new OpenConsumers();
