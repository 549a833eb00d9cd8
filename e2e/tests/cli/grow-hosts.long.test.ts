/** A bundle grows from three hosts to four and shrinks again, under load. The hosts are loopback addresses. */
import { randomInt } from "node:crypto";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tlsFetch } from "@vitrine/security/authentication";
import { afterAll, beforeEach, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine, type Started, startProgram } from "../../fixtures/cluster/command-line.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const PARTITIONS = [0, 1, 2, 3];
const BALLAST_RECORDS = 8;
const SLOWLY = { everyMs: 300, timeoutMs: 60_000 };
const [CRAWL, FAST] = [
  ["--throttle", "1000"],
  ["--throttle", "100000000"],
];
const dir = mkdtempSync(join(tmpdir(), "vitrine-grow-hosts-"));
const security = join(dir, "bundle/operator/security");
// A broker that a busy machine fences would be left out of a plan. Killed ones are fenced at once.
const env = { VITRINE_SET_BROKER_SESSION_TIMEOUT_MS: "20000" };
const { run, start } = await commandLine(() => ({ cwd: dir, env }));
// The addresses are this test's own, and the ports are below those that other tests bind on all addresses.
const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
const port = bundlePort();
const hostOf = (id: number) => `${subnet}.${id}`;
const url = `https://${hostOf(1)}:${port + 12}`;
const nodes = new Map<number, Started>();
let writer: Started;

/** Only host 4 runs a gateway and services, to save memory. */
function launch(id: number): void {
  const host = hostOf(id);
  if (!existsSync(join(dir, host))) cpSync(join(dir, "bundle", host), join(dir, host), { recursive: true });
  nodes.set(id, start(id === 4 ? ["host", host] : ["broker", "--config", join(host, "broker.json")]));
}

async function stop(started: Started | undefined, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
  started?.child.kill(signal);
  await started?.finished;
}

const password = (): string => JSON.parse(readFileSync(join(security, "admin.json"), "utf8")).password;
const brokers = (...args: string[]) =>
  start(["brokers", ...args, "--url", url, "--user", "admin", "--ca-file", join(security, "ca.pem")], {
    env: { VITRINE_PASSWORD: password() },
  });

