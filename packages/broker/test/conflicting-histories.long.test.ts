/** Restored and rebuilt nodes beside intact ones, in seeded start orders. */
import { type NodeId, seededRandom } from "@vitrine/core";
import { rebuildImage } from "@vitrine/metadata";
import { ApiKey, newElectLeadersRequest, type VoteResponse } from "@vitrine/protocol/types";
import { type DurableState, MemoryLogStore, METADATA_LOG } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { assignmentHashOf, lineageOf, probeFrom, replaceMetadata } from "../src/index.ts";
import { partitionLogKey } from "../src/replicas/partitions.ts";
import { AdminClient } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const SEEDS = [1, 2, 3, 4, 5, 6];

function setUp(seed: number, { voters = [1, 2, 3], added = [4] } = {}) {
  const random = seededRandom(seed);
  const cluster = new SmallCluster({ "min.insync.replicas": "1" }, { voters, isEstablished: true });
  for (const id of added) cluster.addBroker(id);
  const admin = new AdminClient(cluster);
  const disk = (id: NodeId) => cluster.nodes.get(id)!.store.disk.crash();
  const probe = (id: NodeId, request = probeFrom(4)) =>
    cluster.call(id, ApiKey.Vote, request, 2, "peer") as VoteResponse;
  const { createdMs } = lineageOf(probe(1))!;
  /** A node that has failed exits. */
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 100) {
      cluster.pass(100);
      for (const id of cluster.fatalErrors.keys()) if (cluster.nodes.get(id)!.alive) cluster.kill(id);
    }
  };
  const kill = (...ids: NodeId[]) => {
    for (const id of ids) cluster.kill(id);
  };
  const write = (value: string, ...topics: string[]) => {
    for (const topic of topics) expect(admin.produce(topic, value)).toBeTypeOf("number");
    pass(2_000);
  };
  const rebuilt = (id: NodeId, cause: "backup" | "recover") => {
    const store = new MemoryLogStore(disk(id));
    const before = cluster.broker(id).image;
    const { image } = rebuildImage(
      before,
      (on, topicId, partition) => {
        const log = on === id ? store.logs.get(partitionLogKey(topicId, partition)) : undefined;
        if (!log) return null;
        return {
          latestEpoch: log.epochs.latestEpoch,
          logEndOffset: log.logEndOffset,
          highWatermark: log.highWatermark,
        };
      },
      { remote: [...voters, ...added].filter((other) => other !== id), expected: added, lossTimeMs: 1 },
    );
    const source = { generation: 0, createdMs, endOffset: before.offset, assignmentHash: assignmentHashOf(before) };
    store.onEvent(() => {});
    replaceMetadata(store, { image, lineage: { generation: 1, createdMs: 1, cause, source } }, 1);
    store.submitWrites();
    store.disk.commitNext();
    return store.disk.crash();
  };
  /** In a random order, with pauses of up to 3 s. */
  const start = (disks: Record<NodeId, DurableState | "own" | "empty">) => {
    const order = Object.entries(disks).map(([id, state]) => ({ id: Number(id), state, rank: random.nextUint32() }));
    for (const { id, state } of order.toSorted((a, b) => a.rank - b.rank)) {
      cluster.fatalErrors.delete(id);
      cluster.restart(id, typeof state === "string" ? { wiped: state === "empty" } : { disk: state });
      pass(random.nextUint32() % 2 ? 0 : random.nextUint32() % 3_000);
    }
    pass(12_000);
  };
  const rejoined = (id: NodeId): DurableState => {
    expect(cluster.fatalErrors.get(id)).toContain("--rejoin`");
    const logs = new Map([...disk(id).logs].filter(([key]) => key !== METADATA_LOG));
    return { ...disk(id), logs, snapshot: null, quorumState: null, lostMetadata: true };
  };
  const stopped = () => [...cluster.fatalErrors.keys()].toSorted((a, b) => a - b);
  const state = (topic: string) => [admin.read(topic).join(""), admin.partition(topic).isr.length];
  admin.createTopic("t", [[3, 2, 1]]);
  write("a", "t");
  return { cluster, admin, disk, probe, pass, kill, write, rebuilt, start, rejoined, stopped, state };
}

