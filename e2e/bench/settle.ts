import { runCommand } from "../tools/run-command.ts";
import { untilIdle } from "./cpu-seconds.ts";

const IDLE_WAIT_MAX_MS = 500;

/**
 * Finishes the previous round's deferred work. Without `sync`, the kernel writes back Apache Kafka's dirty pages during
 * the next round, and delays its fsyncs.
 */
export async function settle(systems: readonly { readonly pids: readonly number[] }[]): Promise<void> {
  const { exitCode, output } = await runCommand("sync", []);
  if (exitCode !== 0) throw new Error(`sync, which must run between rounds, exited with ${exitCode}: ${output}`);
  await untilIdle([...new Set(systems.flatMap(({ pids }) => pids))], IDLE_WAIT_MAX_MS);
}
