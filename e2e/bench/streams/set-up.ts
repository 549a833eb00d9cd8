/** Starts the broker of a benchmark, and builds application.ts and the library that it loads. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildLibrary } from "@vitrine/app-vitrine/build-library";
import { buildRe2js } from "@vitrine/app-vitrine/shared-re2js";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { ROOT } from "../../tools/run-command.ts";
import { BenchCluster } from "./bench-cluster.ts";
import type { Workload } from "./workloads.ts";

export const COMMIT_INTERVAL_MS = 100;
export const NO_CPU = {
  brokers: null,
  gateway: null,
  client: null,
  reason: "the rows have the applications' CPU time",
};
/** Inside the checkout, where the built library finds its native modules. */
const LIBRARY_DIR = join(ROOT, ".cache/streams-library");
export const neighbour = (name: string) => fileURLToPath(new URL(name, import.meta.url));

/** A broker and a directory for one workload. */
export async function setUp(running: AsyncDisposableStack) {
  const dir = running.use(mkdtempDisposableSync(join(tmpdir(), "vitrine-bench-"))).path;
  const env = { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" };
  const server = running.use(await startCluster({ args: ["--brokers", "1"], env }));
  const cluster = await BenchCluster.connect(server);
  running.defer(() => cluster.close());
  await buildLibrary(LIBRARY_DIR, "streams");
  await buildRe2js(LIBRARY_DIR, {});
  // Compiled beforehand like the Java program, because Node's type stripper stays in memory.
  const program = join(dir, "application.mjs");
  writeFileSync(program, stripTypeScriptTypes(readFileSync(neighbour("application.ts"), "utf8")));
  const argsOf = (stateDir: string, { name }: Workload) => [
    name,
    cluster.bootstrapServers,
    join(dir, stateDir),
    String(COMMIT_INTERVAL_MS),
  ];
  return { dir, cluster, argsOf, node: [process.execPath, program, join(LIBRARY_DIR, "streams.js")] };
}
