/** The assertions of `startVitrine()`. The cluster does the waiting, and explains a timeout. */
import { isUtf8 } from "node:buffer";
import { performance } from "node:perf_hooks";
import { types } from "node:util";
import type { Send } from "./fault-injection.ts";

/** Text, or bytes if they are not UTF-8. */
type Data = string | Uint8Array | null;

export interface TopicRecord<Value = unknown> {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Data;
  /** Like `key`, but a JSON object or array is parsed, unless it has an unsafe integer. A tombstone is null. */
  readonly value: Value;
  /** The last value of each name. */
  readonly headers: Readonly<Record<string, Data>>;
  readonly keyBytes: Uint8Array | null;
  readonly valueBytes: Uint8Array | null;
  readonly headerBytes: readonly (readonly [string, Uint8Array | null])[];
}

/** Strings and bytes are written as they are, null as null, and anything else as JSON. */
export interface RecordToProduce {
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers?: Readonly<Record<string, Data>> | readonly (readonly [string, Data])[];
  readonly partition?: number;
  readonly timestamp?: number;
}

interface WaitOptions {
  /** Default: 30,000. Keep it below the test's own timeout, which would hide the reason. */
  readonly timeoutMs?: number;
}

interface RecordsOptions<Value> extends WaitOptions {
  /** Waits for at least this many records. Default: 1 with `match`, and otherwise 0. */
  readonly count?: number;
  /** Only these records are counted and returned. */
  readonly match?: (record: TopicRecord<Value>) => boolean;
}

/** The totals of the HTTP API's response. */
export interface CompactionResult {
  /** False if a replica was not compacted, for example because its broker is down. */
  readonly complete: boolean;
  /** A record counts once, however many replicas it had. */
  readonly recordsRemoved: number;
  readonly bytesRemoved: number;
  /** What was held back and why, and which replicas were not compacted. */
  readonly notes: readonly string[];
}

export interface Assertions {
  /** The topic's committed records, ordered by partition and offset. A topic that does not exist has none. */
  records<Value = unknown>(topic: string, options?: RecordsOptions<Value>): Promise<TopicRecord<Value>[]>;
  /** Resolves when the records are acknowledged. */
  produce(topic: string, records: RecordToProduce | readonly RecordToProduce[]): Promise<void>;
  /** Compacts the topic now, on every reachable replica, so that the next read has one record per key. */
  compact(topic: string, options?: { readonly partition?: number }): Promise<CompactionResult>;
  /** Waits until the group will receive each record written from now on to `topics`, by default its subscriptions. */
  untilGroupReady(group: string, options?: WaitOptions & { readonly topics?: readonly string[] }): Promise<void>;
  /** Waits until the group has committed all records of its topics. */
  untilCaughtUp(group: string, options?: WaitOptions): Promise<void>;
}

interface WireRecord extends Pick<TopicRecord, "partition" | "offset" | "timestamp"> {
  readonly key?: string | null;
  readonly key_b64?: string;
  readonly value?: string | null;
  readonly headers: readonly (readonly [string, string | null, "base64"?])[];
}

interface WireCompaction extends Pick<CompactionResult, "complete" | "notes"> {
  readonly records_removed: number;
  readonly bytes_removed: number;
}

const TIMEOUT_MS = 30_000;
const wait = (timeoutMs: number) => `wait=${Math.max(0, Math.ceil(timeoutMs))}ms`;

