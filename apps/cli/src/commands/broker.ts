/** `vitrine broker`: runs one node in the foreground, from the entry point that the supervisor uses. */
import { spawn } from "node:child_process";
import { INSTALLATION } from "@vitrine/app-server/installation";

export function startNode(config: string): Promise<void> {
  const child = spawn(process.execPath, [INSTALLATION.brokerEntry, "--config", config], { stdio: "inherit" });
  // Ctrl-C also reaches the child, so this process only waits for it to exit. SIGTERM is forwarded.
  process.on("SIGINT", () => {});
  process.on("SIGTERM", () => void child.kill("SIGTERM"));
  return new Promise((done) => {
    child.once("exit", (code, signal) => {
      process.exitCode = code ?? (signal ? 1 : 0);
      done();
    });
  });
}
