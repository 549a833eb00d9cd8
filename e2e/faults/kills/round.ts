/** One round of `pnpm kills`: small acks=all writes to a new topic while brokers are killed and restarted. */
import { setTimeout as delay } from "node:timers/promises";
import { type Random, randomBelow } from "@vitrine/core";
import { OpenLoop } from "../../bench/open-loop.ts";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic, produce } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, type LoadReport, readAll } from "../../fixtures/workloads/write-load.ts";

export const BROKER_IDS = [1, 2, 3];
const PARTITIONS = 3;
const RATE_PER_PARTITION = 70;
const VALUE_BYTES = 100;
const IN_FLIGHT_PER_PARTITION_MAX = 20;
/** The load writes only values from 0 upwards. */
const END_MARKER = -1;
const UPTIME_MAX_MS = 6_000;
const DOWNTIME_MAX_MS = 2_000;

export interface RoundOptions {
  readonly topic: string;
  readonly durationMs: number;
  readonly random: Random;
  log(line: string): void;
}

export interface Round {
  readonly topic: string;
  /** The brokers of each kill. */
  readonly kills: readonly (readonly number[])[];
  /** By partition. */
  readonly reports: readonly LoadReport[];
}

export async function runRound(cluster: RunningCluster, options: RoundOptions): Promise<Round> {
  const { topic, random } = options;
  await createTopic(cluster, topic, { partitions: PARTITIONS, replication: BROKER_IDS.length });
  const loads = Array.from({ length: PARTITIONS }, (_, partition) => startLoad(cluster, topic, partition));
  const kills: number[][] = [];
  const stop = () => Promise.all(loads.map((load) => load.stop()));
  try {
    const endsAtMs = performance.now() + options.durationMs;
    do {
      // Writes must resume before each kill, but the ISR need not be full: some kills hit a recovering cluster.
      await untilAcknowledged(loads);
      await delay(randomBelow(random, UPTIME_MAX_MS));
      const victims = pickVictims(random);
      const downtimeMs = randomBelow(random, DOWNTIME_MAX_MS);
      options.log(`  killing ${victims.map((id) => `broker ${id}`).join(", ")} for ${downtimeMs} ms`);
      kills.push(victims);
      await killAndRestart(cluster, victims, downtimeMs);
    } while (performance.now() < endsAtMs);
    await untilAcknowledged(loads);
  } catch (error) {
    await stop();
    throw error;
  }
  return { topic, kills, reports: await stop() };
}

/** Reads the topic back, and describes each record that was lost, moved, duplicated or reordered. */
export async function checkRound(cluster: RunningCluster, { topic, reports }: Round): Promise<string[]> {
  await waitFor(
    async () => (await describeTopic(cluster, topic)).partitions.every(({ isr }) => isr.length === BROKER_IDS.length),
    { what: `every ISR of ${topic} to be full`, everyMs: 100 },
  );
  const problems: string[] = [];
  for (const [partition, report] of reports.entries()) {
    const read = async () => {
      // A new leader's high watermark can lag. Once this write is acknowledged, every earlier record is readable.
      await produce(cluster, topic, String(END_MARKER), `partition=${partition}&acks=all`);
      return (await readAll(cluster, topic, partition)).filter(({ value }) => value !== END_MARKER);
    };
    const records = await waitFor(read, { what: `${topic}-${partition} to be read` });
    for (const problem of findAnomalies(report, partition, records)) problems.push(`${topic}: ${problem}`);
  }
  return problems;
}

export async function killAndRestart(cluster: RunningCluster, ids: readonly number[], downtimeMs: number) {
  const control = async (id: number, action: string) => {
    const response = await cluster.control(`/brokers/${id}/${action}`);
    const body = await response.text();
    if (!response.ok) throw new Error(`${action} of broker ${id} returned ${response.status}: ${body}`);
  };
  await Promise.all(ids.map((id) => control(id, "kill")));
  await delay(downtimeMs);
  await Promise.all(ids.map((id) => control(id, "restart")));
}

function startLoad({ url }: RunningCluster, topic: string, partition: number): OpenLoop {
  return new OpenLoop({
    url,
    path: `/topics/${topic}/values?partition=${partition}&acks=all&timeout=5s`,
    ratePerSecond: RATE_PER_PARTITION,
    valueBytes: VALUE_BYTES,
    outstandingMax: IN_FLIGHT_PER_PARTITION_MAX,
  });
}

async function untilAcknowledged(loads: readonly OpenLoop[]): Promise<void> {
  // Responses to requests that are already in flight do not show that writes have resumed.
  const counts = loads.map((load) => load.acknowledged.length + IN_FLIGHT_PER_PARTITION_MAX);
  await waitFor(() => loads.every((load, at) => load.acknowledged.length > counts[at]!), {
    what: "acknowledgements on every partition",
  });
}

/** One broker in half of the kills; two or all three in a quarter each. */
function pickVictims(random: Random): number[] {
  const count = Math.max(1, randomBelow(random, BROKER_IDS.length + 1));
  const first = randomBelow(random, BROKER_IDS.length);
  return Array.from({ length: count }, (_, at) => BROKER_IDS[(first + at) % BROKER_IDS.length]!);
}
