/** Follows the advice of restored and rebuilt hosts. The hosts are loopback addresses, and the tests share them. */
import { randomInt } from "node:crypto";
import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tlsFetch } from "@vitrine/security/authentication";
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { commandLine, type Started } from "../../fixtures/cluster/command-line.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

vi.setConfig({ testTimeout: 400_000 });
const POLL = { timeout: 90_000, interval: 500 };
const ALL = [1, 2, 3, 4];
const TOPICS = { voters: [3, 2, 1], shared: [1, 2, 4], added: [4, 2, 3], solo: [3] };
// The space shows that printed paths are quoted.
const dir = mkdtempSync(join(tmpdir(), "vitrine history-"));
const cli = await commandLine(() => ({ cwd: dir }));
const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
const host = (id: number) => `${subnet}.${id}`;
const port = bundlePort();
const nodes = new Map<number, Started>();
let written = "";

function start(...ids: number[]): void {
  for (const id of ids) nodes.set(id, cli.start(["broker", "--config", join(host(id), "broker.json")]));
}

async function kill(...ids: number[]): Promise<void> {
  for (const id of ids) nodes.get(id)?.child.kill("SIGKILL");
  for (const id of ids) await nodes.get(id)?.finished;
}

function replace(to: string, from?: string): void {
  rmSync(join(dir, to), { recursive: true, force: true, maxRetries: 3 });
  if (from) cpSync(join(dir, from), join(dir, to), { recursive: true });
}

function setData(ids: number[], from?: string): void {
  for (const id of ids) replace(join(host(id), "data"), from && join(from, host(id), "data"));
}

