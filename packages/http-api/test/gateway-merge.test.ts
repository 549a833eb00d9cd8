/** A gateway's live state, merged from each broker's reports on the partitions it leads. */
import type { PartitionPositions } from "@vitrine/core";
import { openNodeConnection } from "@vitrine/live-client";
import { partitionColumns } from "@vitrine/api";
import { BrokerPositionFeed, GatewayMerge, LiveCluster, type NodePositions } from "@vitrine/monitoring/live-state";
import { afterEach, expect, test, vi } from "vitest";
import { liveServer, until } from "./live-server.ts";
import { ViewEngine, nodeReport } from "@vitrine/monitoring/testing";

const toClose: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of toClose.splice(0).toReversed()) await close();
});

test("positions are merged by leader epoch, and a dead broker's last report remains without rates", async () => {
  const gatewayEngine = new ViewEngine();
  const brokers = [1, 2].map((id) => brokerWith(id));
  for (const engine of [gatewayEngine, ...brokers.map((broker) => broker.engine)]) engine.create("orders", 1);
  const servers = await Promise.all(brokers.map((broker) => liveServer(broker.engine, {}, broker.cluster)));
  toClose.push(() => servers[1]!.close());
  for (const [index, server] of servers.entries()) gatewayEngine.setBroker(index + 1, { httpPort: server.port });
  gatewayEngine.setBroker(3, { httpPort: 0 });
  const gateway = new LiveCluster({ engine: gatewayEngine, version: "1", run: "gw" });
  const merge = new GatewayMerge({ cluster: gateway, engine: gatewayEngine, openConnection: openNodeConnection });
  gateway.start();
  merge.start();
  toClose.push(() => (merge.stop(), gateway.stop()));
  const row = () => partitionColumns.fields(gateway.tables.get("partitions", "orders/0")!);
  const node = (id: number) => gateway.tables.get("nodes", String(id));

  brokers[0]!.report({ epoch: 0, end: 40 });
  await until(() => row().hw === 40);
  await until(() => node(1)?.[4] === 1001 && node(2)?.[4] === 1002);
  expect([...merge.ages().keys()].toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
  // Produce errors depend on which brokers are reachable, and a broker that leads nothing gets no other requests.
  expect([...gatewayEngine.contacted].toSorted((a, b) => a - b)).toEqual([1, 2]);

  await servers[0]!.close();
  await until(() => merge.ages().get(1)! > 0 && row().in_msgs === 0);
  expect(row().hw).toBe(40);

  for (const engine of [gatewayEngine, brokers[1]!.engine]) engine.setPartition("orders", 0, { leader: 2 });
  expect(row()).toMatchObject({ leader: 2, epoch: 1, hw: 40, positions_epoch: 0 });
  brokers[1]!.report({ epoch: 1, end: 38 });
  await until(() => row().positions_epoch === 1);
  expect(row().hw).toBe(38);
});

test("the gateway forgets which broker reported a deleted partition", async () => {
  const [gatewayEngine, broker] = [new ViewEngine(), brokerWith(1)];
  for (const engine of [gatewayEngine, broker.engine]) for (const topic of ["orders", "kept"]) engine.create(topic, 1);
  const server = await liveServer(broker.engine, {}, broker.cluster);
  for (const id of [1, 2, 3]) gatewayEngine.setBroker(id, { httpPort: id === 1 ? server.port : 0 });
  const gateway = new LiveCluster({ engine: gatewayEngine, version: "1", run: "gw" });
  const merge = new GatewayMerge({ cluster: gateway, engine: gatewayEngine, openConnection: openNodeConnection });
  gateway.start();
  merge.start();
  toClose.push(() => (merge.stop(), gateway.stop()));
  for (const topic of ["orders", "kept"]) {
    broker.report({ topic, epoch: 0, end: 40 });
    await until(() => partitionColumns.get(gateway.tables.get("partitions", `${topic}/0`)!, "hw") === 40);
  }

  gatewayEngine.delete("orders");
  gateway.second();
  // When a broker goes silent, the gateway stops the rate of every partition that it remembers from it.
  const stopRates = vi.spyOn(gateway.partitions, "stopRates");
  await server.close();
  await until(() => stopRates.mock.calls.length > 0);
  expect(stopRates.mock.calls).toEqual([["kept", 0]]);
});

/** A broker whose reports the test controls. */
function brokerWith(id: number) {
  const engine = new ViewEngine(id);
  const cluster = new LiveCluster({ engine, version: "1", run: `b${id}` });
  let dirty: PartitionPositions[] = [];
  const node: NodePositions = {
    partitions: () => [],
    drainDirty: () => dirty.splice(0),
    node: () => ({ ...nodeReport, pid: 1000 + id }),
    quorum: () => null,
    clients: () => [],
    producers: () => null,
  };
  new BrokerPositionFeed(cluster, id, node);
  return {
    engine,
    cluster,
    report({ topic = "orders", epoch, end }: { topic?: string; epoch: number; end: number }) {
      dirty = [
        {
          topic,
          partition: 0,
          leaderEpoch: epoch,
          logStart: 0,
          highWatermark: end,
          lastStableOffset: end,
          replicas: [1, 2, 3].map((replica) => ({ node: replica, logEnd: end, durableEnd: end })),
          sizeBytes: end,
          bytesIn: end,
          recordsIn: end,
        },
      ];
    },
  };
}
