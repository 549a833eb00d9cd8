/** The topics through which a test writes to a topology and reads from it. */
import { StreamsError } from "../api/errors.ts";
import { type Header, NO_HEADERS, type StreamRecord } from "../api/record.ts";
import type { Serde, Serdes } from "../api/serde.ts";
import { checkedDuration } from "../api/windows.ts";
import { fromBinaryString, toBinaryString } from "../serdes/binary-string.ts";
import { serdes as builtIn } from "../serdes/serdes.ts";
import { syncSerdeResult } from "../serdes/sync-serde.ts";

/** The task's `OutputRecord`, which the published types must not import. */
type RawRecord = StreamRecord<Uint8Array | string | null, Uint8Array | string | null>;

export interface TestRecord<K, V> {
  readonly key?: K | null;
  readonly value?: V | null;
  /** Default: the input topic's time. */
  readonly timestampMs?: number;
  readonly headers?: readonly Header[];
}

/** The timestamps of records that are piped without one. */
export interface InputTime {
  /** Default: the driver's wall clock. */
  readonly startMs?: number;
  /** Added after each such record. Default: 0. */
  readonly advanceMs?: number;
}

/** Each method returns when the topology has processed the records and all that they cause. */
export interface TestInputTopic<K, V> {
  pipeInput(key: K | null, value: V | null, timestampMs?: number): void;
  pipeRecord(record: TestRecord<K, V>): void;
  pipeRecordList(records: Iterable<TestRecord<K, V>>): void;
  pipeKeyValueList(pairs: Iterable<readonly [key: K | null, value: V | null]>): void;
  /** The keys are null. */
  pipeValueList(values: Iterable<V | null>): void;
  advanceTime(advanceMs: number): void;
}

/** Reading removes records. The methods that read one record throw if there is none. */
export interface TestOutputTopic<K, V> {
  readRecord(): StreamRecord<K, V>;
  readKeyValue(): [key: K, value: V];
  readValue(): V;
  readRecords(): StreamRecord<K, V>[];
  readKeyValues(): [key: K, value: V][];
  readValues(): V[];
  /** The last value of each key, which is null after a tombstone. Object keys are compared by identity. */
  readKeyValuesToMap(): Map<K, V>;
  isEmpty(): boolean;
  getQueueSize(): number;
}

function withDefaults<K, V>({ key, value }: Serdes<K, V>): { key: Serde<unknown>; value: Serde<unknown> } {
  return { key: key ?? builtIn.string(), value: value ?? builtIn.json() };
}

export function inputTopic<K, V>(
  topic: string,
  given: Serdes<K, V>,
  time: Required<InputTime>,
  pipe: (record: RawRecord) => void,
): TestInputTopic<K, V> {
  const serdes = withDefaults(given);
  const stepMs = checkedDuration("advanceMs", time.advanceMs);
  let nowMs = checkedDuration("startMs", time.startMs);
  const serialize = (serde: Serde<unknown>, value: unknown, isKey: boolean) => {
    if (value === null || value === undefined) return null;
    const bytes = syncSerdeResult(serde.serialize(value, { topic, isKey, headers: NO_HEADERS }), topic);
    // As the runtime reads them.
    return bytes === null ? null : toBinaryString(bytes);
  };
  const pipeRecord = (record: TestRecord<K, V>) => {
    const { timestampMs = nowMs, headers = NO_HEADERS } = record;
    checkedDuration("the record's timestamp", timestampMs, -1);
    const key = serialize(serdes.key, record.key, true);
    const value = serialize(serdes.value, record.value, false);
    if (record.timestampMs === undefined) nowMs += stepMs;
    pipe({ key, value, timestampMs, headers });
  };
  return {
    pipeRecord,
    pipeInput: (key, value, timestampMs) =>
      pipeRecord(timestampMs === undefined ? { key, value } : { key, value, timestampMs }),
    pipeRecordList(records) {
      for (const record of records) pipeRecord(record);
    },
    pipeKeyValueList(pairs) {
      for (const [key, value] of pairs) pipeRecord({ key, value });
    },
    pipeValueList(values) {
      for (const value of values) pipeRecord({ value });
    },
    advanceTime(advanceMs) {
      nowMs += checkedDuration("advanceMs", advanceMs);
    },
  };
}

export function outputTopic<K, V>(topic: string, given: Serdes<K, V>, unread: RawRecord[]): TestOutputTopic<K, V> {
  const serdes = withDefaults(given);
  const decode = ({ key, value, timestampMs, headers }: RawRecord): StreamRecord<K, V> => ({
    key: (key === null
      ? null
      : syncSerdeResult(serdes.key.deserialize(fromBinaryString(key), { topic, isKey: true, headers }), topic)) as K,
    value: (value === null
      ? null
      : syncSerdeResult(
          serdes.value.deserialize(fromBinaryString(value), { topic, isKey: false, headers }),
          topic,
        )) as V,
    timestampMs,
    headers,
  });
  const readRecord = () => {
    const record = unread.shift();
    if (record === undefined) throw new StreamsError(`topic ${topic} has no unread record; check isEmpty() first`);
    return decode(record);
  };
  const readRecords = () => unread.splice(0).map(decode);
  const pairOf = ({ key, value }: StreamRecord<K, V>): [K, V] => [key, value];
  return {
    readRecord,
    readRecords,
    readKeyValue: () => pairOf(readRecord()),
    readValue: () => readRecord().value,
    readKeyValues: () => readRecords().map(pairOf),
    readValues: () => readRecords().map(({ value }) => value),
    readKeyValuesToMap: () => new Map(readRecords().map(pairOf)),
    isEmpty: () => unread.length === 0,
    getQueueSize: () => unread.length,
  };
}
