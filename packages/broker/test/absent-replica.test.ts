import { type NodeId, Offset } from "@vitrine/core";
import { readRecords } from "@vitrine/protocol";
import { ApiKey, newDeleteGroupsRequest, newDeleteRecordsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

const NODES = [1, 2, 3];
const EAGER = { "segment.ms": "100", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "300" };

/** Topic "t", led by broker 1, has the key "ada". */
function begin(configs: Record<string, string> = {}, properties: Record<string, string> = {}) {
  const internal = { "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" };
  const cluster = new SmallCluster(
    { "log.cleaner.backoff.ms": "200", ...internal, ...properties },
    { tailBytesMax: 0 },
  );
  const client = new TestClient(cluster);
  const admin = new AdminClient(cluster);
  client.createTopic("t", { replicas: NODES, configs: { "cleanup.policy": "compact", ...EAGER, ...configs } });
  const write = (key: string, value: string | null) => {
    const timestampMs = 1_700_000_000_000 + Math.floor(cluster.nowMs);
    const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value), timestampMs };
    expect(client.produce("t", [record]).error).toBe("NONE");
  };
  /** Causes enough compactions to purge everything that was written before. */
  const age = (step: () => unknown = () => write("filler", "x")) => {
    for (let round = 0; round < 6; round++) {
      step();
      cluster.pass(900);
    }
  };
  const disk = (id: NodeId) => cluster.nodes.get(id)!.store.disk;
  const stored = (id: NodeId, key = "ada") =>
    disk(id)
      .committed.logs.get(client.logOf("t", id).descriptor.key)!
      .batches.flatMap(({ bytes }) => readRecords(bytes))
      .filter((record) => Buffer.from(record.key!).toString() === key)
      .map(({ value }) => value && Buffer.from(value).toString());
  const stop = (id: NodeId) => {
    cluster.pass(600);
    cluster.kill(id);
    cluster.pass(4_000);
  };
  const start = (...args: Parameters<SmallCluster["restart"]>) => {
    cluster.restart(...args);
    cluster.pass(5_000);
  };
  const leaveOnly3 = (topic: string) => {
    expect(admin.reassign(topic, [3])).toBe("NONE");
    cluster.until(() => client.leaderOf(topic) === 3, "broker 3 to lead");
    cluster.pass(500);
  };
  const heldFor = () =>
    cluster
      .broker(client.leaderOf("t"))
      .compactions()
      .find(({ topic }) => topic === "t")!.heldFor;
  const recopies = () => cluster.logger.filter((line) => line.includes("is copied again")).length;
  const producer = (id: string) => {
    const created = new TransactionalClient(cluster, id);
    created.keyOf = (value) => Buffer.from(value);
    expect(created.init()).toBe("NONE");
    return created;
  };
  write("grace", "1");
  write("ada", "1");
  return { cluster, client, admin, write, age, disk, stored, stop, start, leaveOnly3, heldFor, recopies, producer };
}

function withHeldTombstone() {
  const t = begin();
  t.stop(3);
  t.write("ada", null);
  t.age();
  return t;
}

test("a tombstone waits for an absent replica, and then goes without another write (PG1 PG3 PG5)", () => {
  const { cluster, stored, start, heldFor, recopies } = withHeldTombstone();
  const compactions = () => cluster.logger.filter((line) => line.includes("compacted up to")).length;
  const before = compactions();
  cluster.pass(3_000);
  expect([stored(1), stored(2), heldFor(), compactions()]).toEqual([[null], [null], [3], before]);
  start(3);
  expect([stored(1), stored(2), stored(3), heldFor(), recopies()]).toEqual([[], [], [], [], 0]);
  const requests = vi.spyOn(cluster.broker(3), "submit");
  cluster.pass(3_000);
  expect(requests.mock.calls.filter(([{ clientId }]) => clientId?.startsWith("cleaner"))).toEqual([]);
});

test("PG2 restarted replicas and a new leader keep it too", () => {
  const { stored, stop, start, age, heldFor } = withHeldTombstone();
  for (const id of [1, 2]) {
    stop(id);
    start(id);
  }
  age();
  expect([stored(1), stored(2), heldFor()]).toEqual([[null], [null], [3]]);
});

test("a tombstone stays while a replica is being repaired, although that has compacted past it (PG2)", () => {
  const { cluster, client, admin, write, age, disk, stored, heldFor } = begin({ "delete.retention.ms": "10000" });
  write("ada", null);
  age();
  expect(NODES.map((id) => stored(id))).toEqual([[null], [null], [null]]);
  disk(3).damage(client.logOf("t", 3).descriptor.key, { from: Offset(0), upTo: Offset(1) });
  disk(3).scrub();
  // The repair waits for space.
  disk(3).setNearlyFull(true, 1_000);
  cluster.pass(10_000);
  age();
  expect([stored(1), stored(2), heldFor()]).toEqual([[null], [null], [3]]);
  disk(3).setNearlyFull(false);
  cluster.pass(10_000);
  expect([stored(1), stored(2), heldFor(), admin.partition("t").isr.length]).toEqual([[], [], [], 3]);
});

