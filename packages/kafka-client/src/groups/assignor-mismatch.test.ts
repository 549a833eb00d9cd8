import { describe, expect, test } from "vitest";
import { inconsistency } from "./assignor-mismatch.ts";

describe("the message for a rejected assignor names the settings for either side", () => {
  const nothing = { topics: [], assigned: {}, target: {}, topicRegex: null };
  const member = { memberId: "m", instanceId: null, clientId: "billing-app", host: "/1", ...nothing };
  const group = { protocolType: "consumer", protocol: "RoundRobinAssigner", members: [member, member] };
  const change = "configure billing-app with range (partition.assignment.strategy; partitionAssigners in kafkajs)";

  test.each([
    [
      {},
      `the group uses the assignor RoundRobinAssigner, but this member offers range; join with "assignor":"roundrobin", or ${change}`,
    ],
    [{ protocol: "Mine" }, `the group uses the assignor Mine, which this server does not support; ${change}`],
    [{ protocol: null }, `the group's members support none of this member's assignors; ${change}`],
    [{ protocolType: "connect" }, `the group's protocol type is "connect", not "consumer"; use another group id`],
  ])("%j", (fields, message) => {
    expect(inconsistency({ ...group, ...fields }, ["range"])).toBe(message);
  });
});
