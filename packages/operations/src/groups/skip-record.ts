/**
 * Moves a group past a record in one partition, and past no record that the request does not name.
 *
 * A group has one offset per partition. A consumer that commits in batches may have committed 100 and fail on 187, and
 * then 187 can only be skipped together with 100 to 186. The request confirms that with `from: 100`.
 */
import { rejectRequest, type SkipRecordBody, type SkipRecordReply, throwProblem, withSideEffects } from "@vitrine/api";
import {
  type Admin,
  Backoff,
  fail,
  findTopicWith,
  KafkaError,
  startPositions,
  unreadable,
} from "@vitrine/kafka-client";
import { UNFILTERED } from "../search/search-plan.ts";
import { TopicSearch } from "../search/topic-search.ts";
import { invalidField, offsetChange } from "./reset-offsets.ts";

const TIMEOUT_MS = 5_000;
/** Longer than the clients' default `auto.commit.interval.ms`. */
const WATCH_MS = 6_000;

export async function skipRecord(
  admin: Admin,
  group: string,
  body: SkipRecordBody,
  isDryRun: boolean,
): Promise<SkipRecordReply> {
  validate(body, isDryRun);
  await admin.describeGroup(group);
  const { next, committed } = await checkNextRecord(admin, group, body);
  const offset = body.offset ?? next;
  const reply = {
    offset,
    before: committed?.offset ?? null,
    ...(body.from !== undefined && { others: await countOthers(admin, body, next, offset) }),
    resumed: false,
  };
  if (isDryRun) return reply;
  await commitPast(admin, group, body, offset);
  return { ...reply, ...(await watchGroup(admin, group, body, offset + 1)) };
}

function validate({ offset, from }: SkipRecordBody, isDryRun: boolean): void {
  if (offset === undefined && !isDryRun)
    throwProblem(invalidField("/offset", "is required; dry_run=1 returns the offset of the group's next record"));
  if (offset !== undefined && from !== undefined && from > offset)
    throwProblem(invalidField("/from", `is ${from}, but must not be after the record to skip, ${offset}`));
}

/** Rejects the request unless the group's next record is the first that it skips. */
async function checkNextRecord(admin: Admin, group: string, body: SkipRecordBody) {
  const { topic, partition, from, offset } = body;
  const [committed] = await admin.fetchStableOffsets(group, { only: { [topic]: [partition] } });
  const next = await nextRecordOffset(admin, body, committed?.offset ?? 0);
  const expected = from ?? offset;
  if (next !== undefined && next === (expected ?? next)) return { committed, next };
  const state = next === undefined ? "has no unread record" : `reads offset ${next} next, not ${expected}`;
  const isLater = from === undefined && next !== undefined && offset !== undefined && offset > next;
  const advice = isLater ? `. To skip offsets ${next} to ${offset} together, add "from":${next}` : "";
  const detail = `in ${topic}-${partition}, group ${group} ${state}; its offset was not changed${advice}`;
  return rejectRequest("not-skipped", detail);
}

/**
 * The records that are skipped with the one at `offset`, which must exist. There may be fewer than offsets, because of
 * transactions and compaction. Null if counting takes too long.
 */
async function countOthers(admin: Admin, body: SkipRecordBody, from: number, offset: number): Promise<number | null> {
  if (from === offset) return 0;
  if ((await nextRecordOffset(admin, body, offset)) !== offset) {
    const detail = `${body.topic}-${body.partition} has no committed record at offset ${offset}; nothing was skipped`;
    return rejectRequest("not-skipped", detail);
  }
  const search = await searchPartition(admin, body, { from, until: offset, limit: Infinity });
  for (const signal = AbortSignal.timeout(TIMEOUT_MS); !search.isDone;) {
    const step = await search.step(signal);
    if (signal.aborted) return null;
    if (step.kind === "failed") fail(unreadable(admin.engine, body.topic, body.partition, "timeout"));
  }
  return search.progress.found + search.progress.skipped;
}

