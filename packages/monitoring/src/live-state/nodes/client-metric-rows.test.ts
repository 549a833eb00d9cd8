import { clientMetricColumns, LiveTables } from "@vitrine/api";
import { type PushingClient, randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { ClientMetricRows } from "./client-metric-rows.ts";

const BROKER = 9;
const SERIES = [
  { metric: "record.send", attributes: "topic=orders", kind: "sum" },
  { metric: "record.send", attributes: "topic=payments", kind: "sum" },
  { metric: "queue.time", attributes: "topic=orders", kind: "gauge" },
] as const;

test("the table has one row for each series in the last push of each client instance", () => {
  const random = seededRandom(1);
  const below = (end: number) => randomBelow(random, end);
  const tables = new LiveTables();
  const rows = new ClientMetricRows(tables, BROKER);
  const clients = new Map<number, PushingClient>();
  for (let step = 0; step < 100; step++) {
    const number = below(4);
    if (below(4) === 0) clients.delete(number);
    else
      clients.set(number, {
        instanceId: `instance-${number}` as PushingClient["instanceId"],
        // Instances of one application share a client id.
        clientId: `application-${number % 2}`,
        host: `host-${number}`,
        remote: `host-${number}:${40_000 + step}`,
        pushedAtMs: 5_000 + step,
        series: SERIES.filter(() => below(3) > 0).map((one) => ({
          ...one,
          total: below(999),
          points: [below(99), step],
        })),
      });
    rows.second([...clients.values()]);

    const expected = [...clients.values()].flatMap(({ instanceId, clientId, host, remote, pushedAtMs, series }) =>
      series.map((one) => {
        const id = `${BROKER}/${instanceId}/${one.metric} ${one.attributes}`;
        const client = { instance: instanceId, client_id: clientId, host, remote, pushed: pushedAtMs };
        return [id, clientMetricColumns.row({ id, broker: BROKER, ...client, ...one })] as const;
      }),
    );
    expect(expected.map(([id]) => [id, tables.get("client_metrics", id)])).toEqual(expected);
    expect(tables.size("client_metrics")).toBe(expected.length);
  }
});
