/** Runs the example script as the manual describes. The pages are tested in `tests/console/own-page.spec.ts`. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import SqliteFile from "better-sqlite3";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { ROOT } from "../../tools/run-command.ts";

const files = mkdtempSync(join(tmpdir(), "vitrine-examples-"));
const running: ChildProcess[] = [];
let cluster: RunningCluster;

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
});

afterEach(() => {
  // Signals the process group, to stop the scripts' children too.
  for (const script of running.splice(0)) if (script.exitCode === null) process.kill(-script.pid!);
});

afterAll(async () => {
  await cluster?.stop();
  rmSync(files, { recursive: true, force: true });
});

function run(name: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<unknown> {
  const script = spawn("sh", [join(ROOT, "apps/examples", name), ...args], {
    env: { ...process.env, B: cluster.url, ...env },
    stdio: ["ignore", "ignore", "inherit"],
    detached: true,
  });
  running.push(script);
  return once(script, "exit");
}

test("metrics.sh stores each location's latest reading in a table", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  const file = join(files, "metrics.db");
  await run("metrics.sh", ["store", file]);
  for (const PLACE of ["here", "there"]) void run("metrics.sh", ["report"], { PLACE });
  const places = () =>
    new SqliteFile(file, { readonly: true }).prepare("SELECT place FROM metrics ORDER BY place").pluck().all();
  await expect.poll(places, { timeout: 40_000 }).toEqual(["here", "there"]);
});
