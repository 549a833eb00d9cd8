/** Computes what a worker should run, and the steps that lead there from what it is running (CN14). */
import { type ConnectorTable, isPlanned, type TargetState } from "./connector-table.ts";
import { slotOf } from "./slots.ts";
import type { StatusTable, Unit } from "./status-table.ts";

export interface RunningUnit extends Unit {
  /** Offset of what it was started with: a configuration, or a plan. */
  readonly version: number;
  readonly target: TargetState;
}

/** Stop reasons: "moved" to another worker, "stopped" by the target state, or "removed" from the configuration. */
export type Step =
  | { readonly do: "stop"; readonly unit: Unit; readonly why: "moved" | "stopped" | "removed" }
  /** `aim`: only the target state changed. */
  | { readonly do: "start" | "restart" | "aim"; readonly unit: RunningUnit };

export interface Slots {
  readonly count: number;
  has(slot: number): boolean;
}

export function unitId({ connector, task }: Unit): string {
  return task === null ? `connector ${connector}` : `task ${task} of ${connector}`;
}

/** Stops come first, so that other workers can take over sooner. */
export function nextSteps(table: ConnectorTable, slots: Slots, running: readonly RunningUnit[]): Step[] {
  const wanted = new Map<string, { readonly unit: RunningUnit; readonly mayStart: boolean }>();
  for (const row of table.rows) {
    const { name, target, configAt, plannedAt, tasks } = row;
    const want = (task: number | null, version: number, mayStart: boolean) => {
      if (!slots.has(slotOf(name, task, slots.count))) return;
      const unit = { connector: name, task, version, target };
      wanted.set(unitId(unit), { unit, mayStart });
    };
    want(null, configAt, true);
    if (target !== "STOPPED") for (const task of tasks.keys()) want(task, plannedAt, isPlanned(row));
  }
  const steps: Step[] = [];
  const known = new Map(running.map((unit) => [unitId(unit), unit]));
  for (const [id, unit] of known)
    if (!wanted.has(id)) steps.push({ do: "stop", unit, why: stopReason(table, slots, unit) });
  for (const [id, { unit, mayStart }] of wanted) {
    const now = known.get(id);
    if (now === undefined) {
      if (mayStart) steps.push({ do: "start", unit });
    } else if (now.version !== unit.version) steps.push({ do: "restart", unit });
    else if (now.target !== unit.target) steps.push({ do: "aim", unit });
  }
  return steps;
}

function stopReason(table: ConnectorTable, slots: Slots, { connector, task }: Unit): "moved" | "stopped" | "removed" {
  const row = table.row(connector);
  if (row === undefined || (task !== null && row.tasks[task] === undefined)) return "removed";
  return slots.has(slotOf(connector, task, slots.count)) ? "stopped" : "moved";
}

/** Tasks of stopped connectors in these slots that still have a status. Unless they run here, their worker died. */
export function orphanedTasks(
  { connectors, statuses }: { readonly connectors: ConnectorTable; readonly statuses: StatusTable },
  slots: Slots,
): readonly Unit[] {
  return Array.from(connectors.rows).flatMap(({ name, target, tasks }) =>
    target !== "STOPPED"
      ? []
      : Array.from(tasks.keys(), (task): Unit => ({ connector: name, task })).filter(
          (unit) => slots.has(slotOf(name, unit.task, slots.count)) && statuses.of(unit) !== undefined,
        ),
  );
}
