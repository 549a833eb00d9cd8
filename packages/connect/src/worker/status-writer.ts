/**
 * Writes the latest status of each connector and task, one batch at a time. Failed writes are reported and block
 * nothing.
 */
import type { StateRecord } from "../cluster/state-record.ts";

export class StatusWriter {
  readonly #write: (records: readonly StateRecord[]) => Promise<void>;
  readonly #tell: (sentence: string) => void;
  #waiting = new Map<string, StateRecord>();
  #writing: Promise<void> | null = null;

  constructor(write: (records: readonly StateRecord[]) => Promise<void>, tell: (sentence: string) => void) {
    this.#write = write;
    this.#tell = tell;
  }

  /** Resolves when it is written, or could not be. */
  say(record: StateRecord): Promise<void> {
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
    // Those that are said in this turn of the loop go together.
    await Promise.resolve();
    const records = [...this.#waiting.values()];
    this.#waiting = new Map();
    try {
      await this.#write(records);
    } catch (error) {
      this.#tell(
        `the status of ${records.length} connectors and tasks could not be written: ${(error as Error).message}`,
      );
    }
    this.#writing = null;
  }
}
