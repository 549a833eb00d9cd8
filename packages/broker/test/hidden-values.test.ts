/** Tombstones whose keys have a value in another partition. */
import { readRecords } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const NODES = [1, 2, 3];
const EAGER = { "segment.ms": "100", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "300" };

function begin(replicationFactor: number) {
  const properties = { "log.cleaner.backoff.ms": "200", "default.replication.factor": String(replicationFactor) };
  const cluster = new SmallCluster({ ...properties, "min.insync.replicas": "1" }, { tailBytesMax: 0 });
  const client = new TestClient(cluster);
  client.createTopic("t", { partitions: 3, configs: { "cleanup.policy": "compact", ...EAGER } });
  const write = (partition: number, keys: readonly string[], value: string | null) => {
    const timestampMs = 1_700_000_000_000 + Math.floor(cluster.nowMs);
    const records = keys.map((key) => ({
      key: Buffer.from(key),
      value: value ? Buffer.from(value) : null,
      timestampMs,
    }));
    expect(client.produce("t", records, { partition }).error).toBe("NONE");
  };
  /** Causes enough compactions of partition 0 to purge everything that may be. */
  const age = () => {
    for (let round = 0; round < 6; round++) {
      write(0, ["filler"], "x");
      cluster.pass(900);
    }
  };
  const tombstonesOn = (id: number) =>
    cluster.nodes
      .get(id)!
      .store.disk.committed.logs.get(client.logOf("t", id).descriptor.key)!
      .batches.flatMap(({ bytes }) => readRecords(bytes))
      .flatMap(({ key, value }) => (value === null ? Buffer.from(key!).toString() : []));
  return { cluster, client, write, age, tombstonesOn };
}

test("PG6 every replica keeps exactly the tombstones that hide a value, until that is deleted", () => {
  const { write, age, tombstonesOn } = begin(3);
  write(1, ["ada", "deleted"], "1");
  write(2, ["grace"], "1");
  write(1, ["deleted"], null);
  write(0, ["own", "ada", "deleted", "grace", "last"], null);
  age();
  expect(NODES.map(tombstonesOn)).toEqual(NODES.map(() => ["ada", "grace"]));
  write(1, ["ada"], null);
  age();
  expect(NODES.map(tombstonesOn)).toEqual(NODES.map(() => ["grace"]));
});

test("PG6 tombstones stay while another partition is offline", () => {
  const { cluster, client, write, age, tombstonesOn } = begin(1);
  const [own, other] = [client.leaderOf("t"), client.leaderOf("t", 1)];
  cluster.kill(other);
  cluster.pass(4_000);
  write(0, ["ada"], null);
  age();
  expect(tombstonesOn(own)).toEqual(["ada"]);
  cluster.restart(other);
  cluster.pass(5_000);
  age();
  expect(tombstonesOn(own)).toEqual([]);
});
