/** The `clients` and `producers` tables: a broker's reports, the gateway's merge of them, and their views. */
import type { ProducerReport, PushingClient, Uuid } from "@vitrine/core";
import {
  clientColumns,
  clientMetricColumns,
  type ClientFields,
  LiveTables,
  parseView,
  type PartitionViewInfo,
  producerColumns,
  type ProducerFields,
} from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { BrokerRows } from "./nodes/broker-rows.ts";
import { ClientMetricRows } from "./nodes/client-metric-rows.ts";
import { ClientRows } from "./nodes/client-rows.ts";
import { ProducerRows } from "./producers/producer-rows.ts";
import { viewQuery } from "./views/view-query.ts";
import type { ClientReport, NodePositions } from "./source.ts";

const report = (change: Partial<ClientReport> = {}): ClientReport => ({
  connectionId: "client-1",
  remote: "127.0.0.1:50001",
  clientId: "billing",
  softwareName: "kafkajs",
  softwareVersion: "2.2.4",
  connectedSinceMs: 0,
  lastRequestMs: 900,
  lastApi: "Fetch",
  requests: 10,
  bytesIn: 1_000,
  bytesOut: 20_000,
  principal: "User:ANONYMOUS",
  refusal: null,
  closedMs: null,
  ...change,
});

const clientsOf = (tables: LiveTables): ClientFields[] =>
  tables.snapshot("clients").map((row) => clientColumns.fields(row));

describe("the connections of a broker", () => {
  test("rates are computed from counters, initially since connecting, and closed connections are removed", () => {
    const tables = new LiveTables();
    const rows = new ClientRows(tables, 2);
    rows.second(1_000, [report()]);
    expect(clientsOf(tables)).toMatchObject([
      { id: "2/client-1", broker: 2, client_id: "billing", software: "kafkajs", request_rate: 10, in_bytes: 1_000 },
    ]);
    rows.second(2_000, [report({ requests: 13, bytesIn: 1_500, bytesOut: 20_000, lastRequestMs: 1_900 })]);
    expect(clientsOf(tables)).toMatchObject([{ requests: 13, request_rate: 6.5, in_bytes: 750, out_bytes: 10_000 }]);
    rows.second(3_000, []);
    expect(clientsOf(tables)).toEqual([]);
  });

  test("a rejected connection remains listed with its reason and zero rates", () => {
    const tables = new LiveTables();
    const rows = new ClientRows(tables, 1);
    const rejection = "Produce version 1 carries an old message format";
    rows.second(1_000, [
      report({ clientId: null, softwareName: null, softwareVersion: null, refusal: rejection, closedMs: 950 }),
    ]);
    expect(clientsOf(tables)).toMatchObject([
      { client_id: "", software: null, refusal: rejection, request_rate: 0, out_bytes: 0 },
    ]);
  });

  test("beyond 1,000 connections, the most recently active are shown and the rest are counted", () => {
    const tables = new LiveTables();
    const many = Array.from({ length: 1_002 }, (_, n) => report({ connectionId: `client-${n}`, lastRequestMs: n }));
    new ClientRows(tables, 1).second(5_000, many);
    expect(tables.size("clients")).toBe(1_000);
    expect(tables.get("clients", "1/client-1")).toBeUndefined();
    expect(tables.info("clients").value).toEqual({ omitted: 2 });
  });

  test("the gateway merges all brokers, and drops a removed broker's connections and omitted count", () => {
    const tables = new LiveTables();
    const merge = new BrokerRows(tables);
    const row = (broker: number) => {
      const own = new LiveTables();
      new ClientRows(own, broker).second(1_000, [report()]);
      return own.snapshot("clients")[0]!;
    };
    merge.set(1, "clients", row(1));
    merge.set(2, "clients", row(2));
    merge.setOmitted(1, 3);
    merge.setOmitted(2, 4);
    expect(clientsOf(tables).map(({ id }) => id)).toEqual(["1/client-1", "2/client-1"]);
    merge.remove(2, "clients", "1/client-1");
    merge.clear(2);
    expect(clientsOf(tables).map(({ id }) => id)).toEqual(["1/client-1"]);
    expect(viewQuery(tables, parseView("clients")!, null).snapshot().info).toEqual({ omitted: 3 });
  });

  test("a silent broker's unchanged connections are restored when it reports again", () => {
    const tables = new LiveTables();
    const merge = new BrokerRows(tables);
    const own = new LiveTables();
    new ClientRows(own, 1).second(1_000, [report()]);
    merge.set(1, "clients", own.snapshot("clients")[0]!);
    merge.setOmitted(1, 3);
    merge.silence(1);
    expect(clientsOf(tables)).toEqual([]);
    expect(tables.info("clients").value).toEqual({ omitted: 0 });
    merge.restore(1);
    expect(clientsOf(tables).map(({ id }) => id)).toEqual(["1/client-1"]);
    expect(tables.info("clients").value).toEqual({ omitted: 3 });
  });
});

