/** The processes of `pnpm start` start together and stop together, and none outlives the supervisor. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const ENTRY = await vitrineEntry();

const isAlive = (pid: number): boolean => {
  try {
    process.kill(pid, 0);
    // A zombie has exited, and does not count as an orphan.
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false;
  }
};

const pidsOf = (cluster: RunningCluster): number[] => [
  cluster.ready.pid,
  ...cluster.ready.brokers.map((broker) => broker.pid),
  ...cluster.ready.controllers.map((controller) => controller.pid),
];

/** Runs `vitrine` to its end. */
function vitrine(...args: readonly string[]): { status: number | null; output: string } {
  return vitrineIn(process.env, args);
}

function vitrineIn(env: NodeJS.ProcessEnv, args: readonly string[]): { status: number | null; output: string } {
  const node = process.execPath;
  const run = spawnSync(node, [ENTRY, ...args], { encoding: "utf8", timeout: 30_000, env });
  return { status: run.status, output: run.stdout + run.stderr };
}

/** For starts that must fail. */
const up = (args: readonly string[]) => vitrine("up", ...args);

test("a start prints the console's URL with a ticket, the token, the bootstrap addresses and three curl lines that work", async ({
  skip,
}) => {
  skip(...unlessInstalled("curl"));
  await using cluster = await startCluster();
  const { ready, output } = cluster;
  expect(ready.brokers.map((broker) => broker.id)).toEqual([1, 2, 3]);
  expect(new Set(pidsOf(cluster)).size).toBe(4);
  expect(output).toContain(ready.token);
  expect(output).toMatch(new RegExp(`${ready.gateway}/?\\?ticket=`));
  for (const broker of ready.brokers) expect(output).toContain(broker.kafka);
  const curls = output
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line.startsWith("curl "));
  expect(curls.length).toBeGreaterThanOrEqual(3);
  for (const line of curls.slice(0, 3)) {
    const run = spawnSync("bash", ["-c", line.replace(/^curl /, "curl -sS --max-time 30 --fail-with-body ")], {
      encoding: "utf8",
    });
    expect(run.status, `${line}\n${run.stdout}${run.stderr}`).toBe(0);
  }
});

test("SIGTERM shuts down gracefully, leaves no process, and preserves the data", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  try {
    const first = await startCluster({ dataDir });
    const sent = await first.fetch("/topics/kept/values?key=k", { method: "POST", body: "still here" });
    expect(sent.status).toBe(201);
    const pids = pidsOf(first);
    await first.stop();
    expect(first.supervisor.exitCode).toBe(0);
    await waitFor(() => pids.every((pid) => !isAlive(pid)), { what: "every process to be gone" });
    await using second = await startCluster({ dataDir });
    const values = await (await second.fetch("/topics/kept/values")).text();
    expect(values.trim()).toBe("still here");
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
});

test("a SIGKILL of the supervisor leaves no process behind, not even a frozen one", async () => {
  await using cluster = await startCluster();
  const pids = pidsOf(cluster);
  expect((await cluster.control("/brokers/2/freeze")).status).toBe(200);
  process.kill(cluster.ready.pid, "SIGKILL");
  await waitFor(() => pids.every((pid) => !isAlive(pid)), { what: "every process to be gone", timeoutMs: 15_000 });
});

test("a port in use gives a clear error and exit code 1, and creates no directory", async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as { port: number };
  const parent = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  try {
    for (const flags of [[], ["--detach"]]) {
      const run = up(["--port", String(port), "--data-dir", join(parent, "new", "data"), ...flags]);
      expect(run.status).toBe(1);
      expect(run.output).toContain(String(port));
      expect(run.output).not.toMatch(/\n\s+at /);
      expect(readdirSync(parent)).toEqual([]);
    }
  } finally {
    server.close();
    rmSync(parent, { recursive: true, force: true });
  }
});

test("an unwritable data directory gives a clear error and exit code 1", () => {
  const parent = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  const file = join(parent, "file");
  writeFileSync(file, "in the way");
  const run = up(["--port", "0", "--data-dir", join(file, "data")]);
  expect(run.status).toBe(1);
  expect(run.output).toContain(join(file, "data"));
  expect(run.output).not.toMatch(/\n\s+at /);
  rmSync(parent, { recursive: true, force: true });
});

