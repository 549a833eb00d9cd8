/** An entry of a suppression buffer, as it is stored and logged: Java's changelog format, version 3 (SW10). */
import { type Header, NO_HEADERS, type RecordMetadata } from "../../api/record.ts";
import {
  type BinaryString,
  fromBinaryString,
  int32At,
  int32String,
  int64At,
  int64String,
  toBinaryString,
} from "../../serdes/binary-string.ts";
import { fromBinary, toBinary } from "../../serdes/text.ts";

export const FORMAT_HEADERS: readonly Header[] = [{ key: "v", value: Uint8Array.of(3) }];

const NULL_SIZE = -1;
const SAME_AS_PRIOR = -2;
/** The buffer time, the timestamp, the offset and the partition. */
const FIXED_BYTES = 28;
const NO_SOURCE: RecordMetadata = { topic: "", partition: -1, offset: -1 };

export interface BufferEntry {
  readonly bufferTimeMs: number;
  readonly source: RecordMetadata | null;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
  /** The key's value before it was buffered (SW9). */
  readonly priorValue: BinaryString | null;
  readonly oldValue: BinaryString | null;
  readonly newValue: BinaryString | null;
}

/** Java's estimate (SW8). */
export function entryBytes(key: BinaryString, entry: BufferEntry): number {
  const { priorValue, oldValue, newValue } = entry;
  let bytes = FIXED_BYTES + key.length + (entry.source?.topic.length ?? 0);
  bytes +=
    (priorValue?.length ?? 0) + (oldValue === priorValue ? 0 : (oldValue?.length ?? 0)) + (newValue?.length ?? 0);
  for (const header of entry.headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}

function sized(bytes: BinaryString | null): BinaryString {
  return bytes === null ? int32String(NULL_SIZE) : int32String(bytes.length) + bytes;
}

export function encodeEntry(entry: BufferEntry): BinaryString {
  const { headers, priorValue, oldValue } = entry;
  const { topic, partition, offset } = entry.source ?? NO_SOURCE;
  let bytes = int64String(entry.timestampMs) + int64String(offset) + sized(topic) + int32String(partition);
  bytes += int32String(headers.length);
  for (const { key, value } of headers) bytes += sized(toBinary(key)) + sized(value && toBinaryString(value));
  const old = oldValue !== null && oldValue === priorValue ? int32String(SAME_AS_PRIOR) : sized(oldValue);
  return bytes + sized(priorValue) + old + sized(entry.newValue) + int64String(entry.bufferTimeMs);
}

class Reader {
  readonly #bytes: BinaryString;
  #at = 16;

  constructor(bytes: BinaryString) {
    this.#bytes = bytes;
  }

  int32(): number {
    this.#at += 4;
    return int32At(this.#bytes, this.#at - 4);
  }

  sized(prior: BinaryString | null = null): BinaryString | null {
    const size = this.int32();
    if (size < 0) return size === SAME_AS_PRIOR ? prior : null;
    this.#at += size;
    return this.#bytes.slice(this.#at - size, this.#at);
  }

  headers(): readonly Header[] {
    const count = this.int32();
    if (count === 0) return NO_HEADERS;
    const headers: Header[] = [];
    while (headers.length < count && this.#at < this.#bytes.length) {
      const key = fromBinary(this.sized() ?? "");
      const value = this.sized();
      headers.push({ key, value: value === null ? null : fromBinaryString(value) });
    }
    return headers;
  }

  /** Whether exactly the buffer time remains. */
  get isComplete(): boolean {
    return this.#at + 8 === this.#bytes.length;
  }
}

/** Null if the bytes have another format. */
export function decodeEntry(bytes: BinaryString): BufferEntry | null {
  const reader = new Reader(bytes);
  const topic = reader.sized() ?? "";
  const partition = reader.int32();
  const headers = reader.headers();
  const priorValue = reader.sized();
  const oldValue = reader.sized(priorValue);
  const newValue = reader.sized();
  if (!reader.isComplete) return null;
  const source = topic === "" ? null : { topic, partition, offset: int64At(bytes, 8) };
  const bufferTimeMs = int64At(bytes, bytes.length - 8);
  return { bufferTimeMs, source, timestampMs: int64At(bytes, 0), headers, priorValue, oldValue, newValue };
}
