/** The connectors of workers that run elsewhere, from the records of their status topic (PL5). It does no I/O. */
import type { ConnectorRunState, ObservedConnector } from "./pipeline-state.ts";

const ENTRIES_MAX = 50_000;
const KEY_LENGTH_MAX = 1_000;
const PROBLEMS_MAX = 50;
const PROBLEM_LENGTH_MAX = 2_000;
const KEY =
  /^status-(?:connector-(?<own>.+)|task-(?<ofTask>.+)-(?<task>\d{1,9})|topic-(?<topic>.+?):connector-(?<ofTopic>.+))$/s;
const STATES: readonly ConnectorRunState[] = ["RUNNING", "PAUSED", "STOPPED", "UNASSIGNED", "FAILED", "RESTARTING"];

type Status = NonNullable<ReturnType<typeof parseStatus>>;
type Entry = { readonly connector: string } & (
  | { readonly topic: string }
  | (Status & { readonly task: number | null; readonly sinceMs: number })
);

interface CapturedTables {
  /** By `schema.table`, when a read last found the table empty; 0 if none has. */
  readonly emptyAtMs: ReadonlyMap<string, number>;
  /** At this time, the connector captured no other table. */
  readonly listedAtMs: number;
}

/** A source connector that has written to a topic. */
export interface TopicWriter {
  readonly name: string;
  /** Why the connector or one of its tasks sends nothing now. Null if all run. */
  readonly halt: {
    readonly state: Exclude<ConnectorRunState, "RUNNING"> | "RETRYING";
    readonly sinceMs: number;
  } | null;
  /** As its tasks report them. They can name anything in the connector's source, so they are not for every reader. */
  readonly problems: readonly string[];
  readonly topics: readonly string[];
  /** Null unless it reports them, as Vitrine's CDC source does. */
  readonly captured: CapturedTables | null;
}

interface Writers {
  readonly byTopic: Map<string, TopicWriter[]>;
  readonly byName: Map<string, TopicWriter>;
}

/** Matches by name, because Kafka does not record which topic the workers use. Returns at most one (PL5). */
export function findStatusTopic(topics: readonly string[]): string[] {
  if (topics.includes("connect-status")) return ["connect-status"];
  const candidates = topics.filter((name) => /(?:^|[._-])connect[._-](?:cluster[._-])?status(?:es)?$/.test(name));
  return candidates.length === 1 ? candidates : [];
}

export class ConnectStatuses {
  readonly #entries = new Map<string, Entry>();
  /** Derived from the entries when it is needed, because every SQL query over change events asks for it. */
  #writers: Writers | null = null;
  /** Records were dropped at the limit. */
  isTruncated = false;

  apply(key: string, value: string | null, timestampMs = 0): void {
    const { own, ofTask, ofTopic, task, topic } = (key.length <= KEY_LENGTH_MAX && KEY.exec(key)?.groups) || {};
    this.#writers = null;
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
      // A task repeats its status whenever its counters change.
      const isUnchanged = before && "state" in before && haltOf(before) === haltOf(status);
      const sinceMs = isUnchanged ? before.sinceMs : timestampMs;
      this.#entries.set(key, { connector, task: task === undefined ? null : Number(task), sinceMs, ...status });
    }
  }

  /** By topic. It includes the sinks that read a topic and report no lag, which only their groups reveal. */
  get writers(): ReadonlyMap<string, readonly TopicWriter[]> {
    return (this.#writers ??= writersOf(this.#entries.values())).byTopic;
  }

  /** It also includes the connectors that have not yet written to any topic. */
  get writersByName(): ReadonlyMap<string, TopicWriter> {
    return (this.#writers ??= writersOf(this.#entries.values())).byName;
  }

  connectors(groups: ReadonlySet<string>): ObservedConnector[] {
    const byName = Map.groupBy(this.#entries.values(), ({ connector }) => connector);
    return [...byName.keys()].toSorted().flatMap((name) => connectorOf(name, byName.get(name)!, groups) ?? []);
  }
}

function haltOf({ state, retryError }: Status): NonNullable<TopicWriter["halt"]>["state"] | null {
  if (state !== "RUNNING") return state;
  return retryError === null ? null : "RETRYING";
}

function writersOf(all: Iterable<Entry>): Writers {
  const { byTopic, byName }: Writers = { byTopic: new Map(), byName: new Map() };
  for (const [name, entries] of Map.groupBy(all, ({ connector }) => connector)) {
    const statuses = entries.filter((entry) => "state" in entry).toSorted((a, b) => a.sinceMs - b.sinceMs);
    // Connect records the topics that a sink reads in the same way. Those of a deleted connector can outlast it.
    if (statuses.length === 0 || statuses.some(({ hasLag }) => hasLag)) continue;
    const halted = statuses.find((status) => haltOf(status) !== null);
    const writer: TopicWriter = {
      name,
      halt: halted === undefined ? null : { state: haltOf(halted)!, sinceMs: halted.sinceMs },
      problems: statuses.flatMap(({ problems }) => problems),
      topics: entries.flatMap((entry) => ("topic" in entry ? entry.topic : [])),
      captured: statuses.find(({ captured }) => captured !== null)?.captured ?? null,
    };
    byName.set(name, writer);
    for (const topic of writer.topics) byTopic.set(topic, [...(byTopic.get(topic) ?? []), writer]);
  }
  return { byTopic, byName };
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

const problemText = (problem: unknown) => (typeof problem === "string" ? problem.slice(0, PROBLEM_LENGTH_MAX) : "");

function parseCaptured(reported: unknown): CapturedTables | null {
  const { tables, listedAtMs } = (reported ?? {}) as Partial<Record<"tables" | "listedAtMs", unknown>>;
  if (!Array.isArray(tables) || !tables.every(Array.isArray) || typeof listedAtMs !== "number") return null;
  const times = tables.map(([name, atMs]: unknown[]) => [String(name), typeof atMs === "number" ? atMs : 0] as const);
  return { emptyAtMs: new Map(times), listedAtMs };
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
  const listed = fields.get("problems");
  const problems = Array.isArray(listed) ? listed.slice(0, PROBLEMS_MAX).map(problemText) : [];
  const hasProblems = problems.length > 0;
  return {
    state,
    worker,
    error: exception === null ? null : exception + advice,
    retryError: state === "RUNNING" && typeof fields.get("connectionError") === "string" ? advice : null,
    problem: hasProblems ? `GET /connectors?expand=progress on worker ${worker} has the problems and fixes` : null,
    problems,
    captured: parseCaptured(fields.get("captured")),
    counts: fields.size > 0 ? { read: count("read"), written: count("written"), skipped: count("skipped") } : null,
    hasLag: typeof fields.get("lag") === "number",
  };
}
