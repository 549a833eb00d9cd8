import { type NodeId, Offset, randomUuid, seededRandom } from "@vitrine/core";
import { splitBatches } from "@vitrine/protocol";
import {
  ApiKey,
  DAMAGED_RANGE_TAG,
  newDeleteRecordsRequest,
  newElectLeadersRequest,
  tagNumbers,
} from "@vitrine/protocol/types";
import { METADATA_LOG } from "@vitrine/storage/log";
import { expect, test, vi } from "vitest";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient, type TopicOptions } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

const NODES = [1, 2, 3];
const START_MS = 1_700_000_000_000;
const VALUES = Array.from({ length: 10 }, (_, index) => `v${index}`);

/** Topic "t", led by broker 1. Every read goes to the disk. */
function begin(values = VALUES, options: TopicOptions = {}) {
  const properties = { "log.cleaner.backoff.ms": "200", "offsets.topic.num.partitions": "1" };
  const cluster = new SmallCluster(properties, { tailBytesMax: 0 });
  const client = new TestClient(cluster);
  client.createTopic("t", { replicas: NODES, ...options });
  const write = (value: string | null, key = "k", timestampMs = START_MS) =>
    client.produce("t", [{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value), timestampMs }])
      .error;
  for (const value of values) expect(write(value)).toBe("NONE");
  cluster.pass(600);
  const disk = (id: NodeId) => cluster.nodes.get(id)!.store.disk;
  const damage = (id: NodeId, from: number, upTo: number, topic = "t") =>
    disk(id).damage(client.logOf(topic, id).descriptor.key, { from: Offset(from), upTo: Offset(upTo) });
  const state = () => cluster.broker(2).image.topicsByName.get("t")!.partitions.get(0)!;
  const scrub = (ids = NODES) => {
    for (const id of ids) disk(id).scrub();
    cluster.pass(3_000);
  };
  const fetchFrom = (to: NodeId) => client.fetch("t", {}, { to, isolationLevel: 1 });
  const acceptLoss = (force: boolean) =>
    cluster.broker(state().leader).repairs.acceptLoss(client.logOf("t").descriptor.key, { force });
  return { cluster, client, write, disk, damage, state, scrub, fetchFrom, acceptLoss };
}

test("DR6 a reader of a damaged leader is redirected, and the replica rejoins the ISR after its repair", () => {
  const { cluster, client, damage, state, fetchFrom } = begin();
  const intact = fetchFrom(1);
  damage(1, 5, 6);
  expect(client.fetch("t", { fetchOffset: 5 }).error).toBe("NOT_LEADER_OR_FOLLOWER");
  cluster.until(() => state().leader === 2, "another leader");
  expect(state().isr).toEqual([2, 3]);
  expect(client.values("t")).toEqual(VALUES);
  cluster.until(() => state().isr.length === 3, "a full ISR");
  expect(fetchFrom(1)).toEqual(intact);
  expect(cluster.broker(1).repairs.totals).toEqual({ damagedOffsets: 1, repairedOffsets: 1, lostOffsets: 0 });
});

test("DR5 DR6 a follower without space for its repair stays out of the ISR, and writes continue", () => {
  const { cluster, write, disk, damage, state, scrub } = begin();
  damage(3, 0, 4);
  disk(3).setNearlyFull(true, 1_000);
  scrub();
  expect(state()).toMatchObject({ isr: [1, 2], elr: [] });
  expect(cluster.broker(3).repairs.status()).toMatchObject([{ state: "repairing", ranges: [{ from: 0, upTo: 4 }] }]);
  expect(write("more")).toBe("NONE");
  disk(3).setNearlyFull(false);
  cluster.pass(60_000);
  expect(state().isr).toHaveLength(3);
});

test("DR1 every batch with one good copy survives damage on all replicas", () => {
  const { damage, state, scrub, fetchFrom } = begin();
  const intact = fetchFrom(1);
  damage(1, 0, 7);
  damage(2, 3, 10);
  damage(3, 0, 3);
  damage(3, 7, 10);
  scrub();
  expect(NODES.map(fetchFrom)).toEqual([intact, intact, intact]);
  expect(state().isr).toHaveLength(3);
});

test("DR3 aborted records stay hidden after their marker is repaired", () => {
  const { cluster, damage, scrub, fetchFrom } = begin([]);
  const producer = new TransactionalClient(cluster, "tx");
  expect([producer.init(), producer.write("t", "aborted"), producer.end(false)]).toEqual(["NONE", "NONE", "NONE"]);
  cluster.pass(1_000);
  const intact = fetchFrom(1);
  expect(intact.abortedTransactions).toHaveLength(1);
  damage(1, 1, 2);
  scrub();
  expect(fetchFrom(1)).toEqual(intact);
});

