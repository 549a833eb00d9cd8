import { Admin } from "@vitrine/kafka-client";
import { expect, onTestFinished, test } from "vitest";
import { startEphemeralBroker } from "../../connect/test/one-broker.ts";
import { clearCluster } from "../../operations/src/cluster/clear-cluster.ts";
import { startService, stream, until } from "./service-harness.ts";

async function startCounting(isEphemeral = true) {
  const cluster = await startEphemeralBroker();
  onTestFinished(() => cluster.stop());
  const server = startService(cluster.engine, "restarts", { isEphemeral });
  await server.client.run(
    `${stream("clicks")} CREATE TABLE counts AS SELECT k, COUNT(*) AS n FROM clicks GROUP BY k;
     INSERT INTO clicks VALUES ('a', 1); INSERT INTO clicks VALUES ('b', 1);`,
  );
  await expectCounts(server.client, { a: 1, b: 1 });
  return { ...server, engine: cluster.engine };
}

function expectCounts(
  client: ReturnType<typeof startService>["client"],
  counts: Record<string, number>,
  where = "",
): Promise<void> {
  return until(async () =>
    expect(await client.rows(`SELECT k, CAST(n AS INT) FROM counts ${where}`)).toEqual(Object.entries(counts)),
  );
}

test("XC8 a stopped query stays stopped on a new server, and RESUME starts it empty", { timeout: 60_000 }, async () => {
  const { engine, service, client, stateDir } = await startCounting();
  await service.clear("begin", client.session);
  await service.close();
  await clearCluster(new Admin(engine));
  const next = startService(engine, "restarts", { stateDir });
  expect(await next.client.queries()).toMatchObject([{ state: "PAUSED", metrics: null }]);
  await next.client.run("INSERT INTO clicks VALUES ('a', 1); INSERT INTO clicks VALUES ('c', 1); RESUME ALL");
  await expectCounts(next.client, { a: 1, c: 1 }, "WHERE k != 'b'");
});

test("XC9 a server that was down during a clear does not reuse its copy of a table", { timeout: 60_000 }, async () => {
  const { engine, service, stateDir } = await startCounting();
  await service.close();
  const other = startService(engine, "restarts", { isEphemeral: true });
  await other.service.clear("begin", other.client.session);
  await clearCluster(new Admin(engine));
  await other.service.clear("end", other.client.session);
  const { client } = startService(engine, "restarts", { stateDir });
  expect(await client.rows("SELECT * FROM counts")).toEqual([]);
  await client.run("INSERT INTO clicks VALUES ('a', 1)");
  await expectCounts(client, { a: 1 });
});

test("XC28 both steps of a clear are rejected unless the cluster is ephemeral", { timeout: 60_000 }, async () => {
  const { service, client } = await startCounting(false);
  for (const step of ["begin", "end"] as const)
    await expect(service.clear(step, client.session)).rejects.toThrow("--ephemeral");
  expect(await client.queries()).toMatchObject([{ state: "RUNNING" }]);
  await expectCounts(client, { a: 1, b: 1 });
});
