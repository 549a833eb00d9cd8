/** Finds what is wrong with a connector: it needs an action, has failed, retries, is unassigned, or skips records. */
import type { ObservedConnector } from "@vitrine/api";
import { upperFirst } from "@vitrine/core";
import type { FailureCounters } from "./failure-counters.ts";
import { amount, BRIEF_MS, type Finding, SUSTAINED_MS, topicOutages } from "./finding.ts";
import type { Subject } from "./group-finding.ts";
import { CLUSTER_OUTAGES, isPaused, quoted, serviceDown, skipFinding, staleFinding } from "./stage-findings.ts";

/** Call it once per reading of the connector, because it advances `counters`. */
export function* connectorFindings(
  connector: ObservedConnector,
  subject: Subject,
  counters: FailureCounters,
  nowMs: number,
): Generator<Finding> {
  const { resource, label, audience } = subject;
  const { state, tasks, topics, counts, lastFailedRecord: record } = connector;
  const skips = counts && counters.read("skipped", { failed: counts.skipped, succeeded: counts.written }, nowMs);
  const failed = tasks.filter((task) => task.state === "FAILED");
  const retrying = tasks.filter((task) => task.retryError !== null);
  const causes = [serviceDown("connect"), ...topicOutages(topics), ...CLUSTER_OUTAGES];
  const { problems = [] } = connector;
  if (problems.length > 0)
    yield {
      kind: "connector-needs-action",
      resource,
      audience,
      severity: "warning",
      title: `${label} needs action`,
      evidence: problems.flatMap((problem) => quoted(upperFirst(problem), topics)),
      nextStep:
        "Apply the fix that the evidence names; Connect's GET /connectors?expand=progress has all of it. " +
        "Only users who may see the connector's errors see the evidence.",
    };
  if (state === "FAILED" || failed.length > 0)
    yield {
      kind: "connector-failed",
      resource,
      audience,
      severity: "critical",
      record,
      title: `${label} has failed`,
      evidence: [
        ...quoted(connector.error, topics),
        ...failed.flatMap(({ id, error }) => quoted(error, topics, `Task ${id}: `)),
        ...(failed.length > 0 ? [`${failed.length} of ${amount(tasks.length, "task")} failed`] : []),
      ],
      nextStep: "Fix the cause of the error, which the connector's status has in full, then restart the connector.",
    };
  else if (isPaused(connector)) return;
  else if (retrying.length > 0)
    yield {
      kind: "connector-retrying",
      resource,
      audience,
      severity: "warning",
      causes,
      pendingMs: 2 * BRIEF_MS,
      title: `${label} keeps retrying`,
      evidence: retrying.flatMap(({ id, retryError }) => quoted(retryError, topics, `Task ${id}: `)),
      nextStep: "Check the system that it connects to. The connector resumes automatically.",
    };
  else if ([connector, ...tasks].some((part) => part.state === "UNASSIGNED"))
    yield {
      ...staleFinding("connectors", subject),
      pendingMs: SUSTAINED_MS,
      title: `${label} is not assigned to a worker`,
      evidence: ["No worker reports the connector or one of its tasks"],
    };
  if (skips) yield { ...skipFinding(subject, skips, quoted(connector.lastError, topics)), record };
}
