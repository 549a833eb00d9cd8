/** A gateway's /metrics on real brokers. Every group, queue and partition has figures of its own. */
import type { ReceiveReply } from "@vitrine/api";
import { expect, test } from "vitest";
import { startGateway } from "../../test/small-gateway.ts";
import { lossMetrics } from "../problems/problem-metrics.ts";
import { joinExpositions, openMetrics } from "./caller-metrics.ts";
import { RequestCounts } from "./request-counts.ts";

/** The samples whose name matches, by name and labels. */
function samplesOf(exposition: string, name: RegExp): Record<string, number> {
  const samples = exposition.matchAll(/^((\w+)\S*) (\S+)$/gm).filter((match) => name.test(match[2]!));
  return Object.fromEntries(samples.map(([, series, , value]) => [series!, Number(value)]));
}

test("lag and job counts are reported for each group, queue, topic and partition", async () => {
  const { call, createTopic, pass, send } = await startGateway();
  await createTopic("orders", [9, 12]);
  await createTopic("users", [21]);
  await call("PUT", "/groups/audit/offsets", { orders: { 0: 8, 1: 10 } });
  await call("PUT", "/groups/billing/offsets", { orders: { 1: 9 }, users: { 0: 21 } });
  await call("PUT", "/queues/mail", { topic: "users", from: "earliest", dead_letter_topic: "dead" });
  const { jobs } = await call<ReceiveReply>("POST", "/queues/mail/receive?max=10&wait=5s&lock_ms=600000");
  const actions = ["reject", "accept", "accept", "release", "release", "release"];
  const acknowledgements = actions.map((action, index) => ({
    receipt: jobs[index]!.receipt,
    action,
    ...(action === "release" && { delay_ms: 600_000 }),
  }));
  await call("POST", "/queues/mail/acknowledge", { acknowledgements });
  await pass(1_000);

  const { text } = await send("GET", "/metrics");
  expect(text.match(/^# EOF$/gm)).toHaveLength(1);
  const partition = (group: string, topic: string, index: number) =>
    `{group="${group}",topic="${topic}",partition="${index}"}`;
  expect(samplesOf(text, /^vitrine_consumer_lag_(records|complete)$/)).toEqual({
    [`vitrine_consumer_lag_records${partition("audit", "orders", 0)}`]: 1,
    [`vitrine_consumer_lag_records${partition("audit", "orders", 1)}`]: 2,
    [`vitrine_consumer_lag_records${partition("billing", "orders", 1)}`]: 3,
    [`vitrine_consumer_lag_records${partition("billing", "users", 0)}`]: 0,
    vitrine_consumer_lag_complete: 1,
  });
  const seconds = samplesOf(text, /^vitrine_(consumer_lag_seconds|queue_oldest_age_seconds)$/);
  expect(Object.values(seconds).map((age) => age >= 1 && age < 60)).toEqual([true, true, true, false, true]);
  const labels = '{queue="mail",topic="users"}';
  expect(samplesOf(text, /^vitrine_queue_(?!oldest|omitted)/)).toEqual({
    [`vitrine_queue_waiting_jobs${labels}`]: 11,
    [`vitrine_queue_in_flight_jobs${labels}`]: 4,
    [`vitrine_queue_delayed_jobs${labels}`]: 3,
    [`vitrine_queue_lag_jobs${labels}`]: 18,
    [`vitrine_queue_accepted_jobs_total${labels}`]: 2,
    [`vitrine_queue_failed_jobs_total${labels}`]: 1,
    [`vitrine_queue_lost_jobs_total${labels}`]: 0,
    [`vitrine_queue_failed_attempts_total${labels}`]: 4,
    'vitrine_queue_dead_jobs{queue="mail",topic="dead"}': 1,
    vitrine_queue_metrics_complete: 1,
  });
  // The offsets topic is the fourth, with three partitions.
  expect(samplesOf(text, /^vitrine_(topics|partitions|brokers_\w+|controller_quorum)$/)).toEqual({
    vitrine_topics: 4,
    vitrine_partitions: 2 + 1 + 1 + 3,
    vitrine_brokers_active: 3,
    vitrine_brokers_registered: 3,
    vitrine_controller_quorum: 1,
  });
});

test("request counts and duration buckets equal those of the list of requests", async () => {
  const registry = openMetrics();
  const counts = new RequestCounts(registry);
  const requests = [1, 2.5, 3, 40, 1_000, 29_000, 31_000, 60_000].flatMap((elapsedMs, index) =>
    ["/a", "/b"].map((route, at) => ({
      route,
      method: (index + at) % 3 === 0 ? "PUT" : "GET",
      status: index % 2 === 0 ? 200 : 404,
      elapsedMs,
    })),
  );
  for (const { route, method, status, elapsedMs } of requests) counts.add(route, method, status, elapsedMs);
  const samples = Object.entries(samplesOf(await joinExpositions([registry.metrics()]), /./));
  expect(samples.length).toBeGreaterThan(4 * 15);
  for (const [series, value] of samples) {
    const label = (name: string) => new RegExp(`${name}="([^"]*)"`).exec(series)?.[1];
    const own = requests.filter(({ route, method }) => route === label("route") && method === label("method"));
    const timed = own.map(({ elapsedMs }) => elapsedMs / 1_000).filter((elapsed) => elapsed < 60);
    const bound = Number(label("le")?.replace("+Inf", "Infinity") ?? Infinity);
    const expected = series.includes("_total")
      ? own.filter(({ status }) => String(status) === label("status")).length
      : series.includes("_sum")
        ? timed.reduce((sum, elapsed) => sum + elapsed, 0)
        : timed.filter((elapsed) => elapsed <= bound).length;
    expect(value, series).toBeCloseTo(expected, 6);
  }
});

test("losses are counted in partitions, by topic and state", async () => {
  const losses = (...rows: [partition: number, state: string][]) =>
    rows.map(([partition, state]) => ({ partition, state }));
  const topics = [
    { topic: "orders", losses: losses([0, "certain"], [0, "certain"], [2, "certain"], [2, "possible"]) },
    { topic: "users", losses: losses([1, "offline"]) },
  ];
  expect(samplesOf(await lossMetrics(topics as never), /./)).toEqual({
    'vitrine_data_loss_partitions{topic="orders",state="certain"}': 2,
    'vitrine_data_loss_partitions{topic="orders",state="possible"}': 1,
    'vitrine_data_loss_partitions{topic="users",state="offline"}': 1,
  });
});
