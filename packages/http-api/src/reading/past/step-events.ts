/** Converts one step of the metadata log into the events that the live timeline shows for it. */
import type { ConfigEvent, LiveEvent, NodeState } from "@vitrine/api";
import type { BrokerInfo, Changed, ClusterStep, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  brokerEvent,
  configEvent,
  partitionEvent,
  topicDeletedEvent,
  topicEvent,
} from "@vitrine/monitoring/live-state";

/** In order: controller, brokers, settings, topics, partitions. */
export function stepEvents(step: ClusterStep): LiveEvent[] {
  const { controllerId, controllerBefore, epoch } = step;
  const events: LiveEvent[] = [];
  if (controllerId !== controllerBefore)
    events.push({ type: "controller", controller: controllerId, from: controllerBefore, epoch, has_quorum: true });
  for (const change of step.brokers) {
    const event = brokerChange(change);
    if (event !== null) events.push(event);
  }
  events.push(...settingEvents(step));
  for (const change of step.topics) events.push(...topicChanges(change));
  return events.toSorted((a, b) => Number(isOfPartition(a)) - Number(isOfPartition(b)));
}

function brokerChange({ before, after }: Changed<BrokerInfo>): LiveEvent | null {
  if (after !== undefined) return brokerEvent(before, after, stateOf(after));
  if (before === undefined) return null;
  return { type: "broker", broker: before.id, change: "unregistered", epoch: before.epoch, state: null };
}

function stateOf(broker: BrokerInfo): NodeState {
  if (broker.fenced) return "fenced";
  return broker.inControlledShutdown ? "stopping" : "online";
}

function settingEvents({ settings }: ClusterStep): ConfigEvent[] {
  return [...Map.groupBy(settings, ({ broker }) => broker)].map(([broker, changed]) => ({
    type: "config",
    resource: broker === null ? "cluster" : "broker",
    name: broker ?? "",
    changes: changed.map(({ name, before, after }) => ({ key: name, old: before, value: after })),
  }));
}

function topicChanges({ before, after }: Changed<TopicInfo>): LiveEvent[] {
  if (after === undefined) return before === undefined ? [] : [topicDeletedEvent(before)];
  const events = [topicEvent(before, after), before === undefined ? null : configEvent(before, after)];
  for (const partition of before === undefined ? [] : after.partitions) {
    const old = before?.partitions[partition.partition];
    if (old !== undefined && old.partitionEpoch !== partition.partitionEpoch)
      events.push(partitionEvent(after.name, old, partition));
  }
  return events.filter((event) => event !== null);
}

function isOfPartition({ type }: LiveEvent): boolean {
  return type === "leader" || type === "isr";
}
