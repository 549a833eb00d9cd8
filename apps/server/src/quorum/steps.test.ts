/** Interrupts the offline changes after every step, on real files. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { StoredMetadata } from "@vitrine/broker";
import { Offset, partitionKey } from "@vitrine/core";
import { emptyImage } from "@vitrine/metadata";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../../../packages/metadata/test/test-cluster.ts";
import { openDataDirectory } from "../data-directory/data-directory.ts";
import type { Outcome } from "../outcome.ts";
import { addVoters } from "./add-voters.ts";
import { planGrowth, planRebuild, type StoppedNode } from "./plans.ts";
import { recoveryReport } from "./recovery-report.ts";
import { planRejoin } from "./rejoin.ts";
import { applyStep, readNode } from "./steps.ts";

const IDS = [1, 2, 3];
const TIMEOUT = { timeout: 120_000 };

function valueOf<Value>(outcome: Outcome<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.message);
  return outcome.value;
}

const stored = (offset: number, createdMs = 1, generation = 0): StoredMetadata => ({
  image: { ...emptyImage(""), offset: Offset(offset), epoch: 1, features: new Map([["marker", offset]]) },
  lineage: { generation, createdMs },
});

function stopped(id: number, metadata: StoredMetadata | null): StoppedNode {
  return { id, dir: `${id}`, metadata, highWatermark: metadata?.image.offset ?? 0, lastChangeMs: 1, logs: new Map() };
}

async function onDisk(...logs: StoredMetadata[]) {
  const path = mkdtempSync(join(tmpdir(), "vitrine-quorum-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  const nodes = IDS.map((id) => ({ id, dir: join(path, `broker-${id}`) }));
  for (const [at, metadata] of logs.entries())
    await applyStep({ type: "install", dir: nodes[at]!.dir, endOffset: 0, metadata });
  return { path, read: () => Promise.all(nodes.map((node) => readNode(node, true))) };
}

test("QV1 QV2 the voters change only after every new one has the whole log", TIMEOUT, async () => {
  const { path, read } = await onDisk();
  const open = (brokers: number) => {
    const directory = valueOf(openDataDirectory(path, { brokers, controllers: null }));
    valueOf(directory.save());
    directory.release();
    return directory;
  };
  open(2);
  for (const [at, metadata] of [stored(9), stored(4)].entries())
    await applyStep({ type: "install", dir: join(path, `broker-${at + 1}`), endOffset: 0, metadata });
  const silent = { line() {}, warn() {} };
  for (const limit of [1, 2]) {
    let applied = 0;
    await addVoters(open(3), silent, async (step) => {
      await applyStep(step);
      if (++applied === limit) throw new Error("interrupted");
    });
    expect([applied, open(3).cluster.voters]).toEqual([limit, [1]]);
  }
  // The old quorum has run in between.
  await applyStep({ type: "install", dir: join(path, "broker-1"), endOffset: 9, metadata: stored(12) });
  await addVoters(open(3), silent);
  expect(open(3).cluster).toMatchObject({ voters: IDS, raisesReplication: true });
  expect((await read()).map(({ metadata }) => metadata)).toEqual(IDS.map(() => stored(12)));
});

test.each([
  ["is empty", null],
  ["is behind", stored(3)],
  ["has another history", stored(9, 2)],
])("QV3 a sole voter that %s does not overwrite an observer", (_name, metadata) => {
  expect(planGrowth(stopped(1, metadata), [stopped(2, stored(4))]).ok).toBe(false);
});

test("a rebuild can be repeated after each step (QV10 QV11 QV12 QV14)", TIMEOUT, async () => {
  const { path, read } = await onDisk(stored(50, 2), stored(4), stored(9));
  // The first plan starts with the rename, and the later ones have the three installs.
  for (const [wallMs, limit] of [1, 1, 2, 3].entries()) {
    const { steps } = valueOf(planRebuild(await read(), [1], wallMs));
    for (const step of steps.slice(0, limit)) await applyStep(step);
    if (limit === 3) await expect(applyStep(steps[0]!)).rejects.toThrow("was started meanwhile");
  }
  const [first, ...others] = (await read()).map(({ metadata }) => metadata);
  expect(first?.image.features.get("marker")).toBe(9);
  expect(others).toEqual([first, first]);
  expect(readdirSync(path).filter((name) => name.endsWith(".orphan"))).toEqual(["broker-1.0.orphan"]);
  expect(existsSync(join(path, "broker-1.0.orphan/metadata.db"))).toBe(true);
});

test.each([
  ["a rebuilt cluster that has run", stored(5, 9, 1)],
  ["a snapshot of an earlier release", stored(5, -1)],
])("QV10 %s outranks a longer log of another history", (_name, metadata) => {
  const { source, steps } = valueOf(planRebuild([stopped(1, stored(50)), stopped(2, metadata)], IDS, 0));
  expect([source.id, steps[0]]).toMatchObject([2, { type: "set-aside", dir: "1" }]);
});

test("the preview names the voters that are presumed lost", () => {
  const plan = valueOf(planRebuild([stopped(1, stored(9))], IDS, 3, { isOneNode: true }));
  expect(recoveryReport(plan, [], [2, 3]).text).toMatch(
    /presumed lost.*no rebuild is needed.*\n {2}Node 2\n {2}Node 3\n/,
  );
  expect(recoveryReport(plan, [], []).text).not.toContain("presumed lost");
});

/** The preview for one partition whose logs are on `survivors`. Brokers 4 and 5 do not vote. */
function previewOf(replicas: number[], isr: number[], survivors: number[], { isOneNode = false } = {}): string {
  const cluster = TestCluster.of(5);
  cluster.createWith("t", [replicas], { "min.insync.replicas": "1" });
  if (isr.length < replicas.length) cluster.alterPartition("t", isr);
  const { image } = cluster;
  const end = { latestEpoch: 0, logEndOffset: Offset(7), highWatermark: Offset(7) };
  const logs = new Map([[partitionKey(image.topicsByName.get("t")!.id, 0), end]]);
  const nodes = survivors.map((id) => ({ ...stopped(id, { ...stored(9), image }), logs }));
  return recoveryReport(valueOf(planRebuild(nodes, IDS, 3, { isOneNode })), [], []).text;
}

