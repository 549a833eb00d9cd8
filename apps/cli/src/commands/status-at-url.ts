/** `vitrine status` for a cluster that is known only by its HTTP address, such as that of a test. */
import { commandFor } from "@vitrine/app-server/command-name";
import { failCommand } from "@vitrine/app-server/outcome";
import { type ClusterOptions, locateCluster } from "./locate-cluster.ts";
import { faultLines } from "./status-faults.ts";
import { healthLines, readCondition, statusOfReleases } from "./status-problems.ts";

export interface StatusOptions extends Pick<ClusterOptions, "url" | "dataDir"> {
  readonly json?: boolean;
}

export async function statusAtUrl(options: StatusOptions): Promise<void> {
  const found = locateCluster(options);
  if (!found.ok) return failCommand(found.message);
  const { url } = found.value;
  const condition = await readCondition(options, []);
  const { health, faults, releases } = condition;
  const state = health.error === undefined || releases ? "running" : "stopped";
  process.exitCode = state === "running" ? 0 : 1;
  const print = (...lines: string[]) => void process.stdout.write(`${lines.join("\n")}\n`);
  if (options.json) return print(JSON.stringify({ state, gateway: url, ...condition }));
  if (state === "stopped") return print(`Cannot read the cluster's status: ${health.error}`);
  const commandLine = (command: string) => commandFor(`${command} --url ${url}`, "data");
  print(
    `The cluster at ${url} is running.`,
    ...statusOfReleases(releases),
    ...(faults ? faultLines(faults, () => commandLine("faults clear")) : []),
    ...healthLines(health, commandLine),
  );
}
