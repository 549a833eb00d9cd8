/**
 * Measures the write latency that the protocol itself adds. It sends small acks=all writes to three brokers in an open
 * loop, in virtual time, with no CPU cost and constant network and disk delays. Latency above the sum of those delays
 * is time that writes spend waiting for each other.
 */
import { ANONYMOUS, invariant, type NodeId } from "@vitrine/core";
import { SeededRandom } from "../src/seeded-random.ts";
import { createTopic, createTopicError, produce, produceOutcome } from "../src/clients/client-requests.ts";
import { Cluster } from "../src/cluster/cluster.ts";
import { VirtualTime } from "../src/cluster/scheduler.ts";

export interface LatencySpec {
  /** Each write has one record. Partitions are chosen round-robin. */
  readonly writesPerSecond: number;
  readonly commitMs: number;
  readonly partitions?: number;
}

export interface WriteLatency {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly writes: number;
  /** Replicas' fetches and reports, of all brokers. */
  readonly fetchesPerWrite: number;
  /** Turns of all brokers. */
  readonly turnsPerWrite: number;
  /** The mean duration of each stage among the sampled writes (W1). */
  readonly stageMs: ReadonlyMap<string, number>;
}

const TOPIC = "t";
const PARTITIONS = 6;
const NET_MS = 0.1;
const RUN_MS = 1_000;
/** The time allowed for elections and initial fetches. */
const SETTLED_MS = 1_500;

export function measureWrites({ writesPerSecond, commitMs, partitions = PARTITIONS }: LatencySpec): WriteLatency {
  let turns = 0;
  const time = new VirtualTime();
  const rng = new SeededRandom(1);
  const cluster = new Cluster(
    {
      brokers: 3,
      controllers: 0,
      minInsyncReplicas: 2,
      net: { delayMs: [NET_MS, NET_MS], tailPercent: 0, tailMs: NET_MS, resetPercent: 0 },
      disk: { commitMs: [commitMs, commitMs], slowPercent: 0, slowMs: commitMs, failPercent: 0 },
      properties: { "replica.fetch.max.bytes": "1048576", "replica.fetch.wait.max.ms": "500" },
      encode: false,
      skewed: false,
      compacts: false,
      bugs: new Set(),
      onTurn: () => {
        turns++;
      },
      onFatal: ({ id }, reason) => invariant(false, `broker ${id} stopped: ${reason}`),
      trace: () => {},
    },
    time,
    rng,
  );
  for (const node of cluster.nodes) node.start();
  makeTopic(cluster, time, partitions);
  time.runUntil(time.nowMs + SETTLED_MS);
  const topic = cluster.brokers[0]!.broker!.image.topicsByName.get(TOPIC)!;
  const leaders = Array.from({ length: partitions }, (_, index) => topic.partitions.get(index)!.leader);
  const turnsBefore = turns;
  const fetchesBefore = cluster.net.fetches;
  const waitsMs = write(cluster, time, rng, { leaders, writesPerSecond });
  const at = (share: number) => waitsMs[Math.floor(waitsMs.length * share)]!;
  const writes = waitsMs.length;
  const fetchesPerWrite = (cluster.net.fetches - fetchesBefore) / writes;
  const turnsPerWrite = (turns - turnsBefore) / writes;
  return { p50Ms: at(0.5), p99Ms: at(0.99), writes, fetchesPerWrite, turnsPerWrite, stageMs: stagesOf(cluster) };
}

function stagesOf(cluster: Cluster): Map<string, number> {
  const sums = new Map<string, { seconds: number; count: number }>();
  for (const { broker } of cluster.brokers) {
    for (const [stage, { counts, sumSeconds }] of broker!.writeStages.reading()) {
      const sum = sums.get(stage) ?? { seconds: 0, count: 0 };
      sum.seconds += sumSeconds;
      for (const count of counts) sum.count += count;
      sums.set(stage, sum);
    }
  }
  return new Map(Array.from(sums, ([stage, { seconds, count }]) => [stage, (seconds * 1000) / count]));
}

function makeTopic(cluster: Cluster, time: VirtualTime, partitions: number): void {
  let isMade = false;
  const send = () =>
    cluster.call(1, createTopic(TOPIC, partitions, 3), 1_500, (result) => {
      const error = result.ok ? createTopicError(result.body) : result.reason;
      if (error === "NONE" || error === "TOPIC_ALREADY_EXISTS") isMade = true;
      else time.after(60, send);
    });
  send();
  time.runUntil(20_000, () => isMade);
  invariant(isMade, "the topic was not created");
}

/** Returns the sorted latencies, from arrival to acknowledgement. */
function write(
  cluster: Cluster,
  time: VirtualTime,
  rng: SeededRandom,
  { leaders, writesPerSecond }: { readonly leaders: readonly NodeId[]; readonly writesPerSecond: number },
): readonly number[] {
  const waitsMs: number[] = [];
  const endMs = time.nowMs + RUN_MS;
  const everyMs = 1_000 / writesPerSecond;
  let sent = 0;
  const next = () => {
    if (time.nowMs >= endMs) return;
    time.after(everyMs * rng.between(0.5, 1.5), next);
    const partition = sent++ % leaders.length;
    const sentMs = time.nowMs;
    const request = produce(
      { topic: TOPIC, partition },
      {
        values: ["a small record"],
        keys: null,
        producer: { producerId: -1, sequence: 0 },
        compression: "none",
        acks: -1,
        timestampMs: 1_700_000_000_000,
        timeoutMs: RUN_MS,
      },
    );
    const from = { listener: "client", connectionId: "c", remote: "c", principal: ANONYMOUS } as const;
    cluster.node(leaders[partition]!)!.accept(request, from, (body) => {
      const { error } = produceOutcome(body);
      invariant(error === "NONE", `a write failed with ${error}`);
      waitsMs.push(time.nowMs - sentMs);
    });
  };
  next();
  time.runUntil(endMs + RUN_MS, () => time.nowMs >= endMs && waitsMs.length === sent);
  invariant(waitsMs.length === sent, "some writes received no response");
  return waitsMs.toSorted((a, b) => a - b);
}