test("QV19 the preview of an in-sync survivor knows of no loss, and names only what it cannot see", () => {
  const text = previewOf([1, 2, 3], [1, 2, 3], [3]);
  expect(text).toContain("No loss of records is known.");
  expect(text).not.toContain("t: 0");
  expect(text).toMatch(/\n {2}If the cluster ran on .* Check .*\n {2}If producers used acks=0 or acks=1.* Check /);
});

test("QV19 the preview does not warn of acks=1 if every replica has survived", () => {
  expect(previewOf([3, 4, 5], [3, 4, 5], [3, 4, 5])).not.toContain("acks");
  expect(previewOf([3, 4, 5], [3, 4, 5], [3, 4])).toContain("acks=1");
});

test.each([
  ["is out of sync", [1, 2, 3], [1, 2], /only if some were written.* compare .*:\n {2}t: 0\n/],
  ["has no replica", [1, 2], [1, 2], /any records that they had.* check whether .*:\n {2}t: 0\n/],
  ["awaits two brokers", [4, 5, 1], [4, 5, 1], /"Possibly lost".* lose nothing if .*:\n {2}t: 0\n/],
])("QV19 the preview of a survivor that %s has the loss's condition", (_name, replicas, isr, condition) => {
  const text = previewOf(replicas, isr, [3], { isOneNode: true });
  expect(text).toMatch(condition);
  expect(text).not.toContain("No loss");
});

test("QV13 a surviving majority is not rebuilt", () => {
  const nodes = [stopped(1, null), stopped(2, stored(4)), stopped(3, stored(9))];
  expect(planRebuild(nodes, IDS, 0)).toMatchObject({ message: expect.stringContaining("no rebuild is needed") });
});

test.each([
  ["a new, empty cluster", { generation: 0, createdMs: 2 }],
  ["a backup that has served", { generation: 1, createdMs: 2, cause: "backup" as const }],
])("QV31 QV32 a rebuilt node needs --accept-loss to join %s", (_name, other) => {
  const { image, lineage } = valueOf(planRebuild([stopped(1, stored(9))], IDS, 3, { isOneNode: true }));
  const node = { ...stopped(1, { image, lineage }), lastChangeMs: null };
  const peers = new Map([2, 3].map((id) => [id, other]));
  const plan = (acceptLoss: boolean) => planRejoin({ path: "1", voters: IDS }, node, peers, { acceptLoss, wallMs: 4 });
  expect(() => plan(false)).toThrow(/--accept-loss.*To continue from this node's records/);
  expect(plan(true)?.type).toBe("set-aside");
});
