/**
 * Checks a client history for lost, duplicated, reordered, inconsistent and non-monotonic records. It works on
 * histories from the simulator and from real processes, in linear time. The anomalies and their detection follow
 * Jepsen's Kafka test.
 *
 * Record operations on the client, in completion order. A process runs one operation at a time, and must take a new
 * name after an operation ends with "info". Values must be unique within their key (a partition).
 */

/** One record sent. */
export interface SendOp {
  readonly f: "send";
  readonly process: string;
  /** A partition: `topic-0`. */
  readonly key: string;
  readonly value: string;
  /** "ok": acknowledged. "fail": definitely not written. "info": indeterminate; the record may still appear later. */
  readonly outcome: "ok" | "fail" | "info";
  /** The acknowledged offset; null if there is none. */
  readonly offset: number | null;
  /** acks=all guarantees durability. Weaker levels guarantee only order. */
  readonly acks: "all" | "1" | "0";
  /** An idempotent producer's record must appear once and in send order, regardless of retries. */
  readonly idempotent: boolean;
  /** The number of attempts, 1 by default. Without idempotence, each may write a copy. */
  readonly tries?: number;
}

/** The records of one fetch response, in order. */
export interface PollOp {
  readonly f: "poll";
  readonly process: string;
  readonly records: readonly { readonly key: string; readonly offset: number; readonly value: string }[];
}

/** The reader seeks to an offset. Later polls are not compared with earlier ones. */
export interface AssignOp {
  readonly f: "assign";
  readonly process: string;
  readonly key: string;
  readonly offset: number;
}

export type HistoryOp = SendOp | PollOp | AssignOp;

export type AnomalyType =
  /** One offset held two different values. */
  | "inconsistent-offsets"
  /** One value appeared at several offsets, beyond what non-idempotent retries explain. */
  | "duplicate"
  /** An acknowledged record is missing, although a later record was read. */
  | "lost-write"
  /** A value was read whose send certainly failed. */
  | "failed-read"
  /** A value was read that was never sent. */
  | "unsent-read"
  /** The acknowledgement named one offset, readers found the value at another. */
  | "wrong-offset"
  /** A reader skipped an existing record. */
  | "poll-skip"
  /** A reader's offsets did not increase. */
  | "nonmonotonic-poll"
  /** A producer's records are not in the order it sent them. */
  | "nonmonotonic-send"
  /** A record acknowledged with acks=all was never read, even by the final reads. */
  | "unseen";

export interface Anomaly {
  readonly type: AnomalyType;
  readonly key: string;
  /** A description with the offsets and values involved. */
  readonly detail: string;
}

export interface HistoryOptions {
  /** Every partition was read in full after the last send, on a healed cluster. */
  readonly finalReads?: boolean;
  /** Retention, DeleteRecords or compaction may remove records. Disables "lost-write", "poll-skip" and "unseen". */
  readonly recordsMayLeave?: boolean;
}

export interface HistoryReport {
  readonly anomalies: readonly Anomaly[];
  readonly sent: number;
  readonly acknowledged: number;
  readonly indeterminate: number;
  readonly read: number;
}

/** The observations for one partition. */
interface KeyHistory {
  /** Values seen at each offset by acknowledgements and reads. */
  readonly valuesAt: Map<number, Set<string>>;
  readonly offsetsOf: Map<string, Set<number>>;
  readonly sends: Map<string, SendOp>;
  /** Values that a reader got, and the smallest and largest offset of any. */
  readonly readValues: Set<string>;
  firstReadOffset: number;
  lastReadOffset: number;
}

export function checkHistory(ops: readonly HistoryOp[], options: HistoryOptions = {}): HistoryReport {
  const keys = collect(ops);
  const anomalies: Anomaly[] = [];
  for (const [key, seen] of keys) {
    checkOffsets(key, seen, anomalies);
    checkReads(key, seen, anomalies);
    if (!options.recordsMayLeave) checkLost(key, seen, anomalies, options.finalReads ?? false);
  }
  checkPolls(ops, keys, anomalies, options);
  checkSendOrder(ops, keys, anomalies);
  const sends = ops.filter((op) => op.f === "send");
  return {
    anomalies,
    sent: sends.length,
    acknowledged: sends.filter((op) => op.outcome === "ok").length,
    indeterminate: sends.filter((op) => op.outcome === "info").length,
    read: ops.reduce((sum, op) => sum + (op.f === "poll" ? op.records.length : 0), 0),
  };
}

function collect(ops: readonly HistoryOp[]): Map<string, KeyHistory> {
  const keys = new Map<string, KeyHistory>();
  const historyOf = (key: string): KeyHistory => {
    return keys.getOrInsertComputed(key, () => ({
      valuesAt: new Map(),
      offsetsOf: new Map(),
      sends: new Map(),
      readValues: new Set(),
      firstReadOffset: Infinity,
      lastReadOffset: -1,
    }));
  };
  for (const op of ops) {
    if (op.f === "send") {
      const seen = historyOf(op.key);
      seen.sends.set(op.value, op);
      // A record acknowledged without acks=all may be lost, so only reads establish its offset.
      if (op.outcome === "ok" && op.offset !== null && op.acks === "all") observe(seen, op.offset, op.value);
    } else if (op.f === "poll") {
      for (const { key, offset, value } of op.records) {
        const seen = historyOf(key);
        observe(seen, offset, value);
        seen.readValues.add(value);
        seen.firstReadOffset = Math.min(seen.firstReadOffset, offset);
        seen.lastReadOffset = Math.max(seen.lastReadOffset, offset);
      }
    }
  }
  return keys;
}

