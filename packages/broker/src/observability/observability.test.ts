/** What a broker reports about its partitions and clients, compared with what the test did to each of them. */
import { ANONYMOUS, ZERO_UUID } from "@vitrine/core";
import { ApiKey, newFetchRequest, newFetchRequestFetchPartition } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { FIRST_TIMESTAMP_MS, PARTITIONS, UnevenCluster } from "../../test/uneven-cluster.ts";
import type { RequestContext } from "../ports.ts";
import { ConnectedProcesses } from "./connected-processes.ts";
import { ConsumerLookups, type Looker } from "./consumer-lookups.ts";
import { timestampInSeconds } from "./seconds-timestamps.ts";

test("a broker reports the partitions that it leads, and each of its own replicas", () => {
  const cluster = new UnevenCluster();
  const { observer, traffic } = cluster.broker(2);
  const led = PARTITIONS.filter(({ replicas }) => replicas[0] === 2);
  cluster.pass(600);
  expect([...observer.partitions()]).toMatchObject(
    led.map(({ topic, index, length, replicas }) => ({
      topic,
      partition: index,
      logStart: 0,
      highWatermark: length,
      isr: replicas,
      replicas: replicas.map((node) => ({ node, logEnd: length, durableEnd: length })),
      maxTimestampMs: FIRST_TIMESTAMP_MS + 10 * (length - 1),
      recordsIn: length,
    })),
  );

  observer.drainDirty();
  const before = { ...traffic.total };
  const at = PARTITIONS[2]!;
  const sizes = [
    cluster.write(at, 2, { producerId: 70, producerEpoch: 1, baseSequence: 0 }),
    cluster.write(at, 1, { producerId: 71, producerEpoch: 2, baseSequence: 0 }),
    cluster.write(at, 3, { producerId: 71, producerEpoch: 2, baseSequence: 1 }),
  ];
  expect(observer.drainDirty().filter(({ topic }) => topic === "orders")).toMatchObject([
    { partition: 2, highWatermark: 14 },
  ]);
  expect(observer.producers("orders", 2, 5)).toEqual([
    { producerId: 71, epoch: 2, lastSequence: 3, lastOffset: 13, lastTimestampMs: FIRST_TIMESTAMP_MS + 20 },
    { producerId: 70, epoch: 1, lastSequence: 1, lastOffset: 9, lastTimestampMs: FIRST_TIMESTAMP_MS + 10 },
  ]);
  expect(observer.producers("users", 0, 5)).toBeNull();

  const partitions = [newFetchRequestFetchPartition({ partition: 2, fetchOffset: 10, partitionMaxBytes: 10_000 })];
  const body = newFetchRequest({ topics: [{ topic: "orders", topicId: ZERO_UUID, partitions }] });
  const connection = { listener: "client", connectionId: "open", remote: "host:1", principal: ANONYMOUS } as const;
  const from = { ...connection, onClosed: () => {}, isClosed: () => false };
  cluster.broker(2).submit({ apiKey: ApiKey.Fetch, apiVersion: 12, clientId: "reader", body }, from, () => {});
  cluster.pass(10);
  expect(traffic.total).toEqual({
    recordsIn: before.recordsIn + 6,
    bytesIn: before.bytesIn + sizes[0]! + sizes[1]! + sizes[2]!,
    recordsOut: 4,
    bytesOut: sizes[1]! + sizes[2]!,
  });

  // Broker 2 has no replica of orders-1, and follows users-0.
  const replicas = [
    ...observer.replicas.of(cluster.topicId("orders"), [2, 1, 0]),
    ...observer.replicas.of(cluster.topicId("users"), [0]),
  ];
  expect(replicas.map(({ state }) => state)).toMatchObject([
    {
      partition: 2,
      leader: 2,
      isLeader: true,
      isr: [2, 3],
      logEnd: 14,
      fetchers: [{ clientId: "reader", position: 10 }],
    },
    { partition: 0, leader: 2, isLeader: true, isr: [2, 1], logEnd: 3, fetchers: [] },
    { partition: 0, leader: 3, isLeader: false, logEnd: 4, durableEnd: 4 },
  ]);
  const read: unknown[] = [];
  cluster.write(at, 1);
  replicas[0]!.read(9, 10_000, (result) => read.push(result?.batches.map(({ meta }) => meta.baseOffset)));
  expect(read).toEqual([[8, 10, 11]]);

  const quorum = cluster.broker(cluster.controllerId).observer.quorum();
  expect(quorum).toMatchObject({ node: cluster.controllerId, leader: cluster.controllerId, role: "leader" });
  expect(quorum.peers.map(({ node }) => node)).toEqual([1, 2, 3].filter((id) => id !== cluster.controllerId));
});

