/**
 * A running connector. It plans its tasks whenever its configuration is newer than theirs, or the external system may
 * have changed (CN3).
 */
import { planRecords } from "../cluster/commands.ts";
import {
  type ConnectorRow,
  isPlanned,
  runningConfig,
  type Settings,
  type TargetState,
} from "../cluster/connector-table.ts";
import type { StateRecord } from "../cluster/state-record.ts";
import type { UnitStatus } from "../cluster/status-table.ts";
import { serializeError } from "../thread/call-port.ts";
import type { PluginCatalog } from "./plugin-catalog.ts";
import type { PluginInspector } from "./plugin-inspector.ts";
import { traceOf } from "./task-run.ts";
import type { UnitRun } from "./units.ts";

export interface ConnectorRunOptions {
  readonly row: () => ConnectorRow | undefined;
  readonly catalog: PluginCatalog;
  readonly inspector: PluginInspector;
  /** Resolves config provider references; throws if one cannot be read. */
  readonly resolve: (settings: Settings) => Settings;
  readonly write: (records: readonly StateRecord[]) => Promise<void>;
  readonly onStatus: (status: Pick<UnitStatus, "state" | "trace">) => void;
}

/** Planning is retried even after a failure, which an unavailable cluster may have caused. */
const PLAN_AGAIN_MS = 60_000;
/** After an error that is known to be transient. */
const RETRY_MS = 5_000;

export class ConnectorRun implements UnitRun {
  readonly #options: ConnectorRunOptions;
  #target: TargetState;
  #timer: NodeJS.Timeout | undefined;
  #planning: Promise<void> = Promise.resolve();
  #isStopped = false;
  #hasFailed = false;
  #isRetrying = false;

  constructor(options: ConnectorRunOptions, target: TargetState) {
    this.#options = options;
    this.#target = target;
    this.#reportStatus();
    // The stored plan may be stale, and only planning yields the next replanning time.
    this.plan(true);
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  setTarget(target: TargetState): void {
    const wasStopped = this.#target === "STOPPED";
    this.#target = target;
    if (!this.#hasFailed) this.#reportStatus();
    this.plan(wasStopped);
  }

  /** `always`: plans even if the tasks match the current configuration. */
  plan(always: boolean): void {
    this.#planning = this.#planning.then(() => this.#plan(always));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#planning;
  }

  #reportStatus(): void {
    this.#options.onStatus({ state: this.#target, trace: null });
  }

  async #plan(always: boolean): Promise<void> {
    const row = this.#options.row();
    if (this.#isStopped || row === undefined || this.#target === "STOPPED" || (!always && isPlanned(row))) return;
    clearTimeout(this.#timer);
    const { catalog, inspector, resolve, write } = this.#options;
    const again = (delayMs: number) => {
      this.#timer = setTimeout(() => this.plan(true), delayMs).unref();
    };
    try {
      await catalog.refresh();
      const className = row.config.get("connector.class") ?? "";
      const plugin = catalog.ref(className, "source", "sink");
      if (plugin === null)
        throw new Error(
          `connector class ${className} not found; GET /connector-plugins lists the installed connectors` +
            catalog.loadFailures,
        );
      const settings = resolve(runningConfig(row));
      const tasksMax = Number(settings.get("tasks.max") ?? 1);
      const planned = await inspector.call("plan", [row.name, { plugin, settings }, tasksMax]);
      const tasks = planned.tasks.map((task): Settings => new Map(Object.entries(task)));
      // If the configuration changed meanwhile, the next plan covers it.
      if (this.#isStopped || this.#options.row()?.configAt !== row.configAt) return;
      if (!isPlanned(row) || textOf(tasks) !== textOf(row.tasks)) await write(planRecords(row.name, tasks));
      if (this.#hasFailed || this.#isRetrying) this.#reportStatus();
      this.#hasFailed = false;
      this.#isRetrying = false;
      if (planned.againAfterMs !== null) again(planned.againAfterMs);
    } catch (error) {
      const { message, retriable } = serializeError(error);
      this.#hasFailed = !retriable;
      this.#isRetrying = retriable;
      this.#options.onStatus(
        retriable ? { state: this.#target, trace: message } : { state: "FAILED", trace: traceOf(error) },
      );
      again(retriable ? RETRY_MS : PLAN_AGAIN_MS);
    }
  }
}

function textOf(tasks: readonly Settings[]): string {
  return JSON.stringify(tasks.map((task) => [...task].toSorted(([a], [b]) => (a < b ? -1 : 1))));
}
