/** Callers that disconnect before their response, with and without a running broker. */
import { once } from "node:events";
import { connect } from "node:net";
import { clientErrorColumns, type Row } from "@vitrine/api";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { startTestCluster } from "../../fixtures/cluster/test-cluster.ts";
import { valuesOf } from "../../fixtures/cluster/topics.ts";

const POLL = { timeout: 20_000 };
const CALLER_TIMEOUT_MS = 2_000;

test("writes that were abandoned during an outage are counted and not stored", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1", "--topic", "orders:1"] });
  const write = (body: string, query: string) =>
    cluster.fetch(`/topics/orders/values${query}`, { method: "POST", body });
  await cluster.control("/brokers/1/kill");
  for (const path of ["orders/values", "orders/values?split=lines", "new/values"]) {
    const attempt = { method: "POST", body: "abandoned", signal: AbortSignal.timeout(CALLER_TIMEOUT_MS) };
    await expect(fetch(`${cluster.url}/topics/${path}`, attempt)).rejects.toMatchObject({ name: "TimeoutError" });
  }
  expect((await write("accepted", "?acks=0")).status).toBe(202);
  const patient = write("patient", "?timeout=120s");
  await cluster.control("/brokers/1/restart");
  expect((await patient).status).toBe(201);

  const withdrawn = async () => {
    const { rows } = await cluster.json<{ rows: Row[] }>("/v1/live?view=client-errors");
    const errors = rows.map((row) => clientErrorColumns.fields(row)).filter(({ error }) => error === "write-withdrawn");
    return errors.map(({ resource, host, count }) => `${resource} ${host} ${count}`).toSorted();
  };
  await expect.poll(withdrawn, POLL).toEqual(["new 127.0.0.1 1", "orders 127.0.0.1 2"]);
  await expect
    .poll(async () => new Set(await valuesOf(cluster, "orders")), POLL)
    .toEqual(new Set(["accepted", "patient"]));
  expect(await valuesOf(cluster, "new")).toEqual([]);
});

test("a healthy cluster stores the writes of callers that do not wait, also in a new topic", async () => {
  await using vitrine = await startTestCluster(1);
  const { host, hostname, port } = new URL(vitrine.cluster.url);
  for (const topic of ["orders", "new"]) {
    for (let count = 0; count < 20; count++) {
      const socket = connect(Number(port), hostname).resume();
      socket.end(`POST /topics/${topic}/values HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 1\r\n\r\nx`);
      await once(socket, "close");
    }
    await expect.poll(() => valuesOf(vitrine.cluster, topic), POLL).toHaveLength(20);
  }
});