test("a data directory in use and a reduced broker count are rejected with a clear error", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  try {
    {
      await using cluster = await startCluster({ dataDir });
      const run = up(["--port", "0", "--data-dir", cluster.dataDir]);
      expect(run.status).toBe(1);
      expect(run.output).toMatch(/in use/);
    }
    const fewer = up(["--port", "0", "--data-dir", dataDir, "--brokers", "1"]);
    expect(fewer.status).toBe(1);
    expect(fewer.output).toMatch(/3 brokers/);
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
});

test.each([[[]], [["--detach"]]])("an invalid setting ends the start and leaves no data directory: %j", (flags) => {
  const parent = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  const env = { ...process.env, VITRINE_SET_LOG_RETENTION_MS: "abc" };
  const run = vitrineIn(env, ["up", "--brokers", "1", "--port", "0", "--data-dir", join(parent, "data"), ...flags]);
  const left = readdirSync(parent, { recursive: true });
  rmSync(parent, { recursive: true, force: true });
  expect(run.status).toBe(1);
  expect(run.output).toMatch(/^vitrine: .*VITRINE_SET_ variables: .*log\.retention\.ms/m);
  expect(left).toEqual([]);
});

test("an unknown setting fails the start", () => {
  const run = vitrineIn({ ...process.env, VITRINE_SET_NUM_PARTITONS: "3", VITRINE_SET_NUM_PARTITIONS: "3" }, [
    "exec",
    "--",
    process.execPath,
    "--version",
  ]);
  expect([run.status, run.output.match(/^vitrine: .*/gm)]).toEqual([
    1,
    [expect.stringContaining("_PARTITONS is not a broker setting; did you mean VITRINE_SET_NUM_PARTITIONS?")],
  ]);
});

test("binding beyond loopback is rejected without --insecure", () => {
  const run = up(["--port", "0", "--host", "0.0.0.0", "--data-dir", join(tmpdir(), "vitrine-never-made")]);
  expect(run.status).toBe(1);
  expect(run.output).toMatch(/--insecure/);
});

test.each([
  [["sttus"], "unknown command 'sttus'\n(Did you mean status?)"],
  [["consme", "orders", "--from-beginning"], "Did you mean consume?"],
  [["describe", "orders"], "Did you mean topics describe or groups describe or streams describe?"],
  [["topics", "lsit"], "Did you mean list?"],
  [["restart", "--alow-origin", "x"], "Did you mean --allow-origin?"],
  [["up", "3"], "up takes options only, not '3'"],
  [["start", "--prot", "3"], "Did you mean --port?"],
  [["exec", "sh", "-c", "true"], "put the command to run and its options after --"],
])("the invalid arguments %j get an error of at most three lines", (args, message) => {
  const { status, output } = vitrine(...args);
  expect(status).toBe(1);
  expect(output).toContain(message);
  expect(output).toMatch(/vitrine (up |exec |topics |restart )?--help` for usage/);
  expect(output.trimEnd().split("\n").length).toBeLessThanOrEqual(3);
});

test("the overview begins with the everyday commands, and gives the components one line", () => {
  const { output } = vitrine("--help");
  expect(output).toMatch(/print help\n\nEveryday commands:\n +up\|start /);
  expect(output.match(/^.*gateway.*$/gm)).toEqual([expect.stringMatching(/^Run a single component: broker, /)]);
});

test("--help exits 0 and names every flag", () => {
  const run = up(["--help"]);
  expect(run.status).toBe(0);
  for (const flag of [
    "--brokers",
    "--controllers",
    "--port",
    "--data-dir",
    "--host",
    "--rack-per-broker",
    "--restart",
    "--ready-file",
    "--help",
  ])
    expect(run.output).toContain(flag);
});

test("--brokers 5 --controllers 3 --rack-per-broker starts eight nodes", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "5", "--controllers", "3", "--rack-per-broker"] });
  expect(cluster.ready.brokers).toHaveLength(5);
  expect(cluster.ready.controllers).toHaveLength(3);
  const { data } = await cluster.json<{ data: { rack: string }[] }>("/brokers");
  expect(new Set(data.map((broker) => broker.rack)).size).toBe(5);
});

test("--restart on-crash restarts a killed broker", async () => {
  await using cluster = await startCluster({ args: ["--restart", "on-crash"] });
  const victim = cluster.ready.brokers[1]!;
  process.kill(victim.pid, "SIGKILL");
  await waitFor(
    async () => {
      const { data } = await cluster.json<{ data: { id: number; state: string; process: { pid: number } | null }[] }>(
        "/brokers",
      );
      const row = data.find((broker) => broker.id === victim.id);
      return row?.state === "active" && row.process !== null && row.process.pid !== victim.pid;
    },
    { what: "broker 2 to be back with a new process" },
  );
});
