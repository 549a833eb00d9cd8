/** A Vitrine broker's report on its own replicas, which it reads directly: in any role, and up to their log ends. */
import type { BatchOutline, LogOutline } from "@vitrine/api";
import type { ReplicaState, Uuid } from "@vitrine/core";
import { type FetchedBatch, waitAtMost } from "@vitrine/kafka-client";
import type { BatchRange } from "../batches/outline-batch.ts";
import { FETCH_BYTES, type FetchAt, scanBatches } from "../batches/scan-batches.ts";
import { outlineRangeOf, type ReplicaReport, type ReportQuery } from "./reports.ts";

/** A slow disk shortens the outline. It must not make the whole broker look silent. */
const SCAN_MS = 300;

interface Read {
  readonly batches: readonly Omit<FetchedBatch, "isAborted">[];
  readonly aborted?: readonly {
    readonly producerId: number;
    readonly firstOffset: number;
    readonly lastOffset: number;
  }[];
}

interface OwnReplica {
  readonly state: ReplicaState;
  readonly openTransactions: ReadonlyMap<number, number>;
  read(from: number, maxBytes: number, onRead: (read: Read | null) => void): void;
}

/** The broker in this process: `Observer.replicas`. */
export interface OwnReplicaSource {
  of(topicId: Uuid, partitions: readonly number[]): readonly OwnReplica[];
}

export function ownReports(source: OwnReplicaSource, topicId: Uuid, query: ReportQuery): Promise<ReplicaReport[]> {
  const reports = source.of(topicId, query.partitions).map(async (replica) => {
    const range = outlineRangeOf(query, replica.state.partition);
    return { ...replica.state, outline: range && (await outlineOf(replica, range)) };
  });
  return Promise.all(reports);
}

async function outlineOf(replica: OwnReplica, range: BatchRange): Promise<LogOutline> {
  const { logStart, logEnd } = replica.state;
  const from = Math.min(logEnd, Math.max(logStart, range.from));
  const to = Math.min(logEnd, Math.max(from, range.to));
  const scanned = await scanBatches(fetcher(replica), { ...range, from, to });
  // The open transactions were read together with the log end. A marker that has arrived since is not in this picture.
  const settle = (batch: BatchOutline): BatchOutline => {
    if (batch.transaction === null) return batch;
    const isOpen = batch.base_offset >= (replica.openTransactions.get(batch.producer_id!) ?? Infinity);
    return { ...batch, transaction: isOpen ? "open" : batch.transaction === "aborted" ? "aborted" : "committed" };
  };
  return { ...scanned, batches: scanned.batches.map(settle) };
}

function fetcher(replica: OwnReplica): FetchAt {
  const deadline = performance.now() + SCAN_MS;
  return async (offset) => {
    const reading = new Promise<Read | null>((resolve) => replica.read(offset, FETCH_BYTES, resolve));
    const read = await waitAtMost(Math.max(0, deadline - performance.now()), reading);
    if (read === null) return null;
    const batches = read.batches.map(({ bytes, meta }) => {
      const isAborted = read.aborted?.some(
        ({ producerId, firstOffset, lastOffset }) =>
          producerId === meta.producerId && firstOffset <= meta.lastOffset && meta.lastOffset < lastOffset,
      );
      return { bytes, meta, isAborted: isAborted === true };
    });
    const last = batches.at(-1);
    return { batches, next: last ? last.meta.lastOffset + 1 : replica.state.logEnd };
  };
}
