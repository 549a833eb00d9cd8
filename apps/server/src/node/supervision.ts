/**
 * A node's end of the supervisor's IPC channel. Without a supervisor these functions do nothing and the node handles
 * signals itself. When the channel closes, the node resumes any frozen siblings and exits.
 */
import type { ToNode } from "../supervisor/control-messages.ts";
import { onParentExit } from "../supervisor/parent-exit.ts";

type ControlMessage = Exclude<ToNode, { type: "frozen" }>;

export interface SupervisionHandlers {
  onControl(message: ControlMessage): void;
  /** The supervisor died. Committed data is safe, so the node should exit quickly. */
  onOrphaned(): void;
}

export interface Supervision {
  ready(): void;
  /** Reports why the node cannot start; resolves when the message is sent. */
  failed(message: string): Promise<void>;
  /** Reports why the node stays out of the cluster. */
  standby(message: string): void;
  isolation(isolated: boolean): void;
}

export function joinSupervision(isSupervised: boolean, handlers: SupervisionHandlers): Supervision {
  const send = (message: object) =>
    new Promise<void>((resolve) => {
      if (isSupervised && process.connected && process.send) process.send(message, () => resolve());
      else resolve();
    });
  let frozen: readonly number[] = [];
  if (isSupervised) {
    process.on("message", (raw) => {
      const pids = readFrozen(raw);
      if (pids) frozen = pids;
      const message = readControl(raw);
      if (message) handlers.onControl(message);
    });
    onParentExit(() => {
      resumeProcesses(frozen);
      handlers.onOrphaned();
    });
    // Ctrl-C signals the whole process group. The node only reports it; the supervisor decides the shutdown order.
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      process.on(signal, () => void send({ type: "signal", signal }));
    }
  }
  return {
    ready: () => void send({ type: "ready" }),
    failed: (message) => send({ type: "failed", message }),
    standby: (message) => void send({ type: "standby", message }),
    isolation: (isolated) => void send({ type: "isolation", isolated }),
  };
}

/** A frozen process cannot notice that its IPC channel has closed. Once resumed, it does, and exits. */
function resumeProcesses(pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      process.kill(pid, "SIGCONT");
    } catch {
      // The process has already exited.
    }
  }
}

function readFrozen(raw: unknown): number[] | null {
  if (typeof raw !== "object" || raw === null || !("type" in raw) || raw.type !== "frozen" || !("pids" in raw))
    return null;
  return Array.isArray(raw.pids) ? raw.pids.filter((pid) => Number.isSafeInteger(pid) && pid > 1) : null;
}

function readControl(raw: unknown): ControlMessage | null {
  if (typeof raw !== "object" || raw === null || !("type" in raw)) return null;
  switch (raw.type) {
    case "isolate":
      return { type: "isolate" };
    case "rejoin":
      return { type: "rejoin" };
    case "damage-lab-replica":
      return { type: "damage-lab-replica" };
    case "full-disk":
      return { type: "full-disk", forMs: "forMs" in raw ? Number(raw.forMs) : 0 };
    case "stop": {
      const { transferLeadership, withinMs } = { transferLeadership: true, withinMs: 10_000, ...raw };
      return { type: "stop", transferLeadership: transferLeadership === true, withinMs: Number(withinMs) };
    }
    default:
      return null;
  }
}
