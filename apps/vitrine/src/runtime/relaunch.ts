/**
 * Runs the command again under a newer Node. Node 20 cannot replace its own process, so it stays as a launcher that
 * shares its standard streams with the command, forwards signals, and exits the way the command does.
 */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { onPackageManagerGone } from "../../../server/src/up/package-manager.ts";
import { LAUNCHED_VARIABLE } from "./follow-launcher.ts";

/** `script` is the command's entry file, which must call `followLauncher()`. The environment and PATH are unchanged. */
export function relaunch(node: string, script: string): void {
  const command = spawn(node, [script, ...process.argv.slice(2)], {
    stdio: ["inherit", "inherit", "inherit", "ipc"],
    env: { ...process.env, [LAUNCHED_VARIABLE]: "1" },
  });
  const terminate = () => void command.kill("SIGTERM");
  for (const signal of ["SIGTERM", "SIGHUP"] as const) process.on(signal, () => command.kill(signal));
  // A send fails only if the command has exited, which is handled below.
  process.on("SIGINT", () => command.send("SIGINT", () => {}));
  // The command sees only this process as its parent, so it cannot watch these two itself.
  onPackageManagerGone(terminate);
  process.once("disconnect", terminate);
  if (process.connected === false) terminate();

  command.once("error", (error) => {
    process.stderr.write(`vitrine: ${node} cannot be started: ${error.message}\n`);
    process.exit(1);
  });
  command.once("exit", (code, signal) => {
    if (signal === null) process.exit(code);
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
    // Reached for a signal that Node ignores, such as SIGPIPE.
    process.exit(128 + constants.signals[signal]);
  });
}
