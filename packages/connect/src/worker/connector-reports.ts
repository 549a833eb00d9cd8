/** The state of every connector for the cluster's problem list and data-flow graph (CN64). */
import type { Settings } from "../cluster/connector-table.ts";
import { resolveSettings } from "../config/config-providers.ts";
import { sinkGroup } from "../config/task-config.ts";
import { MaskedSecrets } from "../secrets/connector-secrets.ts";
import type { ConnectWorker } from "./connect-worker.ts";
import { Connectors, type ConnectorStatus } from "./connectors.ts";
import { sharedStatusProblems } from "./takeover.ts";

const ERROR_LENGTH_MAX = 500;

export function connectorReports(worker: ConnectWorker, workerSettings: Settings) {
  const connectors = new Connectors(worker);
  // Even an unsecured worker masks these, because they reach alerts and terminals.
  const secrets = new MaskedSecrets(worker.catalog, workerSettings);
  return connectors.names.flatMap((name) => {
    const status = connectors.status(name);
    const config = worker.state.connectors.row(name)?.config;
    if (!status.ok || config === undefined) return [];
    const redact = (text: string) =>
      secrets.redactorOf(config, resolveSettings(config, worker.config["config.providers"]).settings)(text);
    const topics = topicsOf(status.value, config, worker.state.statuses.topicsOf(name));
    const report = reportOf(status.value, config, redact);
    const { obstacle } = worker;
    const problems = obstacle === null ? [...report.problems, ...sharedStatusProblems(worker, name)] : [obstacle];
    if (worker.state.connectors.isStoppedByRestore(name)) problems.push(restoreProblem(name));
    return { ...report, problems, topics };
  });
}

function restoreProblem(name: string): string {
  const path = `/connectors/${encodeURIComponent(name)}`;
  return (
    "it was stopped because this cluster is a restored backup. If the original no longer runs it, send " +
    `PUT ${path}/resume to Kafka Connect; to leave it stopped, send PUT ${path}/stop`
  );
}

function reportOf(
  { name, type, connector, tasks }: ConnectorStatus,
  config: Settings,
  redact: (text: string) => string,
) {
  // Shortening first could leave a part of a secret unrecognized.
  const line = (text: string | null | undefined) =>
    text ? redact(text).split("\n", 1)[0]!.slice(0, ERROR_LENGTH_MAX) : null;
  const counters = tasks.flatMap(({ progress }) => progress ?? []);
  const sum = (count: "read" | "written" | "skipped") => counters.reduce((total, task) => total + task[count], 0);
  const failing =
    tasks.find(({ state }) => state === "FAILED")?.progress ??
    counters.find(({ skipped }) => skipped > 0) ??
    counters.find(({ lastError }) => lastError !== null);
  const isSink = type === "sink";
  return {
    name,
    type,
    isStale: false,
    state: connector.state,
    error: line(connector.trace),
    tasks: tasks.map(({ state, trace, progress }, id) => ({
      id,
      state,
      error: line(trace),
      retryError: state === "RUNNING" ? line(progress?.connectionError) : null,
    })),
    counts: counters.length === 0 ? null : { read: sum("read"), written: sum("written"), skipped: sum("skipped") },
    problems: counters.flatMap(({ problems = [] }) => problems.map((text) => redact(text).replaceAll("\n", " "))),
    lastError: line(failing?.lastError),
    lastFailedRecord: failing?.lastFailedRecord ?? null,
    deadLetterTopic: isSink ? (topicNames(config.get("errors.deadletterqueue.topic.name"))[0] ?? null) : null,
    group: isSink ? sinkGroup(name, config) : null,
  };
}

/** Topic tracking starts with the first record, and retains the topics of earlier configurations. */
function topicsOf({ type }: ConnectorStatus, config: Settings, tracked: readonly string[]): readonly string[] {
  if (type !== "sink")
    return tracked.length > 0 ? tracked : topicNames(config.get("topic") ?? config.get("kafka.topic"));
  const subscribed = topicNames(config.get("topics"));
  return subscribed.length > 0 ? subscribed : tracked;
}

/** Omits templates and config provider references. */
function topicNames(list = ""): string[] {
  return list
    .split(",")
    .map((name) => name.trim())
    .filter((name) => /^[\w.-]+$/.test(name));
}
