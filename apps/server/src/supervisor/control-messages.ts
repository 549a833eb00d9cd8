/**
 * IPC messages between the supervisor and its child processes. Incoming messages are `unknown` until a reader in this
 * file has validated them. `hold-channel.ts` has two more.
 */
import type { ProcessRow, ServiceReport } from "@vitrine/api";
import { PROCESS_ACTIONS } from "@vitrine/api";
import type { OutageMode } from "@vitrine/core";
import type { ProcessCommand, ProcessResult, ResizeCommand, ResizeResult } from "@vitrine/operations";
import type { AttachedSpec } from "../attach/attached-specs.ts";
import type { DeclaredState } from "../init/declared-state.ts";
import type { GatewaySpec } from "../layout/layout.ts";
import type { ServiceAddresses } from "../services/services.ts";
import type { ServerOptions } from "../server-options.ts";

/** To every child. */
export type ToChild =
  /** Shut down gracefully. `transferLeadership` is set if the rest of the cluster keeps running. */
  | { readonly type: "stop"; readonly transferLeadership: boolean; readonly withinMs: number }
  /** The currently frozen processes. A child whose channel closes resumes them, so that they exit too. */
  | { readonly type: "frozen"; readonly pids: readonly number[] };

/** To brokers and controllers: drop or restore peer traffic. The reply is `isolation`. */
export type ToNode =
  | ToChild
  | { readonly type: "isolate" }
  | { readonly type: "rejoin" }
  | { readonly type: "damage-lab-replica" }
  /** Simulate a full disk for the given time; 0 ends the simulation. */
  | { readonly type: "full-disk"; readonly forMs: number };

export interface GatewayStart {
  readonly options: ServerOptions;
  readonly spec: GatewaySpec;
  readonly secret: string;
  /** The token for process control; null for `vitrine gateway`, which has none. */
  readonly token: string | null;
  readonly ticket: string | null;
  /** The nodes' security settings, with the `gateway` certificate. Absent if nothing is secured. */
  readonly security?: Readonly<Record<string, string>>;
  /** The cluster's data is deleted on exit. */
  readonly ephemeral: boolean;
  /** State to restore after a reset. */
  readonly declared?: DeclaredState;
  /** Attached Apache Kafka clusters that the gateway also serves. */
  readonly attached: readonly AttachedSpec[];
  /** Addresses of Schema Registry, Connect and SQL. */
  readonly services: ServiceAddresses;
  /** null: standard output. */
  readonly logFile: string | null;
  /** The file that stores a day of chart data; null keeps it in memory. */
  readonly chartsFile: string | null;
  /** Has one file of dismissals and losses for each served cluster; null keeps them in memory. */
  readonly problemsDirectory: string | null;
  /** The node that runs on the same host. Absent if the gateway serves several nodes, or runs alone. */
  readonly hostNodeId?: number;
  /** null without process control. */
  readonly rows: readonly ProcessRow[] | null;
}

/** null: the request has no result. */
export type ControlResult = ProcessResult | ResizeResult | null;

export type ToGateway =
  | ToChild
  /**
   * `awaitQuorum`: report "ready" only once the cluster is reachable. A restarted gateway does not wait, so that it can
   * report a lost quorum.
   */
  | { readonly type: "start"; readonly start: GatewayStart; readonly awaitQuorum: boolean }
  | { readonly type: "workers-stopped" }
  | { readonly type: "reset-hold-set" }
  | { readonly type: "service-reports"; readonly reports: readonly ServiceReport[] }
  | { readonly type: "processes"; readonly rows: readonly ProcessRow[] }
  | { readonly type: "result"; readonly requestId: number; readonly result: ControlResult };

