/** The event of each change of the metadata. All numbers of a change differ, so no field can stand in for another. */
import { Offset } from "@vitrine/core";
import type { BrokerInfo, Engine, PartitionInfo, TopicDiscards } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";
import { DiscardEvents, EVENTS_PER_TOPIC_MAX } from "./discard-events.ts";
import {
  brokerEvent,
  configEvent,
  partitionChanged,
  partitionEvent,
  topicDeletedEvent,
  topicEvent,
} from "./metadata-events.ts";

const BEFORE: PartitionInfo = {
  partition: 5,
  leader: 1,
  leaderEpoch: 6,
  partitionEpoch: 9,
  replicas: [1, 2, 3, 4],
  isr: [1, 2, 3],
  elr: [],
};
const COMMON = {
  topic: "orders",
  p: 5,
  leader: 1,
  epoch: 6,
  partition_epoch: 9,
  isr: [1, 2, 3],
  replicas: [1, 2, 3, 4],
};

test.each<[Partial<PartitionInfo>, object | null]>([
  [
    { leader: 2, leaderEpoch: 7, isr: [2, 3] },
    { type: "leader", from: 1, leader: 2, epoch: 7, isr: [2, 3] },
  ],
  [{ leaderEpoch: 7 }, { type: "leader", from: 1, epoch: 7 }],
  [
    { isr: [1, 4], partitionEpoch: 10 },
    { type: "isr", added: [4], removed: [2, 3], isr: [1, 4], partition_epoch: 10 },
  ],
  [{ isr: [1, 2, 3, 4] }, { type: "isr", added: [4], removed: [], isr: [1, 2, 3, 4] }],
  [{ elr: [4] }, null],
  [{ replicas: [2, 1, 3, 4] }, null],
  [{ partitionEpoch: 10 }, null],
])("a partition that changes to %j", (change, event) => {
  const after = { ...BEFORE, ...change };
  expect(partitionEvent("orders", BEFORE, after)).toEqual(event && { ...COMMON, ...event });
  expect([partitionChanged(BEFORE, after), partitionChanged(after, structuredClone(after))]).toEqual([true, false]);
});

test.each<[Partial<BrokerInfo> | undefined, Partial<BrokerInfo>, string | undefined]>([
  [undefined, { fenced: true }, "registered"],
  [undefined, {}, "unfenced"],
  [{}, { fenced: true, epoch: 20 }, "fenced"],
  [{ fenced: true }, {}, "unfenced"],
  [{}, { epoch: 20 }, "restarted"],
  [{}, { diskFault: "full" }, "disk-full"],
  [{ diskFault: "full" }, {}, "disk-recovered"],
  [{}, { inControlledShutdown: true }, "shutting-down"],
  [{ inControlledShutdown: true }, { inControlledShutdown: true }, undefined],
])("a broker that changes from %j to %j is %s", (before, after, change) => {
  const usual = new ViewEngine().broker(2)!;
  const event = { type: "broker", broker: 2, change, epoch: after.epoch ?? usual.epoch, state: "online" };
  expect(brokerEvent(before && { ...usual, ...before }, { ...usual, ...after }, "online")).toEqual(
    change ? event : null,
  );
});

test("a topic's events tell its creation, growth, moves, settings and deletion apart", () => {
  const engine = new ViewEngine();
  engine.create("orders", 4);
  const topic = {
    ...engine.topic("orders")!,
    config: new Map(Object.entries({ kept: "1", changed: "2", removed: "3" })),
  };
  const smaller = { ...topic, partitions: topic.partitions.slice(0, 2) };
  const moved = { ...topic, partitions: topic.partitions.with(3, { ...topic.partitions[3]!, replicas: [1, 2, 4] }) };
  const event = (action: string) => ({
    type: "admin",
    action,
    topic: "orders",
    topic_id: topic.topicId,
    partitions: 4,
    rf: 3,
  });
  expect([
    ...[undefined, smaller, moved, topic].map((before) => topicEvent(before, topic)),
    topicDeletedEvent(topic),
  ]).toEqual([
    event("topic-created"),
    event("partitions-added"),
    event("replicas-changed"),
    null,
    event("topic-deleted"),
  ]);
  const config = new Map(Object.entries({ kept: "1", changed: "4", added: "5" }));
  const changes = [
    { key: "changed", old: "2", value: "4" },
    { key: "removed", old: "3", value: null },
    { key: "added", old: null, value: "5" },
  ];
  expect([configEvent(topic, { ...topic, config }), configEvent(topic, moved)]).toEqual([
    { type: "config", resource: "topic", name: "orders", changes },
    null,
  ]);
});

test("DW6 each discard is announced once, and of many only the largest", () => {
  const discard = (n: number) => ({
    partition: n,
    brokerId: 101,
    leaderEpoch: 102,
    newLeaderId: 103,
    fromOffset: 200,
    toOffset: 300,
    acknowledged: 2 * n,
    isExact: true,
    cause: "election",
    metadataOffset: n,
  });
  let count = 0;
  const engine = {
    metadataPosition: () => ({ offset: Offset(count), epoch: 1 }),
    discards: {
      list: () =>
        [
          { topic: "orders", discards: Array.from({ length: count }, (_, n) => discard(n)) },
        ] as unknown as TopicDiscards[],
    },
  } as unknown as Engine;
  const events = new DiscardEvents(engine);
  const after = (added: number) => {
    count += added;
    return events.take().events;
  };
  after(3);
  const common = {
    type: "discard",
    topic: "orders",
    broker: 101,
    epoch: 102,
    leader: 103,
    first_offset: 200,
    last_offset: 299,
  };
  expect(after(1)).toEqual([{ ...common, p: 3, acknowledged: 6, exact: true, cause: "election", omitted: 0 }]);
  const largest = Array.from({ length: EVENTS_PER_TOPIC_MAX }, (_, at) => ({
    p: 5 + EVENTS_PER_TOPIC_MAX - at,
    omitted: 0,
  }));
  expect(after(EVENTS_PER_TOPIC_MAX + 2)).toMatchObject(largest.with(-1, { p: 6, omitted: 2 }));
});
