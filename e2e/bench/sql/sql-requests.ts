/** Statements for the cluster's own SQL service. */
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";

/** Returns the lines of the NDJSON response. */
export async function runSql(server: RunningCluster, script: string): Promise<unknown[]> {
  const response = await server.fetch("/sql", { method: "POST", body: script });
  const text = await response.text();
  if (!response.ok || text.includes('"@error"')) throw new Error(`${script} failed: ${text}`);
  return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as unknown]));
}
