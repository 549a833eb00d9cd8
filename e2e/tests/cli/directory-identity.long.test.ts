/** Directories that are swapped or lost, or have lost their cluster.json. */
import { randomInt } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { codeBlocks, commandLine, type Started } from "../../fixtures/cluster/command-line.ts";
import { createTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { tlsFetch } from "@vitrine/security/authentication";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const { run, start } = await commandLine(() => ({}));

function temporary(): string {
  const path = mkdtempSync(join(tmpdir(), "vitrine-identity-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true, maxRetries: 20 }));
  return path;
}

function swap(a: string, b: string): void {
  renameSync(a, `${a}.swapped`);
  renameSync(b, a);
  renameSync(`${a}.swapped`, b);
}

const filesOf = (dir: string) => readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), "base64")]);
const FOREIGN = /belongs to node 2 of cluster \S+, not to node 1 of cluster/;

test("ND2 ND5 up, broker, recover and a restart reject swapped directories, and up rejects lost ones", async () => {
  const dataDir = temporary();
  const dirs = [1, 2].map((id) => join(dataDir, `broker-${id}`)) as [string, string];
  const up = (brokers = 2) => startCluster({ dataDir, args: ["--brokers", String(brokers)] });
  {
    await using cluster = await up();
    await createTopic(cluster, "audit", { assignments: { 0: [1] } });
    await produce(cluster, "audit", "kept");
    for (const id of [2, 1]) await cluster.control(`/brokers/${id}/kill`);
    swap(...dirs);
    const config = readFileSync(join(dirs[0], "broker.json"), "utf8");
    expect(await (await cluster.control("/brokers/1/restart")).text()).toMatch(FOREIGN);
    expect(readFileSync(join(dirs[0], "broker.json"), "utf8")).toBe(config);
  }
  const state = () => [readFileSync(join(dataDir, "cluster.json"), "utf8"), ...dirs.map(filesOf)];
  const before = state();
  for (const brokers of [2, 3]) await expect(up(brokers)).rejects.toThrow(FOREIGN);
  for (const args of [
    ["recover", dataDir, "--yes"],
    ["broker", "--config", join(dirs[1], "broker.json")],
  ])
    expect(await run(args)).toMatchObject({ code: 1, stderr: expect.stringMatching(FOREIGN) });
  expect(state()).toEqual(before);

  swap(...dirs);
  {
    await using cluster = await up();
    expect(await valuesOf(cluster, "audit")).toEqual(["kept"]);
  }
  for (const dir of dirs) rmSync(dir, { recursive: true });
  await expect(up()).rejects.toThrow(/has run before.*delete \S+established/);
  rmSync(join(dataDir, "established"));
  await using empty = await up();
  expect((await empty.fetch("/topics/audit")).status).toBe(404);
}, 300_000);

test("ND4 a secured directory without cluster.json starts again with the file from the manual", async () => {
  const dataDir = temporary();
  {
    await using cluster = await startCluster({ dataDir, secure: true, args: ["--brokers", "1"] });
    await produce(cluster, "salaries", "confidential");
  }
  const file = join(dataDir, "cluster.json");
  rmSync(file);
  const { code, stderr } = await run(["up", "--port", "0", "--data-dir", dataDir]);
  expect([code, stderr]).toEqual([1, expect.stringContaining("cluster.json is missing")]);

  const clusterId = /of cluster (\S+), which last ran with security\./.exec(stderr)![1];
  const template = JSON.parse(codeBlocks("backup.md", "json")[0]!) as object;
  writeFileSync(file, JSON.stringify({ ...template, clusterId, brokers: [1], voters: [1] }));
  await using cluster = await startCluster({ dataDir });
  expect((await fetch(`${cluster.url}/topics`)).status).toBe(401);
  expect(await valuesOf(cluster, "salaries")).toEqual(["confidential"]);
}, 300_000);

