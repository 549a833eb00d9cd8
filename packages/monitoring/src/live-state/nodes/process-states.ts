import type { NodeState, ProcessEvent, ProcessRow } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { NodeTracker } from "./node-tracker.ts";

/** Changes of process states that are retained for views of the past. */
const PROCESS_LOG_MAX = 1_000;

/** Turns process control rows into events: one whenever a process changes state or is replaced. */
export class ProcessStates {
  readonly #seen = new Map<NodeId, { readonly state: ProcessRow["state"]; readonly pid: number | null }>();
  readonly #log: { readonly atMs: number; readonly rows: readonly ProcessRow[] }[] = [];

  /** Applies the supervisor's rows to the nodes, and returns the resulting events. */
  apply(rows: readonly ProcessRow[], nodes: NodeTracker, nowMs: number): ProcessEvent[] {
    if (this.#log.push({ atMs: nowMs, rows: structuredClone(rows) }) > PROCESS_LOG_MAX) this.#log.shift();
    const events: ProcessEvent[] = [];
    for (const row of rows) {
      const from = nodes.stateOf(row.id);
      nodes.setProcess(row, nowMs);
      const event = this.#take(row, { from, state: nodes.stateOf(row.id) });
      if (event !== null) events.push(event);
    }
    nodes.retainProcesses(rows, nowMs);
    return events;
  }

  rowsAt(timestampMs: number): readonly ProcessRow[] {
    return this.#log.findLast(({ atMs }) => atMs <= timestampMs)?.rows ?? [];
  }

  /** `from` and `state` are the node's states before and after. A process's first row produces no event. */
  #take(
    row: ProcessRow,
    shown: { readonly from: NodeState | null; readonly state: NodeState | null },
  ): ProcessEvent | null {
    const before = this.#seen.get(row.id);
    this.#seen.set(row.id, { state: row.state, pid: row.pid });
    if (before === undefined || (before.state === row.state && (before.pid === row.pid || row.pid === null)))
      return null;
    return {
      type: "process",
      node: row.id,
      state: shown.state ?? "down",
      since: row.since_ms,
      from: shown.from,
      pid: row.pid,
      reason: row.state === "exited" ? exitText(row.exit) : null,
    };
  }
}

function exitText(exit: ProcessRow["exit"]): string | null {
  if (exit === null) return null;
  const how = exit.signal === null ? `exit code ${exit.code}` : `signal ${exit.signal}`;
  return exit.reason === "" ? how : `${how}, ${exit.reason}`;
}
