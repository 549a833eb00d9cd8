/** Data of release 0.6.0: three brokers after a kill, written by `stored-discards-and-rebuilds.ts`. */
import { expect, test } from "vitest";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { valuesOf } from "../../fixtures/cluster/topics.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import {
  changeCustomer,
  insertPayment,
  problemTitles,
  UNREPLICATED_WRITES,
} from "../../fixtures/storage/stored-discards-and-rebuilds.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";

/** The loss in `clicks` had been reported before the kill. The former leader of `views` has yet to notice its own. */
async function checkDiscards(cluster: RunningCluster): Promise<void> {
  const titles = async () => (await problemTitles(cluster, "writes-discarded")).toSorted();
  await expect.poll(titles).toHaveLength(2);
  const expected = await Array.fromAsync(Object.entries(UNREPLICATED_WRITES), async ([topic, written]) => {
    // A frozen follower may still have received the first write, as the response to a waiting fetch.
    const [first, ...kept] = await valuesOf(cluster, topic);
    expect(first).toBe("replicated");
    return expect.stringContaining(`Topic ${topic} lost up to ${written - kept.length} records`);
  });
  expect(await titles()).toEqual(expected);
}

async function checkQueries(cluster: RunningCluster): Promise<void> {
  await changeCustomer(cluster, 3, 1, null);
  await changeCustomer(cluster, 4, 3, "Accra");
  await runSql(cluster, insertPayment("tips", 6) + insertPayment("rent", 70));
  await untilRows(cluster, {
    "SELECT city FROM mirror ORDER BY id": ['{"CITY":"Lima"}', '{"CITY":"Accra"}'],
    // The rebuilt definition ignores small amounts.
    "SELECT account, total FROM totals": ['{"ACCOUNT":"rent","TOTAL":110}'],
    "SELECT COUNT(*) n, COUNT(label) labelled FROM labels": ['{"N":5,"LABELLED":0}'],
  });
}

test("discarded writes, an unexpected exit, and rebuilt, standard and Debezium queries of 0.6.0, killed", () =>
  withStoredCluster("2027-01-05-discards", "2027-01-05T15:14:34Z", async (cluster) => {
    await checkDiscards(cluster);
    await expect
      .poll(() => problemTitles(cluster, "unexpected-exit"))
      .toEqual([expect.stringMatching(/^Broker 3 on .* was killed/)]);
    await checkQueries(cluster);
  }));
