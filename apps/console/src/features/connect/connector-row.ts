import type { Tone } from "../../ui/status.tsx";
import type { ExpandedConnector, UnitState } from "./connect-http.ts";

/** A connector's table row, aggregated over its tasks. */
export interface ConnectorRow {
  readonly name: string;
  readonly className: string;
  readonly type: "source" | "sink" | "unknown";
  readonly state: UnitState;
  readonly tasks: number;
  readonly running: number;
  readonly written: number;
  /** Records per second since the previous poll; null on the first poll. */
  readonly rate: number | null;
  readonly lag: number | null;
  readonly skipped: number;
  readonly error: string | null;
  readonly connector: ExpandedConnector;
}

/** Most severe first. */
const order: readonly UnitState[] = ["FAILED", "RESTARTING", "UNASSIGNED", "PAUSED", "STOPPED", "RUNNING"];

export function worstState(connector: { state: UnitState }, tasks: readonly { state: UnitState }[]): UnitState {
  return order.find((state) => [connector, ...tasks].some((unit) => unit.state === state)) ?? connector.state;
}

export interface Sample {
  readonly atMs: number;
  readonly written: ReadonlyMap<string, number>;
}

export function connectorRow(
  name: string,
  connector: ExpandedConnector,
  atMs: number,
  before: Sample | null,
): ConnectorRow {
  const { status, progress, info } = connector;
  const units = [status.connector, ...status.tasks];
  const sum = (member: "written" | "skipped") => progress.reduce((all, task) => all + (task[member] ?? 0), 0);
  const lags = progress.flatMap(({ lag }) => (typeof lag === "number" ? [lag] : []));
  const written = sum("written");
  const earlier = before?.written.get(name);
  const seconds = before === null ? 0 : (atMs - before.atMs) / 1_000;
  return {
    name,
    className: info.config["connector.class"] ?? "",
    type: status.type,
    state: worstState(status.connector, status.tasks),
    tasks: status.tasks.length,
    running: status.tasks.filter(({ state }) => state === "RUNNING").length,
    written,
    // A restarted task counts from zero.
    rate: earlier === undefined || seconds <= 0 ? null : Math.max(0, written - earlier) / seconds,
    lag: lags.length === 0 ? null : lags.reduce((all, lag) => all + lag, 0),
    skipped: sum("skipped"),
    error: firstLine(units.find(({ trace }) => trace !== undefined)?.trace) ?? lastError(connector),
    connector,
  };
}

function lastError({ progress }: ExpandedConnector): string | null {
  return progress.find(({ last_error: error }) => typeof error === "string")?.last_error ?? null;
}

/** The message of a stack trace, without its frames. */
export function firstLine(trace: string | undefined): string | null {
  return trace?.split("\n", 1)[0] ?? null;
}

export const stateLabels: Readonly<Record<UnitState, readonly [word: string, tone: Tone]>> = {
  RUNNING: ["Running", "good"],
  PAUSED: ["Paused", "note"],
  STOPPED: ["Stopped", "quiet"],
  FAILED: ["Failed", "bad"],
  UNASSIGNED: ["Unassigned", "warn"],
  RESTARTING: ["Restarting", "warn"],
};

export type ConnectorAction = "pause" | "resume" | "stop" | "restart";

/** The state of a connector or task after the action; null if it is unchanged. */
export function stateAfter(action: ConnectorAction, state: UnitState): UnitState | null {
  switch (action) {
    case "pause":
      return state === "PAUSED" || state === "FAILED" ? null : "PAUSED";
    case "resume":
      return state === "RUNNING" || state === "FAILED" ? null : "RUNNING";
    case "stop":
      return state === "STOPPED" ? null : "STOPPED";
    case "restart":
      return state === "PAUSED" || state === "STOPPED" ? state : "RUNNING";
  }
}

/** Detects a secret by the setting's name, because its type may not be loaded yet. */
export function isSecret(name: string): boolean {
  return /password|secret|token|credential|authorization|jaas|user\.info/i.test(name);
}
