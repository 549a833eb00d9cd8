import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { emptyImage } from "@vitrine/metadata";
import { expect, onTestFinished, test } from "vitest";
import { hostNodesOf } from "../backup/restore-bundle.ts";
import { hasRestoreMark, writeRestoreMark } from "../backup/restore-mark.ts";
import { openDataDirectory, nodesOf } from "../data-directory/data-directory.ts";
import { establishedFileOf, recordEstablished } from "../data-directory/established.ts";
import { writeBundle } from "../secure/bundle.ts";
import type { NodeLocation } from "./plans.ts";
import { RESTORED, startNewHistory } from "./restore.ts";
import { applyStep, readNode } from "./steps.ts";
import { prepareQuorum } from "./up-hooks.ts";

const TIMEOUT = { timeout: 120_000 };

function temporary(): string {
  const path = mkdtempSync(join(tmpdir(), "vitrine-restore-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function fill(nodes: readonly NodeLocation[]): Promise<void> {
  const image = { ...emptyImage(""), offset: Offset(9), epoch: 1 };
  const metadata = { image, lineage: { generation: 0, createdMs: Date.now() } };
  for (const { dir } of nodes) await applyStep({ type: "install", dir, endOffset: 0, metadata });
}

const metadataOf = (nodes: readonly NodeLocation[]) =>
  Promise.all(nodes.map(async (node) => (await readNode(node, true)).metadata));
const generationsOf = async (nodes: readonly NodeLocation[]) =>
  (await metadataOf(nodes)).map((metadata) => metadata?.lineage.generation);

function cluster(brokers: number) {
  const opened = openDataDirectory(temporary(), { brokers, controllers: null });
  if (!opened.ok) throw new Error(opened.message);
  const directory = opened.value;
  directory.release();
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const prepare = () => prepareQuorum(directory, { line: print, warn: print });
  return { ...directory, nodes: nodesOf(directory.path, directory.cluster), lines, prepare };
}

test("a restore with a missing node can be repeated after each step (QV20 QV21 QV22)", TIMEOUT, async () => {
  const { path, nodes } = cluster(3);
  await fill(nodes.slice(1));
  for (const limit of [1, 2]) {
    let applied = 0;
    const interrupted = startNewHistory(nodes, [1, 2, 3], async (step) => {
      await applyStep(step);
      if (++applied === limit) throw new Error("interrupted");
    });
    await expect(interrupted).rejects.toThrow("interrupted");
  }
  expect(await startNewHistory(nodes, [1, 2, 3])).toEqual([]);
  const [first, ...others] = await metadataOf(nodes);
  expect(first?.lineage.generation).toBe(3);
  expect(others).toEqual([first, first]);
  expect(readdirSync(path).filter((name) => name.endsWith(".orphan"))).toEqual([]);
});

test("BK5 BK6 up restores a marked directory once, and one in which no node has a broker.json", TIMEOUT, async () => {
  const { path, nodes, lines, prepare } = cluster(2);
  await fill(nodes);
  const config = join(nodes[1]!.dir, "broker.json");
  writeFileSync(config, "{}");
  await prepare();
  expect(lines).toEqual([]);
  writeRestoreMark(path);
  await prepare();
  await prepare();
  expect([lines, await generationsOf(nodes)]).toEqual([[RESTORED], [1, 1]]);
  rmSync(config);
  await prepare();
  expect(await generationsOf(nodes)).toEqual([2, 2]);
});

test("QV22 a restore that cannot open a directory fails, and keeps the mark", TIMEOUT, async () => {
  const { path, nodes, prepare } = cluster(1);
  await fill(nodes);
  writeRestoreMark(path);
  rmSync(join(nodes[0]!.dir, "metadata.db"));
  expect(await prepare()).toMatchObject({ ok: false, message: expect.stringContaining("--accept-loss") });
  expect(hasRestoreMark(path)).toBe(true);
});

test("ND5 up continues an interrupted first start, but not a cluster that has lost every directory", async () => {
  const { path, cluster: file, nodes, prepare } = cluster(3);
  mkdirSync(nodes[0]!.dir);
  writeFileSync(join(nodes[0]!.dir, "broker.json"), "{}");
  expect((await prepare()).ok).toBe(true);
  recordEstablished(establishedFileOf(path), file.clusterId);
  expect(await prepare()).toMatchObject({ ok: false, message: expect.stringContaining("has run before") });
});

test("BK7 bundle restores marked or copied host data once, unless a host has run in it", TIMEOUT, async () => {
  const root = temporary();
  const hosts = [1, 2].map((id) => `127.94.0.${id}`);
  const nodesIn = (out: string) => hostNodesOf(out, { hosts });
  const renew = async (out: string) => (await writeBundle({ out })).includes(RESTORED);
  const backup = join(root, "backup");
  await writeBundle({ out: backup, host: hosts, port: "2600" });
  await fill(nodesIn(backup));
  expect(await renew(backup)).toBe(false);

  const copy = join(root, "copy");
  cpSync(backup, copy, { recursive: true });
  expect([await renew(copy), await renew(copy), await generationsOf(nodesIn(copy))]).toEqual([true, false, [1, 1]]);

  writeRestoreMark(backup);
  expect([await renew(backup), await renew(backup), hasRestoreMark(backup)]).toEqual([true, false, false]);

  writeRestoreMark(backup);
  const started = join(nodesIn(backup)[0]!.dir, ".gitignore");
  expect(existsSync(started)).toBe(false);
  writeFileSync(started, "");
  expect(await renew(backup)).toBe(false);
});
