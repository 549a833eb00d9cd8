/** A stored record as the texts that a filter sees. */
import type { FilterSource } from "@vitrine/api";
import type { LogRecord } from "../read/log-record.ts";

/** Decodes keys and values that were written with a schema. */
export interface ValueDecoder {
  /** Decodes these records; the other methods return the results. */
  learn(records: readonly LogRecord[]): Promise<void>;
  /** null: it was not decoded. */
  keyJson(record: LogRecord): string | null;
  valueJson(record: LogRecord): string | null;
}

export class RecordTexts implements FilterSource {
  readonly partition: number;
  readonly #record: LogRecord;
  readonly #decoder: ValueDecoder | null;

  constructor(partition: number, record: LogRecord, decoder: ValueDecoder | null) {
    this.partition = partition;
    this.#record = record;
    this.#decoder = decoder;
  }

  get offset(): number {
    return this.#record.offset;
  }

  get isDecoded(): boolean {
    return (this.#decoder?.valueJson(this.#record) ?? this.#decoder?.keyJson(this.#record) ?? null) !== null;
  }

  key(): string | null {
    return this.#decoder?.keyJson(this.#record) ?? textOf(this.#record.key);
  }

  value(): string | null {
    return this.#decoder?.valueJson(this.#record) ?? textOf(this.#record.value);
  }

  headers(): readonly (readonly [string, string | null])[] {
    return this.#record.headers.map(({ key, value }) => [key, textOf(value)]);
  }
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
}