async function succeed({ finished }: Started): Promise<string> {
  const { code, stdout, stderr } = await finished;
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

async function call(method: string, path: string, json?: object): Promise<string> {
  const headers = { authorization: `Basic ${btoa(`admin:${password()}`)}` };
  const send = tlsFetch({ ca: readFileSync(join(security, "ca.pem"), "utf8") });
  return send(url + path, { method, headers, ...(json && { body: JSON.stringify(json) }) })
    .then((response) => response.text())
    .catch(String);
}

async function until(read: () => string | Promise<string>, expected: RegExp): Promise<void> {
  let text = "";
  await waitFor(async () => expected.test((text = await read())), { what: () => `${expected} in ${text}`, ...SLOWLY });
}

const get = async (path: string) => JSON.parse(await call("GET", path));
const untilComplete = (n: number) =>
  until(
    () => call("GET", "/cluster"),
    RegExp(`"brokers":${n},"brokers_active":${n},.*"under_replicated":0,"leaderless":0`),
  );
const acknowledged = () => writer.stdout().split("\n").slice(0, -1);

async function untilWritten(): Promise<void> {
  const from = writer.stdout().length;
  for (const partition of PARTITIONS) await until(() => writer.stdout().slice(from), RegExp(`${partition}:`));
}

async function statusIds(dataDir: string): Promise<number[]> {
  const { hosts } = JSON.parse(await succeed(start(["status", "--data-dir", dataDir, "--json"])));
  return hosts.map(({ id }: { id: number }) => id);
}

async function expectIntact(): Promise<void> {
  const written = acknowledged();
  const stored: string[] = [];
  for (const partition of PARTITIONS) {
    stored.push(...(await call("GET", `/topics/orders/partitions/${partition}/values?limit=10000`)).split("\n"));
    expect(await call("GET", `/topics/ballast/partitions/${partition}/records/${BALLAST_RECORDS - 1}`)).toContain(
      "xxx",
    );
  }
  expect(new Set(written).difference(new Set(stored))).toEqual(new Set());
  expect(new Set(stored.filter(Boolean)).size).toBe(stored.filter(Boolean).length);
  expect(await get("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 1 } } });
  expect(await get("/topics/orders")).toMatchObject({ partitions: PARTITIONS.map(() => ({ isr: { length: 3 } })) });
  expect(await get("/reassignments")).toMatchObject({ partitions: 0, throttled_topics: [] });
}

beforeEach(({ skip }) => skip(process.platform !== "linux", "needs several loopback addresses"));
afterAll(async () => {
  await stop(nodes.get(4), "SIGTERM");
  await Promise.all([writer, ...nodes.values()].map((one) => stop(one)));
  rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
});

test("a fourth host takes its share, although the server that started the moves is killed", async () => {
  await run(["bundle", ...[1, 2, 3].flatMap((id) => ["--host", hostOf(id)]), "--port", `${port}`, "--out", "bundle"]);
  [1, 2, 3].forEach(launch);
  await untilComplete(3);
  for (const topic of ["orders", "ballast"]) await call("PUT", `/topics/${topic}`, { partitions: PARTITIONS.length });
  for (const partition of PARTITIONS)
    for (let n = 0; n < BALLAST_RECORDS; n++)
      await call("POST", `/topics/ballast/values?partition=${partition}`, ["x".repeat(500_000)]);
  const script = join(import.meta.dirname, "../../fixtures/workloads/secure-writer.ts");
  const servers = (await get("/brokers")).data.map(({ kafka }: { kafka: string }) => kafka).join();
  writer = startProgram(process.execPath, [script, security, servers, "orders", `${PARTITIONS.length}`]);
  await untilWritten();
  await until(() => call("PUT", "/groups/billing/offsets", { orders: { 0: 1 } }), /"orders"/);

  await succeed(start(["bundle", "--add-host", hostOf(4), "--out", "bundle"]));
  expect(await statusIds("bundle")).toEqual([1, 2, 3, 4]);
  const { stderr: awaited } = await run(["wait", "--data-dir", "bundle", "--timeout", "0"]);
  expect([3, 4].map((id) => awaited.includes(`${hostOf(id)}:`))).toEqual([true, false]);
  launch(4);
  await until(nodes.get(4)!.stdout, /The host is ready/);
  expect(await statusIds(hostOf(2))).toEqual([1, 2, 3, 4]);
  expect(await succeed(start(["brokers", "balance", "--data-dir", hostOf(4)]))).toMatch(/^4 +0 -> [1-9]/m);
  expect(await get("/brokers/4")).toMatchObject({ replicas: 0 });

  const balance = brokers("balance", "--execute", ...CRAWL);
  await until(balance.stderr, /left/);
  await stop(nodes.get(1));
  await untilWritten();
  launch(1);
  await until(() => call("GET", "/reassignments"), /"partitions":[1-9]/);
  await until(nodes.get(1)!.stdout, /"msg":"ready"/);
  await succeed(brokers("balance", "--execute", ...FAST));
  await succeed(balance);
  await untilComplete(4);
  const counts = (await get("/brokers")).data.map(({ replicas }: { replicas: number }) => replicas);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
  expect((await get("/brokers/4")).leaders).toBeGreaterThan(0);
  await untilWritten();
  await expectIntact();
}, 400_000);

test("M171 it is removed, although its broker, the controller and the command are killed during the drain", async () => {
  const interrupted = brokers("remove", "4", ...CRAWL);
  await until(interrupted.stderr, /left/);
  await stop(interrupted);
  expect(await call("DELETE", "/brokers/4")).toContain("broker-not-drained");
  const { controller } = await get("/cluster");
  const status = JSON.parse(await succeed(start(["status", "--data-dir", hostOf(4), "--json"])));
  process.kill(status.brokers[0].pid, "SIGKILL");
  await stop(nodes.get(controller));
  launch(controller);
  await until(nodes.get(4)!.stdout, /Restarted/);
  await until(nodes.get(controller)!.stdout, /"msg":"ready"/);
  await until(() => call("GET", "/brokers/4/drain"), /"state":"draining"/);

  const removal = start(["brokers", "remove", "4", "--data-dir", hostOf(4), ...FAST]);
  await succeed(removal);
  expect(removal.stderr()).toContain("Removal revokes nothing");
  await until(() => readFileSync(join(dir, hostOf(4), "logs/broker-4.log"), "utf8"), /was removed from the cluster/);
  await untilComplete(3);
  expect(await statusIds("bundle")).toEqual([1, 2, 3]);
  expect((await run(["status", "--data-dir", hostOf(4)])).stdout).toContain("was removed from the cluster");
  await stop(nodes.get(4), "SIGTERM");
  expect((await run(["wait", "--data-dir", hostOf(4), "--timeout", "0"])).stderr).toContain(`${hostOf(4)}:`);
  launch(4);
  await until(nodes.get(4)!.stdout, /Broker 4 was removed from the cluster/);
  await stop(nodes.get(4), "SIGTERM");
  await untilWritten();
  await expectIntact();
}, 400_000);

test("a lost host is removed unless it has a last copy, and a backup has exactly the current hosts", async () => {
  await stop(writer);
  await succeed(start(["bundle", "--add-host", hostOf(5), "--out", "bundle"]));
  launch(5);
  await untilComplete(4);
  await succeed(brokers("balance", "--execute"));
  await call("PUT", "/topics/single", { assignments: { 0: [5] } });
  await call("POST", "/topics/single/values", ["only copy"]);
  await succeed(start(["backup", "saved", "--data-dir", hostOf(2)]));
  expect([3, 4, 5].map((id) => existsSync(join(dir, "saved", hostOf(id))))).toEqual([true, false, true]);

  await stop(nodes.get(5));
  await until(() => call("GET", "/cluster"), /"leaderless":1/);
  expect((await brokers("remove", "5").finished).stderr).toContain("last copy of 1 offline partition: single-0");
  expect(await get("/brokers/5/drain")).toMatchObject({ state: "none" });
  await call("DELETE", "/topics/single");
  await succeed(brokers("remove", "5", ...FAST));
  await untilComplete(3);
  await expectIntact();

  await Promise.all([...nodes.values()].map((one) => stop(one)));
  for (const name of ["bundle", ...[1, 2, 3, 5].map(hostOf)]) rmSync(join(dir, name), { recursive: true });
  cpSync(join(dir, "saved"), join(dir, "bundle"), { recursive: true });
  await succeed(start(["bundle", "--out", "bundle"]));
  [1, 2, 3, 5].forEach(launch);
  for (const id of [1, 2, 3, 5]) await until(nodes.get(id)!.stdout, /"msg":"ready"/);
  await untilComplete(4);
  expect(await statusIds(hostOf(5))).toEqual([1, 2, 3, 5]);
  expect(await call("GET", "/topics/single/values")).toContain("only copy");
  await expectIntact();
}, 400_000);
