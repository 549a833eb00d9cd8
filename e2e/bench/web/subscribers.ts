/** Ten thousand subscribers on one gateway: latency and memory beside NATS, and a restart of the gateway. */
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type Bench, type BenchRow, rounded, skipped } from "../result.ts";
import { type Feed, findNats, natsFeed, sseFeed, vitrineFeed } from "./feeds.ts";
import { measureRestart } from "./gateway-restart.ts";
import { CPU_IN_ROWS, measureFeed, progressLine, versionOf } from "./measure-feed.ts";

const SHAPES = ["websocket", "sse", "nats", "gateway-restart"] as const;
const SUBSCRIBERS = 10_000;
const DURATIONS = { warmUpSeconds: 3, seconds: 15 };

export const subscribers: Bench = {
  name: "subscribers",
  title: "Many subscribers",
  shapes: SHAPES,
  isScalable: true,
  async run(options) {
    const nats = findNats();
    if (!nats.ok) return skipped(nats.reason, options);
    const workload = { subscribers: Math.ceil(SUBSCRIBERS * options.scale), recordsPerSecond: 1, isKeyed: false };
    const measure = async (starting: Promise<Feed>): Promise<BenchRow> => {
      await using feed = await starting;
      const { row, addedBytes } = await measureFeed(feed, workload, DURATIONS);
      return { ...row, figures: { "KiB each": rounded(addedBytes / 1024 / workload.subscribers), ...row.figures } };
    };
    const runs = {
      websocket: () => onNewCluster((cluster) => measure(vitrineFeed(cluster))),
      sse: () => onNewCluster((cluster) => measure(sseFeed(cluster))),
      nats: () => measure(natsFeed(nats.path)),
      "gateway-restart": () => onNewCluster((cluster) => measureRestart(cluster, workload, options)),
    };
    const rows: BenchRow[] = [];
    for (const shape of SHAPES.filter((name) => options.only?.includes(name) !== false)) {
      rows.push(await runs[shape]());
      options.log(progressLine(rows.at(-1)!));
    }
    return {
      method:
        "The clients and figures of the fan-out benchmark, with all subscribers on the gateway of a default " +
        `three-broker cluster, or on one NATS ${versionOf(nats.path)} server. Each row starts new servers and measures ` +
        `${DURATIONS.seconds} s. CPU time includes the brokers. Memory is the growth of the process that holds the ` +
        "connections, including garbage but not the kernel's socket buffers. In the last row the subscribers use the " +
        "JavaScript client, over a minimal WebSocket. The gateway gets SIGKILL while writes continue through a broker, " +
        "and the time runs from the signal until every subscriber receives records again.",
      cpuSeconds: CPU_IN_ROWS,
      rows,
    };
  },
};

/** A used gateway would have free memory left from earlier subscribers. */
async function onNewCluster(run: (cluster: RunningCluster) => Promise<BenchRow>): Promise<BenchRow> {
  await using cluster = await startCluster();
  return await run(cluster);
}
