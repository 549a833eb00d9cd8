/** A cluster that runs in the background, and one that runs for the duration of a command. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { OUTPUT_BYTES_MAX } from "../../../apps/server/src/supervisor/output-rotation.ts";
import { type ReadyFile, waitFor } from "../../fixtures/cluster/cluster.ts";
import { startProgram } from "../../fixtures/cluster/command-line.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const ENTRY = await vitrineEntry();
const dataDir = mkdtempSync(join(tmpdir(), "vitrine-lifecycle-"));

afterAll(() => {
  vitrine("down", "--data-dir", dataDir);
  rmSync(dataDir, { recursive: true, force: true, maxRetries: 20 });
});

function vitrine(...args: readonly string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [ENTRY, ...args], { encoding: "utf8", timeout: 40_000 });
}

test("up --detach waits until the cluster is ready, status finds it, and down waits for its exit", async () => {
  const where = ["--data-dir", dataDir];
  expect(vitrine("status", ...where).status).toBe(1);
  const readyFile = join(dataDir, "ready.json");
  const log = join(dataDir, "logs", "up.log");
  mkdirSync(join(dataDir, "logs"));
  writeFileSync(log, Buffer.alloc(OUTPUT_BYTES_MAX));
  const up = vitrine("up", "--detach", "--brokers", "1", "--port", "0", "--ready-file", readyFile, ...where);
  expect([up.status, up.stderr]).toEqual([0, ""]);
  const ready = JSON.parse(readFileSync(readyFile, "utf8")) as { gateway: string };
  expect(up.stdout).toContain(`down --data-dir ${dataDir}`);
  await waitFor(() => readFileSync(log).length < OUTPUT_BYTES_MAX, { what: "the rotation of up.log" });

  const status = vitrine("status", "--json", ...where);
  const found = JSON.parse(status.stdout) as { state: string; gateway: string };
  expect([status.status, found.state, found.gateway]).toEqual([0, "running", ready.gateway]);
  expect((await fetch(`${found.gateway}/topics`)).status).toBe(200);

  const again = vitrine("up", "--detach", "--port", "0", ...where);
  expect([again.status, again.stderr]).toEqual([1, expect.stringContaining("is in use by another cluster")]);

  const copy = `${dataDir}-copy`;
  cpSync(dataDir, copy, { recursive: true });
  expect([vitrine("status", "--data-dir", copy).status, vitrine("down", "--data-dir", copy).status]).toEqual([1, 0]);
  rmSync(copy, { recursive: true, force: true });
  expect((await fetch(`${found.gateway}/topics`)).status).toBe(200);

  expect(vitrine("down", ...where).status).toBe(0);
  await expect(fetch(found.gateway)).rejects.toThrow("fetch failed");
  expect([vitrine("status", ...where).status, vitrine("down", ...where).status]).toEqual([1, 0]);
});

test("exec runs a command with its own cluster, returns its exit code, and cleans up", () => {
  const program = `fetch(process.env.VITRINE_URL + "/topics/orders/values", { method: "POST", body: "x" }).then(async (sent) => {
    const { data } = await (await fetch(process.env.VITRINE_URL + "/brokers")).json();
    console.log(JSON.stringify([sent.status, process.env.KAFKA_BOOTSTRAP_SERVERS, data[0].process.pid]));
    process.exit(7);
  })`;
  const run = vitrine("exec", "--", process.execPath, "-e", program);
  expect([run.status, run.stderr]).toEqual([7, ""]);
  const [sent, bootstrapServers, pid] = JSON.parse(run.stdout) as [number, string, number];
  expect([sent, bootstrapServers]).toEqual([201, expect.stringMatching(/^127\.0\.0\.1:\d+$/)]);
  expect(() => process.kill(pid, 0)).toThrow("ESRCH");
  expect(vitrine("exec", "--", "no-such-program").status).toBe(127);
});

test("loopback requests bypass the proxy, and the command of exec keeps the user's proxy settings", async () => {
  let proxied = 0;
  await using proxy = createServer((socket) => {
    proxied += 1;
    socket.destroy();
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const http_proxy = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const env = { NODE_USE_ENV_PROXY: "1", http_proxy, no_proxy: "example.org" };
  const script = `echo "$no_proxy" && echo seven | "$0" "$1" produce orders && "$0" "$1" sql "SHOW TOPICS;"`;
  const args = [ENTRY, "exec", "--topic", "orders", "--", "sh", "-c", script, process.execPath, ENTRY];
  const run = startProgram(process.execPath, args, { env });
  run.child.stdin.end();
  const { code, stdout, stderr } = await run.finished;
  expect([code, proxied, stdout], stderr).toEqual([0, 0, expect.stringMatching(/^example\.org\n.*orders/s)]);
});

test.each([
  ["SIGINT", 130],
  ["SIGTERM", 143],
] as const)("exec that gets %s during start-up exits silently with %d", async (signal, status) => {
  const TMPDIR = mkdtempSync(join(tmpdir(), "vitrine-exec-"));
  const run = spawn(process.execPath, [ENTRY, "exec", "--", "no-such-program"], {
    env: { ...process.env, TMPDIR },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  for (const pipe of [run.stdout, run.stderr]) pipe.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const ended = once(run, "close");
  const inUse = () => readdirSync(TMPDIR).some((name) => name.startsWith("vitrine-ephemeral-"));
  await waitFor(inUse, { what: "the cluster to begin" });
  run.kill(signal);
  expect([...(await ended), output]).toEqual([status, null, ""]);
  expect(inUse()).toBe(false);
  rmSync(TMPDIR, { recursive: true, force: true });
});

test("a cluster ends with the package manager that started it, even when that is killed", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-npm-"));
  const readyFile = join(dir, "ready.json");
  const start = `"${process.execPath}" "${ENTRY}" up --ephemeral --brokers 1 --port 0 --ready-file ready.json`;
  writeFileSync(join(dir, "package.json"), JSON.stringify({ scripts: { start } }));
  const npm = spawn("npm", ["start"], { cwd: dir, stdio: "ignore" });
  await waitFor(() => existsSync(readyFile), { what: "the cluster to be ready" });
  const { gateway } = JSON.parse(readFileSync(readyFile, "utf8")) as ReadyFile;
  expect((await fetch(`${gateway}/topics`)).status).toBe(200);
  npm.kill("SIGKILL");
  const refused = () =>
    fetch(gateway).then(
      () => false,
      () => true,
    );
  await waitFor(refused, { what: "the cluster to end" });
  await waitFor(() => !existsSync(readyFile), { what: "its end to be in order" });
  rmSync(dir, { recursive: true, force: true });
});
