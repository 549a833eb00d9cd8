/** A deliberate bug in the handling of stalled disks; see planted-bugs.ts. */
import type { ApiRequest, Broker } from "@vitrine/broker";
import { type AlterPartitionRequest, ApiKey, type BrokerHeartbeatRequest } from "@vitrine/protocol";

export const PLANTED_SICK_DISK_BUGS = [
  {
    bug: "stalled-follower-rejoins",
    is: "a stalled follower does not report its disk, and is back in the ISR as soon as its leader removes it",
    profile: "sick-disk",
    seeds: 20,
    firstSeed: 2,
    rule: "S90",
  },
] as const;

export function readmitFollowers(request: ApiRequest, { image }: Broker, bugs: ReadonlySet<string>): ApiRequest {
  if (!bugs.has("stalled-follower-rejoins")) return request;
  if (request.apiKey === ApiKey.BrokerHeartbeat)
    return { ...request, body: { ...(request.body as BrokerHeartbeatRequest), unknownTags: [] } };
  if (request.apiKey !== ApiKey.AlterPartition) return request;
  const body = request.body as AlterPartitionRequest;
  const topics = body.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map((wanted) => {
      const isr = image.topicsById.get(topicId)?.partitions.get(wanted.partitionIndex)?.isr ?? [];
      if (wanted.newIsrWithEpochs.length >= isr.length) return wanted;
      return { ...wanted, newIsrWithEpochs: isr.map((brokerId) => ({ brokerId, brokerEpoch: -1 })) };
    }),
  }));
  return { ...request, body: { ...body, topics } };
}