export function assertions(send: Send): Assertions {
  return {
    async records<Value>(topic: string, options: RecordsOptions<Value> = {}) {
      const { match, count = match ? 1 : 0, timeoutMs = TIMEOUT_MS } = options;
      const deadlineMs = performance.now() + timeoutMs;
      const path = `/v1/topics/${encodeURIComponent(topic)}/contents?value_format=base64`;
      const wanted = `${count} ${match ? "matching " : ""}record${count === 1 ? "" : "s"}`;
      const failure = count === 0 ? `Vitrine could not read ${topic}` : `Expected ${wanted} within ${timeoutMs} ms`;
      for (let total = count; ;) {
        const leftMs = deadlineMs - performance.now();
        const query = `&count=${total}&${wait(leftMs)}`;
        const { records } = await send<{ records: WireRecord[] }>(failure, "GET", path + query);
        const found = records.map(decodeRecord<Value>).filter((record) => !match || match(record));
        if (found.length >= count) return found;
        // After the deadline, an unreachable count returns the report even if other records keep arriving.
        total = leftMs > 0 ? records.length + count - found.length : 2 ** 31;
      }
    },
    async produce(topic, records) {
      const failure = `Vitrine could not write to ${topic}`;
      const body = [records].flat().map((record) => encodeRecord(record, failure));
      if (body.length > 0) await send(failure, "POST", `/v1/topics/${encodeURIComponent(topic)}/records`, body);
    },
    async compact(topic, { partition } = {}) {
      const query = partition === undefined ? "" : `?partition=${partition}`;
      const path = `/v1/topics/${encodeURIComponent(topic)}/compact${query}`;
      const reply = await send<WireCompaction>(`Vitrine could not compact ${topic}`, "POST", path);
      const { complete, records_removed: recordsRemoved, bytes_removed: bytesRemoved, notes } = reply;
      return { complete, recordsRemoved, bytesRemoved, notes };
    },
    async untilGroupReady(group, { topics = [], timeoutMs = TIMEOUT_MS } = {}) {
      const query = wait(timeoutMs) + (topics.length > 0 ? `&topics=${encodeURIComponent(topics.join())}` : "");
      await send(`Not ready within ${timeoutMs} ms`, "GET", `/v1/groups/${encodeURIComponent(group)}/ready?${query}`);
    },
    async untilCaughtUp(group, { timeoutMs = TIMEOUT_MS } = {}) {
      const path = `/v1/groups/${encodeURIComponent(group)}/caught-up?${wait(timeoutMs)}`;
      await send(`Not caught up within ${timeoutMs} ms`, "GET", path);
    },
  };
}

/** A replacer. JSON would turn NaN into a tombstone, and bytes or a Map into an unrelated object. */
export function rejectLossy(messageOf: (name: string) => string) {
  return function (this: object, name: string, value: unknown): unknown {
    // `value` is the result of `toJSON`, which hides a Buffer.
    const original: unknown = Reflect.get(this, name);
    const isLossy =
      typeof original === "number"
        ? !Number.isFinite(original)
        : [types.isArrayBufferView, types.isAnyArrayBuffer, types.isMap, types.isSet].some((is) => is(original));
    if (isLossy) throw new Error(messageOf(name));
    return value;
  };
}

function encodeRecord({ key = null, value, headers = {}, ...rest }: RecordToProduce, failure: string): object {
  if (value === undefined) throw new Error(`${failure}: a record has no value; pass { value }, null for a tombstone`);
  const replacer = rejectLossy((name) => `${failure}: "${name}" is not a JSON value; pass a string or a Uint8Array`);
  const base64 = (data: unknown) => {
    if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString("base64");
    return Buffer.from(typeof data === "string" ? data : JSON.stringify(data, replacer)).toString("base64");
  };
  const pairs: (readonly [string, unknown])[] = Array.isArray(headers) ? headers : Object.entries(headers);
  return {
    ...rest,
    ...(key !== null && { key_b64: base64(key) }),
    ...(value === null ? { tombstone: true } : { value_b64: base64(value) }),
    headers: pairs.map(([name, data]) => (data === null ? [name, null] : [name, base64(data), "base64"])),
  };
}

function decodeRecord<Value>({ partition, offset, timestamp, ...wire }: WireRecord): TopicRecord<Value> {
  const bytes = (text?: string | null, encoding?: "base64") =>
    typeof text === "string" ? Buffer.from(text, encoding) : null;
  const readable = (data: Buffer | null) => (data && isUtf8(data) ? data.toString() : data);
  const [keyBytes, valueBytes] = [bytes(wire.key_b64, "base64") ?? bytes(wire.key), bytes(wire.value, "base64")];
  const headerBytes = wire.headers.map(([name, text, encoding]) => [name, bytes(text, encoding)] as const);
  const headers = Object.fromEntries(headerBytes.map(([name, data]) => [name, readable(data)]));
  const value = parsed(readable(valueBytes)) as Value;
  return { partition, offset, timestamp, key: readable(keyBytes), value, headers, keyBytes, valueBytes, headerBytes };
}

function parsed(data: Data): unknown {
  if (typeof data !== "string" || !/^\s*[[{]/.test(data)) return data;
  try {
    return JSON.parse(data, (_name, value: unknown) => {
      if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) throw new RangeError("rounded");
      return value;
    });
  } catch {
    return data;
  }
}
