/** Merges the reports of an application's instances. Rates, lag and task owners come only from live instances. */
import type { StreamsDetail, StreamsInstance, StreamsOperator, StreamsSummary, StreamsTask } from "@vitrine/api";
import { compareText } from "@vitrine/core";
import type { InstanceReports } from "./report-history.ts";
import type { StatusReport } from "./status-report.ts";

/** An instance is silent after three of its intervals plus this, which covers a leader change. */
const SILENCE_MARGIN_MS = 4_000;
const STOPPED_STATES = ["NOT_RUNNING", "ERROR"];

type Counters = StatusReport["operators"][number];
type Node = StatusReport["subtopologies"][number]["nodes"][number];

interface Instance {
  readonly report: StatusReport;
  readonly status: StreamsInstance["status"];
  readonly ageMs: number;
  readonly counters: ReadonlyMap<string, Counters>;
  /** Null unless the instance is live and has two reports. */
  readonly before: { readonly counters: ReadonlyMap<string, Counters>; readonly elapsedMs: number } | null;
}

/** `reports` has the instance that reported last first. */
export function mergeReports(applicationId: string, reports: readonly InstanceReports[], nowMs: number): StreamsDetail {
  const all = reports.map((one) => instanceOf(one, nowMs));
  const live = all.filter(isLive);
  // During an upgrade the instances alternate in reporting last, so the youngest one decides the topology.
  const shown = live.toSorted((a, b) => a.report.uptimeMs + a.ageMs - b.report.uptimeMs - b.ageMs)[0] ?? all[0];
  const { subtopologies = [], repartitionTopics = [] } = shown?.report ?? {};
  const topology = JSON.stringify(subtopologies);
  const matching = all.filter(({ report }) => JSON.stringify(report.subtopologies) === topology);
  const { tasks, unsettled } = mergeTasks(matching);
  const lags = Map.groupBy(
    live.flatMap(({ report }) => report.lags),
    ({ topic }) => topic,
  );
  const inputs = subtopologies.flatMap(({ id, nodes }) =>
    nodes
      .flatMap((node) => (node.kind === "source" ? node.topics : []))
      .map((topic) => ({ topic, lag: unsettled.has(id) ? null : knownSum(lags.get(topic)?.map(({ lag }) => lag)) })),
  );
  const merged = subtopologies.map(({ id, isGlobal, nodes }) => ({
    id,
    is_global: isGlobal,
    operators: nodes.map((node) => mergeOperator(node, matching)),
  }));
  return {
    application_id: applicationId,
    state: stateOf(all),
    live_instances: live.length,
    input_rate: knownSum(live.map(inputRate)),
    lag: knownSum(inputs.map(({ lag }) => lag)),
    dropped: sum(merged.flatMap(({ operators }) => operators.flatMap(({ dropped }) => dropped.map((d) => d.count)))),
    state_bytes: knownSum(live.map(({ report }) => report.stateBytes)),
    subtopologies: merged,
    repartition_topics: repartitionTopics,
    inputs,
    instances: all
      .map((instance) => describeInstance(instance, !matching.includes(instance)))
      .toSorted((a, b) => compareText(a.instance_id, b.instance_id)),
    tasks,
  };
}

export function summaryOf(detail: StreamsDetail): StreamsSummary {
  const { application_id, state, live_instances, input_rate, lag, dropped, state_bytes } = detail;
  return { application_id, state, live_instances, input_rate, lag, dropped, state_bytes };
}

function instanceOf({ latest, previous, writtenMs }: InstanceReports, nowMs: number): Instance {
  const ageMs = Math.max(0, Math.round(nowMs - writtenMs));
  const isSilent = ageMs > 3 * latest.statusIntervalMs + SILENCE_MARGIN_MS;
  const status = STOPPED_STATES.includes(latest.state) ? "stopped" : isSilent ? "silent" : "live";
  const countersOf = ({ operators }: StatusReport) => new Map(operators.map((one) => [one.name, one]));
  const before =
    status === "live" && previous !== null
      ? { counters: countersOf(previous), elapsedMs: latest.uptimeMs - previous.uptimeMs }
      : null;
  return { report: latest, status, ageMs, counters: countersOf(latest), before };
}

function stateOf(all: readonly Instance[]): StreamsSummary["state"] {
  const live = all.filter(isLive);
  if (live.length > 0) return live.every(({ report }) => report.state === "RUNNING") ? "running" : "rebalancing";
  const [last] = all;
  if (last === undefined) return "unknown";
  if (last.status === "silent") return "silent";
  return last.report.state === "ERROR" ? "failed" : "stopped";
}

function describeInstance(instance: Instance, hasOtherTopology: boolean): StreamsInstance {
  const { report, status, ageMs } = instance;
  const { active, restoring, standby, global } = report.taskCounts;
  return {
    instance_id: report.instanceId,
    host: report.host,
    pid: report.pid,
    status,
    state: report.state,
    report_age_ms: ageMs,
    uptime_ms: report.uptimeMs,
    processing_guarantee: report.processingGuarantee,
    last_error: report.lastError,
    ...(report.misplacedKeys && { misplaced_keys: report.misplacedKeys }),
    has_other_topology: hasOtherTopology,
    active_tasks: active,
    restoring_tasks: restoring,
    standby_tasks: standby,
    omitted_tasks: Math.max(0, active + restoring + standby + global - report.tasks.length),
    input_rate: inputRate(instance),
    state_bytes: report.stateBytes,
  };
}

