/** Membership, offsets and configs of share groups. */
import * as wire from "@vitrine/protocol";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { batchOf, type Client, errorName } from "./client.ts";
import type { Script } from "./script.ts";
import { GROUP_SIZE_MAX } from "./servers.ts";
import { Session, TYPE } from "./session.ts";

const CONFIG_VALUES: Readonly<Record<string, readonly string[]>> = {
  "share.record.lock.duration.ms": ["999", "1000", "1800000", "1800001", "1e4", " 2000 ", ""],
  "share.delivery.count.limit": ["1", "2", "10", "11", "+3", "2.0"],
  "share.partition.max.record.locks": ["99", "100", "4000", "4001"],
  "share.session.timeout.ms": ["44999", "45000", "1800001"],
  "share.heartbeat.interval.ms": ["4999", "15000", "15001"],
  "share.assignment.interval.ms": ["-2", "-1", "0", "15000", "15001"],
  "share.isolation.level": ["read_committed", "READ_COMMITTED", " read_committed ", "none"],
  "share.renew.acknowledge.enable": ["FALSE", "0"],
  "share.auto.offset.reset": [
    "earliest",
    "EARLIEST",
    " latest ",
    "none",
    "by_duration",
    ...[
      "",
      "P",
      "PT",
      "PT0S",
      "p1dt2h",
      "PT1,5S",
      "PT1.S",
      "PT0.1234567891S",
      "P1W",
      "P1DT",
      "-PT1H",
      "+PT1H",
      "PT1H-5M",
      "PT-5M",
      "-PT-5M",
    ].map((duration) => `by_duration:${duration}`),
  ],
  "share.unknown": ["1"],
  "errors.deadletterqueue.copy.record.enable": ["true"],
};

function alterOffset(client: Client, groupId: string, topicName: string, startOffset: number, partitionIndex = 0) {
  return client.send("AlterShareGroupOffsets", 0, {
    groupId,
    topics: [{ topicName, partitions: [{ partitionIndex, startOffset }] }],
  });
}

function deleteOffsets(client: Client, groupId: string, topicName: string) {
  return client.send("DeleteShareGroupOffsets", 0, { groupId, topics: [{ topicName }] });
}

function deleteGroup(client: Client, groupId: string) {
  return client.send("DeleteGroups", 2, { groupsNames: [groupId] });
}

function commitOffset(client: Client, groupId: string, name: string) {
  const partitions = [wire.newOffsetCommitRequestOffsetCommitRequestPartition({ committedOffset: 0 })];
  const topics = [wire.newOffsetCommitRequestOffsetCommitRequestTopic({ name, partitions })];
  return client.send("OffsetCommit", 9, wire.newOffsetCommitRequest({ groupId, topics }));
}

