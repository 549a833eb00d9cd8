/**
 * Reads the record of one key that a conditional write would be compared with (LV10 to LV12). An ordinary read stops at
 * the last stable offset, so one producer's open transaction hides everybody's later writes from it.
 */
import { rejectRequest } from "@vitrine/api";
import type { Position } from "@vitrine/core";
import { Backoff, fail, fetchBatches, KeyStates, retry, unknownTopic } from "@vitrine/kafka-client";
import { type LogRecord, startPositions, unreadable, visitBatch } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { detached } from "@vitrine/operations";
import { latestFirst } from "../../writing/conditions/condition-plan.ts";
import { takeTurn } from "../../http/take-turn.ts";
import type { Positions } from "../reader/reader-state.ts";
import { boundsOf } from "../shared-tail/key-history.ts";
import type { LatestState } from "./latest-reader.ts";
import { currentValue, type Entry, entryOf } from "./latest-table.ts";

/**
 * A commit is acknowledged before its markers are written, so a transaction that looks open may already be committed.
 * The markers normally follow within milliseconds.
 */
const MARKER_WAIT_MS = 1_000;
const READ_TIMEOUT_MS = 10_000;
const SCAN_FETCH_BYTES = 256 * 1024;

export interface KeyRead {
  readonly engine: Engine;
  readonly topic: TopicInfo;
  readonly key: Buffer;
  /** Undefined for all. */
  readonly partitions: readonly number[] | undefined;
  readonly keepsStored: boolean;
  readonly signal: AbortSignal;
  /** The ordinary read, up to the last stable offsets. */
  readonly readStable: (topic: TopicInfo) => Promise<LatestState>;
}

export async function readConsistently(given: KeyRead): Promise<LatestState> {
  const { engine, signal } = given;
  // Usually no transaction is open. The ordinary read is then complete, cheaper, and needs no replicas to be in sync.
  const ends = await highWatermarks(given);
  const stable = await given.readStable(given.topic);
  const isComplete = hasReached(stable, ends);
  // A read up to offset 8 finds nothing if the key is written at 9 and compaction then removes its record at 7,
  // although the key had a value all the time. So "no value" is certain only if nothing has been written since.
  if (isComplete && (stable.records.length > 0 || hasReached(stable, await highWatermarks(given)))) return stable;
  const markerWait = new Backoff({ timeoutMs: MARKER_WAIT_MS, signal });
  const attempt = (isLast: boolean) => {
    const topic = engine.topicById(given.topic.topicId) ?? unknownTopic(engine, given.topic.name);
    return (isComplete ? readFromLog : readOnce)({ ...given, topic }, isLast);
  };
  for (;;) {
    const isLast = markerWait.isExpired;
    const state = await retry(() => attempt(isLast), { timeoutMs: READ_TIMEOUT_MS, signal, wakeOn: engine });
    if (state !== null) return state;
    await markerWait.wait();
  }
}

function hasReached({ positions }: LatestState, ends: Positions): boolean {
  return ends.entries().every(([partition, end]) => (positions.get(partition)?.offset ?? 0) >= end.offset);
}

function highWatermarks({ engine, topic, partitions }: KeyRead): Promise<Positions> {
  return startPositions(engine, {
    topic,
    partitions: partitions ?? topic.partitions.map(({ partition }) => partition),
    isolation: "uncommitted",
    start: { from: "latest" },
    deadline: performance.now() + READ_TIMEOUT_MS,
  });
}

/** Null if an open transaction has written the key, unless `ignoresOpen` is set. */
async function readOnce(read: KeyRead, ignoresOpen: boolean): Promise<LatestState | null> {
  const { engine, topic } = read;
  if (!engine.extensions.has("key-index") || read.partitions !== undefined) return readFromLog(read, ignoresOpen);
  // Listed before the lookup, or a write between the two would be neither in the result nor after its cursor.
  const { latest: stable } = await boundsOf(engine, { topic, isolation: "committed" });
  // The lookup that a conditional write makes.
  const states = (await new KeyStates(engine).of(topic, [read.key], null))[0]!;
  // A leader does not report the record that precedes an open transaction's.
  if (states.values().some((state) => state === "transaction")) return ignoresOpen ? readFromLog(read, true) : null;
  const entries = await Promise.all(latestFirst(states).map((version) => fetchEntry(read, version)));
  return stateAfter(stable, entries);
}

async function fetchEntry(read: KeyRead, version: Record<"partition" | "offset" | "leaderEpoch", number>) {
  const { partition, offset, leaderEpoch } = version;
  let found: LogRecord | undefined;
  for (const batch of await fetchUncommitted(read, partition, offset, 1))
    visit(read, partition, batch, (record) => {
      if (record.offset === offset && record.leaderEpoch === leaderEpoch) found = record;
    });
  // Compaction, retention or an unclean election has removed it since the lookup, which is therefore repeated.
  if (found === undefined) fail(unreadable(read.engine, read.topic.name, partition, "OFFSET_NOT_AVAILABLE"));
  return entryOf(read, { partition, record: found });
}

