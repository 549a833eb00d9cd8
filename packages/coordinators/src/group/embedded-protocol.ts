/**
 * Encodes and decodes the embedded consumer protocol (`ConsumerProtocolSubscription`, `ConsumerProtocolAssignment`),
 * which the coordinator must handle for classic members of a consumer group. Decoding returns null for other bytes.
 */
import type { PartitionIndex } from "@vitrine/core";

/** The newest known version. Later versions only append fields. */
const VERSION_MAX = 3;

export interface TopicAndPartitions {
  readonly topic: string;
  readonly partitions: readonly PartitionIndex[];
}

export interface EmbeddedSubscription {
  readonly topics: readonly string[];
  /** From version 1 on. */
  readonly owned: readonly TopicAndPartitions[];
  /** `client.rack`, from version 3 on. */
  readonly rack: string | null;
}

/** The version prefix of a subscription or assignment; 0 if the bytes are too short. */
export function embeddedVersion(bytes: Uint8Array): number {
  return bytes.length < 2 ? 0 : viewOf(bytes).getInt16(0);
}

export function readEmbeddedSubscription(bytes: Uint8Array): EmbeddedSubscription | null {
  try {
    const reader = new EmbeddedReader(bytes);
    const version = reader.int16();
    const topics = reader.list(() => reader.text());
    reader.bytes();
    const owned = version >= 1 ? reader.partitions() : [];
    if (version >= 2) reader.int32();
    return { topics, owned, rack: version >= 3 ? reader.textOrNull() : null };
  } catch (error) {
    return nullIfMalformed(error);
  }
}

/** Empty bytes are an empty assignment. `hasUserData` indicates a custom client-side assignor. */
export function readEmbeddedAssignment(
  bytes: Uint8Array,
): { readonly assigned: readonly TopicAndPartitions[]; readonly hasUserData: boolean } | null {
  if (bytes.length === 0) return { assigned: [], hasUserData: false };
  try {
    const reader = new EmbeddedReader(bytes);
    reader.int16();
    const assigned = reader.partitions();
    return { assigned, hasUserData: reader.bytes() > 0 };
  } catch (error) {
    return nullIfMalformed(error);
  }
}

/** `version` is that of the member's subscription. */
export function writeEmbeddedAssignment(assigned: readonly TopicAndPartitions[], version: number): Uint8Array {
  return written(version, (writer) => {
    writer.partitions(assigned);
    writer.int32(-1);
  });
}

/** Writes version 0, which has only the topics. */
export function writeEmbeddedSubscription(topics: readonly string[]): Uint8Array {
  return written(0, (writer) => {
    writer.int32(topics.length);
    for (const topic of topics) writer.text(topic);
    writer.int32(-1);
  });
}

function written(version: number, write: (writer: EmbeddedWriter) => void): Uint8Array {
  const writer = new EmbeddedWriter();
  writer.int16(Math.min(Math.max(version, 0), VERSION_MAX));
  write(writer);
  return Uint8Array.from(writer.bytes);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

class MalformedError extends Error {}

function nullIfMalformed(error: unknown): null {
  if (error instanceof MalformedError || error instanceof RangeError || error instanceof URIError) return null;
  throw error;
}

/** Decodes UTF-8 with language built-ins only. ASCII takes a fast path. */
function utf8From(bytes: Uint8Array): string {
  if (bytes.every((byte) => byte < 128)) return String.fromCharCode(...bytes);
  return decodeURIComponent(Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, "0")}`).join(""));
}

class EmbeddedReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }

  int16(): number {
    this.#at += 2;
    return this.#view.getInt16(this.#at - 2);
  }

  int32(): number {
    this.#at += 4;
    return this.#view.getInt32(this.#at - 4);
  }

  text(): string {
    const text = this.textOrNull();
    if (text === null) throw new MalformedError();
    return text;
  }

  textOrNull(): string | null {
    const length = this.int16();
    if (length < 0) return null;
    const from = this.#skip(length);
    return utf8From(this.#bytes.subarray(from, this.#at));
  }

  /** Skips a byte array and returns its length. */
  bytes(): number {
    const length = Math.max(this.int32(), 0);
    this.#skip(length);
    return length;
  }

  list<T>(item: () => T): T[] {
    const count = this.int32();
    // Every item takes two bytes at least.
    if (count < 0 || count * 2 > this.#bytes.length - this.#at) throw new MalformedError();
    return Array.from({ length: count }, item);
  }

  partitions(): TopicAndPartitions[] {
    return this.list(() => ({ topic: this.text(), partitions: this.list(() => this.int32()) }));
  }

  #skip(length: number): number {
    if (this.#at + length > this.#bytes.length) throw new MalformedError();
    this.#at += length;
    return this.#at - length;
  }
}

class EmbeddedWriter {
  readonly bytes: number[] = [];

  int16(value: number): void {
    this.bytes.push((value >> 8) & 255, value & 255);
  }

  int32(value: number): void {
    this.int16(value >> 16);
    this.int16(value);
  }

  text(value: string): void {
    // Only topic names are written, and they are ASCII.
    this.int16(value.length);
    for (let at = 0; at < value.length; at++) this.bytes.push(value.charCodeAt(at));
  }

  partitions(assigned: readonly TopicAndPartitions[]): void {
    this.int32(assigned.length);
    for (const { topic, partitions } of assigned) {
      this.text(topic);
      this.int32(partitions.length);
      for (const partition of partitions) this.int32(partition);
    }
  }
}
