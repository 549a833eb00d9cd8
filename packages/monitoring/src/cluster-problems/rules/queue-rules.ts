/**
 * Finds what is wrong with a job queue (PB21, PB74). Six independent rules each return a finding or null: jobs have
 * failed permanently, attempts are failing, jobs were lost, dead letters cannot be written, jobs wait for a worker, and
 * a backlog has outlasted its topic's retention.
 *
 * A queue reports cumulative counters, and "12 failed" does not say whether that was just now. `FailureCounters`
 * compares each reading with the previous one, and returns the current *episode*: the failures and successes since the
 * counter began to rise. Dismissing an episode forgets those, so that only new failures are reported again.
 *
 * A finding with `pendingMs` is listed only once it has lasted that long. A count is null if the cluster does not
 * report it, as on Apache Kafka, or the caller may not see it.
 */
import type { ObservedQueue } from "@vitrine/api";
import type { Episode, FailureCounters } from "./failure-counters.ts";
import {
  amount,
  type Audience,
  BRIEF_MS,
  type Evidence,
  type Finding,
  findingKey,
  LOSS_RETAINED_MS,
  NO_QUORUM,
  PROLONGED_MS,
  SUSTAINED_MS,
  topicOutages,
} from "./finding.ts";
import type { Subject } from "./group-finding.ts";

/** A job or two that need a retry are normal. */
const FAILED_ATTEMPTS_MIN = 5;

/** Kafka's default `retention.ms`. */
const WEEK_MS = 7 * 24 * 3_600_000;

export type TopicConfigOf = (topic: string, name: string) => string | undefined;

/** One reading of a queue, and what the rules need to judge it. */
interface Reading {
  readonly detail: ObservedQueue["detail"];
  readonly workers: ObservedQueue["workers"];
  readonly subject: Subject;
  /** What earlier readings of this queue have counted. */
  readonly counters: FailureCounters;
  readonly nowMs: number;
}

/** Call it once per reading of the queue, because it advances `counters`. */
export function queueFindings(
  { detail, workers }: ObservedQueue,
  subject: Subject,
  counters: FailureCounters,
  topicConfigOf: TopicConfigOf,
  nowMs: number,
): Finding[] {
  const reading = { detail, workers, subject, counters, nowMs };
  return [
    failedJobs(reading),
    failingAttempts(reading),
    lostJobs(reading),
    unwritableDeadLetters(reading),
    unprocessedJobs(reading),
    overdueBacklog(reading, topicConfigOf),
  ].filter((finding) => finding !== null);
}

/** Apache Kafka does not count failed jobs, so there the dead letters stand in for them. Null if neither is known. */
const failedCountOf = ({ failed, dead }: Reading["detail"]) => failed ?? dead;

/**
 * Whether a partition's state could not be read, as happens while its leader starts. That makes every total null,
 * whereas Apache Kafka, which lacks most totals, always reports that it has delayed no job.
 */
const isUnread = ({ delayed }: Reading["detail"]) => delayed === null;

function failedJobsEpisode(reading: Reading): Episode | null {
  const { detail, counters } = reading;
  // The counters must not advance. If the unknown accepts counted as 0, the next complete reading would show all
  // earlier ones as new successes, and end the episode although no job has run.
  if (isUnread(detail)) return counters.episodeOf("failed");
  const failed = failedCountOf(detail);
  if (failed === null) return null;
  const counts = { failed, succeeded: detail.accepted ?? 0, settled: handledFailures(reading, failed) };
  return counters.read("failed", counts, reading.nowMs);
}

/**
 * How many of the failures at a queue's first reading are old news. The counter is cumulative, so a monitor that has
 * just started would otherwise report last month's failures as new.
 */
function handledFailures({ detail, nowMs }: Reading, failed: number): number {
  const { dead, accepted, last_error: error } = detail;
  // Without dead letters nothing shows what was handled, but a queue that has never completed a job is still failing.
  const unhandled = dead ?? (accepted === 0 ? failed : 0);
  // With 5 failures and 2 dead letters, 3 jobs have been redriven.
  const handled = failed - unhandled;
  // Unless they have only just failed: their dead letters are written a moment later, and would then go unreported.
  const hasRecentError = error !== undefined && nowMs - error.time_ms < PROLONGED_MS;
  return hasRecentError ? Math.min(handled, 0) : handled;
}

