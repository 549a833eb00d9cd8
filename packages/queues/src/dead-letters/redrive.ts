/**
 * Returns dead jobs to their queue. Progress is stored after the jobs have returned, so a crash repeats at most one
 * batch and loses nothing. A lock keeps concurrent calls from returning the same jobs. A transaction would not: its
 * aborted records reach queues that read uncommitted ones.
 */
import { type Problem, type RedriveReply, throwProblem, withSideEffects } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { unknownQueue } from "../problems.ts";
import { countRanges } from "./count.ts";
import { advance, isHandled } from "./handled.ts";
import type { DeadLetter } from "./headers.ts";
import { withRedriveLock } from "./lock.ts";
import { needCopies } from "./problems.ts";
import { existingTopic, metadataOf, type PendingRange, pendingRanges, storeProgress } from "./progress.ts";
import { readDeadLetters, RETRY_MS } from "./read.ts";
import { prepareJobs, type Returning, returnJobs } from "./return-jobs.ts";

/** No batch starts after this time. */
const DURATION_MAX_MS = 10_000;

/** Redrives at most `max` dead letters, including those that it skips. */
export async function redriveDeadJobs(returning: Returning, max: number): Promise<RedriveReply> {
  const { engine, target } = returning;
  const { queue } = target;
  const topic = await existingTopic(engine, target.deadLetterTopic);
  const nothing = { redriven: 0, remaining: 0, skipped: [] };
  if (topic === null || (await pendingRanges(engine, queue, topic, RETRY_MS)).length === 0) return nothing;
  // Every dead letter would be skipped as one of another topic, and so be discarded.
  if (target.topics.length === 0)
    throwProblem(
      unknownQueue(queue, `queue ${queue} has no topic that the caller may describe, so no job can return to it`),
    );
  return withRedriveLock(engine, queue, (renew) => new Redrive(returning, topic, renew).run(max));
}

class Redrive {
  readonly #returning: Returning;
  readonly #topic: TopicInfo;
  readonly #renewLock: () => Promise<void>;
  readonly #deadlineMs = performance.now() + DURATION_MAX_MS;
  readonly #skipped: RedriveReply["skipped"] = [];
  #redriven = 0;
  #needsCopy = 0;

  constructor(returning: Returning, topic: TopicInfo, renewLock: () => Promise<void>) {
    this.#returning = returning;
    this.#topic = topic;
    this.#renewLock = renewLock;
  }

  async run(max: number): Promise<RedriveReply> {
    const { engine, target } = this.#returning;
    // The ranges are fixed now, so a job that fails again at once is not redriven twice by one call.
    const ranges = await pendingRanges(engine, target.queue, this.#topic, RETRY_MS);
    // If progress could not be stored, every call would return the same jobs again.
    for (const range of ranges.slice(0, 1)) await storeProgress(engine, target.queue, this.#topic, range);
    const left: PendingRange[] = [];
    let isFirst = true;
    for (let range of ranges) {
      for (let { from } = range; from < range.to && (isFirst || performance.now() < this.#deadlineMs);) {
        isFirst = false;
        const count = max - this.#redriven - this.#skipped.length;
        if (count <= 0) break;
        const batch = await this.#step(this.#batch(range, from, count));
        if (batch.next === from) break;
        range = batch.range;
        from = advance(range, batch.next).from;
      }
      if (range.from < range.to) left.push(range);
    }
    // Otherwise a caller that repeats the request while jobs remain would never end.
    if (this.#needsCopy > 0 && this.#redriven + this.#skipped.length === 0) throwProblem(needCopies(this.#needsCopy));
    const remaining = await this.#step(countRanges(engine, target.queue, this.#topic, left));
    const reply = { redriven: this.#redriven, remaining, skipped: this.#skipped };
    return this.#needsCopy > 0 ? { ...reply, needs_copy: this.#needsCopy } : reply;
  }

  /** Reports an error as having side effects once a job has been redriven. */
  #step<Result>(step: Promise<Result>): Promise<Result> {
    return step.catch((error: Error) =>
      withSideEffects(this.#redriven > 0 ? "applied" : "none", Promise.reject(error)),
    );
  }

  /** Returns the new progress, and the offset at which the next batch starts. */
  async #batch(before: PendingRange, from: number, max: number): Promise<{ range: PendingRange; next: number }> {
    const { engine, target } = this.#returning;
    const read = await readDeadLetters(engine, target.queue, this.#topic, { ...before, from });
    const letters = read.letters.filter(({ record }) => !isHandled(before, record.offset));
    const { jobs, outcomes } = await prepareJobs(this.#returning, letters.slice(0, max), this.#deadlineMs);
    const taken = letters.slice(0, jobs.length + outcomes.size);
    const next = letters[taken.length]?.record.offset ?? read.next;
    const staysDead = (letter: DeadLetter) => ["needs_copy", "failed"].includes(outcomes.get(letter)?.type ?? "");
    const progress = (): PendingRange => {
      const upTo = from > before.from ? before.from : (taken.find(staysDead)?.record.offset ?? next);
      const handled = taken.filter((letter) => !staysDead(letter));
      const offsets = handled.map(({ record }) => record.offset);
      return { ...before, ...advance(before, upTo, offsets) };
    };
    // QD5: fails before any job returns.
    metadataOf(target.queue, this.#topic, progress());
    await this.#renewLock();
    for (const [at, outcome] of (await returnJobs(this.#returning, jobs)).entries())
      outcomes.set(jobs[at]!.letter, outcome);

    let blocking: Problem | null = null;
    for (const letter of taken) {
      const outcome = outcomes.get(letter)!;
      if (outcome.type === "returned") this.#redriven++;
      else if (outcome.type === "needs_copy") this.#needsCopy++;
      else if (outcome.type === "failed") blocking ??= outcome.problem;
      else this.#skipped.push({ partition: letter.partition, offset: letter.record.offset, reason: outcome.reason });
    }
    const range = progress();
    if (range.from > before.from || !taken.every(staysDead))
      await storeProgress(engine, target.queue, this.#topic, range);
    return blocking === null ? { range, next } : throwProblem(blocking);
  }
}