/** Records that were read from repartition topics have been counted once already. */
function inputRate(instance: Instance): number | null {
  const { subtopologies, repartitionTopics } = instance.report;
  const internal = new Set(repartitionTopics);
  const sources = subtopologies
    .flatMap(({ nodes }) => nodes)
    .filter(({ kind, topics }) => kind === "source" && !topics.some((topic) => internal.has(topic)));
  return knownSum(sources.map(({ name }) => rateOf(instance, name, ({ processed }) => processed)));
}

function rateOf({ counters, before }: Instance, name: string, count: (counters: Counters) => number): number | null {
  if (before === null) return null;
  const [now, then] = [counters, before.counters].map((one) => (one.has(name) ? count(one.get(name)!) : 0));
  return (Math.max(0, now! - then!) * 1_000) / before.elapsedMs;
}

function mergeOperator(node: Node, instances: readonly Instance[]): StreamsOperator {
  const { name, label, kind, children, topics, stores } = node;
  const live = instances.filter(isLive);
  const rate = (count: (counters: Counters) => number) => knownSum(live.map((one) => rateOf(one, name, count)));
  // A fixed order, so that `last` does not alternate between instances.
  const counters = instances
    .toSorted((a, b) => Number(isLive(b)) - Number(isLive(a)) || compareText(a.report.instanceId, b.report.instanceId))
    .flatMap((instance) => instance.counters.get(name) ?? []);
  const drops = Map.groupBy(
    counters.flatMap(({ dropped }) => dropped),
    ({ reason }) => reason,
  );
  const dropped = [...drops].map(([reason, ofReason]) => {
    const last = ofReason.find((drop) => drop.last !== null)?.last ?? null;
    return {
      reason,
      count: sum(ofReason.map(({ count }) => count)),
      rate: rate((one) => one.dropped.find((drop) => drop.reason === reason)?.count ?? 0),
      last: last && { topic: last.topic, partition: last.partition, offset: last.offset },
    };
  });
  return {
    name,
    label,
    kind,
    children,
    topics,
    stores,
    processed: sum(counters.map(({ processed }) => processed)),
    processed_rate: rate(({ processed }) => processed),
    forwarded_rate: rate(({ forwarded }) => forwarded),
    dropped: dropped.toSorted((a, b) => compareText(a.reason, b.reason)),
  };
}

/** `unsettled` has the sub-topologies with a task that has no live owner or several, whose total lag is unknown. */
function mergeTasks(instances: readonly Instance[]): { tasks: StreamsTask[]; unsettled: Set<number> } {
  const claims = instances.flatMap((instance) =>
    instance.report.tasks.map((task) => ({ task, id: instance.report.instanceId, isLive: isLive(instance) })),
  );
  // Every instance runs its own copy of a global task.
  const byTask = Map.groupBy(
    claims.filter((claim) => claim.isLive || claim.task.state !== "global"),
    ({ task, id }) => (task.state === "global" ? `${task.id} ${id}` : task.id),
  );
  const unsettled = new Set<number>();
  const byNumber = new Intl.Collator("en", { numeric: true });
  const tasks = [...byTask]
    .toSorted(([a], [b]) => byNumber.compare(a, b))
    .map(([, ofTask]): StreamsTask => {
      const { id, subtopology } = ofTask[0]!.task;
      const current = ofTask.filter((claim) => claim.isLive);
      // If a task has just moved, the later report is right.
      const owners = current.filter(({ task }) => task.state !== "standby");
      if (owners.length !== 1) unsettled.add(subtopology);
      const task = owners[0]?.task;
      return {
        task_id: id,
        subtopology,
        state: task === undefined || task.state === "standby" ? "unknown" : task.state,
        owner: owners[0]?.id ?? null,
        standbys: current
          .filter((claim) => claim.task.state === "standby")
          .map((claim) => ({ instance_id: claim.id, lag: claim.task.restore?.remaining ?? null }))
          .toSorted((a, b) => compareText(a.instance_id, b.instance_id)),
        restore: task?.restore ? { restored: task.restore.restored, remaining: task.restore.remaining } : null,
        inputs: task?.inputs.map(({ topic, partition, position, lag }) => ({ topic, partition, position, lag })) ?? [],
        lag: knownSum(task?.inputs.map(({ lag }) => lag)),
        stream_time_ms: task?.streamTimeMs ?? null,
        state_bytes: task?.stateBytes ?? null,
      };
    });
  return { tasks, unsettled };
}

function isLive({ status }: Instance): boolean {
  return status === "live";
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Null if there are no values, or if any is unknown. */
function knownSum(values: readonly (number | null)[] = []): number | null {
  const known = values.filter((value) => value !== null);
  return known.length === 0 || known.length < values.length ? null : sum(known);
}
