/** The CPU time and latency of a delivery to WebSocket subscribers, beside NATS and a bare `ws` server. */
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { type Bench, type BenchRow, skipped } from "../result.ts";
import { RECORD_BYTES } from "./deliveries.ts";
import { findNats, natsFeed, relayFeed, vitrineFeed } from "./feeds.ts";
import { CPU_IN_ROWS, measureFeed, progressLine, versionOf } from "./measure-feed.ts";
import { FAN_OUT_BENCH, HEADLINE, type Workload } from "./shapes.ts";

const WORKLOADS = new Map<string, Workload>([
  ["broadcast-2000", HEADLINE],
  ["broadcast-200", { subscribers: 200, recordsPerSecond: 50, isKeyed: false }],
  ["keys-2000", { subscribers: 2_000, recordsPerSecond: 100, isKeyed: true }],
  ["keys-20", { subscribers: 20, recordsPerSecond: 100, isKeyed: true }],
]);

export const fanOut: Bench = {
  name: FAN_OUT_BENCH,
  title: "Fan-out to browsers",
  shapes: [...WORKLOADS.keys()],
  isScalable: true,
  async run(options) {
    const program = findNats();
    if (!program.ok) return skipped(program.reason, options);
    const durations = { warmUpSeconds: 4 * options.scale, seconds: 7 * options.scale };
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    await using vitrine = await vitrineFeed(cluster);
    await using nats = await natsFeed(program.path);
    await using relay = await relayFeed();
    const rows: BenchRow[] = [];
    for (const [name, workload] of WORKLOADS) {
      if (options.only?.includes(name) === false) continue;
      for (const feed of workload.isKeyed ? [vitrine, nats] : [vitrine, nats, relay]) {
        const { row } = await measureFeed(feed, workload, durations);
        options.log(progressLine(row));
        rows.push(row);
      }
    }
    return {
      method:
        `One broker and one partition, beside NATS ${versionOf(program.path)} without JetStream and a relay on Node's ` +
        "`ws` package. Vitrine fsyncs each record before it delivers it; the others store nothing. Each subscriber has " +
        `its own WebSocket, with the same minimal client for all systems. Records have ${RECORD_BYTES} bytes, and ` +
        `Vitrine's are written with the JavaScript client's \`produce()\`. Each row measures ${durations.seconds} s ` +
        `after a warm-up of ${durations.warmUpSeconds} s. CPU time is the server's, including the write. Latency runs ` +
        "from a record's scheduled time to its arrival. `wrong` counts missing, duplicate and misdirected deliveries.",
      cpuSeconds: CPU_IN_ROWS,
      rows,
    };
  },
};
