/** Vitrine's own traffic never uses an advertised client address: here, those addresses do not resolve. */
import { expect, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { runCommand } from "../../tools/run-command.ts";

const post = (body: unknown): RequestInit => ({
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify(body),
});

test("replication, the gateway, live views, Schema Registry, Connect and the lab work", async () => {
  await using cluster = await startCluster({ args: ["--advertised-host", "nowhere.invalid"] });
  const { brokers, schema_registry: registry, connect } = cluster.ready;
  expect(brokers.map(({ kafka }) => kafka.split(":")[0])).toEqual(Array(3).fill("nowhere.invalid"));

  // Three replicas and min.insync.replicas=2: an acknowledgement proves replication.
  expect((await cluster.fetch("/topics/orders/values", post("hello"))).status).toBe(201);
  for (const { http } of brokers) expect(await (await fetch(`${http}/topics/orders/values`)).text()).toContain("hello");
  const listed = await (await cluster.fetch("/brokers")).text();
  for (const { kafka, http } of brokers) for (const address of [kafka, http]) expect(listed).toContain(address);
  // The gateway reads these from the brokers' HTTP listeners.
  const hasMetrics = async () => {
    const { cols, rows } = await cluster.json<{ cols: string[]; rows: unknown[][] }>("/live?view=cluster");
    return rows.filter((row) => Number(row[cols.indexOf("rss")]) > 0).length === 3;
  };
  await waitFor(hasMetrics, { what: "live metrics of three brokers", everyMs: 200 });

  const registered = await fetch(`${registry}/subjects/orders-value/versions`, post({ schema: '"string"' }));
  expect(await registered.json()).toMatchObject({ id: 1 });
  expect(await (await fetch(`${connect}/connectors`)).json()).toEqual([]);

  const args = [await vitrineEntry(), "lab", "full-disk", "--json", "--disturb", "--data-dir", cluster.dataDir];
  const lab = await runCommand("node", args, { timeoutMs: 120_000 });
  expect(lab.exitCode, lab.output).toBe(0);
  expect(lab.output).toMatch(/"acknowledged":[1-9]/);
});