test.each(SEEDS)("one node does not stop the others, whichever restart (seed %i) (DG32 DG34 DG36)", (seed) => {
  const { cluster, probe, pass, kill, write, rebuilt, start, rejoined, stopped, state } = setUp(seed);
  const odd = rebuilt(3, seed % 2 ? "backup" : "recover");
  kill(3);
  pass(5_000);
  write("b", "t");
  for (const restarted of [[], [4], [1], [1, 2, 4]]) {
    kill(...restarted);
    cluster.addObserver(100 + cluster.nodes.size);
    start({ 3: odd, ...Object.fromEntries(restarted.map((id) => [id, "own"])) });
    expect([stopped(), state("t")]).toEqual([[3], ["ab", 2]]);
  }
  expect(cluster.broker(1).image.epoch).toBeLessThan(100);
  expect(cluster.fatalErrors.get(3)).toContain(seed % 2 ? "restored from a backup" : "rebuilt");
  start({ 3: rejoined(3) });
  expect([stopped(), state("t"), lineageOf(probe(3))?.generation]).toEqual([[], ["ab", 3], 0]);
});

test.each(SEEDS)("DG32 DG36 a backup with an empty or restored voter yields to an intact one (seed %i)", (seed) => {
  const { kill, write, rebuilt, start, rejoined, stopped, state } = setUp(seed);
  kill(2, 3);
  const disks = { 1: "own", 2: seed % 2 ? "empty" : rebuilt(2, "backup"), 3: rebuilt(3, "backup") } as const;
  start({ 2: "own", 3: "own" });
  write("b", "t");
  kill(1, 2, 3);
  start(disks);
  expect(stopped()).toEqual(seed % 2 ? [3] : [2, 3]);
  start(Object.fromEntries(stopped().map((id) => [id, rejoined(id)])));
  expect([stopped(), state("t")]).toEqual([[], ["ab", 3]]);
});

test.each(SEEDS)("DG33 old voters report a rebuild if they serve, and otherwise stay out (seed %i)", (seed) => {
  const { cluster, disk, kill, write, rebuilt, start, rejoined, stopped, state } = setUp(seed, { added: [] });
  kill(1, 2, 3);
  const old = { 2: disk(2), 3: disk(3) };
  start({ 1: rebuilt(1, "recover"), 2: "empty", 3: "empty" });
  write("b", "t");
  kill(1, 2, 3);
  start(old);
  start({ 1: "own" });
  expect([stopped(), cluster.broker(cluster.controllerId).safeguards().supersedingVoters]).toEqual([[], [1]]);
  kill(2, 3);
  start({ 2: "own", 3: "own" });
  expect(stopped()).toEqual([2, 3]);
  start({ 2: rejoined(2), 3: rejoined(3) });
  expect(state("t")).toEqual(["ab", 3]);
});

test.each(SEEDS)("DG35 M133 the most complete replica leads, however late it starts (seed %i)", (seed) => {
  const { cluster, admin, pass, kill, write, rebuilt, start, rejoined, stopped, state } = setUp(seed, {
    added: [4, 5],
  });
  const topics = { shared: [1, 2, 4], remote: [2, 3, 4], both: [5, 4, 1], solo: [4] };
  const names = Object.keys(topics);
  for (const [name, replicas] of Object.entries(topics)) admin.createTopic(name, [replicas]);
  write("a", ...names);
  kill(1, 5);
  pass(8_000);
  new AdminClient(cluster, 2).createTopic("later", [[4]]);
  write("b", ...names, "later");
  const isLate = seed % 2 === 1;
  kill(2, 3, ...(isLate ? [4] : []));
  start({ 1: rebuilt(1, "recover"), 2: "empty", 3: "empty", 5: "own" });
  if (isLate) start({ 4: "own" });
  expect([
    stopped(),
    cluster
      .broker(4)
      .image.topicsById.values()
      .some(({ name }) => name === "later"),
  ]).toEqual([[4], true]);
  const intact = { ...rejoined(4), earlierIncarnations: [cluster.broker(4).image.brokers.get(4)!.incarnationId] };
  start({ 4: intact });
  expect([stopped(), cluster.broker(1).image.losses.size, admin.holders("later")]).toEqual([[], 0, [4]]);
  expect(names.map(state)).toEqual(Object.values(topics).map(({ length }) => ["ab", length]));
});

