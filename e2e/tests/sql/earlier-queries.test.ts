/** The persistent queries of an earlier release continue after an upgrade. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "vitest";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { insertOrder, insertShipment, untilRows } from "../../fixtures/storage/stored-queries.ts";

const STORED_AT = "2026-12-26T18:00:00Z";

/** Each result depends on stored state and on new input. */
async function checkStoredQueries(cluster: RunningCluster): Promise<void> {
  await runSql(
    cluster,
    `${insertOrder(3, "'tea', 2, 1.01, 3.0")}
     ${insertShipment(2, "sea")}
     INSERT INTO makers VALUES ('Zoë', 'Łódź');
     INSERT INTO items VALUES ('tea', 'Zoë', 7);`,
  );
  await untilRows(cluster, {
    "SELECT n, units, price, mean, deviation, low, high FROM totals": [
      '{"N":3,"UNITS":9007199254740997,"PRICE":12345678901234569.00,"MEAN":3.0,"DEVIATION":2.0,"LOW":0.10,' +
        '"HIGH":9007199254740993}',
    ],
    "SELECT first_id, last_ids, heaviest, ids, sizes, kinds, histogram FROM totals": [
      '{"FIRST_ID":1,"LAST_IDS":[2,3],"HEAVIEST":[5.0,3.0],"IDS":[1,2,3],"SIZES":[9007199254740993,2],"KINDS":2,' +
        '"HISTOGRAM":{"tea":3}}',
    ],
    "SELECT item, n FROM hours": ['{"ITEM":"tea","N":3}'],
    "SELECT WINDOWEND - WINDOWSTART AS ms, n FROM visits": ['{"MS":2000,"N":3}'],
    "SELECT price, carrier FROM shipped WHERE carrier = 'post'": ['{"PRICE":12345678901234567.89,"CARRIER":"post"}'],
    "SELECT price FROM shipped WHERE carrier = 'sea'": ['{"PRICE":0.10}'],
    "SELECT price FROM shipped WHERE carrier = 'air'": ['{"PRICE":1.01}'],
    "SELECT * FROM origins ORDER BY item": [
      '{"ITEM":"jam","STOCK":5,"CITY":"Łódź"}',
      '{"ITEM":"tea","STOCK":7,"CITY":"Łódź"}',
    ],
    "SELECT * FROM stocks": ['{"MAKER":"Zoë","STOCK":12}'],
  });
}

test.concurrent("the queries of 2026-12-26 continue from their local state", () =>
  withStoredCluster("2026-12-26-sql", STORED_AT, checkStoredQueries));

test.concurrent("the queries of 2026-12-26 continue from their changelogs", () =>
  withStoredCluster("2026-12-26-sql", STORED_AT, checkStoredQueries, (dataDir) =>
    rmSync(join(dataDir, "sql-state"), { recursive: true }),
  ));
