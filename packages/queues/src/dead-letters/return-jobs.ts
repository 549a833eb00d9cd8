/** The two ways in which dead jobs return to their queue: as copies (QD2), or in place (QD7). */
import { type Problem, problemOf, withSideEffects } from "@vitrine/api";
import { checkTopicName } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  fail,
  failureOf,
  hiddenTopic,
  isRecordFailure,
  KeyStates,
  type ProducerRecord,
  retry,
  sizeOf,
} from "@vitrine/kafka-client";
import { redriveHeader, type StoredRecord } from "@vitrine/protocol";
import { DELAY_HEADER } from "@vitrine/protocol/types";
import type { JobControl } from "../native/job-control.ts";
import type { DeadLetter } from "./headers.ts";
import { produceCopies } from "./produce.ts";
import type { DeadLetterTarget } from "./progress.ts";
import { FETCH_BYTES, fetchAt, type RecoveredJob, recoverJob, RETRY_MS } from "./read.ts";

const BATCH_BYTES_MAX = 4 * 1024 * 1024;

export type Outcome =
  | { readonly type: "returned" }
  /** It can never return (QD4). */
  | { readonly type: "skipped"; readonly reason: string }
  | { readonly type: "needs_copy" }
  | { readonly type: "failed"; readonly problem: Problem };

export interface Returning {
  readonly engine: Engine;
  readonly target: DeadLetterTarget;
  /** Null: the jobs return as copies. */
  readonly inPlace: JobControl | null;
  readonly cleanupPolicy: { isCompacted(topic: TopicInfo): Promise<boolean> };
}

type Job = Exclude<RecoveredJob, { error: string }> & { readonly letter: DeadLetter };

/**
 * Splits a prefix of the letters (at least one) into returnable jobs and the outcomes of the others. Changes nothing.
 */
export async function prepareJobs(returning: Returning, letters: readonly DeadLetter[], deadlineMs: number) {
  const { engine, target, inPlace } = returning;
  for (const name of new Set(letters.map(({ source }) => source.topic))) await checkVisible(engine, name);
  const jobs: Job[] = [];
  const outcomes = new Map<DeadLetter, Outcome>();
  const originals = new Originals(engine);
  let bytes = 0;
  for (const letter of letters) {
    const recovered = await recoverJob(engine, target, letter);
    if ("error" in recovered) outcomes.set(letter, { type: "skipped", reason: recovered.error });
    else if (inPlace !== null && !(await originals.has({ ...recovered, letter })))
      outcomes.set(letter, { type: "needs_copy" });
    else {
      jobs.push({ ...recovered, letter });
      bytes += (recovered.job.key?.length ?? 0) + (recovered.job.value?.length ?? 0);
    }
    if (bytes >= BATCH_BYTES_MAX || performance.now() > deadlineMs) break;
  }
  const compactable = await compactableJobs(returning, jobs);
  for (const { letter } of compactable) outcomes.set(letter, { type: "needs_copy" });
  return { jobs: jobs.filter((job) => !compactable.has(job)), outcomes };
}

/** One outcome for each job, in order. */
export async function returnJobs(returning: Returning, jobs: readonly Job[]): Promise<Outcome[]> {
  const { engine, target, inPlace } = returning;
  const { queue } = target;
  if (inPlace !== null) {
    const results = await Promise.all(
      jobs.map(({ topic, letter }) => inPlace.reopen(queue, topic.topicId, letter.source)),
    );
    // A compaction that began before the jobs were reopened may have seen records that the first check did not.
    const compactable = await withSideEffects("applied", compactableJobs(returning, jobs));
    return results.map((result, at) => {
      if (typeof result !== "string") return { type: "failed", problem: result };
      return { type: compactable.has(jobs[at]!) ? "needs_copy" : result };
    });
  }
  // The timestamp is new, because retention could delete a job with its old one at once.
  const records = jobs.map(({ topic: { name, topicId }, job, letter }): ProducerRecord => {
    const headers = [...job.headers.filter(({ key }) => key !== DELAY_HEADER), redriveHeader({ queue, topicId })];
    return { topic: name, partition: letter.source.partition, key: job.key, value: job.value, headers };
  });
  const failures = await produceCopies(engine, records);
  return records.map((record) => {
    const failure = failures.get(record);
    if (failure === undefined) return { type: "returned" };
    return isRecordFailure(failure)
      ? { type: "skipped", reason: failure.message }
      : { type: "failed", problem: problemOf(failure) };
  });
}

/**
 * The jobs that cannot return in place, because compaction may remove their records (QD12). That the leader has a
 * record proves nothing: each replica compacts its own log, and a dead job does not hold it back.
 */
async function compactableJobs({ engine, inPlace, cleanupPolicy }: Returning, jobs: readonly Job[]): Promise<Set<Job>> {
  if (inPlace === null) return new Set();
  const keyStates = new KeyStates(engine);
  const isCompactable = async ({ topic, job: { key, value }, letter: { source } }: Job) => {
    if (!(await cleanupPolicy.isCompacted(topic))) return false;
    if (key === null || value === null) return true;
    const lookUp = () => keyStates.of(engine.topicById(topic.topicId) ?? topic, [key], null);
    const latest = (await retry(lookUp, { timeoutMs: RETRY_MS, wakeOn: engine }))[0]!.get(source.partition);
    return latest === "transaction" || latest?.offset !== source.offset;
  };
  const results = await Promise.all(jobs.map(isCompactable));
  return new Set(jobs.filter((_, at) => results[at]));
}

/** A hidden topic may be one of the queue's, so its jobs are left for a caller who can redrive them. */
async function checkVisible(engine: Engine, topic: string): Promise<void> {
  if (engine.topic(topic) !== undefined || checkTopicName(topic) !== null) return;
  if (engine.visibility?.canSee("topic", topic) === false || (await hiddenTopic(engine, topic)) !== null)
    fail(
      failureOf("TOPIC_AUTHORIZATION_FAILED", `a dead job is from topic ${topic}, which the caller may not describe`),
    );
}

/** Reads source records. Jobs tend to fail together, so the fetches are cached, up to a limit. */
class Originals {
  readonly #engine: Engine;
  readonly #records = new Map<string, StoredRecord>();
  readonly #logStarts = new Map<string, number>();
  #bytes = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Compares the content, because a recreated topic has another record at the offset. */
  async has({ topic, job, letter: { source } }: Job): Promise<boolean> {
    const original = await this.#read(topic, source.partition, source.offset);
    return original !== undefined && isSame(original.key, job.key) && isSame(original.value, job.value);
  }

  async #read(topic: TopicInfo, partition: number, offset: number): Promise<StoredRecord | undefined> {
    const key = `${topic.topicId}/${partition}`;
    if (!this.#records.has(`${key}/${offset}`) && offset >= (this.#logStarts.get(key) ?? 0)) {
      if (this.#bytes > BATCH_BYTES_MAX) {
        this.#records.clear();
        this.#bytes = 0;
      }
      const read = { topic, partition, offset, bytes: FETCH_BYTES / 16, retryMs: RETRY_MS };
      const { records, logStart } = await fetchAt(this.#engine, read, "uncommitted");
      this.#logStarts.set(key, logStart);
      for (const record of records) this.#records.set(`${key}/${record.offset}`, record);
      this.#bytes += Math.max(read.bytes, sizeOf(records));
    }
    return this.#records.get(`${key}/${offset}`);
  }
}

function isSame(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}