test.each(SEEDS)(
  "DG35 an added broker with newer metadata but the same replicas adopts a rebuild (seed %i)",
  (seed) => {
    const { admin, pass, kill, write, rebuilt, start, stopped, state } = setUp(seed);
    admin.createTopic("shared", [[1, 2, 4]]);
    write("a", "shared");
    kill(1);
    pass(8_000);
    write("b", "shared");
    kill(2, 3, 4);
    start({ 1: rebuilt(1, "recover"), 2: "empty", 3: "empty", 4: "own" });
    expect([stopped(), state("shared")]).toEqual([[], ["ab", 3]]);
  },
);

test("M133 an added broker that returns empty loses only what no other has, and that is listed", () => {
  const { cluster, admin, kill, write, rebuilt, start, state } = setUp(1);
  admin.createTopic("shared", [[4, 2, 1]]);
  admin.createTopic("remote", [[4, 2, 3]]);
  write("a", "shared", "remote");
  kill(1, 2, 3, 4);
  start({ 1: rebuilt(1, "recover"), 2: "empty", 3: "empty", 4: "empty" });
  expect([state("shared"), state("remote"), cluster.broker(1).image.losses.size]).toEqual([["a", 3], ["", 3], 1]);
});

test("M133 a comparison without an in-sync replica within reach is listed as a possible loss", () => {
  const { cluster, admin, kill, write, rebuilt, start, state } = setUp(1, { added: [4, 5] });
  admin.createTopic("remote", [[4, 5, 2]]);
  write("a", "remote");
  kill(1, 2, 3, 4, 5);
  start({ 1: rebuilt(1, "recover"), 2: "empty", 3: "empty", 4: "own", 5: "own" });
  expect(state("remote")).toEqual(["a", 3]);
  expect([...cluster.broker(1).image.losses.values()]).toMatchObject([
    { losses: [{ cause: "unclean-election", isCertain: false }] },
  ]);
});

test("M133 without the added broker, an unclean election chooses the surviving replica", () => {
  const { cluster, admin, pass, kill, write, rebuilt, start, state } = setUp(1);
  admin.createTopic("shared", [[4, 2, 1]]);
  write("a", "shared");
  kill(1, 2, 3, 4);
  start({ 1: rebuilt(1, "recover"), 2: "empty", 3: "empty" });
  expect(admin.partition("shared").leader).toBe(-1);
  cluster.call(1, ApiKey.ElectLeaders, newElectLeadersRequest({ electionType: 1, topicPartitions: null }), 2);
  pass(5_000);
  expect(state("shared")).toEqual(["a", 2]);
});

test.each(SEEDS)("DG34 DG35 both survivors of five voters keep their records (seed %i)", (seed) => {
  const { admin, pass, kill, write, rebuilt, start, rejoined, stopped, state } = setUp(seed, {
    voters: [1, 2, 3, 4, 5],
    added: [],
  });
  admin.createTopic("second", [[3, 4, 2]]);
  const isStale = seed % 2 === 1;
  if (isStale) kill(1);
  pass(8_000);
  write("b", "t", "second");
  kill(1, 2, 3, 4, 5);
  start({ 1: rebuilt(1, "recover"), 2: "own", 3: "empty", 4: "empty", 5: "empty" });
  if (isStale) start({ 1: rejoined(1) });
  expect([stopped(), state("t"), state("second")]).toEqual([[], ["ab", 3], ["b", 3]]);
});

