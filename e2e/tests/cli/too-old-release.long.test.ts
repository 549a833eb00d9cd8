/** A real 0.5.0 cannot run beside this release, and each fix that the messages name works. */
import { hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterReleases, ProblemList, ReadReply } from "@vitrine/api";
import { PREVIOUS_RELEASE, releaseLines, TOO_OLD_FIX, VERSION } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { startProgram } from "../../fixtures/cluster/command-line.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { RollingHosts } from "../../fixtures/cluster/rolling-hosts.ts";
import { stoppedCluster } from "../../fixtures/cluster/stopped-cluster.ts";
import { describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

vi.setConfig({ testTimeout: 900_000 });
const TOO_OLD = "0.5.0";
const POLL = { timeout: 180_000, interval: 500 };
const REASON = `runs ${TOO_OLD}, but ${VERSION} can run only beside ${PREVIOUS_RELEASE} or newer`;

/** A start that fails still writes its logs, and the reason for `vitrine status`. */
function checksumsIn(dir: string): Record<string, string> {
  const paths = readdirSync(dir, { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []))
    .filter((path) => !/\/logs\//.test(path));
  return Object.fromEntries(paths.map((path) => [path, hash("sha1", readFileSync(path))]));
}

describeWith(earlierRelease(TOO_OLD), `release ${TOO_OLD}`, ({ entry: old }) => {
  describeWith(earlierRelease(PREVIOUS_RELEASE), "and the previous one", ({ entry: previous }) => {
    test.skipIf(process.platform !== "linux")("RG1 a host does not start beside it, and upgrades in turn", async () => {
      await using cluster = new RollingHosts();
      const current = await vitrineEntry();
      await cluster.open(old);
      await cluster.json("PUT", "/topics/orders", { partitions: 1, replication: 3 });
      await cluster.json("POST", "/topics/orders/records", { value: "first" });
      const startHost = (entry: string, host: string) =>
        cluster.spawn(process.execPath, [entry, "host", join(cluster.dir, host)]);
      const first = cluster.hosts[0]!;
      await cluster.command(first, "down");
      const before = checksumsIn(join(cluster.dir, first));

      const { code, stdout, stderr } = await startHost(current, first).finished;
      const output = (stdout + stderr).replaceAll(/\s+/g, " ");
      expect(code, output).toBe(1);
      expect(output).toContain(`Node 1 cannot start: node 2 runs ${TOO_OLD}, node 3 runs ${TOO_OLD}`);
      for (const text of [REASON, TOO_OLD_FIX]) expect(output).toContain(text);
      expect(checksumsIn(join(cluster.dir, first))).toEqual(before);

      const upgrade = async (entry: string, host: string) => {
        await cluster.command(host, "down");
        startHost(entry, host);
        await cluster.wait();
      };
      startHost(previous, first);
      await cluster.wait();
      for (const host of cluster.hosts.slice(1)) await upgrade(previous, host);
      await upgrade(current, first);
      const { records } = await cluster.json<ReadReply>("GET", "/topics/orders/records?offset=earliest");
      expect(records).toMatchObject([{ value: "first" }]);
    });

    test("RG2 RG3 RG4 after a full stop, its node, gateway and service are rejected until upgraded", async () => {
      const current = await vitrineEntry();
      const cluster = await stoppedCluster(old);
      const { start, stop, nodes, dataDir, served, json, ready } = cluster;
      const releases = async () => releaseLines((await json<ClusterReleases>("/cluster/releases")).processes);
      const isr = async () => (await describeTopic(served, "led-by-old")).partitions[0]!.isr.toSorted((a, b) => a - b);
      const problem = async () => {
        const { problems } = await json<ProblemList>("/cluster/problems");
        const all = problems.flatMap((one) => [one, ...one.symptoms]);
        return JSON.stringify(all.find(({ kind }) => kind === "mixed-releases") ?? null);
      };
      // Every stored registration is still that of the old release.
      for (const id of [1, 2, 3]) start(id, current);
      await cluster.untilPreferred();
      await stop(3);
      await produce(served, "led-by-old", "first", "key=k");

      start(3, old);
      await expect.poll(releases, POLL).toEqual([`${TOO_OLD}: broker 3`, `${VERSION}: broker 1, broker 2`]);
      await expect.poll(problem, POLL).toContain(`Broker 3 ${REASON}`);
      expect(await problem()).toContain(TOO_OLD_FIX);
      const ownLog = () => readFileSync(join(dataDir, "logs", "broker-3.log"), "utf8");
      await expect.poll(ownLog, POLL).toContain(`node 3 ${REASON}`);
      await expect.poll(() => json("/brokers/3"), POLL).toMatchObject({ state: "fenced" });
      await expect.poll(isr, POLL).toEqual([1, 2]);

      await stop(3);
      start(3, previous);
      await cluster.untilPreferred();
      expect(await valuesOf(cluster.servedBy(3), "led-by-old")).toEqual(["first"]);
      await stop(3);
      start(3, current);
      await cluster.untilPreferred();

      const [sqlPort, gatewayPort] = await freePorts(2);
      const startOld = (port: number, ...args: string[]) =>
        nodes.set(port, startProgram(process.execPath, [old, ...args, "--port", String(port)], { cwd: dataDir }));
      startOld(sqlPort!, "sql", "server", "--bootstrap-server", ready.brokers[0]!.kafka, "--state-dir", "old");
      startOld(gatewayPort!, ...cluster.gatewayArguments());
      const brokers = `${VERSION}: broker 1, broker 2, broker 3`;
      await expect.poll(releases, POLL).toEqual([`${TOO_OLD}: gateway 127.0.0.1, sql 127.0.0.1`, brokers]);
      await expect.poll(problem, POLL).toContain(`Gateway 127.0.0.1 runs ${TOO_OLD}, sql 127.0.0.1 ${REASON}`);
      const atOldGateway = await fetch(`http://127.0.0.1:${gatewayPort}/readyz`).catch(() => null);
      expect(atOldGateway?.status).not.toBe(200);

      // What the cluster rejects does not keep a node from restarting. An old client is an ordinary Kafka client.
      await stop(2);
      start(2, current);
      await cluster.untilPreferred();
      const { address } = await cluster.startServer(old, "attach", ready.brokers[0]!.kafka);
      await expect.poll(async () => (await fetch(`${address}/topics/led-by-old/values`)).text()).toContain("first");
    });
  });
});
