/** Crashes of real processes, as `vitrine status` and the problem list report them (UE1 to UE4, PB110). */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import type { ProblemList } from "@vitrine/api";
import { expect, onTestFinished, test } from "vitest";
import { type Served, startCluster } from "../../fixtures/cluster/cluster.ts";
import { startProgram } from "../../fixtures/cluster/command-line.ts";
import { RollingHosts } from "../../fixtures/cluster/rolling-hosts.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const POLL = { timeout: 90_000, interval: 250 };
const LEAK = new URL("../../fixtures/cluster/heap-leak.ts", import.meta.url);

const exitsIn = ({ problems }: ProblemList) =>
  problems.flatMap((problem) => [problem, ...problem.symptoms]).filter(({ kind }) => kind === "unexpected-exit");
const exitsAt = async (server: Served) => exitsIn(await server.json<ProblemList>("/cluster/problems"));
const titlesAt = async (server: Served) => (await exitsAt(server)).map(({ title }) => title);

/** The gateway is the last of the processes. */
function lockOf(dataDir: string) {
  return JSON.parse(readFileSync(join(dataDir, "cluster.lock"), "utf8")) as {
    pid: number;
    processes: { pid: number }[];
  };
}

test("up lists crashes with their causes, also after a restart, and no requested exit", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-exits-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true, maxRetries: 5 }));
  const env = { NODE_OPTIONS: `--max-old-space-size=128 --import ${LEAK.href}` };
  await using cluster = await startCluster({ dataDir, env });
  for (const action of ["1/kill", "1/restart", "2/stop", "2/restart", "3/restart"])
    expect((await cluster.control(`/brokers/${action}`)).status).toBe(200);

  const gateway = `The gateway on ${hostname()} ran out of heap`;
  process.kill(lockOf(dataDir).processes.at(-1)!.pid, "SIGUSR2");
  await expect.poll(() => titlesAt(cluster), POLL).toEqual([gateway]);
  for (const count of ["It exited at", "It has exited 2 times"]) {
    process.kill(lockOf(dataDir).processes[1]!.pid, "SIGKILL");
    await expect
      .poll(async () => (await exitsAt(cluster)).flatMap(({ evidence }) => evidence).join(), POLL)
      .toMatch(new RegExp(`${count}[^,]*(,[^,]*)?,Signal SIGKILL`));
    expect((await cluster.control("/brokers/2/restart")).status).toBe(200);
  }
  const killed = `Broker 2 on ${hostname()} was killed`;
  await expect.poll(() => titlesAt(cluster), POLL).toEqual([gateway, killed]);
  const vitrine = async (command: string) =>
    startProgram(process.execPath, [await vitrineEntry(), command, "--data-dir", dataDir]).finished;
  expect(await vitrine("wait")).toMatchObject({ code: 0 });
  expect(await vitrine("status")).toMatchObject({ code: 0, stdout: expect.stringContaining(gateway) });
  const metrics = await (await cluster.fetch("/metrics")).text();
  expect(metrics.match(/^vitrine_problem\{kind="unexpected-exit",severity="warning"/gm)).toHaveLength(2);

  const [{ id }] = (await exitsAt(cluster)) as [Awaited<ReturnType<typeof exitsAt>>[0]];
  expect((await cluster.fetch(`/cluster/problems/${id}`, { method: "DELETE" })).status).toBe(204);
  expect(await vitrine("down")).toMatchObject({ code: 0 });
  await using restarted = await startCluster({ dataDir });
  await expect.poll(() => titlesAt(restarted), POLL).toEqual([killed]);

  restarted.supervisor.kill("SIGKILL");
  await once(restarted.supervisor, "exit");
  await using recovered = await startCluster({ dataDir });
  const vanished = `The supervisor on ${hostname()} ended without a shutdown`;
  await expect.poll(() => titlesAt(recovered), POLL).toEqual([killed, vanished]);
});

test.runIf(process.platform === "linux")("a cluster in one process lists the crash of a service", async () => {
  await using cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1"] });
  expect((await fetch(`${cluster.ready.schema_registry}/subjects`)).status).toBe(200);
  const { pid } = cluster.ready;
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ");
  const registry = children.find((child) => readFileSync(`/proc/${child}/cmdline`, "utf8").includes("schema-registry"));
  process.kill(Number(registry), "SIGKILL");
  await expect.poll(() => titlesAt(cluster), POLL).toEqual([`Schema Registry on ${hostname()} was killed`]);
});

test.runIf(process.platform === "linux")("every gateway lists the crashes on all hosts", async () => {
  await using hosts = new RollingHosts();
  await hosts.open(await vitrineEntry());
  const [first, second, third] = hosts.hosts as [string, string, string];
  await hosts.command(first, "down");
  await hosts.start(first);
  process.kill(lockOf(join(hosts.dir, second)).processes.at(-1)!.pid, "SIGKILL");
  const { pid, processes } = lockOf(join(hosts.dir, third));
  for (const killed of [{ pid }, ...processes]) process.kill(killed.pid, "SIGKILL");
  await hosts.start(third);

  const titles = [
    `The gateway of node 2 on ${second} was killed`,
    `The supervisor of node 3 on ${third} ended without a shutdown`,
  ];
  for (const host of hosts.hosts) {
    const listed = async () => exitsIn(await hosts.json<ProblemList>("GET", "/cluster/problems", undefined, host));
    await expect.poll(async () => (await listed()).map(({ title }) => title).toSorted(), POLL).toEqual(titles);
  }
  expect(await hosts.command("operator", "status")).toContain(titles[1]);
});
