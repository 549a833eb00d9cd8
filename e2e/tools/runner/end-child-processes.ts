/** Files share a worker. A cluster or client that a failed test leaves running would slow down every later file. */
import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterAll } from "vitest";

const running = new Set<ChildProcess>();

function track(message: unknown): void {
  const child = (message as { process: ChildProcess }).process;
  running.add(child);
  child.once("exit", () => running.delete(child));
}

/** Brokers exit when their supervisor dies. */
function endAll(): void {
  unsubscribe("child_process", track);
  process.off("exit", endAll);
  for (const child of running) if (child.pid !== undefined) child.kill("SIGKILL");
}

subscribe("child_process", track);
// If vitest is killed, its workers exit without running any hooks.
process.on("exit", endAll);
// Registered first, so it runs after the file's own hooks.
afterAll(endAll);
