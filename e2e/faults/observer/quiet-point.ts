/** Compares the console, `vitrine status` and the metrics with the books. */
import { expect } from "@playwright/test";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { type Books, underReplicated } from "./books.ts";
import { type Claim, says, timeIn } from "./claims.ts";
import {
  brokersHeadline,
  compaction,
  groupList,
  groupPage,
  liveMap,
  MAP_PATH,
  OUTAGE,
  overview,
  queueList,
  queuePage,
  topicList,
  topicTable,
} from "./pages.ts";
import { comparePictures } from "./pictures.ts";
import { expectTrue, goTo, readText } from "./screen.ts";
import type { Workload } from "./workload.ts";

/** Starts and ends on the Live map, which therefore watches each fault as it happens. */
export async function compareWithBooks(ui: Console, workload: Workload): Promise<void> {
  const { books, cluster } = workload;
  const [topic, group] = [workload.pick(books.topics), workload.pick(books.idleGroups)];
  const pages: readonly (readonly [path: string, claims: (books: Books) => Claim[], testId?: string])[] = [
    [MAP_PATH, liveMap],
    ["/topics", topicList],
    ["/brokers", brokersHeadline, "brokers-verdict"],
    ["/topics/profiles?tab=config", compaction, "topic-compaction"],
    ["/queues", queueList],
    ["/queues/emails", queuePage],
    ["/groups", groupList],
    ["", overview],
    [`/groups/${group.name}`, () => groupPage(books, group)],
    [`/topics/${topic.name}?as=table`, () => topicTable(books, topic)],
  ];
  for (const [path, claims, testId] of pages) {
    await goTo(ui, path);
    await expectTrue(
      path || "Overview",
      () => readText(ui.page, testId && `[data-testid=${testId}]`),
      () => claims(books),
    );
  }
  await comparePictures(ui, books, topic);
  const starts = topic.logs.map((log) => workload.between(0, log.length - 1));
  await comparePictures(ui, books, topic, { starts });
  if (workload.length === "long")
    for (const other of books.topics.filter((one) => one !== topic)) await comparePictures(ui, books, other);
  await goTo(ui, MAP_PATH);

  const { run } = await commandLine(() => ({}));
  const readStatus = async () => {
    const { stdout } = await run(["status", "--data-dir", cluster.dataDir]);
    return stdout
      .replace(/^[^]*To stop .*/, "")
      .replaceAll(cluster.dataDir, "DIR")
      .replaceAll("pnpm@12", "pnpm")
      .replaceAll(/\s+/g, " ");
  };
  await expectTrue("vitrine status", readStatus, () => status(books));

  const readMetrics = async () => (await (await cluster.fetch("/metrics")).text()).split("\n");
  const missing = async () => [...new Set(metrics(books)).difference(new Set(await readMetrics()))];
  await expect.poll(missing, { message: "the metrics" }).toEqual([]);
}

function status({ downBroker, lastDeparture, outage }: Books): Claim[] {
  if (outage)
    return [
      says`1 active fault rule; client requests may fail on purpose:
        Rule 1 Outage of all brokers: connections are refused (0 hits)`,
      says`1 problem: critical ${OUTAGE} (since ${/[\d-]+/}T${timeIn(outage)}Z) Rule 1`,
      says`faults remove 1`,
    ];
  if (downBroker === null) return [says`No problems.`];
  const state = lastDeparture!.action === "kill" ? "down" : "stopped";
  return [
    says`1 problem: warning Broker ${downBroker} is ${state} (since ${/[\d-]+/}T${timeIn(lastDeparture!)}Z)${/\D*/}
      Symptom: Replicas on broker ${downBroker} are out of sync`,
  ];
}

/** The gauges of topics and partitions include internal ones, as Kafka's do. */
function metrics(books: Books): string[] {
  const { brokers, queue } = books;
  const all = [...books.placements, ...books.internalPlacements];
  const down = books.downBroker === null ? 0 : 1;
  const jobs = {
    waiting_jobs: books.waitingJobs,
    in_flight_jobs: queue.locked.length,
    delayed_jobs: queue.released,
    lag_jobs: books.openJobs,
    accepted_jobs_total: queue.accepted,
    failed_jobs_total: 0,
    failed_attempts_total: queue.released,
    lost_jobs_total: 0,
  };
  return [
    `brokers_active ${brokers.length - down}`,
    `brokers_registered ${brokers.length}`,
    `topics ${books.topics.length + books.internalTopics.size}`,
    `partitions ${all.length}`,
    `partitions_under_replicated ${underReplicated(all)}`,
    "partitions_leaderless 0",
    "controller_quorum 1",
    "consumer_lag_complete 1",
    "queue_metrics_complete 1",
    `problems{severity="critical"} ${books.outage ? 1 : 0}`,
    `problems{severity="warning"} ${down}`,
    `problems{severity="unknown"} 0`,
    ...books.groups.flatMap(({ name, topic, lags }) =>
      lags.map((lag, at) => `consumer_lag_records{group="${name}",topic="${topic.name}",partition="${at}"} ${lag}`),
    ),
    ...Object.entries(jobs).map(([name, value]) => `queue_${name}{queue="emails",topic="emails"} ${value}`),
  ].map((line) => `vitrine_${line}`);
}
