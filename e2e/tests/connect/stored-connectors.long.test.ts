/** Connectors that the previous release created continue as they were, although the defaults have changed (CN18). */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { CdcDatabase } from "../../fixtures/connect/cdc-database.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const POLL = { timeout: 120_000, interval: 250 };
const TOPIC = "shop.public.orders";

async function eventsOf(cluster: RunningCluster): Promise<unknown[]> {
  type Event = { op: string; after: unknown } | null;
  const { records } = await cluster.json<{ records: { value: Event }[] }>(`/topics/${TOPIC}/records?offset=earliest`);
  return records.map(({ value }) => value && [value.op, value.after]);
}

withProgram("postgres", (program) => {
  describeWith(earlierRelease("0.6.0"), "connectors of 0.6.0", ({ entry }) => {
    test("keep their format, offsets, slot and treatment of deletes", { timeout: 600_000 }, async () => {
      await using postgres = await startPostgres(program);
      using directory = mkdtempDisposableSync(join(tmpdir(), "vitrine-stored-connectors-"));
      const insert = (id: number) => `INSERT INTO orders VALUES (${id}, 12.50, '2024-03-15')`;
      const table = "CREATE TABLE orders (id int PRIMARY KEY, total numeric(10, 2), due date)";
      const [source, copy] = [await CdcDatabase.create(postgres, table, insert(1)), await CdcDatabase.create(postgres)];
      const copied = () => copy.execute("SELECT concat_ws(' ', id, total, due) FROM orders ORDER BY id");
      const rows = (...ids: number[]) => ids.map((id) => `${id} 12.50 2024-03-15`);
      const options = { dataDir: join(directory.path, "data"), args: ["--brokers", "1"] };
      {
        await using cluster = await startCluster({ ...options, entry });
        const connect = new ConnectClient(cluster.ready.connect);
        await connect.create("shop", {
          "connector.class": "PostgresConnector",
          "database.hostname": "127.0.0.1",
          "database.port": String(postgres.port),
          "database.user": "vitrine",
          "database.dbname": source.name,
          "topic.prefix": "shop",
          owner: "a setting that is now rejected",
        });
        await connect.create("copy", {
          "connector.class": "DebeziumJdbcSink",
          topics: TOPIC,
          "connection.url": `postgresql://vitrine@127.0.0.1:${postgres.port}/${copy.name}`,
          "collection.name.format": "orders",
          "insert.mode": "upsert",
          "primary.key.mode": "record_key",
          "schema.evolution": "basic",
        });
        await expect.poll(copied, POLL).toEqual(rows(1));
        await source.execute(insert(2));
        await expect.poll(copied, POLL).toEqual(rows(1, 2));
      }
      await source.execute("DELETE FROM orders WHERE id = 1", "TRUNCATE orders", insert(3));

      await using cluster = await startCluster(options);
      await expect.poll(copied, POLL).toEqual(rows(1, 2, 3));
      const row = (id: number) => ({ id, total: "BOI=", due: 19_797 });
      expect(await eventsOf(cluster)).toEqual([["r", row(1)], ["c", row(2)], ["d", null], null, ["c", row(3)]]);
      expect((await new ConnectClient(cluster.ready.connect).request("DELETE", "/connectors/shop")).status).toBe(204);
      expect(await source.execute("SELECT slot_name FROM pg_replication_slots")).toEqual(["debezium"]);
    });
  });
});