export type FromChild =
  /** The process is ready: a broker is registered and unfenced, a controller is voting, or the gateway is listening. */
  | { readonly type: "ready" }
  /** The process cannot start and will exit. The message is for the user. */
  | { readonly type: "failed"; readonly message: string }
  /** The node keeps running, but will not become ready. The message is for the user. */
  | { readonly type: "standby"; readonly message: string }
  /** The child received a signal. The supervisor decides what to do, since it may have received the same one. */
  | { readonly type: "signal"; readonly signal: string }
  | { readonly type: "isolation"; readonly isolated: boolean }
  /** From the gateway, before a reset. The supervisor replies with "workers-stopped". */
  | { readonly type: "stop-workers" }
  /** From the gateway: hold all clients for a reset, or release them with null. The reply is "reset-hold-set". */
  | { readonly type: "reset-hold"; readonly waitingFor: string | null }
  /** From the gateway. The supervisor replies with "service-reports". */
  | { readonly type: "report-services" }
  /** From the gateway: the password in the administrator file, or null if it has been changed since. */
  | { readonly type: "admin-password"; readonly password: string | null }
  /** From the gateway: a user requested a process action. */
  | { readonly type: "command"; readonly requestId: number; readonly command: ProcessCommand }
  | { readonly type: "resize"; readonly requestId: number; readonly command: ResizeCommand }
  | { readonly type: "registry-outage"; readonly requestId: number; readonly command: OutageMode | null }
  /** From the gateway: damage a broker's replica of the lab topic. */
  | { readonly type: "damage-lab-replica"; readonly broker: number }
  /** From the gateway: simulate a full disk on a broker. */
  | { readonly type: "full-disk"; readonly broker: number; readonly forMs: number };

/** Parses a child's message; null if it is not recognized. */
export function readFromChild(message: unknown): FromChild | null {
  if (typeof message !== "object" || message === null || !("type" in message)) return null;
  const fields: Record<string, unknown> = { ...message };
  switch (message.type) {
    case "ready":
      return { type: "ready" };
    case "stop-workers":
      return { type: "stop-workers" };
    case "reset-hold":
      return { type: "reset-hold", waitingFor: typeof fields["waitingFor"] === "string" ? fields["waitingFor"] : null };
    case "report-services":
      return { type: "report-services" };
    case "admin-password":
      return { type: "admin-password", password: typeof fields["password"] === "string" ? fields["password"] : null };
    case "failed":
      return { type: "failed", message: String(fields["message"]) };
    case "standby":
      return { type: "standby", message: String(fields["message"]) };
    case "signal":
      return { type: "signal", signal: String(fields["signal"]) };
    case "isolation":
      return { type: "isolation", isolated: fields["isolated"] === true };
    case "command": {
      const command = readCommand(fields["command"]);
      return command && typeof fields["requestId"] === "number"
        ? { type: "command", requestId: fields["requestId"], command }
        : null;
    }
    case "resize": {
      const { remove, dryRun } = { ...(fields["command"] as Record<string, unknown>) };
      if (remove !== null && typeof remove !== "number") return null;
      return { type: "resize", requestId: Number(fields["requestId"]), command: { remove, dryRun: dryRun === true } };
    }
    case "registry-outage": {
      const command = fields["command"] === "refuse" || fields["command"] === "hang" ? fields["command"] : null;
      return { type: "registry-outage", requestId: Number(fields["requestId"]), command };
    }
    case "damage-lab-replica":
      return { type: "damage-lab-replica", broker: Number(fields["broker"]) };
    case "full-disk":
      return { type: "full-disk", broker: Number(fields["broker"]), forMs: Number(fields["forMs"]) };
    default:
      return null;
  }
}

function readCommand(value: unknown): ProcessCommand | null {
  if (typeof value !== "object" || value === null) return null;
  const { verb, kind, id, lent } = { verb: undefined, kind: undefined, id: undefined, lent: false, ...value };
  const known = PROCESS_ACTIONS.find((candidate) => candidate === verb);
  if (!known || (kind !== "broker" && kind !== "controller") || typeof id !== "number") return null;
  return { verb: known, kind, id, lent: lent === true };
}
