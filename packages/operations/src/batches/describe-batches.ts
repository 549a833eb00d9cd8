/** Describes a range of a partition's log without its values. It needs only ListOffsets and Fetch. */
import type { BatchesReply, LogOutline } from "@vitrine/api";
import { type Admin, EARLIEST, fail, fetchBatches, type FetchedBatch, LATEST, unreadable } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { BatchRange } from "./outline-batch.ts";
import { FETCH_BYTES, type FetchAt, scanBatches } from "./scan-batches.ts";
import { settleTransactions } from "./settle-transactions.ts";

const SCAN_MS = 3_000;
const OFFSETS_TIMEOUT_MS = 2_000;

interface BatchQuery {
  readonly topic: TopicInfo;
  readonly partition: number;
  /** It is clamped to the log. */
  readonly range: BatchRange;
  readonly signal: AbortSignal;
}

export interface Bounds {
  readonly logStart: number;
  readonly lastStable: number;
  readonly end: number;
}

export async function describeBatches(engine: Engine, admin: Admin, query: BatchQuery): Promise<BatchesReply> {
  const bounds = await boundsOf(engine, admin, query);
  return {
    topic: query.topic.name,
    partition: query.partition,
    log_start: bounds.logStart,
    last_stable_offset: bounds.lastStable,
    high_watermark: bounds.end,
    ...(await outlineWithin(engine, query, bounds)),
  };
}

export async function outlineWithin(engine: Engine, query: BatchQuery, bounds: Bounds): Promise<LogOutline> {
  const { logStart, lastStable, end } = bounds;
  const from = Math.min(end, Math.max(logStart, query.range.from));
  const to = Math.min(end, Math.max(from, query.range.to));
  const scanned = await scanBatches(fetcher(engine, query, bounds), { ...query.range, from, to });
  return {
    ...scanned,
    batches: settleTransactions(scanned.batches, { lastStable, reachesEnd: scanned.to === end }),
  };
}

async function boundsOf(engine: Engine, admin: Admin, { topic, partition }: BatchQuery): Promise<Bounds> {
  const list = async (timestamp: number, isolation: "committed" | "uncommitted") => {
    const request = { partitions: [partition], timestamp, isolation, timeoutMs: OFFSETS_TIMEOUT_MS };
    const listed = (await admin.listOffsets(topic, request)).get(partition);
    if (listed?.error !== "NONE")
      fail(unreadable(engine, topic.name, partition, listed?.error ?? "LEADER_NOT_AVAILABLE"));
    return listed.offset;
  };
  // The high watermark is read first. Otherwise a write in between would look like an open transaction.
  const end = await list(LATEST, "uncommitted");
  const [logStart, lastStable] = await Promise.all([list(EARLIEST, "uncommitted"), list(LATEST, "committed")]);
  return { logStart: Math.min(logStart, end), lastStable: Math.min(lastStable, end), end };
}

/** Only a `read_committed` fetch names the aborted transactions, and it ends at the last stable offset. */
function fetcher(engine: Engine, { topic, partition, signal }: BatchQuery, { lastStable, end }: Bounds): FetchAt {
  const deadline = performance.now() + SCAN_MS;
  return async (start) => {
    if (signal.aborted || performance.now() > deadline) return null;
    let batches: readonly FetchedBatch[] = [];
    let next = start;
    do {
      const [isolation, until] =
        next < lastStable ? (["committed", lastStable] as const) : (["uncommitted", end] as const);
      const request = { topic, partition, offset: next, bytes: FETCH_BYTES, isolation, signal };
      const outcome = await fetchBatches(engine, request);
      // Retention has passed the offset since the bounds were read.
      if (!outcome.ok && outcome.reason === "OFFSET_OUT_OF_RANGE") return null;
      if (!outcome.ok) fail(unreadable(engine, topic.name, partition, outcome.reason, next));
      const inside = outcome.batches.filter(({ meta }) => meta.baseOffset < until);
      const last = inside.length < outcome.batches.length ? undefined : inside.at(-1);
      batches = [...batches, ...inside];
      next = last === undefined ? until : last.meta.lastOffset + 1;
    } while (next === lastStable && next < end);
    return { batches, next };
  };
}
