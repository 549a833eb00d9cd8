/** A cluster that release 0.3.0 created is upgraded node by node. Broker 3 is the last. */
import { hash } from "node:crypto";
import { mkdirSync, rmSync, cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterReleases, CreatedApiToken } from "@vitrine/api";
import { expect, test } from "vitest";
import { releaseLines, VERSION } from "@vitrine/core";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { startProgram } from "../../fixtures/cluster/command-line.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { stoppedCluster } from "../../fixtures/cluster/stopped-cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { itemsOf, untilLogs } from "../../fixtures/workloads/replica-logs.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";

describeWith(earlierRelease("0.3.0"), "release 0.3.0", ({ entry: earlier }) => {
  test("a conditional write is rejected if it needs an old leader (GW3)", { timeout: 600_000 }, async () => {
    const { start, untilPreferred, json } = await stoppedCluster(earlier);
    for (const id of [1, 2, 3]) start(id, id === 3 ? earlier : await vitrineEntry());
    await untilPreferred();
    await json("/topics/led-by-both", { method: "PUT", body: JSON.stringify({ assignments: { 0: [2], 1: [3] } }) });
    const create = (topic: string, key: string) =>
      json(`/topics/${topic}/values?key=${key}`, { method: "POST", headers: { "if-none-match": "*" }, body: "1" });
    expect(await create("led-by-new", "a")).toHaveProperty("version");
    for (const topic of ["led-by-old", "led-by-both"]) {
      for (const key of "abcd") expect(await create(topic, key)).toMatchObject({ status: 501, leader: 3 });
      expect(await json(`/topics/${topic}/records`)).toMatchObject({ records: [] });
    }
  });

  test("replica logs show what the Kafka protocol tells about an old broker", { timeout: 600_000 }, async () => {
    const { start, stop, untilPreferred, served } = await stoppedCluster(earlier);
    for (const id of [1, 2, 3]) start(id, id === 3 ? earlier : await vitrineEntry());
    await untilPreferred();
    const rowsOf = async (topic: string) => {
      await served.fetch(`/topics/${topic}/values?key=k`, { method: "POST", body: "1" });
      const { replicas } = await untilLogs(served, topic, ({ high_watermark }) => high_watermark === 1);
      return replicas.map((row) => `${row.broker} ${row.source} ${row.log_end} ${itemsOf(row)?.join() ?? "unknown"}`);
    };
    expect(await rowsOf("led-by-new")).toEqual(["2 replica 1 0 k", "3 leader 1 unknown", "1 replica 1 0 k"]);
    expect(await rowsOf("led-by-old")).toEqual(["3 replica 1 0 k", "2 replica 1 0 k", "1 replica 1 0 k"]);
    await stop(3);
    await untilLogs(served, "led-by-new", ({ replicas }) => replicas[1]!.source === "none");
    start(3, await vitrineEntry());
    await untilLogs(served, "led-by-new", ({ replicas }) => replicas[1]!.source === "replica");
  });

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

  test("M83 a node can go back to it while mixed, and SQL waits for it", { timeout: 600_000 }, async () => {
    const current = await vitrineEntry();
    const { start, stop, startServer, nodes, dataDir, json, untilPreferred, open, ready } =
      await stoppedCluster(earlier);
    await using topic = open("led-by-old");
    const [dir, copy] = [join(dataDir, "broker-3"), join(dataDir, "copy")];
    const restart = async (id: number, version: string) => {
      await stop(id);
      start(id, version);
      await untilPreferred();
    };
    const releases = async () => {
      const { level, mixed, processes } = await json<ClusterReleases>("/cluster/releases");
      return [level, mixed, ...releaseLines(processes)];
    };
    const contents = () =>
      readdirSync(dir, { withFileTypes: true }).map((file) => [
        file.name,
        file.isFile() && hash("sha1", readFileSync(join(dir, file.name))),
      ]);
    const moveDataAway = () => {
      for (const name of readdirSync(dir)) if (name !== "broker.json") rmSync(join(dir, name), { recursive: true });
    };
    cpSync(dir, copy, { recursive: true });
    for (const id of [1, 2, 3]) start(id, id === 2 ? earlier : current);
    await untilPreferred();
    await topic.write("mixed", "x");
    await expect.poll(releases).toEqual([0, true, "0.3.0 or earlier: broker 2", `${VERSION}: broker 1, broker 3`]);

    await stop(3);
    const upgradedContents = contents();
    start(3, earlier);
    expect(await nodes.get(3)!.finished).toMatchObject({ code: 1, stderr: expect.stringContaining("newer Vitrine") });
    expect(contents()).toEqual(upgradedContents);
    moveDataAway();
    await restart(3, earlier);
    expect(await topic.records()).toEqual(["mixed=x"]);

    for (const id of [2, 3]) await restart(id, current);
    const brokers = `${VERSION}: broker 1, broker 2, broker 3`;
    await expect.poll(releases).toEqual([1, false, brokers]);

    const startSql = (version: string, state: string) =>
      startServer(version, "sql", "server", "--bootstrap-server", ready.brokers[0]!.kafka, "--state-dir", state);
    const [oldSql, newSql] = await Promise.all([startSql(earlier, "old"), startSql(current, "new")]);
    const run = async ({ address }: typeof oldSql, ksql: string) => {
      const headers = { "content-type": "application/json" };
      const body = JSON.stringify({ ksql, streamsProperties: { "processing.guarantee": "at_least_once" } });
      const response = await fetch(`${address}/ksql`, { method: "POST", headers, body });
      return `${response.status} ${await response.text()}`;
    };
    const windows = (name: string) =>
      `CREATE TABLE ${name} AS SELECT k, COUNT(*) AS n FROM s WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY k;`;
    const stream = "CREATE STREAM s (k STRING KEY, v INT) WITH (KAFKA_TOPIC='s', PARTITIONS=1, VALUE_FORMAT='JSON');";
    expect(await run(oldSql, stream)).toMatch(/^200/);
    expect(await run(newSql, windows("a"))).toMatch(/^200.*no window header.*a sql process runs 0\.3\.0/);
    expect(await run(oldSql, "TERMINATE ALL; DROP TABLE a;")).toMatch(/^200/);
    await stop(oldSql.port);
    await expect.poll(releases).toEqual([1, false, `${brokers}, sql 127.0.0.1`]);
    expect(await run(newSql, windows("b"))).toMatch(/^200.*"warnings":\[\]/);
    await stop(newSql.port);

    await stop(3);
    moveDataAway();
    cpSync(copy, dir, { recursive: true });
    start(3, earlier);
    const log = () => readFileSync(join(dataDir, "logs", "broker-3.log"), "utf8");
    await expect.poll(log).toContain("did not register this broker: UNSUPPORTED_VERSION");
    await restart(3, current);
    expect(await topic.records()).toEqual(["mixed=x"]);
  });

  test("M171 under its controller, a drained broker is removed only once it is stopped", async () => {
    const current = await vitrineEntry();
    const { start, stop, dataDir, json, untilPreferred, ready } = await stoppedCluster(earlier);
    for (const id of [2, 3]) start(id, earlier);
    await waitFor(async () => (await fetch(`${ready.brokers[2]!.http}/readyz`)).ok, { what: "an old controller" });
    const first = JSON.parse(readFileSync(join(dataDir, "broker-1", "broker.json"), "utf8")) as { listeners: string };
    const ports = [...(await freePorts(4))];
    const listeners = first.listeners.replaceAll(/:\d+/g, () => `:${ports.pop()}`);
    const dir = join(dataDir, "broker-4");
    const own = { "node.id": "4", "process.roles": "broker", "log.dirs": dir, "advertised.listeners": listeners };
    mkdirSync(dir);
    writeFileSync(join(dir, "broker.json"), JSON.stringify({ ...first, ...own, listeners }));
    for (const id of [1, 4]) start(id, current);
    await untilPreferred();
    const untilState = (state: string) =>
      waitFor(async () => (await json<{ state: string }>("/brokers/4")).state === state, { what: state });
    const brokers = (...args: string[]) =>
      startProgram(process.execPath, [current, "brokers", ...args, "--url", ready.brokers[0]!.http]).finished;
    await untilState("active");
    expect((await brokers("balance", "--execute")).stdout).toMatch(/^4 +0 -> [1-9]/m);
    expect((await brokers("remove", "4")).stderr).toContain("broker 4 must be stopped");
    await stop(4);
    await untilState("fenced");
    expect(await brokers("remove", "4")).toMatchObject({ code: 0 });
    expect(await json("/cluster")).toMatchObject({ brokers: 3, removed_brokers: [4] });
  }, 600_000);

  test("HA27 URL tokens wait for it, and it grants them nothing", { timeout: 600_000 }, async () => {
    const current = await vitrineEntry();
    const { start, stop, startGateway, ready } = await stoppedCluster(earlier, true);
    const [upgraded, , third] = ready.brokers.map(({ http }) => http);
    const headers = { authorization: `Basic ${btoa(`${ready.security!.username}:${ready.security!.password}`)}` };
    const until = (status: number, url: string, init: RequestInit) =>
      waitFor(async () => (await fetch(url, init)).status === status, { what: `${status} from ${url}` });
    const path = "/topics/led-by-old/values?key=k";
    const write = { method: "POST", body: "x" };
    // The old nodes elect the controller.
    for (const id of [2, 3]) start(id, earlier);
    await until(200, `${third}/tokens`, { headers });
    start(1, current);
    await until(201, upgraded + path, { ...write, headers });

    const body = JSON.stringify({ name: "hook", url: { topic: "led-by-old" } });
    const create = () => fetch(`${upgraded}/tokens`, { method: "POST", headers, body });
    const rejected = await create();
    expect([rejected.status, await rejected.text()]).toEqual([501, expect.stringContaining("vitrine.version 0")]);
    for (const node of [2, 3]) {
      await stop(node);
      start(node, current);
      await until(200, `${ready.brokers[node - 1]!.http}/readyz`, { headers });
    }
    await expect
      .poll(async () => (await fetch(`${upgraded}/cluster/releases`, { headers })).json())
      .toMatchObject({ level: 1 });
    const created = await create();
    const { id, token } = (await created.json()) as CreatedApiToken;
    const hook = `${path}&access_token=${token}`;

    // A gateway does not register, so an old one can still join.
    const old = await startGateway(earlier);
    await expect.poll(async () => (await fetch(`${old}/tokens`, { headers })).text()).toContain(id);
    expect(await (await create()).text()).toContain("a gateway process runs 0.3.0 or earlier");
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
