/**
 * TxnOffsetCommit, versions 0 to 5: commits a group's offsets as part of a transaction.
 *
 * - Served only by the group's coordinator, which responds once the offsets are on the in-sync replicas. They become
 *   visible after the transaction's marker.
 * - The group's partition must be in the transaction. Up to v4 the client adds it (AddOffsetsToTxn); from v5 the broker
 *   does (KIP-890).
 * - An unknown topic or partition gets UNKNOWN_TOPIC_OR_PARTITION; the other offsets are stored.
 */
import { errorCode, type ErrorName, type Uuid } from "@vitrine/core";
import { txnOffsetCommitError } from "@vitrine/coordinators/group";
import {
  newTxnOffsetCommitResponse,
  type TxnOffsetCommitRequest,
  type TxnOffsetCommitResponse,
} from "@vitrine/protocol/types";
import { raiseCommits } from "../log/cleared-offsets.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { writeErrorOf } from "../transactions/write-errors.ts";
import { versionOf } from "./request-version.ts";

/** The first version in which the broker adds the partition, and clients handle CONCURRENT_TRANSACTIONS. */
const ADDS_SINCE = 5;
const ABORTABLE_SINCE = 4;

export const txnOffsetCommit: Handler = (parts, request, _from, reply) => {
  const body = request.body as TxnOffsetCommitRequest;
  const apiVersion = versionOf(request);
  const { known, topicIds } = existing(parts, body);
  const filtered = { ...body, topics: known };
  const respond = (committed: TxnOffsetCommitResponse) => reply(withMissing(body, committed));
  const reject = (error: ErrorName) => respond(txnOffsetCommitError(filtered, error));
  if (body.groupId === "") return reject("INVALID_GROUP_ID");
  if (known.length === 0) return respond(newTxnOffsetCommitResponse());
  const coordinator = parts.groups.locate(body.groupId);
  if (typeof coordinator === "string") return reject(coordinator);
  const { transactionalId, producerId, producerEpoch } = body;
  const writer = { transactionalId, producerId, producerEpoch };
  const addsPartition = apiVersion >= ADDS_SINCE;
  const commit = () => {
    const error = coordinator.isActive ? coordinator.checkProducer(writer) : "NOT_COORDINATOR";
    if (error) reject(error);
    else parts.groups.submitTo(coordinator, { type: "commitTransactionOffsets", request: filtered, topicIds }, respond);
  };
  if (!addsPartition && !parts.partitions.brokerFlag("transaction.partition.verification.enable")) return commit();
  parts.gate.verify(coordinator.partition, writer, addsPartition ? "add" : "verify", (error) => {
    const supports = { concurrentTransactions: addsPartition, abortable: apiVersion >= ABORTABLE_SINCE };
    if (error === null) commit();
    else if (error === "NOT_LEADER_OR_FOLLOWER") reject("NOT_COORDINATOR");
    // Clients retry an offset commit after COORDINATOR_LOAD_IN_PROGRESS.
    else reject(isCoordinatorError(error) ? "COORDINATOR_LOAD_IN_PROGRESS" : writeErrorOf(error, supports).error);
  });
};

function isCoordinatorError(error: ErrorName): boolean {
  return writeErrorOf(error, { concurrentTransactions: true, abortable: true }).error === "NOT_ENOUGH_REPLICAS";
}

function existing(parts: BrokerParts, { topics }: TxnOffsetCommitRequest) {
  const { topicsByName } = parts.image();
  const topicIds = new Map<string, Uuid>();
  const known: TxnOffsetCommitRequest["topics"][number][] = [];
  for (const { name, partitions } of topics) {
    const topic = topicsByName.get(name);
    const existingPartitions = partitions.filter(({ partitionIndex }) => topic?.partitions.has(partitionIndex));
    if (!topic || existingPartitions.length === 0) continue;
    topicIds.set(name, topic.id);
    known.push({ name, partitions: raiseCommits(parts, name, existingPartitions) });
  }
  return { known, topicIds };
}

/** Restores the request's order, and adds errors for the unknown partitions that were filtered out. */
function withMissing({ topics }: TxnOffsetCommitRequest, { topics: response }: TxnOffsetCommitResponse): object {
  const codes = new Map<string, number>();
  for (const { name, partitions } of response)
    for (const { partitionIndex, errorCode: code } of partitions) codes.set(`${name} ${partitionIndex}`, code);
  return newTxnOffsetCommitResponse({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: codes.get(`${name} ${partitionIndex}`) ?? errorCode("UNKNOWN_TOPIC_OR_PARTITION"),
      })),
    })),
  });
}
