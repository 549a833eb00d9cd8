/** Missing, stale and corrupt metadata: it heals from other nodes, and never causes a deletion. */
import { type NodeId, Offset } from "@vitrine/core";
import { type DurableState, emptyDisk, METADATA_LOG } from "@vitrine/storage/log";
import { snapshotRecords } from "@vitrine/metadata";
import { ApiKey, newDeleteTopicsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { applyRecord } from "../../metadata/src/image/apply.ts";
import { ImageDraft } from "../../metadata/src/image/image-draft.ts";
import { buildSnapshot } from "../src/quorum/metadata-batches.ts";
import { AdminClient, call } from "./admin-client.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const NODES = [1, 2, 3];

/** The disk with the metadata file of another state, or with none. */
function withMetadata(disk: DurableState, from?: DurableState): DurableState {
  const logs = new Map(disk.logs);
  if (from) logs.set(METADATA_LOG, from.logs.get(METADATA_LOG)!);
  else logs.delete(METADATA_LOG);
  return { ...disk, logs, quorumState: from?.quorumState ?? null, snapshot: from?.snapshot ?? null };
}

function setUp(properties: Record<string, string> = {}, options = {}) {
  const cluster = new SmallCluster(
    { "offsets.topic.num.partitions": "1", "min.insync.replicas": "1", ...properties },
    options,
  );
  const admin = new AdminClient(cluster);
  const store = (id: NodeId) => cluster.nodes.get(id)!.store;
  const isHealthy = (id: NodeId) => cluster.broker(id).isReady && !cluster.broker(id).safeguards().isRecoveringMetadata;
  const settle = () => {
    cluster.until(() => NODES.every(isHealthy), "all nodes to be ready");
    cluster.pass(2_000);
  };
  /** Restarts all nodes, and returns their disks from before the change. */
  const restart = (change: (disk: DurableState, at: number) => DurableState = (disk) => disk) => {
    cluster.pass(1_500);
    for (const id of NODES) cluster.kill(id);
    const disks = NODES.map((id) => store(id).disk.crash());
    disks.forEach((disk, at) => cluster.restart(at + 1, { disk: change(disk, at) }));
    settle();
    return disks;
  };
  const create = (name: string, replicas = NODES) => {
    admin.createTopic(name, [replicas]);
    expect(admin.produce(name, "a")).toBe(0);
  };
  const strays = () => NODES.map((id) => cluster.broker(id).safeguards().strayLogs);
  return { cluster, admin, store, settle, restart, create, strays };
}

test("DG4 logs survive a start without metadata, and are served again when it is back", () => {
  const { cluster, admin, restart, create, strays } = setUp();
  create("t");
  const intact = restart((disk) => withMetadata(disk));
  expect(strays()).toEqual([1, 1, 1]);
  expect(cluster.logger.filter((line) => line.includes("neither assigns the logs of t (id "))).toHaveLength(3);
  restart((disk, at) => withMetadata(disk, intact[at]));
  expect([admin.read("t"), strays()]).toEqual([["a"], [0, 0, 0]]);
});

test("DG4 the setting deletes the stray logs that it names, and no others", () => {
  const { cluster, admin, restart, create, strays } = setUp();
  const idOf = (name: string) => cluster.broker(1).image.topicsByName.get(name)!.id;
  create("named");
  create("other");
  const named = idOf("named");
  restart((disk) => withMetadata(disk));
  create("live");
  expect(admin.setOnBroker("", { "vitrine.stray.logs.delete": "named" })).not.toBe("NONE");
  expect(admin.setOnBroker("", { "vitrine.stray.logs.delete": `${named},${idOf("live")}` })).toBe("NONE");
  cluster.until(() => strays().every((count) => count === 1), "the deletion");
  expect(["named", "other", "live"].map((name) => admin.holders(name))).toEqual([[], NODES, NODES]);
});

test("rolled-back metadata deletes no newer topic, offset or replica (DG2 DG5 DG6)", () => {
  const { cluster, admin, restart, create } = setUp();
  const group = new GroupClient(cluster, "g");
  const move = (to: NodeId) => {
    admin.reassign("moved", [to]);
    cluster.until(() => admin.holders("moved").join() === `${to}`, "the move");
  };
  create("moved", [1]);
  move(2);
  group.coordinator();
  const old = restart();
  move(1);
  create("new");
  expect(group.commit("new", 1)).toBe("NONE");
  restart((disk, at) => withMetadata(disk, old[at]));
  expect(cluster.logger.filter((line) => line.includes("metadata.db is older than the data"))).toHaveLength(1);
  restart();
  expect(admin.holders("moved")).toContain(1);
  expect([admin.holders("new"), group.fetch("new").offset]).toEqual([NODES, 1]);
});

test("DG6 restarting as advised brings back a partition whose log is newer than the metadata", () => {
  const { cluster, admin, restart, create } = setUp();
  const advised = () => cluster.logger.filter((line) => line.includes("restart this broker until the epoch")).length;
  create("t", [1]);
  const old = restart();
  restart();
  expect(admin.produce("t", "b")).toBe(1);
  restart((disk, at) => withMetadata(disk, old[at]));
  expect(advised()).toBe(1);
  for (let followed = 0; followed < Math.min(advised(), 10); followed++) {
    cluster.kill(1);
    cluster.restart(1);
    cluster.pass(6_000);
  }
  expect(admin.read("t")).toEqual(["a", "b"]);
});

test.each(["this", "an earlier"])(
  "a broker learns of removals from a snapshot of %s release (DG1 DG2 DG3)",
  (release) => {
    const { cluster, admin, store, settle, create, strays } = setUp();
    create("deleted");
    create("moved");
    settle();
    cluster.kill(3);
    call(cluster, 1, ApiKey.DeleteTopics, newDeleteTopicsRequest({ topicNames: ["deleted"], timeoutMs: 5_000 }), 5);
    admin.reassign("moved", [1, 2]);
    cluster.pass(2_000);
    const { image } = cluster.broker(cluster.controllerId);
    const records = snapshotRecords(image).map((record) =>
      release === "this" ? record : { ...record, unknownTags: [] },
    );
    const leader = store(cluster.controllerId);
    leader.saveSnapshot(buildSnapshot(records, { endOffset: image.offset, epoch: image.epoch }, 0));
    leader.logs.get(METADATA_LOG)!.setLogStartOffset(image.offset);
    cluster.restart(3);
    settle();
    expect(store(3).latestSnapshot()?.endOffset).toBe(image.offset);
    expect([admin.holders("deleted"), admin.holders("moved"), strays()]).toEqual([[], [1, 2], [0, 0, 0]]);
  },
);

test.each([
  ["missing", "intact", "intact"],
  ["missing", "missing", "intact"],
  ["stale", "stale", "intact"],
  ["intact", "stale", "missing"],
  ["stale", "missing", "suspect"],
  ["suspect", "suspect", "suspect"],
])("the best copy wins among %s, %s and %s metadata (R62 R63 DG12)", (...kinds) => {
  const { admin, restart, create, strays } = setUp();
  const old = restart();
  create("t");
  restart((disk, at) => {
    if (kinds[at] === "intact") return disk;
    if (kinds[at] === "missing") return withMetadata(disk);
    return { ...withMetadata(disk, kinds[at] === "stale" ? old[at] : disk), lostMetadata: true };
  });
  expect([admin.read("t"), strays()]).toEqual([["a"], [0, 0, 0]]);
  expect(restart().filter((disk) => disk.lostMetadata)).toEqual([]);
});

test("R60 two empty directories do not outvote the third in an established cluster", () => {
  const { admin, restart, create } = setUp({}, { isEstablished: true });
  create("t");
  restart((disk, at) => (at === 2 ? disk : emptyDisk(disk.directoryId)));
  expect(admin.read("t")).toEqual(["a"]);
});

test("DG10 running nodes replace damaged records with a snapshot, even if no copy is intact", () => {
  const { cluster, admin, store, settle, restart, create } = setUp();
  create("t");
  for (const id of NODES) {
    store(id).disk.damage(METADATA_LOG, { from: Offset(0), upTo: Offset(1) });
    store(id).disk.scrub();
  }
  settle();
  expect(NODES.map((id) => cluster.broker(id).safeguards().metadataRepairs)).toEqual([1, 1, 1]);
  restart((disk, at) => (at === 2 ? withMetadata(disk) : disk));
  expect(admin.read("t")).toEqual(["a"]);
});

test.each([[[1]], [[3]], [[1, 2]]])("DG11 R64 nodes %j fetch records again that they cannot replay", (damaged) => {
  const { cluster, admin, store, restart, create } = setUp();
  create("t");
  for (const id of damaged) store(id).disk.damage(METADATA_LOG, { from: Offset(0), upTo: Offset(1) });
  restart();
  expect(NODES.filter((id) => cluster.broker(id).safeguards().metadataRepairs > 0)).toEqual(damaged);
  expect(admin.read("t")).toEqual(["a"]);
});

/** Topic "t" has the record "a". */
function onlyController() {
  const cluster = new SmallCluster({ "default.replication.factor": "1" }, { voters: [1] });
  const admin = new AdminClient(cluster);
  admin.createTopic("t", [[1]]);
  expect(admin.produce("t", "a")).toBe(0);
  cluster.pass(1_500);
  const start = (disk?: DurableState) => {
    cluster.kill(1);
    cluster.restart(1, disk && { disk });
    cluster.pass(6_000);
  };
  return { admin, start, disk: cluster.nodes.get(1)!.store.disk };
}

test("the only controller has its records again after the advised return to a copy", () => {
  const { admin, start, disk } = onlyController();
  const copy = disk.committed;
  disk.damage(METADATA_LOG, { from: Offset(0), upTo: Offset(1) });
  expect(start).toThrow("restore a backup");
  start(copy);
  expect(admin.read("t")).toEqual(["a"]);
});

test("a start that rejects metadata of a newer version leaves the data for that version", () => {
  const { admin, start } = onlyController();
  // This release stands in for the newer one, and for one start does not know a record type.
  const unknown = vi.spyOn(ImageDraft.prototype, "setPartition").mockImplementation(function (this: ImageDraft) {
    applyRecord(this, { type: "FutureRecord" } as never);
  });
  expect(start).toThrow("start that version");
  unknown.mockRestore();
  start();
  expect(admin.read("t")).toEqual(["a"]);
});