async function call(method: string, path: string, json?: unknown, to = port + 12): Promise<string> {
  const read = (name: string) => readFileSync(join(dir, "bundle/operator/security", name), "utf8");
  const authorization = `Basic ${btoa(`admin:${JSON.parse(read("admin.json")).password}`)}`;
  const init = { method, headers: { authorization }, ...(json !== undefined && { body: JSON.stringify(json) }) };
  const response = await tlsFetch({ ca: read("ca.pem") })(`https://${host(2)}:${to}${path}`, init);
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

const untilCluster = (state: RegExp) => expect.poll(() => call("GET", "/cluster"), POLL).toMatch(state);
const values = async (topic: string) => (await call("GET", `/topics/${topic}/values`)).replaceAll(/\D/g, "");
const untilReady = (...ids: number[]) =>
  expect
    .poll(
      () =>
        ids
          .map((id) => nodes.get(id)!)
          .filter((node) => !node.stdout().includes('"msg":"ready"'))
          .map((node) => node.stdout()),
      POLL,
    )
    .toEqual([]);

/** Checks all replicated topics, and writes one more record to each topic. */
async function expectComplete(ids = ALL): Promise<void> {
  await untilReady(...ids);
  await untilCluster(/"under_replicated":0,"leaderless":0/);
  for (const topic of ["voters", "shared", "added"]) await expect.poll(() => values(topic), POLL).toBe(written);
  for (const topic of Object.keys(TOPICS)) await call("POST", `/topics/${topic}/values`, [written.length % 10]);
  written += written.length % 10;
}

async function exitOf(id: number): Promise<string> {
  await expect.poll(() => nodes.get(id)!.child.exitCode, POLL).not.toBeNull();
  return (await nodes.get(id)!.finished).stderr;
}

/** Runs one of the commands in a message. */
async function follow(message: string, at = 0, confirmation = ""): Promise<void> {
  const command = [...message.matchAll(/`[^`]*? (recover [^`]+)`/g)][at]?.[1];
  expect(await cli.shell(`npx vitrine ${command} ${confirmation}`, dir), message).toMatchObject({ code: 0 });
}

async function run(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await cli.run(args);
  return `${code}: ${stderr}${stdout}`;
}

beforeEach(({ skip }) => skip(process.platform !== "linux", "needs several loopback addresses"));
afterAll(async () => {
  await kill(...ALL);
  replace(".");
});

test("QV16 QV30 recover changes nothing beside a serving majority", async () => {
  await run("bundle", ...[1, 2, 3].flatMap((id) => ["--host", host(id)]), "--port", `${port}`, "--out", "bundle");
  await run("bundle", "--add-host", host(4), "--out", "bundle");
  for (const id of ALL) replace(host(id), join("bundle", host(id)));
  start(...ALL);
  await untilReady(...ALL);
  for (const [name, replicas] of Object.entries(TOPICS))
    await call("PUT", `/topics/${name}`, { assignments: { 0: replicas } });
  await expectComplete();
  expect(await run("backup", "monday", "--data-dir", "bundle/operator")).toMatch(/^0/);
  await kill(3);
  for (const id of [1, 3, 4]) expect(await run("recover", host(id), "--yes")).toMatch(/^1.*no rebuild is needed/);
  expect(await run("recover", host(3), "--rejoin")).toMatch(/^0.*Nothing conflicts/);
  expect(await run("recover", host(1), "--rejoin")).toMatch(/^1.*already running/);
  replace("copy", join("monday", host(3)));
  expect(await run("recover", "copy", "--rejoin")).toMatch(/^1.*copy theirs over it/);
  replace("copy/cluster-secret", join(host(1), "cluster-secret"));
  await follow(await run("recover", "copy", "--yes"));
  start(3);
  await expectComplete();
});

test("QV30 QV31 after a needless rebuild, a host rejoins with its unreplicated records", async () => {
  await kill(...ALL);
  for (let times = 0; times < 2; times++) expect(await run("recover", host(3), "--yes")).toMatch(/^0/);
  expect(await run("recover", host(3), "--rejoin")).toMatch(/^1.*start all the voters/);
  start(...ALL);
  for (let times = 0; times < 2; times++) await follow(await exitOf(3));
  start(3);
  await expectComplete();
  expect(await values("solo")).toBe(written);
  expect(ALL.map((id) => nodes.get(id)!.stdout()).join()).not.toMatch(/unclean/i);
});

test("QV17 QV31 two hosts from a backup rejoin the intact one", async () => {
  await kill(2, 3);
  setData([2, 3], "monday");
  expect(await run("recover", host(2), "--yes")).toMatch(/^1.*node 1 is running and may have newer data/s);
  start(2);
  const supervised = await run("host", host(3));
  expect(supervised).toMatch(/^1.*restored from a backup/);
  for (const message of [supervised, await exitOf(2)]) await follow(message);
  start(2, 3);
  await expectComplete();
  expect(await values("solo")).toBe("03");
});

test("QV18 QV32 an intact host keeps its records although a restored majority has served", async () => {
  await kill(...ALL);
  setData([2, 3], "monday");
  start(2, 3);
  await untilReady(2, 3);
  start(1);
  const message = await exitOf(1);
  expect(await run("recover", host(1), "--rejoin")).toMatch(/^1.*--accept-loss/);
  await kill(2, 3);
  setData([2, 3]);
  expect(await run("recover", host(1), "--dry-run")).toMatch(/Broker 4 has.*\n {2}shared: 0\n {2}added: 0\n/);
  for (let times = 0; times < 2; times++) await follow(message, 1, "--yes");
  start(...ALL);
  await expectComplete();
});

test.each(["gives up", "keeps"])("R19 a host %s the records that a majority of older copies lacks", async (choice) => {
  await kill(2, 3);
  for (const id of [2, 3]) replace(join("older", host(id)), host(id));
  start(2, 3);
  await expectComplete();
  await kill(...ALL);
  setData([2, 3], "older");
  start(2, 3);
  await untilReady(2, 3);
  // A later epoch than any that host 1 has seen.
  for (let times = 0; times < 2; times++) {
    await kill(2, 3);
    start(2, 3);
    await untilReady(2, 3);
  }
  start(1);
  expect(await exitOf(1)).toContain("committed records would be lost");
  if (choice === "gives up") {
    setData([1, 4]);
    start(1, 4);
    written = written.slice(0, -1);
    return expectComplete();
  }
  await kill(2, 3);
  setData([2, 3]);
  expect(await run("recover", host(1), "--yes")).toMatch(/^0/);
  start(...ALL);
  await expectComplete();
});

test("voters from before a rebuild report it, and rejoin with or without their logs (PB90 QV31 QV32)", async () => {
  await kill(...ALL);
  setData([2, 3], "older");
  start(2, 3);
  await untilReady(2, 3);
  start(1);
  const gateway = cli.start(["gateway", "--config", join(host(2), "gateway.json")]);
  onTestFinished(() => void gateway.child.kill());
  await expect.poll(() => call("GET", "/cluster/problems", undefined, port), POLL).toContain("history-conflict");
  await kill(2, 3);
  start(2, 3);
  await follow(await exitOf(2));
  await follow(await exitOf(3), 0, "--accept-loss");
  expect(existsSync(join(dir, host(3), "data"))).toBe(false);
  start(2, 3, 4);
  await expectComplete();
});

test("QV17 QV31 the host with newer data is rebuilt instead, and interrupted rejoins are harmless", async () => {
  await kill(2, 3);
  setData([2, 3], "monday");
  expect(await run("recover", host(2), "--yes")).toMatch(/^1.*node 1 is running.*on its directory instead/s);
  await kill(1);
  expect(await run("recover", host(1), "--yes")).toMatch(/^0/);
  start(1, 2, 3);
  for (const id of [2, 3]) {
    await follow(await exitOf(id), 0, "--dry-run");
    // The state after a crash between the rename and the second opening of the store.
    renameSync(join(dir, host(id), "data/metadata.db"), join(dir, host(id), "data/metadata.1.replaced"));
  }
  await follow(await exitOf(2));
  start(2, 3);
  await expectComplete();
});

test("DG35 an added host with a topic that the rebuild lacks exits, and rejoins with its records", async () => {
  await kill(1);
  await expect.poll(() => call("PUT", "/topics/later", { assignments: { 0: [4] } }), POLL).toBeDefined();
  await call("POST", "/topics/later/values", [1]);
  await kill(...ALL);
  setData([2, 3]);
  expect(await run("recover", host(1), "--yes")).toMatch(/^0/);
  start(...ALL);
  await follow(await exitOf(4));
  start(4);
  await expectComplete();
  expect(ALL.map((id) => nodes.get(id)!.stdout()).join()).not.toMatch(/(added|shared)-0 in an unclean/);
});

test("a host that has lost its directory returns another's, and starts empty", async () => {
  await kill(2, 3);
  const [own, other] = [join(dir, host(3), "data"), join(dir, host(2), "data")];
  setData([3]);
  renameSync(other, own);
  start(3);
  expect(await exitOf(3)).toMatch(/belongs to node 2.*return this one to its node/);
  renameSync(own, other);
  start(2, 3);
  await expectComplete();
});

test("BK7 a backup restores an added host, and omits a removed one", async () => {
  for (const ids of [ALL, [1, 2, 3]]) {
    if (ids !== ALL) {
      await call("PUT", "/brokers/4/drain", {});
      await expect.poll(() => call("DELETE", "/brokers/4"), POLL).toBeDefined();
    }
    replace("tuesday");
    expect(await run("backup", "tuesday", "--data-dir", "bundle/operator")).toMatch(/^0/);
    replace("bundle", "tuesday");
    expect(await run("bundle", "--out", "bundle")).toContain(`still running on ${ids.map(host).join(", ")}, and`);
    await kill(...ALL);
    for (const id of ids) replace(host(id), join("bundle", host(id)));
    start(...ids);
    await expectComplete(ids);
  }
});

test("an added host becomes a voter, and the source of a rebuild", async () => {
  await kill(...ALL);
  for (const id of ALL) replace(host(id), join("monday", host(id)));
  setData([1, 2, 3]);
  expect(await run("recover", host(4), "--yes")).toMatch(/^1.*controller.quorum.voters.*process.roles/);
  for (const id of ALL) {
    const file = join(dir, host(id), "broker.json");
    const settings = JSON.parse(readFileSync(file, "utf8")) as Record<string, string>;
    settings["controller.quorum.voters"] += `,4@${host(4)}:${settings["controller.quorum.voters"]!.split(":").at(-1)}`;
    writeFileSync(file, JSON.stringify({ ...settings, "process.roles": "broker,controller" }));
  }
  expect(await run("recover", host(4), "--yes")).toMatch(/^0/);
  start(...ALL);
  await expect.poll(() => Promise.all(["shared", "added"].map(values)), POLL).toEqual(["0", "0"]);
});