/** Jobs that have used up their deliveries, or were rejected. It is critical while no job succeeds. */
function failedJobs(reading: Reading): Finding | null {
  const { detail, subject, nowMs } = reading;
  const { accepted, dead } = detail;
  const deadLetterTopic = detail.settings.dead_letter_topic;
  const episode = failedJobsEpisode(reading);
  if (episode === null) return null;
  // An empty dead-letter topic means that the jobs were redriven. Dead letters are counted a little later than
  // failures, so without this wait, a new failure would be dismissed before its dead letter appears.
  const isRedriven = deadLetterTopic !== null && dead === 0 && nowMs - episode.lastFailureMs >= SUSTAINED_MS;
  if (isRedriven) {
    episode.dismiss();
    return null;
  }
  const deadLetters = dead ? [aboutDeadLetters(detail, `${deadLetterTopic} holds ${amount(dead, "dead letter")}`)] : [];
  return {
    kind: "jobs-failing",
    resource: subject.resource,
    audience: subject.audience,
    // Where accepts are not counted, it is unknown whether anything succeeds.
    severity: (accepted !== null || isUnread(detail)) && episode.isTotal ? "critical" : "warning",
    sinceMs: episode.sinceMs,
    title: `${subject.label} has failing jobs`,
    evidence: [`${amount(episode.failed, "job")} failed permanently`, ...deadLetters],
    nextStep: deadLetterTopic
      ? "Read the errors of the dead letters, fix the worker, then redrive them."
      : "Fix the worker, and add the failed jobs again. Give the queue a dead-letter topic to keep such jobs.",
    dismiss: episode.dismiss,
  };
}

/**
 * An early warning. If a worker's database is down, every attempt fails, but each job has deliveries left and waits for
 * its backoff. `failedJobs` would only notice when they run out, and it is then too late to pause the queue.
 */
function failingAttempts({ detail, subject, counters, nowMs }: Reading): Finding | null {
  const { accepted, failed_attempts: attempts = null, last_error: error } = detail;
  if (attempts === null) return null;
  // At the first reading, a queue that has completed a job gets the benefit of the doubt for its earlier attempts.
  const counts = { failed: attempts, succeeded: accepted ?? 0, settled: accepted ? attempts : 0 };
  const episode = counters.read("attempts", counts, nowMs);
  if (episode === null) return null;
  const hasRecovered = episode.succeeded >= episode.failed || detail.lag === 0;
  if (hasRecovered) episode.dismiss();
  if (hasRecovered || episode.failed < FAILED_ATTEMPTS_MIN) return null;
  // A worker's error may quote the job.
  const seesJob: Audience = (viewer) => viewer.canSee("records", error?.topic ?? "");
  return {
    kind: "attempts-failing",
    resource: subject.resource,
    audience: subject.audience,
    severity: "warning",
    sinceMs: episode.sinceMs,
    title: `${subject.label} fails ${episode.succeeded === 0 ? "every attempt" : "most attempts"}`,
    evidence: [
      `${amount(episode.failed, "attempt")} failed and ${amount(episode.succeeded, "attempt")} succeeded`,
      ...(error ? [{ text: `Last error: ${error.reason}`, audience: seesJob }] : []),
    ],
    record: error ? { topic: error.topic, partition: error.partition, offset: error.offset } : null,
    nextStep: detail.paused
      ? "The queue is paused. Fix the worker or what it calls, then resume the queue."
      : "Fix the worker or what it calls. Pause the queue meanwhile, so that no job runs out of deliveries.",
    causes: [findingKey("jobs-failing", subject.resource), ...outagesOf(detail)],
    pendingMs: SUSTAINED_MS,
    dismiss: episode.dismiss,
  };
}

/** Jobs that left the topic before a worker got them. Later successes do not bring them back, so they end nothing. */
function lostJobs({ detail, subject, counters, nowMs }: Reading): Finding | null {
  const { lost } = detail;
  if (lost === null) return null;
  // Losses from before the first reading have no known time, and are old news.
  const episode = counters.read(
    "lost",
    { failed: lost, succeeded: 0, settled: lost, retainedMs: LOSS_RETAINED_MS },
    nowMs,
  );
  if (episode === null) return null;
  return {
    kind: "records-lost",
    resource: subject.resource,
    audience: subject.audience,
    sinceMs: episode.sinceMs,
    severity: "critical",
    title: `${subject.label} lost up to ${amount(episode.failed, "job")}`,
    evidence: ["They were removed from the topic before they were processed"],
    nextStep: "Check the topic's retention.bytes, send the jobs again if you need them, then dismiss this.",
    dismiss: episode.dismiss,
  };
}

