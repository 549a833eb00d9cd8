/** Passes the hold on clients from a supervisor to one child, and to each process that replaces it (IN16). */
import type { ChildProcess } from "node:child_process";
import { ClientHold, type Hold } from "../init/client-hold.ts";

/** A child that does not respond still applies the hold before it serves another request. */
const APPLIED_WITHIN_MS = 10_000;

interface HoldMessage {
  readonly type: "hold" | "hold-applied";
  readonly id: number;
  readonly hold?: Hold | null;
}

const isOfType = (message: unknown, type: HoldMessage["type"]): message is HoldMessage =>
  typeof message === "object" && message !== null && "type" in message && message.type === type;

export class HoldChannel {
  #child: ChildProcess | null = null;
  #hold: Hold | null = null;
  #nextId = 0;
  readonly #unconfirmed = new Map<number, () => void>();

  /** Call it right after the fork, so that the hold is the child's first message. */
  attach(child: ChildProcess): void {
    this.#child = child;
    child.on("message", (message) => isOfType(message, "hold-applied") && this.#unconfirmed.get(message.id)?.());
    child.once("exit", () => {
      for (const confirm of this.#unconfirmed.values()) confirm();
    });
    if (this.#hold !== null) void this.set(this.#hold);
  }

  /** Resolves when the child has applied it or has exited. */
  set(hold: Hold | null): Promise<void> {
    this.#hold = hold;
    const child = this.#child;
    if (!child?.connected) return Promise.resolve();
    const id = this.#nextId++;
    return new Promise((resolve) => {
      const confirm = () => {
        clearTimeout(timer);
        this.#unconfirmed.delete(id);
        resolve();
      };
      const timer = setTimeout(confirm, APPLIED_WITHIN_MS).unref();
      this.#unconfirmed.set(id, confirm);
      child.send({ type: "hold", id, hold } satisfies HoldMessage, () => {});
    });
  }
}

/** The child's end. Call it with the other IPC handlers, because the first one receives the queued messages. */
export function followSupervisorHold(): ClientHold {
  const hold = new ClientHold();
  process.on("message", (message) => {
    if (!isOfType(message, "hold")) return;
    hold.set(message.hold ?? null);
    process.send?.({ type: "hold-applied", id: message.id } satisfies HoldMessage, () => {});
  });
  return hold;
}
