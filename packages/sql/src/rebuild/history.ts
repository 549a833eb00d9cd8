/** Whether a source still has everything that a rebuild must read (XB2). */
import { clearedOffsetOf } from "@vitrine/core";
import type { Admin } from "@vitrine/kafka-client";
import type { CatalogState } from "../catalog/catalog-state.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { formatName } from "../language/names.ts";
import { offsetsOf, rebuiltFrom, topicIdOf } from "./offsets.ts";

export async function configsOf(admin: Admin, name: string): Promise<ReadonlyMap<string, string>> {
  const configs = await admin.describeConfigs({ type: "topic", name });
  return new Map(configs.map((config) => [config.name, config.value ?? ""]));
}

/** What the source has lost; null if it is complete. */
export async function lostHistory(source: SourceDefinition, admin: Admin, state: CatalogState): Promise<string | null> {
  const { engine } = admin;
  const { topic, kind } = source;
  const [configs, starts] = await Promise.all([configsOf(admin, topic), offsetsOf(engine, topic, "earliest")]);
  const policy = configs.get("cleanup.policy") ?? "delete";
  const described = `topic ${topic} of ${kind.toLowerCase()} ${formatName(source.name)}`;
  if (kind === "STREAM" && policy.includes("compact"))
    return `${described} is compacted, so it retains only the last record of each key`;
  if (!policy.includes("delete")) return null;
  const [rebuilt, topicId] = [rebuiltFrom(engine, state, topic), topicIdOf(engine, topic)];
  const firstNeeded = (partition: number) =>
    Math.max(rebuilt[partition] ?? 0, clearedOffsetOf(configs, topicId, partition));
  const partition = starts.findIndex((start, at) => start > firstNeeded(at));
  if (partition < 0) return null;
  return `${described} has lost the records before offset ${starts[partition]} of partition ${partition} to retention or deletion`;
}
