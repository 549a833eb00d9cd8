/** The contract of `Consumer` as a group member, with the classic protocol and with KIP-848. */
import type { ConsumerOptions } from "@vitrine/kafka-client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { assignedTo, type ClientAgent, recordsOf } from "../../../references/clients/agent.ts";
import { javaClient } from "../../../references/clients/available.ts";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { reportSkipped } from "../../../fixtures/system/prerequisite.ts";
import type { FailoverCase, FailoverCases } from "./failover.ts";
import { type Application, GroupScenario, PARTITIONS, type Reader } from "./group-scenario.ts";
import type { Target } from "./target.ts";

const PROTOCOLS = ["classic", "consumer"] as const;
type Protocol = (typeof PROTOCOLS)[number];

/** With the number of partitions that the first member revokes when a second one joins. */
const REBALANCE_STYLES: readonly (readonly [string, ConsumerOptions, number])[] = [
  ["classic, eager", { assignors: ["range"] }, 6],
  ["classic, cooperative", { assignors: ["cooperative-sticky"] }, 3],
  ["consumer", { groupProtocol: "consumer" }, 3],
  ["consumer, range assignor", { groupProtocol: "consumer", serverAssignor: "range" }, 3],
];

export function testGroups(target: () => Target): void {
  test.concurrent.each(REBALANCE_STYLES)(
    "%s: a partition is revoked before it moves, and each record is processed once",
    async (_style, options, revokedCount) => {
      await using group = await GroupScenario.create(target());
      const a = await group.join("a", options);
      await group.untilShared([a]);
      const b = await group.join("b", options);
      await group.untilShared([a, b]);
      const callbacks = group.callbacks.filter(({ member, partitions }) => member === "a" && partitions.length > 0);
      expect(callbacks.slice(0, 3).map(({ type, partitions }) => [type, partitions.length])).toEqual([
        ["assigned", 6],
        ["revoking", revokedCount],
        ["revoked", revokedCount],
      ]);
      const c = await group.join("c", options);
      await group.untilShared([a, b, c]);
      await a.stop();
      await group.untilShared([b, c]);
      await group.expectEachRecordOnce([a, b, c]);
      group.expectExclusiveOwnership();
    },
  );

  describe.concurrent.each(PROTOCOLS)("%s", (groupProtocol) => {
    test("a static member restarts without a rebalance, and leaves permanently on request", async () => {
      await using group = await GroupScenario.create(target());
      const stays = await group.join("stays", { groupProtocol, instanceId: "stays" });
      await group.untilShared([stays]);
      const first = await group.join("first", { groupProtocol, instanceId: "restarts" });
      await group.untilShared([stays, first]);
      const partitions = first.partitions();
      group.callbacks.length = 0;
      await first.stop({ isTemporary: true });
      const second = await group.join("second", { groupProtocol, instanceId: "restarts" });
      await group.untilShared([stays, second]);
      expect(second.partitions()).toEqual(partitions);
      expect(group.callbacks.filter(({ member }) => member === "stays")).toEqual([]);
      await second.stop();
      await group.untilShared([stays]);
      await group.expectEachRecordOnce([stays, first, second]);
    });

    test("of two running members with one instance id, only one remains", async () => {
      await using group = await GroupScenario.create(target());
      const older = await group.join("older", { groupProtocol, instanceId: "twin" });
      await group.untilShared([older]);
      const newer = await group.join("newer", { groupProtocol, instanceId: "twin" });
      const [rejected, remaining, error] =
        groupProtocol === "classic" ? [older, newer, "FENCED_INSTANCE_ID"] : [newer, older, "UNRELEASED_INSTANCE_ID"];
      expect(await firstError(rejected)).toMatchObject({ failure: { error } });
      await group.untilShared([remaining]);
    });

    test("a member that stops polling leaves, and can no longer commit", async () => {
      await using group = await GroupScenario.create(target());
      const active = await group.join("active", { groupProtocol });
      const stalled = await group.join("stalled", { groupProtocol, maxPollIntervalMs: 4_000 });
      await group.untilShared([active, stalled]);
      await stalled.stopPolling();
      const committed = await stalled.consumer.commit();
      await group.untilShared([active]);
      expect(group.callbacks.findLast(({ member }) => member === "stalled")?.type).toBe("ended");
      await expect(stalled.consumer.poll({ timeoutMs: 0 })).rejects.toThrow("did not poll for 4 s");
      const late = stalled.consumer.commit([{ ...committed[0]!, offset: 0 }]);
      await expect(late).rejects.toMatchObject({ failure: { sideEffects: "none" } });
      await group.expectEachRecordOnce([active, stalled]);
    });

    test("a changed subscription and added partitions are assigned", async () => {
      await using group = await GroupScenario.create(target());
      const member = await group.join("a", { groupProtocol }, await target().createTopic("other"));
      await waitFor(() => member.partitions().length === 1, { what: "the first topic's partition" });
      member.consumer.subscribe([group.topic]);
      await group.untilShared([member]);
      await group.addPartitions(PARTITIONS.length + 1);
      await group.untilShared([member], [...PARTITIONS, PARTITIONS.length]);
      group.expectExclusiveOwnership();
    });
  });

  test.concurrent("an unknown server assignor fails the poll with the broker's message", async () => {
    await using group = await GroupScenario.create(target());
    const member = await group.join("a", { groupProtocol: "consumer", serverAssignor: "fair" });
    const failure = { error: "UNSUPPORTED_ASSIGNOR", message: expect.stringContaining("fair") };
    expect(await firstError(member)).toMatchObject({ failure });
  });

  describe("with a Java consumer", () => testWithJava(target));
}

