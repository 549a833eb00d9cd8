/** The states of a write, and what a write needs to know about a store. SPEC.md has both as tables. */
import { valueJson } from "@vitrine/api";
import { parseVersion } from "@vitrine/api";
import type { ConsumerRecord, Problem, ProducedRange, StaleReason } from "../browser-types.ts";
import type { Json } from "./write-checks.ts";

/** As long as `produce()` waits for a connection. */
export const WAIT_MS = 40_000;

/**
 * How well a store follows its topic.
 * - `idle`: it has no listener, and so no subscription.
 * - `loading`: it is loading or catching up, and will soon know more.
 * - `current`: records arrive as they are written.
 * - `behind`: the server responds, but records are held up by an open transaction or a slow line.
 * - `offline`: the connection is lost, or a partition is unavailable.
 * - `ended`: the subscription has failed, or the client is closed.
 */
export type StoreCondition = "idle" | "loading" | "current" | "behind" | "offline" | "ended";

/** For a store that has listeners. It is then inactive only because its client is closed. */
export const CONDITION_BY_STALE_REASON: Readonly<Record<StaleReason | "none", StoreCondition>> = {
  none: "current",
  loading: "loading",
  transaction: "behind",
  lagging: "behind",
  query: "behind",
  disconnected: "offline",
  unavailable: "offline",
  error: "ended",
  inactive: "ended",
};

interface WriteRules {
  /**
   * How long after its call a waiting write is held back. A store that is behind may send an outdated update, because
   * the server checks its version. A load soon spares an update its read, but a large one can take minutes. During an
   * outage a write is not sent at all, because one that was never sent has a certain outcome.
   */
  readonly holdMs: number;
  /**
   * How long a stored write waits for its own record before it resolves. The record adds what a receipt lacks, such as
   * the sender, and a program that awaits its first write expects a loaded store.
   */
  readonly ownRecordMs: number;
  /**
   * How long an update that lost a conflict waits for the winner's record, which saves a read. The subscription may
   * never deliver it: it can have expired, or be outside the store's selection.
   */
  readonly winnerRecordMs: number;
}

export const RULES_BY_CONDITION: Readonly<Record<StoreCondition, WriteRules>> = {
  idle: { holdMs: 0, ownRecordMs: 0, winnerRecordMs: 0 },
  loading: { holdMs: 5_000, ownRecordMs: WAIT_MS, winnerRecordMs: 0 },
  current: { holdMs: 0, ownRecordMs: 3_000, winnerRecordMs: 1_000 },
  behind: { holdMs: 0, ownRecordMs: 0, winnerRecordMs: 0 },
  offline: { holdMs: Infinity, ownRecordMs: 3_000, winnerRecordMs: 0 },
  ended: { holdMs: Infinity, ownRecordMs: 0, winnerRecordMs: 0 },
};

/** A key's value at some moment, from a record, a receipt or a read. */
export interface KeyState {
  readonly json: Json;
  /** Null if the key has no value. Undefined if it is unknown, so that an update reads the key first. */
  readonly version: string | null | undefined;
  readonly record?: ConsumerRecord;
}

export function keyStateOf(record: ConsumerRecord | undefined): KeyState {
  if (record === undefined) return { json: undefined, version: null };
  return { json: valueJson(record.value), version: record.version, record };
}

export interface RecordPosition {
  readonly partition: number;
  readonly offset: number;
  readonly topicId?: string;
}

/** False for positions in different partitions or topics, which have no order. */
export function isBefore(a: RecordPosition, b: RecordPosition): boolean {
  return a.topicId === b.topicId && a.partition === b.partition && a.offset < b.offset;
}

/** Where the records of a receipt are. A tombstone has one in each partition that had its key. */
export function positionsOf(ranges: readonly ProducedRange[]): RecordPosition[] {
  return ranges.map(({ partition, lastOffset, version = "" }) => ({
    ...parseVersion(version),
    partition,
    offset: lastOffset,
  }));
}

