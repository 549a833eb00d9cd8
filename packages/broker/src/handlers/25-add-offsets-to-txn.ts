/**
 * AddOffsetsToTxn, versions 0 to 4: adds a group's `__consumer_offsets` partition to a transaction that commits the
 * group's offsets.
 *
 * If that topic does not exist yet, the response waits for it. Kafka computes the partition without the topic and never
 * fails here, so kafkajs treats an error as fatal.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newAddOffsetsToTxnResponse, type AddOffsetsToTxnRequest } from "@vitrine/protocol/types";
import { OFFSETS_TOPIC } from "../groups/group-log.ts";
import type { Handler } from "../requests/request.ts";
import { TOPICS_KEY } from "./03-metadata.ts";
import { versionOf } from "./request-version.ts";

/** Long enough for a busy controller to create 50 partitions. */
const CREATION_WAIT_MS = 5_000;

export const addOffsetsToTxn: Handler = (parts, request, _from, reply) => {
  const { groups, purgatory, runtime, transactions } = parts;
  const body = request.body as AddOffsetsToTxnRequest;
  const reject = (error: ErrorName) => reply(newAddOffsetsToTxnResponse({ errorCode: errorCode(error) }));
  const add = (): boolean => {
    const partition = groups.partitionOf(body.groupId);
    if (partition === null) return false;
    const at = { topic: OFFSETS_TOPIC, partition };
    const command = { type: "addOffsets", request: body, apiVersion: versionOf(request), partition: at } as const;
    transactions.submit(body.transactionalId, command, reply, reject);
    return true;
  };
  if (add()) return;
  groups.topic.createIfMissing();
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    if (!expired && groups.partitionOf(body.groupId) === null) return false;
    runtime.enqueue(() => {
      if (!add()) reject("COORDINATOR_NOT_AVAILABLE");
    });
    return true;
  };
  purgatory.park({ deadlineMs: runtime.nowMs + CREATION_WAIT_MS, keys: [TOPICS_KEY], tryComplete }, runtime.nowMs);
};
