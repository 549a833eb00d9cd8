/**
 * DescribeShareGroupOffsets, versions 0 and 1: the start offsets of share groups.
 *
 * - Served only by each group's coordinator, with an error per group. A partition without state has start offset -1.
 * - v1: the lag, which is the number of offsets from the start offset to the high watermark that are not complete. A
 *   partition gets an error if its leader does not return the high watermark. The `QueueSkipLag` tag omits the lag.
 * - With `QUEUE_TAG` on the request itself, it is a queue request, which the partitions' leader serves.
 */
import { errorCode, errorFromCode, type ErrorName } from "@vitrine/core";
import type { ShareTopicOffsets } from "@vitrine/coordinators/group";
import {
  carries,
  type DescribeShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsResponse,
  hasQueueTag,
  INTERNAL_OPERATIONS,
  newDescribeShareGroupOffsetsResponse,
  newDescribeShareGroupOffsetsResponseDescribeShareGroupOffsetsResponseGroup as newGroup,
  newDescribeShareGroupOffsetsResponseDescribeShareGroupOffsetsResponsePartition as newPartition,
} from "@vitrine/protocol/types";
import { fetchEndOffsets } from "../groups/leader-calls.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { servesShareGroups } from "../shares/group-settings.ts";
import { queueDescribe } from "../shares/queue-describe.ts";
import { gather } from "./gather.ts";

type Group = DescribeShareGroupOffsetsResponse["groups"][number];

export const describeShareGroupOffsets: Handler = (parts, request, from, reply) => {
  const body = request.body as DescribeShareGroupOffsetsRequest;
  if (hasQueueTag(body)) return queueDescribe(parts, body, parts.access.of(from.principal, request.apiKey), reply);
  const describe = (group: (typeof body.groups)[number], complete: (described: Group) => void) => {
    const finish = (fields: Partial<Group>) => complete(newGroup({ groupId: group.groupId, ...fields }));
    const fail = (error: ErrorName) => finish({ errorCode: errorCode(error) });
    const isLagSkipped = carries(group, INTERNAL_OPERATIONS.skipLag);
    const hasLag = request.apiVersion !== 0 && !isLagSkipped;
    const onOffsets = (offsets: readonly ShareTopicOffsets[] | ErrorName) => {
      if (typeof offsets === "string") fail(offsets);
      else withLag(parts, offsets, hasLag, (topics) => finish({ topics }));
    };
    if (!servesShareGroups(parts.image())) fail("UNSUPPORTED_VERSION");
    else parts.groups.submit(group.groupId, { type: "describeShareOffsets", group }, onOffsets, fail);
  };
  gather(body.groups, describe, (groups) => reply(newDescribeShareGroupOffsetsResponse({ groups })));
};

function withLag(
  parts: BrokerParts,
  offsets: readonly ShareTopicOffsets[],
  hasLag: boolean,
  onDone: (topics: Group["topics"]) => void,
): void {
  const needsLag = ({ startOffset }: { readonly startOffset: number }) => hasLag && startOffset >= 0;
  const wanted = offsets.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.filter(needsLag).map(({ partition }) => partition),
  }));
  fetchEndOffsets(parts, wanted, (endOf) =>
    onDone(
      offsets.map(({ topicName, topicId, partitions }) => ({
        topicName,
        topicId,
        partitions: partitions.map(({ partition: partitionIndex, startOffset, leaderEpoch, completeCount }) => {
          const described = newPartition({ partitionIndex, startOffset, leaderEpoch });
          if (!needsLag(described)) return described;
          const end = endOf(topicName, partitionIndex);
          if (end.errorCode === 0) return { ...described, lag: Math.max(0, end.offset - startOffset - completeCount) };
          return { ...described, errorCode: end.errorCode, errorMessage: errorFromCode(end.errorCode).message };
        }),
      })),
    ),
  );
}
