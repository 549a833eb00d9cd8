/** A cluster that release 0.3.0 created is upgraded node by node. Broker 3 is the last. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CreatedApiToken } from "@vitrine/api";
import { expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { type Started, startProgram } from "../../fixtures/cluster/command-line.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { CompactedTopic, EAGER_CLEANER, EAGER_TOPIC } from "../../fixtures/workloads/compacted-topic.ts";

const REPLICAS = { "led-by-new": [2, 3, 1], "led-by-old": [3, 2, 1] };

/** Creates the cluster with `entry`, and leaves its nodes to be started separately. */
async function stoppedCluster(entry: string, secure = false) {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-mixed-"));
  const nodes = new Map<number, Started>();
  const stop = async (id: number) => {
    nodes.get(id)?.child.kill("SIGTERM");
    await nodes.get(id)?.finished;
  };
  onTestFinished(async ({ task }) => {
    for (const node of nodes.values()) node.child.kill("SIGKILL");
    const outputs = await Promise.all(nodes.values().map(({ finished }) => finished));
    if (task.result?.state === "fail") for (const { stdout, stderr } of outputs) console.error(stdout, stderr);
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 20 });
  });
  await using cluster = await startCluster({ entry, secure, dataDir, env: EAGER_CLEANER, readyTimeoutMs: 180_000 });
  for (const [name, replicas] of Object.entries(REPLICAS))
    await createTopic(cluster, name, { assignments: { 0: replicas }, config: EAGER_TOPIC });
  const start = (id: number, version: string) => {
    const args = [version, "broker", "--config", join(dataDir, `broker-${id}`, "broker.json")];
    nodes.set(id, startProgram(process.execPath, args, { env: EAGER_CLEANER }));
  };
  const url = cluster.ready.brokers[0]!.http;
  const send = (path: string, init?: RequestInit) => fetch(new URL(path, url), init);
  const json = async <T>(path: string, init?: RequestInit) => (await (await send(path, init)).json()) as T;
  const served = { url, fetch: send, json };
  const untilPreferred = async () => {
    for (const [name, [preferred]] of Object.entries(REPLICAS)) {
      const isSettled = async () => {
        await json("/elections", { method: "POST" });
        const { leader, isr } = (await describeTopic(served, name)).partitions[0]!;
        return leader === preferred && isr.length === 3;
      };
      await waitFor(isSettled, { what: `broker ${preferred} to lead ${name} with a full ISR` });
    }
  };
  const open = (name: keyof typeof REPLICAS) => new CompactedTopic(name, served, cluster.bootstrapServers);
  return { start, stop, untilPreferred, open, ready: cluster.ready };
}

describeWith(earlierRelease(), "release 0.3.0", ({ entry: earlier }) => {
  test("PG2 it leads and follows beside upgraded nodes, and is then upgraded", { timeout: 600_000 }, async () => {
    const current = await vitrineEntry();
    const { start, stop, untilPreferred, open } = await stoppedCluster(earlier);
    await using ledByNew = open("led-by-new");
    await using ledByOld = open("led-by-old");
    const topics = [ledByNew, ledByOld];
    const expected: string[] = [];
    /** Keeps two transactions per topic open across `change`. */
    const phase = async (name: string, change: () => Promise<void>) => {
      const finishers = await Array.fromAsync(topics, async (topic) => {
        await topic.write(`deleted-${name}`, "x");
        const committed = await topic.begin("commits", `committed-${name}`, "x");
        const aborted = await topic.begin("aborts", `aborted-${name}`, "x");
        return async () => {
          await Promise.all([committed.commit(), aborted.abort()]);
          await topic.write(`deleted-${name}`, null);
          await topic.write(`plain-${name}`, "x");
          await topic.age();
          expect(
            (await topic.records()).filter((record) => !record.endsWith("=null")),
            topic.name,
          ).toEqual(expected);
        };
      });
      await change();
      expected.push(`committed-${name}=x`, `plain-${name}=x`);
      await Promise.all(finishers.map((finish) => finish()));
    };
    const upgrade = async (id: number) => {
      await stop(id);
      start(id, current);
      await untilPreferred();
    };

    for (const id of [1, 2, 3]) start(id, earlier);
    await untilPreferred();
    await phase("one-upgraded", () => upgrade(1));
    await phase("two-upgraded", () => upgrade(2));
    await phase("old-absent", () => stop(3));
    await phase("old-returned", () => {
      start(3, earlier);
      return untilPreferred();
    });
    // Only the old broker purges without waiting for the others.
    expect(await ledByNew.records()).toContain("deleted-old-returned=null");
    expect(await ledByOld.records()).toEqual(expected);
    await phase("all-upgraded", () => upgrade(3));
    for (const topic of topics) await expect.poll(() => topic.records()).toEqual(expected);
  });

  test("HA27 it stores and revokes a URL token, but grants it nothing", { timeout: 600_000 }, async () => {
    const current = await vitrineEntry();
    const { start, stop, ready } = await stoppedCluster(earlier, true);
    const [upgraded, , old] = ready.brokers.map(({ http }) => http);
    const headers = { authorization: `Basic ${btoa(`${ready.security!.username}:${ready.security!.password}`)}` };
    const until = (status: number, url: string, init: RequestInit) =>
      waitFor(async () => (await fetch(url, init)).status === status, { what: `${status} from ${url}` });
    const path = "/topics/led-by-old/values?key=k";
    const write = { method: "POST", body: "x" };
    // The old nodes elect the controller.
    for (const id of [2, 3]) start(id, earlier);
    await until(200, `${old}/tokens`, { headers });
    start(1, current);
    await until(201, upgraded + path, { ...write, headers });

    const body = JSON.stringify({ name: "hook", url: { topic: "led-by-old" } });
    const created = await fetch(`${upgraded}/tokens`, { method: "POST", headers, body });
    const { id, token } = (await created.json()) as CreatedApiToken;
    const hook = `${path}&access_token=${token}`;
    await expect.poll(async () => (await fetch(`${old}/tokens`, { headers })).text()).toContain(id);
    expect((await fetch(old + hook, write)).status).toBe(401);
    for (const text of [token, token.replace("_url_", "_api_")])
      expect((await fetch(old + path, { ...write, headers: { authorization: `Bearer ${text}` } })).status).toBe(401);

    await stop(1);
    start(1, current);
    await until(201, upgraded + hook, write);
    expect((await fetch(`${old}/tokens/${id}`, { method: "DELETE", headers })).status).toBe(204);
    await until(401, upgraded + hook, write);
  });
});
