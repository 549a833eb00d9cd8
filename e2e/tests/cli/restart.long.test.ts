/** `vitrine restart`, and the stored settings. The tests continue with one cluster. */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";

const PAGE = "http://localhost:5173";
const dir = mkdtempSync(join(tmpdir(), "vitrine restart-"));
const { run, start, shell } = await commandLine(() => ({ cwd: dir }));
let pickedPorts: number[] = [];

async function succeed(line: string, context = {}) {
  const result = await run(line.split(" "), "", context);
  expect(result.code, result.stdout + result.stderr).toBe(0);
  return result;
}
const readyText = () => readFileSync(join(dir, "ready.json"), "utf8");
const ready = () => JSON.parse(readyText()) as { pid: number; gateway: string; ksql: string };
const addresses = () => readyText().match(/127\.0\.0\.1:\d+/g);
const statusFor = async (origin: string) => (await fetch(`${ready().gateway}/topics`, { headers: { origin } })).status;

beforeAll(async () => {
  writeFileSync(join(dir, "sql.properties"), "");
  const options = `--topic once --allow-origin ${PAGE} --sql-config sql.properties --ready-file ready.json`;
  await succeed(`up --detach --brokers 1 --port 0 ${options}`, { env: { VITRINE_SET_NUM_PARTITIONS: "4" } });
});
afterAll(async () => {
  await run(["down"]);
  rmSync(dir, { recursive: true, force: true });
});

test("a restart from another directory keeps addresses, options and variables, and repeats --topic", async () => {
  const [before, { pid }] = [addresses(), ready()];
  await succeed("topics delete once");
  mkdirSync(join(dir, "other"));
  const { stdout } = await succeed("restart --json --data-dir ../data", { cwd: join(dir, "other") });
  expect(
    stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line).event),
  ).toContain("ready");
  expect(ready().pid).not.toBe(pid);
  expect([addresses(), await statusFor(PAGE)]).toEqual([before, 200]);
  expect(await (await fetch(`${ready().gateway}/topics/once`)).json()).toMatchObject({ partitions: { length: 4 } });
});

test.each([
  ["--allow-origin *", "must be one origin"],
  ["--connect-config missing", "missing"],
  ["--init missing", "Cannot read"],
  ["--controllers 3", "fixed at its first start"],
  ["--secure --tls-cert missing", "missing"],
  ["--forget prot", "did you mean port?"],
  ["--topic wide:1:2", "exceeds the broker count, 1"],
  ["--data-dir dtaa", "dtaa does not exist"],
  ["broker 1", "POST /brokers/ID/restart"],
  ["--port TAKEN", "in use by another process"],
])("restart %s is rejected before the cluster stops", async (line, message) => {
  await using other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  const args = line.replace("TAKEN", String((other.address() as AddressInfo).port)).split(" ");
  expect(await run(["restart", ...args])).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
  expect(await statusFor(PAGE)).toBe(200);
});

test("a start that fails prints the command that recovers, which survives a closed output", async () => {
  writeFileSync(join(dir, "init.yaml"), "schemas: [{ subject: s, schema: { type: unknown } }]");
  const failed = await run(["restart", "--init", "init.yaml"]);
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringMatching(/is stopped\..*vitrine restart\n/) });
  expect(await shell("npx vitrine restart | true", dir)).toMatchObject({ code: 0, stderr: "" });
  expect(await statusFor(PAGE)).toBe(200);
});

test("a plain up keeps the settings of the data, and so does a backup", async () => {
  await succeed("down");
  await succeed("up --detach --port 0 --ready-file ready.json");
  expect(await statusFor(PAGE)).toBe(200);
  expect((await succeed("topics create later")).stdout).toContain("4 partitions");
  await succeed("backup copy");
  expect(readFileSync(join(dir, "copy/start-settings.json"), "utf8")).toContain('"VITRINE_SET_NUM_PARTITIONS": "4"');
});

test("a killed cluster restarts in the foreground, and a given option replaces the remembered one", async () => {
  const before = addresses();
  process.kill(ready().pid, "SIGKILL");
  const restarted = start(["restart", "--no-detach", "--json", "--allow-origin", "http://b.test"]);
  await waitFor(() => restarted.stdout().includes('"event":"ready"'), { what: "the restart" });
  expect(restarted.stdout()).toContain(`replace --allow-origin ${PAGE}`);
  expect([addresses(), await statusFor(PAGE), await statusFor("http://b.test")]).toEqual([before, 403, 200]);
  pickedPorts = [ready().gateway, ready().ksql].map((url) => Number(new URL(url).port));
  restarted.child.kill("SIGINT");
  expect((await restarted.finished).code).toBe(0);
});

test("a stopped cluster restarts without a forgotten option, and replaces only the ports that are taken", async () => {
  await using gateway = createServer().listen(pickedPorts[0], "127.0.0.1");
  await using sql = createServer().listen(pickedPorts[1], "127.0.0.1");
  await Promise.all([once(gateway, "listening"), once(sql, "listening")]);
  const { stderr } = await succeed("restart --forget allow-origin --forget num.partitions");
  expect((await succeed("topics create last")).stdout).toContain("1 partition");
  expect(stderr).toContain(`Other ports replace ${pickedPorts.join(", ")};`);
  expect([ready().ksql, await statusFor("http://b.test")]).toEqual([expect.any(String), 403]);
});

test("a cluster whose options are unknown is not stopped", async () => {
  rmSync(join(dir, "data/last-run.json"));
  expect(await run(["restart"])).toMatchObject({ code: 1, stderr: expect.stringContaining("no remembered options") });
  expect(await statusFor("http://b.test")).toBe(403);
});
