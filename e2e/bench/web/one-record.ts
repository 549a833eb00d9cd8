/** What one small durable record costs on its way from a producer to one WebSocket subscriber. */
import { setTimeout as delay } from "node:timers/promises";
import { cell } from "../comparison-tables.ts";
import { CpuMeter } from "../cpu-seconds.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchRow, rounded, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { Deliveries, RECORD_BYTES, recordText } from "./deliveries.ts";
import {
  CALLERS,
  clusterFeed,
  type DurableFeed,
  findJetStream,
  jetStreamFeed,
  plainFeed,
  type Produce,
  saturate,
} from "./durable-feeds.ts";
import { CPU_IN_ROWS, progressLine, untilDelivered } from "./measure-feed.ts";

const RATES = [10, 100, 1_000];
/** The rate at which the table also shows the p99 and the CPU time. */
const MAIN_RATE = 100;
const ROUNDS = 3;
const SECONDS = { warmUp: 5, paced: 3, saturated: 2, idle: 15 };

type Figures = Record<string, number>;

export const oneRecord: Bench = {
  name: "one-record",
  title: "One record to one page",
  shapes: ["one-broker", "three-brokers"],
  isScalable: true,
  async run(options) {
    const { only, scale } = options;
    await using stack = new AsyncDisposableStack();
    const feeds: DurableFeed[] = [];
    let natsVersion = "";
    if (only?.includes("three-brokers") !== false) {
      const nats = findJetStream();
      if (!nats.ok) return skipped(nats.reason, options);
      natsVersion = nats.version;
      feeds.push(await clusterFeed(stack, 3), await jetStreamFeed(stack, nats.path));
    }
    if (only?.includes("one-broker") !== false) feeds.unshift(await clusterFeed(stack, 1), await plainFeed(stack));
    const sides = feeds.flatMap((feed) =>
      Object.entries(feed.producers).map(([transport, produce]) => {
        return { shape: `${feed.name}, ${transport}`, feed, produce, rounds: [] as Figures[] };
      }),
    );
    for (const { shape, feed, produce } of sides) {
      options.log(`  warming up: ${shape}`);
      await saturate(produce, 8, SECONDS.warmUp * scale);
      await pace(feed, produce, 400, SECONDS.warmUp * scale);
    }
    const repeat = options.repeat ?? ROUNDS;
    for (let round = 0; round < repeat; round++)
      for (const { shape, feed, produce, rounds } of sides) {
        await settle(feeds);
        rounds.push(await runRound(feed, produce, scale));
        options.log(progressLine({ shape, figures: rounds.at(-1)! }));
      }
    const idlePercent = await measureIdle(feeds, SECONDS.idle * scale);
    return {
      method:
        `One partition, one WebSocket subscriber, records of ${RECORD_BYTES} bytes and default settings. Every system ` +
        "fsyncs before it acknowledges. The plain server is the least that Fastify, better-sqlite3 and `ws` can do: one " +
        `process, one INSERT and one frame. JetStream ${natsVersion} has three replicas and \`sync_interval: always\`. ` +
        "Each row names the producer's transport; Vitrine's WebSocket producer is the JavaScript client. Latency runs " +
        `from the send to the delivery, in milliseconds. CPU time is that of all server processes. Medians of ${repeat} ` +
        `alternating rounds of ${SECONDS.paced * scale} s per rate, after a warm-up. \`wrong\` counts missing and ` +
        "duplicate deliveries.",
      cpuSeconds: CPU_IN_ROWS,
      rows: sides.map(({ shape, feed, rounds }) => ({ shape, figures: figuresOf(rounds, idlePercent.get(feed)!) })),
    };
  },
};

function figuresOf(rounds: readonly Figures[], idlePercent: number): BenchRow["figures"] {
  const names = Object.keys(rounds[0]!).filter((name) => name !== "wrong");
  return {
    ...Object.fromEntries(names.map((name) => [name, rounded(median(rounds.map((round) => round[name]!)))])),
    "idle, % of a core": rounded(idlePercent),
    wrong: rounds.reduce((sum, round) => sum + round["wrong"]!, 0),
  };
}

async function runRound(feed: DurableFeed, produce: Produce, scale: number): Promise<Figures> {
  const figures: Figures = {};
  let wrong = 0;
  for (const rate of RATES) {
    const { deliveries, cpuMs } = await pace(feed, produce, rate, SECONDS.paced * scale);
    wrong += deliveries.wrong;
    figures[`p50 at ${cell(rate)}/s`] = deliveries.latencyMs(50);
    if (rate !== MAIN_RATE) continue;
    figures[`p99 at ${rate}/s`] = deliveries.latencyMs(99);
    figures[`CPU ms per record at ${rate}/s`] = rounded(cpuMs);
  }
  figures[`writes/s, ${CALLERS} callers`] = rounded(await saturate(produce, CALLERS, SECONDS.saturated * scale));
  return { ...figures, wrong };
}

/** Returns the deliveries, and the CPU time per record. */
async function pace(feed: DurableFeed, produce: Produce, recordsPerSecond: number, seconds: number) {
  const deliveries = new Deliveries({ subscribers: 1, isKeyed: false });
  const close = await feed.subscribe((text) => deliveries.receive(0, text, performance.now()));
  const count = Math.ceil(recordsPerSecond * seconds);
  const cpu = watch(feed);
  const startMs = performance.now();
  const writes: Promise<unknown>[] = [];
  for (let index = 1; index <= count; index++) {
    const waitMs = startMs + (index * 1000) / recordsPerSecond - performance.now();
    if (waitMs > 0) await delay(waitMs);
    writes.push(produce(recordText(deliveries.add(performance.now()))));
  }
  await Promise.all(writes);
  await untilDelivered(deliveries);
  const cpuMs = ((cpu.total() ?? Number.NaN) * 1000) / count;
  close();
  return { deliveries, cpuMs };
}

/** The first interval lets the deferred work of the last round end. */
async function measureIdle(feeds: readonly DurableFeed[], seconds: number): Promise<Map<DurableFeed, number>> {
  await delay(seconds * 1000);
  const meters = feeds.map((feed) => [feed, watch(feed)] as const);
  await delay(seconds * 1000);
  return new Map(meters.map(([feed, cpu]) => [feed, ((cpu.total() ?? Number.NaN) * 100) / seconds]));
}

function watch({ pids }: DurableFeed): CpuMeter {
  const cpu = new CpuMeter();
  for (const pid of pids) cpu.watch(pid);
  return cpu;
}
