/** Problems of services, connectors, SQL queries and Streams applications (PB18 to PB20). */
import type {
  ObservedApplication,
  ObservedConnector,
  ObservedQuery,
  ObservedService,
  PipelineList,
  PipelineSnapshot,
} from "@vitrine/api";
import { upperFirst } from "@vitrine/core";
import { CONNECT_CLIENT_ID, SQL_CLIENT_ID } from "../../flow/stages.ts";
import {
  seesApplication,
  seesConnector,
  seesErrors,
  seesQuery,
  seesQueue,
  seesServices,
} from "../../pipeline/visible-pipeline.ts";
import { type Episode, FailureCounters } from "./failure-counters.ts";
import {
  amount,
  type Audience,
  BRIEF_MS,
  CLUSTER,
  everyViewer,
  type Evidence,
  type Finding,
  findingKey,
  NO_QUORUM,
  SUSTAINED_MS,
  topicOutages,
} from "./finding.ts";
import type { GroupOwner, Subject } from "./group-finding.ts";
import { type Needs, Obstacles } from "./obstacles.ts";
import { type CleanupPolicyOf, queueFindings } from "./queue-rules.ts";
import { RECHECK_MS, type SavedCounter, type SavedState, Unclaimed } from "./saved-state.ts";

const LABELS = { connector: "Connector", query: "Query", streams: "Streams application", queue: "Queue" } as const;
const CLUSTER_OUTAGES = [NO_QUORUM, ...topicOutages(["__consumer_offsets"])];
const GROUP_LISTING: Needs = { roles: [], partitions: [{ topic: "__consumer_offsets" }] };
const serviceDown = (name: ObservedService["name"]) => findingKey("service-down", { type: "service", name });
const LISTS: Record<PipelineList, { readonly label: string; readonly causes: readonly string[] }> = {
  connectors: { label: "connectors", causes: [serviceDown("connect"), ...CLUSTER_OUTAGES] },
  queries: { label: "SQL queries", causes: [serviceDown("ksql"), ...CLUSTER_OUTAGES] },
  applications: { label: "Streams applications", causes: CLUSTER_OUTAGES },
  queues: { label: "queues", causes: CLUSTER_OUTAGES },
};
const LATE_FIX = "fix its timestamp or increase the grace period. If a clock was set back, process the input again";
/** A suspect reason is normal for some records, but not for all. */
const SKIP_REASONS = new Map([
  ["unreadable", { isSuspect: false, why: " as unreadable", fix: "fix its producer or the expected format" }],
  ["invalid_timestamp", { isSuspect: false, why: " for an invalid timestamp", fix: "fix its timestamp" }],
  ["error", { isSuspect: false, why: " after an error", fix: "fix the cause of the error" }],
  [
    "null_key",
    { isSuspect: true, why: " for a null key", fix: "fix its key, or the value it is grouped or joined by" },
  ],
  ["late", { isSuspect: true, why: " as late", fix: LATE_FIX }],
]);
const RUNS_ANYWAY: ReadonlySet<Finding["kind"]> = new Set([
  "records-skipped",
  "connector-needs-action",
  "aggregate-failed",
  "keys-misplaced",
]);
/** These end with an outage that causes them. A failed connector or query does not, and keeps its own advice. */
const FOLLOWS_OUTAGES: ReadonlySet<Finding["kind"]> = new Set([
  "connector-retrying",
  "queue-stalled",
  "attempts-failing",
]);
const SUSPECT_RECORDS_MIN = 10;
const MISPLACED_TOPICS_MAX = 3;
const SERVICE_START_MS = 30_000;
const UNCHECKED_FAILURES: Finding = {
  kind: "state-unknown",
  resource: CLUSTER,
  part: "restoring-pipeline",
  severity: "unknown",
  title: "Queues, connectors or queries that had failures before the restart are being checked",
  evidence: [],
  nextStep: "Wait a few seconds.",
  audience: seesServices,
  causes: [NO_QUORUM],
  isQuiet: true,
};

function subjectOf(type: keyof typeof LABELS, name: string, audience: Audience): Subject {
  return { resource: { type, name }, label: `${LABELS[type]} ${name}`, audience };
}

