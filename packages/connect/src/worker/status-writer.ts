/**
 * Writes the latest status of each connector and task, one batch at a time. Failed writes are reported and block
 * nothing.
 */
import type { StateRecord } from "../cluster/state-record.ts";

export class StatusWriter {
  readonly #write: (records: readonly StateRecord[]) => Promise<void>;
  readonly #warn: (message: string) => void;
  #waiting = new Map<string, StateRecord>();
  #writing: Promise<void> | null = null;

  constructor(write: (records: readonly StateRecord[]) => Promise<void>, warn: (message: string) => void) {
    this.#write = write;
    this.#warn = warn;
  }

  /** Resolves when the write has succeeded or failed. */
  put(record: StateRecord): Promise<void> {
    this.#waiting.set(record.key, record);
    return this.flushed();
  }

  async flushed(): Promise<void> {
    while (this.#waiting.size > 0 || this.#writing !== null) {
      this.#writing ??= this.#writeAll();
      await this.#writing;
    }
  }

  async #writeAll(): Promise<void> {
    // Batch the statuses that are queued in the same tick.
    await Promise.resolve();
    const records = [...this.#waiting.values()];
    this.#waiting = new Map();
    try {
      await this.#write(records);
    } catch (error) {
      this.#warn(
        `the status of ${records.length} connectors and tasks could not be written: ${(error as Error).message}`,
      );
    }
    this.#writing = null;
  }
}
