/**
 * Resets and deletes a group's offsets. A reset clamps its targets to each partition's log, as `kafka-consumer-groups`
 * does.
 */
import {
  httpProblem,
  type OffsetsByTopic,
  type PartitionsByTopic,
  problemOf,
  type ResetOffset,
  type ResetOffsetsBody,
  throwProblem,
} from "@vitrine/api";
import { type ActionChange, compareText, ownValue } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  type Admin,
  type Committed,
  fail,
  failureOf,
  findTopic,
  unknownGroup,
  unreadable,
} from "@vitrine/kafka-client";
import { endsOf } from "./group-lag.ts";

export type ResetTarget =
  | { readonly to: "earliest" | "latest" }
  | { readonly to: "offset"; readonly offset: number }
  | { readonly to: "offsets"; readonly offsets: OffsetsByTopic }
  | { readonly to: "time"; readonly timestampMs: number }
  | { readonly to: "shift"; readonly by: number };

const TIMES_MS = 5_000;

interface ResetOptions {
  readonly target: ResetTarget;
  readonly dryRun: boolean;
  /** Throws unless the group has the offsets that the caller expects. It receives null if there is no such group. */
  readonly precondition: ((committed: readonly Committed[] | null) => void) | null;
}

/** Returns the plan, and the group's offsets afterwards. Fails unless the group is empty. */
export async function resetOffsets(admin: Admin, group: string, body: ResetOffsetsBody, options: ResetOptions) {
  const { target, dryRun, precondition } = options;
  const found = await admin.findGroup(group);
  if (found === null && body.topics === undefined && body.partitions === undefined) fail(unknownGroup(group));
  if (found !== null && found.members.length > 0) {
    const members = found.members.length;
    const count = members === 1 ? "a member" : `${members} members`;
    const message = `group ${group} is ${found.state} with ${count}: its offsets can be reset only when it is empty`;
    throwProblem({ ...problemOf(failureOf("NON_EMPTY_GROUP", message, { group })), members, state: found.state });
  }
  const committed = await admin.fetchOffsets(group);
  precondition?.(found === null ? null : committed);
  const named = [...(body.topics ?? []), ...Object.keys(body.partitions ?? {})];
  // Cached metadata may lack a new partition, which the reset would then skip.
  await admin.reloadMetadata([...new Set(named.length > 0 ? named : committed.map(({ topic }) => topic))]);
  const partitions = await planReset(admin, await resetScope(admin.engine, body, committed), target, committed);
  if (dryRun || partitions.length === 0) return { partitions, committed };
  // Another client may have committed while the leaders were queried.
  precondition?.(await existingOffsets(admin, group));
  await admin.alterOffsets(
    group,
    partitions.map(({ topic, partition, after }) => ({
      topic,
      partition,
      offset: after,
      leaderEpoch: -1,
      metadata: "",
    })),
  );
  const changes = partitions.map((row) => offsetChange(group, row));
  admin.engine.noteAction("alter-group-offsets", changes);
  return { partitions, committed: await admin.fetchOffsets(group) };
}

/** Returns the partitions whose offsets were deleted. */
export async function deleteOffsets(admin: Admin, group: string, selection: PartitionsByTopic) {
  const deleted = await admin.deleteOffsets(group, selection);
  const changes = Object.entries(deleted).flatMap(([topic, partitions]) =>
    partitions.map((partition) => offsetChange(group, { topic, partition, before: "committed", after: null })),
  );
  admin.engine.noteAction("alter-group-offsets", changes);
  return deleted;
}

/** A group's committed offsets; null if the group does not exist. */
export async function existingOffsets(admin: Admin, group: string): Promise<readonly Committed[] | null> {
  const committed = await admin.fetchOffsets(group);
  return committed.length > 0 || (await admin.findGroup(group)) !== null ? committed : null;
}

export function offsetChange(
  group: string,
  row: { topic: string; partition: number; before: number | string | null; after: number | null },
): ActionChange {
  const text = (offset: number | string | null) => (offset === null ? null : String(offset));
  const field = `offset of ${row.topic}-${row.partition}`;
  return { of: "group", name: group, field, before: text(row.before), after: text(row.after) };
}

export function invalidField(pointer: string, detail: string) {
  return httpProblem("invalid-body", `${pointer} ${detail}`, { errors: [{ pointer, detail }] });
}