export class PipelineRules {
  #counters = new Map<string, FailureCounters>();
  #unclaimed = new Unclaimed<SavedCounter[]>([]);
  #firstEvaluatedMs: number | null = null;

  restore(saved: SavedState["counters"]): void {
    this.#unclaimed = new Unclaimed(saved);
  }

  saved(nowMs: number): SavedState["counters"] {
    const all = this.#unclaimed.remaining(nowMs);
    for (const [label, counters] of this.#counters) all.push([label, counters.saved()]);
    return all.filter(([, counters]) => counters.length > 0);
  }

  evaluate(
    pipeline: PipelineSnapshot,
    cleanupPolicyOf: CleanupPolicyOf,
    nowMs: number,
    obstacles = new Obstacles(),
  ): { findings: Finding[]; owners: Map<string, GroupOwner> } {
    // Queues are found by listing groups, which fails in any outage of a coordinator. That outage is listed already.
    const isExplained = (list: PipelineList) =>
      list === "queues" && pipeline.queues.length === 0 && obstacles.of(GROUP_LISTING) !== undefined;
    const gaps = pipeline.gaps.filter(({ list }) => !isExplained(list));
    const findings = [...pipeline.services.flatMap(serviceFindings), ...gaps.map(gapFinding)];
    const owners = new Map<string, GroupOwner>();
    const retained = new Map<string, FailureCounters>();
    /** Returns the keys of the findings that can stop the subject from consuming. */
    const check = (
      list: PipelineList,
      subject: Subject,
      { isStale, needs }: { readonly isStale: boolean; readonly needs: Needs },
      rule: (counters: FailureCounters) => Iterable<Finding>,
    ) => {
      const counters = this.#counters.get(subject.label) ?? new FailureCounters(this.#unclaimed.claim(subject.label));
      retained.set(subject.label, counters);
      const found = isStale ? staleFindings(list, subject, [...rule(counters)]) : [...rule(counters)];
      const obstacle = obstacles.of(needs);
      findings.push(...found.map((one) => (FOLLOWS_OUTAGES.has(one.kind) ? { ...one, obstacle } : one)));
      return found.flatMap(({ kind, resource }) => (RUNS_ANYWAY.has(kind) ? [] : findingKey(kind, resource)));
    };
    for (const connector of pipeline.connectors) {
      const subject = subjectOf("connector", connector.name, (viewer) => seesConnector(viewer, connector));
      const needs = connectorNeeds(connector);
      const failures = check("connectors", subject, { isStale: connector.isStale, needs }, (counters) =>
        connectorFindings(connector, subject, counters, nowMs),
      );
      const progress = isPaused(connector) ? "paused" : "self-reported";
      if (connector.group !== null) owners.set(connector.group, { subject, failures, needs, progress });
    }
    for (const query of pipeline.queries) {
      const subject = subjectOf("query", query.id, (viewer) => seesQuery(viewer, query));
      const needs = { ...needsOf(query.group, topicsOf(query)), clientIds: [SQL_CLIENT_ID] };
      const failures = check("queries", subject, { isStale: query.isStale, needs }, (counters) =>
        topologyFindings(query, subject, counters, nowMs),
      );
      owners.set(query.group, { subject, failures, needs, progress: isPaused(query) ? "paused" : "expected" });
    }
    for (const application of pipeline.applications) {
      const { group, state, isStale } = application;
      const subject = subjectOf("streams", group, (viewer) => seesApplication(viewer, application));
      const needs = needsOf(group, topicsOf(application));
      const failures = check("applications", subject, { isStale, needs }, (counters) =>
        topologyFindings(application, subject, counters, nowMs),
      );
      owners.set(group, { subject, failures, needs, progress: state === "rebalancing" ? "self-reported" : "expected" });
    }
    for (const queue of pipeline.queues) {
      const subject = subjectOf("queue", queue.detail.queue, (viewer) => seesQueue(viewer, queue));
      const { queue: group, topics, settings } = queue.detail;
      const needs = needsOf(group, topics.concat(settings.dead_letter_topic ?? []), ["worker"]);
      check("queues", subject, { isStale: queue.isStale, needs }, (counters) =>
        queueFindings(queue, subject, counters, cleanupPolicyOf, nowMs),
      );
    }
    this.#counters = retained;
    if (this.#hasUncheckedFailures(nowMs)) findings.push(UNCHECKED_FAILURES);
    return { findings, owners };
  }

  /** Services and queues report some seconds after a restart. Until then, an empty list would mislead. */
  #hasUncheckedFailures(nowMs: number): boolean {
    if (nowMs - (this.#firstEvaluatedMs ??= nowMs) >= RECHECK_MS) return false;
    return this.#unclaimed.remaining(nowMs).some(([, counters]) => counters.some(({ episode }) => episode));
  }
}

function needsOf(group: string | null, topics: readonly string[], roles: Needs["roles"] = ["consumer", "producer"]) {
  return { roles, group, partitions: topics.map((topic) => ({ topic })) };
}

function connectorNeeds({ type, group, topics, deadLetterTopic }: ObservedConnector): Needs {
  const isOnlyReader = type === "sink" && deadLetterTopic === null;
  const needs = needsOf(group, topics.concat(deadLetterTopic ?? []), isOnlyReader ? ["consumer"] : undefined);
  return { ...needs, clientIds: [CONNECT_CLIENT_ID] };
}

function topicsOf({ sourceTopics, sinkTopics, internalTopics }: ObservedQuery | ObservedApplication): string[] {
  return [...sourceTopics, ...sinkTopics, ...internalTopics];
}

function isPaused({ state }: { readonly state: string }): boolean {
  return state === "PAUSED" || state === "STOPPED";
}

function serviceFindings({ name, title, state, reason }: ObservedService): Finding[] {
  const shared = {
    resource: { type: "service", name },
    nextStep: "Check the service's process and its log.",
    audience: seesServices,
    causes: [NO_QUORUM],
  } as const;
  if (state === "starting")
    return [
      {
        ...shared,
        kind: "state-unknown",
        severity: "unknown",
        title: `${title} is still starting`,
        evidence: ["It does no work and reports no status until it has started"],
        pendingMs: SERVICE_START_MS,
      },
    ];
  // A second cluster on one host finds the default ports in use. Start-up reports that, and nothing has failed.
  if (state !== "stopped" && state !== "unreachable") return [];
  const isStopped = state === "stopped";
  return [
    {
      ...shared,
      kind: "service-down",
      severity: isStopped ? "critical" : "unknown",
      title: `${title} ${isStopped ? "has stopped" : "is not responding"}`,
      evidence: reason === null ? [] : [upperFirst(reason)],
    },
  ];
}

function gapFinding({ list, reason }: PipelineSnapshot["gaps"][number]): Finding {
  return {
    kind: "state-unknown",
    resource: CLUSTER,
    part: list,
    severity: "unknown",
    title: `Some ${LISTS[list].label} cannot be checked`,
    evidence: [{ text: upperFirst(reason), audience: seesServices }],
    nextStep: "Check that the brokers and services are reachable, and that the gateway is authorized to read them.",
    audience: everyViewer,
    pendingMs: SUSTAINED_MS,
    causes: LISTS[list].causes,
  };
}

function staleFinding(list: PipelineList, { resource, label, audience }: Subject): Finding {
  return {
    kind: "state-unknown",
    resource,
    audience,
    severity: "unknown",
    title: `${label} cannot be checked`,
    evidence: ["Its status cannot be read"],
    nextStep: "Check the process that runs it, and the brokers.",
    causes: [...LISTS[list].causes, findingKey("state-unknown", CLUSTER, list)],
  };
}

/** Losing contact repairs nothing, so the last known failure must not clear. */
function staleFindings(list: PipelineList, subject: Subject, lastKnown: readonly Finding[]): Finding[] {
  const stale = staleFinding(list, subject);
  const causes = [findingKey(stale.kind, stale.resource)];
  const failures = lastKnown.filter(({ severity, pendingMs }) => severity !== "unknown" && pendingMs === undefined);
  return [stale, ...failures.map((failure) => ({ ...failure, causes }))];
}

/** An error may quote the records of the topics. */
function quoted(error: string | null, topics: readonly string[], prefix = ""): Evidence[] {
  return error === null ? [] : [{ text: prefix + error, audience: (viewer) => seesErrors(viewer, topics) }];
}

function* connectorFindings(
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

function* topologyFindings(
  topology: ObservedQuery | ObservedApplication,
  subject: Subject,
  counters: FailureCounters,
  nowMs: number,
): Generator<Finding> {
  const { resource, label, audience } = subject;
  const { state, sourceTopics, sinkTopics, processed } = topology;
  const causes = [...topicOutages([...sourceTopics, ...sinkTopics]), ...CLUSTER_OUTAGES];
  if (state === "ERROR" || state === "failed")
    yield {
      kind: state === "ERROR" ? "query-failed" : "streams-failed",
      resource,
      audience,
      severity: "critical",
      causes,
      title: `${label} has failed`,
      evidence: quoted(topology.error, sourceTopics),
      nextStep: `Fix the cause of the error, ${state === "ERROR" ? "or replace the query" : "then restart the application"}.`,
    };
  if (state === "unknown") yield { ...staleFinding("applications", subject), pendingMs: SUSTAINED_MS };
  if (state === "silent")
    yield {
      ...staleFinding("applications", subject),
      causes,
      title: `${label} has stopped reporting`,
      evidence: ["Its instances did not shut down cleanly, and send no status"],
    };
  const aggregates = "id" in topology ? topology.failedAggregates : undefined;
  // The updates of other groups do not repair a NULL, so none counts as a success.
  const nulls = counters.read("aggregates", { failed: aggregates?.count ?? 0, succeeded: 0 }, nowMs);
  if (nulls !== null)
    yield {
      kind: "aggregate-failed",
      resource,
      audience,
      severity: "warning",
      sinceMs: nulls.sinceMs,
      title: `${label} has written NULL for an aggregate`,
      evidence: quoted(aggregates?.message ?? null, sourceTopics, "Last error: "),
      nextStep: "Fix the cause, as with SUM(CAST(x AS DECIMAL(38, 2))) for an overflow, and create the table again.",
      dismiss: nulls.dismiss,
    };
  const { misplacedKeys = [] } = topology;
  // Neither time nor a restart, after which the instances no longer report the keys, repairs the results.
  const misplaced = counters.read("keys", { failed: misplacedKeys.length, succeeded: 0, retainedMs: Infinity }, nowMs);
  if (misplaced !== null)
    yield {
      kind: "keys-misplaced",
      resource,
      audience,
      severity: "warning",
      sinceMs: misplaced.sinceMs,
      title: `${label} may have wrong results`,
      evidence:
        misplacedKeys.length > 0
          ? misplacedKeys.slice(0, MISPLACED_TOPICS_MAX).map(upperFirst)
          : ["An earlier run found keys in the wrong partition, and its log names the topic"],
      nextStep:
        'Build the results again as described under "Keys in the wrong partition" in the manual. ' +
        "Dismiss this problem if you have done so, or if all producers share a custom partitioner.",
      dismiss: misplaced.dismiss,
    };
  const skipped = topology.skipped.filter(({ reason }) => SKIP_REASONS.has(reason));
  const succeeded = skipped.reduce((rest, { count }) => rest - count, processed);
  for (const [reason, { isSuspect, ...wording }] of SKIP_REASONS) {
    const { count = 0, last = null, message = null } = skipped.find((one) => one.reason === reason) ?? {};
    const skips = counters.read(reason, { failed: count, succeeded }, nowMs);
    if (skips === null || state === "PAUSED" || state === "stopped") continue;
    if (isSuspect && skips.succeeded > 0) skips.dismiss();
    else if (!isSuspect || skips.failed >= SUSPECT_RECORDS_MIN)
      yield {
        ...skipFinding(subject, skips, quoted(message, sourceTopics, "Last error: "), wording),
        part: reason,
        record: last,
      };
  }
}

function skipFinding(
  { resource, label, audience }: Subject,
  skips: Episode,
  evidence: readonly Evidence[],
  { why = "", fix = "fix its producer or the expected format" } = {},
): Finding {
  return {
    kind: "records-skipped",
    resource,
    audience,
    severity: skips.isTotal ? "critical" : "warning",
    sinceMs: skips.sinceMs,
    title: `${label} is skipping records`,
    evidence: [
      `${amount(skips.failed, "record")} skipped${why}, ${amount(skips.succeeded, "record")} processed`,
      ...evidence,
    ],
    nextStep: `Inspect the last skipped record, then ${fix}.`,
    dismiss: skips.dismiss,
  };
}
