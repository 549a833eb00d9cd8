/** Stops the cluster of `vitrine up` on a signal, or when its parent process or package manager exits. */
import { onPackageManagerGone } from "./package-manager.ts";

/** Shuts the cluster down, then exits with the code. Only the first call has an effect. */
export type Stop = ((exitCode: number) => Promise<void>) & { begun: boolean };

/** Checked at load time, because `process.channel` is cleared when the parent disconnects. */
const hadParentChannel = process.channel !== undefined && process.channel !== null;

/** Stops the cluster on a signal, or when the package manager or the IPC parent that started it exits. */
export function onShutdown(stopAll: () => Promise<void>): Stop {
  const stop: Stop = Object.assign(
    async (exitCode: number) => {
      if (stop.begun) return;
      stop.begun = true;
      await stopAll();
      process.exit(exitCode);
    },
    { begun: false },
  );
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => void stop(0));
  onPackageManagerGone(() => void stop(0));
  // The terminal or pipe may close with the parent. Write errors must not interrupt the shutdown.
  for (const out of [process.stdout, process.stderr]) out.on("error", () => {});
  if (hadParentChannel) {
    process.once("disconnect", () => void stop(0));
    if (!process.connected) void stop(0);
  }
  return stop;
}