test("DR1 a coordinator that meets damage while loading keeps every committed offset", () => {
  const { cluster, client, damage } = begin();
  const group = new GroupClient(cluster, "g");
  expect(group.commit("t", 7)).toBe("NONE");
  const topic = "__consumer_offsets";
  const [first, second] = cluster.broker(1).image.topicsByName.get(topic)!.partitions.get(0)!.replicas;
  damage(second!, 0, client.logOf(topic).logEndOffset, topic);
  cluster.kill(first!);
  cluster.pass(5_000);
  expect(cluster.broker(second!).repairs.totals.repairedOffsets).toBeGreaterThan(0);
  expect(group.fetch("t")).toMatchObject({ error: "NONE", offset: 7 });
});

test("DR4 a deleted key does not return when the source has already removed its tombstone", () => {
  const { cluster, client, write, damage, scrub, fetchFrom } = begin([], { configs: { "cleanup.policy": "compact" } });
  expect([write("deleted", "a"), write(null, "a"), write("kept", "b")]).toEqual(["NONE", "NONE", "NONE"]);
  cluster.pass(600);
  for (const id of [1, 2]) client.logOf("t", id).replace(Offset(0), Offset(2), []);
  cluster.pass(600);
  damage(3, 1, 2);
  scrub();
  expect(client.values("t")).toEqual(["kept"]);
  expect(fetchFrom(3)).toEqual(fetchFrom(1));
});

test.each([{ replicas: [1] }, { replicas: NODES }])(
  "DR7 DR8 without a good copy on $replicas, readers get the offsets until the loss is accepted",
  ({ replicas }) => {
    const { cluster, client, write, damage, state, scrub, fetchFrom, acceptLoss } = begin(VALUES, { replicas });
    for (const id of replicas) damage(id, 4, 6);
    scrub();
    const failed = client.fetch("t", { fetchOffset: 4 });
    expect([failed.error, tagNumbers(failed, DAMAGED_RANGE_TAG)]).toEqual(["CORRUPT_MESSAGE", [4, 6]]);
    const { leaderEpoch } = state();
    cluster.pass(20_000);
    expect(state().leaderEpoch).toBe(leaderEpoch);
    expect(write("later")).toBe("NONE");
    expect(acceptLoss(false)).toEqual({ ok: true, ranges: [{ from: 4, upTo: 6 }] });
    cluster.pass(6_000);
    expect(client.values("t")).toEqual([...VALUES.toSpliced(4, 2), "later"]);
    for (const id of replicas) {
      expect(cluster.broker(id).repairs.status()).toEqual([]);
      expect(fetchFrom(id)).toEqual(fetchFrom(state().leader));
    }
  },
);

test("DR8 a loss is not accepted while a stopped replica may have a copy, which is used when it returns", () => {
  const { cluster, client, damage, scrub, acceptLoss } = begin();
  cluster.kill(3);
  cluster.pass(3_000);
  for (const id of [1, 2]) damage(id, 4, 6);
  scrub([1, 2]);
  expect(acceptLoss(false)).toEqual({ ok: false, message: expect.stringContaining("brokers [3] did not respond") });
  cluster.restart(3);
  cluster.pass(3_000);
  expect(client.values("t")).toEqual(VALUES);
});

test("DR8 aborted records stay hidden when the loss of their marker is accepted", () => {
  const { cluster, damage, scrub, fetchFrom, acceptLoss } = begin([]);
  const producer = new TransactionalClient(cluster, "tx");
  expect([producer.init(), producer.write("t", "aborted"), producer.end(false)]).toEqual(["NONE", "NONE", "NONE"]);
  cluster.pass(1_000);
  for (const id of NODES) damage(id, 1, 2);
  scrub();
  expect(acceptLoss(false).ok).toBe(true);
  cluster.pass(6_000);
  for (const { abortedTransactions, records } of NODES.map(fetchFrom)) {
    expect(abortedTransactions).toMatchObject([{ firstOffset: 0 }]);
    expect(splitBatches(records!).batches[1]!.meta).toMatchObject({ baseOffset: 1, isControl: true });
  }
});

test("DR1 the end of a damaged range is restored once the disk can read it again", () => {
  const { cluster, client, disk, damage, scrub } = begin(VALUES, { replicas: [1] });
  const log = client.logOf("t");
  const { batches } = splitBatches(client.fetch("t", { fetchOffset: 4 }).records!);
  damage(1, 2, 10);
  scrub();
  disk(1).restore(log.descriptor.key, { from: Offset(4), upTo: Offset(10) }, batches);
  cluster.pass(6_000);
  expect(log.damaged).toEqual([{ from: 2, upTo: 4 }]);
});

