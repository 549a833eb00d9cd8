import type { Header } from "./record.ts";

export interface SerdeContext {
  /** For a store, its changelog topic. */
  readonly topic: string;
  readonly isKey: boolean;
  /** The headers of the record that is being deserialized; empty otherwise. */
  readonly headers: readonly Header[];
}

/** Converts between values and bytes. It is never called with null, and throws to reject a value. */
export interface Serde<T> {
  serialize(value: NonNullable<T>, context: SerdeContext): Uint8Array | null;
  deserialize(bytes: Uint8Array, context: SerdeContext): T;
  /** The part of a serialized key that determines its partition. Default: all of it. */
  partitionKey?(bytes: Uint8Array): Uint8Array;
  /** Optional, for speed: the same conversions with one character per byte, the form in which stores hold data. */
  toBinaryString?(value: NonNullable<T>): string | null;
  /** Only an input record has `headers`. */
  fromBinaryString?(bytes: string, headers?: readonly Header[]): T;
}

/** A serde of a type that includes `T`, such as `string` for `"on" | "off"`. */
interface WiderSerde<T> extends Omit<Serde<unknown>, "serialize"> {
  readonly serialize: (value: NonNullable<T>, context: SerdeContext) => Uint8Array | null;
}

/** Null is never passed to a serde, so one for `string` also serves a stream of `string | null`. */
export type SerdeFor<T> = Serde<NonNullable<T>> | Serde<T> | WiderSerde<T>;

export interface Serdes<K, V> {
  readonly key?: SerdeFor<K>;
  readonly value?: SerdeFor<V>;
}
