/** Stops a foreground command on a signal, or when its parent process or package manager exits. */
import { onParentExit } from "../supervisor/parent-exit.ts";
import { onPackageManagerGone } from "./package-manager.ts";

/** Shuts the cluster down, then exits with the code. Only the first call has an effect. */
export type Stop = ((exitCode: number) => Promise<void>) & { begun: boolean };

/** `broker` and `gateway` follow only npx: they have no `--detach`, so package scripts start them with `&`. */
type Launcher = "any package manager" | "npx";

export function onShutdown(
  stopAll: () => Promise<void>,
  launcher: Launcher = "any package manager",
  lingerMs?: () => number,
): Stop {
  const stop: Stop = Object.assign(
    async (exitCode: number) => {
      if (stop.begun) return;
      stop.begun = true;
      await stopAll();
      process.exit(exitCode);
    },
    { begun: false },
  );
  onShutdownRequest(() => void stop(0), launcher, lingerMs);
  return stop;
}

/** Calls back on each signal, when the package manager exits, and `lingerMs()` after the IPC parent has exited. */
export function onShutdownRequest(callback: () => void, launcher: Launcher, lingerMs = () => 0): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, callback);
  if (launcher !== "npx" || process.env["npm_command"] === "exec") onPackageManagerGone(callback);
  // The terminal or pipe may close with the parent. Write errors must not interrupt the shutdown.
  for (const out of [process.stdout, process.stderr]) out.on("error", () => {});
  if (process.send !== undefined) onParentExit(() => (lingerMs() > 0 ? setTimeout(callback, lingerMs()) : callback()));
}
