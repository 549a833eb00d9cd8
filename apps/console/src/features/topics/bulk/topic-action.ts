import type { TopicFields } from "@vitrine/api";
import type { HttpClient } from "@vitrine/live-client";
import { plural } from "../../../format/numbers.ts";
import { curl } from "../../../rest/curl.ts";
import { type Deletion, noMoreThan, topicPath } from "../../../rest/deletion.ts";
import { kafkaAddPartitions, kafkaConfigs, kafkaDeleteRecords, kafkaDeleteTopics } from "../../../rest/kafka-tools.ts";

/** A bulk action on the selected topics. */
export type TopicAction =
  | { readonly kind: "delete" | "empty" }
  | { readonly kind: "config"; readonly name: string; readonly value: string | null }
  | { readonly kind: "partitions"; readonly count: number };

export type TopicActionKind = TopicAction["kind"];

export const actionTitles: Readonly<Record<TopicActionKind, string>> = {
  delete: "Delete",
  empty: "Empty",
  config: "Configure",
  partitions: "Add partitions to",
};

/** Why the action does not apply to this topic; null if no reason is known. */
export function inapplicableReason(action: TopicAction, topic: TopicFields): string | null {
  if (action.kind === "partitions" && topic.partitions > action.count)
    return `already has ${topic.partitions}; the partition count can only increase`;
  if (action.kind === "partitions" && topic.partitions === action.count) return `already has ${topic.partitions}`;
  if (action.kind === "empty" && topic.cleanup === "compact")
    return "cleanup.policy is compact: records can only be deleted by key";
  return null;
}

/** Applies the action to one topic and returns its result message. */
export async function applyAction(
  http: HttpClient,
  action: TopicAction,
  topic: TopicFields,
  confirmed: Deletion | undefined,
): Promise<string> {
  const path = topicPath(topic.name);
  const condition = confirmed && noMoreThan(confirmed);
  switch (action.kind) {
    case "delete":
      await http.text("DELETE", path, condition);
      return "deleted";
    case "empty":
      await http.text("DELETE", `${path}/records`, condition);
      return "emptied";
    case "config":
      await http.text("PATCH", `${path}/config`, { json: { [action.name]: action.value }, ...condition });
      return action.value === null ? `${action.name} reset to its default` : `${action.name} set to ${action.value}`;
    case "partitions": {
      const { partitions } = await http.setPartitions(topic.name, action.count);
      return `has ${plural(partitions.length, "partition")}`;
    }
  }
}

/** One curl command for all topics, using curl's `{a,b}` URL globbing. */
export function curlForAll(action: TopicAction, topics: readonly TopicFields[]): string {
  const names = topics.map(({ name }) => name);
  const path = `/topics/${names.length === 1 ? names[0] : `{${names.join(",")}}`}`;
  switch (action.kind) {
    case "delete":
      return curl({ method: "DELETE", path });
    case "empty":
      return curl({ method: "DELETE", path: `${path}/records` });
    case "config":
      return curl({ method: "PATCH", path: `${path}/config`, json: { [action.name]: action.value } });
    case "partitions":
      return curl({ method: "PATCH", path, json: { partitions: action.count } });
  }
}

/** The Kafka CLI command for all topics. `kafka-configs.sh` takes one topic at a time, so it runs in a loop. */
export function kafkaForAll(action: TopicAction, topics: readonly TopicFields[], servers: string): string {
  const names = topics.map(({ name }) => name);
  switch (action.kind) {
    case "delete":
      return kafkaDeleteTopics(servers, names);
    case "empty":
      return kafkaDeleteRecords(
        servers,
        topics.flatMap(({ name: topic, partitions }) =>
          Array.from({ length: partitions }, (_, partition) => ({ topic, partition, before: -1 })),
        ),
      );
    case "config": {
      const change = { [action.name]: action.value };
      const line = kafkaConfigs(servers, { type: "topics", name: names.length === 1 ? names[0]! : "TOPIC" }, change);
      return names.length === 1 ? line : `for t in ${names.join(" ")}; do ${line.replace("TOPIC", '"$t"')}; done`;
    }
    case "partitions":
      return kafkaAddPartitions(servers, names, action.count);
  }
}
