/** `vitrine/react`: a cluster's records, topics and groups as the state of a component. Each takes what `connect()` gave, made once outside of it. */
import { useEffect, useState } from "react";
import type {
  Cluster,
  ConnectionStatus,
  ConsumerRecord,
  GroupState,
  SubscribeOptions,
  TopicState,
} from "./browser-types.ts";

export interface UseRecordsOptions extends Pick<SubscribeOptions, "from" | "partitions" | "filter"> {
  /** How many of the newest are kept; default 100. */
  readonly keep?: number;
}

/** The newest records of topics, oldest first, as they come. */
export function useRecords<Value = unknown>(
  cluster: Cluster,
  topics: string | readonly string[],
  options: UseRecordsOptions = {},
): readonly ConsumerRecord<Value>[] {
  const [records, setRecords] = useState<readonly ConsumerRecord<Value>[]>([]);
  // By what it says: components make the same request anew each time they render.
  const request = JSON.stringify([topics, options]);
  useEffect(() => {
    const [names, { keep = 100, ...requested }] = JSON.parse(request) as [string | string[], UseRecordsOptions];
    const subscription = cluster.subscribe<Value>(
      names,
      (batch) => setRecords((held) => [...held, ...batch].slice(-keep)),
      {
        ...requested,
        onGap({ topic, partition, to, reason }) {
          if (reason !== "truncated" && reason !== "topic_recreated") return;
          const stays = (record: ConsumerRecord) =>
            record.topic !== topic || record.partition !== partition || record.offset < to;
          setRecords((held) => held.filter(stays));
        },
      },
    );
    return () => {
      subscription.close();
      setRecords([]);
    };
  }, [cluster, request]);
  return records;
}

/** All topics, by name; empty until they are known. */
export function useTopics(cluster: Cluster): readonly TopicState[] {
  const [topics, setTopics] = useState<readonly TopicState[]>([]);
  useEffect(() => cluster.watchTopics(setTopics), [cluster]);
  return topics;
}

/** All consumer groups, by id; empty until they are known. */
export function useGroups(cluster: Cluster): readonly GroupState[] {
  const [groups, setGroups] = useState<readonly GroupState[]>([]);
  useEffect(() => cluster.watchGroups(setGroups), [cluster]);
  return groups;
}

/** Whether the page is connected, and why not. */
export function useStatus(cluster: Cluster): ConnectionStatus {
  const [status, setStatus] = useState<ConnectionStatus>({ state: "connecting", reason: null });
  useEffect(() => cluster.onStatus(setStatus), [cluster]);
  return status;
}