test("a member's lookups show which new topics it has not seen, and which missing ones it waits for", () => {
  const lookups = new ConsumerLookups();
  const closers = new Map<string, () => void>();
  const looker = (clientId: string, connectionId: string): Looker => ({
    clientId,
    host: "/host",
    connectionId,
    software: `${clientId}'s`,
    onClosed: (listener) => closers.set(connectionId, listener),
  });
  const [ann, annAgain, bob, carl] = [looker("ann", "1"), looker("ann", "2"), looker("bob", "3"), looker("carl", "4")];
  for (const one of [ann, annAgain, bob]) lookups.addGroupLookup(one, "billing");
  lookups.addGroupLookup(carl, "audit");
  for (const one of [ann, bob, carl]) lookups.addListing(one, 100, 7_100);
  lookups.addTopic("first");
  lookups.addListing(annAgain, 900, 7_900);
  for (const name of ["second", "deleted"]) lookups.addTopic(name);
  lookups.removeTopic("deleted");
  lookups.addNamedTopics(bob, ["a"]);
  lookups.addNamedTopics(bob, ["b"]);
  lookups.addNamedTopics(carl, ["c"]);

  const evidence = () => lookups.ofMembers("billing", [ann, bob, carl], () => true, 1_500);
  expect(evidence()).toEqual({
    listings: [
      { clientId: "ann", host: "/host", software: "ann's", unseen: ["second"], isReacting: true, afterLookupMs: 7_100 },
      {
        clientId: "bob",
        host: "/host",
        software: "bob's",
        unseen: ["first", "second"],
        isReacting: false,
        afterLookupMs: 7_100,
      },
    ],
    awaitedTopics: ["b", "a"].map((topic) => ({ topic, software: "bob's" })),
  });
  expect([lookups.missingTopicsOf("billing"), lookups.missingTopicsOf("audit")]).toEqual([["b", "a"], ["c"]]);
  expect(lookups.namingClients([ann, bob])).toEqual([expect.stringContaining("bob")]);
  for (const id of ["1", "3"]) closers.get(id)!();
  expect(evidence()).toMatchObject({
    listings: [{ afterLookupMs: 7_900 }, { afterLookupMs: null }],
    awaitedTopics: [],
  });
});

test("a listing that follows a request for named topics does not resolve a subscription", () => {
  const lookups = new ConsumerLookups();
  const [named, pattern] = ["named", "pattern"].map((id) => ({
    clientId: id,
    host: "/host",
    connectionId: id,
    software: null,
    onClosed: undefined,
  })) as [Looker, Looker];
  for (const one of [named, pattern]) lookups.addGroupLookup(one, "billing");
  lookups.addNamedTopics(named, []);
  for (const one of [named, pattern]) lookups.addListing(one, 100, 7_100);
  lookups.addNamedTopics(pattern, []);
  const { listings } = lookups.ofMembers("billing", [named, pattern], () => true, 1_500);
  expect(Object.fromEntries(listings.map((one) => [one.clientId, one.afterLookupMs]))).toEqual({
    named: null,
    pattern: 7_100,
  });
});

test("RG4 services are listed while they are connected, and those that are too old for a minute", () => {
  const processes = new ConnectedProcesses();
  const closers: (() => void)[] = [];
  const logged: string[] = [];
  const runtime = { clock: { nowMs: () => 0 }, logger: (_level: string, line: string) => logged.push(line) } as never;
  const connect = (name: string, version: string, host: string, apiKey: number = ApiKey.Metadata) => {
    const via: RequestContext = {
      listener: "client",
      connectionId: host,
      remote: `${host}:5000`,
      principal: { type: "User", name: host },
      software: () => ({ name, version }),
      onClosed: (listener) => closers.push(listener),
    };
    return processes.admit({ apiKey, apiVersion: 0, clientId: null, body: {} }, via, runtime);
  };
  expect([
    connect("vitrine-connect", "0.6.0", "one"),
    connect("vitrine-sql", "0.7.0", "two"),
    connect("vitrine-schema-registry", "0.6.0", "untrusted"),
    connect("librdkafka", "0.1.0", "client"),
    connect("vitrine-http", "0.1.0", "attached"),
    connect("vitrine-sql", "0.1.0", "unauthenticated", ApiKey.ApiVersions),
  ]).not.toContain(false);
  expect(["old", "old", "untrusted"].map((host) => connect("vitrine-sql", "0.5.0", `${host}-2`))).not.toContain(true);
  expect(logged).toHaveLength(2);

  const isTrusted = ({ principal }: RequestContext) => !principal.name.startsWith("untrusted");
  const sql = { role: "sql", name: "two", release: "0.7.0" };
  expect(processes.list(isTrusted)).toEqual([{ role: "connect", name: "one", release: "0.6.0" }, sql]);
  closers[0]!();
  expect(processes.list(isTrusted)).toEqual([sql]);
  expect(processes.listRejected(isTrusted, 59_999)).toEqual([{ role: "sql", name: "old-2", release: "0.5.0" }]);
  expect(processes.listRejected(isTrusted, 60_000)).toEqual([]);
});

test("PB78 a timestamp counts as seconds only if retention would delete its record for that", () => {
  const deleting = { cleanupPolicy: { delete: true }, retentionMs: 86_400_000, retainsByArrival: false };
  const isReported = (timestamp: number, change = {}) =>
    timestampInSeconds({ maxTimestampMs: timestamp, attributes: 0 }, "t", {
      topicConfig: () => ({ ...deleting, ...change }) as never,
    }) === timestamp;
  expect([1e9 - 1, 1.7e9, 4e9 + 1, 1.7e12].filter((timestamp) => isReported(timestamp))).toEqual([1.7e9]);
  const retaining = [{ cleanupPolicy: {} }, { retentionMs: -1 }, { retentionMs: 2e12 }, { retainsByArrival: true }];
  expect(retaining.filter((change) => isReported(1.7e9, change))).toEqual([]);
});
