/** Reads many groups for a metrics scrape, within limits on the number of groups, partitions and time. */
import type { NodeId } from "@vitrine/core";
import { type Admin, type ListedGroup, waitAtMost } from "@vitrine/kafka-client";

const CONCURRENT_GROUPS = 16;

export interface SurveyOptions {
  readonly groupsMax: number;
  readonly partitionsMax: number;
  readonly withinMs: number;
  /** Only the groups that this broker coordinates; null for all groups. */
  readonly coordinator: NodeId | null;
}

export interface Survey {
  /** The number of groups that are missing entirely or in part, by reason. */
  readonly omitted: Readonly<Record<"limit" | "timeout" | "error", number>>;
  /** No group is omitted, and every coordinator listed its groups. */
  readonly isComplete: boolean;
}

interface GroupReader<Result> {
  includes(group: ListedGroup): boolean;
  /** Null if the group no longer exists. */
  read(group: string): Promise<Result | "error" | null>;
  hasUnknownValues(result: Result): boolean;
}

interface SurveyedGroup<Result> {
  readonly group: string;
  readonly result: Result;
  /** How many of the result's partitions are within the limit. */
  readonly includedCount: number;
}

/**
 * Groups with members come first, so that abandoned ones cannot use up the limits. Otherwise the order is by name, so
 * that successive surveys cover the same groups.
 */
export function surveyOrder(groups: readonly Pick<ListedGroup, "group" | "state">[]): string[] {
  const namesOf = (rows: typeof groups) => rows.map(({ group }) => group).toSorted();
  // Two brokers can list a group while its coordinator moves.
  return [...new Set([...namesOf(groups.filter(({ state }) => state !== "Empty")), ...namesOf(groups)])];
}

export async function surveyGroups<Result extends { readonly partitions: readonly unknown[] }>(
  admin: Admin,
  { groupsMax, partitionsMax, withinMs, coordinator }: SurveyOptions,
  reader: GroupReader<Result>,
): Promise<Survey & { readonly groups: readonly SurveyedGroup<Result>[] }> {
  const deadlineMs = performance.now() + withinMs;
  const listed = await admin.listGroups();
  const isWanted = (node: NodeId) => coordinator === null || node === coordinator;
  const wanted = listed.groups.filter((row) => isWanted(row.coordinator) && reader.includes(row));
  const names = surveyOrder(wanted);
  const results = new Map<string, Result | "error" | null>();
  let partitionCount = 0;
  let started = 0;
  const hasCapacity = () => started < groupsMax && partitionCount < partitionsMax;
  const work = async () => {
    while (started < names.length && hasCapacity() && performance.now() < deadlineMs) {
      const group = names[started++]!;
      const result = await reader.read(group);
      results.set(group, result);
      if (result !== "error") partitionCount += result?.partitions.length ?? 0;
    }
  };
  const workers = Array.from({ length: CONCURRENT_GROUPS }, work);
  await waitAtMost(Math.max(0, deadlineMs - performance.now()), Promise.all(workers));

  const groups: SurveyedGroup<Result>[] = [];
  const omitted = { limit: 0, timeout: 0, error: 0 };
  let partitionsLeft = partitionsMax;
  for (const [index, group] of names.entries()) {
    const result = results.get(group);
    if (result === undefined) omitted[index >= started && !hasCapacity() ? "limit" : "timeout"]++;
    else if (result === "error") omitted.error++;
    else if (result !== null) {
      const includedCount = Math.min(result.partitions.length, partitionsLeft);
      partitionsLeft -= includedCount;
      groups.push({ group, result, includedCount });
      if (includedCount < result.partitions.length) omitted.limit++;
      else if (reader.hasUnknownValues(result)) omitted.error++;
    }
  }
  const isComplete = !listed.unavailable.some(isWanted) && Object.values(omitted).every((count) => count === 0);
  return { groups, omitted, isComplete };
}