test("DR9 the last leader returns with an empty disk, and the other replica's records survive", () => {
  const { cluster, client, state } = begin(VALUES, { replicas: [1, 3], configs: { "min.insync.replicas": "1" } });
  cluster.kill(3);
  cluster.until(() => state().isr.length === 1, "the ISR to shrink");
  cluster.kill(1);
  cluster.restart(3);
  cluster.until(() => state().leader === -1, "the partition to go offline");
  cluster.restart(1, { wiped: true });
  cluster.until(() => state().isr.length === 2, "a full ISR");
  cluster.pass(600);
  expect(client.values("t")).toEqual(VALUES);
});

test("DR8 an accepted loss is not reported as repaired after a late report of its damage", () => {
  const { cluster, client, disk, damage, scrub, acceptLoss } = begin(VALUES, { replicas: [1] });
  const { repairs } = cluster.broker(1);
  const events: string[] = [];
  repairs.events.listen(({ type }) => void events.push(type));
  damage(1, 5, 6);
  scrub([1]);
  disk(1).scrub();
  expect(acceptLoss(false).ok).toBe(true);
  cluster.pass(10_000);
  expect(events).toEqual(["damaged", "no-copy", "loss-accepted"]);
  expect(repairs.totals).toEqual({ damagedOffsets: 1, repairedOffsets: 0, lostOffsets: 1 });
  expect(client.values("t")).toEqual(VALUES.toSpliced(5, 1));
});

test("the advised unclean election keeps the records of the replicas that remain", () => {
  const { cluster, client, damage, scrub, disk, state } = begin(VALUES, { configs: { "min.insync.replicas": "1" } });
  const { batches } = splitBatches(client.fetch("t", { fetchOffset: 9 }).records!);
  cluster.kill(3);
  // A repair that has to wait keeps broker 2 out of the ISR, but in the quorum.
  disk(2).setNearlyFull(true, 1_000);
  cluster.pass(4_000);
  damage(2, 9, 10);
  scrub([2]);
  expect(state().isr).toEqual([1]);
  cluster.kill(1);
  disk(2).restore(client.logOf("t", 2).descriptor.key, { from: Offset(9), upTo: Offset(10) }, batches);
  disk(2).setNearlyFull(false);
  const crashed = disk(1).crash();
  const logs = new Map([[METADATA_LOG, crashed.logs.get(METADATA_LOG)!]]);
  cluster.restart(1, { disk: { ...crashed, logs, directoryId: randomUuid(seededRandom(99)) } });
  cluster.pass(70_000);
  expect([state().leader, cluster.logger.join()]).toEqual([-1, expect.stringContaining("request an unclean election")]);
  const request = newElectLeadersRequest({ electionType: 1, topicPartitions: [{ topic: "t", partitions: [0] }] });
  client.call(cluster.controllerId, ApiKey.ElectLeaders, 2, request);
  cluster.pass(6_000);
  expect(client.values("t")).toEqual(VALUES);
});

test.each([{ replicas: [1] }, { replicas: NODES }])(
  "moving a directory away only if no partition is offline without it keeps the records on $replicas",
  ({ replicas }) => {
    const { cluster, client, state } = begin(VALUES, { replicas });
    cluster.kill(1);
    cluster.pass(6_000);
    const wiped = cluster.controllerId > 0 && state().leader > 0;
    cluster.restart(1, { wiped });
    cluster.pass(6_000);
    expect([wiped, state().isr.length, client.values("t")]).toEqual([replicas.length > 1, replicas.length, VALUES]);
  },
);

test.each(["restore the file", "delete the records before the damage", "force the loss"])(
  "DR8 if the aborted transactions before the damage are unreadable, the advice works: %s",
  (advice) => {
    const { cluster, client, damage, disk, scrub, acceptLoss } = begin(VALUES, { replicas: [1] });
    const intact = disk(1).committed;
    const log = client.logOf("t");
    const read = log.readCold.bind(log);
    // The read that looks for aborted transactions meets the damage too.
    vi.spyOn(log, "readCold").mockImplementation((id, spec) =>
      read(id, spec.from === 3 && spec.upTo === 4 ? { ...spec, from: Offset(4), upTo: Offset(5) } : spec),
    );
    damage(1, 4, 6);
    scrub();
    expect(acceptLoss(false)).toMatchObject({ ok: false, message: expect.stringContaining(advice) });
    const [restores, forces] = [advice.startsWith("restore"), advice.startsWith("force")];
    if (restores) {
      cluster.kill(1);
      cluster.restart(1, { disk: intact });
    } else if (!forces) {
      const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: 4 }] }];
      client.call(1, ApiKey.DeleteRecords, 2, newDeleteRecordsRequest({ topics, timeoutMs: 2_000 }));
      cluster.pass(61_000);
    }
    if (!restores) expect(acceptLoss(forces).ok).toBe(true);
    cluster.pass(6_000);
    const from = restores || forces ? 0 : 4;
    expect(client.values("t", from)).toEqual(restores ? VALUES : VALUES.toSpliced(4, 2).slice(from));
  },
);
