/** Process control in the gateway: sends commands to the supervisor over IPC and receives process states from it. */
import type { ProcessRow } from "@vitrine/api";
import type { OutageMode } from "@vitrine/core";
import type { ProcessCommand, ProcessControl, ProcessResult, ResizeCommand, ResizeResult } from "@vitrine/operations";
import type { ControlResult } from "./control-messages.ts";

/** Longer than the supervisor's slowest process action. */
const RESPONSE_TIMEOUT_MS = 90_000;

export class RemoteProcessControl implements ProcessControl {
  readonly #send: (message: object) => void;
  readonly #listeners = new Set<() => void>();
  readonly #waiting = new Map<number, (result: ControlResult) => void>();
  #current: readonly ProcessRow[];
  #requestIds = 0;

  constructor(send: (message: object) => void, rows: readonly ProcessRow[]) {
    this.#send = send;
    this.#current = rows;
  }

  rows(): readonly ProcessRow[] {
    return this.#current;
  }

  run(command: ProcessCommand): Promise<ProcessResult> {
    return this.#request("command", command);
  }

  resize(command: ResizeCommand): Promise<ResizeResult> {
    return this.#request("resize", command);
  }

  setRegistryOutage(mode: OutageMode | null): Promise<unknown> {
    return this.#request("registry-outage", mode);
  }

  #request<Result extends ControlResult>(type: string, command: unknown): Promise<Result> {
    const requestId = ++this.#requestIds;
    return new Promise((resolve) => {
      const timer = setTimeout(
        () => this.settle(requestId, { ok: false, reason: "failed", detail: "the supervisor did not respond" }),
        RESPONSE_TIMEOUT_MS,
      );
      this.#waiting.set(requestId, (result) => {
        clearTimeout(timer);
        resolve(result as Result);
      });
      this.#send({ type, requestId, command });
    });
  }

  playFullDisk(broker: number, forMs: number): void {
    this.#send({ type: "full-disk", broker, forMs });
  }

  damageLabReplica(broker: number): void {
    this.#send({ type: "damage-lab-replica", broker });
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** From the supervisor: process states changed. */
  setRows(rows: readonly ProcessRow[]): void {
    this.#current = rows;
    for (const listener of this.#listeners) listener();
  }

  /** From the supervisor: a command finished. Results of commands that timed out are dropped. */
  settle(requestId: number, result: ControlResult): void {
    const waiter = this.#waiting.get(requestId);
    this.#waiting.delete(requestId);
    waiter?.(result);
  }
}
