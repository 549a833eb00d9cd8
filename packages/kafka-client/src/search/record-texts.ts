/** A stored record as the texts that a filter sees. */
import type { FilterSource } from "@vitrine/api";
import type { LogRecord } from "../read/log-record.ts";

/** Reads values that are written by a schema. */
export interface ValueDecoder {
  /** Makes sure that what reads these records is at hand. */
  learn(records: readonly LogRecord[]): Promise<void>;
  decode(record: LogRecord): LogRecord;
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

  key(): string | null {
    return textOf(this.#record.key);
  }

  value(): string | null {
    return textOf((this.#decoder?.decode(this.#record) ?? this.#record).value);
  }

  headers(): readonly (readonly [string, string | null])[] {
    return this.#record.headers.map(({ key, value }) => [key, textOf(value)]);
  }
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
}
