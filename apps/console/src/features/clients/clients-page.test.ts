import {
  clientColumns,
  clientErrorColumns,
  type ClientErrorFields,
  type ClientFields,
  clientMetricColumns,
} from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, ATTACHED, clusterView, flowGraph, flowNode, NOT_ATTACHED, scrambled } from "../../../test/fixtures.ts";
import { type Setup, show } from "../../../test/page.ts";
import { ClientsPage } from "./clients-page.tsx";

const client = (client_id: string, n: number, fields: Partial<ClientFields> = {}) =>
  clientColumns.row({
    id: `${n}/7`,
    client_id,
    software: "librdkafka",
    software_version: `2.${n}`,
    remote: `10.0.0.${n}:500${n}`,
    broker: n,
    since: ago(40 + n),
    last_request: ago(20 - n),
    last_api: `Api${n}`,
    requests: 900 + n,
    request_rate: 10 + n,
    in_bytes: 100 + n,
    out_bytes: 200 + n,
    principal: "User:ANONYMOUS",
    refusal: null,
    ...fields,
  });
const clients = {
  rows: [client("shop-2", 2, { refusal: "too old" }), client("shop-3", 3), client("mailer", 1, { software: null })],
};
const showClients = (url: string, { views, http }: Setup = {}) =>
  show(h(ClientsPage), {
    url,
    views: { cluster: clusterView(), clients, ...views },
    http: { ...NOT_ATTACHED, ...http },
  });

test("an application sums its connections, and opens them one by one", async () => {
  const page = await showClients("/clients");
  expect(page.table("client-table")).toEqual([
    "Client ID | Software | Address | Connections | Connected for | Requests / s | In | Out | Last request | Rejected",
    "mailer | not reported | 10.0.0.1 | 1 | 41 s | 11.0 | 101 B/s | 201 B/s | 19 s ago, Api1 | no",
    "shop | librdkafka 2.3 | 10.0.0.2, 10.0.0.3 | 2 | 43 s | 25.0 | 205 B/s | 405 B/s | 17 s ago, Api3 | too old",
  ]);
  await page.click("client-shop");
  expect([page.text("client-count"), ...page.table("client-table").slice(1)]).toEqual([
    "2 connections of shop",
    "shop-2 | librdkafka 2.2 | 10.0.0.2:5002 | 2 | 42 s | 12.0 | 102 B/s | 202 B/s | 18 s ago, Api2 | too old",
    "shop-3 | librdkafka 2.3 | 10.0.0.3:5003 | 3 | 43 s | 13.0 | 103 B/s | 203 B/s | 17 s ago, Api3 | no",
  ]);
});

test.each([
  ["broker=3", ["3/7"]],
  ["refused=1", ["2/7"]],
  ["q=LIBRD", ["2/7", "3/7"]],
  ["q=:5001", ["1/7"]],
])("the filter %s", async (query, ids) => {
  expect((await showClients(`/clients?${query}`)).keys("client-table")).toEqual(ids);
});

test("each column sorts by the figure that it shows", async () => {
  const rows = [0, 1, 2, 3].map((row) => {
    const at = (field: number) => 10 + scrambled(row, field);
    const rates = { request_rate: at(2), in_bytes: at(3), out_bytes: at(4), requests: at(5) };
    return client(`c${at(0)}`, row, { broker: at(1), since: ago(at(6)), ...rates });
  });
  const page = await showClients("/clients?q=c&sort=last", { views: { clients: { rows } } });
  expect(await page.missorted("client-table", ["client", "broker", "requests", "in", "out", "since"])).toEqual([]);
});

test("the drawer has the connection's figures, and the metrics that it pushed", async () => {
  const metric = (name: string, kind: "sum" | "gauge", total: number, remote = "10.0.0.3:5003") =>
    clientMetricColumns.row({
      id: `${name} ${remote}`,
      client_id: "shop-3",
      host: "10.0.0.3",
      broker: 3,
      pushed: ago(4),
      metric: `org.apache.kafka.producer.${name}`,
      attributes: kind === "gauge" ? "node_id=node-2" : "",
      kind,
      total,
      points: [1, 2],
      instance: remote,
      remote,
    });
  const rows = [
    metric("node.request.latency.avg", "gauge", 6),
    metric("connection.creation.total", "sum", 31),
    metric("own.count", "sum", 5),
    metric("own.count", "sum", 99, "10.0.0.3:6000"),
  ];
  const page = await showClients("/clients?client=3/7", { views: { "client-metrics:shop-3": { rows } } });
  expect(page.figures("client-drawer")).toEqual({
    "Client ID": "shop-3",
    Software: "librdkafka 2.3",
    Address: "10.0.0.3:5003",
    Broker: "broker 3",
    Principal: "User:ANONYMOUS",
    Connected: "2026-06-15 11:59:17.000, for 43 s",
    "Last request": "Api3 at 2026-06-15 11:59:43.000, 17 s ago",
    Requests: "903, 13.0 per second",
    "Bytes in": "103 B/s",
    "Bytes out": "203 B/s",
  });
  expect(page.lines("client-metrics").slice(1)).toEqual([
    "Reported 4.0 s ago.",
    "Connections created, total 31",
    "Request latency, average (broker 2) 6.0 ms",
    "1 more metric",
    "own count 5",
  ]);
  await page.click("client-inject");
  expect([page.url, page.value("fault-client_id")]).toEqual(["/clients?inject=1&client_id=shop-3", "shop-3"]);
});

test("errors that repeat come first, then failures, then the newest; HTTP writers list their own topics", async () => {
  const error = (n: number, category: ClientErrorFields["category"], repeats: number) =>
    clientErrorColumns.row({
      id: `${n}`,
      broker: n,
      via: "kafka",
      client_id: `c${n}`,
      principal: "User:ANONYMOUS",
      host: `h${n}`,
      request: "Produce",
      error: `E${n}`,
      category,
      resource_type: "topic",
      resource: `t${n}`,
      message: `m${n}`,
      count: 50 + n,
      last_ts: ago(10 + n),
      series_ts: ago(40 - n),
      repeats,
    });
  const rows = [
    error(1, "failure", 0),
    error(2, "transient", 3),
    error(3, "failure", 0),
    error(4, "normal", 9),
    error(5, "transient", 0),
  ];
  const flow = flowGraph(
    [
      ["producer:curl", "topic:orders", 3],
      ["producer:curl", "topic:audit", 4],
      ["producer:java", "topic:audit", 5],
    ],
    [flowNode("producer:curl", { detail: "over HTTP" })],
  );
  const page = await showClients("/clients", {
    views: { "client-errors": { rows } },
    http: { "GET /cluster/flow": flow },
  });
  expect(page.lines("Errors")).toEqual(
    [2, 3, 1, 5].flatMap((n) => [
      `5${n} times, 1${n} s ago c${n}: E${n} for Produce, topic t${n}`,
      `h${n} at broker ${n}: m${n}`,
    ]),
  );
  expect(page.lines("http-writers").at(-1)).toBe("curl orders 3.0 records/s audit 4.0 records/s");
  expect((await showClients("/clients", { http: ATTACHED })).has("clients-unknown")).toBe(true);
});
