/** The cost of consumer groups with one member each, which heartbeats and commits at Kafka's default intervals. */
import { randomUUID } from "node:crypto";
import {
  ApiKey,
  encodeRequest,
  newConsumerGroupHeartbeatRequest,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition as newOffsetPartition,
  newOffsetCommitRequestOffsetCommitRequestTopic as newOffsetTopic,
} from "@vitrine/protocol";
import { sendRequest, coordinatorOf } from "../references/clients/kafka-requests.ts";
import { type RunningCluster, startCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { CURVE_METHOD, measureCurve } from "./curve.ts";
import { RepeatedRequest } from "./repeated-request.ts";
import type { Bench } from "./result.ts";

const POINTS = [0, 100, 500, 1_000];
const CONCURRENCY = 20;
const TOPIC = "read";
const CLIENT_ID = "bench";
/** Defaults: `group.consumer.heartbeat.interval.ms`, `auto.commit.interval.ms`. */
const EVERY_MS = 5_000;

export const groups: Bench = {
  name: "groups",
  title: "Consumer groups",
  async run(options) {
    await using cluster = await startCluster();
    await createTopic(cluster, TOPIC, { partitions: 1, replication: 3 });
    const members: Member[] = [];
    try {
      const measured = await measureCurve(
        cluster,
        {
          points: POINTS,
          what: "groups",
          async growTo(count) {
            while (members.length < count) {
              const more = Math.min(CONCURRENCY, count - members.length);
              members.push(
                ...(await Promise.all(Array.from({ length: more }, (_, i) => join(cluster, `g${members.length + i}`)))),
              );
            }
          },
        },
        options,
      );
      const method =
        "Each group uses the consumer protocol and has one member, one partition and its own connection, with a " +
        `heartbeat and a commit every ${EVERY_MS / 1000} s. ${CURVE_METHOD}`;
      return { ...measured, method };
    } finally {
      for (const { end } of members) end();
    }
  },
};

interface Member {
  readonly end: () => void;
}

async function join(cluster: RunningCluster, groupId: string): Promise<Member> {
  const { brokers } = cluster.ready;
  const coordinator = await coordinatorOf(brokers[0]!.kafka, groupId);
  const address = brokers.find(({ id }) => id === coordinator)!.kafka;
  const memberId = randomUUID();
  const hello = newConsumerGroupHeartbeatRequest({
    groupId,
    memberId,
    memberEpoch: 0,
    rebalanceTimeoutMs: 300_000,
    subscribedTopicNames: [TOPIC],
    topicPartitions: [],
  });
  const { errorCode, memberEpoch } = await sendRequest(address, ApiKey.ConsumerGroupHeartbeat, 1, hello);
  if (errorCode !== 0) throw new Error(`joining ${groupId} failed with error ${errorCode}`);
  const head = (apiKey: number, apiVersion: number) => ({ apiKey, apiVersion, correlationId: 1, clientId: CLIENT_ID });
  const beat = encodeRequest(
    head(ApiKey.ConsumerGroupHeartbeat, 1),
    newConsumerGroupHeartbeatRequest({ groupId, memberId, memberEpoch }),
  );
  const partitions = [newOffsetPartition({ partitionIndex: 0, committedOffset: 0 })];
  const commit = encodeRequest(
    head(ApiKey.OffsetCommit, 9),
    newOffsetCommitRequest({
      groupId,
      memberId,
      generationIdOrMemberEpoch: memberEpoch,
      topics: [newOffsetTopic({ name: TOPIC, partitions })],
    }),
  );
  const connection = await RepeatedRequest.open(address);
  const timer = setInterval(() => {
    connection.send(beat);
    connection.send(commit);
  }, EVERY_MS);
  return {
    end() {
      clearInterval(timer);
      connection.close();
    },
  };
}
