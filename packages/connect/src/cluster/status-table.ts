/** The connector and task statuses in the status topic (CN41, CN42). */
import { isObject } from "@vitrine/formats/json";
import type { TargetState } from "./connector-table.ts";
import type { StateRecord } from "./state-record.ts";
import type { CapturedTables } from "../plugin/connector.ts";

export type UnitState = TargetState | "UNASSIGNED" | "FAILED" | "RESTARTING";

export interface UnitStatus {
  readonly state: UnitState;
  readonly workerId: string;
  /** Why it failed. */
  readonly trace: string | null;
  readonly version: string | null;
  /** Counters since the task started; null if its worker reports none. */
  readonly progress: Progress | null;
}

export interface Progress {
  /** Milliseconds since 1970. */
  readonly sinceMs: number;
  /** Records polled or consumed, before transforms. */
  readonly read: number;
  /** Records delivered to Kafka or to the sink. */
  readonly written: number;
  readonly filtered: number;
  /** Not converted, transformed or written, and skipped. */
  readonly skipped: number;
  readonly retries: number;
  /** A sink's consumer lag; null for a source, or a sink that is not consuming. */
  readonly lag: number | null;
  readonly lastError: string | null;
  /** Why the task cannot reach its source or target now (CN44). A stored status may lack it. */
  readonly connectionError?: string | null;
  /** What an operator must fix although the task runs (CN65). Absent unless the task reports problems. */
  readonly problems?: readonly string[];
  /** As a source last reported them (CN65). Null if they are too many. */
  readonly captured?: CapturedTables | null;
  /** The last record that a sink skipped or failed on. */
  readonly lastFailedRecord?: { readonly topic: string; readonly partition: number; readonly offset: number };
}

const STATES: ReadonlySet<string> = new Set([
  "RUNNING",
  "PAUSED",
  "STOPPED",
  "UNASSIGNED",
  "FAILED",
  "RESTARTING",
] satisfies UnitState[]);

export class StatusTable {
  readonly #units = new Map<string, UnitStatus>();
  /** The keys of the units that one of Apache Kafka's workers holds. */
  readonly #ofApacheWorkers = new Set<string>();
  /** By key, the last of them that held the unit and has not released it, even if Vitrine has replaced the status. */
  readonly #apacheWorkerIds = new Map<string, string>();
  /** Connector to topics. */
  readonly #topics = new Map<string, Set<string>>();

  of(unit: Unit): UnitStatus | undefined {
    return this.#units.get(statusKey(unit));
  }

  isOfApacheWorker(unit: Unit): boolean {
    return this.#ofApacheWorkers.has(statusKey(unit));
  }

  apacheWorkerIdOf(unit: Unit): string | undefined {
    return this.#apacheWorkerIds.get(statusKey(unit));
  }

  topicsOf(connector: string): readonly string[] {
    return [...(this.#topics.get(connector) ?? [])].toSorted();
  }

  hasTopic(connector: string, topic: string): boolean {
    return this.#topics.get(connector)?.has(topic) === true;
  }

  clear(): void {
    this.#units.clear();
    this.#ofApacheWorkers.clear();
    this.#apacheWorkerIds.clear();
    this.#topics.clear();
  }

  /** Returns the connector's name if the record shows that one of Apache Kafka's workers holds it (CN15). */
  apply(key: string, value: unknown): string | null {
    const [, topic, connector] = /^status-topic-(.+?):connector-(.+)$/s.exec(key) ?? [];
    if (topic !== undefined && connector !== undefined) {
      this.#applyTopic(topic, connector, value !== null);
      return null;
    }
    const [, own, ofTask] = /^status-(?:connector-(.*)|task-(.*)-\d+)$/s.exec(key) ?? [];
    const name = own ?? ofTask;
    if (name === undefined) return null;
    const status = readStatus(value);
    if (status === null) this.#units.delete(key);
    else if (status.state !== "UNASSIGNED" || isOf(this.#units.get(key), status.workerId)) this.#units.set(key, status);
    else return null;
    // They write their group's generation, which starts at 1. Vitrine has always written 0.
    const generation = isObject(value) ? value["generation"] : null;
    const isTheirs = typeof generation === "number" && generation > 0;
    const isHeld = status !== null && status.state !== "UNASSIGNED" && isTheirs;
    if (isHeld) this.#apacheWorkerIds.set(key, status.workerId);
    else if (isTheirs || status === null) this.#apacheWorkerIds.delete(key);
    if (isHeld) this.#ofApacheWorkers.add(key);
    else this.#ofApacheWorkers.delete(key);
    return isHeld ? name : null;
  }

  #applyTopic(topic: string, connector: string, isThere: boolean): void {
    const topics = this.#topics.get(connector) ?? new Set();
    if (isThere) topics.add(topic);
    else topics.delete(topic);
    if (topics.size > 0) this.#topics.set(connector, topics);
    else this.#topics.delete(connector);
  }
}

function isOf(before: UnitStatus | undefined, workerId: string): boolean {
  return before === undefined || before.workerId === workerId;
}

function statusKey({ connector, task }: Unit): string {
  return task === null ? `status-connector-${connector}` : `status-task-${connector}-${task}`;
}

export function statusRecord(unit: Unit, status: UnitStatus | null): StateRecord {
  if (status === null) return { key: statusKey(unit), value: null };
  const { state, workerId, trace, version, progress } = status;
  const more = progress === null ? {} : { "vitrine.progress": progress };
  return {
    key: statusKey(unit),
    value: { state, trace, worker_id: workerId, generation: 0, version, ...more },
  };
}

export function topicRecord(
  connector: string,
  topic: string,
  seen: { task: number; atMs: number } | null,
): StateRecord {
  const key = `status-topic-${topic}:connector-${connector}`;
  if (seen === null) return { key, value: null };
  return { key, value: { topic: { name: topic, connector, task: seen.task, discoverTimestamp: seen.atMs } } };
}

function readStatus(value: unknown): UnitStatus | null {
  if (!isObject(value) || typeof value["state"] !== "string" || !STATES.has(value["state"])) return null;
  const text = (member: unknown) => (typeof member === "string" ? member : null);
  const progress = value["vitrine.progress"];
  return {
    state: value["state"] as UnitState,
    workerId: text(value["worker_id"]) ?? "",
    trace: text(value["trace"]),
    version: text(value["version"]),
    // Only Vitrine workers write this field.
    progress: isObject(progress) ? (progress as unknown as Progress) : null,
  };
}

/** A connector, which plans, or one of its tasks. */
export interface Unit {
  readonly connector: string;
  /** null: the connector itself. */
  readonly task: number | null;
}
