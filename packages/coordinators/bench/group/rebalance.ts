/**
 * Measures the coordinator's CPU time for a rebalance of one consumer group after its topic gains partitions. It counts
 * all decisions from the change to the last member's last heartbeat, and excludes the clients' time between heartbeats.
 * Usage: `node rebalance.ts MEMBERS PARTITIONS`.
 */
import { invariant, Offset, seededRandom } from "@vitrine/core";
import { newConsumerGroupHeartbeatRequest, type ConsumerGroupHeartbeatResponse } from "@vitrine/protocol/types";
import { GroupCoordinator } from "../../src/group/coordinator.ts";
import { DEFAULT_GROUP_SETTINGS } from "../../src/group/settings.ts";
import { TestTopics } from "../../test/group/consumers.ts";

const [memberCount = 10, newPartitions = 900] = process.argv.slice(2).map(Number);
const topics = new TestTopics();
topics.set("t", 100);
const coordinator = new GroupCoordinator({
  settings: DEFAULT_GROUP_SETTINGS,
  random: seededRandom(1),
  cluster: topics,
});
let written = 0;
let token = 0;

function beat(fields: Parameters<typeof newConsumerGroupHeartbeatRequest>[0]): ConsumerGroupHeartbeatResponse {
  const context = () => ({ nowMs: 0, wallMs: 1, nextOffset: Offset(written), writeError: null, leaderEpoch: 0 });
  const request = newConsumerGroupHeartbeatRequest({ groupId: "g", ...fields });
  const client = { clientId: "c", clientHost: "/h", apiVersion: 1 };
  const decided = coordinator.decide({ type: "consumerGroupHeartbeat", token: ++token, request, client }, context());
  written += decided.records.length;
  const responses = [...decided.responses, ...coordinator.advance(Offset(written), context()).responses];
  const reply = responses.find((response) => response.token === token)?.body as
    | ConsumerGroupHeartbeatResponse
    | undefined;
  invariant(reply?.errorCode === 0, "a heartbeat was rejected");
  return reply;
}

type OwnedPartitions = NonNullable<ConsumerGroupHeartbeatResponse["assignment"]>["topicPartitions"];

const members = Array.from({ length: memberCount }, (_, context) => ({
  memberId: `m${context}`,
  memberEpoch: 0,
  topicPartitions: null as OwnedPartitions | null,
}));

/** Sends heartbeats for all members until the group is stable, and returns their number. */
function settle(): number {
  for (let count = 0; ; count += memberCount) {
    const before = written;
    for (const member of members) {
      const joins = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["t"], topicPartitions: [] };
      const reply = beat(member.memberEpoch === 0 ? { ...member, ...joins } : member);
      member.memberEpoch = reply.memberEpoch;
      member.topicPartitions = reply.assignment?.topicPartitions ?? null;
    }
    if (written === before) return count;
  }
}

settle();
const costs = Array.from({ length: 5 }, (_, round) => {
  topics.set("t", 100 + newPartitions * (round + 1));
  const before = process.cpuUsage();
  const heartbeats = settle();
  const { user, system } = process.cpuUsage(before);
  return { heartbeats, cpuMs: Math.round((user + system) / 100) / 10 };
});
console.log(`${memberCount} members, ${newPartitions} new partitions each time:`);
for (const { heartbeats, cpuMs } of costs) console.log(`  ${heartbeats} heartbeats, ${cpuMs} ms`);
