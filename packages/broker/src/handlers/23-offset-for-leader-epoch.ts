/**
 * OffsetForLeaderEpoch, versions 2 to 4 (KIP-101, KIP-279, KIP-320): lets a consumer detect log truncation. Returns the
 * largest epoch at or below the requested one and its end offset, or -1 and -1 for an epoch newer than any in the log.
 * Only the leader responds.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newOffsetForLeaderEpochResponse,
  newOffsetForLeaderEpochResponseEpochEndOffset,
  type OffsetForLeaderEpochRequest,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const offsetForLeaderEpoch: Handler = (parts, request, _from, reply) => {
  const body = request.body as OffsetForLeaderEpochRequest;
  const topics = body.topics.map(({ topic, partitions }) => {
    const found = parts.image().topicsByName.get(topic);
    const responses = partitions.map((requested) => {
      const response = newOffsetForLeaderEpochResponseEpochEndOffset({ partition: requested.partition });
      const reject = (error: ErrorName) => ({ ...response, errorCode: errorCode(error) });
      if (!found?.partitions.has(requested.partition)) return reject("UNKNOWN_TOPIC_OR_PARTITION");
      const partition = parts.partitions.current(found.id, requested.partition);
      if (!partition) return reject("NOT_LEADER_OR_FOLLOWER");
      const error = partition.checkLeaderEpoch(requested.currentLeaderEpoch);
      if (error) return reject(error);
      if (requested.leaderEpoch > partition.leaderEpoch) return response;
      const { epoch, endOffset } = partition.endOffsetForEpoch(requested.leaderEpoch);
      return { ...response, leaderEpoch: epoch, endOffset };
    });
    return { topic, partitions: responses };
  });
  reply(newOffsetForLeaderEpochResponse({ topics }));
};
