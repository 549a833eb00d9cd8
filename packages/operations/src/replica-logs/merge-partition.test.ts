import type { BatchOutline } from "@vitrine/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { divergenceOf } from "./divergence.ts";
import { mergePartition, type PartitionSources } from "./merge-partition.ts";
import type { BrokerReport, ReplicaReport, TopicGroup } from "./reports.ts";

const BROKERS = [0, 1, 2];

function replicaOf(given: Partial<ReplicaReport>): ReplicaReport {
  const role = { partition: 0, leader: 0, leaderEpoch: 0, isLeader: true, isr: BROKERS, epochs: [], followerEnds: [] };
  const offsets = { logStart: 0, lastStableOffset: 10, highWatermark: 10, logEnd: 10, durableEnd: null };
  return { ...role, ...offsets, discarded: null, writers: [], fetchers: [], outline: null, ...given };
}

const reportOf = (replica: ReplicaReport): BrokerReport => ({ replicas: [replica], logEnds: [], subscribers: [] });

function groupOf(id: string, given: Partial<TopicGroup> = {}): TopicGroup {
  const idle = { awaitsTopic: false, members: [], commits: new Map() };
  return { id, isVisible: true, state: "Stable", stateAgeMs: null, ...idle, ...given };
}

function batchOf(offset: number, given: Partial<BatchOutline> = {}): BatchOutline {
  const header = { base_offset: offset, last_offset: offset, record_count: 1, size_bytes: 70, compression: null };
  return { ...header, producer_id: null, transaction: null, marker: null, records: [], ...given };
}

function merge(reports: readonly (BrokerReport | null)[], given: Partial<PartitionSources> = {}) {
  return mergePartition({
    metadata: { partition: 0, leader: 0, leaderEpoch: 0, replicas: BROKERS, isr: BROKERS },
    reports: new Map(reports.flatMap((report, broker) => (report ? [[broker, report]] : []))),
    groups: [],
    subscribers: [],
    ...given,
  });
}

/** A partition whose records have identities, so that the test knows where logs differ without comparing epochs. */
class Model {
  leader = 0;
  leaderEpoch = 0;
  isr = BROKERS;
  highWatermark = 0;
  logStart = 0;
  commit = 0;
  readonly brokers = BROKERS.map(() => ({
    leader: 0,
    leaderEpoch: 0,
    log: [] as { readonly id: number; readonly epoch: number }[],
    durableEnd: 0,
  }));
  #nextId = 0;

