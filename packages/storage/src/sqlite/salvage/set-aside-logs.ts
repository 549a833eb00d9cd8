import type { LogDescriptor } from "@vitrine/storage/log";
import { SetAsideFile, type StoredSetAside } from "./set-aside-file.ts";

/** The broker thread's copy of what depends on files that were set aside. It does no I/O. */
export class SetAsideLogs {
  readonly #files: readonly SetAsideFile[];
  readonly #record: (keys: readonly string[]) => void;
  #released: string[] = [];

  constructor(stored: readonly StoredSetAside[], record: (keys: readonly string[]) => void) {
    this.#files = stored.map((file) => new SetAsideFile(file));
    this.#record = record;
  }

  fileOf(descriptor: LogDescriptor): string | null {
    return this.#files.findLast((file) => file.mayHold(descriptor))?.name ?? null;
  }

  /** The releases of one turn are recorded together, because each record takes two syncs. */
  release(key: string): void {
    if (this.#files.filter((file) => file.settle(key)).length === 0) return;
    if (this.#released.push(key) === 1) queueMicrotask(() => this.flush());
  }

  /** Call it before a write is submitted, so that the releases are recorded first. */
  flush(): void {
    if (this.#released.length === 0) return;
    this.#record(this.#released);
    this.#released = [];
  }
}
