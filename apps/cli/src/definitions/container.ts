/** Defines `container`. Its implementation is imported when the command runs. */
import type { Command } from "commander";

/** Options of `up` that the entry point sets itself, or that make no sense for a container's main process. */
const FIXED: ReadonlySet<string | undefined> = new Set([
  "--brokers",
  "--controllers",
  "--data-dir",
  "--ephemeral",
  "--rack-per-broker",
  "--restart",
  "--detach",
]);

/** Call after `up` is defined. */
export function defineContainerCommand(program: Command): void {
  const container = program
    .command("container")
    .summary("run one broker, configured by KAFKA_* variables")
    .description(
      "Run one node of a cluster from the KAFKA_* and CLUSTER_ID variables of the apache/kafka image. This is the " +
        "container image's entry point: Kafka listeners accept connections from the network.",
    )
    .option("--health-check", "check the running cluster instead; exit with 0 if it is ready, otherwise 1")
    .option("--sync-check", "like --health-check, but this node must also have caught up; for a start-up probe")
    .action(async ({ healthCheck, syncCheck, ...options }) => {
      if (healthCheck || syncCheck)
        return (await import("@vitrine/app-server/health-check")).healthCheck(syncCheck === true);
      // PID 1 ignores signals that it has no handler for. The supervisor adds its handlers before it starts a child.
      for (const signal of ["SIGINT", "SIGTERM"] as const)
        process.on(signal, () => process.listenerCount(signal) === 1 && process.exit(0));
      const { runContainer } = await import("@vitrine/app-server/container");
      return runContainer(options);
    });
  const up = program.commands.find((command) => command.name() === "up")!;
  for (const option of up.options) if (!FIXED.has(option.long)) container.addOption(option);
}
