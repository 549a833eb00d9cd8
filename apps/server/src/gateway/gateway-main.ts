/** Entry point of the gateway process. The supervisor sends its configuration and process states over IPC. */
import { enableCompileCache } from "node:module";
import type { ServiceReport } from "@vitrine/api";
import type { GatewayStart, ToGateway } from "../supervisor/control-messages.ts";
import type { Hold } from "../init/client-hold.ts";
import { errorCodeOf } from "../outcome.ts";
import { portErrorMessage } from "../layout/ports.ts";
import { exitAfterFatalError } from "../fatal-exit.ts";
import { followSupervisorExits } from "../supervisor/exit-history.ts";
import { limitHeapGrowth } from "../supervisor/heap-flags.ts";
import { followSupervisorHold } from "../supervisor/hold-channel.ts";
import { onParentExit } from "../supervisor/parent-exit.ts";
import { RemoteProcessControl } from "../supervisor/remote-process-control.ts";
import type { RunningGateway } from "./wire.ts";

enableCompileCache();

const ORPHAN_STOP_WITHIN_MS = 500;

const hold = followSupervisorHold();
const exits = followSupervisorExits();
let gateway: RunningGateway | null = null;
let control: RemoteProcessControl | null = null;
let frozen: readonly number[] = [];
let ending = false;
let onWorkersStopped = () => {};
let onResetHoldSet = () => {};
/** One for each request in flight, oldest first. */
const onServiceReports: ((reports: readonly ServiceReport[]) => void)[] = [];

function send(message: object): void {
  if (process.connected && process.send) process.send(message);
}

function stopWorkers(): Promise<void> {
  send({ type: "stop-workers" });
  return new Promise((resolve) => (onWorkersStopped = resolve));
}

function setHold(next: Hold | null): Promise<void> {
  send({ type: "reset-hold", waitingFor: next?.waitingFor ?? null });
  return new Promise((resolve) => (onResetHoldSet = resolve));
}

function serviceReports(): Promise<readonly ServiceReport[]> {
  // The callback receives the error of a channel that has just closed.
  process.send?.({ type: "report-services" }, () => {});
  return new Promise((resolve) => onServiceReports.push(resolve));
}

function end(withinMs: number): void {
  if (ending) return;
  ending = true;
  // Open streams and WebSockets must not block the shutdown.
  setTimeout(() => process.exit(0), withinMs).unref();
  void (gateway?.close() ?? Promise.resolve()).finally(() => process.exit(0));
}

async function begin(start: GatewayStart, awaitQuorum: boolean): Promise<void> {
  try {
    // Imported lazily, so that the IPC handlers are installed first.
    const { openGateway } = await import("./wire.ts");
    control = start.rows && new RemoteProcessControl(send, start.rows);
    const onAdminPassword = (password: string | null) => send({ type: "admin-password", password });
    gateway = await openGateway({
      start,
      processControl: control,
      hold,
      exits,
      forReset: { stopWorkers, setHold },
      serviceReports,
      onAdminPassword,
      onFatal: exitAfterFatalError,
    });
    if (awaitQuorum) await gateway.following;
    limitHeapGrowth();
    send({ type: "ready" });
  } catch (error) {
    const code = errorCodeOf(error);
    // Node's own codes, such as ERR_MODULE_NOT_FOUND, are not about the port.
    const message = !/^E(?!RR_)/.test(code)
      ? `The gateway cannot start: ${String(error)}`
      : portErrorMessage({ name: "gateway", port: start.spec.port }, start.spec.host, code);
    process.stderr.write(`${error instanceof Error ? error.stack : message}\n`);
    process.send?.({ type: "failed", message }, () => process.exit(1));
  }
}

/** Messages from the supervisor are trusted, so they are not validated. */
process.on("message", (message: ToGateway) => {
  switch (message.type) {
    case "start":
      void begin(message.start, message.awaitQuorum);
      return;
    case "processes":
      control?.setRows(message.rows);
      return;
    case "result":
      control?.settle(message.requestId, message.result);
      return;
    case "workers-stopped":
      onWorkersStopped();
      return;
    case "reset-hold-set":
      onResetHoldSet();
      return;
    case "service-reports":
      onServiceReports.shift()?.(message.reports);
      return;
    case "frozen":
      frozen = message.pids;
      return;
    case "stop":
      end(message.withinMs);
      return;
  }
});

onParentExit(() => {
  // The supervisor died. Frozen processes must be resumed to notice that and exit.
  for (const pid of frozen) {
    try {
      process.kill(pid, "SIGCONT");
    } catch {
      // The process has already exited.
    }
  }
  end(ORPHAN_STOP_WITHIN_MS);
});

// Ctrl-C signals the whole process group. The gateway only reports it; the supervisor stops the gateway last.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
  process.on(signal, () => send({ type: "signal", signal }));
