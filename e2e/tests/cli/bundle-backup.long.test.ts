/** `status` and `backup` for a bundle, and its restore after all hosts are lost. The hosts are loopback addresses. */
import { randomInt } from "node:crypto";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { tlsFetch } from "@vitrine/security/authentication";
import { afterAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { codeBlocks, commandLine, type Started } from "../../fixtures/cluster/command-line.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const PARTITIONS = [0, 1, 2];
const SLOWLY = { everyMs: 500, timeoutMs: 120_000 };
const dir = mkdtempSync(join(tmpdir(), "vitrine-bundle-backup-"));
const { run, start, shell } = await commandLine(() => ({ cwd: dir }));
// The addresses are this test's own, and the ports are below those that other tests bind on all addresses.
const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
const hosts = [1, 2, 3].map((id) => `${subnet}.${id}`);
const [first, , third] = hosts as [string, string, string];
const port = bundlePort();
const brokers = new Map<string, Started>();

function install(host: string): void {
  cpSync(join(dir, "bundle", host), join(dir, host), { recursive: true });
  brokers.set(host, start(["broker", "--config", join(host, "broker.json")]));
}

async function lose(host: string): Promise<void> {
  brokers.get(host)?.child.kill("SIGKILL");
  await brokers.get(host)?.finished;
  rmSync(join(dir, host), { recursive: true, force: true, maxRetries: 3 });
}

afterAll(async () => {
  await Promise.all(hosts.map(lose));
  rmSync(dir, { recursive: true, force: true });
});

async function call(method: string, path: string, json?: object) {
  const read = (name: string) => readFileSync(join(dir, "bundle/operator/security", name), "utf8");
  const authorization = `Basic ${btoa(`admin:${JSON.parse(read("admin.json")).password}`)}`;
  const init = { method, headers: { authorization }, ...(json && { body: JSON.stringify(json) }) };
  const response = await tlsFetch({ ca: read("ca.pem") })(`https://${first}:${port + 12}${path}`, init).catch(
    () => null,
  );
  return { status: response?.status, text: (await response?.text()) ?? "" };
}

async function until(path: string, expected: RegExp): Promise<string> {
  let text = "";
  const what = () => `${expected} from ${path}, not ${text}`;
  await waitFor(async () => expected.test(({ text } = await call("GET", path)).text), { what, ...SLOWLY });
  return text;
}

const untilComplete = () => until("/cluster", /"brokers_active":3,.*"under_replicated":0,"leaderless":0/);

test("a backup under load restores partitions, offsets and settings after all hosts are lost (BK1 BK3 BK7)", async ({
  skip,
}) => {
  skip(process.platform !== "linux", "needs several loopback addresses");
  await run(["bundle", ...hosts.flatMap((host) => ["--host", host]), "--port", String(port), "--out", "bundle"]);
  hosts.forEach(install);
  await untilComplete();
  expect((await call("PUT", "/topics/orders", { partitions: 3, replication: 3 })).status).toBe(201);
  expect((await call("PUT", "/topics/single", { partitions: 3, replication: 1 })).status).toBe(201);
  const config = join(dir, third, "broker.json");
  writeFileSync(config, readFileSync(config, "utf8").replace("{", '{"num.partitions": "7",'));

  // Each write follows the previous one's acknowledgement, so a consistent copy has a prefix of them.
  const targets = ["orders", "single"].flatMap((topic) =>
    PARTITIONS.map((n) => `/topics/${topic}/values?partition=${n}`),
  );
  const load = { rounds: 0, isRunning: true };
  const writer = (async () => {
    for (; load.isRunning; load.rounds++) {
      for (const target of targets) expect(await call("POST", target, [load.rounds])).toMatchObject({ status: 201 });
      const commit = () => call("PUT", "/groups/billing/offsets", { orders: { 0: load.rounds + 1 } });
      await waitFor(async () => (await commit()).status === 200, { what: "the commit", ...SLOWLY });
      await delay(50);
    }
  })();
  await Promise.race([writer, waitFor(() => load.rounds >= 3, { what: "writes", ...SLOWLY })]);
  const acknowledged = load.rounds;
  const [backup = "", restore = ""] = codeBlocks("backup.md", "sh")
    .filter((block) => block.includes("bundle"))
    .map((block) => block.replaceAll("/backup/", ""));
  const saved = await shell(backup, dir);
  load.isRunning = false;
  await writer;
  expect(saved.code, saved.stderr).toBe(0);
  // The printed steps are those of the manual, which run below.
  for (const steps of [saved.stdout, restore])
    expect(steps).toMatch(/cp -a .*monday"? bundle\s.* bundle --out bundle/s);

  const identity = () =>
    ["security/ca.pem", "cluster-secret"].map((name) => readFileSync(join(dir, first, name), "utf8"));
  const [ca, secret = ""] = identity();
  await Promise.all(hosts.map(lose));
  expect(await shell(restore, dir)).toMatchObject({ code: 0, stdout: expect.stringContaining("Restored from") });
  hosts.forEach(install);
  expect(identity()).toEqual([ca, expect.not.stringContaining(secret)]);
  expect(readFileSync(config, "utf8")).toContain('"num.partitions": "7"');
  const isReady = () => hosts.every((host) => brokers.get(host)!.stdout().includes('"msg":"ready"'));
  await waitFor(isReady, { what: "the restored brokers", ...SLOWLY });
  await untilComplete();
  // One new history began with the backup, and another with the restore.
  const { partitions } = JSON.parse(await until("/topics/orders", /leader_epoch/));
  expect(partitions[0].leader_epoch).toBeGreaterThan(2_000_000);
  const counts: number[] = [];
  for (const target of targets) {
    expect(await call("POST", target, ["end"])).toMatchObject({ status: 201 });
    const values = (await until(`${target.replace("partition", "partitions")}&limit=10000`, /\["end"\]/))
      .split("\n")
      .slice(0, -2);
    expect(values).toEqual(values.map((_, n) => `[${n}]`));
    counts.push(values.length);
  }
  const committed: number = JSON.parse(await until("/groups/billing/offsets", /"orders"/)).offsets.orders[0];
  expect(committed).toBeGreaterThanOrEqual(acknowledged);
  expect([...counts, committed]).toEqual([...counts, committed].toSorted((a, b) => b - a));
  expect(counts[0]).toBeLessThanOrEqual(committed + 1);
}, 400_000);

test("BK2 BK4 with a host down, status names it, and a backup fails only if it would omit a partition", async ({
  skip,
}) => {
  skip(process.platform !== "linux", "needs several loopback addresses");
  expect((await call("POST", "/backups")).status).toBe(403);
  await lose(third);
  await until("/cluster", /"quorum":true.*"brokers_active":2,.*"leaderless":1/);
  const status = await run(["status", "--data-dir", "bundle/operator", "--json"]);
  expect([status.code, JSON.parse(status.stdout)]).toMatchObject([
    0,
    {
      state: "running",
      hosts: [true, true, false].map((ready) => ({ broker: { ready } })),
      partitions: { leaderless: 1 },
    },
  ]);
  expect(await run(["status", "--data-dir", join("bundle", third)])).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(`2 of 3 brokers are ready.\nThis host, ${third}, is not ready.`),
  });

  const backup = () => run(["backup", "tuesday", "--data-dir", first]);
  expect(await backup()).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/no reachable host leads single-\d,/),
  });
  expect(existsSync(join(dir, "tuesday"))).toBe(false);
  await call("DELETE", "/topics/single");
  await until("/cluster", /"leaderless":0/);
  expect(await backup()).toMatchObject({ code: 0, stderr: expect.stringMatching(/restored empty.*new CA/s) });
  expect((await run(["verify", join("tuesday", first, "data")])).code).toBe(0);
}, 400_000);
