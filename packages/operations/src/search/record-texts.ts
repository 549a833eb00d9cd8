/** Converts a stored record to the strings that a filter matches against. */
import type { FilterSource } from "@vitrine/api";
import { binaryStringOf, type LogRecord, utf8Of } from "@vitrine/kafka-client";

/** The JSON of a record's key and value; null: that part was not decoded. */
export interface DecodedTexts {
  readonly key: string | null;
  readonly value: string | null;
  /** Decoding exceeded its time budget, or the server was too busy. */
  readonly isUnfinished: boolean;
}

/** Decodes keys and values that were written with a schema. */
export interface ValueDecoder {
  mayDecode(record: LogRecord): boolean;
  /** One result for each record. */
  textsOf(records: readonly LogRecord[]): Promise<readonly DecodedTexts[]>;
}

export class RecordTexts implements FilterSource {
  readonly partition: number;
  readonly #record: LogRecord;
  readonly #decoded: DecodedTexts | null;

  constructor(partition: number, record: LogRecord, decoded: DecodedTexts | null) {
    this.partition = partition;
    this.#record = record;
    this.#decoded = decoded;
  }

  get offset(): number {
    return this.#record.offset;
  }

  get isDecoded(): boolean {
    return (this.#decoded?.value ?? this.#decoded?.key ?? null) !== null;
  }

  key(): string | null {
    return this.#decoded?.key ?? textOf(this.#record.key);
  }

  value(): string | null {
    return this.#decoded?.value ?? textOf(this.#record.value);
  }

  binary(part: "key" | "value"): string | null {
    const bytes = part === "key" ? this.#record.key : this.#record.value;
    return bytes === null || (this.#decoded?.[part] ?? null) !== null ? null : binaryStringOf(bytes);
  }

  headers(): readonly (readonly [string, string | null])[] {
    return this.#record.headers.map(({ key, value }) => [key, textOf(value)]);
  }
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : utf8Of(bytes);
}