/** LV11: the state at the last stable offsets, and then the decided records between them and the high watermarks. */
async function readFromLog(read: KeyRead, ignoresOpen: boolean): Promise<LatestState | null> {
  const { records, hidden, positions } = await read.readStable(read.topic);
  const keyText = read.key.toString("latin1");
  const ofKey = [...records, ...hidden].filter(({ key }) => key === keyText);
  const byPartition = new Map(ofKey.map((entry) => [entry.partition, entry]));
  const ends = await highWatermarks(read);
  const deadlineMs = performance.now() + READ_TIMEOUT_MS;
  for (const [partition, { offset: from }] of positions) {
    const upTo = ends.get(partition)!.offset;
    const { decided, hasOpen } = await scanUnstable(read, { partition, from, upTo, deadlineMs });
    if (hasOpen && !ignoresOpen) return null;
    if (decided !== null) byPartition.set(partition, entryOf(read, { partition, record: decided }));
  }
  return stateAfter(positions, [...byPartition.values()]);
}

/**
 * The key's last record in a range that starts at the last stable offset. Brokers do not list the aborted transactions
 * there, but the marker of each decided transaction follows its records in the range.
 */
async function scanUnstable(read: KeyRead, range: Record<"partition" | "from" | "upTo" | "deadlineMs", number>) {
  const { partition, upTo } = range;
  /** The key's last record in the current transaction of each producer. */
  const open = new Map<number, LogRecord>();
  let decided = null as LogRecord | null;
  for (let offset = range.from; offset < upTo; await takeTurn()) {
    if (performance.now() > range.deadlineMs) rejectLongScan(read.topic, partition, upTo - offset);
    const batches = await fetchUncommitted(read, partition, offset, SCAN_FETCH_BYTES);
    if (batches.length === 0) fail(unreadable(read.engine, read.topic.name, partition, "OFFSET_NOT_AVAILABLE"));
    for (const batch of batches) {
      const { producerId, isTransactional, lastOffset } = batch.meta;
      const marker = visit(read, partition, batch, (record) => {
        if (record.key === null || !read.key.equals(record.key)) return;
        if (isTransactional) open.set(producerId, detached(record));
        else decided = detached(record);
      });
      // A commit does not replace a record that was written after the transaction's.
      const committed = marker === "commit" ? open.get(producerId) : undefined;
      if (committed !== undefined && committed.offset > (decided?.offset ?? -1)) decided = committed;
      if (marker !== null) open.delete(producerId);
      offset = lastOffset + 1;
    }
  }
  return { decided, hasOpen: open.values().some(({ offset }) => offset > (decided?.offset ?? -1)) };
}

async function fetchUncommitted({ engine, topic, signal }: KeyRead, partition: number, offset: number, bytes: number) {
  const outcome = await fetchBatches(engine, { topic, partition, offset, bytes, isolation: "uncommitted", signal });
  if (outcome.ok) return outcome.batches;
  // The log start has passed the offset since it was listed, so the next attempt gets another one.
  const error = outcome.reason === "OFFSET_OUT_OF_RANGE" ? "OFFSET_NOT_AVAILABLE" : outcome.reason;
  return fail(unreadable(engine, topic.name, partition, error, offset));
}

/** Returns the batch's transaction marker, if it is one. */
function visit(read: KeyRead, partition: number, ...[batch, onRecord]: Parameters<typeof visitBatch>) {
  const { marker, isReadable } = visitBatch(batch, onRecord);
  if (!isReadable) fail(unreadable(read.engine, read.topic.name, partition, "INVALID_RECORD", batch.meta.baseOffset));
  return marker;
}

/**
 * LV12. Suppose that a transaction is open at offset 5, and the key was written at 6 and 7. A follower from the last
 * stable offset would get the older value at 6 after the result, so the cursor is 8. The high watermark would be too
 * far: a record of the key at 8 may belong to the transaction, and count once that commits.
 */
function stateAfter(stable: Positions, entries: readonly Entry[]): LatestState {
  const positions = new Map<number, Position>(stable);
  for (const { partition, offset } of entries)
    if (offset >= positions.get(partition)!.offset) positions.set(partition, { offset: offset + 1, epoch: -1 });
  const hidden: Entry[] = [];
  const value = currentValue(entries, hidden);
  return { records: value === null ? [] : [value], hidden, positions };
}

function rejectLongScan({ name }: TopicInfo, partition: number, offsets: number): never {
  return rejectRequest(
    "transaction-open",
    `${offsets} offsets behind an open transaction in ${name}-${partition} could not be read in time`,
    { hint: "retry when the transaction has ended; GET /transactions lists it" },
  );
}
