/** Follows the advice of a node that does not start, and reads the records that still existed. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const { run, shell } = await commandLine(() => ({}));
const root = mkdtempSync(join(tmpdir(), "vitrine-advice-"));
const [dataDir, intact, backup] = [join(root, "my data"), join(root, "intact"), join(root, "backup")];
const up = () => startCluster({ dataDir, args: ["--brokers", "1"] });
const UP = ["up", "--port", "0", "--data-dir", dataDir];
const VALUES = ["before the backup", "after the backup"];
const copy = (from: string, name = "") => cpSync(join(from, name), join(dataDir, name), { recursive: true });
/** The data file of the topic "other", which has its own retention. */
const otherFile = () =>
  join(
    "broker-1",
    readdirSync(join(intact, "broker-1")).find((name) => /_7777777_.*db$/.test(name))!,
  );

beforeAll(async () => {
  {
    await using cluster = await up();
    await createTopic(cluster, "other", { config: { "retention.ms": "7777777" } });
    for (const topic of ["kept", "other"]) await produce(cluster, topic, VALUES[0]!);
    expect(await run(["backup", backup, "--data-dir", dataDir])).toMatchObject({ code: 0 });
    for (const topic of ["kept", "other"]) await produce(cluster, topic, VALUES[1]!);
  }
  cpSync(dataDir, intact, { recursive: true });
});
beforeEach(() => {
  rmSync(dataDir, { recursive: true });
  copy(intact);
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

async function adviceOf(args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await run(args);
  expect(code).not.toBe(0);
  return stdout + stderr;
}

async function expectReadable(...topics: string[]): Promise<void> {
  await using cluster = await up();
  for (const topic of topics) await expect.poll(() => valuesOf(cluster, topic)).toEqual(VALUES);
}

const remove = (path: string) => rmSync(path, { recursive: true });
const write = (text: string) => (path: string) => writeFileSync(path, text);
const raiseFormat = (path: string) => {
  const fields = JSON.parse(readFileSync(path, "utf8")) as object;
  writeFileSync(path, JSON.stringify({ ...fields, checksum: undefined, formatVersion: 99 }));
};

test.each([
  ["cluster.json", "copy it from a backup", remove, backup],
  ["cluster.json", "is not valid JSON; restore it from a backup", write("{"), backup],
  ["cluster.json", "is incomplete; restore it from a backup", write('{"formatVersion":1}'), backup],
  // With its own format number, this release stands in for the newer one.
  ["cluster.json", "use the newer version", raiseFormat, intact],
  ["broker-1/directory.json", "Start it with that version", raiseFormat, intact],
  ["broker-1", "put the data back", remove, intact],
  ["broker-1/metadata.db", "Put the file back", remove, intact],
])("%s: %s", async (name, advice, damage, source) => {
  damage(join(dataDir, name));
  expect(await adviceOf(UP)).toContain(advice);
  copy(source, name);
  await expectReadable("kept", "other");
});

test.each([[UP], [["verify", dataDir]]])("the printed command gives up only the missing file (%#)", async (args) => {
  remove(join(dataDir, otherFile()));
  const [command] = /vitrine verify --accept-loss[^`\n]*/.exec(await adviceOf(args))!;
  expect(await shell(`npx ${command}`, root)).toMatchObject({ code: 0 });
  await expectReadable("kept");
});

test("the printed reset lets a group read the new records at lost offsets", async () => {
  const consume = async () =>
    (await run(["consume", "other", "--group", "billing", "--exit-at-end", "--data-dir", dataDir])).stdout;
  {
    await using cluster = await up();
    await cluster.fetch("/groups/billing/offsets", { method: "PUT", body: '{"other":{"0":2}}' });
  }
  remove(join(dataDir, otherFile()));
  await run(["verify", "--accept-loss", dataDir]);
  await using cluster = await up();
  for (const value of ["a", "b", "c"]) await produce(cluster, "other", value);
  const advice = async () => /vitrine groups reset[^`]*/.exec((await run(["status", "--data-dir", dataDir])).stdout);
  const [command] = await waitFor(advice, { what: "the reset command" });
  expect(await shell(`npx ${command}`, root)).toMatchObject({ code: 0 });
  expect(await consume()).toBe("a\nb\nc\n");
});

const ports = await freePorts(4);
const MEMBER = { KAFKA_CONTROLLER_QUORUM_VOTERS: [1, 2, 3].map((id) => `${id}@127.0.0.1:${ports[id]}`).join() };

test.each([
  ["not 7; use that ID", { KAFKA_NODE_ID: "7" }],
  ["use that ID", { CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qk" }],
  ["Restore the previous settings", { KAFKA_NODE_ID: "1", ...MEMBER }],
])("a container with another identity leaves the volume intact: %s", async (advice, variables) => {
  const listeners = `PLAINTEXT://127.0.0.1:${ports[0]},CONTROLLER://127.0.0.1:${ports[1]}`;
  const env = { KAFKA_LOG_DIRS: dataDir, KAFKA_LISTENERS: listeners, ...variables };
  const { stdout, stderr } = await (await commandLine(() => ({ env }))).run(["container"]);
  expect(stdout + stderr).toContain(advice);
  await expectReadable("kept", "other");
});
