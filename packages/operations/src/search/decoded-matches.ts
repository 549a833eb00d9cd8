/** Applies a filter to records that have to be decoded first. */
import { FilteredRecord, type RecordFilter } from "@vitrine/api";
import type { LogRecord } from "@vitrine/kafka-client";
import { RecordTexts, type ValueDecoder } from "./record-texts.ts";

/** Small enough that the decoded JSON is collected in the young generation. */
const DECODED_AT_ONCE = 250;

/** The matches in one partition. */
export class DecodedMatches {
  /** Offsets of records whose decoding did not finish, so that the filter saw only the stored bytes. */
  readonly undecoded: number[] = [];
  readonly #partition: number;
  readonly #matching = new Set<number>();

  constructor(partition: number) {
    this.#partition = partition;
  }

  has({ offset }: LogRecord): boolean {
    return this.#matching.has(offset);
  }

  async add(records: readonly LogRecord[], matches: RecordFilter, decoder: ValueDecoder): Promise<void> {
    const encoded = records.filter((record) => decoder.mayDecode(record) && !this.#decideEarly(record, matches));
    for (let from = 0, count = DECODED_AT_ONCE; from < encoded.length;) {
      const batch = encoded.slice(from, from + count);
      const texts = await decoder.textsOf(batch);
      from += batch.length;
      // Each batch with an unknown schema id costs a request to the registry's topic.
      count = texts.some(({ key, value }) => key !== null || value !== null) ? DECODED_AT_ONCE : count * 4;
      batch.forEach((record, at) => {
        const decoded = texts[at]!;
        if (decoded.isUnfinished) this.undecoded.push(record.offset);
        if (matches(new FilteredRecord(new RecordTexts(this.#partition, record, decoded))))
          this.#matching.add(record.offset);
      });
    }
  }

  /** Whether the filter decided by the headers, partition or offset alone. */
  #decideEarly(record: LogRecord, matches: RecordFilter): boolean {
    const probe = new Probe(this.#partition, record, null);
    const isMatch = matches(new FilteredRecord(probe));
    if (isMatch && !probe.wasRead) this.#matching.add(record.offset);
    return !probe.wasRead;
  }
}

/** Detects whether a filter reads the key or the value. */
class Probe extends RecordTexts {
  wasRead = false;

  override key(): null {
    return this.value();
  }

  override binary(): null {
    return this.value();
  }

  override value(): null {
    this.wasRead = true;
    return null;
  }
}
