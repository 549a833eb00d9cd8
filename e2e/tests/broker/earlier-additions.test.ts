/** Data of release 0.5.0: two brokers after a kill, written by `stored-additions.ts`. */
import { expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { json } from "../../fixtures/cluster/topics.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { insertSale, replicasOfStock, rowsAfter, writeStock } from "../../fixtures/storage/stored-additions.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";
import { succeed } from "../../fixtures/storage/stored-release.ts";

/** The version that the stored conditional write returned. */
const STOCK_VERSION = "0.0.0.IKsuO9";

test("failed attempts, a lowered replication factor, a record's version and the plan fields of 0.5.0, killed", () =>
  withStoredCluster("2027-01-03-killed", "2027-01-03T10:12:59Z", async (cluster) => {
    const queue = new QueueClient(cluster, "jobs");
    await queue.expectState({ failed_attempts: 2 });
    await queue.settle((await queue.take(1))[0]!, "release");
    await queue.expectState({ failed_attempts: 3 });

    await runSql(cluster, insertSale(4));
    await untilRows(cluster, rowsAfter(3));
    const labelled = { headers: [["__vitrine.times", expect.stringContaining("DUE")]] };
    await eventuallyMatches(() => cluster.json("/topics/PRICED/records"), { records: [labelled, labelled, labelled] });

    expect((await writeStock(cluster, { "if-none-match": "*" })).status).toBe(412);
    expect((await writeStock(cluster, { "if-match": STOCK_VERSION })).status).toBe(201);

    expect(await replicasOfStock(cluster)).toEqual([1]);
    await succeed(cluster.fetch("/reassignments", json("POST", { spread: true, topics: ["stock"] })));
    await waitFor(async () => (await replicasOfStock(cluster)).length === 2, { what: "the earlier factor" });
  }));
