/**
 * ShareFetch, versions 1 and 2: applies a share consumer's acknowledgements, and acquires records for it (KIP-932).
 *
 * - Epoch 0 opens a share session, and -1 closes it. The leader does not check group membership.
 * - Responds when it has acquired records or MaxWaitMs has passed, and its acknowledgements are written.
 * - v2: the acquire mode (KIP-1206). A request with IsRenewAck acquires nothing (KIP-1222).
 * - With `QUEUE_TAG`, it is a queue request and has no session.
 */
import { errorCode, type Rejection } from "@vitrine/core";
import { hasQueueTag, newShareFetchResponse, type ShareFetchRequest } from "@vitrine/protocol/types";
import type { Reply } from "../ports.ts";
import type { Handler } from "../requests/request.ts";
import { acknowledge, afterWrites } from "../shares/acknowledgements.ts";
import { queueFetch } from "../shares/queue-fetch.ts";
import {
  errorFields,
  invalidRequest,
  PARTITIONS_MAX,
  partitionsOf,
  type ShareRequest,
  shareRequestOf,
  waitUntil,
} from "../shares/share-request.ts";
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
  keyOfPartition,
  type ShareSession,
  type TopicIdPartition,
} from "../shares/share-sessions.ts";
import { emptyRow, WaitingFetch } from "../shares/waiting-fetch.ts";

const ACQUIRE_MODES = ["batch_optimized", "record_limit"] as const;

export const shareFetch: Handler = (parts, request, from, reply) => {
  const body = request.body as ShareFetchRequest;
  const reject = (error: Rejection) => reply(newShareFetchResponse(errorFields(error)));
  const shareRequest = shareRequestOf(parts, request, from);
  if ("error" in shareRequest) return reject(shareRequest);
  if (hasQueueTag(body)) return queueFetch(shareRequest, reply);
  const session = validate(body) ?? sessionOf(shareRequest, body);
  if (!("error" in session)) return serve(shareRequest, body, session, reply);
  if (session.error !== "SHARE_SESSION_LIMIT_REACHED" || body.maxWaitMs <= 0) return reject(session);
  // Clients retry without a backoff.
  const rejectIfExpired = (isExpired: boolean) => {
    if (isExpired) reject(session);
    return isExpired;
  };
  waitUntil(parts, body.maxWaitMs, () => [], rejectIfExpired);
};

function validate(body: ShareFetchRequest): Rejection | null {
  if (body.isRenewAck && [body.maxWaitMs, body.minBytes, body.maxBytes, body.maxRecords].some((value) => value !== 0))
    return invalidRequest("With IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0.");
  if (ACQUIRE_MODES[body.shareAcquireMode] === undefined)
    return invalidRequest(`The acquire mode is ${body.shareAcquireMode}; it must be 0 or 1.`);
  const acknowledges = body.topics.some(({ partitions }) =>
    partitions.some((row) => row.acknowledgementBatches.length > 0),
  );
  if (acknowledges && body.shareSessionEpoch === INITIAL_EPOCH)
    return invalidRequest("The request that opens a share session cannot have acknowledgements.");
  return null;
}

/** Opens or continues the session, and updates its partitions. */
function sessionOf(shareRequest: ShareRequest, body: ShareFetchRequest): ShareSession | Rejection {
  const { shares, runtime } = shareRequest.parts;
  const epoch = body.shareSessionEpoch;
  const session =
    epoch === INITIAL_EPOCH
      ? shares.openSession(shareRequest, shareRequest.from)
      : shares.sessions.find(shareRequest, epoch);
  if (session === null) {
    const limit = `${runtime.settings.shares.sessionsMax} (group.share.max.share.sessions)`;
    return { error: "SHARE_SESSION_LIMIT_REACHED", message: `The broker is at its share session limit of ${limit}.` };
  }
  if (typeof session === "string") return { error: session, message: null };
  if (epoch === FINAL_EPOCH) return session;
  const added = [...partitionsOf(body)].filter(([key]) => !session.partitions.has(key));
  if (session.partitions.size + added.length > PARTITIONS_MAX)
    return invalidRequest(`A share session can have at most ${PARTITIONS_MAX} partitions.`);
  for (const [key, { topicId, partitionIndex }] of added) session.partitions.set(key, { topicId, partitionIndex });
  if (epoch === INITIAL_EPOCH) return session;
  for (const { topicId, partitions } of body.forgottenTopicsData)
    for (const partitionIndex of partitions) session.partitions.delete(keyOfPartition({ topicId, partitionIndex }));
  shares.sessions.advance(session);
  return session;
}

function partitionsToFetch(
  { parts }: ShareRequest,
  body: ShareFetchRequest,
  { partitions }: ShareSession,
): Iterable<TopicIdPartition> {
  if (body.shareSessionEpoch === FINAL_EPOCH || body.isRenewAck) return [];
  if (body.maxRecords > 0 && body.maxBytes > 0) return partitions.values();
  // Nothing is acquired, but unknown partitions still get their errors (SH20).
  const { topicsById } = parts.image();
  return [...partitions.values()].filter((at) => !topicsById.get(at.topicId)?.partitions.has(at.partitionIndex));
}

function serve(shareRequest: ShareRequest, body: ShareFetchRequest, session: ShareSession, reply: Reply): void {
  const { parts, memberId } = shareRequest;
  const named = partitionsOf(body);
  const outcomes = [...named.values()]
    .filter(({ row }) => row.acknowledgementBatches.length > 0)
    .map((at) => acknowledge(shareRequest, at, at.row.acknowledgementBatches, body.isRenewAck));
  const isFinal = body.shareSessionEpoch === FINAL_EPOCH;
  if (isFinal) parts.shares.endSession(session);

  const { epoch, key } = session;
  const batchSize = body.batchSize > 0 ? body.batchSize : body.maxRecords;
  const fetch = new WaitingFetch(shareRequest, partitionsToFetch(shareRequest, body, session), {
    acquirer: { type: "session", memberId, mode: ACQUIRE_MODES[body.shareAcquireMode]!, batchSize },
    maxWaitMs: body.maxWaitMs,
    session: { key, isSuperseded: () => session.epoch !== epoch },
  });

  const respond = () => {
    const slots = fetch.acquisition.slots.filter(
      ({ at, error, ranges }) => error !== null || ranges.length > 0 || named.has(keyOfPartition(at)),
    );
    const rows = new Map(slots.map((slot) => [keyOfPartition(slot.at), [slot.at, fetch.rowOf(slot)] as const]));
    for (const { at, error } of outcomes) {
      const entry = rows.get(keyOfPartition(at)) ?? ([at, emptyRow(at)] as const);
      rows.set(keyOfPartition(at), entry);
      entry[1].acknowledgeErrorCode = error ? errorCode(error.error) : 0;
      entry[1].acknowledgeErrorMessage = error?.message ?? null;
    }
    reply(fetch.responseOf(rows.values()));
  };
  fetch.run(() => {
    // The partitions that were served go to the back (SH22).
    for (const { at, ranges } of fetch.acquisition.slots)
      if (ranges.length > 0 && session.partitions.delete(keyOfPartition(at)))
        session.partitions.set(keyOfPartition(at), at);
    afterWrites(parts, outcomes, respond);
  });
}
