/**
 * ShareAcknowledge, versions 1 and 2: accepts, releases, rejects or renews records of a share session.
 *
 * - It advances the same epoch as ShareFetch. It can close a session, but cannot open one.
 * - A partition's acknowledgements succeed or fail together. Responds once they are written.
 * - With `QUEUE_TAG`, it is a queue request and has no session.
 */
import type { Rejection } from "@vitrine/core";
import {
  hasQueueTag,
  newShareAcknowledgeResponse,
  newShareAcknowledgeResponsePartitionData as newPartition,
  type ShareAcknowledgeRequest,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { acknowledge, afterWrites } from "../shares/acknowledgements.ts";
import { queueSettle } from "../shares/queue-settle.ts";
import { errorFields, partitionsOf, responseFields, shareRequestOf } from "../shares/share-request.ts";
import { FINAL_EPOCH, INITIAL_EPOCH } from "../shares/share-sessions.ts";

export const shareAcknowledge: Handler = (parts, request, from, reply) => {
  const { shares } = parts;
  const body = request.body as ShareAcknowledgeRequest;
  const reject = (error: Rejection) => reply(newShareAcknowledgeResponse(errorFields(error)));
  const shareRequest = shareRequestOf(parts, request, from);
  if ("error" in shareRequest) return reject(shareRequest);
  if (hasQueueTag(body)) return queueSettle(shareRequest, reply);
  const epoch = body.shareSessionEpoch;
  const session = epoch === INITIAL_EPOCH ? "INVALID_SHARE_SESSION_EPOCH" : shares.sessions.find(shareRequest, epoch);
  if (typeof session === "string") return reject({ error: session, message: null });
  const outcomes = Array.from(partitionsOf(body).values(), (at) =>
    acknowledge(shareRequest, at, at.row.acknowledgementBatches, body.isRenewAck),
  );
  if (epoch === FINAL_EPOCH) shares.endSession(session);
  else shares.sessions.advance(session);
  afterWrites(parts, outcomes, () => {
    const rows = outcomes.map(
      ({ at, error }) => [at, newPartition({ partitionIndex: at.partitionIndex, ...errorFields(error) })] as const,
    );
    reply(newShareAcknowledgeResponse(responseFields(shareRequest, rows)));
  });
};
