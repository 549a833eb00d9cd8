/**
 * Runs the example scripts as the manual describes. Examples with a page are tested in
 * `tests/console/own-page.spec.ts`, and the PostgreSQL example in `tests/package/example-search-table.long.test.ts`.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import SqliteFile from "better-sqlite3";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { json } from "../../fixtures/cluster/topics.ts";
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

interface Run {
  readonly ended: Promise<unknown>;
  output(): string;
}

function run(name: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Run {
  const script = spawn("sh", [join(ROOT, "apps/examples", name), ...args], {
    env: { ...process.env, B: cluster.url, ...env },
    stdio: ["ignore", "pipe", "inherit"],
    detached: true,
  });
  running.push(script);
  let output = "";
  script.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  return { ended: once(script, "exit"), output: () => output };
}

const until = (what: string, holds: () => boolean) => waitFor(holds, { what, timeoutMs: 40_000 });

test("log-aggregation.sh shows the errors of all programs", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  const logs = join(files, "logs");
  mkdirSync(logs);
  writeFileSync(join(logs, "web.log"), "[notice] init() ok\n[error] mod_jk child workerEnv in error state 6\n");
  writeFileSync(join(logs, "sshd.log"), "Accepted publickey for ada\nFailed password for root from 10.0.0.7\n");
  const script = run("log-aggregation.sh", [logs]);
  await until("both errors", () => script.output().includes("error state 6") && script.output().includes("sshd.log"));
  expect(script.output()).not.toContain("Accepted");
});

test("metrics.sh stores each location's latest reading in a table", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  const file = join(files, "metrics.db");
  await run("metrics.sh", ["store", file]).ended;
  for (const PLACE of ["here", "there"]) run("metrics.sh", ["report"], { PLACE });
  const places = () =>
    new SqliteFile(file, { readonly: true }).prepare("SELECT place FROM metrics ORDER BY place").pluck().all();
  await until("both places", () => places().join() === "here,there");
});

test("pub-sub.sh: each service receives every record, shared between its instances", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  const [billing, ...stock] = ["billing", "stock", "stock"].map((service) => run("pub-sub.sh", ["subscribe", service]));
  const orders = Array.from({ length: 6 }, (_, total) => `{"total":${total}}`);
  for (const order of orders) await run("pub-sub.sh", ["publish", order]).ended;
  const received = (...services: readonly Run[]) =>
    services
      .flatMap((service) => service.output().match(/\{"total":\d\}/g) ?? [])
      .toSorted()
      .join();
  await until(
    "both services to receive every record",
    () => received(billing!) === orders.join() && received(...stock) === orders.join(),
  );
});

test("shipments.sh forwards real orders without their private fields", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  const order = (id: number, headers: Record<string, string>) => ({
    key: String(id),
    value: { id, card: "4111 1111" },
    headers,
  });
  const written = await cluster.fetch(
    "/topics/orders/records",
    json("POST", [order(1, { test: "yes" }), order(2, {})]),
  );
  expect(written.ok).toBe(true);
  const script = run("shipments.sh", []);
  await until("the shipment", () => script.output().includes('"id":2'));
  expect(script.output()).toMatch(/^\{[^\n]*"ordered_at":\d+[^\n]*\}$/m);
  expect(script.output()).not.toMatch(/card|"id":1/);
});
