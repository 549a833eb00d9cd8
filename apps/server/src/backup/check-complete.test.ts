import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LogKey } from "@vitrine/storage/log";
import { openSqliteLogStore } from "@vitrine/storage/sqlite";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../../../packages/metadata/test/test-cluster.ts";
import { nodesOf, openDataDirectory } from "../data-directory/data-directory.ts";
import { applyStep } from "../quorum/steps.ts";
import { writeBackup } from "./write-backup.ts";

/** A stopped cluster of three brokers. Only broker 2 has `single`, and broker 3 is out of sync in `behind`. */
async function writeCluster(path: string): Promise<void> {
  const opened = openDataDirectory(path, { brokers: 3, controllers: null });
  if (!opened.ok) throw new Error(opened.message);
  opened.value.save();
  opened.value.release();
  const cluster = TestCluster.of(3);
  cluster.createWith("single", [[2]]);
  cluster.createWith("replicated", [[3, 1, 2]]);
  cluster.createWith("behind", [[2, 3]], { "min.insync.replicas": "1" });
  cluster.alterPartition("behind", [2]);
  const metadata = { image: cluster.image, lineage: { generation: 0, createdMs: 1 } };
  for (const { id, dir } of nodesOf(path, opened.value.cluster)) {
    await applyStep({ type: "install", dir, endOffset: 0, metadata });
    const store = await openSqliteLogStore({ dir, durability: "os", scrubBytesPerSecond: 0 });
    for (const { id: topicId, name: topicName, partitions } of cluster.image.topicsById.values())
      if (partitions.get(0)!.replicas.includes(id))
        store.create({ key: `${topicId}-0` as LogKey, topicId, topicName, partition: 0, retentionClass: "delete" });
    store.submitWrites();
    await store.close(-1);
  }
}

test(
  "BK15 a backup without a node succeeds only if the others have every partition",
  { timeout: 240_000 },
  async () => {
    const root = mkdtempSync(join(tmpdir(), "vitrine-complete-"));
    onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    const [from, to] = [join(root, "data"), join(root, "backup")];
    await writeCluster(from);
    const backUpWithout = async (...ids: number[]) => {
      const dirs = ids.map((id) => join(from, `broker-${id}`));
      for (const dir of dirs) renameSync(dir, `${dir}.away`);
      const messages: unknown[] = [];
      const note = (message: unknown) => void messages.push(message);
      await writeBackup({ from, to, signal: new AbortController().signal, onProgress() {}, onWarning: note }).catch(
        note,
      );
      for (const dir of dirs) renameSync(`${dir}.away`, dir);
      const outcome = `${existsSync(to) ? "written" : "failed"} ${messages.map(String).join()}`;
      rmSync(to, { recursive: true, force: true });
      return outcome;
    };
    expect(await backUpWithout(2)).toMatch(/^failed .*no other in-sync replica has single-0, behind-0,/);
    expect(await backUpWithout(1, 3)).toMatch(/^failed .*majority of the voters/);
    expect(await backUpWithout(3)).toMatch(/^written .*broker-3 is missing/);
    writeFileSync(join(from, "broker-2", "metadata.db"), Buffer.alloc(100), { flag: "r+" });
    expect(await backUpWithout()).toMatch(/^failed .*metadata.db is damaged; .*single-0/);
  },
);
