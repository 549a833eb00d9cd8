/** A broker that reaches `vitrine.producer.ids.max`, as an HTTP producer and an operator see it. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { ProblemList } from "@vitrine/api";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { callJson } from "../../fixtures/http/json-call.ts";

const LIMIT = 20;
const KEYS = 60;

test("forgotten keys are counted and reported, and a forgotten producer can continue", async () => {
  const env = { VITRINE_SET_VITRINE_PRODUCER_IDS_MAX: String(LIMIT) };
  await using cluster = await startCluster({ args: ["--brokers", "1"], env });
  await createTopic(cluster, "orders");
  const write = (headers: Record<string, string>) =>
    callJson(cluster, "POST", "/topics/orders/values?partition=0", "order", headers);
  const withKey = (key: number) => write({ "idempotency-key": `key-${key}` });
  const withSequence = (sequence: number) =>
    write({ "producer-id": "7", "producer-epoch": "0", "producer-seq": String(sequence) });
  const problems = async () =>
    (await cluster.json<ProblemList>("/cluster/problems")).problems.filter(
      ({ kind }) => kind === "producers-forgotten",
    );

  for (const sequence of [0, 1]) expect((await withSequence(sequence)).status).toBe(201);
  expect(await problems()).toEqual([]);
  for (let key = 0; key < KEYS; key++) expect((await withKey(key)).status).toBe(201);
  expect((await withKey(KEYS - 1)).body).toMatchObject({ duplicate: true });

  await expect.poll(problems, { timeout: 20_000 }).toMatchObject([{ resource: { type: "broker", name: "1" } }]);
  const metrics = await (await fetch(`${cluster.ready.brokers[0]!.http}/metrics`)).text();
  const metric = (name: string) => Number(new RegExp(`^vitrine_producer_${name} (\\d+)`, "m").exec(metrics)?.[1]);
  expect(metric("ids_max")).toBe(LIMIT);
  expect(metric("ids")).toBeLessThanOrEqual(LIMIT);
  expect(metric("ids") + metric("ids_forgotten_total")).toBe(KEYS + 1);
  const args = [await vitrineEntry(), "status", "--data-dir", cluster.dataDir];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toContain("Retries may be written twice on broker 1");
  expect(stdout).toContain("vitrine.producer.ids.max");

  // The partition is too new for expiry, so only the leader's report distinguishes this retry from a sequence gap.
  for (const sequence of [1, 2]) expect((await withSequence(sequence)).status).toBe(201);
});