async function commitPast(admin: Admin, group: string, body: SkipRecordBody, offset: number): Promise<void> {
  const { topic, partition } = body;
  const after = offset + 1;
  let effects: "none" | "applied" = "none";
  for (const backoff = new Backoff({ timeoutMs: body.remove_members ? TIMEOUT_MS : 0 }); ;) {
    // A removed member can no longer commit, and fetches the group's offsets when it rejoins.
    const members = body.remove_members ? (await admin.describeGroup(group)).members : [];
    if (members.length > 0) {
      await admin.removeGroupMembers(group, members, `skipping offset ${offset} of ${topic}-${partition}`);
      effects = "applied";
    }
    const { committed } = await withSideEffects(effects, checkNextRecord(admin, group, body));
    try {
      await admin.alterOffsets(group, [
        { topic, partition, offset: after, leaderEpoch: -1, metadata: committed?.metadata ?? "" },
      ]);
      const change = offsetChange(group, { topic, partition, before: committed?.offset ?? null, after });
      admin.engine.noteAction("alter-group-offsets", [change]);
      return;
    } catch (error) {
      const hasMembers = error instanceof KafkaError && error.failure.error === "NON_EMPTY_GROUP";
      if (!hasMembers || !(await backoff.wait())) return withSideEffects(effects, Promise.reject(error));
    }
  }
}

/** Waits for the group to move on. A consumer that assigns itself partitions is not fenced, and may move it back. */
async function watchGroup(admin: Admin, group: string, body: SkipRecordBody, after: number) {
  const { topic, partition } = body;
  const only = { [topic]: [partition] };
  let current = after;
  for (const watch = new Backoff({ timeoutMs: WATCH_MS }); current === after && (await watch.wait());)
    current = (await withSideEffects("applied", admin.fetchOffsets(group, only)))[0]?.offset ?? after;
  if (current > after) return { resumed: true };
  // The skip has succeeded, even if the rest of the partition cannot be read.
  if (current === after)
    return { caught_up: (await nextRecordOffset(admin, body, after).catch(() => after)) === undefined };
  const moved = `moved ${topic}-${partition} back to offset ${current}`;
  const detail = `a consumer of group ${group} ${moved}; stop it, and skip again`;
  return rejectRequest("not-skipped", detail, { sideEffects: "applied" });
}

/** A committed offset may point to a transaction marker, or to an aborted or removed record. */
async function nextRecordOffset(admin: Admin, body: SkipRecordBody, from: number) {
  const { topic, partition } = body;
  const search = await searchPartition(admin, body, { from, until: Infinity, limit: 1 });
  for (const signal = AbortSignal.timeout(TIMEOUT_MS); !search.isDone;) {
    const step = await search.step(signal);
    if (step.kind === "failed" || signal.aborted) fail(unreadable(admin.engine, topic, partition, "timeout"));
    if (search.progress.skipped > 0) fail(unreadable(admin.engine, topic, partition, "CORRUPT_MESSAGE"));
    if (step.records[0] !== undefined) return step.records[0].record.offset;
  }
  return undefined;
}

/** Reads what a `read_committed` consumer receives, oldest first. */
async function searchPartition(
  { engine }: Admin,
  { topic: name, partition }: SkipRecordBody,
  { from, until, limit }: { from: number; until: number; limit: number },
): Promise<TopicSearch> {
  const terms = { topic: await findTopicWith(engine, name, partition), isolation: "committed" } as const;
  const deadline = performance.now() + TIMEOUT_MS;
  const ends = await startPositions(engine, { ...terms, partitions: [partition], start: { from: "latest" }, deadline });
  const ranges = new Map([[partition, { from, until: Math.min(until, ends.get(partition)!.offset) }]]);
  return new TopicSearch(engine, { ...UNFILTERED, ...terms, ranges, order: "oldest", limit });
}
