/** The values in a foreign-key join's subscription and response topics, in Java's formats. */
import type { Serde } from "../../api/serde.ts";
import {
  type BinaryString,
  fromBinaryString,
  int32At,
  int32String,
  toBinaryString,
} from "../../serdes/binary-string.ts";
import { murmur3Hash128 } from "./murmur3.ts";

/** The index is the instruction's byte. */
const INSTRUCTIONS = ["unsubscribe", "unsubscribeAndRespond", "subscribeAndRespond", "subscribe"] as const;

/** `subscribe` gets a response only if the foreign row exists. */
export type Instruction = (typeof INSTRUCTIONS)[number];

export interface Subscription {
  /** The hash of the left row's value; null if the row was deleted. */
  readonly hash: BinaryString | null;
  readonly instruction: Instruction;
  readonly primaryKey: BinaryString;
  readonly primaryPartition: number;
}

export interface SubscriptionResponse {
  readonly hash: BinaryString | null;
  readonly foreignValue: BinaryString | null;
  /** Where to send it. Not serialized. */
  readonly primaryPartition?: number;
}

/** The default seed of Java's `Murmur3`. */
const HASH_SEED = 104_729;
const HASH_BYTES = 16;
const SUBSCRIPTION_VERSION = 1;
const RESPONSE_VERSION = 0;
/** Flags in the version byte. The second is ours: Java's format cannot distinguish an empty value from null. */
const NO_HASH = 0x80;
const EMPTY_VALUE = 0x40;

/** Matches no row, so a response with it is always stale. */
export const STALE_HASH: BinaryString = "\0".repeat(HASH_BYTES);

export function hashOf(value: BinaryString): BinaryString {
  return murmur3Hash128(value, HASH_SEED);
}

export function encodeSubscription({ hash, instruction, primaryKey, primaryPartition }: Subscription): BinaryString {
  const first = SUBSCRIPTION_VERSION | (hash === null ? NO_HASH : 0);
  const head = String.fromCharCode(first, INSTRUCTIONS.indexOf(instruction));
  return head + (hash ?? "") + primaryKey + int32String(primaryPartition);
}

export function decodeSubscription(bytes: BinaryString): Subscription {
  const first = bytes.charCodeAt(0);
  const instruction = INSTRUCTIONS[bytes.charCodeAt(1)];
  const keyAt = first & NO_HASH ? 2 : 2 + HASH_BYTES;
  if ((first & ~NO_HASH) !== SUBSCRIPTION_VERSION || instruction === undefined || bytes.length < keyAt + 4)
    throw unreadable("subscription", SUBSCRIPTION_VERSION);
  const hash = first & NO_HASH ? null : bytes.slice(2, keyAt);
  return { hash, instruction, primaryKey: bytes.slice(keyAt, -4), primaryPartition: int32At(bytes, bytes.length - 4) };
}

function encodeResponse({ hash, foreignValue }: SubscriptionResponse): BinaryString {
  const first = RESPONSE_VERSION | (hash === null ? NO_HASH : 0) | (foreignValue === "" ? EMPTY_VALUE : 0);
  return String.fromCharCode(first) + (hash ?? "") + (foreignValue ?? "");
}

function decodeResponse(bytes: BinaryString): SubscriptionResponse {
  const first = bytes.charCodeAt(0);
  const valueAt = first & NO_HASH ? 1 : 1 + HASH_BYTES;
  if ((first & ~(NO_HASH | EMPTY_VALUE)) !== RESPONSE_VERSION || bytes.length < valueAt)
    throw unreadable("response", RESPONSE_VERSION);
  const hasValue = bytes.length > valueAt || (first & EMPTY_VALUE) !== 0;
  return {
    hash: first & NO_HASH ? null : bytes.slice(1, valueAt),
    foreignValue: hasValue ? bytes.slice(valueAt) : null,
  };
}

function unreadable(what: string, version: number): TypeError {
  return new TypeError(
    `the record is not a foreign-key join ${what} of version ${version}; only this application may write to the topic`,
  );
}

export const SUBSCRIPTION_SERDE: Serde<Subscription> = {
  serialize: (subscription) => fromBinaryString(encodeSubscription(subscription)),
  deserialize: (bytes) => decodeSubscription(toBinaryString(bytes)),
};

export const RESPONSE_SERDE: Serde<SubscriptionResponse> = {
  serialize: (response) => fromBinaryString(encodeResponse(response)),
  deserialize: (bytes) => decodeResponse(toBinaryString(bytes)),
};