describe("client metrics", () => {
  const pushing = (pushedAtMs: number, ...metrics: readonly string[]): PushingClient => ({
    instanceId: "i" as Uuid,
    clientId: "billing",
    host: "127.0.0.1",
    remote: "127.0.0.1:50001",
    pushedAtMs,
    series: metrics.map((metric) => ({ metric, attributes: "", kind: "gauge", total: 1, points: [1] })),
  });
  const metricsOf = (tables: LiveTables, client: string) =>
    viewQuery(tables, parseView(`client-metrics:${client}`)!, null)
      .snapshot()
      .rows.map((row) => clientMetricColumns.get(row, "metric"));

  test("a client's last report is shown under its client id until it stops reporting", () => {
    const tables = new LiveTables();
    const rows = new ClientMetricRows(tables, 1);
    rows.second([pushing(1_000, "a", "b")]);
    expect(metricsOf(tables, "billing")).toEqual(["a", "b"]);
    expect(metricsOf(tables, "till")).toEqual([]);
    rows.second([pushing(2_000, "b", "c")]);
    expect(metricsOf(tables, "billing").toSorted()).toEqual(["b", "c"]);
    rows.second([]);
    expect(tables.size("client_metrics")).toBe(0);
  });

  test("the gateway drops a removed broker's client metrics", () => {
    const tables = new LiveTables();
    const merge = new BrokerRows(tables);
    for (const broker of [1, 2]) {
      const own = new LiveTables();
      new ClientMetricRows(own, broker).second([pushing(1_000, `of ${broker}`)]);
      for (const row of own.snapshot("client_metrics")) merge.set(broker, "client_metrics", row);
    }
    merge.clear(1);
    expect(metricsOf(tables, "billing")).toEqual(["of 2"]);
  });
});

const producer = (change: Partial<ProducerReport> = {}): ProducerReport => ({
  producerId: 1000,
  epoch: 0,
  lastSequence: 4,
  lastOffset: 4,
  lastTimestampMs: 77,
  ...change,
});

const producersOf = (tables: LiveTables): ProducerFields[] =>
  tables.snapshot("producers").map((row) => producerColumns.fields(row));

/** A node that implements only `producers`. */
const nodeWith = (producers: NodePositions["producers"]) => ({ producers }) as NodePositions;

describe("the producers of a partition", () => {
  test("a broker lists its log's producers, and removes them after expiry or a leader change", () => {
    const tables = new LiveTables();
    let known: ProducerReport[] | null = [producer(), producer({ producerId: 1001 })];
    const rows = new ProducerRows(
      tables,
      nodeWith(() => known),
    );
    rows.refresh("orders", 0, 3);
    expect(producersOf(tables)).toMatchObject([
      { topic: "orders", p: 0, producer_id: 1000, epoch: 0, last_sequence: 4, last_offset: 4, leader_epoch: 3 },
      { producer_id: 1001 },
    ]);
    known = [producer({ lastSequence: 9, lastOffset: 9 })];
    rows.refresh("orders", 0, 3);
    expect(producersOf(tables)).toMatchObject([{ producer_id: 1000, last_sequence: 9 }]);
    known = null;
    rows.refresh("orders", 0, 3);
    expect(producersOf(tables)).toEqual([]);
  });

  test("many partitions with many producers share a limited number of rows", () => {
    const tables = new LiveTables();
    const reports = Array.from({ length: 200 }, (_, producerId) => producer({ producerId }));
    const rows = new ProducerRows(
      tables,
      nodeWith((_topic, _partition, limit) => reports.slice(0, limit)),
    );
    for (let n = 0; n < 200; n++) rows.refresh("orders", n, 3);
    expect(producersOf(tables)).toHaveLength(50 * 100 + 150 * 5);
    for (let n = 0; n < 200; n++) rows.refresh("orders", n, 3);
    expect(producersOf(tables)).toHaveLength(5000);
    rows.sweep(() => false);
    rows.refresh("payments", 0, 3);
    expect(producersOf(tables)).toHaveLength(100);
  });

  test("deleting a topic removes them", () => {
    const tables = new LiveTables();
    const rows = new ProducerRows(
      tables,
      nodeWith(() => [producer()]),
    );
    rows.refresh("orders", 0, 3);
    rows.refresh("payments", 0, 3);
    rows.sweep((topic) => topic === "payments");
    expect(producersOf(tables).map(({ topic }) => topic)).toEqual(["payments"]);
  });

  test("they appear only in their partition's view, newest first", () => {
    const tables = new LiveTables();
    tables.setInfo("topic:orders", { topic: "orders" });
    const query = viewQuery(tables, parseView("partition:orders/0")!, null);
    const before = tables.version;
    expect(query.snapshot().info).toEqual({ topic: "orders", producers: [] });
    const reports = [producer(), producer({ producerId: 1001, lastOffset: 9 })];
    const rows = new ProducerRows(
      tables,
      nodeWith(() => reports),
    );
    rows.refresh("orders", 0, 3);
    const change = query.changesSince(before);
    const info = change === "lost" || change === null ? null : (change.info as PartitionViewInfo);
    expect(info?.producers.map(({ producer_id: id }) => id)).toEqual([1001, 1000]);
    const now = tables.version;
    rows.refresh("orders", 0, 3);
    rows.refresh("orders", 1, 3);
    expect(query.changesSince(now)).toBeNull();
  });
});
