/** Whether a source still has everything that a rebuild must read (XB2). */
import { clearedOffsetOf } from "@vitrine/core";
import type { Admin } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { CatalogState } from "../catalog/catalog-state.ts";
import type { QueryDefinition } from "../catalog/command.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { createAgain, NEW_SNAPSHOT } from "../cdc/differences.ts";
import { readTotals } from "../cdc/totals.ts";
import { formatName } from "../language/names.ts";
import type { StepOf } from "../planner/plan.ts";
import { offsetsOf, rebuiltFrom, topicIdOf, totalsOfQuery } from "./offsets.ts";

export const USE_REMAINING_RECORDS = "to compute from the remaining records, create a query with another name";

export async function configsOf(admin: Admin, name: string): Promise<ReadonlyMap<string, string>> {
  const configs = await admin.describeConfigs({ type: "topic", name });
  return new Map(configs.map((config) => [config.name, config.value ?? ""]));
}

function describeTopic({ topic, kind, name }: SourceDefinition): string {
  return `topic ${topic} of ${kind.toLowerCase()} ${formatName(name)}`;
}

/** The id of the source's topic; null if it is the one that the query began with, or if that is unknown. */
export function newTopicIdOf(source: SourceDefinition, query: QueryDefinition, engine: Engine): string | null {
  const [, recordedId] = query.sourceTopicIds?.find(([topic]) => topic === source.topic) ?? [];
  const currentId = topicIdOf(engine, source.topic);
  return recordedId === undefined || currentId === "" || currentId === recordedId ? null : currentId;
}

export function recreatedTopic(source: SourceDefinition, query: QueryDefinition, { engine }: Admin): string | null {
  return newTopicIdOf(source, query, engine) === null ? null : `${describeTopic(source)} was deleted and created again`;
}

/** Why the events would not give a table with an ENVELOPE its current rows, with the fix; null if they would. */
export async function changeEventObstacle(
  { table, input: { source } }: StepOf<"changes">,
  query: QueryDefinition,
  admin: Admin,
  state: CatalogState,
): Promise<string | null> {
  if ((await lostHistory(source, admin, state)) !== null)
    return (
      `topic ${source.topic} has lost records to retention or deletion, so a rebuild would lose rows. To repair the ` +
      `rows, ${NEW_SNAPSHOT}. To start from an empty topic, first ${createAgain(table)}`
    );
  const { hasResetIn, dependsOnReadOrder } = readTotals(await totalsOfQuery(admin, query.applicationId));
  const fix = `${NEW_SNAPSHOT}. When the table has read it, repeat REBUILD`;
  const newTopicId = newTopicIdOf(source, query, admin.engine);
  if (newTopicId !== null && !hasResetIn(newTopicId))
    return `topic ${source.topic} was deleted and created again, so a rebuild would lose the unchanged rows; ${fix}`;
  if (!dependsOnReadOrder) return null;
  return (
    `topic ${source.topic} has got more partitions since the last snapshot, so a rebuild could read an update before ` +
    `the large value that it left unchanged, and lose that value; ${fix}`
  );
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
