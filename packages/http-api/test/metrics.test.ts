/** A broker's /metrics: OpenMetrics format, the names and types that dashboards expect, and bounded cardinality. */
import { nodeColumns } from "@vitrine/api";
import type { Uuid } from "@vitrine/core";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { expect, test } from "vitest";
import { type BrokerReading, liveEndpoints } from "../src/index.ts";
import { serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";

const traffic = (n: number) => ({ recordsIn: n, bytesIn: 10 * n, recordsOut: 2 * n, bytesOut: 20 * n });

function reading(change: Partial<BrokerReading> = {}): BrokerReading {
  return {
    total: traffic(7),
    replicationBytesOut: 140,
    decodedRecords: 12,
    byTopic: new Map([["orders", traffic(7)]]),
    requests: new Map([["Fetch", 5]]),
    connections: 3,
    repair: { replicas: [{ state: "no-copy" }], damagedOffsets: 9, repairedOffsets: 5, lostOffsets: 1 },
    discarded: { records: 11, acknowledgedRecords: 6 },
    scrub: { bytes: 800, passes: 1, completedMs: 5_000 },
    disk: {
      online: true,
      usedBytes: 1_000,
      freeBytes: 2_000,
      uncommittedBytes: 30,
      uncommittedBytesMax: 400,
      fault: "stalled",
      faults: 2,
      commits: 4,
      committedBytes: 900,
      commitMs: { p50: 2, p99: 8, max: 20 },
    },
    writeStages: new Map([["queue", { boundsSeconds: [0.001, 0.01], counts: [3, 2, 1], sumSeconds: 0.5 }]]),
    led: [
      {
        isr: 3,
        replicas: 3,
        minIsr: 2,
        lag: new Map([
          [2, 0],
          [3, 4],
        ]),
      },
      { isr: 1, replicas: 3, minIsr: 2, lag: new Map([[2, 9]]) },
    ],
    cleaner: {
      maxDirtyPercent: 40,
      recopyPercent: 25,
      bufferUtilizationPercent: 3,
      cleanTimeMs: 1_500,
      uncleanablePartitions: 1,
      heldPartitions: 2,
      sinceLastScanMs: 2_000,
      compactions: 6,
    },
    quorum: { role: "leader", epoch: 6, leader: 1, logEnd: 50, highWatermark: 49 },
    recentBatchesBytes: 70,
    faultRules: 13,
    refusedConnections: { client: 14, peer: 15 },
    certificates: [
      { listener: "CLIENT", expiresMs: 16_000 },
      { listener: "HTTP", expiresMs: 17_000 },
    ],
    safeguards: {
      strayLogs: 18,
      strayBytes: 19,
      isRecoveringMetadata: true,
      metadataRepairs: 21,
      clockJumpMs: 22_000,
      producers: { ids: 23, idsMax: 24, forgotten: 26 },
    },
    ...change,
  };
}

async function scrape(readings: readonly BrokerReading[]): Promise<string[]> {
  const left = [...readings];
  const h = await serve({ brokerMetrics: () => left.shift()! });
  const pages: string[] = [];
  for (const _ of readings) pages.push((await h.send("GET", "/metrics")).text);
  return pages;
}

const sample = (page: string, name: string) =>
  page
    .split("\n")
    .find((line) => line.startsWith(`${name} `))
    ?.split(" ")[1];

test("broker metrics are read at each scrape, and every sample is valid OpenMetrics", async () => {
  const [page, later] = await scrape([reading(), reading({ total: traffic(8), connections: 4 })]);
  for (const line of page!.trimEnd().split("\n"))
    expect(line).toMatch(/^(# (TYPE|HELP|EOF)|[a-z_]+(\{([a-z]+="[^"]*",?)+\})? \S+$)/);
  const samples = {
    vitrine_broker_records_in_total: "7",
    vitrine_broker_bytes_out_total: "140",
    'vitrine_topic_records_in_total{topic="orders"}': "7",
    'vitrine_broker_requests_total{api="Fetch"}': "5",
    vitrine_broker_replication_bytes_out_total: "140",
    vitrine_records_decoded_total: "12",
    vitrine_broker_connections: "3",
    vitrine_disk_commits_total: "4",
    'vitrine_disk_fault{fault="stalled"}': "1",
    'vitrine_disk_fault{fault="full"}': "0",
    'vitrine_damaged_replicas{state="no-copy"}': "1",
    'vitrine_damaged_replicas{state="repairing"}': "0",
    vitrine_repaired_offsets_total: "5",
    vitrine_lost_offsets_total: "1",
    vitrine_discarded_records_total: "11",
    vitrine_discarded_acknowledged_records_total: "6",
    vitrine_scrub_bytes_total: "800",
    vitrine_scrub_completed_timestamp_seconds: "5",
    vitrine_disk_faults_total: "2",
    'vitrine_disk_commit_seconds{quantile="0.99"}': "0.008",
    vitrine_disk_uncommitted_bytes: "30",
    'vitrine_write_stage_seconds_bucket{stage="queue",le="0.001"}': "3",
    'vitrine_write_stage_seconds_bucket{stage="queue",le="0.01"}': "5",
    'vitrine_write_stage_seconds_bucket{stage="queue",le="+Inf"}': "6",
    'vitrine_write_stage_seconds_sum{stage="queue"}': "0.5",
    'vitrine_write_stage_seconds_count{stage="queue"}': "6",
    vitrine_broker_leaders: "2",
    vitrine_broker_under_replicated: "1",
    vitrine_broker_below_min_isr: "1",
    'vitrine_broker_isr_size{size="3"}': "1",
    vitrine_replication_lag_records_max: "9",
    'vitrine_replication_lag_records{follower="3"}': "4",
    'vitrine_quorum_role{role="leader"}': "1",
    'vitrine_quorum_role{role="follower"}': "0",
    vitrine_quorum_high_watermark: "49",
    vitrine_cleaner_compactions_total: "6",
    vitrine_cleaner_max_dirty_percent: "40",
    vitrine_cleaner_max_clean_time_seconds: "1.5",
    vitrine_cleaner_uncleanable_partitions: "1",
    vitrine_cleaner_held_partitions: "2",
    vitrine_cleaner_recopy_percent: "25",
    vitrine_cleaner_max_buffer_utilization_percent: "3",
    vitrine_cleaner_since_last_run_seconds: "2",
    vitrine_quorum_epoch: "6",
    vitrine_quorum_leader: "1",
    vitrine_quorum_log_end_offset: "50",
    vitrine_broker_bytes_in_total: "70",
    vitrine_broker_records_out_total: "14",
    vitrine_disk_committed_bytes_total: "900",
    vitrine_disk_online: "1",
    vitrine_disk_used_bytes: "1000",
    vitrine_disk_free_bytes: "2000",
    vitrine_disk_uncommitted_bytes_max: "400",
    'vitrine_disk_commit_seconds{quantile="0.5"}': "0.002",
    'vitrine_disk_commit_seconds{quantile="1"}': "0.02",
    vitrine_damaged_offsets_total: "9",
    vitrine_scrub_passes_total: "1",
    'vitrine_replication_lag_records{follower="2"}': "9",
    vitrine_recent_batches_bytes: "70",
    vitrine_fault_rules: "13",
    'vitrine_refused_connections_total{listener="peer"}': "15",
    'vitrine_certificate_expiry_timestamp_seconds{listener="HTTP"}': "17",
    vitrine_stray_logs: "18",
    vitrine_stray_log_bytes: "19",
    vitrine_quorum_recovering: "1",
    vitrine_quorum_repairs_total: "21",
    vitrine_clock_jump_seconds: "22",
    vitrine_producer_ids: "23",
    vitrine_producer_ids_max: "24",
    vitrine_producer_ids_forgotten_total: "26",
  };
  expect(Object.fromEntries(Object.keys(samples).map((name) => [name, sample(page!, name)]))).toEqual(samples);
  expect(sample(later!, "vitrine_broker_records_in_total")).toBe("8");
  expect(sample(later!, "vitrine_broker_connections")).toBe("4");
});

test("process counters have the counter type", async () => {
  const [page] = await scrape([reading()]);
  expect(page).toContain("# TYPE process_cpu_seconds counter\n");
  expect(Number(sample(page!, "process_cpu_seconds_total"))).toBeGreaterThan(0);
  expect(Number(sample(page!, "process_start_time_seconds"))).toBeGreaterThan(1e9);
});

test("10,000 topics yield 200 series plus `(other)`, which sum to the total and never decrease", async () => {
  const topics = Array.from({ length: 10_000 }, (_, i) => [`t${i}`, traffic(1)] as const);
  const pages = await scrape([
    reading({ byTopic: new Map(topics) }),
    reading({ byTopic: new Map(topics.toReversed().map(([name]) => [name, traffic(2)])) }),
  ]);
  const series = (page: string) =>
    new Map(
      Array.from(page.matchAll(/^vitrine_topic_records_in_total\{topic="([^"]+)"\} (\d+)$/gm), (found) => [
        found[1]!,
        Number(found[2]),
      ]),
    );
  const [first, second] = pages.map(series);
  expect(first!.size).toBe(201);
  expect(first!.get("(other)")).toBe(9_800);
  expect([...second!.keys()].toSorted()).toEqual([...first!.keys()].toSorted());
  expect([...second!.values()].reduce((sum, value) => sum + value, 0)).toBe(20_000);
});

test("client metrics share one family, with their names as label values", async () => {
  const series = [
    { metric: 'a"} 1\n# EOF\n', attributes: "topic=\\", kind: "gauge", total: 1.5, points: [1.5] },
    { metric: "vitrine_broker_connections", attributes: "", kind: "sum", total: 9, points: [1] },
  ] as const;
  const client = {
    instanceId: "i" as Uuid,
    clientId: "billing\n",
    host: "127.0.0.1",
    remote: "127.0.0.1:1",
    pushedAtMs: 0,
    series,
  };
  const [page] = await scrape([reading({ pushing: [client] })]);
  expect(page!.split("\n").filter((line) => line.startsWith("vitrine_client_metric{"))).toEqual([
    String.raw`vitrine_client_metric{client_id="billing\n",client_instance_id="i",metric="a\"} 1\n# EOF\n",attributes="topic=\\"} 1.5`,
    String.raw`vitrine_client_metric{client_id="billing\n",client_instance_id="i",metric="vitrine_broker_connections",attributes=""} 9`,
  ]);
  expect(page!.match(/^# EOF$/gm)).toHaveLength(1);
  expect(sample(page!, "vitrine_broker_connections")).toBe("3");
});

test("requests are counted by method, route and status, and timed by method and route", async () => {
  const { app } = await serve();
  for (const url of ["/v1/topics", "/v1/topics", "/v1/topics?limit=x"]) await app.inject(url);
  const lines = (await app.inject("/metrics")).body.split("\n").filter((line) => line.includes('"/v1/topics"'));
  expect(lines.filter((line) => /_total|_count|Inf/.test(line))).toEqual([
    'vitrine_http_requests_total{method="GET",route="/v1/topics",status="200"} 2',
    'vitrine_http_requests_total{method="GET",route="/v1/topics",status="422"} 1',
    'vitrine_http_request_duration_seconds_bucket{method="GET",route="/v1/topics",le="+Inf"} 3',
    'vitrine_http_request_duration_seconds_count{method="GET",route="/v1/topics"} 3',
  ]);
});

test("a quorum that an attached cluster does not confirm is not reported as reachable", async () => {
  const engine = Object.assign(new MemoryEngine(), { isQuorumUnknown: () => true });
  const h = await serve({ engine });
  expect(sample((await h.send("GET", "/metrics")).text, "vitrine_controller_quorum")).toMatch(/^nan$/i);
});

test("CH1 without a quorum, a dead broker is not active and its partitions are leaderless", async () => {
  const engine = new MemoryEngine();
  engine.create("orders");
  const live = new LiveCluster({ engine, version: "1", run: "r" });
  const h = await serve({ engine, live: liveEndpoints(live) });
  engine.quorum = false;
  live.refresh();
  for (const row of live.tables.snapshot("nodes"))
    live.tables.set("nodes", String(row[0]), nodeColumns.row({ ...nodeColumns.fields(row), state: "down" }));
  const page = (await h.send("GET", "/metrics")).text;
  const partitions = engine.topic("orders")!.partitions.length;
  expect(sample(page, "vitrine_brokers_active")).toBe("0");
  expect(sample(page, "vitrine_partitions_leaderless")).toBe(String(partitions));
  expect(JSON.parse((await h.send("GET", "/cluster")).text)).toMatchObject({
    brokers_active: 0,
    leaderless: partitions,
  });
});