/** A state that the server has confirmed for a write or a read of this client, and where its records are. */
export interface Receipt extends KeyState {
  readonly positions: readonly RecordPosition[];
}

/** The store through which a write was made. */
export interface Origin {
  readonly condition: StoreCondition;
  /** Set in the condition `ended`. */
  readonly endedBy: Problem | null;
  /** Values are decoded and encoded with the topic's schema. */
  readonly hasSchema: boolean;
  /** It has loaded since it was last emptied, or has an `initial`. */
  readonly hasRecords: boolean;
  /** The newest state of the key that the store knows. Undefined if it cannot tell. */
  stateOf(key: string): KeyState | undefined;
  /** The key's last record in each partition, with tombstones. The first one counts. */
  recordsOf(key: string): readonly ConsumerRecord[];
  /** Whether the store has applied the key's record at this position or a later one, or will never get it. */
  hasPassed(key: string, position: RecordPosition): boolean;
}

/** What the function of an update made of one value. */
export interface Decision {
  readonly before: Json;
  /** The same as `before`, unless it writes. */
  readonly after: Json;
  readonly writes: boolean;
  /** In an array, because a function can throw undefined. */
  readonly thrown?: readonly [unknown];
}

export interface WriteResult {
  readonly isWritten: boolean;
  readonly json: Json;
  readonly version: string | undefined;
}

export interface UpdateCall {
  readonly kind: "update";
  /** Returns null to write nothing. */
  readonly change: (json: Json) => Json | null;
  readonly method: "update" | "tryUpdate";
}

/** One call of `set`, `delete`, `update` or `tryUpdate`. */
export type WriteCall = { readonly kind: "set" | "delete"; readonly json: Json } | UpdateCall;

export function isTryUpdate(call: WriteCall): boolean {
  return call.kind === "update" && call.method === "tryUpdate";
}

export interface Write<Store extends Origin = Origin> {
  readonly call: WriteCall;
  readonly origin: Store;
  readonly startMs: number;
  /** Changes when another user signs in. */
  readonly userNumber: number;
  readonly resolve: (result: WriteResult) => void;
  readonly reject: (error: unknown) => void;
  /** How often another writer was first: the conflicts of an update, or the hidden records of a set or delete. */
  losses: number;
  firstLossMs?: number;
  /** How many updates may share its record. Halved when their value is rejected, to find the one at fault. */
  sharersMax: number;
  /** The last decision of an update. Its function is called again only for another value. */
  decision?: Decision;
}

export type AttemptState =
  /** The key is being read from the server. */
  | { readonly name: "reading" }
  /** The read has returned. It began after the calls, so it has every write that was acknowledged before them. */
  | { readonly name: "read"; readonly found: KeyState }
  /** The record is on its way, and `produce()` resends it after a reconnect. */
  | { readonly name: "sent" }
  /** Nothing was stored, because the key has another version. */
  | {
      readonly name: "conflict";
      readonly winnerVersion: string | null | undefined;
      readonly sinceMs: number;
      readonly retryAtMs: number;
    }
  /** Nothing was stored, because of a transient error. */
  | { readonly name: "backoff"; readonly error: unknown; readonly retryAtMs: number }
  /** The server has acknowledged the record. From here on, the write cannot be rolled back. */
  | { readonly name: "stored"; readonly ranges: readonly ProducedRange[]; readonly sinceMs: number };

/** The writes that one record or one read serves: a set, a delete, or consecutive updates. */
export interface Attempt<Store extends Origin = Origin> {
  readonly key: string;
  readonly writes: readonly Write<Store>[];
  state: AttemptState;
  /** The record, once it has been sent. `ifVersion` is null for "no value", and undefined for no condition. */
  readonly record?: { readonly json: Json; readonly ifVersion: string | null | undefined };
  /** It was sent within the call, and so by the user who made the call. */
  readonly isImmediate?: boolean;
}

/** How a request ended. */
export type Response =
  | { readonly type: "receipt"; readonly ranges: readonly ProducedRange[] }
  | { readonly type: "value"; readonly found: KeyState }
  | { readonly type: "error"; readonly error: unknown };