  step(action: number, id: number): void {
    const [broker, leader] = [this.brokers[id]!, this.brokers[this.leader]!];
    const isCurrent = broker.leaderEpoch === this.leaderEpoch && leader.leaderEpoch === this.leaderEpoch;
    // A former leader accepts writes until it hears of the election.
    if (action < 6 && broker.leader === id) broker.log.push({ id: this.#nextId++, epoch: broker.leaderEpoch });
    else if (action < 6 && isCurrent) {
      const shared = sharedLength(broker.log, leader.log);
      broker.log = leader.log.slice(0, shared < broker.log.length ? shared : shared + 1 + action);
      broker.durableEnd = Math.min(broker.durableEnd, shared);
    } else if (action < 9) broker.durableEnd = broker.log.length;
    else if (action < 11) Object.assign(broker, { leader: this.leader, leaderEpoch: this.leaderEpoch });
    else if (action === 11 && this.isr.includes(id)) [this.leader, this.leaderEpoch] = [id, this.leaderEpoch + 1];
    else if (action === 12 && id !== this.leader) this.isr = this.isr.filter((other) => other !== id);
    else if (action < 15 && isCurrent && this.#replicated(id) >= this.highWatermark) this.isr = [...this.isr, id];
    else if (action === 15) this.commit = this.highWatermark;
    else if (action === 16) this.logStart = Math.min(this.logStart + 1, this.highWatermark);
    this.highWatermark = Math.max(this.highWatermark, Math.min(...this.isr.map((one) => this.#replicated(one))));
  }

  #replicated(id: number): number {
    const { log, durableEnd, leaderEpoch } = this.brokers[id]!;
    return leaderEpoch < this.leaderEpoch
      ? -1
      : Math.min(durableEnd, sharedLength(log, this.brokers[this.leader]!.log));
  }

  reportOf(id: number): ReplicaReport {
    const { leader, leaderEpoch, log, durableEnd } = this.brokers[id]!;
    const written = log.flatMap(({ epoch }, at) => (log[at - 1]?.epoch === epoch ? [] : { epoch, startOffset: at }));
    const isLeader = leader === id;
    const hasEmptyEpoch = isLeader && log.at(-1)?.epoch !== leaderEpoch;
    const highWatermark = Math.min(this.highWatermark, sharedLength(log, this.brokers[this.leader]!.log));
    return replicaOf({
      leader,
      leaderEpoch,
      isLeader,
      isr: this.isr,
      epochs: hasEmptyEpoch ? [...written, { epoch: leaderEpoch, startOffset: log.length }] : written,
      logStart: isLeader ? Math.min(this.logStart, highWatermark) : 0,
      lastStableOffset: Math.max(0, highWatermark - 1),
      highWatermark,
      logEnd: log.length,
      durableEnd,
      fetchers: isLeader ? [{ clientId: "kcat", host: "", sinceMs: 0, position: highWatermark }] : [],
      outline: { from: 0, to: log.length, batches: log.map((_, offset) => batchOf(offset)) },
    });
  }
}

function sharedLength(a: readonly { id: number }[], b: readonly { id: number }[]): number {
  const differsAt = a.findIndex(({ id }, at) => b[at]?.id !== id);
  return differsAt === -1 ? a.length : differsAt;
}

const steps = (maxLength: number) => fc.array(fc.tuple(fc.nat(16), fc.nat(2)), { maxLength, size: "max" });

test("reports that were read at different moments make a consistent picture, with the true divergence", async () => {
  const seen = { diverged: 0, trimmed: 0, lowered: 0 };
  const order = fc.shuffledSubarray(BROKERS, { minLength: 2 });
  const property = fc.property(steps(150), order, fc.tuple(steps(15), steps(15), steps(15)), (past, asked, between) => {
    const model = new Model();
    /** The longest log that each epoch's leader ever has. */
    const ledLogs = new Map<number, readonly { id: number }[]>();
    const play = (list: readonly (readonly [number, number])[]) => {
      for (const [action, id] of [[17, 0] as const, ...list]) {
        model.step(action, id);
        for (const [at, one] of model.brokers.entries())
          if (one.leader === at) ledLogs.set(one.leaderEpoch, [...one.log]);
      }
    };
    play(past);
    const { leader, leaderEpoch, isr, commit, highWatermark: before } = model;
    const read = new Map<number, { report: ReplicaReport; log: readonly { id: number }[] }>();
    for (const id of asked) {
      play(between[id]!);
      read.set(id, { report: model.reportOf(id), log: [...model.brokers[id]!.log] });
    }
    const logs = merge(
      BROKERS.map((id) => (read.has(id) ? reportOf(read.get(id)!.report) : null)),
      {
        metadata: { partition: 0, leader, leaderEpoch, replicas: BROKERS, isr },
        groups: [groupOf("g", { commits: new Map([[0, { offset: commit }]]) })],
      },
    );
    expect(logs.replicas.map(({ source }) => source)).toEqual(BROKERS.map((id) => (read.has(id) ? "replica" : "none")));
    const led = read.get(logs.leader)?.report;
    const newestEpoch = Math.max(leaderEpoch, ...read.values().map(({ report }) => report.leaderEpoch));
    expect(logs.leader_epoch).toBe(newestEpoch);
    expect(logs.high_watermark !== null).toBe(led?.leaderEpoch === newestEpoch);
    const { high_watermark: highWatermark, log_start: logStart, last_stable_offset: lastStable } = logs;
    if (highWatermark === null) {
      expect(logs.replicas.filter((one) => one.diverges_at !== null)).toEqual([]);
      return;
    }

    const ascending = [logStart!, lastStable!, highWatermark, led!.highWatermark, logs.replicas[logs.leader]!.log_end!];
    expect(ascending).toEqual(ascending.toSorted((a, b) => a - b));
    expect(highWatermark).toBeGreaterThanOrEqual(before);
    expect(logs.groups[0]).toMatchObject({ committed: commit, lag: highWatermark - Math.max(commit, logStart!) });
    expect(logs.readers).toEqual([{ client_id: "kcat", position: highWatermark, lag: 0 }]);
    for (const [id, { log }] of read) {
      const { diverges_at, log_end, durable_end, in_sync, outline } = logs.replicas[id]!;
      const shared = sharedLength(log, ledLogs.get(newestEpoch)!);
      expect(diverges_at).toBe(shared < log.length ? shared : null);
      expect(log_end).toBe(diverges_at === null ? Math.min(log.length, led!.logEnd) : log.length);
      expect([outline!.to, outline!.batches.length]).toEqual([log_end, log_end]);
      expect(durable_end).toBeLessThanOrEqual(log_end!);
      if (in_sync) expect(Math.min(durable_end!, shared)).toBeGreaterThanOrEqual(highWatermark);
      seen.diverged += Number(diverges_at !== null);
      seen.trimmed += Number(log_end! < log.length);
    }
    seen.lowered += Number(highWatermark < led!.highWatermark);
  });
  await fc.assert(property, { numRuns: 3_000 });
  for (const count of Object.values(seen)) expect(count, JSON.stringify(seen)).toBeGreaterThan(0);
});

test.each([
  ["a copy of a compacted log sees an epoch late", "0@0 1@70", 80, "0@0 1@50 2@90", null],
  ["a copy of a compacted log lacks an epoch", "0@0 2@70", 80, "0@0 1@50 2@60 3@90", null],
  ["the leader has deleted all that the replica has", "0@0", 40, "3@60", null],
  ["the leader has deleted the replica's epoch, which ended earlier", "0@0", 70, "3@60", 60],
  ["the replica led an epoch without writing", "0@0 2@40", 40, "0@0 1@45 3@50", null],
  ["the leader's epochs are unknown", "0@0", 105, "", 100],
])("%s", (_name, ofReplica, logEnd, ofLeader, expected) => {
  const epochsOf = (text: string) =>
    Array.from(text.matchAll(/(\d+)@(\d+)/g), ([, epoch, at]) => ({ epoch: Number(epoch), startOffset: Number(at) }));
  const leader = { epochs: epochsOf(ofLeader), logStart: 0, logEnd: 100, leaderEpoch: 3 };
  expect(divergenceOf({ epochs: epochsOf(ofReplica), logStart: 0, logEnd }, leader)).toBe(expected);
});

test("a transaction is open on a follower if its marker is newer than the leader's report", () => {
  const ofProducer = (offset: number, given: Partial<BatchOutline>) => batchOf(offset, { producer_id: 7, ...given });
  const batches = [
    ofProducer(7, { transaction: "aborted" }),
    ofProducer(8, { marker: "abort" }),
    ofProducer(9, { transaction: "committed" }),
    ofProducer(10, { marker: "commit" }),
  ];
  const follower = replicaOf({ isLeader: false, logEnd: 11, outline: { from: 7, to: 11, batches } });
  const { outline } = merge([reportOf(replicaOf({})), reportOf(follower)]).replicas[1]!;
  expect(outline!.batches.map(({ transaction, marker }) => marker ?? transaction)).toEqual([
    "aborted",
    "abort",
    "open",
  ]);
});

test("a broker that cannot report its log has the end that it or its leader tells", () => {
  const leader = replicaOf({ logEnd: 12, isr: [0, 1], followerEnds: [{ broker: 2, logEnd: 4 }] });
  const telling = (...ends: number[]) => ({
    replicas: [],
    subscribers: [],
    logEnds: ends.map((logEnd) => ({ partition: 0, logEnd })),
  });
  const rowsOf = (...followers: (BrokerReport | null)[]) =>
    merge([reportOf(leader), ...followers]).replicas.map(({ source, log_end }) => `${source} ${log_end}`);
  expect(rowsOf(telling(), telling())).toEqual(["replica 12", "leader 10", "leader 4"]);
  expect(rowsOf(telling(13), telling(6))).toEqual(["replica 12", "leader 12", "leader 6"]);
  expect(rowsOf(telling(9), null)).toEqual(["replica 12", "leader 10", "none null"]);
});

const memberOf = (partitions: number[]) => ({
  member_id: "m",
  client_id: "rdkafka",
  host: "h",
  partitions,
  assignedMs: 900,
});

test("groups with members come first, hidden ones are not counted, and a commit beyond the end is shown", () => {
  const commits = new Map([[0, { offset: 50 }]]);
  const idle = Array.from({ length: 13 }, (_, at) => groupOf(`idle-${at}`, { commits }));
  const joining = groupOf("joining", { members: [memberOf([0])], state: "Reconciling" });
  const unlisted = [groupOf("hidden", { commits, isVisible: false }), groupOf("other", { members: [memberOf([1])] })];
  const { groups, groups_omitted } = merge([reportOf(replicaOf({}))], { groups: [...idle, joining, ...unlisted] });
  expect([groups.length, groups_omitted]).toEqual([12, 2]);
  expect(groups.slice(0, 2)).toEqual([
    {
      group: "joining",
      is_rebalancing: true,
      committed: null,
      lag: 10,
      member: { member_id: "m", client_id: "rdkafka" },
    },
    { group: "idle-0", is_rebalancing: false, committed: 50, lag: 0, member: null },
  ]);
});

test("without a commit, lag counts from the member's first fetch, or from the log start if the group awaits it", () => {
  const groups = [groupOf("owner", { members: [memberOf([0])] }), groupOf("away", { awaitsTopic: true }), groupOf("x")];
  const memberStartOf = (group: string, member: string) => (group === "owner" && member === "m" ? 7 : null);
  const lagsFrom = (logStart: number) =>
    merge([reportOf(replicaOf({ logStart }))], { groups, memberStartOf }).groups.map(
      (one) => `${one.group} ${one.lag}`,
    );
  expect([lagsFrom(2), lagsFrom(10)]).toEqual([["owner 3", "away 8"], ["owner 0"]]);
});

test("a member accounts for one connection, although a reader without a group has the same client id", () => {
  const fetchers = [
    { clientId: "rdkafka", host: "h", sinceMs: 100, position: 12 },
    { clientId: "rdkafka", host: "h", sinceMs: 1_000, position: 5 },
  ];
  const positionsWith = (group: Partial<TopicGroup>) =>
    merge([reportOf(replicaOf({ logEnd: 12, fetchers }))], { groups: [groupOf("g", group)] }).readers!.map(
      ({ position }) => position,
    );
  expect(positionsWith({ members: [memberOf([0]), memberOf([1])], isVisible: false })).toEqual([12]);
  expect(positionsWith({ members: [memberOf([1])] })).toEqual([12, 5]);
  expect(positionsWith({ members: [memberOf([1])], stateAgeMs: 500 })).toEqual([12]);
});
