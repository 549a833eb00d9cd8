/**
 * One gateway serving its own cluster and an attached one. The attached cluster is also Vitrine, so no Java is needed.
 */
import type { ServedCluster } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";

describe("a local cluster and an attached one", () => {
  let prod: RunningCluster;
  let own: RunningCluster;
  beforeAll(async () => {
    prod = await startCluster({ args: ["--brokers", "1"] });
    own = await startCluster({ args: ["--brokers", "1", "--attach", `prod=${prod.bootstrapServers}`] });
  });
  afterAll(async () => {
    await own?.stop();
    await prod?.stop();
  });

  const rowOf = async (name: string) => {
    // The timeout lets the caller retry a request that hangs.
    const init = { signal: AbortSignal.timeout(5_000) };
    const { data } = await own.json<{ data: readonly ServedCluster[] }>("/clusters", init);
    return data.find((row) => row.name === name)!;
  };
  const untilProdIs = (state: ServedCluster["state"]) =>
    waitFor(async () => (await rowOf("prod")).state === state, { what: `prod to be ${state}`, timeoutMs: 40_000 });

  test("each cluster's topics are served under its name", async () => {
    await untilProdIs("up");
    await createTopic(own, "mine", { partitions: 1, replication: 1 });
    await createTopic(prod, "theirs", { partitions: 1, replication: 1 });
    await produce(own, "mine", "here");
    await waitFor(async () => (await own.fetch("/clusters/prod/topics/theirs")).ok, { what: "the topic to be seen" });
    const written = await own.fetch("/clusters/prod/topics/theirs/values", { method: "POST", body: "there" });
    expect(written.status).toBe(201);
    expect(await (await prod.fetch("/topics/theirs/values?offset=earliest")).text()).toBe("there\n");
    expect((await own.fetch("/topics/theirs")).status).toBe(404);
    expect((await own.fetch("/clusters/prod/topics/mine")).status).toBe(404);
    expect(await rowOf("local")).toMatchObject({ path: "/", colour: "green", attached: false });
    expect(await rowOf("prod")).toMatchObject({ path: "/clusters/prod/", colour: "red", attached: true });
  });

  test("an unreachable cluster reports the time and cause, does not affect the other, and reconnects", async () => {
    const before = Date.now();
    expect((await prod.control("/brokers/1/kill")).status).toBe(200);
    await untilProdIs("down");
    const { down_since_ms, reason } = await rowOf("prod");
    expect(down_since_ms).toBeGreaterThanOrEqual(before);
    expect(reason).toContain(`no broker is reachable at ${prod.bootstrapServers}`);
    await produce(own, "mine", "still here");
    expect((await prod.control("/brokers/1/restart")).status).toBe(200);
    await untilProdIs("up");
    const written = await own.fetch("/clusters/prod/topics/theirs/values?timeout=20s", {
      method: "POST",
      body: "again",
    });
    expect(written.status).toBe(201);
  });

  test("the first cluster's connectors resume when it is reachable, even if it was down at start-up", async () => {
    const config = { "cleanup.policy": "compact" };
    await createTopic(prod, "connect-configs", { partitions: 1, replication: 1, config });
    expect((await prod.control("/brokers/1/kill")).status).toBe(200);
    const servers = `first=${prod.bootstrapServers}`;
    const attached = await attachTo(servers, [`second=${own.bootstrapServers}`]);
    try {
      expect((await prod.control("/brokers/1/restart")).status).toBe(200);
      const groups = async () => JSON.stringify(await (await attached.fetch("/groups")).json());
      await waitFor(async () => (await groups()).includes('"vitrine-connect"'), {
        what: "a worker to join its group",
        timeoutMs: 40_000,
      });
    } finally {
      await attached.stop();
    }
  });

  test("writes to a frozen cluster time out with the reason, do not accumulate, and resume automatically", async () => {
    const write = (timeout: string) =>
      own.fetch(`/clusters/prod/topics/theirs/values?timeout=${timeout}`, { method: "POST", body: "x".repeat(10_000) });
    await waitFor(async () => (await write("5s")).status === 201, { what: "writes to resume", timeoutMs: 40_000 });
    expect((await prod.control("/brokers/1/freeze")).status).toBe(200);
    onTestFinished(async () => {
      await prod.control("/brokers/1/unfreeze");
    });
    const late = await Promise.all(Array.from({ length: 200 }, () => write("2s")));
    for (const response of late) {
      expect([503, 504]).toContain(response.status);
      expect(((await response.json()) as { detail: string }).detail).toMatch(/within 2000 ms: theirs-0 /);
    }
    const metrics = await (await own.fetch("/clusters/prod/metrics")).text();
    expect(metrics).toContain("vitrine_http_produce_queue_bytes 0\n");
    await untilProdIs("down");
    expect((await prod.control("/brokers/1/unfreeze")).status).toBe(200);
    await untilProdIs("up");
    await waitFor(async () => (await write("5s")).status === 201, { what: "writes to resume", timeoutMs: 40_000 });
  });
});