function firstError(application: Application): Promise<unknown> {
  return waitFor(() => application.errors[0], { what: "a failed poll" });
}

function testWithJava(target: () => Target): void {
  const client = javaClient();
  if ("reason" in client) return reportSkipped("in the same group", client.reason);
  let agent: ClientAgent;
  beforeAll(() => void (agent = client.start(target().bootstrapServers)));
  afterAll(() => agent.kill());

  /** With automatic commits, the Java consumer also commits before a revocation and when it closes. */
  async function joinJava({ groupId: group, topic }: GroupScenario, protocol: Protocol): Promise<Reader> {
    const start = agent.events.length;
    const since = () => ({ ...agent, events: agent.events.slice(start) });
    const settings = { sessionTimeoutMs: 30_000, autoCommit: true, ...(protocol === "consumer" && { protocol }) };
    await agent.call("join", { group, topic, ...settings });
    return {
      partitions: () => assignedTo(since()) ?? [],
      records: () => recordsOf(since()),
      stop: () => agent.call("leave", {}),
    };
  }

  // The first member of a classic group is its leader. With mixed protocols, the second member converts the group.
  test.each([
    ["classic", "classic", "ours"],
    ["classic", "classic", "Java"],
    ["consumer", "consumer", "ours"],
    ["classic", "consumer", "ours"],
    ["consumer", "classic", "Java"],
  ] as const)("ours %s, Java %s, %s first: each record is processed once", async (groupProtocol, ofJava, starter) => {
    await using group = await GroupScenario.create(target());
    const joins = [() => group.join("ours", { groupProtocol }), () => joinJava(group, ofJava)];
    if (starter === "Java") joins.reverse();
    const first = await joins[0]!();
    await group.untilShared([first]);
    const second = await joins[1]!();
    await group.untilShared([first, second]);
    await second.stop();
    await group.untilShared([first]);
    await group.expectEachRecordOnce([first, second]);
    await first.stop();
  });
}

function coordinatorKill(groupProtocol: Protocol): FailoverCase {
  return async (target, killedBroker) => {
    const group = await GroupScenario.create(target, await target.idCoordinatedBy(killedBroker, "group"));
    const a = await group.join("a", { groupProtocol });
    const b = await group.join("b", { groupProtocol });
    await group.untilShared([a, b]);
    const memberIds = () => [a, b].map(({ consumer }) => consumer.groupMetadata().memberId);
    const before = memberIds();
    return async () => {
      await using _ = group;
      await waitFor(() => Promise.all([a.consumer.commit(), b.consumer.commit()]), { what: "a new coordinator" });
      await group.untilShared([a, b]);
      const c = await group.join("c", { groupProtocol });
      await group.untilShared([a, b, c]);
      await group.expectEachRecordOnce([a, b, c]);
      group.expectExclusiveOwnership();
      expect(memberIds()).toEqual(before);
    };
  };
}

export const GROUPS_FAILOVER: FailoverCases = {
  "members of a classic group keep their membership, and rebalance at the new coordinator": coordinatorKill("classic"),
  "members of a KIP-848 group keep their membership, and rebalance at the new coordinator": coordinatorKill("consumer"),
};
