/** The problem list reaches the route, the live view, events, metrics and `vitrine status`, with no console open. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ProblemList } from "@vitrine/api";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const ENTRY = await vitrineEntry();
const POLL = { timeout: 40_000, interval: 200 };

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
});
afterAll(() => cluster?.stop());

const text = async (path: string) => (await cluster.fetch(path)).text();
const send = async (method: string, path: string, body?: object) => {
  const headers = { "content-type": "application/json", authorization: `Bearer ${cluster.ready.token}` };
  return (await cluster.fetch(path, { method, headers, ...(body && { body: JSON.stringify(body) }) })).status;
};
const problemsOf = async (name: string) =>
  (JSON.parse(await text("/cluster/problems")) as ProblemList).problems.filter(
    ({ resource }) => resource.name === name,
  );
const status = async (...args: string[]) =>
  (await promisify(execFile)(process.execPath, [ENTRY, "status", "--data-dir", cluster.dataDir, ...args])).stdout;

test("a failed connector is reported everywhere, and clears after its repair", async () => {
  const dir = await mkdtemp(join(tmpdir(), "vitrine-problems-"));
  onTestFinished(() => rm(dir, { recursive: true }));
  const file = join(dir, "in");
  const path = "/services/connect/connectors/loader";
  writeFileSync(file, '{"id":1}\n{"id": broken\n');
  const config = { "connector.class": "FileStreamSource", file, format: "ndjson", topic: "loaded" };
  expect(await send("PUT", `${path}/config`, config)).toBe(201);

  const title = "Connector loader has failed";
  await expect.poll(() => text("/cluster/events"), POLL).toContain(title);
  const [problem] = await problemsOf("loader");
  expect(problem).toMatchObject({ title, evidence: [expect.stringContaining("Task 0: "), "1 of 1 task failed"] });
  expect(await text("/v1/live?view=problems")).toContain(title);
  expect(await text("/metrics")).toContain(
    'vitrine_problem{kind="connector-failed",severity="critical",resource_type="connector",resource="loader"} 1',
  );
  expect(await status()).toContain(title);
  expect(JSON.parse(await status("--json"))).toMatchObject({ state: "running", health: { status: "critical" } });
  expect([await send("GET", "/readyz"), await send("DELETE", `/cluster/problems/${problem!.id}`)]).toEqual([200, 409]);

  writeFileSync(file, '{"id":1}\n{"id":2}\n');
  await send("POST", `${path}/tasks/0/restart`);
  await expect.poll(() => text("/cluster/events"), POLL).toContain(`Cleared: ${title}`);
});

test("records that a group lost are in its lag report, and stay listed after a reset until dismissed", async () => {
  await send("PUT", "/topics/orders", { partitions: 1 });
  const headers = { "content-type": "application/x-ndjson" };
  await (await cluster.fetch("/topics/orders/values", { method: "POST", headers, body: "1\n".repeat(100) })).text();
  await send("PUT", "/groups/billing/offsets", { orders: { 0: 13 } });
  await send("DELETE", "/topics/orders/partitions/0/records?before=100");
  expect(JSON.parse(await text("/groups/billing/lag"))).toMatchObject({ lag: 0, lost: 87, partitions: [{ lost: 87 }] });
  await expect
    .poll(() => problemsOf("billing"), POLL)
    .toMatchObject([{ title: "Group billing lost 87 unread records of orders" }]);

  await send("PUT", "/groups/billing/offsets", { orders: { 0: 100 } });
  const path = `/cluster/problems/${(await problemsOf("billing"))[0]!.id}`;
  expect([await send("DELETE", path), await send("DELETE", path)]).toEqual([204, 404]);
  expect(await problemsOf("billing")).toEqual([]);
  await expect.poll(() => text("/actions"), POLL).toContain("/cluster/problems/");
});
