/** Decides which client requests wait while the cluster starts or is reset (IN16 to IN19). One per process. */
import type { Broker } from "@vitrine/broker";
import type { ClientHold as HttpClientHold } from "@vitrine/http-api";

/** Plain JSON, which the supervisor sends to its children. */
export interface Hold {
  /** For `/readyz` and errors: completes "waiting for". */
  readonly waitingFor: string;
  /** null: every request waits (IN17). */
  readonly only: HeldTopics | null;
}

/** With existing data, only requests for topics that are not yet initialized have to wait (IN18). */
interface HeldTopics {
  /** Requests that name one of these wait while it is missing. null: any topic. */
  readonly missing: readonly string[] | null;
  /** Writes to these wait. */
  readonly unseeded: readonly string[];
}

/** Shorter than the default request timeout of Kafka clients. */
const WAIT_MAX_MS = 25_000;

export class ClientHold implements HttpClientHold {
  #hold: Hold | null = null;
  #exists: (topic: string) => boolean = () => false;
  readonly #waiters = new Set<() => void>();

  get waitingFor(): string | null {
    return this.#hold?.waitingFor ?? null;
  }

  /** Takes the existing topics from this process's metadata. */
  follow(broker: Pick<Broker, "image" | "onDelta">): void {
    this.#exists = (topic) => broker.image.topicsByName.has(topic);
    broker.onDelta(() => this.#recheck());
  }

  set(hold: Hold | null): void {
    this.#hold = hold;
    this.#recheck();
  }

  #recheck(): void {
    for (const check of this.#waiters) check();
  }

  blocks(topic: string | null, isWrite: boolean): boolean {
    if (this.#hold === null) return false;
    const { only } = this.#hold;
    if (only === null) return true;
    if (topic === null) return false;
    if (isWrite && only.unseeded.includes(topic)) return true;
    return !this.#exists(topic) && (only.missing?.includes(topic) ?? true);
  }

  wait(isBlocked: () => boolean, withinMs = WAIT_MAX_MS): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isReleased: boolean) => {
        clearTimeout(timer);
        this.#waiters.delete(check);
        resolve(isReleased);
      };
      const check = () => {
        if (!isBlocked()) end(true);
      };
      const timer = setTimeout(end, Math.min(withinMs, WAIT_MAX_MS), false).unref();
      this.#waiters.add(check);
      check();
    });
  }
}