test("ND2 ND6 hosts reject each other's data, and wait if all have lost theirs", async ({ skip }) => {
  skip(process.platform !== "linux", "needs several loopback addresses");
  const out = temporary();
  const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
  const names = [1, 2, 3].map((id) => `${subnet}.${id}`);
  const port = String(bundlePort());
  await run(["bundle", ...names.flatMap((name) => ["--host", name]), "--port", port, "--out", out]);
  const dataOf = (at: number) => join(out, names[at]!, "data");
  let hosts: Started[] = [];
  const startAll = () => (hosts = names.map((name) => start(["host", join(out, name)])));
  const stopAll = () => Promise.all(hosts.map(({ child, finished }) => (child.kill("SIGTERM"), finished)));
  const untilAll = (text: string) =>
    waitFor(() => hosts.every(({ stdout }) => stdout().includes(text)), {
      what: () => `${text} in\n${hosts.map(({ stdout, stderr }) => stdout() + stderr()).join("\n")}`,
      timeoutMs: 120_000,
    });
  const call = async (path: string, init: { method?: string; body?: string } = {}) => {
    const read = (name: string) => readFileSync(join(out, "operator/security", name), "utf8");
    const headers = { authorization: `Basic ${btoa(`admin:${JSON.parse(read("admin.json")).password}`)}` };
    const url = `https://${names[1]}:${Number(port) + 12}/topics/orders${path}`;
    return (await tlsFetch({ ca: read("ca.pem") })(url, { ...init, headers })).text();
  };
  const expectKept = () => expect.poll(() => call("/values"), { timeout: 60_000 }).toContain("kept");
  try {
    startAll();
    await untilAll("The host is ready.");
    await call("", { method: "PUT", body: '{"partitions":1}' });
    await call("/values", { method: "POST", body: '["kept"]' });
    await expectKept();
    await stopAll();
    swap(dataOf(0), dataOf(1));
    expect(await run(["host", join(out, names[0]!)])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(FOREIGN),
    });
    const status = async (...flags: string[]) =>
      (await run(["status", "--data-dir", join(out, names[0]!), ...flags])).stdout;
    expect(/^It failed at .*/m.exec(await status())?.[0]).toMatch(FOREIGN);
    expect(JSON.parse(await status("--json")).last_failure.message).toMatch(FOREIGN);
    swap(dataOf(0), dataOf(1));

    const certificate = join(out, names[0]!, "security/node-1.pem");
    renameSync(certificate, join(out, "moved.pem"));
    expect(await run(["host", join(out, names[0]!)])).toMatchObject({ code: 1 });
    expect(await status()).toMatch(/is not ready\.\nIt failed at .*node-1\.pem/);
    renameSync(join(out, "moved.pem"), certificate);

    for (const at of [0, 1, 2]) renameSync(dataOf(at), `${dataOf(at)}.lost`);
    startAll();
    await untilAll("It waits for another voter");
    const isWaiting = (name: string, at: number) =>
      readFileSync(join(out, name, `logs/broker-${at + 1}.log`), "utf8").includes("waiting for another voter");
    await waitFor(() => names.every(isWaiting), { what: "the nodes to wait" });
    renameSync(`${dataOf(0)}.lost`, dataOf(0));
    await untilAll("The host is ready.");
    await expectKept();
    await stopAll();
    expect(JSON.parse(await status("--json"))).not.toHaveProperty("last_failure");

    startAll();
    await untilAll("The host is ready.");
    const configFile = join(out, names[0]!, "broker.json");
    const config = readFileSync(configFile, "utf8");
    const { brokers } = JSON.parse(await status("--json"));
    writeFileSync(configFile, JSON.stringify({ ...JSON.parse(config), "num.partitions": "many" }));
    process.kill(brokers[0].pid, "SIGKILL");
    await expect
      .poll(() => status(), { timeout: 60_000 })
      .toMatch(/^It failed at .*broker 1 exited .*num\.partitions/m);
    writeFileSync(configFile, config);
    await waitFor(() => hosts[0]!.stdout().includes("Restarted broker 1."), { what: "the restart", timeoutMs: 90_000 });
    await stopAll();
    expect(await status()).not.toContain("It failed at");
  } finally {
    await stopAll();
  }
}, 400_000);