/** A failed job is not given up until its dead letter is stored, so this eventually stops the whole queue. */
function unwritableDeadLetters({ detail, subject }: Reading): Finding | null {
  if (detail.dead_letter_error === undefined) return null;
  return {
    kind: "queue-stalled",
    resource: subject.resource,
    part: "dead-letters",
    audience: subject.audience,
    severity: "critical",
    causes: outagesOf(detail),
    title: `${subject.label} cannot write its dead letters`,
    evidence: [aboutDeadLetters(detail, detail.dead_letter_error), "Delivery stops once failed jobs accumulate"],
    nextStep: "Restore the dead-letter topic, or choose another one in the queue's settings.",
    pendingMs: BRIEF_MS,
  };
}

/** Jobs could be delivered, but no worker takes any. A paused queue, or one with a job in flight, is not stalled. */
function unprocessedJobs({ detail, workers, subject }: Reading): Finding | null {
  // Apache Kafka reports only the lag, which includes jobs in flight. Without workers, none can be.
  const waiting = detail.waiting ?? (workers === 0 ? detail.lag : 0) ?? 0;
  const hasDueJobs = waiting > 0 && detail.oldest_age_ms !== 0;
  if (!hasDueJobs || detail.paused === true || (detail.in_flight ?? 0) > 0) return null;
  const completed = (detail.accepted ?? 0) + (failedCountOf(detail) ?? 0);
  return {
    kind: "queue-stalled",
    resource: subject.resource,
    audience: subject.audience,
    severity: "warning",
    causes: outagesOf(detail),
    // A fast worker may be between two jobs at every reading. So the counts are part of the finding's identity: any
    // progress makes it another finding, whose pending time starts again.
    part: `${completed}+${detail.delayed}`,
    title: `${subject.label} is not being processed`,
    evidence: [`Up to ${amount(waiting, "job")} waiting, and no worker is receiving any`],
    nextStep: "Start its workers, or pause the queue.",
    // A new queue often gets its first jobs before its workers are deployed.
    pendingMs: completed > 0 ? SUSTAINED_MS : PROLONGED_MS,
  };
}

/**
 * A backlog stops its topic's retention and compaction (SH52), so an abandoned queue would fill the disks. Pausing it
 * ends `unprocessedJobs`, but not this.
 */
function overdueBacklog({ detail, subject }: Reading, topicConfigOf: TopicConfigOf): Finding | null {
  const held = detail.partitions.find(({ topic, oldest_age_ms: ageMs }) => {
    const retentionMs = Number(topicConfigOf(topic, "retention.ms") ?? WEEK_MS);
    return retentionMs >= 0 && (ageMs ?? 0) > retentionMs;
  });
  if (held === undefined) return null;
  return {
    kind: "queue-stalled",
    resource: subject.resource,
    part: "retention",
    audience: subject.audience,
    severity: "warning",
    title: `${subject.label} has jobs that are older than its topic's retention`,
    evidence: ["The topic keeps every record from the oldest unfinished job on, and grows until that is done"],
    nextStep: "Run the queue's workers, or purge or delete the queue.",
    pendingMs: PROLONGED_MS,
  };
}

/**
 * The problems of the cluster that would stop this queue. If one is listed, the queue's finding becomes its symptom.
 */
function outagesOf({ topics, settings }: Reading["detail"]): string[] {
  return [...topicOutages(topics.concat(settings.dead_letter_topic ?? [], "__consumer_offsets")), NO_QUORUM];
}

/** The name of the dead-letter topic is one of the queue's settings, which not every viewer of the queue may see. */
function aboutDeadLetters({ queue, settings }: Reading["detail"], text: string): Evidence {
  const audience: Audience = (viewer) =>
    viewer.canSee("group-config", queue) && viewer.canSee("records", settings.dead_letter_topic ?? "");
  return { text, audience };
}
