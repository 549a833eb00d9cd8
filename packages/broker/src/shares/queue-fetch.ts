/** The queue requests "receive" and "wait": ShareFetch without a session (SH41, SH42). */
import {
  type CarriedResults,
  jsonTag,
  newShareFetchResponse,
  QUEUE_LIMITS,
  QUEUE_TAG,
  type QueueFetch,
  type QueueFetched,
  queueFetchOf,
  type ShareFetchRequest,
} from "@vitrine/protocol/types";
import type { Reply } from "../ports.ts";
import { afterWrites, type Outcome } from "./acknowledgements.ts";
import { Acquisition } from "./acquisition.ts";
import { settleCarried, type SettleSlot } from "./queue-settle.ts";
import { recordWorkers } from "./recent-workers.ts";
import {
  errorFields,
  invalidRequest,
  keysOf,
  partitionsOf,
  responseFields,
  type ShareRequest,
  STATE_UNAVAILABLE,
  waitUntil,
} from "./share-request.ts";
import { emptyRow, WaitingFetch } from "./waiting-fetch.ts";

/** A wait outlives its connection, so its duration is bounded. */
const WAIT_MAX_MS = 60_000;
/**
 * With the wait for the state, this stays below the caller's timeout, so that it learns which records it has locked.
 */
const LOCK_WRITE_WAIT_MS = 2_000;

export function queueFetch(shareRequest: ShareRequest, reply: Reply): void {
  const body = shareRequest.request.body as ShareFetchRequest;
  const reject = (message: string) => reply(newShareFetchResponse(errorFields(invalidRequest(message))));
  const tag = queueFetchOf(body);
  if (typeof tag === "string") return reject(tag);
  if (body.topics.some(({ partitions }) => partitions.some((row) => row.acknowledgementBatches.length > 0)))
    return reject("A queue request cannot have acknowledgement batches.");
  if (tag.type === "wait") return wait(shareRequest, body, tag.workers ?? [], reply);
  if (body.maxRecords < 1 || body.maxRecords > QUEUE_LIMITS.recordsMax)
    return reject(`MaxRecords is ${body.maxRecords}; it must be 1 to ${QUEUE_LIMITS.recordsMax}.`);
  const settled = settleCarried(shareRequest, body);
  if (typeof settled === "string") return reject(settled);
  receive(shareRequest, tag, settled, reply);
}

function receive(
  shareRequest: ShareRequest,
  { worker, lockMs, isShared = false, isReserved = false }: Extract<QueueFetch, { type: "receive" }>,
  settled: readonly SettleSlot[],
  reply: Reply,
): void {
  const body = shareRequest.request.body as ShareFetchRequest;
  const acquirer = {
    type: "lease",
    leaseId: shareRequest.memberId,
    worker,
    lockMs,
    ...(isShared && { isShared }),
    ...(isReserved && { isReserved }),
  } as const;
  const fetch = new WaitingFetch(shareRequest, partitionsOf(body).values(), { acquirer, maxWaitMs: 0 });
  fetch.run(() => {
    const { acquisition } = fetch;
    recordWorkers(shareRequest, acquisition.slots, [worker]);
    // An empty response would claim that the queue has no jobs.
    if (acquisition.recordCount === 0)
      for (const slot of acquisition.slots) if (acquisition.isLoading(slot)) slot.error = STATE_UNAVAILABLE;
    const slots = acquisition.slots.filter(({ error, ranges }) => error !== null || ranges.length > 0);
    const locks = slots.map(({ at, write }): Outcome => ({ at, write, error: null }));
    afterWrites(
      shareRequest.parts,
      [...locks, ...settled],
      () => {
        const rows = slots.map((slot, index) => {
          const fetched = { stateEpoch: slot.stateEpoch, ...(locks[index]!.error && { isUnconfirmed: true }) };
          const limit = isShared && slot.share && { deliveryCountLimit: slot.share.settings.deliveryCountLimit };
          const row = fetch.rowOf(slot);
          if (slot.ranges.length > 0)
            row.unknownTags = [fetchedTag({ ...fetched, ...limit, ...(isReserved && { isReserved }) })];
          return [slot.at, row] as const;
        });
        const response = fetch.responseOf(rows);
        const written: CarriedResults = settled.flatMap(({ at, error, results }) =>
          error === null && results !== null ? [{ ...at, results }] : [],
        );
        if (written.length > 0) response.unknownTags = [jsonTag(QUEUE_TAG, written)];
        reply(response);
      },
      LOCK_WRITE_WAIT_MS,
    );
  });
}

function wait(shareRequest: ShareRequest, body: ShareFetchRequest, workers: readonly string[], reply: Reply): void {
  const { parts, groupId, access } = shareRequest;
  const acquirer = { type: "lease", leaseId: shareRequest.memberId, worker: "", lockMs: null } as const;
  const acquisition = new Acquisition(shareRequest, partitionsOf(body).values(), {
    acquirer,
    maxRecords: 0,
    maxBytes: 0,
  });
  const waitMs = Math.max(0, Math.min(body.maxWaitMs, WAIT_MAX_MS));
  const keys = () => keysOf(groupId, acquisition.slots);
  waitUntil(parts, waitMs, keys, (isExpired) => {
    const isAllowed = access?.allows("READ", "GROUP", groupId) !== false;
    if (isAllowed) acquisition.open();
    const slots = acquisition.slots.filter(
      (slot) => isAllowed && (slot.error !== null || acquisition.hasRecords(slot)),
    );
    if (slots.length === 0 && isAllowed && !isExpired) return false;
    recordWorkers(shareRequest, acquisition.slots, workers);
    const rows = slots.map(({ at, share, error }) => {
      const row = Object.assign(emptyRow(at), errorFields(error));
      if (error === null) row.unknownTags = [fetchedTag({ stateEpoch: share!.machine!.stateEpoch })];
      return [at, row] as const;
    });
    reply(newShareFetchResponse(responseFields(shareRequest, rows)));
    return true;
  });
}

function fetchedTag(fetched: QueueFetched) {
  return jsonTag(QUEUE_TAG, fetched);
}
