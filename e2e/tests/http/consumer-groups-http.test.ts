/**
 * Consumer-protocol groups in the HTTP API and live views: current assignments, target assignments and pending
 * revocations.
 */
import type { GroupDetail, GroupViewInfo, ServerFrame } from "@vitrine/api";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { heartbeatsOf } from "../../fixtures/workloads/consumer-heartbeats.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({
    args: ["--brokers", "1"],
    env: { VITRINE_SET_GROUP_CONSUMER_ASSIGNMENT_INTERVAL_MS: "0" },
  });
});
afterAll(async () => {
  await cluster?.stop();
});

test("a member that subscribes by a regular expression is shown with it", async () => {
  const beat = await heartbeatsOf(cluster, { group: "matchers", topic: "matched" });
  await beat({ memberId: "m", rebalanceTimeoutMs: 60_000, subscribedTopicRegex: "^match.*", topicPartitions: [] });
  const group = await cluster.json<GroupDetail>("/groups/matchers");
  expect(group.members).toMatchObject([{ topics: [], topic_regex: "^match.*" }]);
});

test("a member with a pending revocation is shown with its current, target and revoking partitions", async () => {
  const beat = await heartbeatsOf(cluster, { group: "movers", topic: "moving" });
  const joining = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["moving"], topicPartitions: [] };
  const first = await beat({ ...joining, memberId: "first" });
  const partitions = first.assignment!.topicPartitions;
  expect(partitions[0]?.partitions).toEqual([0, 1, 2, 3]);
  await beat({ ...joining, memberId: "second" });
  // The member must revoke two partitions, and has not acknowledged that yet.
  const response = await beat({ memberId: "first", memberEpoch: first.memberEpoch, topicPartitions: partitions });
  const retained = response.assignment!.topicPartitions[0]!.partitions;
  const given = [0, 1, 2, 3].filter((partition) => !retained.includes(partition));
  expect(given).toHaveLength(2);

  const expected = [
    {
      member_id: "first",
      assigned: { moving: [0, 1, 2, 3] },
      target: { moving: retained },
      revoking: { moving: given },
    },
    { member_id: "second", assigned: {}, target: { moving: given }, revoking: {} },
  ];
  const group = await cluster.json<GroupDetail>("/groups/movers");
  expect(group).toMatchObject({ type: "consumer", state: "Reconciling" });
  const shown = (members: readonly Partial<GroupDetail["members"][number]>[]) =>
    members
      .map(({ member_id = "", assigned, target, revoking }) => ({ member_id, assigned, target, revoking }))
      .toSorted((a, b) => (a.member_id < b.member_id ? -1 : 1));
  expect(shown(group.members)).toEqual(expected);
  const client = await LiveClient.open(cluster.url);
  client.send({ t: "sub", id: 1, view: "group:movers" });
  const infoOf = (frame: ServerFrame) => ("info" in frame ? (frame.info as GroupViewInfo | null) : null);
  // A view is refreshed periodically, so its first snapshot can predate the last heartbeats.
  await expect
    .poll(() => {
      const infos = client.of(1).map(infoOf);
      const info = infos.findLast((found) => found?.summary);
      const members = (info?.members ?? []) as unknown as GroupDetail["members"];
      return [info?.summary?.type, info?.summary?.state, shown(members)];
    })
    .toEqual(["consumer", "Reconciling", expected]);
  client.socket.close();
});
