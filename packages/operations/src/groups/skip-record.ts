/** Moves a group past its next record in one partition, and past no other. */
import type { SkipRecordBody, SkipRecordReply } from "@vitrine/api";
import {
  type Admin,
  Backoff,
  fail,
  findTopicWith,
  KafkaError,
  startPositions,
  unreadable,
} from "@vitrine/kafka-client";
import { rejectRequest, throwProblem, withSideEffects } from "../problems/problem-error.ts";
import { UNFILTERED } from "../search/search-plan.ts";
import { TopicSearch } from "../search/topic-search.ts";
import { invalidField, offsetChange } from "./reset-offsets.ts";

const TIMEOUT_MS = 5_000;
/** Longer than the clients' default `auto.commit.interval.ms`. */
const WATCH_MS = 6_000;
const CONFLICT = { status: 409, slug: "not-skipped", title: "Record was not skipped" };

export async function skipRecord(
  admin: Admin,
  group: string,
  body: SkipRecordBody,
  isDryRun: boolean,
): Promise<SkipRecordReply> {
  const { topic, partition } = body;
  if (body.offset === undefined && !isDryRun)
    throwProblem(invalidField("/offset", "is required; dry_run=1 returns the offset of the group's next record"));
  const [label, only] = [`${topic}-${partition}`, { [topic]: [partition] }];
  const check = async () => {
    const [committed] = await admin.fetchStableOffsets(group, { only });
    const offset = await nextRecordOffset(admin, body, committed?.offset ?? 0);
    if (offset !== undefined && offset === (body.offset ?? offset)) return { committed, offset };
    const state = offset === undefined ? "has no unread record" : `reads offset ${offset} next, not ${body.offset}`;
    return rejectRequest({ ...CONFLICT, detail: `in ${label}, group ${group} ${state}; its offset was not changed` });
  };
  await admin.describeGroup(group);
  const { offset, committed: first } = await check();
  const reply = { offset, before: first?.offset ?? null, resumed: false };
  if (isDryRun) return reply;

  const after = offset + 1;
  let effects: "none" | "applied" = "none";
  for (const backoff = new Backoff({ timeoutMs: body.remove_members ? TIMEOUT_MS : 0 }); ;) {
    // A removed member can no longer commit, and fetches the group's offsets when it rejoins.
    const members = body.remove_members ? (await admin.describeGroup(group)).members : [];
    if (members.length > 0) await admin.removeGroupMembers(group, members, `skipping offset ${offset} of ${label}`);
    if (members.length > 0) effects = "applied";
    const { committed } = await withSideEffects(effects, check());
    try {
      await admin.alterOffsets(group, [
        { topic, partition, offset: after, leaderEpoch: -1, metadata: committed?.metadata ?? "" },
      ]);
      const change = offsetChange(group, { topic, partition, before: committed?.offset ?? null, after });
      admin.engine.noteAction("alter-group-offsets", [change]);
      break;
    } catch (error) {
      const hasMembers = error instanceof KafkaError && error.failure.error === "NON_EMPTY_GROUP";
      if (!hasMembers || !(await backoff.wait())) return withSideEffects(effects, Promise.reject(error));
    }
  }

  // A consumer that assigns itself partitions is not a member, so nothing fences its commits.
  let current = after;
  for (const watch = new Backoff({ timeoutMs: WATCH_MS }); current === after && (await watch.wait());)
    current = (await withSideEffects("applied", admin.fetchOffsets(group, only)))[0]?.offset ?? after;
  if (current > after) return { ...reply, resumed: true };
  // The skip has succeeded, even if the rest of the partition cannot be read.
  if (current === after)
    return { ...reply, caught_up: (await nextRecordOffset(admin, body, after).catch(() => after)) === undefined };
  const detail = `a consumer of group ${group} moved ${label} back to offset ${current}; stop it, and skip again`;
  return rejectRequest({ ...CONFLICT, detail, sideEffects: "applied" });
}

/** A committed offset may point to a transaction marker, or to an aborted or removed record. */
async function nextRecordOffset({ engine }: Admin, { topic: name, partition }: SkipRecordBody, from: number) {
  const terms = { topic: await findTopicWith(engine, name, partition), isolation: "committed" } as const;
  const deadline = performance.now() + TIMEOUT_MS;
  const ends = await startPositions(engine, { ...terms, partitions: [partition], start: { from: "latest" }, deadline });
  const ranges = new Map([[partition, { from, until: ends.get(partition)!.offset }]]);
  const search = new TopicSearch(engine, { ...UNFILTERED, ...terms, ranges, order: "oldest", limit: 1 });
  for (const signal = AbortSignal.timeout(TIMEOUT_MS); !search.isDone;) {
    const step = await search.step(signal);
    if (step.kind === "failed" || signal.aborted) fail(unreadable(engine, name, partition, "timeout"));
    if (search.progress.skipped > 0) fail(unreadable(engine, name, partition, "CORRUPT_MESSAGE"));
    if (step.records[0] !== undefined) return step.records[0].record.offset;
  }
  return undefined;
}
