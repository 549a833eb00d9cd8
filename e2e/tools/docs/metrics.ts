/** Generates the manual's list of metrics from those that a gateway's and a broker's HTTP server register. */
import { join } from "node:path";
import { mock } from "node:test";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { createHttpServer, type HttpApiOptions } from "../../../packages/http-api/src/index.ts";
import { liveEndpoints } from "../../../packages/http-api/src/live/live-endpoints.ts";
import { openMetrics } from "../../../packages/http-api/src/metrics/caller-metrics.ts";
import { lossMetrics } from "../../../packages/http-api/src/problems/problem-metrics.ts";
import { MemoryEngine } from "../../../packages/http-api/test/memory-engine.ts";
import { LiveCluster } from "../../../packages/monitoring/src/live-state/index.ts";
import { ROOT } from "../run-command.ts";
import { byHeading, code, escapedTable, prose, replaceSection } from "./marked-section.ts";

export const PAGE_FILE = join(ROOT, "apps/docs/reference/metrics.md");

const HEADINGS = {
  "Cluster metrics": /^vitrine_(?:brokers|topics|partitions|release|broker_up)/,
  "Problem metrics": /^vitrine_(?:problem|data_loss|contained|broker_host|certificate|fault|refused)/,
  "Consumer lag metrics": /^vitrine_consumer/,
  "Queue metrics": /^vitrine_queue/,
  "Replication metrics": /replicat|isr|leaders/,
  "Throughput and latency metrics": /^vitrine_(?:broker|topic|records|write|client)/,
  "Controller quorum metrics": /quorum|metadata/,
  "Disk and storage metrics": /^vitrine_(?:disk|stray|clock|producer|recent)/,
  "Compaction metrics": /^vitrine_cleaner/,
  "Damage and repair metrics": /^vitrine_(?:damaged|repaired|lost|discarded|scrub)/,
  "HTTP and WebSocket metrics": /^vitrine_(?:http|poll)/,
  "Process memory and CPU metrics": /^(?:process|nodejs)_/,
};

interface Family {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labelNames: readonly string[];
}

export async function metricsPage(page: string): Promise<string> {
  const gateway = await familiesOf({ role: "gateway", pollConnections: () => new Map() });
  const broker = await familiesOf({
    role: "broker",
    brokerMetrics: () => {
      throw new Error("the manual needs no values");
    },
  });
  const rowOf = ({ name, type, labelNames, help }: Family) => [
    code(type === "counter" ? `${name}_total` : name),
    type,
    labelNames.map(code).join(", "),
    gateway.has(name) ? (broker.has(name) ? "All" : "Gateway") : "Brokers",
    prose(help),
  ];
  const families = [...new Map([...gateway, ...broker]).values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const sections = byHeading(families, HEADINGS).map(
    ([heading, members]) =>
      `## ${heading}\n\n${escapedTable(["Metric", "Type", "Labels", "Served by", "Meaning"], members.map(rowOf))}`,
  );
  return replaceSection(page, "metrics", sections.join("\n\n"));
}

/** Watches every registry, because some exist only during a scrape, whose text has no labels for an empty family. */
async function familiesOf(
  options: Pick<HttpApiOptions, "role" | "pollConnections" | "brokerMetrics">,
): Promise<Map<string, Family>> {
  const registries = Object.getPrototypeOf(openMetrics()) as { registerMetric(family: Family): void };
  const register = mock.method(registries, "registerMetric");
  const engine = new MemoryEngine();
  const app = await createHttpServer({
    ...options,
    cluster: sharedCluster(engine),
    guard: { clusterId: engine.clusterId, token: "manual" },
    live: liveEndpoints(new LiveCluster({ engine, version: "0.0.0", run: "manual" })),
  });
  try {
    await app.inject("/metrics");
    // The memory engine tracks no losses.
    await lossMetrics([]);
    return new Map(register.mock.calls.map(({ arguments: [family] }) => [family.name, family]));
  } finally {
    register.mock.restore();
    await app.close();
  }
}
