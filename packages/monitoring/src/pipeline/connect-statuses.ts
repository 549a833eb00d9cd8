/** The connectors of workers that run elsewhere, from the records of their status topic (PL5). It does no I/O. */
import type { ConnectorRunState, ObservedConnector } from "@vitrine/api";

const ENTRIES_MAX = 50_000;
const KEY_LENGTH_MAX = 1_000;
const KEY =
  /^status-(?:connector-(?<own>.+)|task-(?<ofTask>.+)-(?<task>\d{1,9})|topic-(?<topic>.+?):connector-(?<ofTopic>.+))$/s;
const STATES: readonly ConnectorRunState[] = ["RUNNING", "PAUSED", "STOPPED", "UNASSIGNED", "FAILED", "RESTARTING"];

type Status = NonNullable<ReturnType<typeof parseStatus>>;
type Entry = { readonly connector: string } & (
  | { readonly topic: string }
  | (Status & { readonly task: number | null })
);

export class ConnectStatuses {
  readonly #entries = new Map<string, Entry>();
  /** Records were dropped at the limit. */
  isTruncated = false;

  apply(key: string, value: string | null): void {
    const { own, ofTask, ofTopic, task, topic } = (key.length <= KEY_LENGTH_MAX && KEY.exec(key)?.groups) || {};
    const connector = own ?? ofTask ?? ofTopic;
    const before = this.#entries.get(key);
    if (connector === undefined || value === null) this.#entries.delete(key);
    else if (before === undefined && this.#entries.size >= ENTRIES_MAX) this.isTruncated = true;
    else if (topic !== undefined) this.#entries.set(key, { connector, topic });
    else {
      const status = parseStatus(value);
      if (status === null) return;
      // The previous owner may report after the new one (CN41).
      if (status.state === "UNASSIGNED" && before && "worker" in before && before.worker !== status.worker) return;
      this.#entries.set(key, { connector, task: task === undefined ? null : Number(task), ...status });
    }
  }

  connectors(groups: ReadonlySet<string>): ObservedConnector[] {
    const byName = Map.groupBy(this.#entries.values(), ({ connector }) => connector);
    return [...byName.keys()].toSorted().flatMap((name) => connectorOf(name, byName.get(name)!, groups) ?? []);
  }
}

function connectorOf(name: string, entries: readonly Entry[], groups: ReadonlySet<string>): ObservedConnector | null {
  const statuses = entries.filter((entry) => "state" in entry);
  const own = statuses.find(({ task }) => task === null);
  if (own === undefined) return null;
  const tasks = statuses.filter((status) => status !== own).toSorted((a, b) => a.task! - b.task!);
  const topics = entries.flatMap((entry) => ("topic" in entry ? entry.topic : [])).toSorted();
  const counters = tasks.flatMap(({ counts }) => counts ?? []);
  const sum = (count: "read" | "written" | "skipped") => counters.reduce((total, task) => total + task[count], 0);
  const group = groups.has(`connect-${name}`) ? `connect-${name}` : null;
  const isSink = group !== null || tasks.some(({ hasLag }) => hasLag);
  const problems = tasks.flatMap(({ problem }) => problem ?? []);
  return {
    name,
    type: isSink ? "sink" : topics.length > 0 ? "source" : "unknown",
    isStale: false,
    state: own.state,
    error: own.error,
    tasks: tasks.map(({ task, state, error, retryError }) => ({ id: task!, state, error, retryError })),
    counts: counters.length === 0 ? null : { read: sum("read"), written: sum("written"), skipped: sum("skipped") },
    ...(problems.length > 0 && { problems }),
    lastError: null,
    lastFailedRecord: null,
    topics,
    deadLetterTopic: null,
    group,
  };
}

function parseStatus(text: string) {
  let value: Partial<Record<"state" | "worker_id" | "trace" | "vitrine.progress", unknown>> | null;
  try {
    value = JSON.parse(text) as object | null;
  } catch {
    return null;
  }
  if (value === null) return null;
  const { state: stated, worker_id: id, trace, "vitrine.progress": progress } = value;
  const state = STATES.find((known) => known === stated);
  if (state === undefined) return null;
  const worker = typeof id === "string" ? id.slice(0, 200) : "unknown";
  const advice = `the REST API of worker ${worker} has the error message`;
  const exception = typeof trace === "string" ? (/^[\w.$]{1,200}Exception: /.exec(trace)?.[0] ?? "") : null;
  const fields = new Map<string, unknown>(Object.entries(typeof progress === "object" ? (progress ?? {}) : {}));
  const count = (name: string) => (Number.isSafeInteger(fields.get(name)) ? Math.max(0, Number(fields.get(name))) : 0);
  const problems = fields.get("problems");
  const hasProblems = Array.isArray(problems) && problems.length > 0;
  return {
    state,
    worker,
    error: exception === null ? null : exception + advice,
    retryError: state === "RUNNING" && typeof fields.get("connectionError") === "string" ? advice : null,
    problem: hasProblems ? `GET /connectors?expand=progress on worker ${worker} has the problems and fixes` : null,
    counts: fields.size > 0 ? { read: count("read"), written: count("written"), skipped: count("skipped") } : null,
    hasLag: typeof fields.get("lag") === "number",
  };
}