export const GROUP_SCRIPTS: Readonly<Record<string, Script>> = {
  // The topics do not exist, so Kafka's epochs do not depend on when it initializes their state.
  async heartbeats(client, groupId, note) {
    const send = (fields: Partial<wire.ShareGroupHeartbeatRequest>) =>
      client.heartbeat({ groupId, memberId: "a", ...fields });
    const join = { subscribedTopicNames: ["missing"] };
    const invalid = {
      "an empty group id": { groupId: "" },
      "a blank group id": { groupId: " " },
      "an empty member id": { memberId: "" },
      "a long member id": { memberId: "m".repeat(37) },
      "an empty rack": { rackId: "" },
      "null topics": { subscribedTopicNames: null },
      "no topics": { subscribedTopicNames: [] },
      "epoch -2": { memberEpoch: -2 },
      "a missing group": { memberEpoch: 1 },
      "leaving a missing group": { memberEpoch: -1 },
    };
    for (const [label, fields] of Object.entries(invalid)) note(label, await send({ ...join, ...fields }));
    const joined = await send({ ...join, rackId: "east" });
    const { memberEpoch } = joined;
    note("joining", joined);
    note("one member", await client.describeGroup(groupId));
    note("no change", await send({ memberEpoch }));
    note("the same topics", await send({ ...join, memberEpoch }));
    note("a future epoch", await send({ memberEpoch: 99 }));
    note("an unknown member", await send({ memberId: "b", memberEpoch }));
    note("an unknown member leaves", await send({ memberId: "b", memberEpoch: -1 }));
    note("a second member", await send({ ...join, memberId: "b" }));
    note("the new epoch", await send({ memberEpoch }));
    const { assignment, ...repeated } = await send({ memberEpoch });
    note("the previous epoch", repeated);
    note("the assignment after a lost response", assignment);
    note("other topics", await send({ memberEpoch: memberEpoch + 1, subscribedTopicNames: ["absent", "absent"] }));
    note("an older epoch", await send({ memberEpoch }));
    note("unsubscribing", await send({ memberEpoch: memberEpoch + 2, subscribedTopicNames: [] }));
    note("rejoining", await send(join));
    note("leaving", await send({ memberId: "b", memberEpoch: -1 }));
    note("after leaving", await client.describeGroup(groupId));
    await send({ memberEpoch: -1 });
    const { assignmentEpoch, ...empty } = await client.describeGroup(groupId);
    note("an empty group", empty);
    note("an empty group's assignment is current", assignmentEpoch === empty.groupEpoch);
    for (let at = 0; at <= GROUP_SIZE_MAX; at++) note(`member ${at}`, await send({ ...join, memberId: `m${at}` }));
    note("rejoining a full group", await send({ ...join, memberId: "m0" }));
  },

  async assignments(client, groupId, note) {
    await client.createTopic(groupId, 3);
    const join = (memberId: string) => client.heartbeat({ groupId, memberId, subscribedTopicNames: [groupId] });
    note("topics in the first assignment", (await join("m0")).assignment?.topicPartitions.length);
    await client.join(groupId, "m0", [groupId], 3);
    for (let count = 2; count <= GROUP_SIZE_MAX; count++) {
      for (let at = count - 1; at >= 0; at--) await join(`m${at}`);
      const { members } = await client.describeGroup(groupId);
      const assigned = members.map(({ assignment }) => assignment.topicPartitions.flatMap((topic) => topic.partitions));
      note(
        `partitions of each of ${count} members`,
        assigned.map(({ length }) => length).toSorted((a, b) => a - b),
      );
      note(
        `partitions of all ${count} members`,
        assigned.flat().toSorted((a, b) => a - b),
      );
    }
  },

  async "group-types"(client, groupId, note) {
    await client.createQueue(groupId);
    const classic = `${groupId}-classic`;
    note("creating a classic group", await commitOffset(client, classic, groupId));
    const member = { memberId: "a", subscribedTopicNames: [groupId] };
    note("joining a classic group", await client.heartbeat({ ...member, groupId: classic }));
    for (const [label, id] of Object.entries({ classic, missing: `${groupId}-missing`, unnamed: "" })) {
      note(`describing the ${label} group`, await client.describeGroup(id));
      note(`all offsets of the ${label} group`, await client.describeOffsets(id, null));
      note(`one offset of the ${label} group`, errorName((await client.describeOffsets(id, groupId)).errorCode));
      note(`deleting offsets of the ${label} group`, await deleteOffsets(client, id, groupId));
      note(`altering offsets of the ${label} group`, await alterOffset(client, id, groupId, 0));
    }
    note("OffsetCommit", await commitOffset(client, groupId, groupId));
    const groups = [wire.newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics: null })];
    note("OffsetFetch", await client.send("OffsetFetch", 9, wire.newOffsetFetchRequest({ groups })));
    note("OffsetDelete", await client.send("OffsetDelete", 0, { groupId, topics: [] }));
    const heartbeat = wire.newConsumerGroupHeartbeatRequest({
      ...member,
      groupId,
      rebalanceTimeoutMs: 1,
      topicPartitions: [],
    });
    note("ConsumerGroupHeartbeat", await client.send("ConsumerGroupHeartbeat", 1, heartbeat));
    const protocols = [{ name: "range", metadata: new Uint8Array() }];
    const join = wire.newJoinGroupRequest({ groupId, sessionTimeoutMs: 10_000, protocolType: "consumer", protocols });
    note("JoinGroup", errorName((await client.send("JoinGroup", 9, join)).errorCode));
    note("Heartbeat", await client.send("Heartbeat", 4, wire.newHeartbeatRequest({ groupId, memberId: "a" })));
    note(
      "ConsumerGroupDescribe",
      await client.send("ConsumerGroupDescribe", 1, wire.newConsumerGroupDescribeRequest({ groupIds: [groupId] })),
    );
    for (const version of [5, 6])
      note(
        `DescribeGroups v${version}`,
        await client.send("DescribeGroups", version, wire.newDescribeGroupsRequest({ groups: [groupId] })),
      );
    for (const filter of [
      {},
      { typesFilter: ["Share"] },
      { typesFilter: ["consumer"] },
      { statesFilter: ["stable"] },
    ]) {
      const listed = await client.send("ListGroups", 5, wire.newListGroupsRequest(filter));
      note(
        `ListGroups ${JSON.stringify(filter)}`,
        listed.groups.filter((group) => group.groupId === groupId),
      );
    }
  },

  async offsets(client, name, note) {
    const topicId = await client.createQueue(name);
    const other = `${name}-other`;
    await client.createTopic(other);
    await client.produce(name, batchOf(10));
    note("before the first fetch", await client.describeOffsets(name, null));
    // A missing partition is not described, because Kafka retries that internally for 30 s.
    note("describing a missing topic", await client.describeOffsets(name, "missing"));
    note("altering a missing topic", await alterOffset(client, name, "missing", 0));
    note("altering a missing partition", await alterOffset(client, name, name, 0, 4));
    note("describing a topic without offsets", await client.describeOffsets(name, other));
    note("deleting a topic without offsets", await deleteOffsets(client, name, other));
    note("deleting a missing topic", await deleteOffsets(client, name, "missing"));
    note("altering nothing", await client.send("AlterShareGroupOffsets", 0, { groupId: name, topics: [] }));
    note("deleting nothing", await client.send("DeleteShareGroupOffsets", 0, { groupId: name, topics: [] }));
    for (const offset of [99, -1, -5, 4]) {
      note(
        `altering to ${offset}`,
        errorName((await alterOffset(client, name, name, offset)).responses[0]!.partitions[0]!.errorCode),
      );
      const { startOffset, lag } = (await client.describeOffsets(name, null)).topics[0]!.partitions[0]!;
      note(`after altering to ${offset}`, { startOffset, lag });
    }
    await client.join(name, "a", [name], 1);
    const session = new Session(client, name, "a", topicId);
    note("fetching from the new offset", await session.poll());
    await session.acknowledge({ acknowledgements: [[6, 7, TYPE.accept]] });
    for (const version of [0, 1]) note(`version ${version}`, await client.describeOffsets(name, name, [0], version));
    note("altering with a member", await alterOffset(client, name, name, 0));
    note("deleting with a member", await deleteOffsets(client, name, name));
    note("deleting the group with a member", await deleteGroup(client, name));
    await client.heartbeat({ groupId: name, memberId: "a", memberEpoch: -1 });
    note("deleting", await deleteOffsets(client, name, name));
    note("after deleting", await client.describeOffsets(name, null));
    note("deleting again", await deleteOffsets(client, name, name));
    note("altering after deleting", await alterOffset(client, name, name, 2));
    note("deleting the group", await deleteGroup(client, name));
    note("the deleted group", await client.describeGroup(name));
    note("its offsets", await client.describeOffsets(name, name));
  },

  async configs(client, groupId, note) {
    const describe = async () =>
      (await client.describeConfigs(groupId)).configs.filter(({ name }) => name.startsWith("share."));
    for (const config of await describe()) note(`the default of ${config.name}`, config);
    for (const [name, values] of Object.entries(CONFIG_VALUES))
      for (const value of values)
        note(`${name}=${value}`, errorName((await client.alterConfigs(groupId, { [name]: value }, true)).errorCode));
    note("an empty group id", await client.alterConfigs("", { "share.delivery.count.limit": "3" }));
    await client.setConfigs(groupId, {
      "share.heartbeat.interval.ms": "7000",
      "share.isolation.level": "read_committed",
    });
    for (const config of await describe()) note(config.name, config);
    const join = { groupId, memberId: "a", subscribedTopicNames: ["missing"] };
    await waitFor(async () => (await client.heartbeat(join)).heartbeatIntervalMs === 7_000, {
      what: "the group's heartbeat interval",
    });
  },
};
