/** Queues whose jobs fail, wait without a worker, or are lost (PB21). */
import type { ObservedQueue } from "@vitrine/api";
import type { FailureCounters } from "./failure-counters.ts";
import {
  amount,
  type Audience,
  BRIEF_MS,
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

/** Returns a topic's `cleanup.policy`. */
export type CleanupPolicyOf = (topic: string) => string;

export function* queueFindings(
  { detail, workers }: ObservedQueue,
  { resource, label, audience }: Subject,
  counters: FailureCounters,
  cleanupPolicyOf: CleanupPolicyOf,
  nowMs: number,
): Generator<Finding> {
  const { accepted, dead, lost, dead_letter_error: deadLetterError } = detail;
  const deadLetterTopic = detail.settings.dead_letter_topic;
  const seesDeadLetters: Audience = (viewer) =>
    viewer.canSee("group-config", detail.queue) && viewer.canSee("records", deadLetterTopic ?? "");
  const causes = [...topicOutages(detail.topics.concat(deadLetterTopic ?? [], "__consumer_offsets")), NO_QUORUM];

  // Apache Kafka reports only lag and dead letters.
  const failed = detail.failed ?? dead;
  const handled = (failed ?? 0) - (dead ?? (accepted === 0 ? (failed ?? 0) : 0));
  // A job that has just failed may have no dead letter yet, and would look like one that was redriven.
  const hasRecentError = detail.last_error !== undefined && nowMs - detail.last_error.time_ms < PROLONGED_MS;
  const settled = hasRecentError ? Math.min(handled, 0) : handled;
  const failing =
    failed === null ? null : counters.read("failed", { failed, succeeded: accepted ?? 0, settled }, nowMs);
  // Dead letters are counted a little later than failures.
  if (failing && deadLetterTopic !== null && dead === 0 && nowMs - failing.lastFailureMs >= SUSTAINED_MS)
    failing.dismiss();
  else if (failing)
    yield {
      kind: "jobs-failing",
      resource,
      audience,
      severity: accepted !== null && failing.isTotal ? "critical" : "warning",
      sinceMs: failing.sinceMs,
      title: `${label} has failing jobs`,
      evidence: [
        `${amount(failing.failed, "job")} failed permanently`,
        ...(dead
          ? [{ text: `${deadLetterTopic} holds ${amount(dead, "dead letter")}`, audience: seesDeadLetters }]
          : []),
      ],
      nextStep: deadLetterTopic
        ? "Read the errors of the dead letters, fix the worker, then redrive them with ?mode=in_place. " +
          "With mode=copy, the only one on Apache Kafka, the topic's other readers see each job again."
        : "Fix the worker, and add the failed jobs again. Give the queue a dead-letter topic to keep such jobs.",
      dismiss: failing.dismiss,
    };

  const { failed_attempts: attempts = null, last_error: error } = detail;
  const reading = { failed: attempts ?? 0, succeeded: accepted ?? 0, settled: accepted ? (attempts ?? 0) : 0 };
  const retries = attempts === null ? null : counters.read("attempts", reading, nowMs);
  const seesJob: Audience = (viewer) => viewer.canSee("records", error?.topic ?? "");
  if (retries && (retries.succeeded >= retries.failed || detail.lag === 0)) retries.dismiss();
  else if (retries && retries.failed >= FAILED_ATTEMPTS_MIN)
    yield {
      kind: "attempts-failing",
      resource,
      audience,
      severity: "warning",
      sinceMs: retries.sinceMs,
      title: `${label} fails ${retries.succeeded === 0 ? "every attempt" : "most attempts"}`,
      evidence: [
        `${amount(retries.failed, "attempt")} failed and ${amount(retries.succeeded, "attempt")} succeeded`,
        ...(error ? [{ text: `Last error: ${error.reason}`, audience: seesJob }] : []),
      ],
      record: error ? { topic: error.topic, partition: error.partition, offset: error.offset } : null,
      nextStep: detail.paused
        ? "The queue is paused. Fix the worker or what it calls, then resume the queue."
        : "Fix the worker or what it calls. Pause the queue meanwhile, so that no job runs out of deliveries.",
      causes: [findingKey("jobs-failing", resource), ...causes],
      pendingMs: SUSTAINED_MS,
      dismiss: retries.dismiss,
    };

  const loss =
    lost === null
      ? null
      : counters.read("lost", { failed: lost, succeeded: 0, settled: lost, retainedMs: LOSS_RETAINED_MS }, nowMs);
  if (loss)
    yield {
      kind: "records-lost",
      resource,
      audience,
      sinceMs: loss.sinceMs,
      ...lossReport(label, loss.failed, detail.topics.map(cleanupPolicyOf)),
      dismiss: loss.dismiss,
    };

  if (deadLetterError !== undefined)
    yield {
      kind: "queue-stalled",
      resource,
      part: "dead-letters",
      audience,
      severity: "critical",
      causes,
      title: `${label} cannot write its dead letters`,
      evidence: [{ text: deadLetterError, audience: seesDeadLetters }, "Delivery stops once failed jobs accumulate"],
      nextStep: "Restore the dead-letter topic, or choose another one in the queue's settings.",
      pendingMs: BRIEF_MS,
    };

  const waiting = detail.waiting ?? (workers === 0 ? detail.lag : 0) ?? 0;
  if (waiting === 0 || detail.oldest_age_ms === 0 || detail.paused === true || (detail.in_flight ?? 0) > 0) return;
  const completed = (accepted ?? 0) + (failed ?? 0);
  yield {
    kind: "queue-stalled",
    resource,
    audience,
    severity: "warning",
    causes,
    // Any progress makes it another finding, whose pending time starts again.
    part: `${completed}+${detail.delayed}`,
    title: `${label} is not being processed`,
    evidence: [`Up to ${amount(waiting, "job")} waiting, and no worker is receiving any`],
    nextStep: "Start its workers, or pause the queue.",
    pendingMs: completed > 0 ? SUSTAINED_MS : PROLONGED_MS,
  };
}

/** On a compacted topic, `lost` also counts offsets that never held a job of this queue, so a loss is not certain. */
function lossReport(
  label: string,
  offsets: number,
  cleanupPolicies: readonly string[],
): Pick<Finding, "severity" | "title" | "evidence" | "nextStep"> {
  const resend = "and send the jobs again if you need them, then dismiss this.";
  if (!cleanupPolicies.some((policy) => policy.includes("compact")))
    return {
      severity: "critical",
      title: `${label} lost up to ${amount(offsets, "job")}`,
      evidence: ["Retention or a record deletion removed them before they were processed"],
      nextStep: `Extend the topic's retention ${resend}`,
    };
  const hasRetention = cleanupPolicies.some((policy) => policy.includes("delete"));
  return {
    severity: hasRetention ? "critical" : "warning",
    title: `${label} may have lost up to ${amount(offsets, "job")}`,
    evidence: [
      `Compaction${hasRetention ? ", retention" : ""} or a record deletion emptied their offsets`,
      "The count includes records that were compacted before the queue was created",
    ],
    nextStep: `Extend the topic's compaction lag${hasRetention ? " or retention" : ""} ${resend}`,
  };
}
