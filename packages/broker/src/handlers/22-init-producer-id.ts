/**
 * InitProducerId, versions 0 to 5: assigns a producer id for idempotent writes.
 *
 * - Without a transactional id: returns an unused id with epoch 0. As in Kafka, a producer that sends its previous id
 *   (v3+, KIP-360) also gets a new one, because clients bump the epoch locally and send this request only when they
 *   need another id. While the controller is unreachable it returns COORDINATOR_LOAD_IN_PROGRESS, which every client
 *   retries.
 * - With a transactional id: the transaction coordinator keeps the producer id and bumps the epoch, which fences the
 *   previous producer.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newInitProducerIdResponse, type InitProducerIdRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { versionOf } from "./request-version.ts";

export const initProducerId: Handler = (parts, request, _from, reply) => {
  const body = request.body as InitProducerIdRequest;
  const { transactionalId, producerId, producerEpoch } = body;
  const reject = (error: ErrorName) =>
    reply(newInitProducerIdResponse({ errorCode: errorCode(error), producerId: -1, producerEpoch: -1 }));
  // The producer id and epoch must be given together.
  if (transactionalId === "" || (producerId === -1) !== (producerEpoch === -1)) {
    reject("INVALID_REQUEST");
    return;
  }
  if (transactionalId !== null) {
    const apiVersion = versionOf(request);
    parts.transactions.submit(transactionalId, { type: "initProducerId", request: body, apiVersion }, reply, reject);
    return;
  }
  if (parts.producerIds === null) {
    reply("close");
    return;
  }
  parts.producerIds.next((id) => {
    if (id === null) reject("COORDINATOR_LOAD_IN_PROGRESS");
    else reply(newInitProducerIdResponse({ producerId: id, producerEpoch: 0 }));
  });
};
