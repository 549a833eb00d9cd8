/** The connectors in the config topic. Loading and normal operation use the same `apply`. */
import { isObject } from "@vitrine/formats/json";
import { DEFAULTS, type Defaults } from "../plugin/setting.ts";
import { textsOf, type StateValue } from "./state-record.ts";

export type TargetState = "RUNNING" | "PAUSED" | "STOPPED";
export type Settings = ReadonlyMap<string, string>;

/** The record with the time of the last restore whose connectors were stopped (CN17). Other workers ignore it. */
export const RESTORE_KEY = "vitrine-restore";

export interface ConnectorRow {
  readonly name: string;
  readonly config: Settings;
  /** Stored beside the configuration, so that the REST API returns what the user sent (CN18). */
  readonly defaults: Defaults;
  /** Offset of its configuration. */
  readonly configAt: number;
  readonly target: TargetState;
  /** Indexed by task id. */
  readonly tasks: readonly Settings[];
  /** Offset of the tasks' commit record, or -1. */
  readonly plannedAt: number;
}

export interface Restart {
  readonly type: "restart";
  readonly connector: string;
  /** Null for the connector itself, plus its tasks if `includeTasks` is set. */
  readonly task: number | null;
  readonly includeTasks: boolean;
  readonly onlyFailed: boolean;
}

export class ConnectorTable {
  readonly #rows = new Map<string, ConnectorRow>();
  /** After compaction, target states and tasks may precede their connector's record. */
  readonly #targets = new Map<string, TargetState>();
  /** Written since the last commit. */
  readonly #drafts = new Map<string, Map<number, Settings>>();

  readonly #stoppedByRestore = new Set<string>();
  #restoredMs: unknown = null;

  get rows(): Iterable<ConnectorRow> {
    return this.#rows.values();
  }

  get size(): number {
    return this.#rows.size;
  }

  row(name: string): ConnectorRow | undefined {
    return this.#rows.get(name);
  }

  hasHandledRestore(restoredMs: number): boolean {
    return this.#restoredMs === restoredMs;
  }

  /** Whether its target state has not been set since a restore stopped it. */
  isStoppedByRestore(name: string): boolean {
    return this.#stoppedByRestore.has(name);
  }

  clear(): void {
    for (const part of [this.#rows, this.#targets, this.#drafts, this.#stoppedByRestore]) part.clear();
    this.#restoredMs = null;
  }

  /** Returns the restart that the record requests, if any. Callers ignore restarts during replay (CN5). */
  apply(key: string, value: unknown, offset: number): Restart | null {
    if (key === RESTORE_KEY && isObject(value)) this.#restoredMs = value["time"];
    const [, kind, rest] =
      /^(connector|target-state|commit|task|restart-connector|restart-task)-(.*)$/s.exec(key) ?? [];
    if (kind === undefined || rest === undefined || (value !== null && !isObject(value))) return null;
    switch (kind) {
      case "connector":
        this.#configure(rest, value, offset);
        return null;
      case "target-state":
        this.#setTarget(rest, value);
        return null;
      case "task": {
        const [name, task] = taskOf(rest);
        if (name !== null && value !== null) this.#draftsOf(name).set(task, textsOf(value["properties"]));
        return null;
      }
      case "commit":
        this.#commit(rest, value, offset);
        return null;
      case "restart-connector": {
        const request = value ?? {};
        const [includeTasks, onlyFailed] = [request["include-tasks"] === true, request["only-failed"] === true];
        return value === null ? null : { type: "restart", connector: rest, task: null, includeTasks, onlyFailed };
      }
      default: {
        const [name, task] = taskOf(rest);
        if (name === null || value === null) return null;
        return { type: "restart", connector: name, task, includeTasks: false, onlyFailed: false };
      }
    }
  }

  #configure(name: string, value: StateValue | null, offset: number): void {
    if (value === null) {
      this.#rows.delete(name);
      this.#targets.delete(name);
      this.#drafts.delete(name);
      this.#stoppedByRestore.delete(name);
      return;
    }
    const before = this.#rows.get(name);
    this.#rows.set(name, {
      name,
      config: textsOf(value["properties"]),
      defaults: value[DEFAULTS] === undefined ? "0.6" : "0.7",
      configAt: offset,
      target: this.#targets.get(name) ?? "RUNNING",
      tasks: before?.tasks ?? [],
      plannedAt: before?.plannedAt ?? -1,
    });
  }

  #setTarget(name: string, value: StateValue | null): void {
    const target = value === null ? null : targetOf(value);
    if (target === null) this.#targets.delete(name);
    else this.#targets.set(name, target);
    if (value?.[RESTORE_KEY] === true) this.#stoppedByRestore.add(name);
    else this.#stoppedByRestore.delete(name);
    const row = this.#rows.get(name);
    if (row !== undefined) this.#rows.set(name, { ...row, target: target ?? "RUNNING" });
  }

  #commit(name: string, value: StateValue | null, offset: number): void {
    const count = value?.["tasks"];
    const row = this.#rows.get(name);
    if (row === undefined || typeof count !== "number" || count < 0) return;
    const drafts = this.#draftsOf(name);
    const tasks = Array.from({ length: count }, (_, task) => drafts.get(task));
    const whole = tasks.filter((task) => task !== undefined);
    if (whole.length === count) this.#rows.set(name, { ...row, tasks: whole, plannedAt: offset });
    else this.#rows.set(name, { ...row, tasks: [], plannedAt: -1 });
  }

  /** Retained across commits, because compaction leaves only the latest record of each task. */
  #draftsOf(name: string): Map<number, Settings> {
    return this.#drafts.getOrInsertComputed(name, () => new Map());
  }
}

/** KIP-875 stores STOPPED in a separate field, so that older workers read PAUSED. */
function targetOf(value: StateValue): TargetState | null {
  const state = value["state.v2"] ?? value["state"];
  if (state === "STARTED" || state === "RUNNING") return "RUNNING";
  return state === "PAUSED" || state === "STOPPED" ? state : null;
}

/** `a-b-3` is task 3 of a-b. */
function taskOf(text: string): readonly [string, number] | readonly [null, -1] {
  const [, name, task] = /^(.+)-(\d{1,6})$/s.exec(text) ?? [];
  return name === undefined ? [null, -1] : [name, Number(task)];
}

/** The defaults of a configuration that is to replace `stored`, or to create a connector. */
export function defaultsOf(config: Settings, stored: ConnectorRow | undefined): string {
  return config.get(DEFAULTS)?.trim() ?? stored?.defaults ?? "0.7";
}

/** The configuration that the connector and its tasks get. */
export function runningConfig(row: ConnectorRow): Settings {
  return new Map(row.config).set(DEFAULTS, row.defaults);
}

/** Whether the tasks were planned from the latest configuration. */
export function isPlanned({ configAt, plannedAt }: ConnectorRow): boolean {
  return plannedAt > configAt;
}