test("PG1 a reassignment away from the absent broker releases it, and one to that broker holds the next", () => {
  const { cluster, admin, stored, heldFor, write, age } = withHeldTombstone();
  admin.reassign("t", [1, 2]);
  cluster.pass(2_000);
  expect([stored(1), stored(2), heldFor()]).toEqual([[], [], []]);
  admin.reassign("t", NODES);
  write("grace", null);
  age();
  expect([stored(1, "grace"), heldFor()]).toEqual([[null], [3]]);
});

test("PG4 a returning replica compacts for the others although its log is not due", () => {
  const { admin, stored, start } = withHeldTombstone();
  admin.setOnTopic("t", { "min.cleanable.dirty.ratio": "1" });
  start(3);
  expect([stored(1), stored(2), stored(3)]).toEqual([[], [], []]);
});

test("PG1 a tombstone stays while an in-sync replica has the value, which a repair could copy", () => {
  const { admin, stored, write, age } = begin();
  admin.setOnBroker("3", { "log.cleaner.threads": "0" });
  write("ada", null);
  age();
  expect([stored(1), stored(3)]).toEqual([[null], ["1", null]]);
});

test.each(["absent", "on an older directory"])("PG1 F22 a replica that was %s learns every outcome", (how) => {
  const { cluster, client, write, age, disk, stored, stop, start, recopies, producer } = begin();
  const [aborting, committing] = [producer("aborting"), producer("committing")];
  aborting.write("t", "aborted");
  committing.write("t", "replaced");
  cluster.pass(600);
  const older = disk(3).committed;
  if (how === "absent") stop(3);
  expect([aborting.end(false), committing.end(true)]).toEqual(["NONE", "NONE"]);
  // Without the abort marker, this commit would cover both records.
  expect([aborting.write("t", "committed"), aborting.end(true)]).toEqual(["NONE", "NONE"]);
  write("replaced", "2");
  write("ada", null);
  age();
  if (how !== "absent") stop(3);
  start(3, how === "absent" ? {} : { disk: older });
  expect(["ada", "aborted", "committed", "grace"].flatMap((key) => stored(3, key))).toEqual(["committed", "1"]);
  expect(client.logOf("t", 3).lastStableOffset).toBe(client.logOf("t").logEndOffset);
  expect(recopies()).toBe(how === "absent" ? 0 : 1);
});

test("L121 an absent replica keeps its log although the leader has compacted past it and restarted", () => {
  const { write, age, stored, stop, start, recopies } = begin();
  stop(3);
  write("ada", null);
  age();
  for (const id of [1, 2] as const) {
    stop(id);
    start(id);
  }
  start(3);
  expect([recopies(), stored(3).at(-1) ?? null]).toEqual([0, null]);
});

test("F22 L121 an outdated replica keeps its log until the restarted leader has repaired its own from it", () => {
  const { cluster, client, admin, write, age, disk, stored, stop, start } = begin({ "min.insync.replicas": "1" });
  admin.reassign("t", [1, 3]);
  cluster.pass(1_000);
  const older = disk(3).committed;
  write("ada", null);
  age();
  stop(1);
  start(1);
  stop(3);
  disk(1).damage(client.logOf("t", 1).descriptor.key, { from: Offset(0), upTo: Offset(1) });
  disk(1).scrub();
  disk(1).setNearlyFull(true, 1_000);
  start(3, { disk: older });
  expect(stored(3, "grace")).toEqual(["1"]);
  disk(1).setNearlyFull(false);
  cluster.pass(10_000);
  expect([stored(3), stored(3, "grace"), admin.partition("t").isr.length]).toEqual([[], ["1"], 2]);
});

test.each(["delete", "compact,delete"])(
  "F8 with %s, a transaction that ended below the log start is closed",
  (policy) => {
    const { client, age, stored, stop, start, producer } = begin({ "cleanup.policy": policy, "retention.ms": "-1" });
    const writer = producer("writer");
    writer.write("t", "aborted");
    stop(3);
    writer.end(false);
    age();
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: -1 }] }];
    client.call(1, ApiKey.DeleteRecords, 2, newDeleteRecordsRequest({ topics, timeoutMs: 2_000 }));
    age();
    start(3);
    expect([stored(3), stored(3, "aborted")]).toEqual([[], []]);
    expect(client.logOf("t", 3).lastStableOffset).toBe(client.logOf("t").logEndOffset);
  },
);

test("PG1 a deleted group and aborted offsets do not return with their coordinator", () => {
  const { cluster, client, admin, age, stop, start, leaveOnly3, producer } = begin();
  const [deleted, busy] = [new GroupClient(cluster, "deleted"), new GroupClient(cluster, "busy")];
  const writer = producer("writer");
  expect([deleted.commit("t", 1), writer.commitOffset("aborted", "t", 1)]).toEqual(["NONE", "NONE"]);
  admin.setOnTopic("__consumer_offsets", EAGER);
  stop(3);
  writer.end(false);
  client.call(deleted.coordinator(), ApiKey.DeleteGroups, 2, newDeleteGroupsRequest({ groupsNames: ["deleted"] }));
  age(() => busy.commit("t", 2));
  start(3);
  leaveOnly3("__consumer_offsets");
  expect([deleted, new GroupClient(cluster, "aborted"), busy].map((group) => group.fetch("t", true))).toMatchObject(
    [-1, -1, 2].map((offset) => ({ offset, error: "NONE" })),
  );
});

