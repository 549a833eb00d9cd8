/** What the gateway sends to the SQL service, which is a small server here that records and echoes its requests. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { SmallCluster } from "../../../broker/test/small-cluster.ts";
import { serve } from "../../test/harness.ts";
import { QUICK_COORDINATORS, startGateway } from "../../test/small-gateway.ts";

async function startService() {
  const requests: string[] = [];
  const server = createServer(({ method, url, headers }, response) => {
    requests.push(`${method} ${url}`);
    const body = { service_id: "own", last: headers["last-event-id"] };
    response.writeHead(url!.includes("missing") ? 404 : 200, {
      "vitrine-stale": "yes",
      "x-private": "1",
      connection: "close",
    });
    response.end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return { requests, services: () => ({ ksql: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }) };
}

test("a SQL request keeps its method, path and query, and its response its status and known headers", async () => {
  const { requests, services } = await startService();
  const { app } = await serve({ services });
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  await (await fetch(`${base}/v1/sql?format=csv`, { method: "POST", body: "SHOW TABLES;" })).text();
  const response = await fetch(`${base}/sql/tables/missing/changes?cursor=7`, { headers: { "last-event-id": "9" } });
  expect(requests).toEqual(["POST /sql?format=csv", "GET /sql/tables/missing/changes?cursor=7"]);
  expect([response.status, response.headers.get("vitrine-stale"), response.headers.get("x-private")]).toEqual([
    404,
    "yes",
    null,
  ]);
  expect(JSON.parse(await text(response.body!))).toMatchObject({ last: "9" });
});

test("a clear calls SQL only if it is used, and names the state that remains", async () => {
  const { requests, services } = await startService();
  const cluster = new SmallCluster(QUICK_COORDINATORS, { ephemeral: true });
  const { createTopic, send } = await startGateway(cluster, () => ({ ephemeral: true, services }));
  const clear = async () => {
    const { status, headers } = await send("POST", "/clear");
    const names = String(headers["vitrine-warning"]).matchAll(/the state of (.*?)\. /g);
    return [status, requests.splice(0), Array.from(names, ([, listed]) => listed)];
  };
  expect(await clear()).toEqual([204, [], []]);
  for (const id of ["own", "other"]) await createTopic(`_vitrine-sql-${id}-commands`, [0]);
  expect(await clear()).toEqual([204, ["POST /sql/clear/begin", "POST /sql/clear/end"], ["SQL service other"]]);
});
