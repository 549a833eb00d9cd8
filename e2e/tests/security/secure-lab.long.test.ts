/** The lab's producers open their own connections, which need the node's credentials on a secured cluster. */
import type { LabLine } from "@vitrine/api";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";

test("on a secured cluster, only an administrator runs a scenario, and needs no ACLs for its topics", async () => {
  await using cluster = await startCluster({ secure: true });
  const operator = await cluster.createUser("operator", { role: "operator" });
  const administrator = await cluster.createUser("boss", { acls: [{ resource_type: "CLUSTER", operation: "ALTER" }] });
  expect((await operator.fetch("/lab/full-disk", { method: "POST" })).status).toBe(403);
  const text = await (await administrator.fetch("/lab/full-disk", { method: "POST" })).text();
  const last = JSON.parse(text.trim().split("\n").at(-1)!) as LabLine & { lab: "ends" };
  expect(last, text).toMatchObject({ lab: "ends", outcome: "done", healthy: true });
  expect(last.clients[0]!.counts.acknowledged).toBeGreaterThan(0);
});