test("PG1 an expired transactional id does not return with an open transaction", () => {
  const expiry = {
    "transactional.id.expiration.ms": "1000",
    "transaction.remove.expired.transaction.cleanup.interval.ms": "500",
  };
  const { cluster, admin, age, stop, start, leaveOnly3, producer } = begin({}, expiry);
  const writer = producer("expired");
  writer.write("t", "committed");
  admin.setOnTopic("__transaction_state", EAGER);
  stop(3);
  writer.end(true);
  cluster.pass(2_000);
  age(() => producer("busy"));
  start(3);
  leaveOnly3("__transaction_state");
  expect(writer.state()).toBe("");
});

/** Adds broker 3 to the replicas 1 and 2, and stops broker 1 once the copy has reached the offset. */
function changeLeaderDuringCopy({ cluster, client, admin }: ReturnType<typeof begin>, offset: number): void {
  const { key } = client.logOf("t").descriptor;
  const copied = () => cluster.nodes.get(3)!.store.logs.get(key)?.logEndOffset ?? 0;
  admin.reassign("t", NODES);
  cluster.until(() => copied() >= offset, "a part of the copy");
  cluster.kill(1);
  expect(copied()).toBeLessThan(client.logOf("t", 2).purgedTo);
  cluster.pass(10_000);
  expect(admin.partition("t").isr).toEqual([2, 3]);
}

/** Each fetch returns one batch. `fill` writes records that compaction retains. */
function beforeCopy() {
  const t = begin({}, { "replica.fetch.max.bytes": "1" });
  t.admin.reassign("t", [1, 2]);
  const keys = Array.from({ length: 40 }, (_, at) => `key-${at}`);
  const fill = () => keys.forEach((key) => t.write(key, key));
  return { ...t, keys, fill };
}

test.each(["as much", "more"])("F23 a copy continues with a new leader that has purged %s", (amount) => {
  const t = beforeCopy();
  t.fill();
  t.write("ada", null);
  while (t.stored(1).includes("1")) {
    t.write("filler", "x");
    t.cluster.pass(150);
  }
  if (amount === "more") t.admin.setOnBroker("1", { "log.cleaner.threads": "0" });
  t.age();
  expect(t.client.logOf("t", 2).purgedTo > t.client.logOf("t", 1).purgedTo).toBe(amount === "more");
  changeLeaderDuringCopy(t, 20);
  expect([t.recopies(), t.stored(3), t.keys.flatMap((key) => t.stored(3, key))]).toEqual([0, [], t.keys]);
});

test("F23 a copy takes back an open transaction, whose marker the new leader has purged", () => {
  const t = beforeCopy();
  const writer = t.producer("writer");
  // The first batch of a leader epoch is never removed.
  t.write("first", "1");
  writer.write("t", "replaced");
  t.fill();
  writer.end(true);
  t.age();
  t.admin.setOnBroker("1", { "log.cleaner.threads": "0" });
  t.write("replaced", "2");
  // Otherwise the first transaction would remain as the producer's last batch.
  expect([writer.write("t", "aborted"), writer.end(false)]).toEqual(["NONE", "NONE"]);
  t.age();
  t.admin.setOnBroker("3", { "log.cleaner.threads": "0" });
  changeLeaderDuringCopy(t, 20);
  expect([t.recopies(), t.stored(3, "replaced"), t.stored(3, "aborted")]).toEqual([0, ["2"], []]);
  expect(t.keys.flatMap((key) => t.stored(3, key))).toEqual(t.keys);
  expect(t.client.logOf("t", 3).lastStableOffset).toBe(t.client.logOf("t", 2).logEndOffset);
});

test("F23 a copy starts again if the previous leader had a value whose tombstone the new one has purged", () => {
  const t = beforeCopy();
  t.fill();
  t.age();
  t.admin.setOnBroker("1", { "log.cleaner.threads": "0" });
  // As if broker 1 had compacted, and had then gone back to an older directory.
  const reported = vi.spyOn(t.client.logOf("t", 1), "cleanedTo", "get").mockReturnValue(Offset(1_000));
  t.write("ada", null);
  t.age();
  reported.mockRestore();
  // A log that 0.4.0 stored can have its leader's purged offset, even if it has not compacted that far.
  t.client.logOf("t", 1).markPurged(t.client.logOf("t", 2).purgedTo);
  changeLeaderDuringCopy(t, 20);
  expect([t.recopies(), t.stored(3), t.stored(3, "grace")]).toEqual([1, [], ["1"]]);
});