function observe(seen: KeyHistory, offset: number, value: string): void {
  put(seen.valuesAt, offset, value);
  put(seen.offsetsOf, value, offset);
}

function put<K, V>(map: Map<K, Set<V>>, key: K, value: V): void {
  const set = map.get(key);
  if (set) set.add(value);
  else map.set(key, new Set([value]));
}

function checkOffsets(key: string, seen: KeyHistory, anomalies: Anomaly[]): void {
  for (const [offset, values] of seen.valuesAt)
    if (values.size > 1)
      anomalies.push({
        type: "inconsistent-offsets",
        key,
        detail: `offset ${offset} held ${[...values].join(" and ")}`,
      });
  for (const [value, offsets] of seen.offsetsOf) {
    if (offsets.size < 2) continue;
    const send = seen.sends.get(value);
    const copiesAllowed = send && !send.idempotent ? (send.tries ?? 1) : 1;
    if (offsets.size > copiesAllowed)
      anomalies.push({ type: "duplicate", key, detail: `${value} is at ${[...offsets].join(" and ")}` });
  }
  for (const send of seen.sends.values()) {
    if (send.outcome !== "ok" || send.offset === null || !seen.readValues.has(send.value)) continue;
    if (!seen.offsetsOf.get(send.value)?.has(send.offset))
      anomalies.push({
        type: "wrong-offset",
        key,
        detail: `${send.value} was acknowledged at ${send.offset} and read at ${[...(seen.offsetsOf.get(send.value) ?? [])].join(", ")}`,
      });
  }
}

function checkReads(key: string, seen: KeyHistory, anomalies: Anomaly[]): void {
  for (const value of seen.readValues) {
    const send = seen.sends.get(value);
    if (!send) anomalies.push({ type: "unsent-read", key, detail: `${value} was read but never sent` });
    else if (send.outcome === "fail")
      anomalies.push({ type: "failed-read", key, detail: `${value} was read, though its send had failed` });
  }
}

/**
 * An unread acknowledged record is lost if its offset is within the range that was read, or if there were final reads.
 */
function checkLost(key: string, seen: KeyHistory, anomalies: Anomaly[], finalReads: boolean): void {
  for (const send of seen.sends.values()) {
    if (send.outcome !== "ok" || send.acks !== "all" || seen.readValues.has(send.value)) continue;
    const at = send.offset === null ? "" : ` at ${send.offset}`;
    if (send.offset !== null && seen.firstReadOffset <= send.offset && send.offset <= seen.lastReadOffset)
      anomalies.push({
        type: "lost-write",
        key,
        detail: `${send.value} was acknowledged${at}, but readers reached ${seen.lastReadOffset} without reading it`,
      });
    else if (finalReads)
      anomalies.push({ type: "unseen", key, detail: `${send.value} was acknowledged${at} but never read` });
  }
}

function checkPolls(
  ops: readonly HistoryOp[],
  keys: ReadonlyMap<string, KeyHistory>,
  anomalies: Anomaly[],
  options: HistoryOptions,
): void {
  const indexes = new Map<string, Map<number, number>>();
  for (const [key, seen] of keys) {
    const known = [...seen.valuesAt.keys()].sort((a, b) => a - b);
    indexes.set(key, new Map(known.map((offset, index) => [offset, index])));
  }
  /** The last record that each process read from each partition. */
  const positions = new Map<string, { offset: number; index: number }>();
  for (const op of ops) {
    if (op.f === "assign") positions.delete(`${op.process} ${op.key}`);
    if (op.f !== "poll") continue;
    for (const { key, offset, value } of op.records) {
      const name = `${op.process} ${key}`;
      const index = indexes.get(key)?.get(offset) ?? -1;
      const before = positions.get(name);
      if (before && offset <= before.offset)
        anomalies.push({
          type: "nonmonotonic-poll",
          key,
          detail: `${op.process} read ${value} at ${offset} after ${before.offset}`,
        });
      else if (before && index > before.index + 1 && !options.recordsMayLeave)
        anomalies.push({
          type: "poll-skip",
          key,
          detail: `${op.process} skipped ${index - before.index - 1} records between ${before.offset} and ${offset}`,
        });
      positions.set(name, { offset, index });
    }
  }
}

/** A producer's offsets in a partition must increase in send order. Only the first copy of a duplicate counts. */
function checkSendOrder(ops: readonly HistoryOp[], keys: ReadonlyMap<string, KeyHistory>, anomalies: Anomaly[]): void {
  const last = new Map<string, { offset: number; value: string }>();
  for (const op of ops) {
    if (op.f !== "send" || op.outcome === "fail") continue;
    const seen = keys.get(op.key);
    if (!seen?.readValues.has(op.value)) continue;
    const offset = Math.min(...(seen.offsetsOf.get(op.value) ?? []));
    const name = `${op.process} ${op.key}`;
    const before = last.get(name);
    if (before && offset <= before.offset)
      anomalies.push({
        type: "nonmonotonic-send",
        key: op.key,
        detail: `${op.process} sent ${before.value} before ${op.value}, but they are at ${before.offset} and ${offset}`,
      });
    last.set(name, { offset, value: op.value });
  }
}
