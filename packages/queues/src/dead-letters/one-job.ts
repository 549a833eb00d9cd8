/** Retries or discards one dead job (QD8). */
import { throwProblem, withSideEffects } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { advance, isHandled } from "./handled.ts";
import type { DeadLetter } from "./headers.ts";
import { withRedriveLock } from "./lock.ts";
import { cannotReturn, needsCopy, unknownDeadJob } from "./problems.ts";
import { type DeadLetterTarget, existingTopic, metadataOf, pendingRanges, storeProgress } from "./progress.ts";
import { readDeadLetters, RETRY_MS } from "./read.ts";
import { prepareJobs, type Returning, returnJobs } from "./return-jobs.ts";

/** In the dead-letter topic. */
interface Position {
  readonly partition: number;
  readonly offset: number;
}

export function discardDeadJob(engine: Engine, target: DeadLetterTarget, at: Position): Promise<void> {
  return handle(engine, target, at, null);
}

/** A job that cannot return stays dead. */
export function retryDeadJob(returning: Returning, at: Position): Promise<void> {
  return handle(returning.engine, returning.target, at, async (letter) => {
    const { jobs, outcomes } = await prepareJobs(returning, [letter], Infinity);
    const outcome = outcomes.get(letter) ?? (await returnJobs(returning, jobs))[0]!;
    if (outcome.type === "needs_copy") throwProblem(needsCopy(letter.source));
    if (outcome.type === "skipped") throwProblem(cannotReturn(outcome.reason));
    if (outcome.type === "failed") throwProblem(outcome.problem);
  });
}

async function handle(
  engine: Engine,
  { queue, deadLetterTopic }: DeadLetterTarget,
  at: Position,
  retry: ((letter: DeadLetter) => Promise<void>) | null,
): Promise<void> {
  const { partition, offset } = at;
  const topic = (await existingTopic(engine, deadLetterTopic)) ?? throwProblem(unknownDeadJob(queue, at));
  await withRedriveLock(engine, queue, async (renewLock) => {
    const range = (await pendingRanges(engine, queue, topic, RETRY_MS)).find((one) => one.partition === partition);
    if (range === undefined || offset >= range.to || isHandled(range, offset)) throwProblem(unknownDeadJob(queue, at));
    const { letters } = await readDeadLetters(engine, queue, topic, { partition, from: offset, to: offset + 1 });
    const letter = letters[0] ?? throwProblem(unknownDeadJob(queue, at));
    // Other records of the topic would otherwise hold the committed offset back.
    const head = await readDeadLetters(engine, queue, topic, range);
    const oldest = head.letters.find(({ record }) => record.offset !== offset && !isHandled(range, record.offset));
    const after = { ...range, ...advance(range, oldest?.record.offset ?? head.next, [offset]) };
    await renewLock();
    if (retry !== null) {
      // QD5: both fail before the job returns.
      metadataOf(queue, topic, after);
      await storeProgress(engine, queue, topic, range);
      await retry(letter);
    }
    await withSideEffects(retry === null ? "none" : "applied", storeProgress(engine, queue, topic, after));
  });
}
