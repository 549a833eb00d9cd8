import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";

test("a cluster starts without a broker whose directory is unusable, but not without a majority", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-degraded-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true, maxRetries: 20 }));
  const start = () => startCluster({ dataDir, args: ["--brokers", "3"] });
  await (await start()).stop();

  const broken = join(dataDir, "broker-1");
  renameSync(broken, `${broken}.kept`);
  writeFileSync(broken, "");
  writeFileSync(join(dataDir, "broker-2/broker.json"), "\0\0");
  const cluster = await start();
  try {
    await waitFor(() => /running without broker 1: .*broker-1/.test(cluster.output), { what: () => cluster.output });
    expect((await cluster.fetch("/topics/orders/values", { method: "POST", body: "a" })).status).toBe(201);
    rmSync(broken);
    renameSync(`${broken}.kept`, broken);
    expect((await cluster.control("/brokers/1/restart")).status).toBe(200);
  } finally {
    await cluster.stop();
  }

  for (const name of ["broker-1", "broker-2"]) {
    rmSync(join(dataDir, name), { recursive: true });
    writeFileSync(join(dataDir, name), "");
  }
  await expect(start()).rejects.toThrow("could not be started");
});
