/** Whether a source still has everything that a rebuild must read (XB2). */
import { clearedOffsetOf } from "@vitrine/core";
import type { Admin } from "@vitrine/kafka-client";
import type { CatalogState } from "../catalog/catalog-state.ts";
import type { QueryDefinition } from "../catalog/command.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { formatName } from "../language/names.ts";
import { offsetsOf, rebuiltFrom, topicIdOf } from "./offsets.ts";

export const USE_REMAINING_RECORDS =
  "to compute from the remaining records, create a query with another name after SET 'auto.offset.reset' = 'earliest'";

export async function configsOf(admin: Admin, name: string): Promise<ReadonlyMap<string, string>> {
  const configs = await admin.describeConfigs({ type: "topic", name });
  return new Map(configs.map((config) => [config.name, config.value ?? ""]));
}

function describeTopic({ topic, kind, name }: SourceDefinition): string {
  return `topic ${topic} of ${kind.toLowerCase()} ${formatName(name)}`;
}

/** Null if the source has the topic that the query began with, or if that is unknown. */
export function recreatedTopic(source: SourceDefinition, query: QueryDefinition, { engine }: Admin): string | null {
  const [, recordedId] = query.sourceTopicIds?.find(([topic]) => topic === source.topic) ?? [];
  const currentId = topicIdOf(engine, source.topic);
  if (recordedId === undefined || currentId === "" || currentId === recordedId) return null;
  return `${describeTopic(source)} was deleted and created again`;
}

/** What the source has lost; null if it is complete. */
export async function lostHistory(source: SourceDefinition, admin: Admin, state: CatalogState): Promise<string | null> {
  const { engine } = admin;
  const { topic, kind } = source;
  const [configs, starts] = await Promise.all([configsOf(admin, topic), offsetsOf(engine, topic, "earliest")]);
  const described = describeTopic(source);
  if (kind === "STREAM" && configs.get("cleanup.policy")?.includes("compact"))
    return `${described} is compacted, so it retains only the last record of each key`;
  // Compaction never raises the start offset, so a higher one shows a loss under an earlier cleanup policy.
  const [rebuilt, topicId] = [rebuiltFrom(engine, state, topic), topicIdOf(engine, topic)];
  const firstNeeded = (partition: number) =>
    Math.max(rebuilt[partition] ?? 0, clearedOffsetOf(configs, topicId, partition));
  const partition = starts.findIndex((start, at) => start > firstNeeded(at));
  if (partition < 0) return null;
  return `${described} has lost the records before offset ${starts[partition]} of partition ${partition} to retention or deletion`;
}
