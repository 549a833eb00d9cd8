import { Admin } from "@vitrine/kafka-client";
import { ApiKey, newAlterClientQuotasRequest } from "@vitrine/protocol";
import { UNRESTRICTED } from "@vitrine/security";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import { Client, startService, until } from "./service-harness.ts";

skipWaits();

vi.setConfig({ testTimeout: 60_000 });

/** At one byte per second, one row uses up the quota for longer than the test may run. */
const TEXT = "x".repeat(1_000);
const KEYS = [1, 2, 3, 4];

let cluster: OneBroker;

beforeAll(async () => {
  cluster = await startBroker({ "offsets.topic.num.partitions": "1" });
});

afterAll(() => cluster.stop());

async function alterQuotas(entityName: string, keys: readonly string[], remove: boolean): Promise<void> {
  const entries = [
    { entity: [{ entityType: "user", entityName }], ops: keys.map((key) => ({ key, value: 1, remove })) },
  ];
  const request = newAlterClientQuotasRequest({ entries });
  await cluster.engine.call(ApiKey.AlterClientQuotas, request, { to: "controller", timeoutMs: 30_000 });
  await until(async () => expect(await new Admin(cluster.engine).listClientQuotas()).toHaveLength(remove ? 0 : 1));
}

async function throttled(name: string, key: string) {
  await alterQuotas(name, [key], false);
  const options = { appliesUserQuotas: true, permissionCheckIntervalMs: 50 };
  const { service, client: other } = startService(cluster.engine, name, options);
  const user = new Client(service, { principal: { type: "User", name }, permissions: UNRESTRICTED });
  const topic = `WITH (KAFKA_TOPIC='${name}', FORMAT='JSON', PARTITIONS=1);`;
  await other.run(`CREATE STREAM s (k INT KEY, v STRING) ${topic} CREATE TABLE t (k INT PRIMARY KEY, v STRING) ${topic}
    ${KEYS.map((k) => `INSERT INTO s VALUES (${k}, '${TEXT}');`).join("")}`);
  await user.run("SET 'auto.offset.reset' = 'earliest';");
  return { user, other, removeQuota: () => alterQuotas(name, [key], true) };
}

test("XC21 consumer_byte_rate delays only its user's scans, lookups and push queries, and loses no row", async () => {
  const { user, other, removeQuota } = await throttled("reader", "consumer_byte_rate");
  const lookup = "SELECT v FROM t WHERE k = 1;";
  const queries = ["SELECT COUNT(*) FROM s;", lookup, "SELECT k FROM s EMIT CHANGES LIMIT 4;"];
  const expected = [[[4]], [[TEXT]], KEYS.map((k) => [k])];
  const finished: string[] = [];
  await user.rows(lookup);
  const results = Promise.all(queries.map((sql) => user.rows(sql).finally(() => finished.push(sql))));
  await other.run("SET 'auto.offset.reset' = 'earliest';");
  for (const [index, sql] of queries.entries()) expect(await other.rows(sql)).toEqual(expected[index]);
  expect(finished).toEqual([]);
  await removeQuota();
  expect(await results).toEqual(expected);
});

test("XC21 producer_byte_rate rejects inserts and holds back the user's persistent queries", async () => {
  const { user, other, removeQuota } = await throttled("writer", "producer_byte_rate");
  await user.run("CREATE STREAM slow AS SELECT * FROM s;");
  await until(async () => expect(await other.rows("SELECT k FROM slow;")).not.toEqual([]));
  expect(await user.failure("INSERT INTO s VALUES (9, '');")).toMatch(
    /^tooManyRequests: User:writer has exceeded its producer_byte_rate of 1; retry in/,
  );
  await other.run(`INSERT INTO s VALUES (5, ''); INSERT INTO s VALUES (6, '');
    SET 'auto.offset.reset' = 'earliest'; CREATE STREAM fast AS SELECT * FROM s;`);
  const all = [...KEYS, 5, 6].map((k) => [k]);
  await until(async () => expect(await other.rows("SELECT k FROM fast;")).toEqual(all));
  expect(await other.rows("SELECT k FROM slow;")).not.toEqual(all);
  await removeQuota();
  await until(async () => expect(await other.rows("SELECT k FROM slow;")).toEqual(all));
});