/**
 * The partitions to reset, by topic: those in the body, or else all of each topic with a committed offset. A partition
 * that was left out for lack of a commit would start at `auto.offset.reset`, whatever the reset's target.
 */
async function resetScope(
  engine: Engine,
  body: ResetOffsetsBody,
  committed: readonly Committed[],
): Promise<Map<string, Set<number>>> {
  const scope = new Map<string, Set<number>>();
  if (body.topics === undefined && body.partitions === undefined) {
    for (const name of new Set(committed.map(({ topic }) => topic))) {
      const topic = engine.topic(name);
      if (topic !== undefined) scope.set(name, new Set(topic.partitions.map((row) => row.partition)));
    }
    return scope;
  }
  for (const name of body.topics ?? []) {
    const topic = await findTopic(engine, name);
    scope.set(name, new Set(topic.partitions.map((row) => row.partition)));
  }
  for (const [name, partitions] of Object.entries(body.partitions ?? {})) {
    const topic = await findTopic(engine, name);
    const unknown = partitions.find((partition) => topic.partitions[partition] === undefined);
    if (unknown !== undefined) {
      const detail = `${name} has ${topic.partitions.length} partitions; partition ${unknown} does not exist`;
      throwProblem(invalidField(`/partitions/${name}`, detail));
    }
    scope.set(name, new Set(partitions));
  }
  return scope;
}

/** The new offset of each partition. Fails with 503 if a leader does not respond, so that no reset is partial. */
async function planReset(
  admin: Admin,
  scope: ReadonlyMap<string, ReadonlySet<number>>,
  target: ResetTarget,
  committed: readonly Committed[],
): Promise<ResetOffset[]> {
  const [ends, times] = await Promise.all([endsOf(admin, scope), offsetsByTime(admin, scope, target)]);
  const before = new Map(committed.map((row) => [`${row.topic}/${row.partition}`, row.offset]));
  const plan: ResetOffset[] = [];
  for (const [topic, partitions] of [...scope].toSorted(([a], [b]) => compareText(a, b))) {
    for (const partition of [...partitions].toSorted((a, b) => a - b)) {
      const { logStart, end } = ends.get(topic)?.get(partition) ?? { logStart: null, end: null };
      if (logStart === null || end === null)
        return fail(unreadable(admin.engine, topic, partition, "LEADER_NOT_AVAILABLE"));
      const previous = before.get(`${topic}/${partition}`) ?? null;
      const requestedOffset = requested(target, {
        topic,
        partition,
        logStart,
        end,
        previous,
        byTime: times.get(`${topic}/${partition}`) ?? end,
      });
      const after = Math.min(Math.max(requestedOffset, logStart), end);
      plan.push({
        topic,
        partition,
        before: previous,
        after,
        log_start: logStart,
        end,
        clamped: after !== requestedOffset,
      });
    }
  }
  return plan;
}

function requested(
  target: ResetTarget,
  at: {
    readonly topic: string;
    readonly partition: number;
    readonly logStart: number;
    readonly end: number;
    readonly previous: number | null;
    readonly byTime: number;
  },
): number {
  switch (target.to) {
    case "earliest":
      return at.logStart;
    case "latest":
      return at.end;
    case "offset":
      return target.offset;
    case "offsets":
      return ownValue(target.offsets, at.topic)![at.partition]!;
    case "time":
      return at.byTime;
    case "shift":
      return (at.previous ?? at.logStart) + target.by;
  }
}

/** The first offset at or after the time, per partition; partitions without one are omitted. */
async function offsetsByTime(
  admin: Admin,
  scope: ReadonlyMap<string, ReadonlySet<number>>,
  target: ResetTarget,
): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  if (target.to !== "time") return found;
  await Promise.all(
    Array.from(scope, async ([name, partitions]) => {
      const topic = await findTopic(admin.engine, name);
      const query = { partitions: [...partitions], isolation: "uncommitted", timeoutMs: TIMES_MS } as const;
      const rows = await admin.listOffsets(topic, { ...query, timestamp: target.timestampMs });
      for (const [partition, row] of rows) {
        if (row.error !== "NONE") fail(unreadable(admin.engine, name, partition, row.error));
        if (row.offset >= 0) found.set(`${name}/${partition}`, row.offset);
      }
    }),
  );
  return found;
}
