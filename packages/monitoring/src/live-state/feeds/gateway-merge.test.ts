/**
 * Three brokers report to a gateway through their `node` views. Every broker and partition has other figures, and the
 * model is those figures and their sums.
 */
import { type ClusterInfo, metricsColumns, nodeColumns, partitionColumns, topicColumns } from "@vitrine/api";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeReport, positionsOf, ViewEngine } from "../../../test/view-engine.ts";
import { LiveCluster } from "../live-cluster.ts";
import type { NodePositions } from "../source.ts";
import { LiveViews } from "../views/live-views.ts";
import { ViewHub } from "../views/view-hub.ts";
import { visibleClusterInfo, visibleNodeRow } from "../views/visible-totals.ts";
import { GatewayMerge, type NodeConnectionHandlers } from "./gateway-merge.ts";
import { BrokerPositionFeed } from "./position-feed.ts";

const START_MS = 1_000_000_000_000;
/** Records per second, by partition. Broker 1 leads partition 0, broker 2 partition 1, and so on. */
const RATES = { orders: [10, 20, 40], audit: [100, 200] };

function scene() {
  vi.useFakeTimers({ now: START_MS, toFake: ["Date", "performance", "setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const liveCluster = (selfId: number | null) => {
    const engine = new ViewEngine(selfId);
    for (const [topic, rates] of Object.entries(RATES)) engine.create(topic, rates.length);
    return new LiveCluster({ engine, version: "t", run: `run${selfId}` });
  };
  const state = { seconds: 0, damaged: [1, 3], silent: [] as number[] };
  const brokers = [1, 2, 3].map((id) => {
    const led = () =>
      Object.entries(RATES).flatMap(([topic, rates]) =>
        id > rates.length ? [] : positionsOf(topic, id - 1, 5 + rates[id - 1]! * state.seconds, 0),
      );
    const damage = { topic: "orders", partition: 3 - id, state: "no-copy", unavailable: [] } as const;
    const node: NodePositions = {
      partitions: led,
      drainDirty: led,
      node: () => ({ ...nodeReport, pid: 70 + id, connections: 80 + id, recordsOut: 3 * id * state.seconds }),
      quorum: () => null,
      clients: () => [],
      producers: () => [],
      repairs: {
        status: () => (state.damaged.includes(id) ? [{ ...damage, ranges: [{ from: id, upTo: 4 * id }] }] : []),
        events: { listen: () => undefined },
      },
    };
    const live = liveCluster(id);
    return { id, live, hub: new ViewHub(live), feed: new BrokerPositionFeed(live, id, node) };
  });
  const gateway = liveCluster(null);
  const handlersOf = new Map<number, NodeConnectionHandlers>();
  const merge = new GatewayMerge({
    cluster: gateway,
    engine: gateway.engine,
    openConnection(baseUrl, handlers) {
      const { id, hub } = brokers.find((one) => baseUrl === `http://127.0.0.1:${8091 + one.id}`)!;
      handlersOf.set(id, handlers);
      const write = (messages: readonly { t: string; body: string }[]) => {
        handlers.onContact();
        for (const { t, body } of messages) handlers.frame(JSON.parse(`{"t":"${t}",${body}}`));
      };
      const subscription = hub.subscribe({
        view: { kind: "node" },
        sink: { write, blocked: () => state.silent.includes(id) },
      });
      subscription.begin();
      return subscription;
    },
  });
  merge.start();
  const pass = (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      vi.advanceTimersByTime(1_000);
      state.seconds++;
      for (const { live } of brokers) live.second();
      gateway.second();
    }
  };
  pass(8);
  const topics = () => gateway.tables.snapshot("topics").map((row) => topicColumns.fields(row));
  return { state, gateway, pass, topicRow: (name: string) => topics().find((row) => row.name === name) };
}

test("the gateway has each broker's own figures, and their sums by topic and for the cluster", () => {
  const { gateway, topicRow, state } = scene();
  const { tables } = gateway;
  for (const [topic, rates] of Object.entries(RATES)) {
    const rows = rates.map((_, p) => partitionColumns.fields(tables.get("partitions", `${topic}/${p}`)!));
    expect(rows).toMatchObject(rates.map((rate) => ({ hw: 4 + rate * state.seconds, in_msgs: rate })));
  }
  expect([1, 2, 3].map((id) => nodeColumns.fields(tables.get("nodes", String(id))!))).toMatchObject([
    { pid: 71, connections: 81, in_msgs: 110, out_msgs: 3 },
    { pid: 72, connections: 82, in_msgs: 220, out_msgs: 6 },
    { pid: 73, connections: 83, in_msgs: 40, out_msgs: 9 },
  ]);
  const write_ts = START_MS + 8_000;
  expect([topicRow("orders"), topicRow("audit")]).toMatchObject([
    {
      partitions: 3,
      rf: 3,
      in_msgs: 70,
      in_bytes: 70 * 130,
      records: 3 * 4 + 70 * 8,
      size: (3 * 5 + 70 * 8) * 100,
      write_ts,
    },
    { partitions: 2, rf: 3, in_msgs: 300, in_bytes: 300 * 130, records: 2 * 4 + 300 * 8, write_ts },
  ]);
  expect(Object.fromEntries(gateway.topicRates())).toEqual({ orders: 70, audit: 300 });
  const sample = metricsColumns.fields(tables.get("metrics", String(write_ts))!);
  expect(sample).toMatchObject({ in_msgs: 370, in_bytes: 370 * 130, out_msgs: 18 });
  const views = new LiveViews(gateway, new ViewHub(gateway), () => undefined);
  expect(views.seconds(write_ts - 1_000).map(([ts]) => ts)).toEqual([write_ts - 1_000, write_ts]);
});

test("damage is listed by partition until its broker no longer reports it", () => {
  const { gateway, state, pass } = scene();
  const ofBroker3 = { partition: 0, broker: 3, offsets: 9, ranges: [{ first_offset: 3, last_offset: 11 }] };
  const ofBroker1 = { partition: 2, broker: 1, offsets: 3, ranges: [{ first_offset: 1, last_offset: 3 }] };
  expect([gateway.damageOf("orders"), gateway.damageOf("audit")]).toMatchObject([[ofBroker3, ofBroker1], []]);
  state.damaged = [1];
  pass(1);
  expect(gateway.tables.info("topic:orders").value).toMatchObject({ damage: [ofBroker1] });
});

test("a silent broker loses its rates and keeps its positions, and the others are unaffected", () => {
  const { gateway, state, pass, topicRow } = scene();
  state.silent = [2];
  pass(4);
  expect([topicRow("orders"), topicRow("audit")]).toMatchObject([
    { in_msgs: 50, records: 3 * 4 + 50 * 12 + 20 * 8 },
    { in_msgs: 100, records: 2 * 4 + 100 * 12 + 200 * 8 },
  ]);
  expect([1, 2, 3].map((id) => gateway.ages().get(id))).toEqual([0, 4_000, 0]);
  expect(gateway.lastWriteOf("audit")).toBe(START_MS + 12_000);
  state.silent = [];
  pass(1);
  expect(topicRow("orders")).toMatchObject({ in_msgs: 70, records: 3 * 4 + 70 * 13 });
});

test("a viewer of one topic gets totals and events without the other topic", () => {
  const { gateway } = scene();
  const engine = gateway.engine as ViewEngine;
  const viewer: Visibility = { seesCluster: false, seesClusterConfig: false, canSee: (_, name) => name === "audit" };
  const views = new LiveViews(gateway, new ViewHub(gateway), () => viewer);
  const start = views.events(undefined, 1).next;
  for (const [topic, partition] of [
    ["audit", 1],
    ["orders", 0],
    ["orders", 2],
    ["audit", 0],
  ] as const) {
    engine.setPartition(topic, partition, { isr: [partition + 1] });
    gateway.applyMetadata();
  }
  gateway.second();
  const info = gateway.tables.info("cluster").value as ClusterInfo;
  expect(info.counts).toEqual({
    brokers: 3,
    brokers_online: 3,
    topics: 2,
    partitions: 5,
    urp: 4,
    offline: 0,
    below_min_isr: 0,
  });
  expect(visibleClusterInfo(viewer, gateway.tables, info).counts).toEqual({
    ...info.counts,
    topics: 1,
    partitions: 2,
    urp: 2,
  });
  const nodes = [2, 3].map((id) => visibleNodeRow(viewer, gateway.tables, gateway.tables.get("nodes", String(id))!));
  expect(nodes.map((row) => nodeColumns.fields(row))).toMatchObject([
    { leaders: 1, replicas: 2, pid: null },
    { leaders: 0, replicas: 2, pid: null },
  ]);
  const partitionsOf = (from: string | undefined) => views.events(from, 1).entries.map(({ e }) => "p" in e && e.p);
  expect([start, views.events(start, 1).next, undefined].map(partitionsOf)).toEqual([[1], [0], [0]]);
});
