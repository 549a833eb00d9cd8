/** A real streams application, as the HTTP API and the CLI report it. */
import type { StreamsDetail } from "@vitrine/api";
import { expect, test } from "vitest";
import { Description, type OpenApi } from "../../../packages/http-api/test/description.ts";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { OrderStats } from "../../fixtures/workloads/order-stats.ts";
import { produce } from "../../fixtures/cluster/topics.ts";

test("an application's topology, drops, tasks and shutdown are reported, without record contents", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  await using application = new OrderStats(cluster);
  expect(await cluster.json("/streams")).toEqual({ data: [], next: null });
  expect(await cluster.json("/streams/order-stats")).toMatchObject({ status: 404 });

  await application.createInput();
  const instance = application.startInstance();
  await application.sendLateOrder();
  const detailWhen = (isReady: (detail: StreamsDetail) => boolean) => {
    let detail: StreamsDetail;
    return waitFor(async () => isReady((detail = await cluster.json("/v1/streams/order-stats"))) && detail, {
      what: () => `a report; the last was ${JSON.stringify(detail)}, and the instance printed ${instance.stderr()}`,
    }) as Promise<StreamsDetail>;
  };
  const detail = await detailWhen(
    ({ state, dropped, lag, input_rate: rate }) => state === "running" && dropped >= 4 && lag === 0 && rate === 0,
  );
  const drops = detail.subtopologies
    .flatMap(({ operators }) => operators)
    .flatMap(({ name, dropped }) => dropped.map(({ reason, count, last }) => [name, reason, count, last]));
  const order = (offset: number) => ({ topic: "orders", partition: 0, offset });
  expect(drops).toEqual([
    ["read-orders", "unreadable", 1, order(3)],
    ["with-customer", "no_join_match", 1, order(2)],
    ["with-customer", "null_key", 1, order(1)],
    ["count-per-minute", "late", 1, expect.objectContaining({ topic: "order-stats-by-city-repartition", offset: 1 })],
  ]);
  expect(detail.instances).toMatchObject([{ pid: instance.child.pid, status: "live", active_tasks: 4 }]);
  expect(detail.tasks.map((task) => `${task.task_id} ${task.state}`)).toEqual(
    ["0_0", "0_1", "1_0", "1_1"].map((id) => `${id} active`),
  );
  expect(detail.tasks[0]!.inputs).toContainEqual({ topic: "orders", partition: 0, position: 5, lag: 0 });
  const description = new Description(await cluster.json<OpenApi>("/openapi.json"));
  const exchange = { method: "GET", url: "/v1/streams/order-stats", status: 200, contentType: "application/json" };
  expect(description.fault({ ...exchange, text: JSON.stringify(detail) })).toBeNull();

  await produce(cluster, "order-stats-streams-status", "not a report");
  instance.child.kill("SIGTERM");
  expect(await detailWhen(({ state }) => state === "stopped")).toMatchObject({ dropped: 4, input_rate: null });
  const reports = await cluster.fetch("/topics/order-stats-streams-status/values?offset=earliest");
  expect(await reports.text()).toSatisfy((text: string) => text.includes("read-orders") && !/Oslo|not JSON/.test(text));

  const { run } = await commandLine(() => ({ env: { VITRINE_URL: cluster.url } }));
  const [list, described] = await Promise.all([
    run(["streams", "list", "--json"]),
    run(["streams", "describe", "order-stats"]),
  ]);
  expect(JSON.parse(list.stdout)).toMatchObject([{ application_id: "order-stats", state: "stopped" }]);
  expect(described.stdout).toMatch(/with-customer +4 +- +no_join_match=1 null_key=1/);
});
