/** A cluster that the previous release created is upgraded node by node. Broker 3 is the last. */
import type { ClusterReleases } from "@vitrine/api";
import { PREVIOUS_RELEASE, releaseLines, VERSION } from "@vitrine/core";
import { expect, test } from "vitest";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { stoppedCluster } from "../../fixtures/cluster/stopped-cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

describeWith(earlierRelease(PREVIOUS_RELEASE), "the previous release", ({ entry: earlier }) => {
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
    await phase("all-upgraded", () => upgrade(3));
    for (const topic of topics) await expect.poll(() => topic.records()).toEqual(expected);
  });

  test("M83 both releases serve beside each other, and SQL waits for it", { timeout: 600_000 }, async () => {
    const current = await vitrineEntry();
    const { start, stop, startServer, gatewayArguments, json, untilPreferred, ready } = await stoppedCluster(earlier);
    const linesOf = ({ mixed, processes }: ClusterReleases) => [mixed, ...releaseLines(processes)];
    const releases = async () => linesOf(await json<ClusterReleases>("/cluster/releases"));
    for (const id of [1, 2, 3]) start(id, id === 2 ? earlier : current);
    await untilPreferred();
    await expect.poll(releases).toEqual([true, `${PREVIOUS_RELEASE}: broker 2`, `${VERSION}: broker 1, broker 3`]);

    // Its gateway reads the reports of upgraded nodes, also about a node that does not respond.
    await stop(2);
    const gateway = await startServer(earlier, ...gatewayArguments());
    const atGateway = async () => (await fetch(`${gateway.address}/cluster/releases`)).json();
    await expect.poll(atGateway).toMatchObject({
      processes: [{ release: VERSION }, { release: null }, { release: VERSION }, { role: "gateway" }],
    });
    await stop(gateway.port);
    start(2, current);
    await untilPreferred();
    const brokers = `${VERSION}: broker 1, broker 2, broker 3`;
    await expect.poll(releases).toEqual([false, brokers]);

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
    expect(await run(newSql, windows("a"))).toMatch(/^200.*Once every SQL server is upgraded, run `REBUILD A;`/);
    expect(await run(oldSql, "TERMINATE ALL; DROP TABLE a;")).toMatch(/^200/);
    await stop(oldSql.port);
    await expect.poll(releases).toEqual([false, `${brokers}, sql 127.0.0.1`]);
    expect(await run(newSql, windows("b"))).toMatch(/^200.*"warnings":\[\]/);
  });
});