test.each(SEEDS)("R68 a voter stops if older copies of the others have reused its epoch (seed %i)", (seed) => {
  const { cluster, admin, disk, pass, kill, start } = setUp(seed, { added: [] });
  const metadataLog = (id: NodeId) => cluster.nodes.get(id)!.store.logs.get(METADATA_LOG)!;
  kill(1, 2, 3);
  const older = { 2: disk(2), 3: disk(3) };
  start({ 1: "own", 2: "own", 3: "own" });
  admin.createTopic("newer", [[1, 2, 3]]);
  pass(2_000);
  const { logEndOffset, epochs } = metadataLog(1);
  kill(1, 2, 3);
  start(older);
  // About one start in ten needs two elections, and the copies must reach the same epoch.
  while (metadataLog(2).epochs.latestEpoch < epochs.latestEpoch) {
    kill(2, 3);
    start({ 2: "own", 3: "own" });
  }
  for (let count = 0; metadataLog(2).logEndOffset <= logEndOffset; count++)
    new AdminClient(cluster, 2).createTopic(`other-${count}`, [[2]]);
  pass(2_000);
  expect(metadataLog(2).epochs.latestEpoch).toBe(epochs.latestEpoch);
  expect(() => start({ 1: "own" })).toThrow(/^node 1: .*committed records would be lost/);
  expect(metadataLog(1).logEndOffset).toBe(logEndOffset);
});

test.each(SEEDS)("R68 a running older copy stops if it elects a voter of the original history (seed %i)", (seed) => {
  const { cluster, admin, disk, pass, kill, start } = setUp(seed, { added: [] });
  const metadataLog = (id: NodeId) => cluster.nodes.get(id)!.store.logs.get(METADATA_LOG)!;
  kill(1, 2, 3);
  const older = { 2: disk(2), 3: disk(3) };
  start({ 1: "own", 2: "own", 3: "own" });
  for (let count = 0; count < 10; count++) admin.createTopic(`newer-${count}`, [[1]]);
  pass(2_000);
  kill(1, 2, 3);
  start(older);
  // With some sizes, this log ends between two batches of the other, so only their contents show the conflict.
  new AdminClient(cluster, 2).createTopic(
    "other",
    Array.from({ length: seed + 1 }, () => [2]),
  );
  // Node 2 leads, so node 3 has already completed a comparison.
  kill(2);
  pass(10_000);
  const { logEndOffset } = metadataLog(3);
  expect(() => start({ 1: "own" })).toThrow(/^node 3: .*Nodes of either can report this/);
  expect(metadataLog(3).logEndOffset).toBe(logEndOffset);
});

test.each(SEEDS)("DG35 a rebuilt node that yields to older copies says how to keep its data (seed %i)", (seed) => {
  const { cluster, admin, disk, kill, write, rebuilt, start, stopped, state } = setUp(seed, { added: [] });
  kill(1, 2, 3);
  const older = { 2: disk(2), 3: disk(3) };
  start({ 1: "own", 2: "own", 3: "own" });
  admin.createTopic("newer", [[1, 2, 3]]);
  write("b", "newer");
  kill(1, 2, 3);
  start(older);
  for (let count = 0; count < 5; count++) new AdminClient(cluster, 2).createTopic(`other-${count}`, [[2]]);
  start({ 1: rebuilt(1, "recover") });
  expect(cluster.fatalErrors.get(1)).toMatch(/stays out.*move the other voters' log directories away/);
  kill(2, 3);
  start({ 1: "own", 2: "empty", 3: "empty" });
  expect([stopped(), state("newer")]).toEqual([[], ["b", 3]]);
});
